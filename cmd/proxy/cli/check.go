package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"sluice/cluster/store"
	"sluice/cluster/store/storewatch"
	"sluice/cmd/proxy/setup"
	"sluice/config"
	"sluice/daemon"
	"sluice/daemon/assemble"
	"sluice/daemon/notice"
	"sluice/filter/literal"
	"sluice/filter/llm"
	"sluice/mail/dns"
	"sluice/stream/upstream"
)

// configFlags are the flags of all commands that read a configuration.
type configFlags struct {
	Set []string `help:"Override a setting: key=value." placeholder:"KEY=VALUE" sep:"none"`
}

func (f configFlags) source(a *app, file string) config.Source {
	return config.Source{File: file, Stdin: a.stdin, Environ: a.environ, Flags: f.Set}
}

// load reads a configuration. Its warnings are dropped.
func load(s config.Source) (*assemble.Loaded, error) {
	l, found := assemble.Load(s)
	if errs, _ := found.Split(); len(errs) > 0 {
		return nil, errs
	}
	return l, nil
}

type checkConfigCommand struct {
	File    string `arg:"" optional:"" help:"Configuration file; - is standard input. Default: /etc/sluice/sluice.yaml."`
	Strict  bool   `help:"Exit with 2 if there are warnings."`
	JSON    bool   `help:"Print a JSON object for each problem."`
	Connect bool   `help:"If the configuration is valid, also test the services that it names, and print a line for each. This covers the servers of all routes, scanners, DNS lists, link lists, the language model, stores, directories, identity providers, Redis, the webhook (which gets a test notice), MTA-STS and TLSA of your domains, and the DNS records for outgoing mail. Each server is offered the postmaster of its domains as a recipient. A server without identity is also offered a foreign recipient, to see whether it relays. No mail is sent."`
	configFlags
}

func (c *checkConfigCommand) Run(a *app) error {
	c.File = cmp.Or(c.File, a.installedConfig)
	l, found := assemble.Load(c.source(a, c.File))
	if errs, _ := found.Split(); len(errs) == 0 {
		// Only their workers can tell what is wrong with other people's modules.
		built, err := l.Build(a.ctx, assemble.Shared{Stderr: a.stderr})
		built.Stop()
		more, isProblems := errors.AsType[config.Problems](err)
		if err != nil && !isProblems {
			return err
		}
		found = slices.Concat(found, more, l.BuildWarnings)
	}
	errs, warnings := found.Split()
	all := append(errs, warnings...)
	if c.JSON {
		encoder := json.NewEncoder(a.stdout)
		for _, p := range all {
			if err := encoder.Encode(forJSON(p)); err != nil {
				return err
			}
		}
	} else {
		for _, p := range all {
			fmt.Fprintln(a.stdout, p)
		}
	}
	if len(errs) == 0 {
		if err := c.printNotes(a, l, warnings); err != nil {
			return err
		}
	}
	if len(errs) == 0 && c.Connect {
		if err := c.connect(a, l); err != nil {
			return err
		}
	}
	switch {
	case len(errs) > 0:
		return exitCode(ExitFailed)
	case c.Strict && len(warnings) > 0:
		return exitCode(ExitWarnings)
	case !c.JSON:
		fmt.Fprintf(a.stdout, "%s: good (%s)\n", c.File, l.Hash)
	}
	return nil
}

