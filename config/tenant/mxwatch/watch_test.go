package mxwatch

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestJoin(t *testing.T) {
	for want, cases := range map[State][][]State{
		Yes:     {{Yes}, {Yes, Yes}},
		No:      {{No}, {No, Unknown}},
		Partly:  {{Partly}, {Yes, No}, {Partly, Unknown}, {Yes, No, Unknown}},
		Unknown: {nil, {Unknown}, {Yes, Unknown}},
	} {
		for _, all := range cases {
			if got := Join(all...); got != want {
				t.Errorf("%v: %s, want %s", all, got, want)
			}
		}
	}
}

// A fakeDNS gives one answer for all domains. Without one it hangs.
type fakeDNS struct {
	mu     sync.Mutex
	answer State
	asked  []string
}

func (d *fakeDNS) check(ctx context.Context, domain string) State {
	d.mu.Lock()
	answer := d.answer
	d.asked = append(d.asked, domain)
	d.mu.Unlock()
	if answer == "" {
		<-ctx.Done()
		return Unknown
	}
	return answer
}

// answerFor gives an answer for some time, and returns the domains that were asked for meanwhile.
func (d *fakeDNS) answerFor(long time.Duration, answer State) []string {
	d.mu.Lock()
	d.answer = answer
	d.mu.Unlock()
	time.Sleep(long)
	synctest.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	asked := d.asked
	d.asked = nil
	return asked
}

func watchMany(t *testing.T, n int, d *fakeDNS) (w *Watch, domains []string) {
	for i := range n {
		domains = append(domains, fmt.Sprintf("d%d.test", i))
	}
	w = New(func() []string { return domains }, d.check)
	go w.Run(t.Context())
	return w, domains
}

func TestLookUpsBeginWithAQuestionAndKeepTheirPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := new(fakeDNS)
		w, domains := watchMany(t, 3000, d)
		if asked := d.answerFor(2*life, Yes); len(asked) > 0 {
			t.Fatalf("%d look-ups for nobody", len(asked))
		}
		for range 50 {
			w.State("d2999.test")
		}
		if asked := d.answerFor(time.Second, Yes); len(asked) != 11 || asked[0] != "d2999.test" || asked[1] != "d0.test" {
			t.Fatalf("in the first second: %v", asked)
		}
		for _, domain := range slices.Backward(domains) {
			w.State(domain)
		}
		if asked := d.answerFor(time.Second, Yes); len(asked) != 10 || asked[0] != "d2998.test" {
			t.Fatalf("after questions about all: %v", asked)
		}
		if asked := d.answerFor(life/2, Yes); len(asked) != 3000-21 {
			t.Errorf("%d further look-ups", len(asked))
		}
		if d.answerFor(life, No); w.State("d1500.test") != No {
			t.Error("the next round has not seen the change")
		}
	})
}

func TestAnswersFollowTheDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &fakeDNS{answer: No}
		w, _ := watchMany(t, 1, d)
		want := func(when string, state State) {
			t.Helper()
			if got := w.State("d0.test"); got != state {
				t.Errorf("%s: %s, want %s", when, got, state)
			}
		}
		want("at first", Unknown)
		d.answerFor(time.Second, No)
		want("after the look-up", No)
		d.answerFor(shortLife, Yes)
		want("until the next look-up", No)
		d.answerFor(time.Second, Yes)
		want("after the record was published", Yes)
		w.Note("d0.test", Partly)
		want("after another's look-up", Partly)
		w.Forget()
		want("for other hosts", Unknown)
	})
}

func TestNameServersThatHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := new(fakeDNS)
		w, _ := watchMany(t, 100, d)
		w.State("d0.test")
		if asked := d.answerFor(time.Minute, ""); len(asked) != atOnce || w.State("d0.test") != Unknown {
			t.Errorf("%d look-ups are under way, and the state is %s", len(asked), w.State("d0.test"))
		}
	})
}
