package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/internal/testkit/smtptest"
	"sluice/policy"
)

// The chain of outgoing mail reads content with all modules that can, and no module of incoming mail
// checks a client's session or learns from its outcome.
func TestOutgoingModules(t *testing.T) {
	dns := smtptest.StartDNS(t, "phish.test.list.test. 60 IN A 127.0.0.2", "test.list.test. 60 IN A 127.0.0.2")
	src := goodConfig(t, "")
	writeFile(t, src.File, strings.Replace(baseConfig, `:0"}]`, `:0", relay: true}]`, 1)+fmt.Sprintf(`dns: {servers: [%q]}
dns_lists: [{name: links, zone: list.test, ask: [links, dkim], score: 20}]
learned: {model: %s}
antivirus: {engines: [{name: clamav, address: "127.0.0.1:9", on_failure: open}]}
relay: {clients: [{name: office, networks: [10.0.0.1]}]}
`, dns.Addr, filepath.Join(t.TempDir(), "none")))
	p := newTestProgram(t, src)
	state := p.state.Load()
	defer state.setup.Chain.Retire()

	var names []string
	for _, e := range state.conf.built.Outgoing.Entries {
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
	visit := state.setup.Relay.Chain.Visit()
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

// retryOutgoing has a client send a message again at other pods, after one of two servers has refused it.
func (g *together) retryOutgoing() {
	far, strict := startHeld(g.t), &smtptest.Server{Hook: func(c smtptest.Command) (a smtptest.Answer) {
		if c.Verb == "." {
			a.Reply = "554 5.7.1 not this text"
		}
		return a
	}}
	if err := strict.Start(); err != nil {
		g.t.Fatal(err)
	}
	defer strict.Close()
	g = startTogetherWith(g.t, g.redis.Another(g.t), fmt.Sprintf(`relay:
  clients: [{name: office, networks: [127.0.0.1]}]
  routes:
    - {domains: ["*"], servers: [{address: %q}], tls: none}
    - {domains: [strict.test], servers: [{address: %q}], tls: none}
`, far.Addr(), strict.Addr()))

	registers := func(pod int) int { return statusOf(g.t, g.members[pod].admin).Entries.Registers }
	last, left, attempts := map[string]string{}, []string{"p@strict.test", "p@far.test"}, 0
	g.await("final replies", func() bool {
		c := smtptest.Dial(g.t, g.relays[attempts%len(g.pods)])
		defer c.Quit()
		attempts++
		c.Hello()
		c.Do("MAIL FROM:<out@y.test>")
		accepted := slices.DeleteFunc(slices.Clone(left), func(to string) bool { return c.Do("RCPT TO:<" + to + ">")[0] != '2' })
		if len(accepted) > 0 {
			reply := c.Data(fmt.Sprintf("X-Attempt: %d\r\n", attempts) + strings.ReplaceAll(guardedMessage, "a@x.test", "out@y.test"))
			for _, to := range accepted {
				last[to] = reply
			}
		}
		left = slices.DeleteFunc(left, func(to string) bool { return last[to] != "" && last[to][0] != '4' })
		if attempts == 1 { // a client tries again after minutes, when all pods have the notes
			for pod := range g.pods {
				g.await("the notes", func() bool { return g.redis != nil || registers(pod) >= registers(0) })
			}
		}
		return len(left) == 0
	})
	if n := len(far.Messages()); n != 1 || !strings.HasPrefix(last["p@far.test"], "250") || !strings.HasPrefix(last["p@strict.test"], "554") {
		g.t.Errorf("%d copies after %d attempts: %q", n, attempts, last)
	}
	g.await("the message in the console", func() bool { n, _ := g.search(2, "out@y.test"); return n >= 1 })
}
