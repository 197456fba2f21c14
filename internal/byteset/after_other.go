//go:build !amd64 || purego

package byteset

func skipToAfter(byte, *Set, []byte) int { return 0 }
