package tracking

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"time"

	"sluice/policy"
)

// A WhatIf compares what happened to the mail of the last days with what other thresholds would
// have done.
type WhatIf struct {
	Since    time.Time // the time since which all pods remember, at most 7 days ago
	Messages int
	Before   map[policy.Action]int
	After    map[policy.Action]int
	Changed  []Change // the newest 100 messages with another outcome
	Pods     []Pod
}

// A Change is a message that would have got another action.
type Change struct {
	ID     string        `json:"id"`
	Before policy.Action `json:"before"`
	After  policy.Action `json:"after"`
}

const (
	// whatIfTime is how far WhatIf looks back: 7 days, so that each day of the week counts.
	whatIfTime = 7 * 24 * time.Hour
	// maxChanges is the largest number of messages in WhatIf.Changed: 100.
	maxChanges = 100
)

// A whatIfQuestion is the call to other pods.
type whatIfQuestion struct {
	Owner      string
	Thresholds policy.Thresholds
	Since      int64              // milliseconds
	Tenures    map[string]*Tenure `json:",omitempty"`
}

// A changeCount is the answer of one pod.
type changeCount struct {
	Since         int64 // when the pod's memory begins
	Before, After [policy.Actions]int
	Changed       []changed
	// Held has a record for each held message, as its attempts can reach several pods: the first
	// heldOctets of the hash of Outcome.Hold, then the actions before and after, a byte each.
	Held []byte
}

type changed struct {
	Change
	Time int64
	Hold string
}

const heldOctets = 8

// WhatIf applies thresholds to an owner's mail of the last 7 days (see Query.Owners). t needs all
// thresholds that would be in force; nil means never. Thresholds of single mailboxes below the
// owner are ignored, and so are greylisted attempts and outgoing mail. The attempts of a held message count once.
func (l *Log) WhatIf(ctx context.Context, owner string, t policy.Thresholds) WhatIf {
	since := l.ring.config.Now().Add(-whatIfTime)
	w := WhatIf{Since: since, Before: map[policy.Action]int{}, After: map[policy.Action]int{}}
	count := func(before, after policy.Action, n int) {
		w.Messages += n
		w.Before[before] += n
		w.After[after] += n
	}
	held := map[[heldOctets]byte]bool{}
	var all []changed
	for name, body := range l.ask(ctx, whatIfCall, whatIfQuestion{owner, t, since.UnixMilli(), l.findTenures(owner)}, l.answerWhatIf) {
		var a changeCount
		if json.Unmarshal(body, &a) != nil {
			w.Pods = append(w.Pods, Pod{Name: name})
			continue
		}
		at := time.UnixMilli(a.Since)
		w.Pods = append(w.Pods, Pod{Name: name, OK: true, Since: at})
		if at.After(w.Since) {
			w.Since = at
		}
		for i, n := range a.Before {
			w.Messages += n
			w.Before[policy.Action(i)] += n
			w.After[policy.Action(i)] += a.After[i]
		}
		for b := a.Held; len(b) >= heldOctets+2; b = b[heldOctets+2:] {
			if key := [heldOctets]byte(b); !held[key] {
				held[key] = true
				count(policy.Action(b[heldOctets]), policy.Action(b[heldOctets+1]), 1)
			}
		}
		all = append(all, a.Changed...)
	}
	sortPods(w.Pods)
	slices.SortStableFunc(all, func(a, b changed) int { return cmp.Compare(b.Time, a.Time) })
	named := map[string]bool{}
	for _, c := range all {
		if c.Hold != "" && named[c.Hold] || len(w.Changed) == maxChanges {
			continue
		}
		named[c.Hold] = true
		w.Changed = append(w.Changed, c.Change)
	}
	return w
}

func (l *Log) answerWhatIf(ctx context.Context, body []byte) []byte {
	var q whatIfQuestion
	if json.Unmarshal(body, &q) != nil {
		return nil
	}
	m, err := newMatcher(&Query{Owners: []string{q.Owner}, Tenures: q.Tenures}, l.ring.config.hashers())
	if err != nil {
		return nil
	}
	all, since := l.ring.segments()
	a := changeCount{Since: since}
	held := map[string]bool{}
	for i := range all {
		if ctx.Err() != nil {
			return nil
		}
		if all[i].last >= q.Since {
			a.count(&all[i], m, &q, held)
		}
	}
	answer, err := json.Marshal(a)
	if err != nil {
		panic(err) // only for types that JSON lacks
	}
	return answer
}

// count adds the messages of a segment, and keeps the newest changed ones in a.Changed. held has
// the keys of held messages that were counted.
func (a *changeCount) count(s *segment, m *matcher, q *whatIfQuestion, held map[string]bool) {
	r := newDecoder(s)
	for e := range s.entries() {
		if !r.time(e) || r.at < q.Since || !r.head() || r.IsOutgoing() || !r.body() || !m.admit(&r.Outcome) {
			continue
		}
		before, after, judged := r.rejudge(q.Thresholds)
		if !judged || r.Hold != "" && held[r.Hold] {
			continue
		}
		if r.Hold != "" {
			held[r.Hold] = true
			sum := sha256.Sum256([]byte(r.Hold))
			a.Held = append(append(a.Held, sum[:heldOctets]...), byte(before), byte(after))
		} else {
			a.Before[before]++
			a.After[after]++
		}
		if before != after {
			a.Changed = append(a.Changed, changed{Change{r.id.String(), before, after}, r.at, r.Hold})
		}
	}
	slices.SortFunc(a.Changed, func(a, b changed) int { return cmp.Compare(b.Time, a.Time) })
	a.Changed = a.Changed[:min(len(a.Changed), maxChanges)]
}

// rejudge returns the action that was chosen and the one that the thresholds give, for the first
// recipient for whom they differ, or else for the last one. judged is false if no recipient was
// accepted, or the message was aborted or greylisted.
func (o *Outcome) rejudge(t policy.Thresholds) (before, after policy.Action, judged bool) {
	switch o.Verdict {
	case "aborted", "greylisted":
		return 0, 0, false
	}
	for i := range o.To {
		to := &o.To[i]
		if to.Code/100 != 2 || int(to.Weight.Action) >= policy.Actions {
			continue
		}
		if now := to.Weight.Under(t, to.Score); !judged || before == after {
			before, after, judged = to.Weight.Action, now, true
		}
	}
	return before, after, judged
}
