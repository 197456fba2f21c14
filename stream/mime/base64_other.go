//go:build !amd64 || purego

package mime

func decodeGroupLines(dst, src []byte) (read, wrote int) { return decodeGroups(dst, src) }
