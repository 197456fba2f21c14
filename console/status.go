package console

import (
	"strconv"

	"sluice/console/internal/web"
	"sluice/internal/problem"
)

// A statusPage is the page Status.
type statusPage struct {
	Status
	Checklist *checklist // nil: it is not shown
}

// status shows what is wrong now, on all pods.
func (c *statusPages) status(q *web.Call) (any, error) {
	switch {
	case q.JSON:
		return c.Site.Status(q.Context()), nil
	case !c.showsChecklist():
		return &statusPage{Status: c.Site.Status(q.Context())}, nil
	}
	return c.showChecklist(q)
}

// A peerTable is one table of servers.
type peerTable struct {
	Name, Measure string
	All           []Peer
}

func (v *statusView) Peers(name, measure string, all []Peer) peerTable {
	return peerTable{name, measure, all}
}

// Headline says what happens to mail.
func (v *statusView) Headline(s Status) string {
	if !s.Flows() && problem.WaitingSince(web.ListProblems(s)).IsZero() {
		return "Mail is not flowing."
	}
	return problem.Headline(web.ListProblems(s), v.Now)
}

// ToDo says how many problems there are.
func (v *statusView) ToDo(p []Problem) string {
	switch len(p) {
	case 0:
		return "There is nothing to do."
	case 1:
		return "1 problem needs attention."
	}
	return strconv.Itoa(len(p)) + " problems need attention."
}
