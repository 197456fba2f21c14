package persist

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"sluice/cluster/journal"
	"sluice/test/smtptest"
)

// A fakeRedis has two shards, which fail and lose values as those of Redis do.
type fakeRedis struct {
	Memory // nil: with a View nobody calls ReadAll

	mu     sync.Mutex
	shards [2]fakeShard
	down   [2]bool
	writes int // every seventh is that of a pod of 0.5.0
	sent   int // values
}

type fakeShard struct {
	values        map[id]held  // an evicted one has only its expiry
	born, changes int64        // of testKind
	journal       []fakeChange // of testKind; pods of 0.5.0 leave gaps
}

type fakeChange struct {
	key  [16]byte
	name string // unique; empty: it is not listed
}

// since returns the mark at the end of the journal, and the keys after another. They are nil after a gap.
func (s fakeShard) since(m journal.Mark) (next journal.Mark, keys map[[16]byte]bool) {
	markAt := func(n int64) journal.Mark {
		if n == 0 {
			return journal.Mark{}
		}
		return journal.Mark{Count: n, Born: s.born, Last: s.journal[n-1].name}
	}
	if next = markAt(s.changes); m.Count > s.changes || markAt(m.Count) != m {
		return next, nil
	}
	keys = map[[16]byte]bool{}
	for _, c := range s.journal[m.Count:] {
		if keys[c.key] = true; c.name == "" {
			return next, nil
		}
	}
	return next, keys
}

func (s fakeShard) clone() fakeShard {
	s.values, s.journal = maps.Clone(s.values), slices.Clone(s.journal)
	return s
}

func shardOf(key [16]byte) byte { return (key[0] + key[8]) % 2 }

func (r *fakeRedis) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *fakeRedis) evict(name string) {
	r.change(func() {
		if all, at := r.shards[shardOf(keyOf(name))].values, (id{testKind, keyOf(name)}); all[at].value != nil {
			all[at] = held{until: all[at].until}
		}
	})
}

func (*fakeRedis) Notify(byte)                    {}
func (*fakeRedis) Spread(key [16]byte) [][16]byte { return twoShards{}.Spread(key) }

func (r *fakeRedis) Put(kind byte, key [16]byte, value []byte, life time.Duration) {
	r.Save(context.Background(), kind, key, value, life)
}

func (r *fakeRedis) Get(kind byte, key [16]byte) ([]byte, bool) {
	value, ok, _ := r.Lookup(context.Background(), kind, key)
	return value, ok
}

func (r *fakeRedis) Left(kind byte, key [16]byte) time.Duration {
	h, _ := r.find(kind, key)
	return max(time.Until(h.until), 0)
}

func (r *fakeRedis) Lookup(_ context.Context, kind byte, key [16]byte) ([]byte, bool, error) {
	h, err := r.find(kind, key)
	return h.value, h.value != nil, err
}

func (r *fakeRedis) find(kind byte, key [16]byte) (held, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.down[shardOf(key)] {
		return held{}, errDown
	}
	return r.shards[shardOf(key)].values[id{kind, key}], nil
}

func (r *fakeRedis) Save(_ context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &r.shards[shardOf(key)]
	if r.down[shardOf(key)] {
		return errDown
	}
	if s.values == nil {
		s.values = map[id]held{}
	}
	s.values[id{kind, key}] = held{value, time.Now().Add(life)}
	maps.DeleteFunc(s.values, func(_ id, h held) bool { return !h.until.After(time.Now()) })
	if kind == testKind {
		c := fakeChange{key: key}
		if r.writes++; r.writes%7 != 0 {
			c.name = fmt.Sprint(r.writes)
		}
		s.journal = append(s.journal, c)
		if s.changes++; s.changes == 1 {
			s.born = time.Now().UnixMilli()
		}
	}
	return nil
}

