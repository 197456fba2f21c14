// Package origin remembers the sender and the fingerprint of recent messages, so that they can be reported by their id,
// and their copies be found.
//
// Each pod has those of the messages that it has judged, and asks the others for theirs. At a live upgrade they pass to
// the new process. They reach a store only if the operator has set reports.keep.
package origin

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"sluice/fingerprint"
)

const (
	// mostOrigins is the number of messages whose sender a pod remembers: 50,000, in some 12 MiB. Older
	// ones need a receipt.
	mostOrigins = 50_000
	// mostSketches is the number of those whose sketch it keeps as well: 20,000, in 7 to 14 MiB. Older
	// ones can be reported only as files.
	mostSketches = 20_000
)

// An Origin is what a report needs to know of a message. Calls and stores have it as JSON.
type Origin struct {
	ID     string         `json:"id,omitempty"`
	Name   string         `json:"name,omitempty"` // this and Other as from sender.Sender.Answerable
	Other  string         `json:"other,omitempty"`
	Author string         `json:"author,omitempty"` // as sender.Sender.Writer
	Text   fingerprint.ID `json:"text"`             // of its sketch
	Sketch []byte         `json:"sketch,omitempty"` // in binary form; nil: no longer kept
	// Whole is the sketch with the template and the common passages that Sketch leaves out; empty: there are none. What is
	// left out changes as it is learned, and can be the very text of a wave.
	Whole []byte `json:"whole,omitempty"`
}

// A Memory has the origins of the messages that this pod judged last, and finds those of others.
type Memory struct {
	pods    Pods
	archive *Archive // nil: nothing is stored
	began   time.Time

	mu       sync.Mutex                         // guards the rest
	known    *simplelru.LRU[string, keptOrigin] // by the message's id
	sketches [][]byte                           // a ring, which grows to mostSketches; each has Sketch, and then Whole
	added    uint64
	unstored []string // ids
}

// A keptOrigin is an origin whose sketch is in the ring, until that has turned once.
type keptOrigin struct {
	name, other, author string
	text                fingerprint.ID
	serial              uint64
	length              int // of Sketch
}

// New returns an empty Memory, which answers other pods. archive may be nil.
func New(pods Pods, archive *Archive) *Memory {
	m := &Memory{pods: pods, began: time.Now()}
	if archive != nil && archive.Keep > 0 {
		m.archive = archive
	}
	m.known, _ = simplelru.NewLRU[string, keptOrigin](mostOrigins, nil) // the size is positive
	pods.Handle(oneCall, m.answerOne)
	pods.Handle(manyCall, m.answerMany)
	pods.Handle(copiesCall, m.answerCopies)
	return m
}

// Add remembers a message, with Text and Sketch from the part of its sketch that a report has. It does not wait.
func (m *Memory) Add(o Origin, reported, whole *fingerprint.Sketch) {
	var space [2][fingerprint.MostSketch]byte
	o.Text = reported.ID()
	part, _ := reported.AppendBinary(space[0][:0]) // never fails
	all, _ := whole.AppendBinary(space[1][:0])
	if bytes.Equal(all, part) {
		all = nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.enter(&o, part, all)
	if m.archive != nil {
		m.queue(o.ID)
	}
}

// enter adds an origin with copies of these sketches.
func (m *Memory) enter(o *Origin, sketch, whole []byte) {
	if len(m.sketches) < mostSketches {
		m.sketches = append(m.sketches, make([]byte, 0, fingerprint.MostSketch))
	}
	place := &m.sketches[m.added%mostSketches]
	*place = append(append((*place)[:0], sketch...), whole...)
	m.known.Add(o.ID, keptOrigin{o.Name, o.Other, o.Author, o.Text, m.added, len(sketch)})
	m.added++
}

func (m *Memory) get(id string) (Origin, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.getLocked(id)
}

func (m *Memory) getLocked(id string) (Origin, bool) {
	kept, ok := m.known.Peek(id)
	o := Origin{ID: id, Name: kept.name, Other: kept.other, Author: kept.author, Text: kept.text}
	if ok && m.added-kept.serial <= mostSketches {
		both := bytes.Clone(m.sketches[kept.serial%mostSketches])
		o.Sketch, o.Whole = both[:kept.length], both[kept.length:]
	}
	return o, ok
}

// listLocked returns all origins, the oldest first.
func (m *Memory) listLocked() []Origin {
	all := make([]Origin, m.known.Len())
	for i, id := range m.known.Keys() {
		all[i], _ = m.getLocked(id)
	}
	return all
}

// Errors of Find.
var (
	ErrForgotten = errors.New("no pod remembers the message")
	ErrSilent    = errors.New("a pod that may remember the message does not answer")
)

// Find returns the origin of a message that any pod has judged. The error is ErrForgotten, or ErrSilent, which stands
// for a store too.
func (m *Memory) Find(ctx context.Context, id string) (o Origin, err error) {
	o, ok := m.get(id)
	if !ok {
		o, err = m.askPods(ctx, id)
	}
	if len(o.Sketch) > 0 || m.archive == nil {
		return o, err
	}
	stored, failed := m.archive.find(ctx, id)
	if failed == nil || err == ErrForgotten {
		return stored, failed
	}
	return o, err
}

// ListForgotten returns those of some messages of which Find is sure to have no sketch. It reads no object.
func (m *Memory) ListForgotten(ctx context.Context, ids []string) []string {
	ids = m.listLacking(ids)
	if len(ids) > 0 {
		ids = m.askWhichLack(ctx, ids)
	}
	if m.archive != nil {
		ids = m.archive.listLacking(ctx, ids)
	}
	return ids
}

func (m *Memory) listLacking(ids []string) (lacking []string) {
	for _, id := range ids {
		if o, _ := m.get(id); len(o.Sketch) == 0 {
			lacking = append(lacking, id)
		}
	}
	return lacking
}
