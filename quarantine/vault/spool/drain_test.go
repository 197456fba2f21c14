package spool

import (
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster/numbering"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
	"sluice/stream"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

var waiting = flag.Int("waiting", 2000, "messages in TestServerDownForADay; with more than the default it also measures memory")

func TestServerDownForADay(t *testing.T) {
	smtptest.SlowRaced(t)
	testServerDown(t, day, *waiting)
}

func TestServerDownForAnHour(t *testing.T) { testServerDown(t, time.Hour, 400) }

func testServerDown(t *testing.T, outage time.Duration, messages int) {
	inWorld(t, func(w *world) {
		measures := messages > 2000 // the heap is that of all tests
		w.fill(messages/100, 100)
		before := smtptest.Heap()
		p := w.start()
		if got := w.wait(outage); len(got) > 0 || p.Status().Waiting != messages || !p.Status().Down[0].Spooling {
			w.Fatalf("%d delivered; %+v", len(got), p.Status())
		}
		if cards := w.stores[0].Requests("get") + w.stores[1].Requests("get") + w.stores[2].Requests("get"); cards > 300 {
			w.Errorf("%d cards were read while the server was down", cards)
		}
		whileDown := smtptest.Heap() - before
		w.up.Store(true)
		if len(w.wait(10*time.Second)) == 0 {
			w.Error("nothing is delivered 10 s after the server's return")
		}
		if measures { // the stores grow by their marks, so the pod's memory is what its end frees
			w.wait(time.Duration(messages) * 100 * time.Millisecond / atOnce / 2)
			whileDraining := smtptest.Heap()
			p.stop()
			p.dead.Store(true)
			p.Spool = nil
			whileDraining -= smtptest.Heap()
			w.Logf("%d waiting: the pod has %d KiB while the server is down, and %d KiB halfway through", messages, whileDown>>10, whileDraining>>10)
			if max(whileDown, whileDraining) > 8<<20 {
				w.Error("that is too much")
			}
			p = w.start()
		}
		got := w.wait(time.Hour)
		w.wantOnce(got, messages)
		last := map[string]string{}
		for _, d := range got {
			if d.subject < last[d.to] {
				w.Fatalf("%s gets %s after %s", d.to, d.subject, last[d.to])
			}
			last[d.to] = d.subject
		}
		if s := p.Status(); s.Waiting+p.CountWaiting("school") != 0 || !s.Oldest.IsZero() || s.Down != nil {
			w.Errorf("%+v", s)
		}
	})
}

// The pod dies while it has claims, and one store is down throughout.
func TestI7ThreePodsDrainAndOneIsKilled(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(10, 30)
		w.stores[1].Set(storetest.Down)
		victim, n, died := w.start(), 0, time.Time{}
		w.start()
		w.start()
		w.setAnswer(func(p *pod, _ *stream.Sending, _ string) wire.Reply {
			if p == victim {
				if n++; n == 20 {
					died = time.Now()
					p.dead.Store(true)
				}
			}
			return wire.Reply{}
		})
		w.wait(time.Minute)
		w.up.Store(true)
		got := w.wait(time.Minute)
		by := map[string]int{}
		for _, d := range got {
			by[d.pod]++
		}
		if len(got) < 300-atOnce || len(by) != 3 {
			w.Errorf("after a minute only the dead pod's claims should be left: %v", by)
		}
		w.stores[1].Set(nil) // it has all entries and no mark
		// What the server had confirmed when the pod died may come again, as that may not have been recorded.
		got = w.wait(20 * time.Minute)
		// Or one store alone has the record. Until care finds it, lists by the other two show the message.
		must(w.vault.Care(w.Context()))
		all := slices.Clone(got)
		w.wantOnce(slices.DeleteFunc(got, func(d delivery) bool {
			return d.pod == victim.name && d.at.Equal(died) &&
				slices.ContainsFunc(all, func(again delivery) bool { return again.pod != d.pod && again.to == d.to && again.subject == d.subject })
		}), 300)
	})
}

func TestPodsThatDoNotKnowEachOtherDeliverOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(20, 3)
		for _, s := range w.stores {
			s.Set(storetest.Slow(10 * time.Millisecond))
		}
		w.up.Store(true)
		for range 3 {
			w.start().alone.Store(true)
		}
		w.wantOnce(w.wait(25*time.Second), 60)
	})
}

