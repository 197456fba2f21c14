package acme

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/memstore"
)

const day = 24 * time.Hour

func newKey() *ecdsa.PrivateKey {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	return key
}

// A world has pods, a store and an authority. Its clock moves only in pass.
type world struct {
	t        *testing.T
	now      time.Time
	settings *Settings
	store    faultyStore
	pods     []*pod
	started  int
	real     authority // nil: the world itself

	orders     []time.Time
	replaced   int
	life       time.Duration
	refusal    error
	retryAfter time.Duration
	windows    map[string]time.Time // by serial number: when a window of an hour begins
	during     func()               // is called in the middle of the next order
}

type faultyStore struct {
	store.Store
	unread, unwritten error
}

func (s *faultyStore) List(ctx context.Context, prefix, after string) ([]string, error) {
	if s.unread != nil {
		return nil, s.unread
	}
	return s.Store.List(ctx, prefix, after)
}

func (s *faultyStore) Put(ctx context.Context, name string, data []byte) error {
	if s.unwritten != nil {
		return s.unwritten
	}
	return s.Store.Put(ctx, name, data)
}

func newWorld(t *testing.T) *world {
	return &world{
		t: t, now: time.Now().Truncate(time.Second), life: 90 * day, store: faultyStore{Store: memstore.New("s", 1<<20)},
		settings: &Settings{Directory: "https://127.0.0.1:9/", Keys: []crypto.Signer{newKey()}, Names: []string{"mx.y.test"}},
	}
}

func (w *world) order(ctx context.Context, s *Settings, replaces *x509.Certificate) ([]byte, time.Duration, error) {
	w.orders = append(w.orders, w.now)
	if during := w.during; during != nil {
		w.during = nil
		during()
	}
	if replaces != nil {
		w.replaced++
	}
	if w.refusal != nil {
		return nil, w.retryAfter, w.refusal
	}
	if w.real != nil {
		return w.real.order(ctx, s, replaces)
	}
	template := &x509.Certificate{DNSNames: s.Names, NotBefore: w.now, NotAfter: w.now.Add(w.life)}
	der, err := x509.CreateCertificate(rand.Reader, template, &x509.Certificate{}, s.Keys[0].Public(), newKey())
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0, err
}

func (w *world) askRenewal(_ context.Context, _ *Settings, leaf *x509.Certificate) (start, end time.Time, again time.Duration, err error) {
	start, is := w.windows[leaf.SerialNumber.String()]
	if !is {
		err = errors.ErrUnsupported
	}
	return start, start.Add(time.Hour), 0, err
}

type pod struct {
	*Manager
	world  *world
	name   string
	next   time.Time
	handle func(context.Context, []byte) []byte
}

func (p *pod) Members() []cluster.Member                             { return []cluster.Member{{Name: p.name}} }
func (p *pod) Handle(_ byte, f func(context.Context, []byte) []byte) { p.handle = f }

func (p *pod) Call(ctx context.Context, _ byte, body []byte, _ ...string) iter.Seq2[cluster.Member, []byte] {
	return func(yield func(cluster.Member, []byte) bool) {
		for _, other := range p.world.pods {
			if other != p && !yield(cluster.Member{Name: other.name}, other.handle(ctx, body)) {
				return
			}
		}
	}
}

func (w *world) start(n int) {
	for range n {
		w.started++
		p := &pod{world: w, name: fmt.Sprint("pod", w.started), next: w.now}
		p.Manager = &Manager{
			Stores: store.NewSet(&w.store), Keys: seal.New([]byte("secret")), Pods: p, Log: slog.New(slog.DiscardHandler),
			Now: func() time.Time { return w.now }, Changed: func() {}, authority: w,
		}
		p.Configure(w.settings)
		w.pods = append(w.pods, p)
	}
}

// reload gives all pods the settings as change leaves them.
func (w *world) reload(change func(*Settings)) {
	next := *w.settings
	change(&next)
	w.settings = &next
	for _, p := range w.pods {
		p.Configure(w.settings)
		p.next = w.now
	}
}

// pass lets each pod take the steps that Run would take in that time.
func (w *world) pass(d time.Duration) {
	for end := w.now.Add(d); ; {
		p := slices.MinFunc(w.pods, func(a, b *pod) int { return a.next.Compare(b.next) })
		if p.next.After(end) {
			w.now = end
			return
		}
		w.now = p.next
		p.next = w.now.Add(p.step(w.t.Context()))
	}
}

// expect demands a number of orders, and that all pods have the same certificate of the authority. It returns that.
func (w *world) expect(orders int) *x509.Certificate {
	w.t.Helper()
	leaf := w.pods[0].State().Certificate.Leaf
	for _, p := range w.pods {
		if s := p.State(); !s.Issued || s.Due || s.Failure != nil || s.Unwritten != nil || !s.Certificate.Leaf.Equal(leaf) || len(w.orders) != orders {
			w.t.Fatalf("%d orders, want %d; %s: issued %t, due %t, %v, %v", len(w.orders), orders, p.name, s.Issued, s.Due, s.Failure, s.Unwritten)
		}
	}
	return leaf
}

func TestOneOrderForThreePodsAndNoneAtARestart(t *testing.T) {
	w := newWorld(t)
	w.start(3)
	if s := w.pods[0].State(); s.Issued || !w.settings.Keys[0].(*ecdsa.PrivateKey).PublicKey.Equal(s.Certificate.Leaf.PublicKey) {
		t.Error("the first certificate is not a self-signed one with the key")
	}
	w.pass(2 * time.Minute)
	first := w.expect(1)
	w.pods = nil
	w.start(3)
	w.pass(0)
	found, err := Find(t.Context(), w.settings, store.NewSet(&w.store), seal.New([]byte("secret")))
	if !w.expect(1).Equal(first) || err != nil || !found.Leaf.Equal(first) {
		t.Errorf("another certificate after the restart, or %v", err)
	}
}

