package directory

import (
	"context"
	"encoding/json"
	"iter"
	"maps"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/shard"
)

// Outcomes are only in memory. A pod that lacks one refuses nobody for that tenant, and the directory is
// read again. So an unchanged directory causes no write, and mail waits for no other pod.

// Pods are this pod and the others. *cluster.Peer implements it.
type Pods interface {
	Members() []cluster.Member
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	Handle(kind byte, f func(ctx context.Context, body []byte) []byte)
}

// outcomesCall has a message. If that has no outcomes, the answer is a message with all that the pod knows.
const outcomesCall = numbering.DirectoryCall

// A message has outcomes by tenant.
type message struct {
	Version  int                `json:"version"`
	Outcomes map[string]Outcome `json:"outcomes"`
}

const messageVersion = 1

func encode(outcomes map[string]Outcome) []byte {
	b, _ := json.Marshal(message{messageVersion, outcomes}) // fails only for years after 9999
	return b
}

// place returns how many pods are before this one, the first of those that are ready, in the line for a tenant's directory.
func place(ready shard.Pods, tenant string) int { return ready.Rank(ready[0], tenant, shard.XXH3) }

func (f *Follower) answer(_ context.Context, body []byte) []byte {
	switch n, ok := f.merge(body); {
	case !ok:
		return nil
	case n > 0:
		return []byte{}
	}
	f.mu.RLock()
	all := maps.Clone(f.outcomes)
	f.mu.RUnlock()
	return encode(all)
}

// merge keeps the later outcome for each tenant in a message, and returns their number.
func (f *Follower) merge(body []byte) (n int, ok bool) {
	var m message
	if json.Unmarshal(body, &m) != nil || m.Version != messageVersion {
		return 0, false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for tenant, o := range m.Outcomes {
		if o.Time.After(f.outcomes[tenant].Time) {
			f.outcomes[tenant] = o
			delete(f.dueSince, tenant)
		}
	}
	return len(m.Outcomes), true
}

// fetchOutcomes asks all pods for what they know.
func (f *Follower) fetchOutcomes(ctx context.Context) {
	for _, answer := range f.Pods.Call(ctx, outcomesCall, encode(nil)) {
		f.merge(answer)
	}
}

func (f *Follower) hasUnsent() bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return len(f.unsent) > 0
}

// sendOutcomes tells the other pods of this one's readings. Those that do not answer are called once more.
func (f *Follower) sendOutcomes(ctx context.Context) {
	f.mu.Lock()
	unsent := f.unsent
	f.unsent = map[string]Outcome{}
	f.mu.Unlock()
	if len(unsent) == 0 {
		return
	}
	var silent []string
	body := encode(unsent)
	for pod, answer := range f.Pods.Call(ctx, outcomesCall, body) {
		if answer == nil {
			silent = append(silent, pod.Name)
		}
	}
	if len(silent) > 0 {
		for range f.Pods.Call(ctx, outcomesCall, body, silent...) {
		}
	}
}
