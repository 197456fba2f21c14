package stats

import (
	"log/slog"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/test/released"
)

// The call has two batches, each with one delivered message.
func TestReleasedBatchesAreTakenOver(t *testing.T) {
	w := newWorld(t, 1)
	p := w.start()
	if got, want := p.takeBatches(t.Context(), []byte(released.Fifth.Read(t, "calls/89-call"))), released.Fifth.Read(t, "calls/89-answer"); string(got) != want {
		t.Errorf("got the answer %q, want %q", got, want)
	}
	p.save("school")
	p.kill()
	w.start().want("school", 3)
}

func TestReleasedMonthHasItsKinds(t *testing.T) {
	w := newWorld(t, 0)
	c := New(Config{
		Stores: store.NewSet(released.Parts.Store(t)), Keys: released.Keys(), Pods: w.start(), Log: slog.Default(),
		Now: func() time.Time { return w.now.AddDate(1, 0, 0) },
	})
	row := c.Read(t.Context(), []string{"2026-12"}, Selection{Tenant: "school"}).Tables["2026-12"].rowOf("school")
	want := Counts{
		Delivered: 1, Marked: 9, Held: 9, Refused: 2, Deferred: 1, WouldMark: 5, WouldHold: 6, WouldRefuse: 7,
		Greylisted: 1, Spam: 2, Phishing: 3, Malware: 4, OwnRules: 9, StoppedWouldMark: 5, StoppedWouldHold: 6, StoppedWouldRefuse: 7,
	}
	if row.Counts != want || row.Effect().RefusedByServer != 2 {
		t.Errorf("got %+v, want %v and 2 refusals by the server", row, want)
	}
}

func TestReleasedReportsOfStaffAreCounted(t *testing.T) {
	w := newWorld(t, 0)
	c := New(Config{
		Stores: store.NewSet(released.Ninth.Store(t)), Keys: released.Keys(), Pods: w.start(), Log: slog.Default(),
		Now: func() time.Time { return time.Date(2027, 1, 3, 0, 0, 0, 0, time.UTC) },
	})
	row := c.Read(t.Context(), []string{"2027-01"}, Selection{Tenant: All}).Tables["2027-01"].rowOf(All)
	if row.Counts[StaffSpam] != 2 || row.Counts[StaffHam] != 1 {
		t.Errorf("got %+v, want 2 reports of spam by staff, and 1 of good mail", row)
	}
}
