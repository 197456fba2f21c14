package signing

import (
	"context"
	"crypto"
	"log/slog"
	"net"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sluice/test/smtptest"
)

func holderOf(domain string) (string, bool) {
	switch {
	case domain == "guest.x.test" || domain == "y.test":
		return "y", true
	case domain == "x.test" || strings.HasSuffix(domain, ".x.test") || strings.HasSuffix(domain, ".below.test") || domain == "x.host.test":
		return "x", true
	}
	return "", false
}

func newKey(domain, selector string) *Key {
	return must(ParseKey(domain, selector, must(MakeKey(Ed25519))))
}

// selectors returns SELECTOR.DOMAIN of each signature that a message from the domain gets.
func selectors(t *testing.T, r *Keyring, domain string) string {
	fields := must(r.Sign(t.Context(), domain, [][]byte{[]byte("From: a@" + domain + "\r\n\r\n")}))
	var all []string
	for _, m := range regexp.MustCompile(`\sd=(\S+);\s+s=(\S+);`).FindAllSubmatch(fields, -1) {
		all = append(all, string(m[2])+"."+string(m[1]))
	}
	return strings.Join(all, " ")
}

func TestWhoseKey(t *testing.T) {
	r := NewKeyring([]*Key{
		must(ParseKey("x.test", "r", rsaFile())), newKey("x.test", "e"), newKey("lab.x.test", "e"), newKey("below.test", "e"), newKey("host.test", "e"),
	}, holderOf, nil)
	for domain, want := range map[string]string{
		"x.test":        "r.x.test e.x.test",
		"a.b.x.test":    "r.x.test e.x.test",
		"a.lab.x.test":  "e.lab.x.test",
		"a.below.test":  "e.below.test",
		"mx.host.test":  "e.host.test", // nobody's: our own mail
		"x.host.test":   "",            // the parent is not the tenant's
		"guest.x.test":  "",            // another tenant below x.test
		"y.test":        "",
		"notbelow.test": "",
		"":              "",
	} {
		if got := selectors(t, r, domain); got != want {
			t.Errorf("%q is signed by %q, want %q", domain, got, want)
		}
	}
}

// A zone answers for its keys after a second.
type zone struct {
	Resolver
	mu   sync.Mutex
	keys []*Key
	down bool
}

func (z *zone) set(down bool, keys ...*Key) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.down, z.keys = down, keys
}

func (z *zone) Close() {}

func (z *zone) LookupTXT(_ context.Context, name string) ([]string, error) {
	time.Sleep(time.Second)
	z.mu.Lock()
	defer z.mu.Unlock()
	for _, k := range z.keys {
		if k.Name() == name && !z.down {
			return []string{k.Record}, nil
		}
	}
	return nil, &net.DNSError{IsNotFound: !z.down}
}

func TestRotation(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		z, files := new(zone), map[string][]byte{"a": must(MakeKey(Ed25519)), "b": must(MakeKey(Ed25519)), "c": must(MakeKey(Ed25519))}
		key := func(selector string) *Key { return must(ParseKey("x.test", selector, files[selector])) }
		var r *Keyring
		load := func(keys ...*Key) {
			next := NewKeyring(keys, holderOf, func() Resolver { return z })
			next.Succeed(r)
			r = next
		}
		want := func(when string, after time.Duration, selector, faults string) {
			t.Helper()
			time.Sleep(after)
			got, found := selectors(t, r, "x.test"), ""
			synctest.Wait()
			for _, f := range r.Faults() {
				found += f.Key.Selector + map[bool]string{true: "!", false: "?"}[f.Signs]
			}
			if got != selector+".x.test" || found != faults {
				t.Errorf("%s: %s signs with faults %q, want %s with %q", when, got, found, selector, faults)
			}
		}
		z.set(false, key("b"))
		load(key("a"), key("b"))
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go r.Watch(ctx, slog.New(slog.DiscardHandler))
		want("the first message waits for the DNS", 0, "b", "")

		load(key("a"), key("b"), key("c"))
		want("a key is appended", time.Minute, "b", "c?")
		z.set(false, key("b"), key("c"))
		want("it is published", 58*time.Minute, "b", "c?")
		want("an hour later", 2*time.Minute, "c", "")

		z.set(true)
		want("the DNS fails", 3*time.Hour, "c", "")
		load(key("a"), key("b"), key("c"))
		want("a reload meanwhile", time.Minute, "c", "")
		z.set(false, key("b"))
		want("the record is gone", 2*time.Minute, "b", "c?")

		files["b"] = must(MakeKey(Ed25519))
		load(key("a"), key("b"))
		want("another key under a confirmed name", 0, "a", "a!b?")
	})
}

// BenchmarkSign signs a message of 2 kB, and for comparison only a hash.
func BenchmarkSign(b *testing.B) {
	message := [][]byte{[]byte("From: a@x.test\r\nTo: b@y.test\r\nSubject: Minutes\r\n\r\n"), smtptest.Lines(26)}
	keys := []*Key{must(ParseKey("x.test", "r", rsaFile())), newKey("x.test", "e")}
	for _, k := range keys {
		r := NewKeyring([]*Key{k}, holderOf, nil)
		b.Run(k.Algorithm, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				must(r.Sign(b.Context(), "x.test", message))
			}
		})
	}
	b.Run("only the RSA operation", func(b *testing.B) {
		for b.Loop() {
			must(keys[0].Key.Sign(nil, make([]byte, 32), crypto.SHA256))
		}
	})
}
