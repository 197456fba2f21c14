package cluster

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"sluice/cluster/decay"
	"sluice/cluster/journal"
)

// Redis has the same five kinds of entries as the tables. An entry's age is computed from its
// remaining time to live, so clocks may differ. Keys are "sluice:", the kind's letter, ":" and a
// keyed hash:
//
//	g  greylist    no value, 36 h
//	k  known       bits (see seen), 36 days from the last use
//	c  reputation  a hash of counts, ten half-lives from the last change
//	r  register    the value, for its life
//	l  label       see labelScript, 36 days from the last use
//
// "sluice:i:" with a kind of registers is the sorted set of their keys, by expiry. In a Cluster, the
// keys of registers also have a hash tag (engineshard.go).
const (
	beganKey   = "sluice:began"
	changesKey = "sluice:changes"
	// kindLetters has the letter of each kind, indexed by the kind's number.
	kindLetters = " gkcr l"
	// beganLife is how long Redis keeps the time at which it began to remember: 10 years.
	beganLife = 10 * 365 * 24 * time.Hour
)

// beganScript notes when Redis began to remember, unless it has done so before. Even then a server
// that accepts no writes or no scripts refuses it, so it serves as a probe as well.
const beganScript = `redis.call('SET', KEYS[1], '', 'NX', 'PX', ARGV[1])`

// redisKeys returns the keys of an entry, one for each secret. Writes use the first.
func (all secrets) redisKeys(k kind, text []byte) (keys []string) {
	for _, s := range all {
		sum := s.subject(k, text)
		keys = append(keys, "sluice:"+kindLetters[k:k+1]+":"+string(sum[:]))
	}
	return keys
}

// A sighting is the result of Peer.FirstSeen.
type sighting struct {
	age   time.Duration
	known bool
}

// firstSeen implements Peer.FirstSeen for the keys of each triplet. Without an answer from Redis,
// all are known for 36 h. While a triplet's shard is down or slow, another one records it.
func (e *engine) firstSeen(ctx context.Context, triplets ...[]string) []sighting {
	set := make([]*redis.StatusCmd, len(triplets))
	left := make([][]*redis.DurationCmd, len(triplets))
	own := make([]string, len(triplets))
	answered := len(triplets) > 0 && e.query(ctx, greylistKind, func(pipe redis.Pipeliner) {
		for i, keys := range triplets {
			own[i] = e.router.chooseKey(keys[0])
			set[i] = pipe.SetArgs(ctx, own[i], "", redis.SetArgs{Mode: "NX", TTL: greylistLife})
			left[i] = append(left[i], pipe.PTTL(ctx, own[i]))
			for _, key := range keys[1:] {
				left[i] = append(left[i], pipe.PTTL(ctx, key))
			}
		}
	})
	all := make([]sighting, len(triplets))
	for i := range triplets {
		if !answered || left[i][0].Val() <= 0 {
			all[i] = sighting{greylistLife, true}
			continue
		}
		s := sighting{greylistLife - left[i][0].Val(), set[i].Err() == redis.Nil}
		for _, l := range left[i][1:] {
			if ttl := l.Val(); !s.known && ttl > 0 && greylistLife-ttl > s.age {
				s = sighting{greylistLife - ttl, true}
				e.write(func(pipe redis.Pipeliner) { pipe.PExpire(context.Background(), own[i], ttl) })
			}
		}
		all[i] = s
	}
	return all
}

// learnScript adds bits to a known entry and renews its life.
const learnScript = `
local seen = tonumber(redis.call('GET', KEYS[1]) or 0)
redis.call('SET', KEYS[1], bit.bor(seen, ARGV[1]), 'PX', ARGV[2])`

func (e *engine) learn(key string, what seen) {
	e.write(func(pipe redis.Pipeliner) {
		pipe.Eval(context.Background(), learnScript, []string{key}, int32(what), knownLife.Milliseconds())
	})
}

// known returns the known entry for the keys of each subject. Those for which Redis does not answer are unread.
func (e *engine) known(subjects ...[]string) []recalled {
	ctx, all := context.Background(), make([]recalled, len(subjects))
	values := make([][]*redis.StringCmd, len(subjects))
	left := make([][]*redis.DurationCmd, len(subjects))
	if len(subjects) == 0 || !e.query(ctx, knownKind, func(pipe redis.Pipeliner) {
		for i, keys := range subjects {
			for _, key := range keys {
				values[i], left[i] = append(values[i], pipe.Get(ctx, key)), append(left[i], pipe.PTTL(ctx, key))
			}
		}
	}) {
		return slices.Repeat([]recalled{{isUnread: true}}, len(subjects))
	}
	for i, keys := range subjects {
		for j, v := range values[i] {
			all[i].isUnread = all[i].isUnread || v.Err() == errSkipped
			if n, err := strconv.ParseInt(v.Val(), 10, 64); err == nil {
				if j > 0 {
					e.learn(keys[0], seen(n))
				}
				all[i] = recalled{what: seen(n), age: knownLife - left[i][j].Val(), ok: true}
				break
			}
		}
	}
	return all
}

