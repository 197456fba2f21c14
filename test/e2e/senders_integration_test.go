//go:build integration

package e2e

import (
	"fmt"
	"strings"
)

// knowWhileRedisFails makes a sender known, and returns what checks his mail once Redis is down: it is
// delivered, as that of a stranger.
func (g *together) knowWhileRedisFails() (check func()) {
	const from, to = "a@steady.test", "steady@y.test"
	restore := g.authenticate("", sendsFromHere("steady.test")...)
	n := 0
	earns := func(pod int) bool {
		n++
		g.wantReply("250 ", pod, from, to, fmt.Sprint("letter ", n))
		return strings.Contains(g.lastFor(to), "reputation.good")
	}
	earns(0)
	g.await("a good reputation", func() bool { return earns(1) })
	return func() {
		defer restore()
		if earns(1) || strings.Contains(g.lastFor(to), "reputation.") || strings.Contains(g.lastFor(to), "sender.first") {
			g.t.Errorf("a known sender without Redis:\n%s", g.lastFor(to))
		}
	}
}