func TestOthersHelpAPodThatDoesNotReachTheServer(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(1, 20)
		w.start().blind.Store(true)
		w.start()
		w.wait(time.Hour)
		w.up.Store(true)
		if n := len(w.wait(helpAfter)); n == 0 || n == 20 {
			w.Errorf("%d of 20 are delivered before anybody may help", n)
		}
		w.wantOnce(w.wait(20*time.Second), 20)
	})
}

func TestServerFailsAgainWhileItIsDrained(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(40, 1)
		w.up.Store(true)
		w.setAnswer(func(*pod, *stream.Sending, string) wire.Reply { w.up.Store(len(w.got) != 10); return wire.Reply{} })
		p := w.start()
		if n := len(w.wait(time.Minute)); n != 11 || len(p.Status().Down) != 1 {
			w.Errorf("%d delivered; %+v", n, p.Status())
		}
		w.up.Store(true)
		w.wantOnce(w.wait(15*time.Second), 40) // no entry pauses for it
	})
}

// refuse has the server answer messages whose subject begins with "bad".
func (w *world) refuse(r wire.Reply) {
	w.up.Store(true)
	w.setAnswer(func(_ *pod, _ *stream.Sending, content string) wire.Reply {
		if strings.HasPrefix(content, "Subject: bad") {
			return r
		}
		return wire.Reply{}
	})
}

var (
	deferral = wire.Reply{Code: 451, Enhanced: "4.4.1", Text: "mail store down"} // the code is also ours for an outage
	hasLeft  = wire.Reply{Code: 550, Enhanced: "5.1.1", Text: "has left"}
)

func TestDeferredEntryPausesAndExpires(t *testing.T) {
	inWorld(t, func(w *world) {
		w.configure(func(s *policy.Settings) { s.Routes[0].Spool.Keep = 3*time.Hour + 30*time.Minute })
		w.put("bad", nil, "ann")
		time.Sleep(time.Second)
		w.put("good", nil, "ann")
		w.refuse(deferral)
		w.start()
		if got := w.wait(10 * time.Second); len(got) != 1 {
			w.Errorf("the next message waits for the deferred one: %v", got)
		}
		w.wait(4 * time.Hour)
		var minutes []int
		for i := range w.tries[1:] {
			minutes = append(minutes, int(w.tries[i+1].Sub(w.tries[i]).Round(time.Minute).Minutes()))
		}
		if want := []int{1, 2, 4, 8, 16, 32, 60, 60, 27}; !slices.Equal(minutes, want) {
			w.Errorf("pauses of %v minutes, want %v", minutes, want)
		}
		if c := w.list(vault.Held)["bad"].Card; c.Rule != RuleExpired || !strings.Contains(c.Reason, "451 4.4.1 mail store down") || len(w.notices) != 1 {
			w.Errorf("%d notices; held: %+v", len(w.notices), c)
		}
	})
}

func TestPausesAreBounded(t *testing.T) {
	p, now := pauses{entries: map[string]pause{}}, time.Now()
	entry := func(i int) *vault.Entry { return &vault.Entry{ID: fmt.Sprint(i), Box: fmt.Sprint(i % 50)} }
	for i := range 3 * maxPauses {
		p.extend(entry(i), now, time.Time{})
	}
	for i := range 3 * maxPauses {
		if !p.holds(entry(i), now.Add(firstPause-1)) || p.holds(entry(i), now.Add(firstPause)) {
			t.Fatalf("entry %d does not pause for %v", i, firstPause)
		}
	}
	most := len(p.entries)
	if p.sweep(now.Add(2 * longestPause)); most != maxPauses || len(p.entries) > 0 {
		t.Errorf("%d pauses, and %d much later", most, len(p.entries))
	}
}

