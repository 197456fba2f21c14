package dnsname

import "testing"

func TestDomain(t *testing.T) {
	for name, want := range map[string]string{"a.b.shop.test": "shop.test", "a.shop.co.uk": "shop.co.uk", "co.uk": "co.uk", "": ""} {
		if got := Domain(name); got != want {
			t.Errorf("%q: %q, want %q", name, got, want)
		}
	}
}
