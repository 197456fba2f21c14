package reports

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/fingerprint"
)

// A testArchive has the latest value of each register.
type testArchive struct {
	values map[voteKey][]byte
	save   func() error // called by Save first; nil: none
}

func (a *testArchive) Save(_ context.Context, kind byte, writes ...Write) error {
	if a.save != nil {
		if err := a.save(); err != nil {
			return err
		}
	}
	a.SaveLater(kind, writes...)
	return nil
}

func (a *testArchive) SaveLater(_ byte, writes ...Write) {
	for _, w := range writes {
		if a.values[w.Key] = w.Value; len(w.Value) == 0 {
			delete(a.values, w.Key)
		}
	}
}

// archivedDesk returns a desk with an archive, whose seed follows from the memory's secret.
func archivedDesk(t *testing.T, m Memory) (*Desk, *testArchive) {
	key, a := m.Keys("seed")[0], &testArchive{values: map[voteKey][]byte{}}
	c, err := fingerprint.New(fingerprint.Config{Memory: 8 << 20, Seed: fingerprint.Seed(key[:])})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return New(complete(Config{Memory: m, Catalogue: c, Seed: fingerprint.Seed(key[:]), Now: time.Now, Archive: a})), a
}

// TestArchiveHasAllVotes has a memory so small that some votes find no room.
func TestArchiveHasAllVotes(t *testing.T) {
	m := tightMemory{cluster.New(cluster.Config{}), 56}
	d, a := archivedDesk(t, m)
	results := map[Result]int{}
	for i := range uint64(40) {
		s := d.message(i)
		d.learn(&evidence{network: "192.0.2.0/24", sketch: s})
		for _, r := range []Report{{User: "a@y.test", Tenant: "y"}, {}, {Undo: i%2 == 0}} {
			r.Sketch = s
			_, _, result := d.take(r)
			results[result]++
		}
		if !maps.EqualFunc(maps.Collect(m.All(register)), a.values, bytes.Equal) {
			t.Fatalf("after message %d, archive and memory differ", i)
		}
	}
	if results[Counted] == 0 || results[Full] == 0 {
		t.Errorf("results: %v", results)
	}
}

func TestNotSavedChangesNothing(t *testing.T) {
	d, a := archivedDesk(t, cluster.New(cluster.Config{}))
	known, unknown, released := d.message(1), d.message(2), d.message(3)
	d.take(Report{Sketch: known})
	down := errors.New("no store answers")
	a.save = func() error {
		d.cast(d.makeBallot(&Report{Sketch: released})) // as a message does, which must not wait
		return down
	}
	for _, r := range []Report{{Sketch: unknown}, {Sketch: known, Undo: true}, {Sketch: known, Ham: true}} {
		if taken, err := d.Take(t.Context(), r); taken.Result != Failed || err != down {
			t.Errorf("%s, %v", taken.Result, err)
		}
	}
	d.Renew()
	if d.stateOf(known) != fingerprint.Refuse || d.stateOf(unknown) != fingerprint.None || d.stateOf(released) != fingerprint.Refuse {
		t.Errorf("states: %s, %s, %s", d.stateOf(known), d.stateOf(unknown), d.stateOf(released))
	}
	octets, _ := unknown.AppendBinary(nil)
	value := d.receipts.seal("abc.1", receipt{Tenant: "y.test", Sketch: octets}, []string{"bob@y.test"})
	m := d.Mailbox(&Addresses{}, Reporter{From: path(t, "bob@y.test"), Trusted: true})
	m.letter = &letter{found: []*forwarded{{id: "abc.1", receipt: value}}}
	if reply := m.report(t.Context(), false); reply.Code != 451 {
		t.Errorf("a report by mail: %v", reply)
	}
}

func TestVotesOutlastTheirSecret(t *testing.T) {
	old, next := bytes.Repeat([]byte("o"), 32), bytes.Repeat([]byte("n"), 32)
	before, a := archivedDesk(t, cluster.New(cluster.Config{Secrets: [][]byte{old}}))
	user := func(d *Desk, name string, message uint64) Result {
		_, _, result := d.take(Report{Sketch: d.message(message), User: name + "@y.test", Tenant: "y", Domain: "x.test"})
		return result
	}
	before.take(Report{Sketch: before.message(1)})
	user(before, "a", 2)
	user(before, "b", 2)
	id := before.message(2).ID()
	issued := before.receipts.seal("abc.1", receipt{}, nil)

	m := cluster.New(cluster.Config{Secrets: [][]byte{next, old}})
	for key, value := range a.values {
		m.Put(register, key, value, time.Hour)
	}
	d, _ := archivedDesk(t, m)
	d.Renew()
	if d.stateOf(d.message(1)) != fingerprint.None {
		t.Fatal("the secret does not change the seed")
	}
	d.Accept(*before.keys.Load()...)
	if state := d.stateOf(d.message(1)); state != fingerprint.Refuse {
		t.Errorf("an operator's report: %s", state)
	}
	if _, state, _ := d.take(Report{Sketch: d.message(1), Undo: true}); state != fingerprint.None {
		t.Errorf("undone: %s", state)
	}
	if result := user(d, "a", 2); result != Repeated || d.Refuses(id, "y") {
		t.Errorf("the same user again: %s", result)
	}
	if user(d, "c", 2); !d.Refuses(id, "y") || d.standings[id].facts.Owner != before.owner("x.test") {
		t.Errorf("a third user: %+v", d.standings[id])
	}
	if _, err := d.receipts.open("abc.1", issued); err != nil {
		t.Error(err)
	}
}
