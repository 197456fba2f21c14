package quarantine

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/config/settings"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/tracking"
	"sluice/tracking/remedy"
)

// A world is an installation without sockets: what was held, what people said, and the mailboxes
// that take digests. It is the Site of all its Desks.
type world struct {
	t   *testing.T
	now func() time.Time

	book *settings.Book

	mu      sync.Mutex // guards the rest
	ring    *tracking.Ring
	log     *tracking.Log
	attempt int
	notes   map[[16]byte][]byte // registers that all pods have
	silent  atomic.Bool         // a pod does not answer
	began   time.Time           // since when there are notes
	pods    []string            // names of those that live
	sent    []sentMail
	reply   func(to string) wire.Reply // nil: all mail is taken
	slow    time.Duration              // how long a server takes to answer

	early    bool
	plan     func(mailbox string) Plan
	listing  map[string]policy.Listing // by sender
	signOuts signOuts
}

type sentMail struct {
	pod, to, text string
	time          time.Time
}

func newWorld(t *testing.T, now func() time.Time) *world {
	w := &world{
		t: t, now: now, book: settings.Open(settings.Config{Now: now}), notes: map[[16]byte][]byte{}, began: now().Add(-listed), pods: []string{"pod-1"},
		plan:    func(string) Plan { return Plan{At: []string{"08:00"}, Title: "Northfield School"} },
		listing: map[string]policy.Listing{},
	}
	w.forget()
	return w
}

// desk returns the Desk of a pod.
func (w *world) desk(pod string) *Desk {
	return New(Config{
		Site: w, Mail: w, Records: w.book, Pods: podView{w, pod}, Keys: seal.New([]byte("secret")), Now: w.now,
		Log: slog.New(slog.DiscardHandler),
		Deliver: func(_ context.Context, from, to policy.Mailbox, message []byte) wire.Reply {
			time.Sleep(w.slow)
			w.mu.Lock()
			defer w.mu.Unlock()
			address := to.Local + "@" + to.Domain
			reply := wire.Reply{Code: 250}
			if w.reply != nil {
				reply = w.reply(address)
			}
			if !from.IsNull() {
				w.t.Error("the reverse-path of a digest is not null")
			}
			if !slices.Contains(w.pods, pod) {
				return wire.Reply{} // a dead pod sends nothing, and hears nothing
			}
			if reply.Class() == 2 {
				w.sent = append(w.sent, sentMail{pod, address, string(message), w.now()})
			}
			return reply
		},
	})
}

// hold adds an attempt of a message that stays with its sender.
func (w *world) hold(at time.Time, rcpt, id string, change ...func(*tracking.Outcome)) {
	w.attempt++
	o := tracking.Outcome{
		ID: fmt.Sprintf("T%d.1", w.attempt), Time: at, From: "info@partner.test", Verdict: "held", Rule: "learned.score", Score: 11,
		To:   []tracking.Recipient{{Address: rcpt, Code: 250}},
		Hold: policy.HoldKey("info@partner.test", id), HeaderFrom: "Partner Ltd <info@partner.test>", Subject: id, Size: 2000,
	}
	for _, f := range change {
		f(&o)
	}
	w.ring.Add(&o)
}

// Search implements Mail. Pages are short, so that all callers have to turn them.
func (w *world) Search(ctx context.Context, q tracking.Query) (tracking.Result, error) {
	w.mu.Lock()
	log := w.log
	w.mu.Unlock()
	q.Limit = 3
	r, err := log.Search(ctx, q)
	r.Pods = append(r.Pods, tracking.Pod{Name: "other", OK: !w.silent.Load()})
	return r, err
}

// forget ends all memory of messages.
func (w *world) forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ring = tracking.New(tracking.Config{Now: w.now})
	w.log = tracking.NewLog(w.ring, nil, nil)
}