// countsLife is how long unchanged counts are kept: ten half-lives, which leave a thousandth.
const countsLife = 10 * decay.HalfLife

// countScript applies the decay since the last change to the counts, and then adds to them.
const countScript = `
local old = redis.call('HMGET', KEYS[1], 'good', 'bad', 'unknown')
local part = 2 ^ ((redis.call('PTTL', KEYS[1]) - ARGV[4]) / ARGV[5])
for i, name in ipairs({'good', 'bad', 'unknown'}) do
  redis.call('HSET', KEYS[1], name, string.format('%.7g', (tonumber(old[i]) or 0) * part + ARGV[i]))
end
redis.call('PEXPIRE', KEYS[1], ARGV[4])`

func queueCount(key string, c counts) func(redis.Pipeliner) {
	return func(pipe redis.Pipeliner) {
		ctx := context.Background()
		_ = pipe.Process(ctx, unrepeatable{redis.NewCmd(ctx, "eval", countScript, 1, key, // it only queues
			c.good, c.bad, c.unknown, countsLife.Milliseconds(), decay.HalfLife.Milliseconds())})
	}
}

// reputation returns good, bad and unknown for the keys of each subject.
func (e *engine) reputation(subjects ...[]string) [][3]float32 {
	ctx, all := context.Background(), make([][3]float32, len(subjects))
	values := make([][]*redis.SliceCmd, len(subjects))
	left := make([][]*redis.DurationCmd, len(subjects))
	if len(subjects) == 0 || !e.query(ctx, reputationKind, func(pipe redis.Pipeliner) {
		for i, keys := range subjects {
			for _, key := range keys {
				values[i], left[i] = append(values[i], pipe.HMGet(ctx, key, "good", "bad", "unknown")), append(left[i], pipe.PTTL(ctx, key))
			}
		}
	}) {
		return all
	}
	for i := range subjects {
		for j, v := range values[i] {
			part := decay.Left(countsLife - left[i][j].Val())
			for at, count := range v.Val()[:min(len(v.Val()), len(all[i]))] {
				text, _ := count.(string)
				n, _ := strconv.ParseFloat(text, 32)
				all[i][at] += float32(n * part)
			}
		}
	}
	return all
}

// putScript writes a register, or deletes it if the value is empty. It also keeps the set that
// lists the kind, and counts the kind's changes. The time of the first tells one count from the next after a loss.
//
// A fourth key is the journal of reports (enginejournal.go). Their writes begin with DEL, after which even a Redis that
// is full runs a script to its end: see Peer.ReportRoom.
const putScript = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local expiry = 0
if ARGV[1] == '' or KEYS[4] then
  redis.call('DEL', KEYS[1])
end
if ARGV[1] == '' then
  redis.call('ZREM', KEYS[2], ARGV[3])
else
  expiry = now + ARGV[2]
  redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
  redis.call('ZADD', KEYS[2], expiry, ARGV[3])
end
redis.call('ZREMRANGEBYSCORE', KEYS[2], '-inf', now)
local count = redis.call('HINCRBY', KEYS[3], ARGV[4], 1)
if count == 1 then
  redis.call('HSET', KEYS[3], 'born' .. ARGV[4], now)
end
if KEYS[4] then
  redis.call('ZREMRANGEBYSCORE', KEYS[4], count, '+inf')
  redis.call('ZREMRANGEBYSCORE', KEYS[4], '-inf', count - ARGV[5])
  redis.call('ZADD', KEYS[4], count, ARGV[3] .. string.format('%.0f %.0f %s.%s', count, expiry, time[1], time[2]))
