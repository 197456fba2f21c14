package acme

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"testing"

	"sluice/internal/testkit/released"
	"sluice/store"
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
