package daemon

import (
	"context"
	"iter"
	"strings"
	"testing"

	"sluice/cluster"
)

// mixedPods has members by name. Those whose name begins with "new" answer calls.
type mixedPods struct {
	names string
	calls int
}

func (p *mixedPods) Members() (all []cluster.Member) {
	for name := range strings.FieldsSeq("this " + p.names) {
		all = append(all, cluster.Member{Name: name})
	}
	return all
}

func (p *mixedPods) Call(_ context.Context, _ byte, _ []byte, to ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, name := range to {
			var answer []byte
			if p.calls++; strings.HasPrefix(name, "new") {
				answer = []byte{timelineFormat}
			}
			if !yield(cluster.Member{Name: name}, answer) {
				return
			}
		}
	}
}

func TestPodsWithoutTimelineAreRecognised(t *testing.T) {
	pods := new(mixedPods)
	writers := &timelinePods{pods: pods}
	for _, c := range []struct {
		names string
		older bool
		calls int
	}{{"", false, 0}, {"new1 old", true, 2}, {"new1 old", true, 1}, {"new1 new2", false, 1}, {"new1 new2", false, 0}} {
		pods.names, pods.calls = c.names, 0
		if older := writers.hasOlder(t.Context()); older != c.older || pods.calls != c.calls {
			t.Errorf("%+v: %t after %d calls", c, older, pods.calls)
		}
	}
}
