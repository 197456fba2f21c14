package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"runtime/debug"
	"strings"

	"sluice/config"
	"sluice/daemon"
	"sluice/daemon/assemble"
	"sluice/daemon/scan"
	"sluice/daemon/site"
	"sluice/filter"
	"sluice/filter/linklist"
	"sluice/mail/dns"
	"sluice/mail/wire"
	"sluice/policy"
)

type scanCommand struct {
	Files   []string `arg:"" name:"file" help:"Messages (.eml, .msg, .emlx), mbox files, or folders and archives of them; - is standard input."`
	JSON    bool     `help:"Print a JSON object for each message."`
	Explain bool     `help:"Explain each rule, and print the thresholds."`
	Quiet   bool     `help:"Print only what would happen to each message."`
	Online  bool     `help:"Use the DNS to check DKIM and DMARC, and with --ip also SPF and the sender's host name. Without this flag, no DNS query is made."`
	Lists   bool     `name:"link-lists" help:"Fetch the link_lists of --config, and compare links with them. Otherwise they are not used."`
	IP      string   `name:"ip" help:"Address that the message came from." placeholder:"ADDR"`
	Helo    string   `help:"The name that the sender gave in HELO or EHLO. Default: the address of --ip in brackets." placeholder:"NAME"`
	TLS     bool     `name:"tls" help:"Assume that the message came over an encrypted connection, which custom rules can test for."`
	From    string   `help:"Envelope sender; <> is the null sender." placeholder:"MAILBOX"`
	Rcpt    []string `help:"Recipient whose settings apply. If you name several, the severest action counts." placeholder:"MAILBOX"`
	Config  string   `help:"Configuration file. Without it, all built-in modules run with their defaults." placeholder:"FILE"`
	Running bool     `help:"Ask the running process for the changes made in the console, by the API and by \"sluice list\", and apply them too. --config then has the default /etc/sluice/sluice.yaml."`
	configFlags
}

// Help is printed below the flags.
func (*scanCommand) Help() string {
	return "A scan does not use reports, the reputation of senders, or what the running process has learned. " +
		"For mail that has arrived, use \"sluice trace ID\".\n\n" +
		"The exit code is 0 if the message would be delivered or tagged, 3 if diverted or quarantined, 4 if deferred, and 5 if rejected or discarded. " +
		"With several messages or recipients, the highest code counts. The code is 1 if something could not be read, and 64 for a wrong command line."
}

// scanConfig is the configuration if no file is given. The route is never used.
const scanConfig = `
hostname: scan.invalid
listeners: [{address: "127.0.0.1:2525"}]
routes: [{domains: ["*"], servers: [{address: "127.0.0.1:25"}], tls: none}]
`

// Run judges messages like "sluice run", but delivers nothing and changes nothing.
func (c *scanCommand) Run(a *app) error {
	// A scan keeps so little in memory that Go would spend a tenth of the time on collecting garbage.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	s := &scan.Scanner{Ctx: a.ctx, Online: c.Online, Apart: c.Running}
	if err := c.sender(s); err != nil {
		fmt.Fprintf(a.stderr, "sluice: %v\n", err)
		return exitCode(ExitUsage)
	}
	if c.Running {
		c.Config = cmp.Or(c.Config, a.installedConfig)
	}
	src := c.source(a, c.Config)
	if c.Config == "" {
		src.File, src.Stdin = "-", strings.NewReader(scanConfig)
	}
	conf, err := load(src)
	if err != nil {
		return err
	}
	conf.Connection = config.Connection{} // files are not limited in rate
	shared := assemble.Shared{Delivered: true, Stderr: a.stderr}
	if c.Online {
		shared.Resolver = dns.New(conf.DNSSettings())
		defer shared.Resolver.Close()
	}
	if shared.Catalogue, err = daemon.ReadFeeds(a.ctx, conf); err != nil {
		return err
	}
	if c.Lists {
		if shared.ListedLinks, err = fetchLinkLists(a.ctx, conf); err != nil {
			return err
		}
	}
	if c.Running {
		if conf.Policy, err = fetchPolicy(a, conf); err != nil {
			return fmt.Errorf("--running: the site's settings are not known: %w", err)
		}
	}
	s.Policy = conf.Policy
	if err := s.SortRecipients(c.Rcpt); err != nil {
		return err
	}
	built, err := buildScanner(s, conf, shared)
	if err != nil {
		return err
	}
	defer built.Stop()
	if !c.JSON && !c.Quiet { // scripts may take any other output for a failure
		fmt.Fprintln(a.stderr, c.describeSettings())
	}
	r := a.newMailReader("scan", int(conf.Limits.MaxMessage))
	out := r.NewWriter(a.stdout)
	worst := ExitDone
	err = r.ReadEach(c.Files, func(name string, content []byte) {
		result := s.Scan(name, content)
		worst = max(worst, result.ExitCode())
		result.Print(out, scan.Format{JSON: c.JSON, Explain: c.Explain, Quiet: c.Quiet})
	})
	if err := errors.Join(scan.ExplainLimit(err), out.Flush(), s.Close()); err != nil {
		return err
	}
	if worst != ExitDone {
		return exitCode(worst)
	}
	return nil
}

