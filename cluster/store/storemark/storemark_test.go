package storemark

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/test/smtptest"
	"sluice/test/storetest"
)

const day = 24 * time.Hour

// A pod is a Set that runs, on a machine whose clock can be set.
type pod struct {
	*Set
	*Clock
	offset atomic.Int64
	stop   func()
}

func startPod(t *testing.T, offset time.Duration, stores ...*storetest.Faulty) *pod {
	p := new(pod)
	p.offset.Store(int64(offset))
	p.Clock = NewClock(func() time.Time { return time.Now().Add(time.Duration(p.offset.Load())) })
	p.Set = NewSet(Config{Clock: p.Clock, Log: slog.New(slog.DiscardHandler), Parts: Vault})
	for _, s := range stores {
		p.Add(s, s)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		p.Run(ctx)
		close(ended)
	}()
	p.stop = func() { cancel(); <-ended }
	t.Cleanup(p.stop)
	time.Sleep(time.Second)
	return p
}

func (p *pod) wantClock(t *testing.T, when string, earliest, latest time.Duration) {
	t.Helper()
	if a, b := time.Until(p.Earliest()), time.Until(p.Latest()); (a-earliest).Abs() > stepBack || (b-latest).Abs() > stepBack || (p.Doubt() == 0) != (earliest == latest) {
		t.Errorf("%s: the earliest time is off by %v and the latest by %v, want %v and %v; doubt %v", when, a, b, earliest, latest, p.Doubt())
	}
}

func TestClockAtAStart(t *testing.T) {
	for name, c := range map[string]struct{ off, offset, earliest, latest time.Duration }{
		"off for a week":       {7 * day, 0, 0, 0},
		"off for a month":      {30 * day, 0, -30 * day, 0},
		"40 days ahead":        {0, 40 * day, 0, 40 * day},
		"20 days behind":       {0, -20 * day, -20 * day, 0},
		"five minutes behind":  {0, -5 * time.Minute, 0, 0},
		"off, and then behind": {day, -20 * day, -20 * day, -day},
	} {
		smtptest.Bubble(t, func(t *testing.T) {
			s := storetest.NewFaulty("a")
			first := startPod(t, 0, s)
			time.Sleep(3 * time.Hour)
			first.stop()
			time.Sleep(c.off)
			for range 2 { // a restart proves nothing
				p := startPod(t, c.offset, s)
				p.wantClock(t, name, c.earliest, c.latest)
				p.stop()
			}
			if n := len(s.Names("")); n != 1 {
				t.Errorf("%s: %d objects, want one mark", name, n)
			}
		})
	}
}

func TestClockJumpsWhileRunning(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := storetest.NewFaulty("a")
		p := startPod(t, 0, s)
		p.offset.Store(int64(3 * day))
		time.Sleep(2 * time.Hour)
		p.wantClock(t, "3 days ahead", 0, 3*day)
		p.stop()
		p = startPod(t, 3*day, s)
		p.wantClock(t, "after a restart", 0, 3*day)
		p.stop()
		time.Sleep(2 * day)
		p = startPod(t, 0, s)
		p.wantClock(t, "corrected while it was off", 0, 0)

		p.offset.Store(int64(-2 * time.Hour))
		p.wantClock(t, "set back", -2*time.Hour, 0)
		time.Sleep(4 * time.Hour)
		p.wantClock(t, "twice as long after that", -2*time.Hour, -2*time.Hour)
	})
}

// The store that has missed a month must not outweigh the one that was in use.
func TestClockGoesByTheLatestMark(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		a, b := storetest.NewFaulty("a"), storetest.NewFaulty("b")
		startPod(t, 0, a, b).stop()
		for range 4 {
			time.Sleep(8 * day)
			startPod(t, 0, b).stop()
		}
		time.Sleep(day)
		b.Set(storetest.Slow(100 * time.Millisecond))
		startPod(t, 0, a, b).wantClock(t, "with both", 0, 0)
	})
}

func TestOnePodConfirmsTheClockForAll(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := storetest.NewFaulty("a")
		startPod(t, 0, s).stop()
		time.Sleep(30 * day)
		one, two := startPod(t, 0, s), startPod(t, 0, s)
		time.Sleep(time.Hour)
		two.wantClock(t, "before", -30*day, 0)
		if err := one.ConfirmClock(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * lookEvery)
		for _, p := range []*pod{one, two, startPod(t, 0, s)} {
			p.wantClock(t, "after", 0, 0)
		}
	})
}

func (p *pod) wantStates(t *testing.T, when, want string) {
	t.Helper()
	var all []string
	for _, s := range p.Stores() {
		state, words := s.State(), []string{}
		for word, holds := range map[string]bool{"new": state.New, "empty": !state.Empty.IsZero(), "lost": !state.Lost.IsZero(), "restored": !state.Restored.IsZero()} {
			if holds {
				words = append(words, word)
			}
		}
		slices.Sort(words)
		all = append(all, strings.Join(words, "+"))
	}
	if got := strings.Join(all, ","); got != want {
		t.Errorf("%s: %q, want %q", when, got, want)
	}
}

func TestNewStores(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		old, b, c := storetest.NewFaulty("old"), storetest.NewFaulty("b"), storetest.NewFaulty("c")
		_ = old.Put(t.Context(), "state/of-an-older-version", nil)
		old.Set(storetest.Down)
		p := startPod(t, 0, old, b, c)
		_ = p.Stores()[1].Put(t.Context(), "state/x", nil)
		p.wantStates(t, "while the old one is down", ",new,new")
		p.stop()
		old.Set(nil)
		p = startPod(t, 0, old, b, c)
		NoteFilled(p.Stores()[1], Settings)
		NoteFilled(p.Stores()[2], Settings)
		NoteFilled(p.Stores()[2], Vault)
		time.Sleep(time.Second)
		startPod(t, 0, old, b, c).wantStates(t, "one is filled", ",new,")

		d, e := storetest.NewFaulty("d"), storetest.NewFaulty("e")
		p = startPod(t, 0, d, e)
		p.wantStates(t, "all are empty", "empty,empty")
		startPod(t, 0, d, e).wantStates(t, "for the next pod", ",")
		time.Sleep(emptyTime)
		p.wantStates(t, "later", ",")
	})
}

