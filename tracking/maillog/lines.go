package maillog

import (
	"io"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"
)

const (
	// ringLines is the largest number of lines that wait for a slow reader: 4,096, or 4 MB, some
	// seconds of full load. Further ones are dropped and counted, so that the log never delays mail.
	ringLines = 4096
	// batchSize is the number of bytes collected for one write: 64 KiB, the size of a pipe's buffer.
	batchSize = 64 << 10
	// keepLine is the largest buffer that is used again: 16 KiB, more than a line of 100 recipients.
	keepLine = 16 << 10
	// gatherLines is the pause after a write, for each of its lines: 20 ms. Without it every line costs a system call.
	gatherLines = 20 * time.Millisecond
	// gatherMost is the longest pause: 100 ms, which nobody who follows the log notices.
	gatherMost = 100 * time.Millisecond
	// hurryLines is the number of waiting lines that end a pause: 256, so that a burst finds room.
	hurryLines = 256
)

var linesDropped = metrics.NewCounter("sluice_log_dropped_total")

// A Ring writes log lines in the background, and drops them if the reader is too slow.
type Ring struct {
	out   io.Writer
	queue chan *line
	ended chan struct{} // closed when everything is written
	hurry chan struct{} // ends a pause; closed when all pauses have to end

	mu     sync.RWMutex // guards closed, and keeps queue open while put uses it
	closed bool
}

// A line is a log line with its line end.
type line struct{ b []byte }

var linePool = sync.Pool{New: func() any { return new(line) }}

// NewRing returns a Ring that writes to out until Close.
func NewRing(out io.Writer) *Ring {
	r := &Ring{out: out, queue: make(chan *line, ringLines), ended: make(chan struct{}), hurry: make(chan struct{}, 1)}
	go r.write()
	return r
}

// getLine returns an empty line for put.
func getLine() *line {
	l := linePool.Get().(*line)
	l.b = l.b[:0]
	return l
}

func release(l *line) {
	if cap(l.b) <= keepLine {
		linePool.Put(l)
	}
}

// put queues l, or drops it if the ring is full. The caller must not use l afterwards.
func (r *Ring) put(l *line) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if !r.closed {
		select {
		case r.queue <- l:
			if len(r.queue) >= hurryLines {
				r.endPause()
			}
			return
		default:
		}
	}
	linesDropped.Inc()
	release(l)
}

func (r *Ring) endPause() {
	select {
	case r.hurry <- struct{}{}:
	default:
	}
}

// Write queues one line, for slog's handlers.
func (r *Ring) Write(p []byte) (int, error) {
	l := getLine()
	l.b = append(l.b, p...)
	r.put(l)
	return len(p), nil
}

func (r *Ring) write() {
	defer close(r.ended)
	batch := make([]byte, 0, batchSize)
	pause := time.NewTimer(0)
	defer pause.Stop()
	for l := range r.queue {
		batch = batch[:0]
		lines := 0
		for l != nil {
			batch = append(batch, l.b...)
			release(l)
			lines++
			l = nil
			if len(batch) < batchSize {
				select {
				case l = <-r.queue: // nil if it is closed
				default:
				}
			}
		}
		if _, err := r.out.Write(batch); err != nil {
			linesDropped.Add(lines)
		}
		if len(batch) >= batchSize {
			continue // more lines are waiting
		}
		pause.Reset(min(time.Duration(lines)*gatherLines, gatherMost))
		select {
		case <-pause.C:
		case <-r.hurry:
		}
	}
}

// Close writes the queued lines, and returns after wait at the latest.
func (r *Ring) Close(wait time.Duration) {
	r.mu.Lock()
	if !r.closed {
		r.closed = true
		close(r.queue)
		close(r.hurry)
	}
	r.mu.Unlock()
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-r.ended:
	case <-timer.C:
	}
}
