package daemon

import (
	"context"
	"iter"
	"sync"

	"sluice/cluster"
	"sluice/internal/cluster/numbering"
)

// timelineFormat is the answer to numbering.TimelineCall, which has no body.
const timelineFormat = 1

// timelinePods finds out whether all pods write the vault's timeline. Older ones do not answer the call.
type timelinePods struct {
	pods interface {
		Members() []cluster.Member
		Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	}

	mu      sync.Mutex      // guards writers
	writers map[string]bool // the members that have answered; a name is new at each start
}

func newTimelinePods(p *pod) *timelinePods {
	p.Handle(numbering.TimelineCall, func(context.Context, []byte) []byte { return []byte{timelineFormat} })
	return &timelinePods{pods: p}
}

// hasOlder implements vault.Options.HasOlderPods. The other process of an upgrade is a member, too.
func (t *timelinePods) hasOlder(ctx context.Context) (has bool) {
	var unknown []string
	writers := map[string]bool{}
	t.mu.Lock()
	for _, m := range t.pods.Members()[1:] {
		writers[m.Name] = t.writers[m.Name]
		if !writers[m.Name] {
			unknown = append(unknown, m.Name)
		}
	}
	t.mu.Unlock()
	if len(unknown) > 0 {
		for m, answer := range t.pods.Call(ctx, numbering.TimelineCall, nil, unknown...) {
			writers[m.Name] = len(answer) > 0 && answer[0] == timelineFormat
		}
	}
	for _, writes := range writers {
		has = has || !writes
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.writers = writers
	return has
}
