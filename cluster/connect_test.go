package cluster

import (
	"maps"
	"slices"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// A killed pod stays a member for a while. Those who dial it reach its successor, and must neither
// wait for the dead one nor lose their streams to the successor.
func TestSuccessorAtSameAddress(t *testing.T) {
	for _, name := range []string{"a dead pod", "z dead pod"} { // the order of names decides who dials first
		smtptest.Bubble(t, func(t *testing.T) {
			w := newWorld(t)
			pods := w.grow(3)
			time.Sleep(2 * secondDial)
			listStreams := func() map[*stream]bool {
				all := map[*stream]bool{}
				for _, p := range pods {
					for _, c := range p.nodes.others(nil) {
						if c.stream != nil && slices.ContainsFunc(pods, func(o *pod) bool { return o.name == c.Name }) {
							all[c.stream] = true
						}
					}
				}
				return all
			}
			before := listStreams()
			w.listDead(member{name: name, address: pods[1].at, streams: pods[1].at, card: pods[1].card()})
			w.add()
			within(t, "the start of a pod", took(w.ready), 0, 2*secondDialNew)
			time.Sleep(maxRedial)
			if after := listStreams(); len(before) != 6 || !maps.Equal(before, after) {
				t.Errorf("%d ends of streams before, and then %d, or other ones", len(before), len(after))
			}
		})
	}
}
