package e2e

import (
	"fmt"
	"slices"
	"strings"

	"sluice/test/smtptest"
)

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

// nameUntrustedServer: outgoing mail waits at one pod for a root that is missing, and the status of another says so.
func (g *together) nameUntrustedServer() {
	far := &smtptest.Server{TLS: smtptest.NewCA().ServerConfig("mx.far.test")}
	if err := far.Start(); err != nil {
		g.t.Fatal(err)
	}
	defer far.Close()
	g = startTogetherWith(g.t, g.redis.Another(g.t), fmt.Sprintf(`relay:
  clients: [{name: office, networks: [127.0.0.1]}]
  routes: [{domains: ["*"], servers: [{address: %q}], tls: verify, tls_name: mx.far.test}]
`, far.Addr()))
	c := smtptest.Dial(g.t, g.relays[0])
	c.Hello()
	c.Do("MAIL FROM:<ann@y.test>")
	if reply := c.Do("RCPT TO:<kim@far.test>"); !strings.HasPrefix(reply, "451 4.7.5") {
		g.t.Fatal(reply)
	}
	c.Quit()
	g.awaitProblem(1, "is not trusted: far.test")
}
