package tracking

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

// triedAt returns the nth transaction, an attempt of the message with some content.
func triedAt(n int, content uint32, verdict string) *Outcome {
	o := ordinary(int(content), minutesAgo(100-n))
	o.ID, o.Content, o.Verdict = number(n), content, verdict
	return o
}

func TestAttemptsCountOnceAcrossPodsAndStores(t *testing.T) {
	for _, hashed := range []bool{false, true} {
		c, d := atNoon(), newDepot("eu")
		c.Hashed, c.Key, c.MoreKeys = hashed, []byte("a"), [][]byte{[]byte("b")}
		gone := podOn(c, d)
		gone.ring.Add(triedAt(1, 1, "greylisted"))
		flush(t, gone)
		logs, _ := pods(c, "a", "b")
		logs[0].archive = archiveOf(d)
		held, released := triedAt(2, 1, "held"), triedAt(6, 3, "delivered")
		held.Hold, released.ReleaseOf = "key", number(5)
		released.Given, released.To[0].Address = released.To[0].Address, "behind.alias@school.test"
		for i, o := range []*Outcome{held, triedAt(3, 1, "delivered"), triedAt(4, 2, "greylisted"), triedAt(5, 3, "quarantined"), released} {
			logs[i%2].ring.Add(o)
		}
		q := Query{Owners: everybody, Count: true, Attempts: true, Depth: 100}
		r := mustSearch(t, logs[0], q)
		if want := (map[Ending]int{Delivered: 2, Marked: 0, Held: 0, Waiting: 1, Refused: 0}); !reflect.DeepEqual(r.Counts, want) || !reflect.DeepEqual(r.Shown, want) || len(r.Mail) != 6 {
			t.Fatalf("hashed %t: %v, shown %v, of %d attempts", hashed, r.Counts, r.Shown, len(r.Mail))
		}
		if o := r.Mail[0]; r.Mail[1].Content != 3 || strings.HasPrefix(o.Given, "teacher") == hashed || o.Arrival() != number(5) || len(o.Findings) != len(released.Findings) {
			t.Errorf("%+v", o)
		}
		q.Envelopes = []uint64{r.Mail[5].Steps[0].Envelope}
		if got := ids(t, logs[0], q); !reflect.DeepEqual(got, []string{number(3), number(2), number(1)}) {
			t.Errorf("hashed %t: by envelope %v", hashed, got)
		}
	}
}

func TestContentNeedsTheLastingKey(t *testing.T) {
	hash := func(key, lasting string, sum byte) uint32 {
		return New(Config{Key: []byte(key), MoreKeys: [][]byte{[]byte(lasting)}}).HashContent([32]byte{31: sum})
	}
	if own := hash("a", "b", 1); own != hash("c", "b", 1) || own == hash("a", "c", 1) || own == hash("a", "b", 2) || hash("a", "b", 0) != 0 {
		t.Error("it must depend on the sum and the lasting key alone")
	}
}

func TestUnjudgedMailTakesNoDepth(t *testing.T) {
	l := one(Config{}, ordinary(0, minutesAgo(99)), triedAt(2, 2, "greylisted"))
	for n := 3; n < 50; n++ {
		refused := triedAt(n, 0, "rejected")
		refused.Size = 0
		l.ring.Add(refused)
	}
	if r := mustSearch(t, l, Query{Owners: everybody, Judged: true, MinScore: new(1.0), Depth: 5}); len(r.Mail) != 1 || r.Mail[0].ID != number(0) || r.Next != "" {
		t.Errorf("%d found, next %q", len(r.Mail), r.Next)
	}
}

// FuzzCountOnce gives the counts what another pod may have sent.
func FuzzCountOnce(f *testing.F) {
	f.Add(make([]byte, 200))
	f.Fuzz(func(t *testing.T, steps []byte) {
		var r Result
		r.beginCounts()
		if r.countOnce([][]byte{steps, steps}); r.Counts[Waiting] != 0 {
			t.Error(r.Counts)
		}
	})
}

// BenchmarkCountOnce counts 15,000 attempts, of which a fifth were deferred.
func BenchmarkCountOnce(b *testing.B) {
	l := one(Config{})
	for n := range 15_000 {
		o := triedAt(n, uint32(n/2+1), []string{"greylisted", "delivered", "delivered", "delivered", "delivered"}[n%5])
		o.Time = noon.Add(time.Duration(n-15_000) * time.Second)
		l.ring.Add(o)
	}
	for name, attempts := range map[string]bool{"attempts": false, "messages": true} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				mustSearch(b, l, Query{Owners: everybody, Count: true, Attempts: attempts, Depth: 15_000})
			}
		})
	}
}
