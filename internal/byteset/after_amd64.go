//go:build !purego

package byteset

// skipToAfter returns the length of the blocks at the beginning of b in which no pair of an After begins.
// It may return less.
//
//go:noescape
func skipToAfter(first byte, second *Set, b []byte) int
