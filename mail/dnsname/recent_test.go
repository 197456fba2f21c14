package dnsname

import (
	"fmt"
	"strings"
	"testing"
)

func TestDomainOfRepeatedNames(t *testing.T) {
	for i := range 4 * len(recent) {
		domain := fmt.Sprintf("%s%d.co.uk", strings.Repeat("a", i%300), i)
		for range 2 {
			for name, want := range map[string]string{"www." + domain: domain, domain: domain, "." + domain: "." + domain, "": ""} {
				if got := Domain(name); got != want {
					t.Fatalf("Domain(%q) = %q, want %q", name, got, want)
				}
			}
		}
	}
}
