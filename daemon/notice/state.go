package notice

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"time"

	"sluice/policy/problem"
)

const (
	// Interval is the time between two rounds: 20 s. So held-up mail is told within two minutes.
	Interval = 20 * time.Second
	// jitter is how much too early a round may come and still count: 5 s.
	jitter = Interval / 4
	// fresh is how long after its last sighting a problem counts as present: another pod's news takes two rounds.
	fresh = 5 * Interval / 2
	// flapWait is added to the wait of a problem that comes and goes: 30 minutes, longer than a rolling restart.
	flapWait = 30 * time.Minute
	// A problem joins a mail before it is due if its wait is 30 minutes at most. Slower ones would end in a mail of their own.
	joinWait = 30 * time.Minute
	// day is the time between reminders, and for which an ended problem is remembered.
	day = 24 * time.Hour
	// After a burst of 12 mails, one leaves every 15 minutes. Many tenants' servers can fail in turn.
	burst, mailCost = 12, 15 * time.Minute
	// maxEntries bounds a State, and so a call between pods: 200 problems, and as many again that hold mail up.
	maxEntries = 200
)

// quiet is how long a problem must be gone to count as ended, by how often it has come back.
var quiet = [...]time.Duration{2 * time.Minute, time.Hour, 12 * time.Hour}

// An entry is a problem, with what operators know of it.
type entry struct {
	Problem     problem.Problem // as last seen
	First, Seen time.Time       `json:",omitzero"` // the first and last sighting since it had ended
	// Due is the worst severity that has outlasted its wait since First; "": none.
	Due  problem.Severity `json:",omitempty"`
	Told time.Time        `json:",omitzero"` // the last mail about it
	// ToldAs is the worst severity that operators know of; "": none, or they know of its end.
	ToldAs problem.Severity `json:",omitempty"`
	Ends   uint8            `json:",omitempty"` // how often they were told of its end; an index of quiet
}

// endsAt returns when the problem counts as ended, unless it is seen again.
func (e entry) endsAt() time.Time { return e.Seen.Add(quiet[min(int(e.Ends), len(quiet)-1)]) }

// A state is what pods exchange. Its methods read no clock.
type state struct {
	Entries map[string]entry // by the problem's key
	Spent   time.Time        // each mail moves it mailCost further into the future
}

func worse(a, b problem.Severity) problem.Severity {
	if b.Rank() > a.Rank() {
		return b
	}
	return a
}

func (s *state) set(e entry) {
	limit, key := maxEntries, e.Problem.Key()
	if e.Problem.Severity == problem.Waiting {
		limit *= 2
	}
	if s.Entries == nil {
		s.Entries = map[string]entry{}
	}
	if _, known := s.Entries[key]; known || len(s.Entries) < limit {
		s.Entries[key] = e
	}
}

// observe adds the problems of this pod, and forgets those that need no mail any more.
func (s *state) observe(found []problem.Problem, now time.Time) {
	maps.DeleteFunc(s.Entries, func(_ string, e entry) bool {
		gone := now.Sub(e.endsAt())
		return gone > 7*day || gone > 0 && e.Due == "" && now.Sub(e.Told) > day
	})
	for _, p := range found {
		if p.Severity == problem.Advice || p.Wait() == 0 {
			continue
		}
		e := s.Entries[p.Key()]
		if e.Due == "" && now.Sub(e.Seen) > quiet[0] {
			e.First = p.Since
		}
		if now.Sub(p.Since)+jitter >= p.Wait() || now.Sub(e.First) >= p.Wait()+flapWait {
			e.Due = worse(e.Due, p.Severity)
		}
		// Another pod may have it worse, and its text is the one to tell.
		if p.Severity.Rank() >= e.Problem.Severity.Rank() || e.Due == e.ToldAs {
			e.Problem = p
		}
		e.Seen = now
		s.set(e)
	}
}

