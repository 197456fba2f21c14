package spool

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/store"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultmail"
	"sluice/stream"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

const day = 24 * time.Hour

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A world is pods with three stores in front of one server, in virtual time. Only SMTP is left out.
type world struct {
	*testing.T
	key    string
	stores []*storetest.Faulty
	memory *cluster.Peer
	vault  *vault.Vault // of the test itself
	setup  atomic.Pointer[stream.Setup]
	up     atomic.Bool
	jump   atomic.Int64  // of the machine's clock, which the vaults do not believe
	ledger tenure.Ledger // of pods that start later
	tick   time.Duration // likewise; a long one makes days pass cheaply

	mu      sync.Mutex // guards the rest
	answer  func(p *pod, m *stream.Sending, content string) wire.Reply
	pods    []*pod
	tries   []time.Time
	got     []delivery
	notices []stream.Sending
}

type delivery struct {
	pod, to, subject string
	at               time.Time
}

// inWorld runs a test whose server for y.test is down.
func inWorld(t *testing.T, f func(w *world)) {
	t.Parallel()
	smtptest.Bubble(t, func(t *testing.T) {
		w := &world{T: t, key: must(vault.NewKey()), memory: cluster.New(cluster.Config{})}
		for _, name := range []string{"a", "b", "c"} {
			w.stores = append(w.stores, storetest.NewFaulty(name))
		}
		w.vault = w.openVault(new(atomic.Bool))
		w.configure(func(*policy.Settings) {})
		f(w)
	})
}

func (w *world) configure(change func(*policy.Settings)) {
	servers := []policy.Server{{Address: "127.0.0.1:9"}}
	s := policy.Settings{Routes: []policy.Route{
		{Domains: []string{"y.test"}, Tenant: "school", Servers: servers, Spool: &policy.Spool{After: 5 * time.Minute, Keep: 3 * day, Bounce: "out"}},
		{Name: "out", Servers: servers},
	}}
	change(&s)
	w.setup.Store(&stream.Setup{Hostname: "mx.test", Policy: must(policy.New(s))})
}

// A cutStore is a store as one pod sees it: once that is dead, nothing of it arrives.
type cutStore struct {
	*storetest.Faulty
	dead *atomic.Bool
}

func (s cutStore) Put(ctx context.Context, name string, data []byte) error {
	if s.dead.Load() {
		return storetest.ErrDown
	}
	return s.Faulty.Put(ctx, name, data)
}

func (s cutStore) Delete(ctx context.Context, name string) error {
	if s.dead.Load() {
		return storetest.ErrDown
	}
	return s.Faulty.Delete(ctx, name)
}

func (w *world) openVault(dead *atomic.Bool) *vault.Vault {
	var all []store.Store
	for _, s := range w.stores {
		all = append(all, cutStore{s, dead})
	}
	now := func() time.Time { return time.Now().Add(-time.Duration(w.jump.Load())) }
	v := must(vault.New(vault.Options{Stores: store.NewSet(all...), Now: now, Settings: vault.Settings{Keys: []string{w.key}}}))
	w.Cleanup(func() { v.Close(w.Context()) })
	return v
}

type pod struct {
	*Spool
	*cluster.Peer
	world                 *world
	name                  string
	dead, alone, isCutOff atomic.Bool
	blind                 atomic.Bool // it does not reach the server
	stop                  func()
}

func (p *pod) Members() []cluster.Member {
	all := []cluster.Member{{Name: p.name, State: cluster.Ready}}
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	for _, other := range p.world.pods {
		if other != p && !other.dead.Load() && !p.alone.Load() {
			state := cluster.Ready
			if p.isCutOff.Load() {
				state = cluster.Unreachable
			}
			all = append(all, cluster.Member{Name: other.name, State: state})
		}
	}
	return all
}

