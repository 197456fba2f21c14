package smtptest

import (
	"runtime"
	"slices"
	"testing"
)

// A process whose counter stands at the same place gets other ports, although nothing listens on the first ones yet.
func TestFreeAddrsAreReserved(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has abstract sockets")
	}
	before := lastPort.Load()
	first := FreeAddrs(t, 3)
	lastPort.Store(before)
	for _, addr := range FreeAddrs(t, 3) {
		if slices.Contains(first, addr) {
			t.Errorf("%s is given out twice", addr)
		}
	}
}
