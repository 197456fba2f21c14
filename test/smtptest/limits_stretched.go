//go:build !integration

package smtptest

// limitStretch is 10, by which 20 other processes slow a test on two cores. More would lengthen the tests that wait
// for a limit to pass.
const limitStretch = 10
