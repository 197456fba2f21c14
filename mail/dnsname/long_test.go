package dnsname

import (
	"strings"
	"testing"
)

func TestLongNamesAreNotConverted(t *testing.T) {
	if _, err := ToASCII(strings.Repeat("中", 1000) + ".test"); err != errTooLong {
		t.Errorf("a long label: %v", err)
	}
	if got, err := ToASCII("bü" + strings.Repeat("\u00ad", 5000) + "cher.test"); got != "xn--bcher-kva.test" {
		t.Errorf("a name with soft hyphens is %.50q, %v", got, err)
	}
}