// connect tries the servers, the engines, the DNS lists, the link lists, the stores and Redis. It fails if one does not work.
func (c *checkConfigCommand) connect(a *app, l *assemble.Loaded) error {
	resolver := dns.New(l.DNSSettings())
	defer resolver.Close()
	servers := upstream.New(nil, resolver, nil)
	defer servers.Close()
	settings := l.ServerSettings().WithDefaults()
	encoder, all := json.NewEncoder(a.stdout), true
	show := func(result any, works bool) {
		all = all && works
		if c.JSON {
			_ = encoder.Encode(result) // only writing can fail
		} else {
			fmt.Fprintln(a.stdout, result)
		}
	}
	reached := servers.Check(a.ctx, &settings, settings.Routes)
	for _, r := range reached {
		show(r, r.Works)
	}
	for _, p := range setup.CheckRecipients(a.ctx, servers, resolver, &settings, reached) {
		show(p, p.Works)
	}
	for _, w := range setup.CheckTrust(a.ctx, servers, &settings, reached) {
		show(w, w.Works)
	}
	engines, err := l.NewEngines()
	if err != nil {
		return err
	}
	if engines != nil {
		defer engines.Retire()
		for _, r := range engines.Check(a.ctx) {
			show(r, r.Works)
		}
	}
	for _, r := range l.NewDNSLists(resolver, nil).Check(a.ctx) {
		show(r, r.Works)
	}
	for _, s := range l.ReadLinkLists(a.ctx).Statuses() {
		show(s, s.Works)
	}
	if l.LLMSettings != nil {
		model := llm.New(*l.LLMSettings, nil)
		defer model.Close()
		r := model.Check(a.ctx)
		show(r, r.Works)
	}
	for _, w := range l.CheckExchangers(a.ctx, resolver) {
		show(w, w.Works)
	}
	for _, r := range l.CheckTLSPolicies(a.ctx, resolver) {
		show(r, r.Works)
	}
	for _, r := range checkSenderRecords(a.ctx, l, resolver) {
		show(r, r.Works)
	}
	for _, r := range tryIssuers(a.ctx, l) {
		show(r, r.Works)
	}
	var stores []store.Store
	for i := range l.Stores {
		s, err := assemble.OpenStore(&l.Stores[i])
		if err != nil {
			return err
		}
		r := storewatch.Report(a.ctx, s)
		show(r, r.Works)
		if r.Works {
			stores = append(stores, s)
		}
	}
	for _, r := range rehearse(a.ctx, l, stores) {
		show(r, r.Works)
	}
	for _, r := range tryDirectories(a.ctx, l, resolver) {
		show(r, r.Works)
	}
	if l.Cluster.Redis != "" {
		r := l.ClusterSettings().CheckRedis(a.ctx)
		show(r, r.Works)
	}
	if target := string(l.Console.Webhook); target != "" {
		r := (&notice.Webhook{LookupHost: resolver.LookupHost}).Try(a.ctx, target, string(l.Hostname))
		show(r, r.Works)
	}
	for _, p := range daemon.ListStubProblems(resolver.Servers()) { // last, as only failed look-ups show them
		w := resolverWarning{Resolver: p.Subject, Works: true, Warning: p.What + ". " + p.Remedy}
		show(w, w.Works)
	}
	if !all {
		return exitCode(ExitFailed)
	}
	return nil
}

// A resolverWarning says why look-ups of other tests have failed.
type resolverWarning struct {
	Resolver string `json:"resolver"`
	Works    bool   `json:"works"` // always: those tests have their own verdicts
	Warning  string `json:"warning"`
}

func (w resolverWarning) String() string { return "DNS: warning: " + w.Warning }

// forJSON returns a problem in the form of check-config --json.
func forJSON(p config.Problem) any {
	if p.Warning {
		return withSeverity(p, "warning")
	}
	return withSeverity(p, "error")
}

func withSeverity(p config.Problem, severity string) any {
	return struct {
		File     string `json:"file"`
		Line     int    `json:"line,omitempty"`
		Column   int    `json:"column,omitempty"`
		Severity string `json:"severity"`
		Message  string `json:"message"`
	}{p.At.File, p.At.Line, p.At.Column, severity, p.Text}
}

type dumpCommand struct {
	Config    string `required:"" help:"Configuration file. Default: /etc/sluice/sluice.yaml." placeholder:"FILE"`
	Effective bool   `help:"Print the defaults as well."`
	configFlags
}

func (c *dumpCommand) Run(a *app) error {
	l, err := load(c.source(a, c.Config))
	if err != nil {
		return err
	}
	return a.print(l.Dump(c.Effective))
}

// These commands print one text.
type (
	referenceCommand struct{}
	metricsCommand   struct{}
	rulesCommand     struct{}
	gtubeCommand     struct{}
)

func (a *app) print(text string) error {
	_, err := fmt.Fprint(a.stdout, text)
	return err
}

func (referenceCommand) Run(a *app) error { return a.print(config.Reference()) }
func (metricsCommand) Run(a *app) error   { return a.print(daemon.MetricsReference()) }
func (rulesCommand) Run(a *app) error     { return a.print(assemble.RulesReference()) }
func (gtubeCommand) Run(a *app) error     { return a.print(literal.GTUBE() + "\n") }

// printNotes names those who have rights in tenants because of the top level, where mail text goes, harmful settings of this
// host's mail servers, and the settings that are not in force. These are notes and no warnings: they may well be meant, and
// then nothing could end them for --strict.
func (c *checkConfigCommand) printNotes(a *app, l *assemble.Loaded, warnings config.Problems) error {
	notes := l.ListNotes()
	// These do not wait for --connect, as each upgrade begins with the plain command.
	host := setup.ThisHost()
	for _, text := range setup.CheckRewriting(a.ctx, host, l.Policy.Routes()) {
		notes = append(notes, l.ProblemAt("routes", text, true))
	}
	for _, text := range setup.CheckRelayhost(a.ctx, host, l.Listeners) {
		notes = append(notes, l.ProblemAt("relay", text, true))
	}
	for _, text := range setup.CheckDovecot(host) {
		notes = append(notes, l.ProblemAt("reports", text, true))
	}
	for _, note := range append(notes, l.Locate(l.Review(l.Policy).List(), warnings, assemble.MostNotes)...) {
		if !c.JSON {
			fmt.Fprintln(a.stdout, assemble.FormatNote(note))
		} else if err := json.NewEncoder(a.stdout).Encode(withSeverity(note, "note")); err != nil {
			return err
		}
	}
	return nil
}
