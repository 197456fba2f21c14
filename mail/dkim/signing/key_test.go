package signing

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/miekg/dns"
)

var rsaFile = sync.OnceValue(func() []byte { return must(MakeKey(RSA)) })

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestZoneLine(t *testing.T) {
	k := must(ParseKey("Bücher.test.", "S1", rsaFile()))
	rr := must(dns.NewRR(k.ZoneLine())).(*dns.TXT)
	if rr.Hdr.Name != "s1._domainkey.xn--bcher-kva.test." || strings.Join(rr.Txt, "") != k.Record || len(strings.Split(k.ZoneLine(), `"`)[1]) != 255 {
		t.Error(k.ZoneLine())
	}
}

// A key file that is accepted makes signatures.
func FuzzKeyFile(f *testing.F) {
	r, file := rand.New(rand.NewPCG(1, 2)), must(MakeKey(Ed25519))
	for range 50 {
		changed := bytes.Clone(file)
		changed[r.IntN(len(changed))] = byte('A' + r.IntN(26))
		f.Add(changed)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		if k, err := ParseKey("x.test", "s", file); err == nil && selectors(t, NewKeyring([]*Key{k}, holderOf, nil), "x.test") != "s.x.test" {
			t.Error("no signature")
		}
	})
}