func TestRefusedMailIsHeldAndOnlyProvedSendersAreTold(t *testing.T) {
	inWorld(t, func(w *world) {
		cases := []struct {
			change func(*vault.Card)
			told   bool
		}{
			{nil, true},
			{func(c *vault.Card) { c.Envelope.Notify = "SUCCESS,FAILURE" }, true},
			{func(c *vault.Card) { c.Envelope.Notify = "SUCCESS,DELAY" }, false},
			{func(c *vault.Card) { c.Envelope.Notify = "NEVER" }, false},
			{func(c *vault.Card) { c.SenderProved = false }, false},
			{func(c *vault.Card) { c.Envelope.From = "" }, false}, // no notice about a notice
		}
		for i, c := range cases {
			w.put(fmt.Sprint("bad ", i), c.change, "ann")
		}
		w.refuse(hasLeft)
		w.start().alone.Store(true)
		w.start().alone.Store(true)
		w.wait(time.Minute)
		held := w.list(vault.Held)
		for i, c := range cases {
			e := held[fmt.Sprint("bad ", i)]
			if e.Card.Rule != RuleRefused || !strings.HasSuffix(e.Card.Reason, "550 5.1.1 has left") || e.Expires.IsZero() == c.told {
				w.Errorf("case %d: %+v", i, e)
			}
		}
		if len(w.notices) != 2 || len(w.list(vault.Waiting)) > 0 {
			w.Fatalf("%d notices", len(w.notices))
		}
		n := w.notices[0]
		if text := string(must(io.ReadAll(n.Content))); !n.Mail.From.IsNull() || n.Route != "out" || string(n.To[0].To.Bytes()) != "a@x.test" || !strings.Contains(text, "Subject: bad ") {
			w.Errorf("%+v\n%s", n, text)
		}
		if w.wait(0); len(w.tries) > 2*len(cases) {
			w.Errorf("%d attempts", len(w.tries))
		}
	})
}

func TestDeferredNoticeIsRepeatedAndRefusedOneIsNot(t *testing.T) {
	inWorld(t, func(w *world) {
		w.configure(func(s *policy.Settings) { s.Routes[0].Spool.Keep = time.Minute })
		for _, from := range []string{"grey", "gone"} {
			w.put(from, func(c *vault.Card) { c.Envelope.From = from + "@x.test" }, "ann")
		}
		began, refusals := time.Now(), 0
		w.setAnswer(func(_ *pod, m *stream.Sending, _ string) wire.Reply {
			switch {
			case m.To[0].To.Local() == "gone":
				refusals++
				return hasLeft
			case time.Since(began) < 10*time.Minute:
				return deferral
			}
			return wire.Reply{}
		})
		w.start()
		if w.wait(time.Minute); len(w.list(vault.Held)) > 0 {
			w.Error("mail has expired early")
		}
		if w.wait(10 * time.Second); len(w.list(vault.Held)) != 2 || !w.list(vault.Held)["grey"].Expires.IsZero() {
			w.Errorf("held: %+v", w.list(vault.Held))
		}
		w.wait(time.Hour)
		if held := w.list(vault.Held); held["grey"].Expires.IsZero() || !held["gone"].Expires.IsZero() || len(w.notices) != 1 || refusals != 1 {
			w.Errorf("%d notices, %d refusals; %+v", len(w.notices), refusals, held)
		}
	})
}

// All pods were down, and not the server.
func TestOldMailIsTriedBeforeItExpires(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(1, 1)
		time.Sleep(4 * day)
		w.up.Store(true)
		w.start()
		w.wantOnce(w.wait(10*time.Second), 1)
	})
}

func TestMailOfADomainThatMovesStaysWithItsTenant(t *testing.T) {
	inWorld(t, func(w *world) {
		move := func(s *policy.Settings) { s.Routes[0].Tenant, s.Routes[0].Spool.Keep = "club", time.Second }
		w.put("old", nil, "ann")
		time.Sleep(defaultKeep - time.Hour)
		w.put("recent", nil, "ann")
		w.put("theirs", func(c *vault.Card) { c.Tenant = "club" }, "ann")
		w.configure(move)
		w.up.Store(true)
		p := w.start()
		if got := w.wait(time.Minute); len(got) != 1 || got[0].subject != "theirs" || p.Status().Stranded != 2 {
			w.Errorf("%v; %+v", got, p.Status())
		}
		w.wait(time.Hour)
		if e := w.list(vault.Held)["old"]; e.Card.Tenant != "school" || e.Card.Rule != RuleExpired || !e.Expires.IsZero() || len(w.notices) > 0 {
			w.Errorf("%d notices; %+v", len(w.notices), e)
		}
		w.configure(func(s *policy.Settings) { s.Routes[0].Spool = nil }) // back, and without a spool
		if got := w.wait(15 * time.Second); len(got) != 2 || got[1].subject != "recent" {
			w.Errorf("%v", got)
		}
	})
}

// A secondHolder says that the tenant was called college, and that each mailbox has its second person.
type secondHolder struct{ tenure.Ledger }

func (secondHolder) TenureOf(tenant, _ string) tenure.Tenure {
	return tenure.Tenure{Spans: []tenure.Span{{Name: tenant}, {Name: "college"}}, Names: []string{tenant, "college"}, Number: 1}
}