func TestLostAndRestoredStores(t *testing.T) {
	for want, spoil := range map[string]func(ctx context.Context, s *storetest.Faulty, earlier []string){
		"lost+new,": func(_ context.Context, s *storetest.Faulty, _ []string) { s.Empty() },
		"restored,": func(ctx context.Context, s *storetest.Faulty, earlier []string) {
			s.Empty()
			_ = s.Objects.Put(ctx, earlier[0], nil)
		},
	} {
		smtptest.Bubble(t, func(t *testing.T) {
			a, b := storetest.NewFaulty("a"), storetest.NewFaulty("b")
			one, two := startPod(t, 0, a, b), startPod(t, 0, a, b)
			earlier := a.Names("")
			time.Sleep(5 * time.Hour)
			one.wantStates(t, "while two pods renew the marks", ",")
			a.Set(storetest.Full)
			spoil(t.Context(), a, earlier)
			time.Sleep(2 * lookEvery)
			two.wantStates(t, "while it takes no write", want)
			a.Set(nil)
			time.Sleep(2 * lookEvery)
			three := startPod(t, 0, a, b)
			three.wantStates(t, "for a new pod", want)
			if was := want == "restored,"; three.HasComeBack(time.Now().Add(-time.Hour)) != was || three.HasComeBack(time.Now()) {
				t.Errorf("%s: wrong mail is withheld", want)
			}
			if err := one.ConfirmStores(t.Context()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * lookEvery)
			two.wantStates(t, "confirmed", strings.TrimPrefix(strings.TrimPrefix(want, "lost+"), "restored"))
		})
	}
}

func TestAnnouncedRestore(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := storetest.NewFaulty("a")
		startPod(t, 0, s).stop()
		copied := time.Now()
		time.Sleep(day)
		_ = s.Put(t.Context(), announced, nil)
		p := startPod(t, 0, s)
		if state := p.Stores()[0].State(); state.Restored.IsZero() || state.Copied.Sub(copied).Abs() > time.Minute {
			t.Errorf("%+v", state)
		}
		if err := p.ConfirmStores(t.Context()); err != nil {
			t.Fatal(err)
		}
		startPod(t, 0, s).wantStates(t, "confirmed", "")
	})
}

func TestPodWithAnotherTimeIsNoWitness(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		s := storetest.NewFaulty("a")
		p, other := startPod(t, 0, s), startPod(t, 0, s)
		p.offset.Store(int64(3 * day))
		if err := other.ConfirmClock(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * lookEvery)
		p.wantClock(t, "after the other's mark", 0, 3*day)
	})
}

// A blinking store answers one list as if it had nothing.
type blinking struct {
	*storetest.Memory
	isShut bool
}

func (b *blinking) List(ctx context.Context, prefix, after string) ([]string, error) {
	if b.isShut {
		b.isShut = false
		return nil, nil
	}
	return b.Memory.List(ctx, prefix, after)
}

func TestOneListWithoutMarksIsNoLoss(t *testing.T) {
	inner := &blinking{Memory: storetest.NewMemory("a")}
	s := NewSet(Config{Clock: NewClock(nil), Log: slog.New(slog.DiscardHandler)}).Add(inner, inner)
	for _, inner.isShut = range []bool{false, true} {
		if _, err := s.look(t.Context()); err != nil || !s.State().Lost.IsZero() {
			t.Errorf("%+v, %v", s.State(), err)
		}
	}
}

func TestListsThatLagRaiseNoDoubt(t *testing.T) {
	for _, lag := range []time.Duration{2 * time.Second, 50 * time.Second, renewEvery + 5*time.Minute} {
		for _, isFirstStart := range []bool{true, false} {
			smtptest.Bubble(t, func(t *testing.T) {
				s := storetest.NewFaulty("a")
				if !isFirstStart {
					startPod(t, 0, s).stop()
					time.Sleep(time.Hour)
				}
				s.SetLag(lag)
				pods := []*pod{startPod(t, 0, s), startPod(t, 0, s), startPod(t, 0, s)}
				time.Sleep(3 * time.Hour)
				for _, p := range pods {
					p.wantStates(t, "with a lag of "+lag.String(), "")
				}
			})
		}
	}
}

func TestReadOnlyWritesNoMark(t *testing.T) {
	inner := storetest.NewFaulty("a")
	s := NewSet(Config{Clock: NewClock(nil), Log: slog.New(slog.DiscardHandler), ReadOnly: true}).Add(inner, inner)
	if _, err := s.List(t.Context(), "", ""); err != nil || len(inner.Names("")) > 0 {
		t.Errorf("%v; the store has %q", err, inner.Names(""))
	}
}

func FuzzParseListing(f *testing.F) {
	at := time.Date(2026, 12, 27, 4, 0, 0, 0, time.UTC)
	for _, name := range []string{newMark(7, at, at, true).name, nameLoss(at), nameRestore(at, time.Time{}), "mark/2/1-20261227T040000.whole", "mark/1/-.", "marketing"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		l := parseListing([]string{name})
		if len(l.marks)+len(l.doubts) > 0 && !strings.HasPrefix(name, namePrefix) {
			t.Errorf("%q would be deleted, and is not ours", name)
		}
	})
}
