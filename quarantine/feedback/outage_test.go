package feedback

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"strings"
	"testing"
	"time"

	"sluice/policy"
	"sluice/policy/problem"
)

// An outageWorld has two tenants with an address. Only the server of shop fails.
type outageWorld struct {
	*world
	isDown   bool
	isHidden bool // the pods have just started, and know of no problem
	class    int  // of the reply to a notice
	sent     []string
	times    []time.Time
}

func downProblem(code problem.Code, tenants ...string) problem.Problem {
	return problem.Problem{Code: code, Reach: &problem.Reach{Tenants: len(tenants), Of: 2, Names: tenants, Staff: "Your mail is waiting"}}
}

func newOutageWorld(t *testing.T) *outageWorld {
	w := &outageWorld{world: newWorld(t), class: 2}
	w.outages = &Outages{
		Addresses: func() iter.Seq2[string, string] { return maps.All(map[string]string{"shop": "it", "firm": "boss"}) },
		Policy:    func() *policy.Snapshot { return nil },
		Answers:   func(context.Context, string) bool { return !w.isDown },
		Problems: func(context.Context) []problem.Problem {
			if !w.isDown || w.isHidden {
				return nil
			}
			return []problem.Problem{downProblem(problem.ServerDown, "shop")}
		},
		Send: func(_ context.Context, to string, n OutageNotice) int {
			if text := n.Text(time.UTC, true); to != "it" || !strings.Contains(text, "shop") || strings.Contains(text, "firm") {
				t.Errorf("%s got %s", to, text)
			}
			if w.class != 4 {
				w.sent, w.times = append(w.sent, n.Subject()[len(n.Subject())-4:]), append(w.times, w.now)
			}
			return w.class
		},
	}
	w.restart()
	return w
}

// stay lets the server be down or up for a time.
func (w *outageWorld) stay(isDown bool, d time.Duration) {
	for w.isDown = isDown; d > 0; d -= slot {
		w.now = w.now.Truncate(slot).Add(slot - time.Second)
		w.pass(time.Second)
	}
}

func (w *outageWorld) wantSent(want string) {
	w.t.Helper()
	if got := strings.Join(w.sent, " "); got != want {
		w.t.Errorf("the notices say %q, want %q", got, want)
	}
}

func TestOutageIsToldOnceAfterTenMinutes(t *testing.T) {
	w := newOutageWorld(t)
	if w.stay(false, time.Hour); len(w.stored) > 0 {
		t.Errorf("%d registers while all is well", len(w.stored))
	}
	w.stay(true, 9*time.Minute)
	w.stay(false, time.Hour)
	w.wantSent("")
	w.stay(true, 15*time.Minute)
	w.wantSent("down")
	w.restart()
	w.isHidden = true
	w.stay(true, 3*time.Hour)
	w.wantSent("down")
	w.stay(false, 15*time.Minute)
	w.wantSent("down back")
}

func TestOutageNoticeIsRepeatedOnlyIfDeferred(t *testing.T) {
	w := newOutageWorld(t)
	w.class = 4
	w.stay(true, time.Hour)
	w.class = 5
	w.stay(true, time.Hour)
	w.wantSent("down")
}

func TestServerFlapsForDaysOnTwoPods(t *testing.T) {
	const m, h = time.Minute, time.Hour
	for _, phases := range [][]time.Duration{ // down and up in turn
		{15 * m, 5 * m}, {15 * m, 70 * m}, {3 * h, 3 * h}, {15 * m, 5 * m, 15 * m, 70 * m, 15 * m, 13 * h},
	} {
		t.Run(fmt.Sprint(phases), func(t *testing.T) {
			w := newOutageWorld(t)
			for i, end := 0, w.now.Add(2*day); w.now.Before(end); i++ {
				if w.stay(i%2 == 0, phases[i%len(phases)]); i%5 == 0 {
					w.restart()
				}
			}
			w.stay(false, day+h)
			for i := 6; i < len(w.times); i++ {
				if w.times[i].Sub(w.times[i-6]) < day {
					t.Fatalf("seven notices in a day: %v", w.times)
				}
			}
			w.wantSent(strings.TrimSpace(strings.Repeat("down back ", max(2, len(w.sent)/2))))
		})
	}
}

func TestWhichProblemsAreOutages(t *testing.T) {
	with := func(change func(*problem.Problem)) problem.Problem {
		p := downProblem(problem.MailDeferred, "shop")
		change(&p)
		return p
	}
	for name, c := range map[string]struct {
		problem.Problem
		want bool
	}{
		"a shared server":   {downProblem(problem.ServerDown, "firm", "shop"), true},
		"spooled":           {downProblem(problem.Spooling, "shop"), true},
		"deferred":          {downProblem(problem.MailDeferred, "shop"), true},
		"another tenant's":  {downProblem(problem.ServerDown, "firm"), false},
		"a backup works":    {problem.Problem{Code: problem.ServerDown, Tenant: "shop"}, false},
		"mail bounces":      {downProblem(problem.MailRefused, "shop"), false},
		"some mailboxes":    {with(func(p *problem.Problem) { p.Reach.Partial = true }), false},
		"outgoing mail":     {with(func(p *problem.Problem) { p.Subject = policy.OutgoingRoute + " mx.far.test" }), false},
		"a fault of Sluice": {with(func(p *problem.Problem) { p.Reach = new(problem.Reach) }), false},
	} {
		if got := isServerDown([]problem.Problem{c.Problem}, nil, "shop"); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
