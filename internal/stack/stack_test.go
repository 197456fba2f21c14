package stack

import (
	"runtime/debug"
	"testing"
	"unsafe"
)

// descend calls itself until it has used about n KiB of stack.
//
//go:noinline
func descend(n int) byte {
	var room [1 << 10]byte
	if room[n] = 1; n > 1 {
		return descend(n-1) + room[n/2]
	}
	return room[n/2]
}

// A compiler that drops the unused frame would silently bring the copying back.
func TestGrownStackDoesNotMove(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection shrinks stacks
	for used, grow := range map[int]func(){4: Grow[KiB8], 9: Grow[KiB16], 24: Grow[KiB32]} {
		moved := make(chan bool)
		go func() {
			var local byte
			grow()
			before := uintptr(unsafe.Pointer(&local))
			descend(used)
			moved <- before != uintptr(unsafe.Pointer(&local))
		}()
		if <-moved {
			t.Errorf("%d KiB: the stack was copied again", used)
		}
	}
}
