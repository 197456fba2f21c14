// Package sessionid makes the 64 bits that identify a session, and finds the time in them. With that a
// search for a message's id need not read the history of all days.
//
// The last 18 bits are the minute in which the session began, counted from 1970, and repeat after 182 days.
// The other 46 are random: at a million messages a day, one in 10^11 guesses is an id. Earlier versions made
// all bits random, so the time is only a hint.
package sessionid

import (
	"iter"
	"math/rand/v2"
	"strings"
	"time"
)

const minutes = 1<<18 - 1 // a mask

// New returns the bits for a session that begins now.
func New(now time.Time) uint64 { return rand.Uint64()&^minutes | uint64(now.Unix()/60)&minutes }

// Times yields the minutes between since and until in which a session may have begun, the latest first.
func Times(session uint64, since, until time.Time) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		last := until.Unix() / 60
		for m := last - int64((uint64(last)-session)&minutes); m >= since.Unix()/60; m -= minutes + 1 {
			if !yield(time.Unix(m*60, 0)) {
				return
			}
		}
	}
}

// Digits are those in which the bits are written. They are Crockford's: no I, L, O or U.
const Digits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

// Parse returns the bits of the session in a message's id, such as "4F4HGT0NQ0Y68.1".
func Parse(id string) (session uint64, ok bool) {
	text, _, _ := strings.Cut(id, ".")
	for _, c := range text {
		digit := strings.IndexRune(Digits, c)
		if digit < 0 {
			return 0, false
		}
		session = session<<5 | uint64(digit)
	}
	return session, text != ""
}
