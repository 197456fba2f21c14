// Package lesson has what "sluice learn" and the console's page Learning share: what a person can ask for, and the
// result in plain words.
//
// A mailfile.Sorter finds and classes the mail, and the running proxy learns from it. A Result joins what both report.
package lesson

import (
	"context"
	"errors"
	"strconv"
	"time"

	"sluice/filter/learning"
	"sluice/mail/mailfile"
)

// Change is the kind of record that an upload leaves in the list of changes.
const Change = "learn"

// Options say whose mail it is, and what to do with it.
type Options struct {
	Tenant string    // "": the whole installation's
	Since  time.Time // zero: of any age
	Undo   bool
}

// A Lesson takes messages, and changes nothing before Finish. It must be closed.
type Lesson interface {
	Add(ctx context.Context, kind learning.Kind, name string, message []byte) error
	Finish(ctx context.Context) (learning.Summary, error)
	Close()
}

var errSince = errors.New("want days or years such as 90d or 2y, a past date such as 2026-01-31, or all")

// SetSince sets Since from what a person has typed. Nothing means a year. For an undo it means all, as mail that was
// learned has grown older since.
func (o *Options) SetSince(text string, now time.Time) error {
	if text == "all" || text == "" && o.Undo {
		o.Since = time.Time{}
		return nil
	}
	if text == "" {
		text = "1y"
	}
	n, err := strconv.ParseUint(text[:len(text)-1], 10, 16)
	switch unit := text[len(text)-1]; {
	case err == nil && unit == 'd':
		o.Since = now.AddDate(0, 0, -int(n))
	case err == nil && unit == 'y' && n < 100:
		o.Since = now.AddDate(-int(n), 0, 0)
	default:
		o.Since, err = time.Parse(time.DateOnly, text)
	}
	if err != nil || !o.Since.Before(now) {
		return errSince
	}
	return nil
}

// A Result is what was found, and what was learned from it.
type Result struct {
	mailfile.Sorting
	Since time.Time `json:"since,omitzero"`
	Undo  bool      `json:"undo"`
	// Learned is nil if nothing was changed: after a dry run, or if there was no mail.
	Learned *learning.Summary `json:"learned,omitempty"`
}

// Count returns how many messages were found of each kind.
func (r *Result) Count() (n learning.Counts) {
	for _, f := range r.Folders {
		switch f.Kind {
		case mailfile.Good:
			n.Good += f.Messages
		case mailfile.Spam:
			n.Spam += f.Messages
		case mailfile.Sent:
			n.Sent += f.Messages
		}
	}
	return n
}

// IsEmpty reports whether there is nothing to learn from.
func (r *Result) IsEmpty() bool { return r.Count() == learning.Counts{} }
