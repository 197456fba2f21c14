package e2e

import (
	"fmt"
	"strings"
)

type tallied struct{ Delivered, Held, Released, Incoming int }

// counted returns today's and yesterday's counts as a pod has them, and whether all pods answered.
func (g *together) counted(pod int) (tallied, bool) {
	var overview struct {
		Total  tallied
		Silent []string
	}
	g.api(pod, "GET /overview?days=2", "", &overview)
	return overview.Total, len(overview.Silent) == 0
}

// countMail must come before the other rows that send mail: theirs may be counted a moment after the reply.
func (g *together) countMail() {
	awaitCounts := func(want tallied) {
		for pod := range g.pods {
			g.await(fmt.Sprintf("the counts %+v", want), func() bool { got, whole := g.counted(pod); return whole && got == want })
		}
	}
	g.wantReply("451 ", 0, "a@count.test", "count@y.test", "a counted offer")
	for pod := range g.pods {
		g.wantReply("250 ", pod, "a@count.test", "count@y.test", fmt.Sprint("number ", pod))
	}
	awaitCounts(tallied{Delivered: 3, Held: 1, Incoming: 4})
	// A pod tells the others in order: once they have this entry, they know of the held message.
	g.mustCommand(0, "list", "add", "block", "counted.test")
	for _, pod := range []int{1, 2} {
		g.await("the entry", func() bool {
			_, out := g.command(pod, "", "list", "show")
			return strings.Contains(out, "counted.test")
		})
		g.wantReply("451 ", pod, "a@count.test", "count@y.test", "a counted offer")
	}
	g.mustCommand(0, "list", "remove", "counted.test")
	g.api(1, "POST /quarantine/"+g.awaitHeld(1, "count@y.test", 1)[0]+"/release", `{"rcpt": "count@y.test"}`, nil)
	g.awaitReply("250 ", 2, "a@count.test", "count@y.test", "a counted offer")
	g.wantReply("250 ", 2, "a@count.test", "count@y.test", "the last")
	awaitCounts(tallied{Delivered: 4, Held: 1, Released: 1, Incoming: 5})
}
