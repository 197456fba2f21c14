package settings

import (
	"fmt"
	"strconv"
	"strings"
)

// A typing error can take a domain from its holder. So the file's sign-out of such a domain can be taken back. Its
// record says how, and older pods take both of these values for a plain sign-out:
//
//	away EARLIER HOLDER  The domain has left HOLDER. EARLIER is the tenure.SignOut that it had until then.
//	back EARLIER         It has returned in time, so EARLIER is in force again.
const (
	awayPrefix = "away "
	backPrefix = "back "

	longestAbsence = day
)

// readSessionsEnd returns the tenure.SignOut that a record of sessionsEndKind puts in force.
func readSessionsEnd(r record) int64 {
	if text, isBack := strings.CutPrefix(string(r.value), backPrefix); isBack {
		if earlier, err := strconv.ParseInt(text, 10, 64); err == nil {
			return earlier
		}
	}
	return r.version.time
}

// findAbsence reports whether a domain's last sign-out can still be taken back for a Holder, and returns the one before.
func (s *clearing) findAbsence(domain, holder string) (earlier string, ok bool) {
	r, _ := s.book.single(domain, sessionsEndNumber)
	text, isAway := strings.CutPrefix(string(r.value), awayPrefix)
	earlier, left, _ := strings.Cut(text, " ")
	return earlier, isAway && left == holder && s.now-r.version.time <= longestAbsence.Microseconds()
}

// suspendSessions is endSessions for a domain that the file has taken from a Holder, and has given to no tenant.
func (s *clearing) suspendSessions(domain, holder string) {
	if _, isAway := s.findAbsence(domain, holder); !isAway {
		s.putSessionsEnd(domain, fmt.Sprintf("%s%d %s", awayPrefix, s.book.findSessionsEnd(domain), holder))
	}
}

// resumeSessions takes that back, if the domain is in time and returns to the same Holder.
func (s *clearing) resumeSessions(domain, holder string) {
	if earlier, isAway := s.findAbsence(domain, holder); isAway {
		s.putSessionsEnd(domain, backPrefix+earlier)
	}
}
