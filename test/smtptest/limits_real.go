//go:build integration

package smtptest

// limitStretch is 1, as tests with real peers stop these to see the program give up.
const limitStretch = 1