func (r *fakeRedis) ReadSince(_ context.Context, kind byte, since journal.Position, f func([16]byte, []byte, time.Duration)) (reading journal.Reading, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	shards, down, evicted := r.shards, r.down, map[[16]byte]bool{}
	var changed [2]map[[16]byte]bool
	for i, s := range shards {
		next, keys := s.since(append(since, journal.Mark{}, journal.Mark{})[i])
		changed[i], reading.Next = keys, append(reading.Next, next)
		reading.IsWhole = reading.IsWhole || since == nil || down[i] || keys == nil
	}
	for i, s := range shards {
		if down[i] {
			shards[i], err = fakeShard{}, errDown
			continue
		}
		if s.changes == 0 {
			shards[i].born = time.Now().UnixMilli()
		}
		for key := range changed[i] {
			if !reading.IsWhole {
				f(key, nil, 0) // unless it has a value
			}
		}
		for at, h := range s.values {
			if !reading.IsWhole && !changed[i][at.key] {
				continue
			}
			if evicted[at.key] = h.value == nil; at.kind == kind && h.value != nil {
				r.sent++
				f(at.key, h.value, time.Until(h.until))
			}
		}
	}
	reading.Revision = func(key [16]byte) (int64, int64, bool) {
		i := shardOf(key)
		return shards[i].born, shards[i].changes, !down[i] && !evicted[key]
	}
	return reading, err
}

// A viewer is a pod with a View. Its keys are single letters.
type viewer struct {
	*View
	kill  func()
	knows map[string]bool // it has had the latest value in force

	position journal.Position
	followed map[string]string
}

// follow returns what a reader has who only ever asks for changes.
func (v *viewer) follow() map[string]string {
	changed := map[string]string{}
	r, _ := v.ReadSince(context.Background(), testKind, v.position, func(key [16]byte, value []byte, _ time.Duration) { changed[string(key[:1])] = string(value) })
	if v.position = r.Next; r.IsWhole {
		v.followed = map[string]string{}
	}
	maps.Copy(v.followed, changed)
	maps.DeleteFunc(v.followed, func(_, value string) bool { return value == "" })
	return v.followed
}

func startViewer(t *testing.T, redis *fakeRedis, s *shaky) *viewer {
	v := &viewer{View: &View{Remote: redis}, knows: map[string]bool{}}
	r := NewRegisters(Config{Stores: setOf([]*shaky{s}), Keys: testKeys, Memory: redis, View: v.View, Kinds: []byte{testKind}, Log: noLog})
	v.kill = runUntilKilled(t, r.Run)
	<-r.Tried()
	return v
}

func inForce(v *View) map[string]string {
	all := map[string]string{}
	v.ReadAll(context.Background(), testKind, func(key [16]byte, value []byte, _ time.Duration) { all[string(key[:1])] = string(value) })
	return all
}

