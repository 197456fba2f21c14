package web

import (
	"maps"
	"slices"
	"time"

	"sluice/policy/problem"
)

// ProblemsFor returns the problems that p is told of on every page, the worst first: an operator the site's, and other
// staff those of their tenants. It waits for nobody.
func (c *Rights) ProblemsFor(p *Person) []problem.Problem {
	if p.All {
		return c.conf.Site.LatestProblems()
	}
	names := slices.Sorted(maps.Keys(p.Tenants))
	if p.Everywhere != Nobody && p.Tenants[""] == Nobody {
		names = append(names, "")
	}
	var all []problem.Problem
	for _, name := range names {
		all = append(all, c.conf.Site.ProblemsOf(name)...)
	}
	slices.SortStableFunc(all, func(a, b problem.Problem) int { return b.Severity.Rank() - a.Severity.Rank() })
	return all
}

// maxTold is how many problems the frame names: 3.
const maxTold = 3

// A trouble is the note in the frame about the problems of the reader's tenants.
type trouble struct {
	Problems []problem.Problem
	More     int  // problems that are left out
	Outage   bool // mail is held up
	Several  bool // the reader has several tenants
}

// Trouble returns the note for a tenant's staff, or nil.
func (v *View) Trouble() *trouble {
	p := v.Call.Who
	if !v.Staff() || p.All {
		return nil
	}
	all := slices.DeleteFunc(v.server.rights.ProblemsFor(p), func(one problem.Problem) bool {
		return one.Code == problem.MailboxInDoubt // see OpenQuestions
	})
	if len(all) == 0 {
		return nil
	}
	told := min(len(all), maxTold)
	return &trouble{all[:told], len(all) - told, all[0].Severity == problem.Waiting, len(p.Tenants) > 1 || p.SeesAll()}
}

// Outage returns the headline of Status for an operator on another page, or nil while all mail flows.
func (v *View) Outage() *Note {
	if v.Call.Who.Highest() < Operator || v.Call.URL.Path == "/status" {
		return nil
	}
	all := v.server.rights.ProblemsFor(v.Call.Who)
	switch head := problem.Headline(all, v.Now); {
	case !problem.WaitingSince(all).IsZero():
		return &Note{Class: "bad", Head: head}
	case head != problem.Headline(nil, v.Now):
		return &Note{Class: "soon", Head: head}
	}
	return nil
}

// A mark stands beside Status in the menu.
type mark struct {
	Outage bool // mail is held up
	Faults int  // how many problems need attention
}

// MarkFor returns the mark of an item of the menu, which is zero for all but Status. It asks no pod.
func (v *View) MarkFor(item NavItem) mark {
	if item.Name != "Status" {
		return mark{}
	}
	all := v.server.rights.ProblemsFor(v.Call.Who)
	return mark{Outage: !problem.WaitingSince(all).IsZero(), Faults: problem.CountFaults(all)}
}

// Since returns when a problem began. Unlike When it is English on every page, as problems are.
func (v *View) Since(t time.Time) string { return problem.Clock(t, v.Now) }

// HasDelivered reports whether the site is known to have delivered any mail.
func (v *View) HasDelivered() bool { return v.server.rights.conf.Site.HasDelivered() }
