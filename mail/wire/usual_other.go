//go:build !amd64 || purego

package wire

// skipUsualLines leaves all lines to lines.scan.
func skipUsualLines([]byte) int { return 0 }
