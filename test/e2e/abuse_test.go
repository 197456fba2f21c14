package e2e

import (
	"fmt"
	"slices"
	"strings"
	"syscall"

	"sluice/test/smtptest"
)

// stopStolenAccount has pods count a sender's mail together, suspend him, and remember that.
func (g *together) stopStolenAccount() {
	far := &smtptest.Server{Hook: func(c smtptest.Command) (a smtptest.Answer) {
		switch {
		case strings.Contains(c.Line, "<gone"):
			a.Reply = "550 5.1.1 no such user"
		case strings.Contains(c.Line, "<grey"):
			a.Reply = "450 4.2.0 later"
		}
		return a
	}}
	if err := far.Start(); err != nil {
		g.t.Fatal(err)
	}
	defer far.Close()
	g = startTogetherWith(g.t, g.redis.Another(g.t), fmt.Sprintf(`relay:
  clients: [{name: office, networks: [127.0.0.1]}]
  routes: [{domains: ["*"], servers: [{address: %q}], tls: none}]
outgoing: {per_sender: 3/1h, suspend: {unknown: 2}}
admins: [it@y.test]
`, far.Addr()))

	// ask returns the replies to a pipelined group. If data is set, a message follows.
	ask := func(pod int, from string, data bool, to ...string) (replies string) {
		c := smtptest.Dial(g.t, g.relays[pod])
		defer c.Quit()
		c.Hello()
		c.Do("MAIL FROM:<" + from + ">")
		replies = c.Do("RCPT TO:<" + strings.Join(to, "@far.test>\r\nRCPT TO:<") + "@far.test>")
		for range to[1:] {
			replies += "\n" + c.Reply()
		}
		if data {
			replies += "\n" + c.Data(mailOf(from, to[0], "Hello\r\n"))
		}
		return replies
	}
	if got := ask(0, "busy@y.test", true, "grey1", "grey2", "grey3", "a", "b", "grey4", "c", "d"); strings.Count("\n"+got, "\n250") != 4 || strings.Count(got, "[outgoing.rate]") != 1 {
		g.t.Fatalf("deferred recipients must leave room for three others:\n%s", got)
	}
	g.await("the rate at another pod", func() bool { return strings.Contains(ask(1, "busy@y.test", false, "e"), "[outgoing.rate]") })

	isSuspended := func(pod int) bool {
		return strings.HasPrefix(ask(pod, "stolen@y.test", false, "a"), "451 4.7.1 [outgoing.suspended]")
	}
	ask(0, "stolen@y.test", false, "gone1")
	ask(1, "stolen@y.test", false, "gone2")
	g.awaitProblem(2, "A sender is suspended")
	// That page has the problems of all pods. Pod 2 itself may not know yet, and would accept a third recipient.
	g.await("the suspension at pod 2", func() bool {
		_, page := askAdmin(g.t, g.members[2].admin, "GET", "/metrics", "")
		return strings.Contains(page, "\nsluice_outgoing_suspended 1\n")
	})
	if !isSuspended(2) {
		g.t.Fatal("a pod that knows of the suspension accepts his mail")
	}
	g.await("mail to the admin", func() bool {
		return slices.ContainsFunc(g.delivered("it@y.test"), func(m smtptest.Message) bool { return strings.Contains(string(m.Content), "stolen@y.test") })
	})
	g.stop(2, syscall.SIGKILL)
	g.start(2)
	if !isSuspended(2) {
		g.t.Error("a new pod accepts his mail in its first session")
	}
	g.await("the rate at a new pod", func() bool { return strings.Contains(ask(2, "busy@y.test", false, "e"), "[outgoing.rate]") })
	if _, out := g.command(2, "", "outgoing", "list"); !strings.Contains(out, "stolen@y.test") || !strings.Contains(out, "  2 of 2 recipients") {
		g.t.Errorf("the list: %s", out)
	}
	g.mustCommand(2, "outgoing", "resume", "Stolen+x@y.test")
	g.await("the end of the suspension", func() bool { return !isSuspended(0) && !isSuspended(1) })
	if ask(0, "stolen@y.test", false, "gone3"); isSuspended(0) {
		g.t.Error("the counts have not begun anew")
	}
}
