package quarantine

import (
	"context"
	"errors"
	"testing"

	"sluice/config/settings"
	"sluice/policy"
	"sluice/tracking"
)

// Users release mail held for its score and ask for the rest. Staff release both. Mail in a
// quarantine mailbox can be forwarded only by its reader.
func TestWhoReleases(t *testing.T) {
	byRule := func(o *tracking.Outcome) { o.To[0].Weight.Least = policy.Quarantine }
	elsewhere := func(o *tracking.Outcome) { o.Verdict = "quarantined" }
	user, staff := Person{Name: ann}, Person{Name: "help@school.test", Staff: true}
	for _, c := range []struct {
		name   string
		who    Person
		change func(*tracking.Outcome)
		state  State
		reply  string
	}{
		{"a user, by score", user, func(*tracking.Outcome) {}, Released, sayReleased},
		{"a user, by rule", user, byRule, Asked, sayAsked},
		{"a user, elsewhere", user, elsewhere, Asked, sayAsked},
		{"staff, by score", staff, func(*tracking.Outcome) {}, Released, sayReleased},
		{"staff, by rule", staff, byRule, Released, sayReleased},
		{"staff, elsewhere", staff, elsewhere, Waiting, sayElsewhere},
	} {
		w := newWorld(t, clockAt(at("15 12:00")))
		w.hold(at("15 09:00"), ann, "offer", c.change)
		d := w.desk("pod-1")
		held, _, _ := d.List(t.Context(), Query{Owners: everybody})
		a, err := d.Decide(t.Context(), c.who, ann, held[0].ID, settings.Release, Options{})
		if err != nil || a.State != c.state || a.Reply != c.reply {
			t.Errorf("%s: %+v, %v", c.name, a, err)
		}
		if now, err := d.Get(t.Context(), ann, held[0].ID); err != nil || now.State != c.state {
			t.Errorf("%s: it is %s afterwards, want %s (%v)", c.name, now.State, c.state, err)
		}
		if _, err := d.Decide(t.Context(), c.who, tom, held[0].ID, settings.Release, Options{}); !errors.Is(err, ErrGone) {
			t.Errorf("%s: released for who did not get it: %v", c.name, err)
		}
	}
}

func TestReleasedStaysReleased(t *testing.T) {
	w := newWorld(t, clockAt(at("15 12:00")))
	w.hold(at("15 09:00"), ann, "offer")
	d, id := w.desk("pod-1"), policy.HoldKey("info@partner.test", "offer")
	for _, act := range []func() (Answer, error){
		func() (Answer, error) { return d.Decide(t.Context(), Person{}, ann, id, settings.Release, Options{}) },
		func() (Answer, error) { return d.Decide(t.Context(), Person{}, ann, id, settings.Ask, Options{}) },
	} {
		if a, err := act(); err != nil || a.State != Released {
			t.Errorf("%+v, %v", a, err)
		}
	}
	if a, err := d.Decide(t.Context(), Person{}, ann, id, settings.Delete, Options{}); err != nil || a.State != Deleted {
		t.Errorf("%+v, %v", a, err)
	}
	if _, err := d.Get(t.Context(), ann, id); !errors.Is(err, ErrGone) {
		t.Errorf("a deleted message is still there: %v", err)
	}
	if _, still := w.book.Get(ann, settings.Release, id); still {
		t.Error("who does not want it after all gets it at its next attempt")
	}
}

// unsaved are Records whose stores do not answer.
type unsaved struct{ Records }

func (unsaved) Put(context.Context, settings.Author, ...settings.Change) error {
	return settings.ErrNotSaved
}

func TestNothingSavedNothingChanged(t *testing.T) {
	w := newWorld(t, clockAt(at("15 12:00")))
	w.hold(at("15 09:00"), ann, "offer")
	d := w.desk("pod-1")
	d.Records = unsaved{d.Records}
	d = New(d.Config)
	a, err := d.Decide(t.Context(), Person{}, ann, policy.HoldKey("info@partner.test", "offer"), settings.Release, Options{Allow: true})
	if !errors.Is(err, settings.ErrNotSaved) || a != (Answer{}) {
		t.Errorf("%+v, %v", a, err)
	}
}

func TestAllowAndBlock(t *testing.T) {
	w := newWorld(t, clockAt(at("15 12:00")))
	w.hold(at("15 09:00"), ann, "offer")
	w.hold(at("15 10:00"), ann, "bounce", func(o *tracking.Outcome) { o.From = "" })
	d := w.desk("pod-1")
	on := func(kind string) bool {
		_, ok := w.book.Get(ann, kind, "info@partner.test")
		return ok
	}
	offer := policy.HoldKey("info@partner.test", "offer")
	for _, c := range []struct {
		o            Options
		allow, block bool
	}{{Options{}, false, false}, {Options{Allow: true}, true, false}, {Options{Block: true}, false, true}, {Options{Allow: true}, true, false}} {
		a, err := d.Decide(t.Context(), Person{}, ann, offer, settings.Release, c.o)
		if err != nil || on(settings.Allow) != c.allow || on(settings.Block) != c.block || (a.Entry != "") != (c.o != Options{}) {
			t.Errorf("%+v: allowed %t, blocked %t, %+v, %v", c.o, on(settings.Allow), on(settings.Block), a, err)
		}
	}
	a, err := d.Decide(t.Context(), Person{}, ann, policy.HoldKey("info@partner.test", "bounce"), settings.Release, Options{Allow: true})
	if err != nil || a.State != Released || a.Entry != "" || a.Reply != sayReleased+sayUnlisted {
		t.Errorf("from nobody: %+v, %v", a, err)
	}
}
