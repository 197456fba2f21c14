package flow

import (
	"context"
	"encoding/json"
	"iter"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
)

// Pods is what a Watch needs of a *cluster.Peer.
type Pods interface {
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	Labels(subjects ...[]byte) (values []byte, ages []time.Duration)
	RenewLabel(subject []byte, value byte)
	RemoveLabel(subject []byte)
	Changed(kind byte) <-chan struct{}
	ReadAll(ctx context.Context, kind byte, f func(key [16]byte, value []byte, left time.Duration)) error
	Put(kind byte, key [16]byte, value []byte, life time.Duration)
}

// A question is about one place. Its answer is the time of the last delivery, or with Streaks an answer.
type question struct {
	place
	Streaks bool `json:",omitempty"`
}

type answer struct {
	Delivered time.Time
	Streaks   []*streak `json:",omitempty"`
}

// Answer tells another pod what has become of the mail of some places.
func (w *Watch) Answer(call []byte) []byte {
	var asked []question
	if json.Unmarshal(call, &asked) != nil {
		return nil
	}
	answers := make([]any, len(asked))
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, q := range asked {
		var a answer
		if h := w.places[q.place]; h != nil {
			a = answer{h.delivered, h.streaks}
			for _, s := range h.streaks {
				s.Keys = h.listFailed(s.symptom)
			}
		}
		answers[i] = a.Delivered
		if q.Streaks {
			answers[i] = a
		}
	}
	body, _ := json.Marshal(answers) // times of this century, or zero
	return body
}

// askPods notes the other pods' deliveries to some places, and returns their streaks there.
func (w *Watch) askPods(ctx context.Context, places []place) map[place][]*streak {
	if len(places) == 0 {
		return nil
	}
	asked, theirs := []question{}, map[place][]*streak{}
	for _, at := range places {
		asked = append(asked, question{at, true})
	}
	call, _ := json.Marshal(asked) // only texts
	for _, body := range w.Pods.Call(ctx, numbering.FlowCall, call) {
		var answers []json.RawMessage
		if json.Unmarshal(body, &answers) != nil || len(answers) != len(asked) {
			continue
		}
		w.mu.Lock()
		for i, at := range places {
			var a answer
			if json.Unmarshal(answers[i], &a) == nil {
				w.findHistory(at).noteDelivered(a.Delivered)
				theirs[at] = append(theirs[at], a.Streaks...)
			}
		}
		w.mu.Unlock()
	}
	return theirs
}

// joinPods returns a streak together with those of other pods, if no mail has been delivered since they began. In an
// outage it also learns their failed mailboxes, so that any pod can see the repair.
func (h *history) joinPods(s *streak, theirs []*streak) streak {
	all := *s
	for _, other := range theirs {
		isUnbroken := other.Since.After(h.delivered) && s.Since.After(h.delivered)
		if other.symptom != s.symptom || !isUnbroken && !(s.isHeld && s.IsOutage) {
			continue
		}
		if isUnbroken {
			all = all.join(*other)
		}
		for _, key := range other.Keys {
			h.setMark(key, mark{s.symptom, other.Last, isUnbroken && s.Blame != blamesOther})
		}
	}
	return all
}
