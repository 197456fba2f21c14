package mail

import (
	"context"
	"slices"
	"strings"

	"sluice/mail/fieldtext"
	"sluice/tracking"
)

func readAsMessageID(id string) reading { return reading{queries: []tracking.Query{{MessageID: id}}} }

// chooseWithMessageID returns the best reading of a text that may also be a Message-ID.
func (s *search) chooseWithMessageID(ctx context.Context) reading {
	id, isLabelled := fieldtext.ReadMessageID(s.typed)
	if isLabelled && id != "" {
		return readAsMessageID(id)
	}
	r := s.addSubject(ctx, s.chooseTerms(ctx))
	switch {
	case id == "":
	case len(r.queries) == 1 && len(r.periods)+len(r.notes) == 0 && len(r.queries[0].Addresses)+len(r.queries[0].Words) > 0 && !r.guessed:
		r.queries[0].MessageID = id // one query finds both, so a search for an address reads no more than before
	case strings.ContainsAny(s.typed, "@<"): // a part of it looks like a date, or like one of our ids
		if found, _ := s.try(ctx, readAsMessageID(id), 1); len(found.Mail) > 0 {
			return readAsMessageID(id)
		}
	}
	return r
}

// narrowTo returns the reading to describe for some results: only the Message-ID, if that has found them all.
func (r reading) narrowTo(found []tracking.Outcome) reading {
	if len(found) == 0 || slices.ContainsFunc(found, func(o tracking.Outcome) bool { return o.MessageID == "" }) {
		return r
	}
	return readAsMessageID(found[0].MessageID)
}