// describeSettings says by which settings messages are judged.
func (c *scanCommand) describeSettings() string {
	file := cmp.Or(c.Config, "the built-in defaults")
	if len(c.Set) > 0 {
		file += " and --set"
	}
	if c.Running {
		return "Settings: " + file + ", with the running site's changes and lists, but not its reports or what it has learned."
	}
	return "Settings: only " + file + ". For those of the running site, add --running."
}

// fetchPolicy lays the changes and lists of the running process over a configuration.
func fetchPolicy(a *app, conf *assemble.Loaded) (*policy.Snapshot, error) {
	address, err := adminAddressOf(conf.File)
	if err != nil {
		return nil, err
	}
	var changes site.Excerpt
	var entries []daemon.ListEntry
	for path, value := range map[string]any{"/-/excerpt": &changes, "/-/lists": &entries} {
		body, err := adminFlags{Admin: address}.ask(a, http.MethodGet, path, nil, nil)
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal([]byte(body), value); err != nil {
			return nil, fmt.Errorf("read the answer: %w", err)
		}
	}
	if changes.Config != conf.Hash {
		fmt.Fprintln(a.stderr, "sluice: this configuration differs from the one that the running process has loaded")
	}
	daemon.SetLists(conf.Settings.Live, entries)
	return changes.LayOver(conf)
}

// fetchLinkLists fails unless it has all lists, since a message would look clean without one.
func fetchLinkLists(ctx context.Context, l *assemble.Loaded) (*linklist.Set, error) {
	if len(l.LinkLists) == 0 {
		return nil, errors.New("--link-lists: the configuration has no link_lists")
	}
	lists := l.ReadLinkLists(ctx)
	for _, s := range lists.Statuses() {
		if !s.Works {
			return nil, errors.New(s.String())
		}
	}
	return lists, nil
}

// sender sets the session, the sender and the recipients of s from the flags.
func (c *scanCommand) sender(s *scan.Scanner) error {
	if c.IP != "" {
		ip, err := netip.ParseAddr(c.IP)
		if err != nil {
			return fmt.Errorf("--ip: %q is no address", c.IP)
		}
		s.Session.Peer = netip.AddrPortFrom(ip.Unmap(), 0)
		s.Session.Helo = "[" + c.IP + "]" // no rule objects to it
	}
	s.Session.Helo = cmp.Or(c.Helo, s.Session.Helo)
	if c.TLS {
		s.Session.TLS = "TLS"
	}
	if c.From != "" && c.From != "<>" {
		from, err := wire.ParsePath(c.From)
		if err != nil {
			return errors.New("--from: not a mailbox")
		}
		s.From = from
	}
	for _, text := range c.Rcpt {
		to, err := wire.ParsePath(text)
		if err != nil || to.IsNull() {
			return fmt.Errorf("--rcpt: %q is no mailbox", text)
		}
		s.To = append(s.To, to)
	}
	return nil
}

// buildScanner gives s the modules and the settings for all messages. The caller must stop what it returns.
func buildScanner(s *scan.Scanner, l *assemble.Loaded, shared assemble.Shared) (assemble.Built, error) {
	shared.Extra = []filter.Entry{{Module: &s.Parts}}
	built, err := l.Build(s.Ctx, shared)
	if err == nil {
		s.Use(l.NewSetup(l.Policy, built.Incoming.Chain), l.KnownRules)
	}
	return built, err
}

// newMailReader returns a reader of the messages that a command names.
func (a *app) newMailReader(label string, limit int) *scan.Reader {
	return scan.NewReader(a.stdin, a.stderr, label, limit)
}
