package reports

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/test/smtptest"
)

// A roomyDesk keeps records, and numbers the messages that people report.
type roomyDesk struct {
	*Desk
	t testing.TB
}

func newRoomyDesk(t testing.TB, m Memory, a Archive, now func() time.Time) roomyDesk {
	c, err := fingerprint.New(fingerprint.Config{Memory: 64 << 20, Seed: testSeed, Now: now})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	d := roomyDesk{New(complete(Config{Memory: m, Catalogue: c, Seed: testSeed, Now: now, Archive: a})), t}
	d.Renew()
	return d
}

// say reports a message for a user, or for an operator if that is "". It must count, and have its record.
func (d roomyDesk) say(user string, message int, ham bool) *reported.Record {
	d.t.Helper()
	r := Report{Ham: ham, ID: fmt.Sprint(message), Sketch: d.message(uint64(message)), Domain: "x.test", address: "news@x.test", traced: true, Gentle: user != ""}
	if user != "" {
		r.User, r.Tenant = user+"@y.test", "y.test"
	}
	taken, err := d.Take(context.Background(), r)
	result := taken.Result
	if err != nil || result != Counted && !(ham && result == Unknown) || taken.Record == nil {
		d.t.Errorf("message %d by %q: %s, %v, record %v", message, user, result, err, taken.Record)
		return &reported.Record{}
	}
	return taken.Record
}

func (d roomyDesk) has(r *reported.Record) bool { return d.records.Get(r.ID) != nil }

// checkWhole fails the test if a vote lacks its record, or a report of spam its vote.
func (d roomyDesk) checkWhole() {
	d.t.Helper()
	for _, r := range d.records.List(reported.Scope{All: true}, nil, math.MaxInt32) {
		if r.Bare || !r.Ham && len(d.votes[r.Campaigns[0]]) == 0 {
			d.t.Fatalf("half a report: %+v", r)
		}
	}
}

func countRegisters(m *cluster.Peer) int { return len(maps.Collect(m.All(register))) }

// ticking returns a clock that shows another time whenever it is read.
func ticking() func() time.Time {
	var mu sync.Mutex
	now := time.Now()
	return func() time.Time {
		mu.Lock()
		defer mu.Unlock()
		now = now.Add(time.Millisecond)
		return now
	}
}

func TestLargestReporterGivesWay(t *testing.T) {
	m, a := cluster.New(cluster.Config{Memory: 1 << 20}), &testArchive{values: map[voteKey][]byte{}}
	d, untaught := newRoomyDesk(t, m, a, ticking()), map[string]bool{}
	d.Teach(func(_ context.Context, l Lesson) { untaught[l.ID] = l.Undo })
	var stay, hers []*reported.Record
	for n := range 70 {
		stay = append(stay, d.say("", n, false))
	}
	for n := range 10 {
		stay = append(stay, d.say("bob", 100+n, false))
	}
	for n := range 150 {
		hers = append(hers, d.say("ann", 200+n, false))
	}
	stay = append(stay, d.say("cy", 500, true), d.say("", 501, true))
	if i := slices.IndexFunc(stay, func(r *reported.Record) bool { return !d.has(r) }); i >= 0 {
		t.Errorf("%+v has given way", stay[i])
	}
	first := slices.IndexFunc(hers, d.has)
	for i, r := range hers {
		if isGone := i < first; d.has(r) == isGone || untaught[r.Message] != isGone || (len(d.votes[r.Campaigns[0]]) == 0) != isGone {
			t.Errorf("her report %d is there: %t, though the first one is %d", i, d.has(r), first)
		}
	}
	room, _ := m.ReportRoom()
	if used := countRegisters(m); used > room || used < room*9/10 || !maps.EqualFunc(maps.Collect(m.All(register)), a.values, bytes.Equal) {
		t.Errorf("%d registers in a room of %d, and %d in the archive", used, room, len(a.values))
	}
	d.checkWhole()

	d.Undo(t.Context(), hers[148].ID, hers[149].ID)
	if d.say("ann", 600, false); !d.has(hers[first]) {
		t.Error("an undo has freed no room")
	}
}

