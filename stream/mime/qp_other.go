//go:build !amd64 || purego

package mime

func decodeUsualLines(dst, src []byte) (read, wrote int) { return decodeLinesPortably(dst, src) }
