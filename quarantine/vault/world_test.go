package vault

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"sluice/cluster/store"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

const ann, bea, bob = "ann@school.test", "bea@school.test", "bob@firm.test"

var anns = OfMailbox("school", ann)

// A world is stores in memory, and a first pod that uses them.
type world struct {
	*Vault
	t       testing.TB
	ctx     context.Context
	key     string
	a, b, c *storetest.Faulty
	all     []*storetest.Faulty
	set     store.Set
}

func newWorld(t testing.TB) *world {
	w := &world{t: t, ctx: t.Context(), key: must(NewKey())}
	w.a, w.b, w.c = storetest.NewFaulty("a"), storetest.NewFaulty("b"), storetest.NewFaulty("c")
	w.all, w.set = []*storetest.Faulty{w.a, w.b, w.c}, store.NewSet(w.a, w.b, w.c)
	w.Vault = w.addPod(Settings{})
	return w
}

// inWorld runs a test in virtual time.
func inWorld(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	smtptest.Bubble(t, func(t *testing.T) { test(t, newWorld(t)) })
}

// addPod returns another vault on the same stores. Without keys it has the world's.
func (w *world) addPod(s Settings) *Vault {
	if s.Keys == nil {
		s.Keys = []string{w.key}
	}
	v := must(New(Options{Stores: w.set, Settings: s}))
	w.t.Cleanup(func() { v.Close(w.ctx) }) // that context has ended by then
	return v
}

// runPod calls Run until the test ends.
func (w *world) runPod(v *Vault) {
	done := make(chan struct{})
	go func() { defer close(done); v.Run(w.ctx) }()
	w.t.Cleanup(func() { <-done })
	synctest.Wait()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func cardFor(mailbox, subject string) Card {
	_, domain, _ := strings.Cut(mailbox, "@")
	return Card{
		Tenant: strings.TrimSuffix(domain, ".test"), Mailbox: mailbox, Subject: subject,
		Envelope: Envelope{From: "info@partner.test", To: mailbox},
	}
}

func letter(subject string) []byte {
	return []byte("Subject: " + subject + "\r\n\r\nGood morning.\r\n.a dot\r\n")
}

// noise returns octets that are the same in each run.
func noise(size int) []byte {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{byte(size)}).Read(data)
	return data
}

func write(ctx context.Context, v *Vault, shelf Shelf, content []byte, cards ...Card) ([]Entry, error) {
	w := v.Begin(shelf)
	defer w.Abort()
	for some := range slices.Chunk(content, 50_000) {
		if _, err := w.Write(some); err != nil {
			return nil, err
		}
	}
	return w.Commit(ctx, cards...)
}

// putContent stores a message, and waits until all stores have answered.
func (w *world) putContent(shelf Shelf, content []byte, cards ...Card) []Entry {
	w.t.Helper()
	entries, err := write(w.ctx, w.Vault, shelf, content, cards...)
	w.wantError(err, nil)
	w.Settle(w.ctx)
	return entries
}

func (w *world) put(shelf Shelf, mailbox, subject string) Entry {
	w.t.Helper()
	return w.putContent(shelf, letter(subject), cardFor(mailbox, subject))[0]
}

func read(ctx context.Context, v *Vault, e Entry) ([]byte, error) {
	r, err := v.Open(ctx, e)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

func (w *world) wantContent(e Entry, want []byte) {
	w.t.Helper()
	if got, err := read(w.ctx, w.Vault, e); err != nil || !bytes.Equal(got, want) {
		w.t.Fatalf("read %d octets, %v; want %d", len(got), err, len(want))
	}
}

func (w *world) wantError(got, want error) {
	w.t.Helper()
	if !errors.Is(got, want) {
		w.t.Fatalf("error %v, want %v", got, want)
	}
}

// want compares two values as they print.
func (w *world) want(what string, got, want any) {
	w.t.Helper()
	if fmt.Sprintf("%+v", got) != fmt.Sprintf("%+v", want) {
		w.t.Fatalf("%s: %+v, want %+v", what, got, want)
	}
}

// subjects returns those of all pages.
func (w *world) subjects(v *Vault, q Query) (subjects []string) {
	w.t.Helper()
	for {
		page, err := v.List(w.ctx, q)
		w.wantError(err, nil)
		for _, e := range page.Entries {
			subjects = append(subjects, e.Card.Subject)
		}
		if q.Next = page.Next; q.Next == "" {
			return subjects
		}
	}
}

func (w *world) wantList(shelf Shelf, scope Scope, want ...string) {
	w.t.Helper()
	w.want("listed", w.subjects(w.Vault, Query{Shelf: shelf, Scope: scope}), want)
}

// countObjects returns how many objects each store has on a shelf.
func (w *world) countObjects(shelf Shelf) (counts []int) {
	w.Settle(w.ctx)
	for _, s := range w.all {
		counts = append(counts, len(s.Names(shelf.prefix())))
	}
	return counts
}

func (w *world) care() CareReport {
	w.t.Helper()
	report, err := w.Care(w.ctx)
	w.wantError(err, nil)
	w.Settle(w.ctx)
	return report
}

func pathOf(e Entry) string { return must(parseID(e.ID)).path }

func pieceOf(e Entry, i int) string {
	n := must(parseID(e.ID))
	return namePiece(n.shelf, n.day, n.message, i)
}

// edit replaces an object in some stores. If change returns nil, it is deleted.
func (w *world) edit(path string, change func([]byte) []byte, stores ...*storetest.Faulty) {
	for _, s := range stores {
		data, _ := s.Objects.Get(w.ctx, path)
		if data = change(data); data == nil {
			w.wantError(s.Objects.Delete(w.ctx, path), nil)
		} else {
			w.wantError(s.Objects.Put(w.ctx, path, data), nil)
		}
	}
}

func discard(_ context.Context, r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}
