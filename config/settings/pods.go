package settings

import (
	"context"
	"encoding/binary"
	"iter"
	"maps"
	"slices"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/internal/pace"
)

// Pods connects a Book to the other pods. *cluster.Peer implements it.
type Pods interface {
	// Call calls the named pods, or all if none is named, and yields each with its answer or
	// nil.
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	// Handle registers f to answer the calls of a kind.
	Handle(kind byte, f func(ctx context.Context, body []byte) []byte)
	// Ready returns nil once this pod has found the others, or is alone.
	Ready() error
}

// Kinds of calls.
const (
	recordsCall = numbering.RecordsCall // a batch; the answer is empty
	digestsCall = numbering.DigestsCall // empty; answer: 1 octet (1: it has all records), a digest of each shard (8)
	shardsCall  = numbering.ShardsCall  // numbers of shards, 2 octets each; answer: the number of shards that it contains, 2 octets, and a batch
)

const (
	// tellTime is how long a change waits for the other pods: 1 s.
	tellTime = time.Second
	// lateTimeout is how long a pod that has not answered within tellTime is called again: 5 s.
	// After that it gets the change when it compares its records with ours.
	lateTimeout = 5 * time.Second
	// tellAgain is the pause before a pod that has not answered is called again: 50 ms.
	tellAgain = 50 * time.Millisecond
	// maxRounds is the largest number of rounds in progress: 4. With only one, a pod that does not
	// answer would delay all later changes.
	maxRounds = 4
	// compareEvery is how often a pod compares its records with the others': 30 s.
	compareEvery = 30 * time.Second
	// learnEvery is how often a pod that lacks records compares them: 1 s.
	learnEvery = time.Second
	// takeOverTime is how long a process waits for a store if the one that it replaces lacks records: 3 s.
	takeOverTime = 3 * time.Second
	// answerSize is about the longest answer with shards: 2 MiB, which arrives in time through a distant Redis, too.
	answerSize = 2 << 20
)

// A round has changes that are sent to the other pods in one call: those made during earlier
// rounds. With a call for each change, pods would get too many at once, and not answer.
type round struct {
	records batch
	told    chan struct{} // closed when the pods have them, or after tellTime
}

// tellPods sends records to all other pods. It returns when they have merged them, or after some
// seconds.
func (b *Book) tellPods(records batch) {
	if b.config.Pods == nil {
		return
	}
	b.mu.Lock()
	r, first := b.round, b.round == nil
	if first {
		r = &round{told: make(chan struct{})}
		b.round = r
	}
	r.records = append(r.records, records...)
	b.mu.Unlock()
	if !first {
		<-r.told
		return
	}
	b.rounds <- struct{}{}
	b.mu.Lock()
	b.round = nil // later changes go into the next one
	b.mu.Unlock()
	late := b.tell(pace.Limit(tellTime), r.records)
	<-b.rounds
	close(r.told)
	if len(late) > 0 {
		b.saving.start(func() { b.tell(lateTimeout, r.records, late...) })
	}
}

// tell sends records to the named pods, or to all others. It returns the pods that have not
// answered in time.
func (b *Book) tell(limit time.Duration, records batch, pods ...string) (late []string) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	for {
		late = nil
		for pod, answer := range b.config.Pods.Call(ctx, recordsCall, records, pods...) {
			if answer == nil {
				late = append(late, pod.Name)
			}
		}
		if len(late) == 0 || !pace.Sleep(ctx, pace.Jitter(tellAgain)) {
			return late
		}
		pods = late
	}
}

func (b *Book) answerPods() {
	b.config.Pods.Handle(recordsCall, func(_ context.Context, body []byte) []byte {
		if batch(body).check() != nil {
			return nil
		}
		b.takeFromPod(body, b.takeWhole)
		return []byte{}
	})
	b.config.Pods.Handle(digestsCall, func(context.Context, []byte) []byte {
		answer := make([]byte, 1, 1+8*shardCount)
		if !b.Incomplete() {
			answer[0] = 1
		}
		for _, digest := range b.memory.digests() {
			answer = binary.BigEndian.AppendUint64(answer, digest)
		}
		return answer
	})
	b.config.Pods.Handle(shardsCall, func(_ context.Context, body []byte) []byte {
		answer := make([]byte, 2)
		for n := uint16(1); len(body) >= 2 && len(answer) < answerSize; n++ {
			answer = append(answer, b.memory.encode(int(binary.BigEndian.Uint16(body)%shardCount))...)
			binary.BigEndian.PutUint16(answer, n)
			body = body[2:]
		}
		return answer
	})
}

// followPods compares records with the other pods until ctx ends.
func (b *Book) followPods(ctx context.Context) {
	for {
		var rejoined <-chan struct{} // closed if changes may have been missed
		if pods, ok := b.config.Pods.(interface{ Rejoined() <-chan struct{} }); ok {
			rejoined = pods.Rejoined()
		}
		learned := b.config.Pods.Ready() == nil && b.compare(ctx)
		if learned || len(b.journals) == 0 && b.waited() {
			b.complete()
		}
		pause := compareEvery
		switch {
		case !b.waited() && !b.askedPods.Load():
			pause = tellAgain
		case b.Incomplete(), !b.waited() && !(learned && b.heardPods.Load()): // a rollout may soon stop a pod that is late
			pause = learnEvery
		}
		select {
		case <-time.After(pace.Jitter(pause)):
		case <-rejoined:
		case <-ctx.Done():
			return
		}
	}
}

// compare fetches records that only other pods have. It reports whether this pod now has all:
// because one pod had them all, or, without stores, because all pods have answered.
func (b *Book) compare(ctx context.Context) (complete bool) {
	answered, heard, taken := true, true, false
	for pod, answer := range b.config.Pods.Call(ctx, digestsCall, nil) {
		if len(answer) != 1+8*shardCount || !b.takeShards(ctx, pod.Name, answer[1:]) {
			answered, heard = false, pod.Name == cluster.Unknown // that one comes alone
			if pod.Name == cluster.Unknown && !slices.Contains(slices.Collect(maps.Values(b.Works())), true) {
				b.cutOff.Store(true)
			}
			continue
		}
		complete, taken = complete || answer[0] == 1, true
	}
	b.heardPods.CompareAndSwap(false, heard)
	b.askedPods.Store(true)
	if b.config.TakesOver && taken && !complete && len(b.journals) > 0 && time.Since(b.started) >= takeOverTime {
		b.tookOver.Store(true)
	}
	return complete || answered && len(b.journals) == 0 && ctx.Err() == nil
}

// takeShards fetches the shards of a pod whose digests differ from ours, and reports whether the
// pod has sent all of them.
func (b *Book) takeShards(ctx context.Context, pod string, digests []byte) bool {
	var wanted []byte
	for i, own := range b.memory.digests() {
		if binary.BigEndian.Uint64(digests[8*i:]) != own {
			wanted = binary.BigEndian.AppendUint16(wanted, uint16(i))
		}
	}
	for len(wanted) > 0 {
		var answer []byte
		for _, answer = range b.config.Pods.Call(ctx, shardsCall, wanted, pod) {
		}
		if len(answer) < 2 {
			return false
		}
		n := 2 * int(binary.BigEndian.Uint16(answer))
		if records := batch(answer[2:]); n == 0 || n > len(wanted) || records.check() != nil {
			return false
		} else {
			b.takeFromPod(records, b.take)
		}
		wanted = wanted[n:]
	}
	return true
}
