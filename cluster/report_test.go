package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"sluice/cluster/journal"
	"sluice/cluster/numbering"
	"sluice/test/smtptest"
)

const reportKind = numbering.VoteRegister

// A reportReader has the registers of reports by asking only for changes.
type reportReader struct {
	position journal.Position
	values   map[[16]byte]string
}

// catchUp fails the test unless the reader then has what the pod has.
func (r *reportReader) catchUp(t *testing.T, p *Peer) (isWhole bool) {
	t.Helper()
	found := map[[16]byte]string{}
	reading, err := p.ReadSince(t.Context(), reportKind, r.position, func(key [16]byte, value []byte, _ time.Duration) { found[key] = string(value) })
	if err != nil {
		t.Fatal(err)
	}
	if r.position = reading.Next; reading.IsWhole {
		r.values = map[[16]byte]string{}
	}
	maps.Copy(r.values, found)
	maps.DeleteFunc(r.values, func(_ [16]byte, value string) bool { return value == "" })
	if all := maps.Collect(p.All(reportKind)); !maps.EqualFunc(r.values, all, func(a string, b []byte) bool { return a == string(b) }) {
		t.Fatalf("the reader has %d values, which are not the pod's %d", len(r.values), len(all))
	}
	return reading.IsWhole
}

func TestReportsHaveTheirWholeRoom(t *testing.T) {
	p := New(Config{Memory: 4 << 20})
	for n := range 30_000 { // other kinds take all that they can
		p.Put(byte(20+n%3), key(n), []byte("x"), time.Hour)
	}
	room, _ := p.ReportRoom()
	save := func(n int, value string) error {
		return p.Save(t.Context(), reportKind, key(n), []byte(value), time.Hour)
	}
	most := reportExcess * room
	for n := range 3 * most {
		if n >= most {
			if err := save(n, "x"); !errors.Is(err, ErrNoRoom) {
				t.Fatalf("register %d, with room for %d: %v", n, room, err)
			}
			save(n-most, "")
		}
		if err := save(n, "x"); err != nil {
			t.Fatalf("register %d, with room for %d: %v", n, room, err)
		}
	}
}

func TestReadingChangesOfReports(t *testing.T) {
	now, random := time.Now(), rand.New(rand.NewPCG(1, 64))
	p, reader := New(Config{Now: func() time.Time { return now }}), reportReader{}
	for round := range 200 {
		writes := random.IntN(20)
		if round == 100 {
			writes = 2 * journal.Length
		}
		for range writes {
			p.Put(reportKind, key(random.IntN(100)), fmt.Append(nil, random.Uint32())[:random.IntN(4)], time.Duration(random.IntN(60))*time.Minute)
		}
		now = now.Add(time.Minute)
		if isWhole := reader.catchUp(t, p); isWhole != (round%100 == 0) {
			t.Fatalf("reading %d is whole: %t", round, isWhole)
		}
	}
}

// An undo must not return from a pod that has missed it, even that of an old report, after a flood of other removals,
// and if only a later pod knows of it.
func TestRemovedReportStaysRemoved(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		w := newWorld(t)
		pods := []*pod{w.add(smallMemory), w.add(smallMemory)}
		w.ready()
		churn := func(from, to int) {
			for n := from; n < to; n++ {
				pods[0].Put(reportKind, key(n), []byte("x"), 30*24*time.Hour)
				pods[0].Put(reportKind, key(n), nil, 0)
			}
			time.Sleep(2 * time.Second)
		}
		pods[0].Put(reportKind, key(1), []byte("old"), 12*time.Hour)
		pods[0].AwaitPuts(context.Background())
		w.part(func(a, b *pod) bool { return (a == pods[1]) != (b == pods[1]) })
		churn(10, 5000)
		pods[0].Put(reportKind, key(1), nil, 0)
		pods[0].Put(reportKind, key(2), []byte("new"), 12*time.Hour)
		churn(5000, 5500)
		churnNotes(pods[0])
		time.Sleep(30 * time.Minute)
		w.add(smallMemory)
		w.ready()
		w.kill(pods[0])
		w.part(nil)
		time.Sleep(2 * repairEvery)
		for _, p := range w.alive() {
			if all := maps.Collect(p.All(reportKind)); len(all) != 1 || string(all[key(2)]) != "new" {
				t.Errorf("%s has %q", p.name, all)
			}
		}
	})
}

func journalMember(count int, when string) string {
	return fmt.Sprintf("%s%d 99 %s", strings.Repeat(" ", 16), count, when)
}

func TestFollowJournal(t *testing.T) {
	m := func(count int) string { return journalMember(count, "1.1") }
	since := journal.Mark{Count: 5, Born: 7, Last: m(5)}
	for _, c := range []struct {
		name    string
		since   journal.Mark
		answer  []string
		changes int // -1: all has to be read
	}{
		{"nothing new", since, []string{"7", "5", m(5)}, 0},
		{"two changes", since, []string{"7", "7", m(5), m(6), m(7)}, 2},
		{"the first changes", journal.Mark{}, []string{"7", "1", m(1)}, 1},
		{"never a change", journal.Mark{}, []string{"", ""}, 0},
		{"after one of 0.5.0", journal.Mark{Count: 5, Born: 7}, []string{"7", "6", m(4), m(6)}, 1},
		{"one of 0.5.0 between", since, []string{"7", "7", m(4), m(5), m(7)}, -1},
		{"one of 0.5.0 last", since, []string{"7", "7", m(4), m(5), m(6)}, -1},
		{"too far behind", since, []string{"7", "9", m(8), m(9)}, -1},
		{"emptied", since, []string{"", ""}, -1},
		{"emptied and written", journal.Mark{Count: 1, Born: 7}, []string{"8", "2", m(2)}, -1},
		{"set back", since, []string{"7", "4", m(4)}, -1},
		{"set back and written", since, []string{"7", "6", journalMember(5, "2.2"), m(6)}, -1},
		{"damaged", since, []string{"7", "6", m(5), "x"}, -1},
		{"no answer", journal.Mark{}, nil, -1},
	} {
		if _, changes, ok := followJournal(c.answer, c.since); ok != (c.changes >= 0) || ok && len(changes) != c.changes {
			t.Errorf("%s: %d changes, %t", c.name, len(changes), ok)
		}
	}
}

func FuzzFollowJournal(f *testing.F) {
	f.Add("7\n6\n"+journalMember(5, "1.1")+"\n"+journalMember(6, "1.1"), int64(5))
	f.Fuzz(func(t *testing.T, answer string, count int64) {
		next, changes, ok := followJournal(strings.Split(answer, "\n"), journal.Mark{Count: count, Born: 7, Last: journalMember(5, "1.1")})
		for i, c := range changes {
			if ok && (len(c.key) != 16 || c.count != next.Count-int64(len(changes)-1-i)) {
				t.Fatalf("change %d of %d is %+v, at %+v", i, len(changes), c, next)
			}
		}
	})
}