func TestPodsThatJoinDuringAnOrderWaitForIt(t *testing.T) {
	w := newWorld(t)
	w.start(1)
	w.during = func() {
		w.start(20)
		for _, p := range w.pods[1:] {
			p.step(t.Context())
		}
	}
	w.pass(time.Minute)
	w.expect(1)
}

func TestPodsWithOtherNamesOrderTheirOwn(t *testing.T) {
	w := newWorld(t)
	w.start(1)
	w.settings = &Settings{Directory: w.settings.Directory, Keys: w.settings.Keys, Names: []string{"mx2.y.test"}}
	w.start(1)
	w.pass(time.Hour)
	for i, name := range []string{"mx.y.test", "mx2.y.test"} {
		if s := w.pods[i].State(); !s.Issued || s.Certificate.Leaf.VerifyHostname(name) != nil || len(w.orders) != 2 {
			t.Errorf("%d orders; %s has %q", len(w.orders), name, s.Certificate.Leaf.DNSNames)
		}
	}
}

func TestRenewal(t *testing.T) {
	w := newWorld(t)
	w.start(2)
	w.pass(60*day - time.Minute)
	w.expect(1)
	w.pass(3 * time.Minute)
	second := w.expect(2)
	// The authority revokes it, and the new one ends earlier.
	w.life, w.windows = 45*day, map[string]time.Time{second.SerialNumber.String(): w.now.Add(day)}
	w.pass(day - time.Minute)
	w.expect(2)
	w.pass(time.Hour + 3*time.Minute)
	if third := w.expect(3); third.Equal(second) || w.replaced != 2 {
		t.Errorf("the revoked certificate stays, or %d orders name the one before", w.replaced)
	}
}

func TestPausesAfterFailures(t *testing.T) {
	w := newWorld(t)
	w.refusal = errors.New("mx.y.test: connection refused")
	w.start(3)
	w.pass(46 * time.Hour)
	var pauses []int
	for i, at := range w.orders[1:] {
		pauses = append(pauses, int(at.Sub(w.orders[i]).Minutes()))
	}
	if want := []int{5, 10, 20, 40, 80, 160, 320, 640, 720, 720}; !slices.Equal(pauses, want) {
		t.Errorf("pauses of %d minutes, want %d", pauses, want)
	}
	if !slices.ContainsFunc(w.pods, func(p *pod) bool { return strings.Contains(fmt.Sprint(p.State().Failure), "mx.y.test: connection") }) {
		t.Error("no pod has the authority's words")
	}
	// A reload ends our own pause, but not the one that the authority asks for.
	w.orders, w.retryAfter = nil, 2*day
	w.reload(func(*Settings) {})
	w.pass(13 * time.Hour)
	w.refusal = nil
	w.reload(func(*Settings) {})
	if w.pass(2*day - 14*time.Hour); len(w.orders) != 1 {
		t.Errorf("%d orders", len(w.orders))
	}
	w.pass(2 * time.Hour)
	w.expect(2)
}

func TestStoresThatFail(t *testing.T) {
	w := newWorld(t)
	w.store.unread, w.store.unwritten = errors.New("down"), errors.New("full")
	w.start(3)
	if w.pass(time.Hour); len(w.orders) > 0 || w.pods[0].State().Unread == nil {
		t.Fatalf("%d orders without a store", len(w.orders))
	}
	w.store.unread = nil
	w.pass(day)
	if !slices.ContainsFunc(w.pods, func(p *pod) bool { return p.State().Issued && p.State().Unwritten != nil }) {
		t.Error("no pod uses the chain that the store refuses")
	}
	w.store.unwritten = nil
	w.pass(2 * time.Minute)
	w.expect(1)
	// An emptied store gets it again, and an object that cannot be opened does no harm.
	w.store.Store = memstore.New("s", 1<<20)
	_ = w.store.Put(t.Context(), prefix+"29990101T000000-0000000000000000", []byte("not sealed by us"))
	w.pass(time.Hour)
	w.pods = nil
	w.start(1)
	w.pass(0)
	w.expect(1)
}

func TestPodThatStartsWithoutStoresGetsTheChainOfAnother(t *testing.T) {
	w := newWorld(t)
	w.start(1)
	w.pass(day)
	w.store.unread, w.store.unwritten = errors.New("down"), errors.New("down")
	w.start(1)
	w.pass(0)
	w.expect(1)
}

func TestOldChainServesUntilTheNewOne(t *testing.T) {
	for name, change := range map[string]func(*Settings){
		"names":     func(s *Settings) { s.Names = []string{"mx.y.test", "filter.y.test"} },
		"key":       func(s *Settings) { s.Keys = []crypto.Signer{newKey(), s.Keys[0]} },
		"authority": func(s *Settings) { s.Directory += "production" },
	} {
		w := newWorld(t)
		w.start(1)
		w.pass(time.Hour)
		old := w.expect(1)
		w.refusal, w.life = errors.New("not now"), 45*day
		w.reload(change)
		w.start(1)
		w.pass(time.Minute)
		for _, p := range w.pods {
			if s := p.State(); !s.Due || !s.Certificate.Leaf.Equal(old) || s.Certificate.PrivateKey == nil {
				t.Errorf("%s: %s does not keep the old chain", name, p.name)
			}
		}
		w.refusal = nil
		if w.pass(7 * time.Minute); w.expect(3).Equal(old) {
			t.Errorf("%s: the old chain stays", name)
		}
	}
}
