//go:build !purego

package byteset

import "golang.org/x/sys/cpu"

// Without AVX2 each function jumps to its portable twin.
var hasAVX2 = cpu.X86.HasAVX2

//go:noescape
func find(s *Set, b []byte) int

//go:noescape
func findUpTo(s *Set, b []byte, c byte) (first, end int)

//go:noescape
func findPair(first, second *Set, b []byte) int

//go:noescape
func mark(s *Set, block *[BlockSize]byte) uint64
