package dnsbl

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/filter"
	"sluice/internal/deadline"
	"sluice/internal/stack"
	"sluice/policy"
	"sluice/policy/tally"
)

var panics = metrics.GetOrCreateCounter("sluice_panics_total") // shared with other packages

// A question is a query to one list about one name.
type question struct {
	list *list
	subject
	name string
	answer
	reason string // the list's explanation, unless the score is below 0
}

// ask queries lists about subjects, all at the same time, and returns the queries with answers.
func (m *Module) ask(ctx context.Context, lists []*list, about []subject) []question {
	all := make([]question, 0, 2*len(about)) // mostly two lists of addresses, or a host and its domain
	finder := siteFinder{known: m.settings.Sites}
	for _, l := range lists {
		first := len(all)
		for _, s := range about {
			if !l.asks(s.kind) || !m.works(l) {
				continue
			}
			for _, name := range l.names(s, &finder) {
				if !slices.ContainsFunc(all[first:], func(q question) bool { return q.name == name }) {
					all = append(all, question{list: l, subject: s, name: name})
				}
			}
		}
	}
	var asking sync.WaitGroup
	var own *question // needs no further goroutine
	for i := range all {
		q := &all[i]
		// Most answers are cached: senders come again, and newsletters have the same links.
		q.answer = q.list.ask(deadline.Ended, m.settings.Resolver, q.name)
		if q.result == isTimeout || q.result == isListed {
			if own == nil {
				own = q
				continue
			}
			asking.Go(func() {
				stack.Grow[stack.KiB8]()
				m.put(ctx, q)
			})
		}
	}
	if own != nil {
		m.put(ctx, own)
	}
	asking.Wait()
	return all
}

// put sends a query and stores its answer in q. It probes a list that seems not to work; but a
// missing answer counts only if more than half of the timeout was left.
func (m *Module) put(ctx context.Context, q *question) {
	defer m.contain()
	q.answer = answer{result: isError, code: "panic"}
	until, _ := ctx.Deadline()
	enough := time.Until(until) > m.settings.Timeout/2
	found := q.list.ask(ctx, m.settings.Resolver, q.name)
	switch found.result {
	case isTimeout:
		if enough && ctx.Err() != context.Canceled {
			m.doubt(q.list, true)
		}
	case isError, isBlocked:
		m.doubt(q.list, false)
	case isListed:
		if !m.believes(ctx, q.list, q.name, found) {
			found = answer{result: isError, code: "not believed"}
		} else if found.score >= 0 {
			q.reason = q.list.reason(ctx, m.settings.Resolver, q.name)
		}
	}
	q.answer = found
}

// contain must be deferred in each goroutine. It recovers from a panic and counts it.
func (m *Module) contain() {
	if recover() != nil {
		panics.Inc()
	}
}

// strongest returns the query to l whose answer has the score farthest from 0, or nil if l lists
// nothing.
func strongest(asked []question, l *list) (best *question) {
	for i := range asked {
		q := &asked[i]
		if q.list == l && q.result == isListed && (best == nil || stronger(best.score, q.score) != best.score) {
			best = q
		}
	}
	return best
}

// judge publishes the findings of score.
func (m *Module) judge(ctx context.Context, ch *filter.Channel, asked []question, before func() []subject) {
	for _, f := range m.score(ctx, asked, before) {
		ch.Publish(f)
	}
}

// score returns the findings for answers. A list gives a message one score. before returns the subjects
// of earlier stages: if the list also lists one of them, only the difference counts.
func (m *Module) score(ctx context.Context, asked []question, before func() []subject) (found []policy.Finding) {
	for i := range asked {
		asked[i].list.counts[asked[i].result].Inc()
	}
	for _, l := range m.lists {
		q := strongest(asked, l)
		if q == nil {
			continue
		}
		f := policy.Finding{Rule: "dnsbl." + l.Name, Score: q.score, Detail: q.kind + " " + q.code}
		if b := strongest(m.ask(ctx, []*list{l}, before()), l); b != nil {
			if stronger(b.score, q.score) == b.score {
				continue
			}
			f.Score, f.Note = q.score-b.score, tally.Note{Given: q.score, Why: tally.Repeated}
		}
		f.Note.Kind = q.findKind()
		if f.Score >= 0 {
			f.Text = words[q.kind]
			if q.reason != "" {
				f.Text += ": " + q.reason
			}
		}
		found = append(found, f)
	}
	return found
}

// findKind returns which of the tally's limits is for q's answer, or 0.
func (q *question) findKind() tally.Kind {
	switch {
	case !slices.Contains(q.list.PresetScores, q.score):
	case q.score < 0:
		return tally.TrustedServer
	case q.kind == Links:
		return tally.ListedLink
	}
	return 0
}

// listsSender reports whether the answer speaks against a domain that the message is from.
func (q question) listsSender() bool {
	return (q.kind == From || q.kind == DKIM) && q.result == isListed && q.score > 0
}

// words tell a refused sender what is listed. The list's explanation follows.
var words = map[string]string{
	IP:     "Your server's address is on a block list",
	PTR:    "Your server's host name is on a block list",
	Helo:   "Your server's HELO name is on a block list",
	From:   "The sender's domain is on a block list",
	DKIM:   "A domain that signed the message is on a block list",
	Links:  "The message leads to a host on a block list",
	Emails: "An address in the message is on a block list",
	URLs:   "The message leads to a page on a block list",
}
