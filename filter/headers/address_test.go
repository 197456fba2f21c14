package headers

import (
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestWellFormed(t *testing.T) {
	for address, want := range map[string]bool{
		"a@x.test": true, "a@[192.0.2.1]": true, `"a b"@x.test`: true, "ä@пример.test": true, "a@x": false,
		"": false, "a": false, "@x.test": false, "a@": false, "a@.test": false, "a b@x.test": false,
		"a@@x.test": false, "a@x..test": false, "a@[192.0.2.1": false, "a@x_y.test": false,
	} {
		m := firstOf([]byte("<" + address + ">"))
		if got := m.wellFormed(); got != want {
			t.Errorf("%s: %v", address, got)
		}
	}
}

func TestClaimedDomain(t *testing.T) {
	for name, want := range map[string]string{
		"PayPal.com": "PayPal.com", "service@paypal.test": "@paypal.test", "'Ann' (ann@x.test)": "@x.test",
		"J.Smith": "", "node.js": "", "Inc. and Co.": "", "www.x.org!": "www.x.org", "": "", ".com": "", "a.b.net/path": "a.b.net",
		"v1.2 update@": "", "mail: info@x.test.": "@x.test", "dot.common": "",
	} {
		domain, address := claimedDomain([]byte(name))
		if address {
			domain = "@" + domain
		}
		if domain != want {
			t.Errorf("%q: %q, want %q", name, domain, want)
		}
	}
}

func TestSameOwner(t *testing.T) {
	for pair, want := range map[string]bool{
		"x.com x.com": true, "a.x.com b.X.com": true, "x.co.uk y.co.uk": false, "x.com x.net": false, "x.com com": false,
		"user.github.io other.github.io": false,
	} {
		a, b, _ := strings.Cut(pair, " ")
		if got := sameOwner([]byte(a), []byte(b)); got != want {
			t.Errorf("%s: %v", pair, got)
		}
	}
}

// FuzzAddress checks that no address makes a function panic.
func FuzzAddress(f *testing.F) {
	for _, list := range []string{"a@x.test", `"O, A" <a@x.test>`, "(((", "g: a@x, b@y;", "x.com y@z.org <a@b>"} {
		f.Add(list)
	}
	f.Fuzz(func(t *testing.T, list string) {
		smtptest.LimitCPU(t)
		m := firstOf([]byte(list))
		m.wellFormed()
		claimedDomain(m.Name)
		disguiseOf(m.Name)
	})
}