func TestOperatorsGiveWayLast(t *testing.T) {
	d := newRoomyDesk(t, cluster.New(cluster.Config{Memory: 1 << 20}), nil, ticking())
	var theirs []*reported.Record
	for n := range 128 {
		theirs = append(theirs, d.say("", n, false))
	}
	if r := d.say("ann", 200, false); !d.has(r) || slices.IndexFunc(theirs, d.has) != 3 { // with the spare room
		t.Errorf("hers: %t; the first of operators is %d", d.has(r), slices.IndexFunc(theirs, d.has))
	}
	for n := range 20 {
		d.say("ann", 201+n, false)
	}
	review := Report{ID: "seen", User: "help", Tenant: "y.test", Neutral: true, Gentle: true, Staff: "help", StaffDomain: "y.test"}
	if taken, _ := d.Take(t.Context(), review); taken.Result != Counted || !d.has(taken.Record) || !d.has(theirs[3]) {
		t.Errorf("a review: %s", taken.Result)
	}
}

// 0.4.0 ends a report by its vote alone.
func TestRecordsWithoutVotesGiveWay(t *testing.T) {
	m := cluster.New(cluster.Config{Memory: 1 << 20})
	d := newRoomyDesk(t, m, nil, ticking())
	for n := range 400 {
		for key := range d.votes[d.say(fmt.Sprint("u", n%10), n, false).Campaigns[0]] {
			m.Put(register, key, nil, 0)
		}
	}
	if room, _ := m.ReportRoom(); countRegisters(m) > room {
		t.Errorf("%d registers in a room of %d", countRegisters(m), room)
	}
}

func TestChooseClaims(t *testing.T) {
	var all []claim
	add := func(class claimClass, holder string, n int) {
		for range n {
			all = append(all, claim{key: voteKey{byte(len(all))}, class: class, holder: holder, made: int64(len(all)), size: 1})
		}
	}
	add(ofOperators, "", 2) // 0 and 1
	add(ofPeople, "a", 1)   // 2
	add(ofPeople, "b", 3)   // 3 to 5
	add(ofEvidence, "", 3)  // 6 to 8
	add(ofReviews, "", 1)   // 9
	var got []byte
	for _, c := range chooseClaims(all, 9, 8) {
		got = append(got, c.key[0])
	}
	if want := []byte{6, 3, 4, 2, 5, 7, 8, 9, 0}; !bytes.Equal(got, want) {
		t.Errorf("they give way in the order %v, want %v", got, want)
	}
}

func TestFullPodsAgree(t *testing.T) {
	m, now := cluster.New(cluster.Config{Memory: 1 << 20}), ticking()
	pods := []roomyDesk{newRoomyDesk(t, m, nil, now), newRoomyDesk(t, m, nil, now)}
	var running sync.WaitGroup
	for i := range 4 {
		running.Go(func() {
			for n := range 150 {
				pods[i%2].say(fmt.Sprint("u", n%40), 1000*i+n, false)
			}
		})
	}
	running.Wait()
	room, _ := m.ReportRoom()
	for _, d := range pods {
		d.Renew()
		d.checkWhole()
		if used := countRegisters(m); len(d.all) != used || used > room+room/lateShare || used < room*9/10 {
			t.Errorf("a pod has %d of %d registers, in a room of %d", len(d.all), used, room)
		}
	}
}

// The pods have had more memory, or Redis.
func TestReportsGiveWayWholeToLessMemory(t *testing.T) {
	secrets := [][]byte{make([]byte, 32)}
	large, small := cluster.New(cluster.Config{Secrets: secrets}), cluster.New(cluster.Config{Secrets: secrets, Memory: 1 << 20})
	before := newRoomyDesk(t, large, nil, ticking())
	operators := before.say("", 0, false)
	for n := range 1000 {
		before.say(fmt.Sprint("u", n%40), 1+n, false)
	}
	for key, value := range large.All(register) {
		small.Put(register, key, value, time.Hour)
	}
	d := newRoomyDesk(t, small, nil, ticking())
	room, _ := small.ReportRoom()
	if r := d.say("", 2000, true); !d.has(r) || !d.has(operators) || countRegisters(small) > room {
		t.Errorf("not spam: %t; the operator's: %t; %d registers", d.has(r), d.has(operators), countRegisters(small))
	}
	d.checkWhole()
}

func TestEvidenceGivesWayToPeople(t *testing.T) {
	m := cluster.New(cluster.Config{Memory: 1 << 20})
	d := newRoomyDesk(t, m, nil, ticking())
	room, _ := m.ReportRoom()
	for n := range uint64(2 * room) {
		d.learn(&evidence{network: fmt.Sprint(n), sketch: d.message(2000 + n)})
	}
	if used := countRegisters(m); used > room+room/floodShare+1 {
		t.Errorf("a flood takes %d registers of %d", used, room)
	}
	first := d.say("ann", 0, false)
	for n := range room / 4 {
		d.say("ann", 1+n, false)
	}
	if !d.has(first) || d.evidence < room/3 {
		t.Errorf("her first report: %t; %d votes by evidence", d.has(first), d.evidence)
	}
}

