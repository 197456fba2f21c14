package linklist

import (
	"fmt"
	"time"
)

// A Status is the state of one list, and what "check-config --connect" prints for it.
type Status struct {
	List         string    `json:"link_list"`
	Works        bool      `json:"works"` // the last attempt has succeeded
	Entries      int       `json:"entries"`
	Skipped      int       `json:"skipped,omitempty"` // lines without an entry
	FirstSkipped int       `json:"first_skipped,omitempty"`
	Cause        Cause     `json:"cause,omitempty"` // empty: it works, or the first attempt has not ended
	Problem      string    `json:"problem,omitempty"`
	Remedy       string    `json:"remedy,omitempty"`
	Changed      time.Time `json:"changed,omitzero"` // by its server's word, or else when this pod first got these entries
	Stale        bool      `json:"stale,omitempty"`  // that is longer ago than stale_after
	Confirmed    time.Time `json:"-"`                // when the edition in force was last found to be current; zero: there is none
}

// Statuses returns the state of each list, in the order of the settings. It does not wait.
func (s *Set) Statuses() (all []Status) {
	for _, l := range s.all() {
		now := l.state.Load()
		one := Status{List: l.Name, Works: now.edition != nil && now.problem == nil, Confirmed: now.confirmed}
		if e := now.edition; e != nil {
			one.Entries, one.Skipped, one.FirstSkipped = len(e.hashes), e.skipped, e.firstSkipped
			one.Changed = e.changed.UTC().Truncate(time.Second)
			one.Stale = l.StaleAfter > 0 && l.URL.Scheme != "file" && time.Since(e.changed) > l.StaleAfter
		}
		if p := now.problem; p != nil {
			one.Cause, one.Problem, one.Remedy = p.Cause, p.Text, Remedies[p.Cause]
		}
		all = append(all, one)
	}
	return all
}

// String returns the status as one line.
func (s Status) String() string {
	switch {
	case s.Cause != "":
		return fmt.Sprintf("link list %s: %s. %s", s.List, s.Problem, s.Remedy)
	case !s.Works:
		return fmt.Sprintf("link list %s: not read yet", s.List)
	}
	text := fmt.Sprintf("link list %s: %d entries", s.List, s.Entries)
	if s.Skipped > 0 {
		text += fmt.Sprintf("; lines without one: %d, the first is line %d", s.Skipped, s.FirstSkipped)
	}
	text += "; last change by " + s.Changed.Format(TimeLayout)
	if s.Stale {
		text += ". Warning: it seems frozen. " + StaleRemedy
	}
	return text
}

// TimeLayout is how people are shown the times of a list.
const TimeLayout = "2006-01-02 15:04 UTC"

// StaleRemedy is what helps if a list is Stale.
const StaleRemedy = "Phishing links last only days, so add another list. If this one seldom changes, raise its stale_after."
