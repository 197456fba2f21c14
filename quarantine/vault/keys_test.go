package vault

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"sluice/test/storetest"
)

func TestI6NothingIsReadable(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var seen bytes.Buffer
		w.log = slog.New(slog.NewJSONHandler(&seen, nil))
		for _, shelf := range shelves {
			e := w.putContent(shelf, bytes.Repeat(letter("lighthouse"), 25_000), fullCard)[0]
			w.wantError(w.DeliverOnce(w.ctx, e, discard), nil)
			w.log.Info("a careless caller", "entry", e, "card", e.Card)
		}
		w.Settle(w.ctx)
		w.a.Set(storetest.Down)
		w.b.Set(storetest.Down)
		_, err := write(w.ctx, w.Vault, Held, letter("lighthouse"), fullCard)
		fmt.Fprintln(&seen, err)
		for _, name := range w.a.Names("") {
			fmt.Fprintf(&seen, "%s\n%s\n", name, must(w.a.Objects.Get(w.ctx, name)))
		}
		for _, word := range []string{"school", "partner", "lighthouse", "morning", "offer.pdf", "192.0.2.1", "AGE-SECRET", fmt.Sprint(w.ring.Load().keys[0].recipient)} {
			w.want(word, bytes.Contains(seen.Bytes(), []byte(word)), false)
		}
		w.want("the log has the failure", bytes.Contains(seen.Bytes(), []byte("could not store")), true)
	})
}

func TestKeyRotation(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		next := must(age.GenerateHybridIdentity()).String() // as from "age-keygen -pq"
		var old []Entry
		for _, shelf := range shelves {
			old = append(old, w.put(shelf, ann, "old"))
			time.Sleep(oneDay / 2)
		}
		w.runPod(w.Vault)
		behind := w.addPod(Settings{Keys: []string{w.key, next}})
		w.wantError(w.Reload(Settings{Keys: []string{next, w.key, next}}), nil)
		w.put(Copy, ann, "new")
		w.wantList(Copy, anns, "new", "old")
		w.want("at a pod that has the new key last", w.subjects(behind, Query{Shelf: Copy, Scope: anns}), []string{"new", "old"})

		w.wantError(w.Reload(Settings{Keys: []string{next}}), nil)
		time.Sleep(time.Second)
		w.wantList(Copy, anns, "new")
		w.want("without a key", w.Status().KeyMissing, 3)
		_, err := w.Get(w.ctx, old[1].ID)
		w.wantError(err, ErrKeyMissing)
		w.wantError(w.DeliverOnce(w.ctx, old[0], discard), ErrKeyMissing)
		w.a.Empty()
		w.care()
		w.want("care needs no key", w.countObjects(Waiting), []int{1, 1, 1})

		w.want("a bad reload is refused", w.Reload(Settings{Keys: []string{"x"}}) != nil, true)
		w.wantError(w.Reload(Settings{Keys: []string{next + "\r\n" + w.key}}), nil)
		time.Sleep(time.Second)
		w.want("with the key back", w.Status().KeyMissing, 0)
		w.wantContent(old[0], letter("old"))
	})
}

func TestSealTo(t *testing.T) {
	w, owner := newWorld(t), must(age.GenerateX25519Identity())
	w.put(Copy, ann, "before")
	w.wantError(w.Reload(Settings{Keys: []string{w.key}, SealTo: map[string][]string{"school": {owner.Recipient().String()}}}), nil)
	e := w.putContent(Copy, letter("sealed"), cardFor(ann, "sealed"), cardFor(bob, "his"))[0]
	w.put(Held, ann, "held")
	w.wantList(Held, anns, "held")
	w.wantList(Copy, OfTenants("firm"), "his")
	page := must(w.List(w.ctx, Query{Shelf: Copy, Scope: anns}))
	w.want("listed, sealed, damaged", []int{len(page.Entries), page.OtherKey, w.Status().Damaged}, []int{1, 1, 0})
	_, err := w.Open(w.ctx, e)
	w.wantError(err, ErrOtherKey)

	w.a.Empty()
	w.want("copied", w.care().Copied, 4)
	q := Query{Shelf: Copy, Scope: anns}
	n, err := w.Export(w.ctx, io.Discard, w.Walk(w.ctx, q), nil, func(int64) {})
	w.want("export without the key", []any{n, err}, []any{1, "1 left out: " + ErrOtherKey.Error()})
	w.want("export with it", must(w.addPod(Settings{OwnerKeys: []string{owner.String()}}).Export(w.ctx, io.Discard, w.Walk(w.ctx, q), nil, func(int64) {})), 2)
	w.want("erased", must(w.Erase(w.ctx, anns)), Erased{Held: 1, Copies: 2})
}

func TestBadKeysAreNotQuoted(t *testing.T) {
	identity := must(age.GenerateX25519Identity())
	secret, public := identity.String(), identity.Recipient().String()
	for i, err := range []error{
		CheckKey(""), CheckKey("# a comment\n"), CheckKey(public), CheckKey(secret[:len(secret)-1]), CheckKey(strings.ToLower(secret)),
		CheckSealTo([]string{public, secret}), CheckSealTo([]string{""}),
		CheckSealTo([]string{public, must(age.GenerateHybridIdentity()).Recipient().String()}),
	} {
		if err == nil || strings.Contains(strings.ToUpper(err.Error()), secret[20:30]) || strings.Contains(err.Error(), public[10:20]) {
			t.Errorf("case %d: %v", i, err)
		}
	}
	if key := must(NewKey()); CheckKey(key) != nil || strings.Contains(key, "age1") {
		t.Errorf("a new key is refused, or shows its public half")
	}
}
