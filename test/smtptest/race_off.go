//go:build !race

package smtptest

// Race reports whether the race detector is on.
const Race = false
