package dnsname

import (
	"strings"
	"testing"
)

func TestLongNamesAreNotConverted(t *testing.T) {
	for label, want := range map[string]error{
		strings.Repeat("中", 1000):      ErrTooLong,
		strings.Repeat("中", 64):        ErrTooLong,
		strings.Repeat("㍿", 22):        ErrTooLong, // each is mapped to four
		strings.Repeat("a", 63) + "ü":  ErrTooLong,
		strings.Repeat("中", 63):        nil,
		strings.Repeat("a", 64) + "。ü": nil,
	} {
		if _, err := ToASCII(label + ".test"); err != want {
			t.Errorf("%.70s: %v, want %v", label, err, want)
		}
	}
	if got, err := ToASCII("bü" + strings.Repeat("\u00ad", 5000) + "cher.test"); got != "xn--bcher-kva.test" {
		t.Errorf("a name with soft hyphens is %.50q, %v", got, err)
	}
}
