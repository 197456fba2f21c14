package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"syscall"
	"time"

	"sluice/internal/cluster/pace"
)

const (
	// backoffFirst and backoffMost bound the wait before a retry. They are short so that a
	// restarted proxy gets the full load at once.
	backoffFirst = 10 * time.Millisecond
	backoffMost  = 500 * time.Millisecond
)

// A generator delivers mail over several connections at once, and records the replies in a
// book.
type generator struct {
	dialer        dialer
	addresses     func() []string // where to connect, in turn; nil: the dialer's address
	how           func(mail) manner
	workers       int
	perConnection int  // messages before QUIT
	retry         bool // retry until the reply is 2xx or 5xx, like a queue
	book          *ledgerBook

	tally tally
}

// A tally has the totals of a generator.
type tally struct {
	mu          sync.Mutex      // guards the rest
	Messages    int             `json:"messages"` // accepted or finally refused
	Attempts    int             `json:"attempts"`
	Connections int             `json:"connections"`
	NoConnect   int             `json:"connections_refused"` // ECONNREFUSED, or closed before the greeting
	Codes       map[int]int     `json:"codes"`               // number of final replies by code; 0: the connection failed
	Resumed     int             `json:"tls_resumed"`
	Octets      int64           `json:"octets"`
	latencies   []time.Duration // from MAIL to the final reply, of accepted messages
	waits       []time.Duration // the same from the time when the message was due
	last        string          // text of the last 5xx
}

// A posted mail is a message with the time when it was due.
type posted struct {
	mail
	due time.Time
}

// run delivers all mail from queue. It returns when queue is closed and empty, or when ctx
// ends; then some messages may have no final reply.
func (g *generator) run(ctx context.Context, queue <-chan posted) {
	g.tally.Codes = map[int]int{}
	var workers sync.WaitGroup
	for i := range g.workers {
		workers.Go(func() {
			w := &worker{generator: g, random: rand.New(rand.NewPCG(uint64(i), 1))}
			defer w.leave()
			for m := range queue {
				w.deliver(ctx, m)
			}
		})
	}
	workers.Wait()
}

// A worker delivers messages one after the other, over at most one connection at a time.
type worker struct {
	*generator
	random *rand.Rand
	client *client
	used   int    // messages on this connection
	pod    string // its address
	turn   int    // connections so far, for the choice of an address
}

// deliver delivers a message. With retry, it goes on until each recipient has a final reply.
func (w *worker) deliver(ctx context.Context, m posted) {
	pending := m.Recipients
	for try := 0; ctx.Err() == nil; try++ {
		if try > 0 && !w.pause(ctx, try) {
			return
		}
		a, o := w.attempt(ctx, m, pending)
		pending = settle(pending, &a)
		w.count(&a, o, m, len(pending) == 0)
		if w.book != nil {
			w.book.attempt(a)
		}
		if len(pending) == 0 || !w.retry {
			return
		}
	}
}

// pause waits before a retry. It returns false if ctx ended.
func (w *worker) pause(ctx context.Context, try int) bool {
	wait := min(backoffMost, backoffFirst<<min(try-1, 10))
	wait = wait/2 + time.Duration(w.random.Int64N(int64(wait)))
	return pace.Sleep(ctx, wait)
}

// settle returns the recipients for whom a retry is needed after a.
func settle(pending []string, a *attempt) (rest []string) {
	if a.Code/100 == 5 && a.Stage != stageRcpt {
		return nil
	}
	taken := map[string]bool{}
	if a.accepted() {
		for _, to := range a.Accepted {
			taken[to] = true
		}
	}
	for _, to := range pending {
		if !taken[to] && a.Refused[to]/100 != 5 {
			rest = append(rest, to)
		}
	}
	return rest
}

// attempt makes one delivery attempt, over the open connection or a new one.
func (w *worker) attempt(ctx context.Context, m posted, to []string) (attempt, outcome) {
	a := attempt{ID: m.ID, Start: time.Now()}
	if w.client == nil {
		if err := w.connect(ctx); err != nil {
			a.End = time.Now()
			if e, ok := errors.AsType[*stageError](err); ok {
				a.Stage, a.Code, a.Text = e.stage, e.code, e.text
			}
			w.countFailedConnect(err)
			return a, outcome{}
		}
	}
	conn := w.client.conn
	defer context.AfterFunc(interruption, func() { conn.Close() })() // the server of "load" is not ours to kill
	o := w.client.send(envelope{m.from, to}, m.content, m.data, w.how(m.mail))
	a.Stage, a.Code, a.Text, a.Start, a.End = o.stage, o.code, o.text, o.start, o.end
	a.Accepted, a.Refused, a.Pod = o.accepted(to), o.refused(to), w.pod
	w.used++
	switch {
	case o.err != nil || o.code == 421:
		w.client.conn.Close()
		w.client = nil
	case w.used >= w.perConnection:
		w.leave()
	}
	return a, o
}

func (w *worker) connect(ctx context.Context) error {
	d := w.dialer
	if w.addresses != nil {
		list := w.addresses()
		d.address = list[w.turn%len(list)]
		w.turn++
	}
	c, err := d.dial(ctx)
	if err != nil {
		return err
	}
	w.client, w.used, w.pod = c, 0, d.address
	w.tally.mu.Lock()
	defer w.tally.mu.Unlock()
	w.tally.Connections++
	if c.resumed {
		w.tally.Resumed++
	}
	return nil
}

// leave closes the worker's connection after QUIT.
func (w *worker) leave() {
	if w.client != nil {
		w.client.quit()
		w.client = nil
	}
}

func (w *worker) countFailedConnect(err error) {
	e, ok := errors.AsType[*stageError](err)
	if !ok || e.code != 0 {
		return
	}
	refused := errors.Is(err, syscall.ECONNREFUSED)
	if e.stage == stageGreeting { // accepted by the kernel, but not by the proxy
		refused = true
	}
	if refused {
		w.tally.mu.Lock()
		defer w.tally.mu.Unlock()
		w.tally.NoConnect++
	}
}

// count adds one attempt to the tally.
func (w *worker) count(a *attempt, o outcome, m posted, settled bool) {
	t := &w.tally
	t.mu.Lock()
	defer t.mu.Unlock()
	t.Attempts++
	t.Codes[a.Code]++
	if a.Code/100 == 5 {
		t.last = a.Text
	}
	if settled {
		t.Messages++
	}
	if o.ok() {
		t.Octets += m.Length
		t.latencies = append(t.latencies, o.end.Sub(o.start))
		t.waits = append(t.waits, o.end.Sub(m.due))
	}
}
