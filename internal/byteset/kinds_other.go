//go:build !amd64 || purego

package byteset

func readKinds(k *Kinds, block *Block, b []byte) { readKindsPortably(k, block, b) }