func (w *world) start() *pod {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := &pod{Peer: w.memory, world: w, name: fmt.Sprint("pod", len(w.pods))}
	v := w.openVault(&p.dead)
	courier := &vaultmail.Courier{Vault: v, Send: p.send, Ledger: w.ledger, Policy: func() *policy.Snapshot { return w.setup.Load().Policy }}
	p.Spool = New(Config{
		Ledger: w.ledger,
		Vault:  v, Pods: p, Setup: w.setup.Load, Ready: func() bool { return !p.dead.Load() },
		Drain: courier.Drain, Send: p.send,
		Reach: func(context.Context, *policy.Route, string) error {
			if p.reaches() {
				return nil
			}
			return &wire.ReplyError{Reply: wire.ReplyUnreachable}
		},
	})
	p.tick = cmp.Or(w.tick, p.tick)
	ctx, cancel := context.WithCancel(w.Context())
	var running sync.WaitGroup
	running.Go(func() { p.Spool.Run(ctx) })
	p.stop = func() { cancel(); running.Wait() }
	w.Cleanup(p.stop)
	w.pods = append(w.pods, p)
	return p
}

func (p *pod) reaches() bool { return p.world.up.Load() && !p.blind.Load() }

// send is the server, which takes 100 ms for a message, and the route out.
func (p *pod) send(_ context.Context, m stream.Sending) ([]wire.Reply, error) {
	w := p.world
	content, err := io.ReadAll(m.Content)
	if err != nil || m.Route == "" && !p.reaches() {
		return []wire.Reply{{Code: 451, Enhanced: "4.4.1", Text: "not reachable (id=1)"}}, err
	}
	time.Sleep(100 * time.Millisecond)
	w.mu.Lock()
	defer w.mu.Unlock()
	r := wire.ReplyOK
	if w.answer != nil {
		r = cmp.Or(w.answer(p, &m, string(content)), r)
	}
	switch subject, _, _ := strings.Cut(strings.TrimPrefix(string(content), "Subject: "), "\r\n"); {
	case p.dead.Load():
		r = wire.ReplyLocal
	case r.Class() != 2:
		w.tries = append(w.tries, time.Now())
	case m.Route != "" || m.Anywhere:
		m.Content = strings.NewReader(string(content))
		w.notices = append(w.notices, m)
	default:
		w.got = append(w.got, delivery{p.name, m.To[0].To.Local(), strings.Clone(subject), time.Now()})
	}
	return []wire.Reply{r}, nil
}

func (w *world) setAnswer(f func(p *pod, m *stream.Sending, content string) wire.Reply) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answer = f
}

// wait lets time pass, and returns what the server has by then.
func (w *world) wait(d time.Duration) []delivery {
	time.Sleep(d)
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.got)
}

// put puts a message from a proved sender onto the shelf, for mailboxes of y.test.
func (w *world) put(subject string, change func(*vault.Card), names ...string) {
	var cards []vault.Card
	for _, name := range names {
		to := name + "@y.test"
		c := vault.Card{Tenant: "school", Mailbox: to, Subject: subject, SenderProved: true, Envelope: vault.Envelope{From: "a@x.test", To: to}}
		if change != nil {
			change(&c)
		}
		cards = append(cards, c)
	}
	m := w.vault.Begin(vault.Waiting)
	must(io.WriteString(m, "Subject: "+subject+"\r\n\r\nGood morning.\r\n"))
	must(m.Commit(w.Context(), cards...))
}

// fill puts messages with rising numbers onto the shelf, one a second, each for all of so many mailboxes.
func (w *world) fill(messages, mailboxes int) {
	var names []string
	for i := range mailboxes {
		names = append(names, fmt.Sprint("box", i))
	}
	for i := range messages {
		w.put(fmt.Sprintf("%06d", i), nil, names...)
		time.Sleep(time.Second)
	}
}

// list returns the entries of a shelf by their subjects.
func (w *world) list(shelf vault.Shelf) map[string]vault.Entry {
	all := map[string]vault.Entry{}
	for _, e := range must(w.vault.List(w.Context(), vault.Query{Shelf: shelf, Scope: vault.OfAll(), Limit: 1000})).Entries {
		all[e.Card.Subject] = e
	}
	return all
}

// wantOnce checks that the server has n messages, none twice, and that nothing is left.
func (w *world) wantOnce(got []delivery, n int) {
	w.Helper()
	different := map[[2]string]bool{}
	for _, d := range got {
		different[[2]string{d.to, d.subject}] = true
	}
	if left := len(w.list(vault.Waiting)) + len(w.list(vault.Held)); len(got) != n || len(different) != n || left > 0 {
		w.Errorf("%d deliveries of %d messages, and %d are left; want %d", len(got), len(different), left, n)
	}
}
