package smtptest

// Rounds returns n, or a tenth of it under the race detector, which makes code ten
// times slower. Use it for the repetitions of tests with a single goroutine, where
// the detector has nothing to find.
func Rounds(n int) int {
	if Race {
		return max(n/10, 1)
	}
	return n
}
