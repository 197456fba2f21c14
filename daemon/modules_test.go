package daemon

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/daemon/site"
	"sluice/filter"
	"sluice/policy"
	"sluice/test/smtptest"
)

// All configurations of a program share one unpack.Memory, whose limit follows the newest.
func TestUnpackMemoryIsShared(t *testing.T) {
	p := newTestProgram(t, goodConfig(t, "limits: {memory: 2GiB}\n"))
	first := p.modules.contentModule(p.site.Config())
	next := site.Config{Loaded: mustLoad(t, goodConfig(t, "limits: {memory: 1MiB}\ncontent: {unpack: {memory: 16MiB, depth: 3}}\n"))}
	chains, err := p.buildChains(next)
	if err != nil {
		t.Fatal(err)
	}
	second := chains.Incoming.Entries[0].Module.(filter.Content)
	if first.Memory == nil || first.Memory != second.Memory {
		t.Error("each configuration has its own memory")
	}
	if second.Unpack.Depth != 3 {
		t.Errorf("depth %d", second.Unpack.Depth)
	}
	if got := p.site.Config().UnpackMemory(); got != 1<<30 {
		t.Errorf("share of 2 GiB: %d", got)
	}
	if got := next.UnpackMemory(); got != 16<<20 { // one message can always be unpacked
		t.Errorf("share of 1 MiB: %d", got)
	}
}

// A reload starts the health checks of new engines, and stops those of removed
// ones.
func TestEnginesOverReload(t *testing.T) {
	smtptest.CheckLeaks(t)
	engine, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	engine.(*net.TCPListener).SetDeadline(time.Now().Add(time.Minute)) //nolint:errcheck // of an open socket
	isAsked := func() {
		t.Helper()
		c, err := engine.Accept()
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
	}
	src := goodConfig(t, "")
	p := newTestProgram(t, src)
	reload := func(extra string) {
		t.Helper()
		writeFile(t, src.File, baseConfig+extra)
		if _, err := p.reload(); err != nil {
			t.Fatal(err)
		}
	}
	reload(fmt.Sprintf("antivirus: {engines: [{name: one, address: %q}]}\n", engine.Addr()))
	isAsked()
	reload("")
}

// The chain of outgoing mail reads content with all modules that can, and no module of incoming mail
// checks a client's session or learns from its outcome.
func TestOutgoingModules(t *testing.T) {
	dns := smtptest.StartDNS(t, "phish.test.list.test. 60 IN A 127.0.0.2", "test.list.test. 60 IN A 127.0.0.2")
	src := goodConfig(t, "")
	writeFile(t, src.File, strings.Replace(baseConfig, `:0"}]`, `:0", relay: true}]`, 1)+fmt.Sprintf(`dns: {servers: [%q], timeout: 1m}
dns_lists: [{name: links, zone: list.test, ask: [links, dkim], score: 20}]
learned: {model: %s}
antivirus: {engines: [{name: clamav, address: "127.0.0.1:9", on_failure: open}]}
relay: {clients: [{name: office, networks: [10.0.0.1]}]}
`, dns.Addr, filepath.Join(t.TempDir(), "none")))
	p := newTestProgram(t, src)
	state := p.site.State()
	defer state.Setup.Chain.Retire()

	var names []string
	for _, e := range state.Chains.Outgoing.Entries {
		names = append(names, e.Module.Name())
	}
	for name, want := range map[string]bool{
		"outgoing": true, "leak": true, "content": true, "literal": true, "attachment": true, "headers": true, "links": true, "fuzzy": true, "learned": true, "dnsbl": true, "antivirus": true,
		"connection": false, "auth": false, "reputation": false, "greylist": false, "reports": false, "protected": false,
	} {
		if slices.Contains(names, name) != want {
			t.Errorf("%s is among %q: %t", name, names, !want)
		}
	}

	// A list that is asked about signatures too must not wait for a module that is not there.
	visit := state.Setup.Relay.Chain.Visit()
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	run.Open(nil)
	run.Write([]byte("From: a@y.test\r\n\r\nSee https://phish.test/a\r\n"))
	found := slices.DeleteFunc(run.Finish(t.Context()), func(f policy.Finding) bool { return f.Module != "dnsbl" })
	if len(found) != 1 || found[0].Rule != "dnsbl.links" {
		t.Errorf("findings of the list: %+v", found)
	}
}

func TestNoRepliesModuleWithoutARelay(t *testing.T) {
	state := newTestProgram(t, goodConfig(t, "")).site.State()
	defer state.Setup.Chain.Retire()
	if slices.ContainsFunc(state.Chains.Incoming.Entries, func(e filter.Entry) bool { return e.Module.Name() == "replies" }) || state.Config.NewKnownSenders(cluster.New(cluster.Config{})).Relays {
		t.Error("incoming mail pays for replies")
	}
}
