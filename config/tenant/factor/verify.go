package factor

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// A Ledger has the records of all pods. The People of a settings.Book are one.
type Ledger interface {
	// Authenticator returns the value of the record of a mailbox's present holder, or "", and the time of its last change.
	Authenticator(mailbox string) (text string, changed int64)
	// Attempts returns those for the ID of an Authenticator.
	Attempts(id string) []Attempt
	// AddAttempt saves an Attempt, for as long as its Life.
	AddAttempt(ctx context.Context, id string, a Attempt) error
	// CatchUp returns nil once this pod has each Attempt that any pod had added before the call.
	CatchUp(ctx context.Context) error
}

// An Attempt is a code that somebody has entered. With neither Step nor Recovery, it was wrong.
type Attempt struct {
	ID       string    `json:"-"`
	Time     time.Time `json:"time"`
	Step     int64     `json:"step,omitempty"`     // the time step of an app's code
	Recovery int       `json:"recovery,omitempty"` // the number of a recovery code, from 1
}

func (a Attempt) isWrong() bool { return a.Step == 0 && a.Recovery == 0 }

// Life returns how long a must be remembered; 0: for ever.
func (a Attempt) Life() time.Duration {
	if a.Recovery != 0 {
		return 0
	}
	return month
}

const month = 30 * 24 * time.Hour

// limits say how many wrong codes are taken. Three codes of a million are right at any time, so a thief of the
// mailbox who guesses for a year has a chance of 0.2 %. A right code resets nothing, as that would give him more.
var limits = []struct {
	wrong  int
	within time.Duration
}{{5, 15 * time.Minute}, {20, 24 * time.Hour}, {60, month}}

var (
	ErrWrong = errors.New("the code is wrong")
	ErrUsed  = errors.New("the code has been used")
	ErrBusy  = errors.New("another code for this mailbox is being checked")
)

// Locked is the error after too many wrong codes. It says nothing about the present one.
type Locked struct{ Wait time.Duration }

func (Locked) Error() string { return "too many wrong codes" }

// A Verifier checks codes.
type Verifier struct {
	Ledger
	busy sync.Map // by mailbox; a burst of guesses would all be saved before the first one counts
}

// Find returns the Authenticator of a mailbox, or nil, and a number that changes with it.
func (v *Verifier) Find(mailbox string) (a *Authenticator, changed int64) {
	text, changed := v.Authenticator(mailbox)
	return parse(text), changed
}

// Verify spends a code, and returns the ID of the mailbox's Authenticator. An error that is none of this package's
// means that the stores have failed.
//
// Stores have no locks. So an attempt is first saved and then compared with all others: of two pods that get codes
// at the same moment, at least one sees the other's.
func (v *Verifier) Verify(ctx context.Context, mailbox, code string, now time.Time) (id string, isRecovery bool, _ error) {
	if _, is := v.busy.LoadOrStore(mailbox, true); is {
		return "", false, ErrBusy
	}
	defer v.busy.Delete(mailbox)
	if err := v.CatchUp(ctx); err != nil {
		return "", false, err
	}
	a, _ := v.Find(mailbox)
	if a == nil {
		return "", false, ErrWrong
	}
	try := a.match(code, now)
	if err := a.judge(try, v.Attempts(a.ID)); err != nil && err != ErrWrong {
		return "", false, err
	}
	if err := v.AddAttempt(ctx, a.ID, try); err != nil {
		return "", false, err
	}
	if err := v.CatchUp(ctx); err != nil {
		return "", false, err
	}
	others := slices.DeleteFunc(v.Attempts(a.ID), func(other Attempt) bool { return other.ID == try.ID })
	if err := a.judge(try, others); err != nil {
		return "", false, err
	}
	return a.ID, try.Recovery != 0, nil
}

// judge returns nil if an attempt succeeds beside the others.
func (a *Authenticator) judge(try Attempt, others []Attempt) error {
	var ages []time.Duration // of wrong codes
	last, isSpent := a.First, false
	for _, other := range others {
		if other.isWrong() {
			ages = append(ages, try.Time.Sub(other.Time))
		}
		if other.Step <= try.Step+2 { // a later one is of a pod whose clock was fast
			last = max(last, other.Step)
		}
		isSpent = isSpent || try.Recovery != 0 && other.Recovery == try.Recovery
	}
	slices.Sort(ages)
	var wait time.Duration
	for _, l := range limits {
		if len(ages) >= l.wrong {
			wait = max(wait, l.within-ages[l.wrong-1])
		}
	}
	switch {
	case wait > 0:
		return Locked{wait}
	case try.isWrong():
		return ErrWrong
	case isSpent, try.Step != 0 && try.Step <= last:
		return ErrUsed
	}
	return nil
}

// Count returns how many recovery codes an Authenticator has left, and how many wrong codes it got in 30 days.
func (v *Verifier) Count(a *Authenticator) (left, wrong int) {
	spent := map[int]bool{}
	for _, try := range v.Attempts(a.ID) {
		if try.isWrong() {
			wrong++
		} else if try.Recovery != 0 {
			spent[try.Recovery] = true
		}
	}
	return len(a.Recovery) - len(spent), wrong
}
