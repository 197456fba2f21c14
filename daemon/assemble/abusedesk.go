package assemble

import (
	"slices"
	"strings"

	"sluice/filter"
)

// exceptAbuseReports returns e with a module that leaves out messages that go only to abuse desks. Such a message
// is meant to have spam in it, and is worth most when lists and reports already know that spam.
func exceptAbuseReports(e filter.Entry) filter.Entry {
	e.Module = reportSkipper{e.Module}
	return e
}

type reportSkipper struct{ filter.Module }

// Open implements filter.ContentModule.
func (r reportSkipper) Open(s *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if len(e.Recipients) > 0 && !slices.ContainsFunc(e.Recipients, isNoAbuseDesk) {
		return nil
	}
	return r.Module.(filter.ContentModule).Open(s, e, ch)
}

// isNoAbuseDesk reports whether a recipient is anybody but abuse@ (RFC 2142 section 4).
func isNoAbuseDesk(r filter.Recipient) bool { return !strings.EqualFold(r.To.Local(), "abuse") }
