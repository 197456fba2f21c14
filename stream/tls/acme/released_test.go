package acme

import (
	"context"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/test/released"
)

// A certificate that the release has ordered is offered, and counts as the wanted one: also among its pods.
func TestReleasedCertificateIsOffered(t *testing.T) {
	block, _ := pem.Decode([]byte(released.Trial.Read(t, "tls.key")))
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	s := &Settings{Directory: "https://127.0.0.1:14001/dir", Keys: []crypto.Signer{key.(crypto.Signer)}, Names: []string{"mx.test"}}
	released.Third.Bubble(t, func(t *testing.T, tokens released.Tokens) {
		a := newArchive(store.NewSet(released.Trial.Store(t)), released.Keys())
		err := a.look(t.Context(), tokens.Time)
		if c := a.choose(s); err != nil || c == nil || c.For != s.id() || !slices.Equal(c.leaf.DNSNames, s.Names) || !slices.Contains(a.listed, c.name) {
			t.Errorf("got %+v, %v", c, err)
		}
	})
	m := &Manager{settings: s}
	if got, want := string(m.answer(t.Context(), nil)), released.Third.Read(t, "calls/60-answer"); got != want {
		t.Errorf("pods are told %q, want %q", got, want)
	}
}

func TestReleasedChainIsFetchedAndPassedOn(t *testing.T) {
	released.Fourth.Bubble(t, func(t *testing.T, _ released.Tokens) {
		call, answer := released.Fourth.Read(t, "calls/60-call"), released.Fourth.Read(t, "calls/60-answer")
		old := &pod{handle: func(_ context.Context, body []byte) []byte {
			if string(body) != call {
				t.Fatalf("the release is asked %q, want %q", body, call)
			}
			return []byte(answer)
		}}
		m := &Manager{Pods: &pod{world: &world{pods: []*pod{old}}}, Now: time.Now, settings: &Settings{}, archive: newArchive(store.NewSet(), released.Keys())}
		if m.fetchChains(t.Context()); len(m.archive.listed) != 1 {
			t.Fatalf("got the chains %q", m.archive.listed)
		}
		m.used = m.archive.known[m.archive.listed[0]]
		if got := m.answer(t.Context(), []byte(call)); string(got) != answer {
			t.Errorf("pods are told %q, want %q", got, answer)
		}
	})
}
