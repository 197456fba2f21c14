package tcptable

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func FuzzReadListeners(f *testing.F) {
	f.Add([]byte{192, 0, 2, 1}, uint16(25), "")
	f.Add(netip.IPv6Loopback().AsSlice(), uint16(8025), "\n0: 7F:X 0 0A 0 0 0 0 0 1\n")
	f.Fuzz(func(t *testing.T, octets []byte, port uint16, other string) {
		readListeners(strings.NewReader(other))
		address, ok := netip.AddrFromSlice(octets)
		if !ok {
			return
		}
		at := netip.AddrPortFrom(address, port)
		ends := formatEnds(at, netip.AddrPortFrom(address, 0), len(octets))
		table := "heading\n" + formatRow(ends, "0A", 0, 77) + formatRow(ends, established, 0, 78) + other
		if got := readListeners(strings.NewReader(table)); !slices.Equal(got, []listener{{at, "77"}}) {
			t.Errorf("got %v from:\n%s", got, table)
		}
	})
}
