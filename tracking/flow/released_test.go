package flow

import (
	"context"
	"iter"
	"log/slog"
	"slices"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/cluster/store"
	"sluice/mail/wire"
	"sluice/test/released"
)

// olderPod answers every call alike.
type olderPod struct {
	Pods
	answer string
}

func (p olderPod) Call(context.Context, byte, []byte, ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) { yield(cluster.Member{}, []byte(p.answer)) }
}

// The server of these two places failed in the samples of 0.7.0, with this symptom.
var (
	releasedFirm   = place{Server: "127.0.0.1:39083", Route: "school.test", Domain: "firm.test"}
	releasedSchool = place{Server: "127.0.0.1:39083", Route: "school.test", Tenant: "school", Domain: "school.test"}
	releasedFault  = symptom{Stage: atData, Code: 451, Enhanced: "4.3.0", IsFault: true}
)

func TestReleasedStreaksAreExchanged(t *testing.T) {
	want := released.Seventh.Read(t, "calls/58-answer")
	w := New(Config{Pods: olderPod{answer: want}})
	for at, streaks := range w.askPods(t.Context(), []place{releasedFirm.site(), releasedFirm.server(), releasedFirm, releasedSchool}) {
		w.places[at].streaks = streaks
	}
	if s := w.places[releasedFirm].findStreak(releasedFault); s == nil || s.Failed != 6 || !s.IsOutage {
		t.Errorf("got %+v, want an outage with 6 failures", s)
	}
	if got := w.Answer([]byte(released.Seventh.Read(t, "calls/58-call"))); string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestReleasedOutageAndEndAreTakenOver(t *testing.T) {
	pod := cluster.New(cluster.Config{})
	for key, value := range released.Seventh.Registers(t, numbering.OutageRegister) {
		pod.Put(numbering.OutageRegister, key, value, time.Hour)
	}
	began, last := time.Date(2027, 1, 1, 0, 6, 46, 0, time.UTC), time.Date(2027, 1, 1, 0, 7, 35, 0, time.UTC)
	w, ours := New(Config{Pods: pod, Keys: released.Keys()}), &streak{symptom: releasedFault, Last: last, Excess: 6}
	w.findHistory(releasedSchool).streaks = []*streak{ours}
	w.Load(t.Context())

	s := w.places[releasedFirm].findStreak(releasedFault)
	if s == nil || !s.IsOutage || s.Failed != 6 || !s.Since.Equal(began) || !s.Last.Equal(last) || s.Reply != "451 4.3.0 queue file write error" {
		t.Errorf("the outage of firm.test is %+v", s)
	}
	if !ours.isOver(last.Add(time.Hour)) {
		t.Errorf("the outage of school.test has not ended: %+v", ours)
	}

	// Under another key, the end of an outage would not replace the release's register.
	written := 0
	w.Keep = func(_ context.Context, kind byte, writes ...persist.Write) {
		for _, one := range writes {
			if _, isThere := pod.Get(kind, one.Key); isThere {
				written++
			}
		}
	}
	w.findHistory(releasedFirm).streaks = nil
	if w.save(t.Context(), last.Add(time.Hour)); written != 1 {
		t.Errorf("the end for firm.test replaces %d registers, want 1", written)
	}
}

func TestReleasedMailboxHasTakenMail(t *testing.T) {
	released.Seventh.Bubble(t, func(t *testing.T, _ released.Tokens) {
		w := watchTablesOf(t, released.Seventh)
		if !w.HasDelivered(time.Now()) {
			t.Error("no delivery is known")
		}
		for address, want := range map[string]bool{"ann@school.test": true, "sue@firm.test": false} {
			to, err := wire.ParsePath(address)
			if got := w.hasTakenMail(nameMailbox(to), time.Now()); err != nil || got != want {
				t.Errorf("%s took mail: want %v (%v)", address, want, err)
			}
		}
	})
}

// In the samples of 0.8.0, a server calls 5 of 12 people unknown.
func TestReleasedPartialOutageKeepsItsMailboxes(t *testing.T) {
	var asked []place
	released.Eighth.ReadJSON(t, "calls/58-call", &asked)
	at := asked[0]
	told := New(Config{Pods: olderPod{answer: released.Eighth.Read(t, "calls/58-answer")}}).askPods(t.Context(), asked)[at]
	if len(told) != 1 || !told[0].IsPartial || told[0].Blame != noMailbox || len(told[0].Keys) != 5 {
		t.Fatalf("the call gives %+v", told)
	}

	restarted := newSite(t, 1, 0)
	restarted.Keys = released.Keys()
	for key, value := range released.Eighth.Registers(t, numbering.OutageRegister) {
		restarted.Put(numbering.OutageRegister, key, value, time.Hour)
	}
	restarted.Load(t.Context())
	if s := restarted.places[at].findStreak(told[0].symptom); s == nil || !s.IsPartial {
		t.Fatalf("the registers give %+v", s)
	}

	// Only with the same checksums can a delivery to these people end the outage.
	present := newFirm(t, 12)
	present.repeat(5, time.Second, func(i int) { present.sendTo(i, unknown) })
	want := slices.Sorted(slices.Values(told[0].Keys))
	for source, s := range map[string]*site{"the registers": restarted, "new failures": present} {
		if got := slices.Sorted(slices.Values(s.places[at].listFailed(told[0].symptom))); !slices.Equal(got, want) {
			t.Errorf("%s give the mailboxes %v, want %v", source, got, want)
		}
	}
}

func TestReleasedDomainHasTakenMail(t *testing.T) {
	released.Eighth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		w := watchTablesOf(t, released.Eighth)
		for domain, want := range map[string]bool{"school.test": true, "firm.test": false} {
			if w.hasTakenMail(nameDomain(domain), time.Now()) != want {
				t.Errorf("%s took mail: want %v", domain, want)
			}
		}
	})
}

// watchTablesOf returns a Watch whose pod has read the labels in a release's bucket. It needs virtual time.
func watchTablesOf(t *testing.T, r released.Release) *Watch {
	pod := cluster.New(cluster.Config{Secrets: released.Second.Secrets(t)})
	tables := &persist.Tables{Keys: released.Keys(), Log: slog.Default(), Pod: pod, Stores: store.NewSet(r.Store(t))}
	go tables.Run(t.Context())
	time.Sleep(time.Minute)
	return New(Config{Pods: pod})
}
