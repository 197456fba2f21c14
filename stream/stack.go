package stream

// stackRoom makes a stack grow to 16 KiB, which is enough for RCPT and an ordinary message.
const stackRoom = 11 << 10

// growStack gives the calling goroutine the stack that a transaction needs, in one step. The runtime
// would double it several times, deep in calls, and each time adjust every frame. It costs nothing
// if the stack is large enough, and the collector shrinks the stack of a waiting session as before.
func growStack() { holdFrame(-1) }

// holdFrame has a large frame, which it does not even clear for a negative i.
//
//go:noinline
func holdFrame(i int) byte {
	if i < 0 {
		return 0
	}
	var room [stackRoom]byte
	room[i] = 1
	return room[i/2]
}
