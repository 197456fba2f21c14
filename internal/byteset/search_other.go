//go:build !amd64 || purego

package byteset

func find(s *Set, b []byte) int                  { return findPortably(s, b) }
func findPair(first, second *Set, b []byte) int  { return findPairPortably(first, second, b) }
func mark(s *Set, block *[BlockSize]byte) uint64 { return markPortably(s, block) }

func findUpTo(s *Set, b []byte, c byte) (first, end int) { return findUpToPortably(s, b, c) }
