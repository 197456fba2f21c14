package filter

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
)

// local returns the recipient name@y.test.
func local(name string) Recipient { return Recipient{To: wire.PathOf(name, "y.test")} }

// after returns a check that waits for d and then publishes a finding of the rule.
func after(d time.Duration, rule string) func(context.Context, *Channel) {
	return func(ctx context.Context, ch *Channel) {
		select {
		case <-time.After(d):
			ch.Publish(one(rule))
		case <-ctx.Done():
		}
	}
}

// session turns a check that does not need the session into a session check.
func session(check func(context.Context, *Channel)) func(context.Context, *Session, *Channel) {
	return func(ctx context.Context, _ *Session, ch *Channel) { check(ctx, ch) }
}

// Checks start at once and run at the same time, while the session continues. The first recipients
// wait for them.
func TestChecksRunBesideEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		c := chainOf(t,
			&fake{name: "a", session: session(after(5*time.Second, "a.session")), sender: after(5*time.Second, "a.sender")},
			&fake{name: "b", session: session(after(4*time.Second, "b.session")),
				recipient: func(ctx context.Context, to Recipient, ch *Channel) { after(time.Second, "b."+to.To.Local())(ctx, ch) }},
		)
		start := time.Now()
		v := c.Visit()
		defer v.Close()
		v.Connect(ctx, Session{})
		time.Sleep(time.Second) // until the client's next command
		v.Helo(ctx, Session{Helo: "x.test"})
		r := v.Begin(ctx, Envelope{})
		defer r.Close()
		if took := time.Since(start); took != time.Second || r.Early() != nil {
			t.Errorf("at MAIL, after %v: findings %v", took, r.Early())
		}
		found := r.Recipients(ctx, []Recipient{local("one"), local("two"), local("three")})
		if took := time.Since(start); took != 7*time.Second {
			t.Errorf("the group took until %v, want 1 s, 5 s of HELO and MAIL, and 1 s", took)
		}
		if got := fmt.Sprint(rules(found[0]), rules(found[1]), rules(found[2])); got != "[b.one] [b.two] [b.three]" {
			t.Errorf("about recipients: %s", got)
		}
		want := []string{"a.session", "b.session", "a.session", "b.session", "a.sender"}
		if got := rules(r.Early()); !slices.Equal(got, want) {
			t.Errorf("early findings %v, want %v", got, want)
		}
		r.Open(nil)
		if got := rules(r.Finish(ctx)); !slices.Equal(got, want) {
			t.Errorf("all findings %v, want %v", got, want)
		}
	})
}

// A new HELO replaces the findings of the last one, but not those made at connect. Each transaction
// has both.
func TestHeloReplacesTheOneBefore(t *testing.T) {
	ctx := t.Context()
	var kept *Channel
	c := chainOf(t, &fake{name: "a", session: func(_ context.Context, s *Session, ch *Channel) {
		if s.Helo == "boom" {
			panic(secret)
		}
		if s.Helo != "" {
			kept = ch
		}
		ch.Publish(one("a." + s.Helo))
	}})
	v := c.Visit()
	defer v.Close()
	v.Connect(ctx, Session{})
	for _, step := range []struct {
		helo string
		want []string
	}{
		{"one", []string{"a.", "a.one"}},
		{"two", []string{"a.", "a.two"}},
		{"boom", []string{"a.", "a.failed"}},
		{"three", []string{"a.", "a.three"}},
	} {
		v.Helo(ctx, Session{Helo: step.helo})
		for range 2 {
			r := v.Begin(ctx, Envelope{})
			r.Recipients(ctx, nil)
			if got := rules(r.Early()); !slices.Equal(got, step.want) {
				t.Errorf("HELO %q: findings %v, want %v", step.helo, got, step.want)
			}
			kept.Publish(one("a.late")) // dropped: not in the next transaction
			r.Close()
		}
		if got := rules(v.Findings()); !slices.Equal(got, step.want) {
			t.Errorf("HELO %q: findings for the log %v, want %v", step.helo, got, step.want)
		}
	}
}

// A new HELO cancels the checks of the last one, and the end of a session all checks. That is
// nobody's failure, and neither waits for them.
func TestChecksAreCalledOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ended []string
		wait := func(what string) func(context.Context, *Channel) {
			return func(ctx context.Context, _ *Channel) {
				<-ctx.Done()
				ended = append(ended, what)
			}
		}
		c := chainOf(t, &fake{name: "a", sender: wait("sender"),
			session: func(ctx context.Context, s *Session, ch *Channel) { wait("helo "+s.Helo)(ctx, ch) }})
		failures := c.entries[0].unscanned.Get()
		start := time.Now()
		v := c.Visit()
		for _, step := range []struct {
			name string
			do   func()
			want string
		}{
			{"first HELO", func() { v.Helo(t.Context(), Session{Helo: "one"}) }, ""},
			{"second HELO", func() { v.Helo(t.Context(), Session{Helo: "two"}) }, "helo one"},
			{"RSET", func() { v.Begin(t.Context(), Envelope{}).Close() }, "sender"},
			{"end", v.Close, "helo two"},
		} {
			ended = nil
			step.do()
			synctest.Wait()
			if got := strings.Join(ended, ", "); got != step.want {
				t.Errorf("%s: ended %q, want %q", step.name, got, step.want)
			}
		}
		if took := time.Since(start); took != 0 || v.Findings() != nil || c.entries[0].unscanned.Get() != failures {
			t.Errorf("after %v: findings %v, %d failures", took, v.Findings(), c.entries[0].unscanned.Get()-failures)
		}
	})
}

