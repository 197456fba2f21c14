package origin

import (
	"context"
	"encoding/json"
	"iter"
	"slices"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/internal/pace"
)

const (
	// oneCall asks a pod about a message that it has judged. After callFormat it has the message's id, and its answer
	// an Origin, or nothing if the pod has none.
	oneCall = numbering.OriginCall
	// manyCall and its answer have a batch after callFormat.
	manyCall = numbering.OriginsCall
	// callFormat is the first octet of each call and answer.
	callFormat = 1
	// callWait is how long a person waits for other pods: 1 s.
	callWait = time.Second
	// handedAtOnce is the number of origins in one call: 5,000, in 3 to 6 MB.
	handedAtOnce = 5000
)

// Pods reaches the other pods. *cluster.Peer implements it.
type Pods interface {
	Handle(kind byte, f func(ctx context.Context, body []byte) []byte)
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
}

type batch struct {
	Lacking []string `json:"lacking,omitempty"` // ids of which the sender has no sketch
	Handed  []Origin `json:"handed,omitempty"`  // older than all that the receiver has, the oldest first
	Wanted  []string `json:"wanted,omitempty"`  // ids whose origins the sender asks for
	Found   []Origin `json:"found,omitempty"`   // those of them of which the receiver has a sketch
}

func encode(v any) []byte {
	text, _ := json.Marshal(v) // plain values
	return append([]byte{callFormat}, text...)
}

func decode(b []byte, v any) bool {
	return len(b) > 0 && b[0] == callFormat && json.Unmarshal(b[1:], v) == nil
}

func (m *Memory) answerOne(_ context.Context, body []byte) []byte {
	if len(body) > 0 && body[0] == callFormat {
		if o, ok := m.get(string(body[1:])); ok {
			return encode(o)
		}
	}
	return []byte{callFormat}
}

func (m *Memory) askPods(ctx context.Context, id string) (Origin, error) {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(callWait))
	defer cancel()
	err := ErrForgotten
	for _, answer := range m.pods.Call(ctx, oneCall, append([]byte{callFormat}, id...)) {
		if o := (Origin{ID: id}); decode(answer, &o) {
			return o, nil
		} else if len(answer) == 0 {
			err = ErrSilent
		}
	}
	return Origin{}, err
}

func (m *Memory) answerMany(_ context.Context, body []byte) []byte {
	var b batch
	if !decode(body, &b) {
		return nil
	}
	if len(b.Handed) > 0 {
		m.inherit(b.Handed)
	}
	return encode(batch{Lacking: m.listLacking(b.Lacking), Found: m.listSketched(b.Wanted)})
}

// askForMany returns the origins with a sketch that other pods have of the first handedAtOnce of ids.
func (m *Memory) askForMany(ctx context.Context, ids []string) (found []Origin) {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(callWait))
	defer cancel()
	for _, answer := range m.pods.Call(ctx, manyCall, encode(batch{Wanted: ids[:min(len(ids), handedAtOnce)]})) {
		if b := (batch{}); decode(answer, &b) {
			found = append(found, b.Found...)
		}
	}
	return found
}

// askWhichLack returns those of ids that all other pods say they lack.
func (m *Memory) askWhichLack(ctx context.Context, ids []string) []string {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(callWait))
	defer cancel()
	for _, answer := range m.pods.Call(ctx, manyCall, encode(batch{Lacking: ids})) {
		var b batch
		if !decode(answer, &b) {
			return nil
		}
		ids = slices.DeleteFunc(ids, func(id string) bool { return !slices.Contains(b.Lacking, id) })
	}
	return ids
}

// inherit puts origins before those of this process, so that they are forgotten first.
func (m *Memory) inherit(older []Origin) {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := append(older, m.listLocked()...)
	for i := range all {
		m.enter(&all[i], all[i].Sketch, all[i].Whole)
	}
}

// HandOver gives all origins to the pod with this name, the newest first, and reports whether it has them.
func (m *Memory) HandOver(ctx context.Context, to string) bool {
	m.mu.Lock()
	all := m.listLocked()
	m.mu.Unlock()
	for end := len(all); end > 0; end -= handedAtOnce {
		for _, answer := range m.pods.Call(ctx, manyCall, encode(batch{Handed: all[max(0, end-handedAtOnce):end]}), to) {
			if answer == nil {
				return false
			}
		}
	}
	return true
}