// merge adds what another pod knows. The pod that knows of the later mail is right about what is owed.
func (s *state) merge(other state) {
	if other.Spent.After(s.Spent) {
		s.Spent = other.Spent
	}
	for _, b := range other.Entries {
		a, known := s.Entries[b.Problem.Key()]
		if !known || cmp.Or(b.Told.Compare(a.Told), b.Due.Rank()-a.Due.Rank(), b.Seen.Compare(a.Seen)) > 0 {
			a, b = b, a
		}
		if b.Seen.After(a.Seen) {
			a.Seen = b.Seen
		}
		s.set(a)
	}
}

// isIdle reports whether no problem is present and no mail is owed.
func (s *state) isIdle(now time.Time) bool {
	for _, e := range s.Entries {
		if e.Due != "" || now.Sub(e.Seen) <= quiet[0] {
			return false
		}
	}
	return true
}

// A message is the content of one mail, the worst problem first.
type message struct {
	open, ended []entry
	isNew       bool // an open one is new, or has become worse
}

// id is equal for all attempts to tell the same, on all pods.
func (m message) id() string {
	sum := sha256.New()
	for _, part := range [][]entry{m.open, m.ended} {
		for _, e := range part {
			fmt.Fprintln(sum, e.Problem.Key(), e.Due, e.First.Unix(), e.Told.Unix())
		}
		fmt.Fprintln(sum)
	}
	return hex.EncodeToString(sum.Sum(nil)[:8])
}

// decide returns the mail that is due now, if one is. Unless present is nil, it has the keys of the problems of this moment.
func (s *state) decide(now time.Time, present map[string]bool) (m message, isDue bool) {
	var reminds, moreEnd, endIsLate bool
	told, lasts := map[string]entry{}, map[string]bool{} // by outage: the worst that operators know of it
	for _, e := range s.sorted() {
		outage := e.Problem.Outage()
		if cmp.Or(e.ToldAs.Rank()-told[outage].ToldAs.Rank(), e.Told.Compare(told[outage].Told)) > 0 {
			told[outage] = e
		}
		lasts[outage] = lasts[outage] || e.endsAt().After(now)
	}
	for _, e := range s.sorted() {
		known := told[e.Problem.Outage()]
		if e.Problem.Code == problem.MailRefused { // it is news that mail no longer waits, but is lost
			known = e
		}
		switch left := e.endsAt().Sub(now); {
		case now.Sub(e.Seen) <= fresh && (present == nil || present[e.Problem.Key()]):
			if e.Due != "" || e.Seen.Sub(e.First)+jitter >= Interval && e.Problem.Wait() <= joinWait {
				m.open = append(m.open, e)
			}
			m.isNew = m.isNew || e.Due.Rank() > known.ToldAs.Rank()
			reminds = reminds || e.Due != "" && known.ToldAs != "" && now.Sub(known.Told) >= day && now.Sub(e.Told) >= day
		case e.Due == "", left <= 0 && lasts[e.Problem.Outage()]:
		case left <= 0:
			m.ended, endIsLate = append(m.ended, e), endIsLate || left < -quiet[0]
		case left < quiet[0]:
			moreEnd = true
		}
	}
	isDue = m.isNew || reminds || len(m.ended) > 0 && (!moreEnd || endIsLate)
	return m, isDue && s.Spent.Sub(now) < burst*mailCost
}

// noteSent records that operators have got m.
func (s *state) noteSent(m message, now time.Time) {
	for _, e := range m.open {
		e.Due = worse(e.Due, e.Problem.Severity)
		e.Told, e.ToldAs = now, e.Due
		s.set(e)
	}
	for _, e := range m.ended {
		e.Told, e.ToldAs, e.Due, e.Ends = now, "", "", min(e.Ends+1, uint8(len(quiet)))
		s.set(e)
	}
	s.Spent = now.Add(max(s.Spent.Sub(now), 0) + mailCost)
}

func (s *state) sorted() []entry {
	return slices.SortedFunc(maps.Values(s.Entries), func(a, b entry) int {
		return cmp.Or(b.Due.Rank()-a.Due.Rank(), cmp.Compare(a.Problem.Key(), b.Problem.Key()))
	})
}
