package vault

import (
	"bytes"
	"context"
	"errors"
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/test/storetest"
)

func flip(at int) func([]byte) []byte {
	return func(data []byte) []byte {
		data[(at+len(data))%len(data)] ^= 1
		return data
	}
}

func cut(size int) func([]byte) []byte {
	return func(data []byte) []byte { return data[:(size+len(data))%len(data)] }
}

func TestI2DamageIsNeverReadAsAMessage(t *testing.T) {
	t.Parallel()
	w, content := newWorld(t), noise(2*pieceSize+70_000)
	entries := w.putContent(Held, content, cardFor(ann, "s"), cardFor(bea, "s"))
	e, entry := entries[0], pathOf(entries[0])
	copyOf := func(path string) func([]byte) []byte {
		data := must(w.a.Objects.Get(w.ctx, path))
		return func([]byte) []byte { return data }
	}
	for what, c := range map[string]struct {
		path   string
		change func([]byte) []byte
	}{
		"the card's header is changed": {entry, flip(40)},
		"the card is changed":          {entry, flip(300)},
		"the card is cut":              {entry, cut(300)},
		"the entry is empty":           {entry, cut(0)},
		"the rest is changed":          {entry, flip(-1)},
		"the rest is cut":              {entry, cut(-1)},
		"the rest is longer":           {entry, func(data []byte) []byte { return append(data, 0) }},
		"it is another's entry":        {entry, copyOf(pathOf(entries[1]))},
		"a piece is changed":           {pieceOf(e, 0), flip(100)},
		"a piece is cut":               {pieceOf(e, 1), cut(64 << 10)},
		"pieces are swapped":           {pieceOf(e, 1), copyOf(pieceOf(e, 0))},
		"a piece is missing":           {pieceOf(e, 1), func([]byte) []byte { return nil }},
	} {
		restore := copyOf(c.path)
		w.edit(c.path, c.change, w.a, w.b)
		w.wantContent(e, content)
		w.edit(c.path, c.change, w.c)
		got, err := read(w.ctx, w.Vault, e)
		if !errors.Is(err, ErrDamaged) || !bytes.HasPrefix(content, got) || w.Status().Damaged == 0 {
			t.Errorf("%s: %d octets, %v; status %+v", what, len(got), err, w.Status())
		}
		w.edit(c.path, restore, w.all...)
	}
}

func TestCardUnderAnotherNameIsRefused(t *testing.T) {
	w := newWorld(t)
	hers, his := must(parseID(w.put(Copy, ann, "hers").ID)), must(parseID(w.put(Copy, bob, "his").ID))
	data := must(w.a.Objects.Get(w.ctx, hers.path))
	for _, path := range []string{strings.TrimSuffix(his.path, his.leaf) + hers.leaf, strings.Replace(hers.path, "/copy/", "/waiting/", 1)} {
		w.edit(path, func([]byte) []byte { return data }, w.all...)
		_, err := w.Get(w.ctx, name{path: path}.id())
		w.wantError(err, ErrDamaged)
	}
	page := must(w.List(w.ctx, Query{Shelf: Copy, Scope: OfMailbox("firm", bob)}))
	w.want("listed, damaged", []int{len(page.Entries), page.Damaged}, []int{1, 1})
}

func TestI2FailingStoreIsNotTheEnd(t *testing.T) {
	w := newWorld(t)
	r := must(w.Open(w.ctx, w.putContent(Held, noise(2*pieceSize+5), cardFor(ann, "s"))[0]))
	for _, s := range w.all {
		s.Set(func(context.Context, string, string) error {
			return &store.Error{Problem: "the store does not answer", Err: io.EOF}
		})
	}
	err := discard(w.ctx, r)
	w.wantError(err, ErrTooFew)
	w.want("it looks like the end", errors.Is(err, io.EOF), false)
}

func TestReadWaitsOnceForAStoreThatHangs(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		content := noise(3 * pieceSize)
		e := w.putContent(Held, content, cardFor(ann, "s"))[0]
		w.a.Set(storetest.Hang)
		began := time.Now()
		w.wantContent(e, content)
		w.want("virtual time", time.Since(began), nextStoreAfter)
	})
}

// A weighing store forgets what it gets, and notes the most memory that was in use.
type weighing struct {
	store.Store
	most uint64
}

func weigh() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func (s *weighing) Put(_ context.Context, name string, data []byte) error {
	if strings.HasSuffix(name, "9") {
		s.most = max(s.most, weigh())
	}
	runtime.KeepAlive(data)
	return nil
}

func TestMemoryFor50MiB(t *testing.T) {
	w, s := newWorld(t), new(weighing)
	w.set = store.NewSet(s)
	v, some, before := w.addPod(Settings{}), noise(64<<10), weigh()
	writer := v.Begin(Held)
	for range 50 * pieceSize / len(some) {
		must(writer.Write(some))
	}
	must(writer.Commit(w.ctx, cardFor(ann, "s")))
	if s.most == 0 || s.most > before+4<<20 {
		t.Errorf("%d octets were in use before, %d while writing", before, s.most)
	}
}
