package tenure

import "time"

// SignedOut is the kind of the record of access that ends the sessions and links of the mailbox in its name.
const SignedOut = "sign_out"

// SignOutLife is how long a SignOut is sure to be known: a year. No cookie or link may last longer.
const SignOutLife = 365 * 24 * time.Hour

// A SignOut is when the sessions and links of an address were last ended, in microseconds since 1970. 0: never.
// Each is greater than the one before, whatever the clocks say. Only that of a domain which returns to the file is taken back.
type SignOut int64

// Ends reports whether s ends a cookie or a link. known is the SignOut that was in force when that was made, so no
// clock is asked. The formats of 0.8.0 lack it, and then the time decides.
func (s SignOut) Ends(known *SignOut, made time.Time) bool {
	if known != nil {
		return *known < s
	}
	return s != 0 && made.UnixMicro() <= int64(s)
}
