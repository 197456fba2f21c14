// Package stage names the checks of a session, so that a built-in module can tell the chain at which of them it
// has nothing to wait for. These need no goroutine and no deadline.
package stage

// A Stage is the point of a session at which modules are asked for a check.
type Stage uint8

const (
	Connect Stage = iota
	Helo
	Mail
	Rcpt
	Greylist
	End // all scanners have finished, or their time is over
)
