package traits

import (
	"strings"
	"testing"

	"sluice/filter/sites"
)

// Each name of homes.txt can be found, and no host is one at which anybody gets a page.
func TestHomes(t *testing.T) {
	known := sites.Default()
	if len(homes) == 0 {
		t.Fatal("homes.txt has no rows")
	}
	for name, hosts := range homes {
		if known.Claimed(name, "x.test") != name && ClassifyWords([]string{name}) != BrandName {
			t.Errorf("%q is no brand", name)
		}
		for _, host := range hosts {
			if host = strings.TrimSuffix(host, "/*"); known.Of(host)&^sites.Mailbox != 0 || strings.HasPrefix(host, "www.") {
				t.Errorf("%s cannot be a host of %s", host, name)
			}
		}
	}
}
