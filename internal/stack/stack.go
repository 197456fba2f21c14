// Package stack gives a goroutine the stack that it will need, in one step. The runtime would double it
// several times, deep in calls, and each time adjust every frame. That takes 5 % of the CPU time of a new client
// that is turned away.
package stack

// The frames that make a small stack grow to these sizes.
type (
	KiB8  [5 << 10]byte
	KiB16 [11 << 10]byte
	KiB32 [23 << 10]byte
)

// Grow makes the caller's stack as large as the name of Size says. It costs nothing if the stack is large
// enough, and the collector shrinks the stack of a waiting goroutine as before.
func Grow[Size KiB8 | KiB16 | KiB32]() { holdFrame[Size](-1) }

// holdFrame has a large frame, which it does not even clear for a negative i.
//
//go:noinline
func holdFrame[Size KiB8 | KiB16 | KiB32](i int) byte {
	if i < 0 {
		return 0
	}
	var room Size
	room[i] = 1
	return room[i/2]
}