// A fillingRedis has no limit until a test says so.
type fillingRedis struct {
	*cluster.Peer
	isFull bool
}

func (m *fillingRedis) ReportRoom() (int, bool) {
	if m.isFull {
		return 100, true
	}
	return math.MaxInt / 2, false
}

func TestReportsStopGrowingInAFullRedis(t *testing.T) {
	m := &fillingRedis{Peer: cluster.New(cluster.Config{})}
	d := newRoomyDesk(t, m, nil, ticking())
	for n := range 1500 {
		m.isFull = n >= 500
		d.say(fmt.Sprint("u", n%50), n, false)
	}
	if used := countRegisters(m.Peer); used < 1000 || used > 1002+mostSpare {
		t.Errorf("there were 1000 registers, and are %d", used)
	}
}

// A tightMemory has room for so many values, but reports more.
type tightMemory struct {
	*cluster.Peer
	room int
}

func (m tightMemory) Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error {
	if _, has := m.Get(kind, key); !has && len(value) > 0 && countRegisters(m.Peer) >= m.room {
		return cluster.ErrNoRoom
	}
	return m.Peer.Save(ctx, kind, key, value, life)
}

func TestRefusedReportLeavesNothing(t *testing.T) {
	m, a := tightMemory{cluster.New(cluster.Config{}), 3}, &testArchive{values: map[voteKey][]byte{}}
	d := newRoomyDesk(t, m, a, ticking())
	d.say("ann", 1, false)
	state := d.stateOf(d.message(1))
	for _, r := range []Report{{Sketch: d.message(2), User: "bob@y.test", Tenant: "y.test"}, {Sketch: d.message(1), ID: "2"}} {
		if _, _, result := d.take(r); result != Full {
			t.Errorf("with room for its vote only: %s", result)
		}
		if result := d.cast(d.makeBallot(&r)); result != Full {
			t.Errorf("the same, without waiting: %s", result)
		}
	}
	if countRegisters(m.Peer) != 2 || !maps.EqualFunc(maps.Collect(m.All(register)), a.values, bytes.Equal) || d.stateOf(d.message(1)) != state {
		t.Errorf("%d registers, and %d in the archive", countRegisters(m.Peer), len(a.values))
	}
}

func TestRecordsOpenOnceTheirSecretIsAccepted(t *testing.T) {
	old, m := cluster.New(cluster.Config{}), cluster.New(cluster.Config{Secrets: [][]byte{bytes.Repeat([]byte("n"), 32)}})
	before := newRoomyDesk(t, old, nil, ticking())
	r := before.say("ann", 1, false)
	for key, value := range old.All(register) {
		m.Put(register, key, value, time.Hour)
	}
	d := newRoomyDesk(t, m, nil, ticking())
	if d.has(r) {
		t.Fatal("it opens under another secret")
	}
	d.Accept(*before.keys.Load()...)
	if d.Renew(); !d.has(r) {
		t.Error("it does not open")
	}
}

// moveDaily lets each user move one message a day to Junk, for 60 days. It returns the reports in force at the end.
func moveDaily(t testing.TB, memory, users int) int {
	clock := noon()
	m := cluster.New(cluster.Config{Memory: memory, Now: clock.now})
	d, latest := newRoomyDesk(t, m, nil, clock.now), make([]*reported.Record, users)
	for n := 0; n < 60*users && !t.Failed(); n++ {
		if r := latest[n%users]; r != nil && !d.has(r) {
			t.Fatalf("move %d has not lasted a day", n-users)
		}
		clock.Time = clock.Add(24 * time.Hour / time.Duration(users))
		latest[n%users] = d.say(fmt.Sprint("u", n%users), n, false)
	}
	d.checkWhole()
	return countRegisters(m) / 2
}

func TestDailyMoves(t *testing.T) {
	smtptest.Slow(t)
	if kept := moveDaily(t, 2<<20, 5000/64); kept < 250 || kept > 256 {
		t.Errorf("%d reports are left", kept)
	}
}

// BenchmarkDailyMoves is TestDailyMoves with 5,000 users and the default memory.
func BenchmarkDailyMoves(b *testing.B) {
	for b.Loop() {
		b.ReportMetric(float64(moveDaily(b, 0, 5000)), "reports")
	}
}
