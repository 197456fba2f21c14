package lasthour

import (
	"encoding/json"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"sluice/mail/dedup"
	"sluice/stream"
)

const (
	// mostFollowed is how many waiting messages are followed until their next attempt: 65,536, in about 8 MB.
	// Further ones count as waiting for the whole hour.
	mostFollowed = 1 << 16
	// mostSeen is how many of the latest attempts other pods can ask about: 16,384, in 256 KiB.
	mostSeen = 1 << 14
)

// A wait is a message that was deferred.
type wait struct {
	Envelope uint32
	At       int64 // milliseconds since 1970
	Tenant   string
}

// A retry is an attempt that can end the wait of a message with its envelope, if that began until Latest.
type retry struct {
	Envelope uint32
	Latest   int64 // as wait.At
}

// A queue has the waiting messages of one pod.
type queue struct {
	waits map[uint32][]wait // by envelope, the oldest first
	size  int
	seen  [mostSeen]retry // by the envelope's last bits
}

func hashEnvelope(r *stream.Record, to *stream.RecordRecipient) uint32 {
	given := to.To
	if !r.Given.IsNull() {
		given = r.Given
	}
	return crc32.ChecksumIEEE([]byte(dedup.Sender(r.From).Local() + "@" + r.From.Domain() + " " + given.Local() + "@" + given.Domain()))
}

// add reports whether there was room.
func (q *queue) add(w wait) bool {
	if q.size == mostFollowed {
		return false
	}
	if q.waits == nil {
		q.waits = map[uint32][]wait{}
	}
	q.waits[w.Envelope] = append(q.waits[w.Envelope], w)
	q.size++
	return true
}

// end removes the messages that r can be an attempt of. If another one is among them, it counts again when it is deferred again.
func (q *queue) end(r retry) {
	for all := q.waits[r.Envelope]; len(all) > 0 && all[0].At <= r.Latest; {
		all, q.size = all[1:], q.size-1
		q.waits[r.Envelope] = all
		if len(all) == 0 {
			delete(q.waits, r.Envelope)
		}
	}
}

// note takes an attempt on this pod.
func (q *queue) note(envelope uint32, latest time.Time) {
	r := retry{envelope, latest.UnixMilli()}
	q.seen[envelope%mostSeen] = r
	q.end(r)
}

// AskForRetries returns the question for other pods, which may have got the next attempts. It is nil while no mail waits.
func (c *Counter) AskForRetries() []byte {
	c.mu.Lock()
	envelopes := slices.Collect(maps.Keys(c.queue.waits))
	c.mu.Unlock()
	if len(envelopes) == 0 {
		return nil
	}
	question, _ := json.Marshal(envelopes) // numbers
	return question
}

// ListRetries answers that question.
func (c *Counter) ListRetries(question []byte) []byte {
	var envelopes []uint32
	var found []retry
	_ = json.Unmarshal(question, &envelopes) // then there are none
	c.mu.Lock()
	for _, envelope := range envelopes {
		if r := c.queue.seen[envelope%mostSeen]; r.Envelope == envelope {
			found = append(found, r)
		}
	}
	c.mu.Unlock()
	answer, _ := json.Marshal(found) // numbers
	return answer
}

// NoteRetries takes an answer. It has only the last attempt for each envelope, which stands for all before it.
func (c *Counter) NoteRetries(answer []byte) {
	var found []retry
	_ = json.Unmarshal(answer, &found) // a silent pod gives none
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range found {
		c.queue.end(r)
	}
}
