//go:build !purego

package byteset

//go:noescape
func readKinds(k *Kinds, block *Block, b []byte)
