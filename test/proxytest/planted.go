package proxytest

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"strings"
	"testing"
)

// A Planted is a key or a secret that no output may have.
type Planted struct {
	Name, Text string
	Core       string // the part of Text that is secret
	// OnlyByOrigin: it is like any other text, so it is known only if it comes from a file or a variable.
	OnlyByOrigin bool
	// LikeName: a setting such as a name takes it from the file, and then the dump has it.
	LikeName bool
}

// ListPlanted returns one of each kind.
func ListPlanted() []Planted {
	seed := sha256.Sum256([]byte("planted"))
	der, _ := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(seed[:])) // it knows this kind
	inHex, inBase64 := hex.EncodeToString(seed[:]), base64.StdEncoding.EncodeToString(seed[:])
	const age, password, words = "GFPYYSJZGFPYYSJZ7XK2W9DLM4RTQ8VNCH3E5U0A6PFYJSZG2KXW7D9LMQ", "tiger#lily/walrus@zebra", "Quokka: jumps, zigzagging vixen"
	return []Planted{
		{Name: "PEM", Text: string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})), Core: base64.StdEncoding.EncodeToString(der)},
		{Name: "OpenPGP", Text: "-----BEGIN PGP PRIVATE KEY BLOCK-----\n\n" + inBase64 + "\n=abcd\n-----END PGP PRIVATE KEY BLOCK-----\n", Core: inBase64},
		{Name: "age", Text: "AGE-SECRET-KEY-1" + age, Core: age},
		{Name: "hex", Text: inHex[:32], Core: inHex[:32], LikeName: true},
		{Name: "base64", Text: inBase64, Core: inBase64, LikeName: true},
		{Name: "URL", Text: "https://ann:tigerlilywalrus@127.0.0.1:1/", Core: "tigerlilywalrus"},
		{Name: "broken URL", Text: "redis://ann:" + password + "@127.0.0.1:1/0", Core: password},
		{Name: "words", Text: words, Core: words, OnlyByOrigin: true},
	}
}

// Check fails the test if output has six characters in a row of the secret, in any case.
func (p Planted) Check(t *testing.T, what, output string) {
	t.Helper()
	const piece = 6
	core, lower := strings.ToLower(p.Core), strings.ToLower(output)
	for i := 0; i+piece <= len(core); i++ {
		if at := strings.Index(lower, core[i:i+piece]); at >= 0 {
			t.Errorf("%s quotes the secret (%s): …%s…", what, p.Name, lower[max(0, at-120):min(len(lower), at+80)])
			return
		}
	}
}
