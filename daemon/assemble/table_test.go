package assemble

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/cluster"
	"sluice/config"
	"sluice/filter"
	"sluice/filter/abuse"
	"sluice/filter/correspondents"
	"sluice/filter/learning"
	"sluice/filter/plugin"
	"sluice/filter/reports"
	"sluice/fingerprint"
	"sluice/mail/dns"
	"sluice/mail/unpack"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault/vaultmail"
	"sluice/stream/mime"
	"sluice/test/smtptest"
)

func TestMain(m *testing.M) {
	plugin.ServeIfWorker()
	os.Exit(m.Run())
}

func mustLoad(t *testing.T, extra string) *Loaded {
	t.Helper()
	const base = `hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:9"}], tls: none}]
`
	l, found := Load(config.Source{File: "-", Stdin: strings.NewReader(base + extra)})
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	return l
}

// listModules returns the names in a chain, with a star for each module that only reads content, and a question
// mark for each that leaves out reports to abuse desks.
func listModules(c Chain) string {
	var names []string
	for _, e := range c.Entries {
		name := e.Module.Name()
		if skipper, is := e.Module.(reportSkipper); is {
			name, e.Module = name+"?", skipper.Module
		}
		if _, is := e.Module.(contentReader); is {
			name += "*"
		}
		names = append(names, name)
	}
	return strings.Join(names, " ")
}

// The order decides who waits for whom, and which of two findings names a refusal.
func TestChains(t *testing.T) {
	const settings = `dns: {servers: ["127.0.0.1:9"]}
dns_lists: [{name: links, zone: list.test, ask: [links], score: 20}]
antivirus: {engines: [{name: clamav, address: "127.0.0.1:9"}]}
`
	catalogue, err := fingerprint.New(fingerprint.Config{Memory: fingerprint.LeastMemory})
	if err != nil {
		t.Fatal(err)
	}
	resolver := dns.New(dns.Settings{Servers: []string{"127.0.0.1:9"}})
	defer resolver.Close()
	all := Shared{
		Resolver: resolver, Memory: cluster.New(cluster.Config{}), Catalogue: catalogue, Desk: new(reports.Desk),
		Learner: new(learning.Learner), Written: new(correspondents.Book), Guard: new(abuse.Guard),
		VaultIncoming: []filter.Entry{vaultmail.Module{}.Entry()},
	}
	for _, c := range []struct {
		extra              string
		shared             Shared
		incoming, outgoing string
	}{
		{"", Shared{}, "content literal attachment sender headers links banned protected starter", ""},
		{
			settings, all,
			"content literal attachment sender headers links banned protected starter learned fuzzy reports connection auth dnsbl reputation replies greylist antivirus vault",
			"outgoing content literal attachment leak sender headers links replies fuzzy?* dnsbl?* antivirus*",
		},
		{
			settings + "learned: {model: " + filepath.Join(t.TempDir(), "none") + "}\n", all,
			"content literal attachment sender headers links banned protected starter fuzzy reports learned connection auth dnsbl reputation replies greylist antivirus vault",
			"outgoing content literal attachment leak sender headers links replies fuzzy?* learned?* dnsbl?* antivirus*",
		},
	} {
		l := mustLoad(t, c.extra)
		built, err := l.Build(t.Context(), c.shared)
		if err != nil {
			t.Fatal(err)
		}
		built.Stop()
		if in, out := listModules(built.Incoming), listModules(built.Outgoing); in != c.incoming || out != c.outgoing {
			t.Errorf("got\n%s\n%s\nwant\n%s\n%s", in, out, c.incoming, c.outgoing)
		}
		for _, e := range slices.Concat(built.Incoming.Entries, built.Outgoing.Entries) {
			if name := e.Module.Name(); l.KnownRules.FindText(name+".failed") == "" {
				t.Errorf("module %s has no rules in the table", name)
			}
		}
	}
}

// Each rule is there once, and has a sentence.
func TestRules(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range ListRules() {
		if seen[r.Name] {
			t.Errorf("%s is there twice", r.Name)
		}
		seen[r.Name] = true
		if !strings.HasSuffix(r.Text, ".") {
			t.Errorf("%s: no sentence: %q", r.Name, r.Text)
		}
	}
}

