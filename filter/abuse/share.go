package abuse

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
)

// Each pod sends each other pod its own cells that have grown since that pod last confirmed some. A
// new pod gets all cells, also those of pods that have gone. Ages stand in for times, as clocks differ.
//
//	call:   version u8, cells
//	cell:   tenant u64, sender 16 bytes, origin u64, serial u64, age i64, span i64 (both ns), n u32, measure u8
//	answer: version u8; none for a call of an unknown version

const (
	countsVersion = 1
	cellSize      = 8 + 16 + 4*8 + 4 + 1
	// cellsPerCall bounds one call: 8,192 cells, 500 kB.
	cellsPerCall = 8192

	// shareEvery is how long a count waits for others before it is sent: 200 ms.
	shareEvery = 200 * time.Millisecond
	// silentWait is how long a pod is left alone that has not answered, as one of an older version
	// never does: 1 s.
	silentWait = time.Second
	// expireEvery is how often memory is freed: once a minute.
	expireEvery = time.Minute
)

// A follower is what is known of another pod. While busy is set, the rest belongs to updateFollower.
type follower struct {
	busy   atomic.Bool
	has    uint64 // version of the counts that it has confirmed
	filled bool   // it has got all cells once
	heard  bool   // it has answered the last call
	next   time.Time
}

// shareCounts keeps the other pods up to date until ctx ends. A slow pod delays no other.
func (g *Guard) shareCounts(ctx context.Context) {
	var calling sync.WaitGroup
	followers, expired := map[string]*follower{}, time.Now()
	for await(ctx, nil, shareEvery) {
		if !g.callFollowers(ctx, followers, &calling) {
			await(ctx, g.counted, expireEvery)
		}
		if time.Since(expired) >= expireEvery {
			g.expire()
			expired = time.Now()
		}
	}
	calling.Wait()
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWait)
	defer cancel()
	g.callFollowers(last, followers, &calling)
	calling.Wait()
}

// callFollowers starts a call to each pod that lacks something. It reports whether there are counts.
func (g *Guard) callFollowers(ctx context.Context, followers map[string]*follower, calling *sync.WaitGroup) bool {
	g.mu.Lock()
	version, empty := g.counts.version, g.counts.load == 0
	g.mu.Unlock()
	if empty {
		return false
	}
	members := g.Pods.Members()[1:]
	maps.DeleteFunc(followers, func(name string, _ *follower) bool {
		return !slices.ContainsFunc(members, func(m cluster.Member) bool { return m.Name == name })
	})
	for _, m := range members {
		f := followers[m.Name]
		if f == nil {
			f = new(follower)
			followers[m.Name] = f
		}
		if f.busy.Load() || f.filled && f.has == version || time.Now().Before(f.next) {
			continue
		}
		f.busy.Store(true)
		calling.Go(func() {
			defer f.busy.Store(false)
			f.heard = g.updateFollower(ctx, m.Name, f)
			if !f.heard && ctx.Err() == nil {
				f.next = time.Now().Add(silentWait)
			}
		})
	}
	return true
}

// updateFollower sends a pod what it lacks, and reports whether it has confirmed all.
func (g *Guard) updateFollower(ctx context.Context, name string, f *follower) bool {
	send := func(cells []byte) bool {
		for _, answer := range g.Pods.Call(ctx, numbering.CountsCall, append([]byte{countsVersion}, cells...), name) {
			return answer != nil
		}
		return false
	}
	if !f.heard && !send(nil) {
		return false
	}
	var cells []byte
	g.mu.Lock()
	version, now := g.counts.version, g.counts.now()
	for k, a := range g.counts.all {
		for i := range a.cells {
			if c := &a.cells[i]; !f.filled || c.changed > f.has {
				cells = appendCell(cells, k, c, now)
			}
		}
	}
	g.mu.Unlock()
	for some := range slices.Chunk(cells, cellsPerCall*cellSize) {
		if !send(some) {
			return false
		}
	}
	f.has, f.filled = version, true
	return true
}

// takeCounts answers another pod's call. The sum may suspend a sender whom neither pod would alone.
func (g *Guard) takeCounts(_ context.Context, body []byte) []byte {
	if len(body)%cellSize != 1 || body[0] != countsVersion {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	var grown []key
	now := g.counts.now()
	for b := range slices.Chunk(body[1:], cellSize) {
		if k, c, ok := parseCell(b, now); ok && g.counts.merge(k, c) && (c.measure == unknown || c.measure == refused) {
			grown = append(grown, k)
		}
	}
	for _, k := range grown { // only now, as the unknown recipients may come before the others
		if a := g.counts.find(k); a != nil && a.suspect != nil {
			g.judge(k, a.suspect)
		}
	}
	wake(g.counted)
	return []byte{countsVersion}
}

func appendCell(b []byte, k key, c *cell, now time.Duration) []byte {
	b = append(binary.BigEndian.AppendUint64(b, k.tenant), k.sender[:]...)
	for _, v := range [...]uint64{c.origin, c.serial, uint64(now - c.opened), uint64(c.span)} {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	return append(binary.BigEndian.AppendUint32(b, c.n), byte(c.measure))
}

// longestSpan is the longest time for which anything is counted: 10 years. Sums of times cannot overflow.
const longestSpan = 10 * 365 * 24 * time.Hour

// parseCell reads cellSize bytes. ok is false for a cell that has expired, or makes no sense here.
func parseCell(b []byte, now time.Duration) (k key, c cell, ok bool) {
	number := func(at int) uint64 { return binary.BigEndian.Uint64(b[at:]) }
	age := time.Duration(number(40))
	k = key{number(0), [16]byte(b[8:])}
	c = cell{
		origin: number(24), serial: number(32), opened: now - age, span: time.Duration(number(48)),
		n: binary.BigEndian.Uint32(b[56:]), measure: measure(b[60]),
	}
	return k, c, c.measure < measures && c.span > 0 && c.span <= longestSpan && age >= 0 && age < c.span+c.span/cellsPerSpan
}
