package reports

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"sluice/filter/sites"
	"sluice/fingerprint"
	"sluice/internal/cluster/numbering"
	"sluice/internal/filter/sender"
	"sluice/stream"
)

const (
	// originCall asks a pod about a message that it has judged.
	originCall = numbering.OriginCall
	// originFormat is the first octet of the call and of its answer. The call goes on with the
	// message's id, and the answer with an origin as JSON, or with nothing if the pod has none.
	originFormat = 1
	// mostOrigins is the number of messages whose sender a pod remembers: 50,000, in some 10 MiB. Older
	// ones need a receipt.
	mostOrigins = 50_000
	// mostSketches is the number of those whose sketch it keeps as well: 20,000, in 7 MiB at most. Older
	// ones can be reported only as files.
	mostSketches = 20_000
	// originWait is how long a report waits for other pods: 1 s. Older versions never answer.
	originWait = time.Second
)

// An origin is what a report needs to know of a message.
type origin struct {
	Name   string         `json:"name,omitempty"` // as in sender.Sender
	Other  string         `json:"other,omitempty"`
	Text   fingerprint.ID `json:"text"`             // of its sketch
	Sketch []byte         `json:"sketch,omitempty"` // in binary form; nil: no longer kept
}

// fill makes r a report on the message with this id and origin.
func (o *origin) fill(r *Report, id string) {
	r.ID, r.Domain, r.relayed, r.traced = id, cmp.Or(o.Name, o.Other), o.Name == "", true
}

// origins are those of the messages that this pod judged last.
type origins struct {
	mu       sync.Mutex
	known    *simplelru.LRU[string, keptOrigin] // by the message's id
	sketches [][]byte                           // a ring, which grows to mostSketches
	added    uint64
}

// A keptOrigin is an origin whose sketch is in the ring, until that has turned once.
type keptOrigin struct {
	name, other string
	text        fingerprint.ID
	serial      uint64
}

func (o *origins) add(id string, from sender.Sender, s *fingerprint.Sketch) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.known == nil {
		o.known, _ = simplelru.NewLRU[string, keptOrigin](mostOrigins, nil) // the size is positive
	}
	if len(o.sketches) < mostSketches {
		o.sketches = append(o.sketches, make([]byte, 0, fingerprint.MostSketch))
	}
	place := &o.sketches[o.added%mostSketches]
	*place, _ = s.AppendBinary((*place)[:0]) // never fails
	o.known.Add(id, keptOrigin{from.Name, from.Other, s.ID(), o.added})
	o.added++
}

func (o *origins) get(id string) (from origin, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.known == nil {
		return from, false
	}
	kept, ok := o.known.Get(id)
	from = origin{Name: kept.name, Other: kept.other, Text: kept.text}
	if ok && o.added-kept.serial <= mostSketches {
		from.Sketch = bytes.Clone(o.sketches[kept.serial%mostSketches])
	}
	return from, ok
}

// answer answers an originCall.
func (o *origins) answer(_ context.Context, body []byte) []byte {
	answer := []byte{originFormat}
	if len(body) == 0 || body[0] != originFormat {
		return answer
	}
	if from, ok := o.get(string(body[1:])); ok {
		text, _ := json.Marshal(from) // plain values
		answer = append(answer, text...)
	}
	return answer
}

// Errors of Recall.
var (
	ErrForgotten = errors.New("no pod remembers the message")
	ErrSilent    = errors.New("a pod that may remember the message does not answer")
)

// findOrigin returns the origin of a message that this pod or another has judged. The error is
// ErrForgotten or ErrSilent.
func (d *Desk) findOrigin(ctx context.Context, id string) (origin, error) {
	if from, ok := d.origins.get(id); ok {
		return from, nil
	}
	ctx, cancel := context.WithTimeout(ctx, originWait)
	defer cancel()
	err := ErrForgotten
	for _, answer := range d.pods.Call(ctx, originCall, append([]byte{originFormat}, id...)) {
		var from origin
		if len(answer) == 0 {
			err = ErrSilent
		} else if answer[0] == originFormat && json.Unmarshal(answer[1:], &from) == nil {
			return from, nil
		}
	}
	return origin{}, err
}

// Recall adds to a report the sketch and the sender of the message with an id, from the pod that judged
// it. The error is ErrForgotten or ErrSilent. The caller must know that the reporter may see the message.
func (d *Desk) Recall(ctx context.Context, r *Report, id string) error {
	o, err := d.findOrigin(ctx, id)
	if err != nil {
		return err
	}
	if r.Sketch, err = fingerprint.ParseSketch(o.Sketch); err != nil {
		return ErrForgotten // or made by another version
	}
	o.fill(r, id)
	return nil
}

// Trace adds to a report who sent its message, and reports whether that is known. r.Sketch must be
// the message's. It trusts only the pod that delivered the message, or a receipt: whoever reports can
// write any other field. shared has the domains that many people share, and may be nil.
func (d *Desk) Trace(ctx context.Context, r *Report, message []byte, shared *sites.List) (traced bool) {
	r.message = &message
	header := message[:min(len(message), mostHeader)]
	var from [][]byte
	for _, value := range stream.HeaderValues(header, "From") {
		from = append(from, []byte(value))
	}
	if author := sender.Identify(sender.Facts{From: from}).Author; author != "" {
		r.author = sender.NameOf(author, shared)
	}
	f := readForwarded(header)
	if f.id == "" {
		return false
	}
	if receipt, err := d.receipts.open(f.id, f.receipt); err == nil {
		r.ID, r.Domain, r.relayed, r.traced = f.id, receipt.Domain, receipt.Domain != r.author, true
	} else if o, err := d.findOrigin(ctx, f.id); err == nil && o.Text == r.Sketch.ID() { // an id can be copied into another text
		o.fill(r, f.id)
	}
	return r.traced
}