// put has somebody make a change.
func (w *world) put(kind, id string) {
	w.t.Helper()
	if err := w.book.Put(context.Background(), settings.Author{Name: ""}, settings.Change{Owner: ann, Kind: kind, Name: id, Value: "yes"}); err != nil {
		w.t.Error(err)
	}
}

func (w *world) URL() string    { return "https://filter.example.test" }
func (w *world) Sender() string { return "filter@example.test" }

// Mailbox implements Site, as the other methods do. office@ stands for ann@.
func (w *world) Mailbox(address string) string {
	local, domain, _ := strings.Cut(strings.ToLower(address), "@")
	local, _, _ = strings.Cut(local, "+")
	return strings.Replace(local, "office", "ann", 1) + "@" + domain
}

func (w *world) Addresses(mailbox string) []string {
	if mailbox == ann {
		return []string{ann, "office@school.test", "ann+shop@school.test"}
	}
	return []string{mailbox}
}

func (w *world) Quarantine(string) string { return "spam@school.test" }

func (w *world) ListedFor(_ string, o policy.Origin) policy.Listing {
	return w.listing[string(o.Sender.AppendAddress(nil))]
}

// Adviser knows no settings.
func (w *world) Adviser() remedy.Adviser {
	p, _ := policy.New(policy.Settings{}) // they cannot be wrong
	return remedy.Adviser{Policy: p, Records: w.book.Of}
}

func (w *world) IsShared(string) bool                      { return false }
func (w *world) Tenure(string) *tracking.Tenure            { return nil }
func (w *world) LastSignOut(address string) tenure.SignOut { return w.signOuts[address] }
func (w *world) MayList(string) bool                       { return true }
func (w *world) MayRelease(string) bool                    { return true }
func (w *world) IsHeard(string) bool                       { return true }
func (w *world) Plan(mailbox string) Plan                  { return w.plan(mailbox) }
func (w *world) Plans() []Plan                             { return []Plan{w.plan(ann), w.plan(tom)} }

const ann, tom = "ann@school.test", "tom@school.test"

// A podView is the cluster as one pod sees it.
type podView struct {
	*world
	pod string
}

func (p podView) Members() []cluster.Member {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := []cluster.Member{{Name: p.pod, State: cluster.Ready}}
	for _, name := range p.pods {
		if name != p.pod {
			all = append(all, cluster.Member{Name: name, State: cluster.Ready})
		}
	}
	return all
}

func (p podView) Remembers() time.Duration { return p.now().Sub(p.began) }

func (podView) Handle(byte, func(context.Context, []byte) []byte) {}

// Call is answered without pages, so that these pods share only registers.
func (p podView) Call(_ context.Context, _ byte, _ []byte, to ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, name := range to {
			answer, _ := json.Marshal(exchange{Format: exchangeFormat, Pod: name, Since: p.now()})
			if !yield(cluster.Member{Name: name}, answer) {
				return
			}
		}
	}
}

func (podView) Expected() int { return 1 }

func (p podView) Lookup(_ context.Context, _ byte, key [16]byte) ([]byte, bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	b, ok := p.notes[key]
	return b, ok, nil
}

func (p podView) Put(_ byte, key [16]byte, value []byte, _ time.Duration) {
	if len(value) > 512 {
		p.t.Errorf("a register of %d octets", len(value))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.notes[key] = value
}

// subjects returns the subjects of held messages, or their ids.
func subjects(held []Held) string {
	var all []string
	for _, h := range held {
		all = append(all, cmp.Or(h.Subject, h.ID))
	}
	return strings.Join(all, " ")
}

// at is a moment of a Tuesday in December.
func at(clock string) time.Time {
	t, err := time.Parse("2 15:04", clock)
	if err != nil {
		panic(err)
	}
	return time.Date(2026, 12, t.Day(), t.Hour(), t.Minute(), 0, 0, time.UTC)
}

func clockAt(t time.Time) func() time.Time { return func() time.Time { return t } }
