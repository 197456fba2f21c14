package quarantine

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/policy"
	"sluice/tracking"
)

// What only a silent pod or store may know is not "no longer held".
func TestSilenceIsNoEmptyList(t *testing.T) {
	w := newWorld(t, clockAt(at("14 08:00")))
	w.hold(at("14 09:00"), ann, "offer")
	d, known, other := w.desk("pod-1"), policy.HoldKey("info@partner.test", "offer"), policy.HoldKey("info@partner.test", "other")
	for silent, want := range map[bool]error{true: ErrUnknown, false: ErrGone} {
		w.silent.Store(silent)
		p, err := d.ListPage(t.Context(), Query{Owners: everybody})
		if err != nil || len(p.Held) != 1 || p.Incomplete != silent || slices.Equal(p.Silent, []string{"other"}) != silent {
			t.Errorf("silent %t: %+v, %v", silent, p, err)
		}
		if _, err := d.Decide(t.Context(), Person{}, ann, other, settings.Release, Options{}); !errors.Is(err, want) {
			t.Errorf("silent %t: %v, want %v", silent, err, want)
		}
		if _, err := d.Decide(t.Context(), Person{}, ann, known, settings.Release, Options{}); err != nil {
			t.Errorf("silent %t: a known message is not released: %v", silent, err)
		}
	}
}

// endlessMail has a further page, whatever is asked. Each takes a second.
type endlessMail struct{ now *time.Time }

func (m endlessMail) Search(context.Context, tracking.Query) (tracking.Result, error) {
	*m.now = m.now.Add(time.Second)
	return tracking.Result{Next: "more", Unfinished: true}, nil
}

func TestListSaysThatItStopped(t *testing.T) {
	now := at("15 12:00")
	d := newWorld(t, func() time.Time { return now }).desk("pod-1")
	d.Mail = endlessMail{&now}
	if p, err := d.ListPage(t.Context(), Query{Owners: everybody}); err != nil || !p.Incomplete || len(p.Silent) > 0 {
		t.Errorf("%+v, %v", p, err)
	}
	if _, err := d.Get(t.Context(), ann, "any"); !errors.Is(err, ErrUnknown) {
		t.Errorf("%v, want %v", err, ErrUnknown)
	}
}

func TestLinkToMessageThatIsNotFound(t *testing.T) {
	now := at("14 08:00")
	w := newWorld(t, func() time.Time { return now })
	w.hold(at("14 09:00"), ann, "offer")
	w.hold(at("14 10:00"), ann, "photos")
	now = at("15 09:00")
	links := sendDigest(t, w)
	open := func(when string, link int, found, unknown bool) {
		t.Helper()
		if l, ok, err := w.desk("pod-1").Open(t.Context(), links[link]); err != nil || !ok || (l.Held.ID != "") != found || l.Unknown != unknown {
			t.Errorf("%s: %+v, %t, %v", when, l, ok, err)
		}
	}
	w.put(settings.Delete, policy.HoldKey("info@partner.test", "photos"))
	open("deleted", 1, false, false)
	w.silent.Store(true)
	open("a pod is silent", 1, false, true)
	open("a pod is silent, another knows", 0, true, false)
	w.silent.Store(false)
	w.forget()
	open("after a restart", 0, false, true)
	w.hold(now, ann, "offer")
	open("after the next attempt", 0, true, false)
	now = at("21 09:00")
	open("when its sender has given up", 0, false, false)
}

func TestReleasedMessageIsDelivered(t *testing.T) {
	w := newWorld(t, clockAt(at("15 12:00")))
	for _, subject := range []string{"waits", "arrived", "upgraded"} {
		w.hold(at("15 09:00"), ann, subject)
		w.hold(at("15 09:00"), tom, subject)
		w.put(settings.Release, policy.HoldKey("info@partner.test", subject))
	}
	w.hold(at("15 10:00"), "office@school.test", "arrived", func(o *tracking.Outcome) { o.Verdict = "delivered" })
	w.hold(at("15 10:00"), ann, "upgraded", func(o *tracking.Outcome) { o.Verdict, o.Hold = "delivered", o.Hold+"v2abc" })
	held, _, err := w.desk("pod-1").List(t.Context(), Query{Owners: everybody})
	if err != nil || len(held) != 6 {
		t.Fatalf("%d rows, %v", len(held), err)
	}
	for _, h := range held {
		if want := h.Rcpt == ann && h.Subject != "waits"; h.Delivered.Equal(at("15 10:00")) != want || h.Delivered.IsZero() == want {
			t.Errorf("%s for %s was delivered at %v", h.Subject, h.Rcpt, h.Delivered)
		}
	}
}
