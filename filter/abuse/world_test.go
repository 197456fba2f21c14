package abuse

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/cluster/seal"
	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
)

// A world has pods that share the registers of one Peer, as they would those of a Redis.
type world struct {
	t      *testing.T
	policy *policy.Snapshot
	shared *cluster.Peer
	down   atomic.Bool  // Redis
	reply  atomic.Int32 // of the admins' server
	effect Effect
	serial int

	mu      sync.Mutex // guards the rest
	pods    []*pod
	letters []string
}

type pod struct {
	*Guard
	w      *world
	name   string
	chain  *filter.Chain
	handle func(context.Context, []byte) []byte // nil: an older version
	got    atomic.Int64                         // octets of calls
	late   atomic.Bool                          // it cannot read the suspensions yet
	stored atomic.Pointer[persist.Write]        // the last suspension that it has given to the stores
	stop   func()
}

const ann, bea, fred = "ann@school.test", "bea@school.test", "fred@firm.test"

func newWorld(t *testing.T, perSender, perTenant int) *world {
	s := policy.Settings{}
	s.Outgoing = &policy.OutgoingLevel{PerSender: &policy.Rate{Most: perSender, Per: time.Hour}, PerTenant: &policy.Rate{Most: perTenant, Per: time.Hour}}
	for _, name := range []string{"school", "firm"} {
		s.Tenants = append(s.Tenants, policy.Tenant{Name: name, Domains: []string{name + ".test"}})
	}
	snapshot, err := policy.New(s)
	if err != nil {
		t.Fatal(err)
	}
	w := &world{t: t, policy: snapshot, shared: cluster.New(cluster.Config{Memory: 8 << 20}), effect: Stops}
	w.reply.Store(250)
	return w
}

func (w *world) Effect(*policy.Scope, *policy.Finding) Effect { return w.effect }
func (w *world) Admins(tenant string) []string                { return []string{"it@" + tenant + ".test"} }
func (w *world) Sender() string                               { return "filter@mx.test" }
func (w *world) URL() string                                  { return "https://mx.test" }

func (w *world) deliver(_ context.Context, _ policy.Mailbox, message []byte) wire.Reply {
	w.mu.Lock()
	defer w.mu.Unlock()
	code := int(w.reply.Load())
	if code == 250 {
		w.letters = append(w.letters, strings.ReplaceAll(string(message), "=\r\n", ""))
	}
	return wire.Reply{Code: code}
}

// wantLetters checks after some minutes that the admins have got n letters, the last with some words.
func (w *world) wantLetters(n int, words ...string) {
	w.t.Helper()
	pass(5 * time.Minute)
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.letters) != n || slices.ContainsFunc(words, func(s string) bool { return !strings.Contains(w.letters[n-1], s) }) {
		w.t.Fatalf("%d letters, want %d with %q:\n%s", len(w.letters), n, words, w.letters)
	}
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (w *world) start() *pod {
	w.serial++
	p := &pod{w: w, name: fmt.Sprint("pod ", w.serial)}
	p.Guard = New(Config{Pods: link{p}, Archive: archive{p}, Keys: seal.New([]byte("secret")), Site: w, Deliver: w.deliver, Log: slog.New(slog.DiscardHandler)})
	p.chain, _ = filter.New(filter.Entry{Module: p.Guard})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	w.mu.Lock()
	w.pods = append(w.pods, p)
	w.mu.Unlock()
	running.Go(func() { p.Run(ctx) })
	p.stop = func() {
		cancel()
		running.Wait()
		w.mu.Lock()
		defer w.mu.Unlock()
		w.pods = slices.DeleteFunc(w.pods, func(other *pod) bool { return other == p })
	}
	w.t.Cleanup(p.stop)
	return p
}

// A link implements Pods for one pod.
type link struct{ *pod }

func (l link) others() []*pod {
	l.w.mu.Lock()
	defer l.w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.w.pods), func(p *pod) bool { return p == l.pod })
}

func (l link) Members() []cluster.Member {
	all := []cluster.Member{{Name: l.name}}
	for _, p := range l.others() {
		all = append(all, cluster.Member{Name: p.name})
	}
	return all
}

func (l link) Call(ctx context.Context, _ byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		var answer []byte
		for _, p := range l.others() {
			if p.name == to[0] && !l.w.down.Load() {
				if p.got.Add(int64(len(body))); p.handle != nil {
					answer = p.handle(ctx, body)
				}
			}
		}
		yield(cluster.Member{Name: to[0]}, answer)
	}
}