end`

func (e *engine) queuePut(k registerKey, value []byte, life time.Duration) func(redis.Pipeliner) {
	value = slices.Clone(value) // the caller may reuse it before it is sent
	return func(pipe redis.Pipeliner) {
		l := e.layout()
		tag := l.tagOf(k)
		keys := []string{l.name(k), indexKey(tag, k.kind), changesKey + tag}
		if hasJournal(k.kind) {
			keys = append(keys, journalKey(tag, k.kind))
		}
		pipe.Eval(context.Background(), putScript, keys, value, max(life.Milliseconds(), 1), k.key[:], []byte{k.kind}, journal.Length)
	}
}

func (e *engine) put(k registerKey, value []byte, life time.Duration) {
	e.write(e.queuePut(k, value, life))
	e.watch.notify(k.kind)
}

func (e *engine) save(ctx context.Context, k registerKey, value []byte, life time.Duration) error {
	if err := e.do(ctx, e.queuePut(k, value, life)); err != nil {
		engineLost.Inc()
		return err
	}
	e.watch.notify(k.kind)
	return nil
}

func (e *engine) lookup(ctx context.Context, k registerKey) (value []byte, ok bool, err error) {
	var v *redis.StringCmd
	if err := e.do(ctx, func(pipe redis.Pipeliner) { v = pipe.Get(ctx, e.layout().name(k)) }); err != nil || v.Err() != nil {
		return nil, false, err
	}
	return []byte(v.Val()), true, nil
}

func (e *engine) get(k registerKey) (value []byte, ok bool) {
	var v *redis.StringCmd
	if !e.query(context.Background(), registerKind, func(pipe redis.Pipeliner) { v = pipe.Get(context.Background(), e.layout().name(k)) }) || v.Err() != nil {
		return nil, false
	}
	return []byte(v.Val()), true
}

func (e *engine) getEach(kinds []byte, keys [][16]byte) [][]byte {
	values, wanted := make([][]byte, len(keys)), make([]registerKey, len(keys))
	for i, key := range keys {
		wanted[i] = registerKey{kinds[i], key}
	}
	var stored func() []any
	if len(keys) == 0 || !e.query(context.Background(), registerKind, func(pipe redis.Pipeliner) { stored = e.layout().queueRegisters(pipe, wanted) }) {
		return values
	}
	for i, v := range stored() {
		if text, there := v.(string); there {
			values[i] = []byte(text)
		}
	}
	return values
}

// queueRegisters is queueGets for registers.
func (l layout) queueRegisters(pipe redis.Pipeliner, keys []registerKey) (values func() []any) {
	names := make([]string, len(keys))
	for i, k := range keys {
		names[i] = l.name(k)
	}
	return l.queueGets(pipe, names)
}

func (e *engine) left(k registerKey) time.Duration {
	var left *redis.DurationCmd
	if !e.query(context.Background(), registerKind, func(pipe redis.Pipeliner) { left = pipe.PTTL(context.Background(), e.layout().name(k)) }) {
		return 0
	}
	return max(left.Val(), 0)
}

const (
	// listPiece is the largest number of keys or registers that one request reads: 1000.
	listPiece = 1000
	// listTime bounds the counting of entries: 1 s. No session waits for it.
	listTime = time.Second
)

// entries counts the entries of each kind. ok is false if Redis does not answer, or has more than
// it can count within listTime.
func (e *engine) entries() (count map[kind]int, ok bool) {
	client := e.client.Load()
	if client == nil {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(context.Background(), listTime)
	defer cancel()
	var mu sync.Mutex
	count = map[kind]int{}
	err := forEachPrimary(ctx, *client, func(ctx context.Context, primary *redis.Client) error {
		keys := primary.Scan(ctx, 0, "sluice:?:*", listPiece).Iterator()
		for key := range keys.Vals(ctx) {
			if i := strings.IndexByte(kindLetters, key[len("sluice:")]); i > 0 {
				mu.Lock()
				count[kind(i)]++
				mu.Unlock()
			}
		}
		return keys.Err()
	})
	return count, err == nil
}

// A storedRegister is a register as Redis has it.
type storedRegister struct {
	key   [16]byte
	value []byte
	left  time.Duration
}

// all implements Peer.All. It is empty if Redis fails.
func (e *engine) all(kind byte) iter.Seq2[[16]byte, []byte] {
	return func(yield func([16]byte, []byte) bool) {
		all, _ := e.readAll(context.Background(), kind)
		for _, r := range all {
			if !yield(r.key, r.value) {
				return
			}
		}
	}
}

// readAll implements Peer.ReadAll.
func (e *engine) readAll(ctx context.Context, kind byte) ([]storedRegister, error) {
	r, err := e.readSince(ctx, kind, nil)
	if err != nil {
		return nil, err
	}
	return r.registers, nil
}

// A kindReading has the registers of a kind, as far as Redis has answered.
type kindReading struct {
	layout    layout
	registers []storedRegister
	revisions map[string][2]int64 // by the tag of each partition that was read: born and changes, see putScript
	evicted   map[[16]byte]bool   // their set lists them, which it does not after a removal
	isWhole   bool                // if not, registers are those that have changed, and may be empty
	next      journal.Position    // nil: the kind has no journal, or some partition was not read
}

var errShardDown = errors.New("a shard does not answer")

// readSince implements Peer.ReadSince.
func (e *engine) readSince(ctx context.Context, kind byte, since journal.Position) (r kindReading, err error) {
	if err = e.awaitWrites(ctx); err == nil && since != nil && e.downPartitions.Load() == 0 {
		changed, ok, failure := e.readJournals(ctx, kind, since)
		if err = failure; ok && err == nil {
			return changed, nil
		}
	}
	if down := e.downPartitions.Load(); err == nil || down != 0 && e.client.Load() != nil {
		r, failure := e.readPartitions(ctx, kind, down)
		err = cmp.Or(err, failure)
		if failure == nil {
			if down != 0 { // the router tells when that ends
				err = cmp.Or(err, asRedisError(errShardDown))
			}
			return r, err
		}
	}
	e.unread[kind].Store(true)
	return kindReading{isWhole: true}, err
}

// readPartitions reads the partitions that have no bit in skip. The long answers use a second connection, so that
// they do not delay sessions.
func (e *engine) readPartitions(ctx context.Context, kind byte, skip uint32) (kindReading, error) {
	r := kindReading{revisions: map[string][2]int64{}, evicted: map[[16]byte]bool{}, isWhole: true}
	var now *redis.TimeCmd
	var journals []*redis.Cmd
	var partitions []*redis.ZSliceCmd
	counts, field := map[string]*redis.SliceCmd{}, string([]byte{kind})
	if err := e.readAside(ctx, func(l layout, pipe redis.Pipeliner) {
		r.layout = l
		for i, tag := range l.tags() {
			if skip&(1<<i) != 0 {
				continue
			}
			if now == nil {
				now = l.queueTime(pipe, indexKey(tag, kind))
			}
			if hasJournal(kind) && skip == 0 {
				journals = append(journals, queueJournal(pipe, tag, kind, -1)) // before the set, so that no change is missed
			}
			partitions = append(partitions, pipe.ZRangeWithScores(ctx, indexKey(tag, kind), 0, -1))
			counts[tag] = pipe.HMGet(ctx, changesKey+tag, "born"+field, field) // after the set, so it counts each removal from that
		}
	}); err != nil {
		return r, err
	}
	for tag, c := range counts {
		r.revisions[tag] = parseRevision(c.Val(), now.Val())
	}
	for _, j := range journals {
		answer, _ := j.StringSlice() // without one, the next reading finds a gap
		mark, _, _ := followJournal(answer, journal.Mark{})
		r.next = append(r.next, mark)
	}
	var index []redis.Z
	for _, some := range partitions {
		index = append(index, some.Val()...)
	}
	index = slices.DeleteFunc(index, func(z redis.Z) bool { key, _ := z.Member.(string); return len(key) != 16 })
	err := e.readValues(ctx, &r, kind, index, now.Val())
	return r, err
}

// readValues adds registers to a reading. index has their keys, with their expiry as the score.
func (e *engine) readValues(ctx context.Context, r *kindReading, kind byte, index []redis.Z, now time.Time) error {
	for some := range slices.Chunk(index, listPiece) {
		keys := make([]registerKey, len(some))
		for i, z := range some {
			keys[i] = registerKey{kind, [16]byte([]byte(z.Member.(string)))}
		}
		var values func() []any
		if err := e.readAside(ctx, func(l layout, pipe redis.Pipeliner) { values = l.queueRegisters(pipe, keys) }); err != nil {
			return err
		}
		for i, v := range values() {
			left := max(time.UnixMilli(int64(some[i].Score)).Sub(now), 0)
			text, there := v.(string)
			if there || !r.isWhole {
				r.registers = append(r.registers, storedRegister{keys[i].key, []byte(text), left})
			}
			if !there && left > 0 {
				r.evicted[keys[i].key] = true
			}
		}
	}
	return nil
}

func parseRevision(fields []any, now time.Time) (r [2]int64) {
	for i, v := range fields[:min(len(fields), len(r))] {
		text, _ := v.(string)
		r[i], _ = strconv.ParseInt(text, 10, 64) // 0 if there is none
	}
	if r[1] == 0 {
		r[0] = now.UnixMilli()
	}
	return r
}

// readAside sends one pipeline outside the line of requests.
func (e *engine) readAside(ctx context.Context, queue func(layout, redis.Pipeliner)) error {
	client := e.client.Load()
	if client == nil {
		return asRedisError(errNotConnected)
	}
	limited, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	pipe := (*client).Pipeline()
	queue(layoutOf(*client), pipe)
	commands, err := pipe.Exec(limited)
	err = cmp.Or(connectionError(commands, err), firstRefusal(commands))
	if err != nil && ctx.Err() == nil && e.client.Load() == client {
		engineErrors.Inc()
		if limited.Err() != nil || isRefusal(err) && !hasCode(err, "CLUSTERDOWN") { // polls report the rest, and its end
			e.refusing.raiseError(err)
		}
	}
	return asRedisError(err)
}