// Whatever fails, a pod that rejects mail never goes back on a change, gets each as soon as it can, and the store loses none.
func TestI4RandomFaults(t *testing.T) {
	smtptest.SlowRaced(t)
	seeds := []uint64{45, 67, 155, 172, 306, 359, 426, 436, 480, 516} // these have found faults
	for seed := range uint64(40) {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) { playFaults(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func playFaults(t *testing.T, random *rand.Rand) {
	names, want := []string{"a", "b", "c", "d"}, map[string]string{}
	redis, s := new(fakeRedis), newShaky("one")
	pods := []*viewer{startViewer(t, redis, s), startViewer(t, redis, s), startViewer(t, redis, s)}
	var backups [2]fakeShard
	for step := range 150 {
		name, shard, n := names[random.IntN(len(names))], random.IntN(2), random.IntN(len(pods))
		pause := time.Duration(1+random.IntN(3000)) * time.Millisecond
		act := []string{"set", "set", "remove", "shard", "store", "empty", "evict", "back up", "set back", "restart", "wait"}[random.IntN(11)]
		switch act {
		case "set", "remove":
			w := Write{Key: keyOf(name)}
			if act == "set" {
				w.Value, w.Life = fmt.Append(nil, step), time.Duration(1+random.IntN(30))*day
			}
			if pods[n].stored.Save(t.Context(), testKind, w) != nil {
				break
			}
			err := pods[n].Save(t.Context(), testKind, w.Key, w.Value, w.Life)
			for i, p := range pods {
				p.knows[name] = err == nil && (i == n || act == "set")
			}
			want[name] = string(w.Value)
		case "shard":
			redis.change(func() { redis.down[shard] = random.IntN(3) == 0 })
		case "store":
			s.down.Store(random.IntN(3) == 0)
		case "empty":
			redis.change(func() { redis.shards[shard] = fakeShard{} })
		case "evict":
			redis.evict(name)
		case "back up":
			redis.change(func() { backups[shard] = redis.shards[shard].clone() })
		case "set back":
			redis.change(func() { redis.shards[shard] = backups[shard].clone() })
		case "restart":
			pods[n].kill()
			pods[n] = startViewer(t, redis, s)
		case "wait":
			time.Sleep(2 * strayTime)
		}
		t.Logf("%d: %s; name %s, shard %d, pod %d; down: shards %v, store %t", step, act, name, shard, n, redis.down, s.down.Load())
		for i, p := range pods {
			isIncomplete, got := p.Incomplete(testKind), p.follow()
			if all := inForce(p.View); !maps.Equal(got, all) {
				t.Fatalf("pod %d has followed the changes to %v, but %v is in force", i, got, all)
			}
			hasReadStore := !s.down.Load() && (act == "wait" || act == "restart" && i == n)
			for _, name := range names {
				if isRight := !isIncomplete && got[name] == want[name]; !isRight && (hasReadStore || p.knows[name] && !isIncomplete) {
					t.Fatalf("pod %d has %s=%q, want %q; incomplete: %t", i, name, got[name], want[name], isIncomplete)
				}
				p.knows[name] = !isIncomplete && p.knows[name] || hasReadStore
			}
		}
		time.Sleep(pause)
	}
	s.down.Store(false)
	time.Sleep(2 * strayTime)
	maps.DeleteFunc(want, func(_, value string) bool { return value == "" })
	if got := inForce(startViewer(t, new(fakeRedis), s).View); !maps.Equal(got, want) {
		t.Errorf("the store has %v, want %v", got, want)
	}
}

// A pod without stores removes a value only from Redis. That reaches the store, and an eviction does not.
func TestOnlyRemovalsLeaveTheStore(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		redis, s := new(fakeRedis), newShaky("one")
		redis.Put(testKind, keyOf("a"), []byte("1"), day)
		redis.Put(testKind, keyOf("c"), []byte("1"), day)
		p := startViewer(t, redis, s)
		time.Sleep(strayTime)
		redis.evict("a")
		redis.Put(testKind, keyOf("c"), nil, 0)
		atOnce := inForce(p.View)
		time.Sleep(2 * strayTime)
		got := fmt.Sprint(atOnce, inForce(&View{Remote: redis}), inForce(startViewer(t, new(fakeRedis), s).View))
		if got != "map[a:1] map[a:1] map[a:1]" {
			t.Errorf("the pod, Redis and the store have %s", got)
		}
	})
}

func TestViewWithoutStores(t *testing.T) {
	redis := &fakeRedis{down: [2]bool{true, false}}
	v := &View{Remote: redis}
	want := func(when, want string) {
		t.Helper()
		if got := fmt.Sprint(inForce(v), v.Incomplete(testKind)); got != want {
			t.Errorf("%s: %s, want %s", when, got, want)
		}
	}
	redis.Put(testKind, keyOf("a"), []byte("1"), day)
	want("without a shard", "map[a:1] true")
	redis.down[0] = false
	redis.evict("a")
	want("after an eviction", "map[a:1] false")
	v.Save(t.Context(), testKind, keyOf("b"), []byte("2"), day)
	redis.down[0] = true
	redis.Put(testKind, keyOf("a"), nil, 0)
	want("after a write that was never read, and a removal", "map[b:2] false")
}

// Neither a change nor the rounds cost more with many values, and a value that Redis has evicted still gets back.
func TestViewReadsOnlyChanges(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		const values = 10_000
		redis := new(fakeRedis)
		redis.shards[0].values, redis.shards[1].values = map[id]held{}, map[id]held{}
		for n := range values {
			key := [16]byte{'z', byte(n), byte(n >> 8), 8: byte(n)}
			redis.shards[shardOf(key)].values[id{testKind, key}] = held{[]byte("1"), time.Now().Add(day)}
		}
		redis.Put(testKind, keyOf("a"), []byte("1"), day)
		p := startViewer(t, redis, newShaky("one"))
		p.follow()
		redis.evict("a")
		redis.Put(testKind, keyOf("b"), []byte("2"), time.Minute)
		if got := p.follow(); got["b"] != "2" {
			t.Errorf("after a change: %v", got)
		}
		time.Sleep(4 * time.Minute)
		if got := p.follow(); got["a"] != "1" || got["b"] != "" {
			t.Errorf("after an eviction and an expiry: %v", got)
		}
		redis.change(func() {
			if redis.sent > values+10 {
				t.Errorf("Redis has sent %d values", redis.sent)
			}
		})
		time.Sleep(values * wholePause)
		if value, _ := redis.Get(testKind, keyOf("a")); string(value) != "1" {
			t.Errorf("Redis has %q", value)
		}
	})
}
