package signing

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAddedKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		z, added := &zone{}, map[string][]Added{}
		add := func(domain, selector string) *Key {
			text := must(MakeKey(Ed25519))
			added[domain] = append(added[domain], Added{selector, string(text)})
			return must(ParseKey(domain, selector, text))
		}
		nobody := func(string) (string, bool) { return "", false } // as in a file that has no tenants
		r := NewKeyring([]*Key{newKey("x.test", "file")}, nobody, func() Resolver { return z })
		r.Follow(holderOf, func(domain string) []Added { return added[domain] })
		want := func(domain, signers string) {
			t.Helper()
			if got := selectors(t, r, domain); got != signers {
				t.Errorf("%s is signed by %q, want %q", domain, got, signers)
			}
		}
		want("guest.x.test", "") // another tenant's
		first := add("y.test", "z")
		want("y.test", "z.y.test")
		second := add("y.test", "a")
		z.set(false, first)
		want("y.test", "z.y.test")
		z.set(false, first, second)
		want("y.test", "z.y.test")
		time.Sleep(waitingInterval)
		want("y.test", "a.y.test")
		z.set(true)
		time.Sleep(lookInterval)
		want("y.test", "a.y.test")
		delete(added, "y.test")
		want("y.test", "")

		z.set(false, add("x.test", "new"))
		want("lab.x.test", "new.x.test")
		want("guest.x.test", "")
	})
}