// Load starts no worker, Build adds a worker's rules to its own configuration only, and neither Stop nor a
// failed Build leaves a worker.
func TestWorkersRunOnlyAfterAGoodBuild(t *testing.T) {
	const hello = `{"abi":1,"rules":[{"name":"one","text":"The first."}]}`
	host := new(plugin.Host)
	defer host.Close()
	for _, s := range []Shared{{}, {Host: host}, {Extra: []filter.Entry{{}}}, {Host: host, Extra: []filter.Entry{{}}}} {
		script := filepath.Join(t.TempDir(), "own.sh")
		text := fmt.Sprintf("echo $$ >$0.pid\nprintf 'hello %d\\n%%s' '%s'\nwhile read -r line; do :; done\n", len(hello), hello)
		if err := os.WriteFile(script, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		l := mustLoad(t, fmt.Sprintf("modules: [{name: own, command: [/bin/sh, %q], workers: 1}]\n", script))
		if _, err := os.Stat(script + ".pid"); err == nil {
			t.Error("Load has started a worker")
		}
		built, err := l.Build(t.Context(), s)
		if fails := s.Extra != nil; errors.Is(err, filter.ErrEntry) != fails || (err != nil) != fails {
			t.Fatalf("%v, want to fail: %t", err, fails)
		}
		if err == nil {
			if l.KnownRules.FindText("own.one") != "The first." || mustLoad(t, "").KnownRules.FindText("own.one") != "" {
				t.Error("the worker's rule does not belong to its configuration")
			}
			built.Stop()
		}
		pid, err := os.ReadFile(script + ".pid")
		if err != nil {
			t.Fatal(err)
		}
		smtptest.Await(t, smtptest.Patience, "the worker's end", func() bool {
			_, err := os.Stat("/proc/" + strings.TrimSpace(string(pid)))
			return err != nil
		})
	}
}

// The defaults that the reference shows are those of the packages.
func TestContentDefaults(t *testing.T) {
	got := mustLoad(t, "").NewContent(nil)
	if want := unpack.NewBudget(unpack.Limits{}, nil, "").Limits; got.Unpack != want {
		t.Errorf("unpack: %+v, want %+v", got.Unpack, want)
	}
	want := mime.Limits{
		Header: mime.DefaultHeader, PartHeader: mime.DefaultPartHeader, FieldSize: mime.DefaultFieldSize, Fields: mime.DefaultFields,
		Parts: mime.DefaultParts, Depth: mime.DefaultDepth, Params: mime.DefaultParams, Views: mime.DefaultViews,
	}
	if got.MIME != want {
		t.Errorf("mime: %+v, want %+v", got.MIME, want)
	}
}

func TestOnlyIncomingMailIsLearnedFrom(t *testing.T) {
	l := mustLoad(t, "reports: {spam: spam@reports.test, traps: [trap@y.test]}\n")
	b := &builder{Loaded: l, Shared: Shared{Learner: new(learning.Learner)}}
	skips := b.buildLearning()[0].Module.(learning.Module).Skips
	for _, c := range []struct {
		from policy.Provenance
		to   string
		want bool
	}{
		{policy.Provenance{}, "b@y.test", false},
		{policy.Provenance{}, "trap@y.test", false},
		{policy.Provenance{}, "Spam@reports.test", true},
		{policy.Provenance{Direction: policy.Outgoing, Client: "office"}, "b@x.test", true},
		{policy.Provenance{Client: "office"}, "b@y.test", true},
		{policy.Provenance{Direction: policy.OwnMail}, "b@y.test", true},
	} {
		to, err := wire.ParsePath(c.to)
		if err != nil {
			t.Fatal(err)
		}
		if got := skips(&filter.Session{Provenance: c.from}, &filter.Envelope{Recipients: []filter.Recipient{{To: to}}}); got != c.want {
			t.Errorf("%+v to %s is skipped: %t", c.from, c.to, got)
		}
	}
}