// A check fails if it panics, ends its goroutine, misses its deadline or never returns. The
// consequence is that of its entry, and other checks continue. This is the same at each stage. A
// failure about one recipient does not apply to others.
func TestChecksFail(t *testing.T) {
	resume := make(chan struct{})
	for _, bad := range []struct {
		name  string
		check func(context.Context, *Channel)
		want  string // Detail
		took  time.Duration
	}{
		{"panic", func(context.Context, *Channel) { panic(secret) }, "panic", 0},
		{"exit", func(context.Context, *Channel) { runtime.Goexit() }, "panic", 0},
		{"slow", func(ctx context.Context, _ *Channel) { <-ctx.Done() }, "deadline", 3 * time.Second},
		{"hang", func(context.Context, *Channel) { <-resume }, "deadline", 3 * time.Second},
		{"flood", func(_ context.Context, ch *Channel) {
			for range maxFindings + 1 {
				ch.Publish(one("bad.flood"))
			}
		}, "flood", 0},
	} {
		for _, stage := range []string{"session", "sender", "recipient"} {
			t.Run(bad.name+" "+stage, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					resume = make(chan struct{})
					module := &fake{name: "bad"}
					switch stage {
					case "session":
						module.session = session(bad.check)
					case "sender":
						module.sender = bad.check
					case "recipient":
						module.recipient = func(ctx context.Context, to Recipient, ch *Channel) {
							if to.To.Local() == "bad" {
								bad.check(ctx, ch)
							}
						}
					}
					good := &fake{name: "good", sender: after(0, "good.sender")}
					c, err := New(Entry{Module: module, Deadline: 3 * time.Second, OnFailure: policy.TagIt}, Entry{Module: good})
					if err != nil {
						t.Fatal(err)
					}
					start := time.Now()
					v := c.Visit()
					v.Connect(t.Context(), Session{})
					r := v.Begin(t.Context(), Envelope{})
					found := r.Recipients(t.Context(), []Recipient{local("bad"), local("other")})
					if took := time.Since(start); took != bad.took {
						t.Errorf("waited %v, want %v", took, bad.took)
					}
					all := slices.Concat(r.Early(), found[0])
					all = slices.DeleteFunc(all, func(f policy.Finding) bool { return f.Rule == "bad.flood" })
					failed := policy.Finding{Module: "bad", Rule: "bad.failed", Detail: bad.want, Force: policy.TagIt.Force()}
					if len(all) != 2 || !slices.Contains(all, failed) || !slices.Contains(rules(all), "good.sender") {
						t.Errorf("findings %v, want %v and the good module's", all, failed)
					}
					if found[1] != nil {
						t.Errorf("about the other recipient: %v", found[1])
					}
					r.Close()
					v.Close()
					close(resume)
					c.Wait(t.Context())
					synctest.Wait() // for the timers of checks that have just ended
					if n := c.entries[0].left.Load(); n != 0 {
						t.Errorf("%d still counted as left behind", n)
					}
				})
			})
		}
	}
}

// A check that always hangs uses a limited number of goroutines, whether its sessions wait for it
// or have ended.
func TestHangingChecksAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		resume := make(chan struct{})
		begun := 0
		c := chainOf(t, &fake{name: "hang", session: func(context.Context, *Session, *Channel) { begun++; <-resume }})
		for range maxLeft {
			v := c.Visit()
			v.Connect(t.Context(), Session{})
			synctest.Wait()
			v.Close()
		}
		time.Sleep(DefaultDeadline)
		synctest.Wait()
		v := c.Visit()
		v.Connect(t.Context(), Session{})
		v.Close()
		if found := v.Findings(); begun != maxLeft || len(found) != 1 || found[0].Detail != "busy" {
			t.Errorf("%d begun, findings %v", begun, found)
		}
		close(resume)
		c.Wait(t.Context())
	})
}

// When the context ends, the wait for checks ends as well. Each check without a result has failed:
// it must not count as clean.
func TestWaitIsCutShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := chainOf(t, &fake{name: "slow", sender: after(5*time.Second, "slow.sender")},
			&fake{name: "quick", sender: after(time.Second, "quick.sender")})
		r := c.Visit().Begin(t.Context(), Envelope{})
		defer r.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		r.Recipients(ctx, []Recipient{local("one")})
		if got := rules(r.Early()); !slices.Equal(got, []string{"slow.failed", "quick.sender"}) {
			t.Errorf("findings %v", got)
		}
	})
}

// A large group of recipients is checked in several steps, and each recipient gets its own
// findings.
func TestLargeGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		running, most := 0, 0
		turn := make(chan struct{}, 1)
		change := func(by int) {
			turn <- struct{}{}
			running += by
			most = max(most, running)
			<-turn
		}
		c := chainOf(t, &fake{name: "a", recipient: func(ctx context.Context, to Recipient, ch *Channel) {
			change(1)
			after(time.Second, to.To.Local())(ctx, ch)
			change(-1)
		}})
		var to []Recipient
		for i := range 2*recipientsAtOnce + 1 {
			to = append(to, local(fmt.Sprint(i)))
		}
		r := c.Visit().Begin(t.Context(), Envelope{})
		defer r.Close()
		for i, found := range r.Recipients(t.Context(), to) {
			if got := rules(found); !slices.Equal(got, []string{fmt.Sprint(i)}) {
				t.Errorf("about recipient %d: %v", i, got)
			}
		}
		if most != recipientsAtOnce {
			t.Errorf("%d at once, want %d", most, recipientsAtOnce)
		}
	})
}