func (l link) Handle(_ byte, f func(context.Context, []byte) []byte) { l.handle = f }
func (l link) Changed(kind byte) <-chan struct{}                     { return l.w.shared.Changed(kind) }

func (l link) Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error {
	if l.w.down.Load() {
		return cluster.ErrRedis
	}
	return l.w.shared.Save(ctx, kind, key, value, life)
}

func (l link) Lookup(ctx context.Context, kind byte, key [16]byte) ([]byte, bool, error) {
	if l.w.down.Load() {
		return nil, false, cluster.ErrRedis
	}
	return l.w.shared.Lookup(ctx, kind, key)
}

func (l link) ReadAll(ctx context.Context, kind byte, f func([16]byte, []byte, time.Duration)) error {
	if l.w.down.Load() || l.late.Load() {
		return cluster.ErrRedis
	}
	return l.w.shared.ReadAll(ctx, kind, f)
}

// An archive implements Archive for one pod.
type archive struct{ *pod }

func (archive) Save(context.Context, byte, ...persist.Write) error { return nil }
func (archive) Flush(context.Context) error                        { return nil }

func (a archive) SaveLater(kind byte, writes ...persist.Write) {
	if kind == numbering.SuspensionRegister {
		a.stored.Store(&writes[0])
	}
}

// An attempt is a transaction whose recipients have been checked.
type attempt struct {
	id      string
	run     *filter.Run
	let     []wire.Path
	stopped map[string]int // by rule and detail
}

func pathOf(address string) wire.Path {
	if local, domain, ok := strings.Cut(address, "@"); ok {
		return wire.PathOf(local, domain)
	}
	return wire.Path{}
}

// some returns n new recipients. The name says what their server does: see end.
func (w *world) some(n int, name string) (to []string) {
	for range n {
		w.serial++
		to = append(to, fmt.Sprintf("%s-%d@far.test", name, w.serial))
	}
	return to
}

func (p *pod) begin(from string, unproven bool, to ...string) *attempt {
	tenant := "school"
	if strings.HasSuffix(from, "@firm.test") {
		tenant = "firm"
	}
	origin := p.w.policy.ProvenanceOf(&policy.RelayClient{Name: tenant + "-mail", Tenant: tenant})
	origin.Unproven = unproven
	visit := p.chain.Visit()
	visit.SetProvenance(origin)
	p.w.serial++
	a := &attempt{id: fmt.Sprint(p.w.serial), stopped: map[string]int{}}
	a.run = visit.Begin(context.Background(), filter.Envelope{ID: a.id, From: pathOf(from)})
	for _, one := range to {
		r := filter.Recipient{To: pathOf(one), Scope: origin.SenderScope(mailboxOf(pathOf(from)))}
		if found := a.run.Recipients(context.Background(), []filter.Recipient{r})[0]; len(found) > 0 {
			a.stopped[found[0].Rule+" "+found[0].Detail]++
		} else {
			a.let = append(a.let, r.To)
		}
	}
	return a
}

// end reports an outcome. Recipients named gone do not exist, and those named grey are deferred.
func (a *attempt) end(o filter.Outcome, earlier bool) {
	for _, to := range a.let {
		r := filter.RecipientOutcome{To: to, Verdict: delivered, Earlier: earlier}
		switch name, _, _ := strings.Cut(to.Local(), "-"); {
		case name == "gone":
			r.Verdict, r.Unknown = refusedByServer, true
		case name == "grey":
			r.Verdict = "deferred_by_server"
		case o.Verdict == rejected:
			r.Verdict = rejected
		}
		o.Recipients = append(o.Recipients, r)
	}
	a.run.Ended(o)
	a.run.Close()
}

// send sends a message, and checks how many recipients are let in, and why the others are not.
func (p *pod) send(from string, to []string, let int, why string) {
	p.w.t.Helper()
	a := p.begin(from, false, to...)
	a.end(filter.Outcome{Verdict: delivered}, false)
	if len(a.let) != let || a.stopped[why] != len(to)-let {
		p.w.t.Fatalf("%s at %s: %d let in and %v, want %d and %q", from, p.name, len(a.let), a.stopped, let, why)
	}
}