func TestMailFollowsItsTenantAndNotItsAddress(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put("leaver's", func(c *vault.Card) { c.Stamp = &tenure.Stamp{} }, "ann")
		w.put("hers", func(c *vault.Card) { c.Stamp = &tenure.Stamp{Mailbox: 1} }, "ann")
		w.put("renamed", func(c *vault.Card) { c.Tenant, c.Stamp = "college", &tenure.Stamp{Mailbox: 1} }, "bea")
		w.ledger, w.tick = secondHolder{}, 20*time.Second
		w.up.Store(true)
		p := w.start()
		got := w.wait(3 * time.Minute)
		if len(got) != 2 || got[0].subject == "leaver's" || got[1].subject == "leaver's" || p.Status().Stranded != 1 {
			w.Errorf("%v; %+v", got, p.Status())
		}
		w.wait(3*day + time.Hour)
		if e := w.list(vault.Held)["leaver's"]; e.Card.Rule != RuleExpired || !e.Expires.IsZero() || e.Card.Stamp == nil || e.Card.Stamp.Mailbox != 0 {
			w.Errorf("%+v", e)
		}
	})
}

func TestWaitingMailIsCountedForItsTenant(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put("one", nil, "ann", "bea")
		w.put("renamed", func(c *vault.Card) { c.Tenant, c.Stamp = "college", &tenure.Stamp{Mailbox: 1} }, "cleo")
		w.ledger = secondHolder{}
		p := w.start()
		if w.wait(time.Minute); p.CountWaiting("school") != 3 || p.CountWaiting("college") != 0 {
			w.Errorf("%v", p.shelf.Load().byTenant)
		}
	})
}

func TestNothingDrainsWithoutSettingsOrStores(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(1, 1)
		w.up.Store(true)
		w.configure(func(s *policy.Settings) { s.Incomplete, s.Routes[0].Spool.Keep = true, time.Second })
		p := w.start()
		if got := w.wait(10 * time.Minute); len(got) > 0 || len(w.list(vault.Waiting)) != 1 {
			w.Errorf("without settings: %v", got)
		}
		w.stores[0].Set(storetest.Down)
		w.stores[2].Set(storetest.Down)
		w.configure(func(*policy.Settings) {})
		if got := w.wait(time.Minute); len(got) > 0 || p.Status().Err == nil {
			w.Errorf("without stores: %v, %+v", got, p.Status())
		}
		w.stores[0].Set(nil)
		if w.wantOnce(w.wait(15*time.Second), 1); p.Status().Err != nil {
			w.Error(p.Status().Err)
		}
	})
}

func TestPodsLookSoonerWhenMailHasCome(t *testing.T) {
	inWorld(t, func(w *world) {
		w.up.Store(true)
		p := w.start()
		w.wait(5 * time.Second)
		w.put("unannounced", nil, "ann")
		if early, late := len(w.wait(40*time.Second)), len(w.wait(30*time.Second)); early != 0 || late != 1 {
			w.Errorf("%d, then %d", early, late)
		}
		w.wait(10 * time.Second)
		w.put("announced", nil, "ann")
		p.announce()
		w.wantOnce(w.wait(7*time.Second), 2)
	})
}

func TestOutagesAreTimedTogether(t *testing.T) {
	inWorld(t, func(w *world) {
		route := target{route: "y.test"}
		want := func(what string, p *pod, least, most time.Duration) {
			w.Helper()
			if span, _ := p.outages.noteDown(route); span < least || span > most {
				w.Errorf("%s: down for %v", what, span)
			}
		}
		first := w.start()
		want("at first", first, 0, 0)
		w.wait(10 * time.Minute)
		want("later", first, 10*time.Minute, 10*time.Minute)
		second := w.start()
		want("for a new pod", second, 10*time.Minute, 10*time.Minute)

		w.up.Store(true) // no mail sees that
		w.wait(time.Minute)
		w.up.Store(false)
		want("after a return", first, 0, 0)

		w.fill(1, 1)
		first.stop()
		second.stop()
		w.memory.Put(numbering.SpoolRegister, route.key(), nil, 0)
		third := w.start()
		w.wait(3 * time.Second)
		want("after a restart of all pods, as mail waits", third, 5*time.Minute, 6*time.Minute)
	})
}

func TestListsThatLag(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fill(30, 1)
		w.start()
		w.wait(10 * time.Minute)
		for _, s := range w.stores {
			s.SetLag(8 * time.Second)
		}
		w.up.Store(true)
		w.wantOnce(w.wait(time.Minute), 30) // one after the other they would take 4 minutes
		w.wantOnce(w.wait(time.Hour), 30)
	})
}
