package vault

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxTried is how many cards List reads in search of a transaction: 64. If that many messages are nearer to its end
// than its own, or its own is gone, the page is Unsure.
const maxTried = 64

// fillByID makes the page of Query.ID, without a list of days.
func (s *search) fillByID(ctx context.Context) error {
	n, err := parseID(s.ID)
	if err != nil || n.shelf != s.Shelf {
		return nil
	}
	g, err := s.vault.lookUp(ctx, n)
	if e, ok := s.admit(&g); ok && err == nil {
		return s.examine(ctx, []candidate{{rank: n.rank(), entry: e}})
	}
	return err
}

// keepTransaction returns the candidates of Query.Tracking. Only a card names its transaction, but the entries of one
// message share the ID in their names. So it reads one card of each message, those nearest to Until first.
func (s *search) keepTransaction(ctx context.Context, candidates []candidate) ([]candidate, error) {
	names := make([]name, len(candidates))
	for i, c := range candidates {
		names[i], _ = parseID(c.entry.ID) // it was made of a name
	}
	slices.SortFunc(names, func(a, b name) int { return cmp.Compare(a.distance(s.Until), b.distance(s.Until)) })
	other := ""
	for _, n := range names {
		if s.message != "" || n.message == other {
			continue
		}
		if s.tried == maxTried {
			s.page.Unsure = true
			break
		}
		s.tried++
		e, err := s.vault.Load(ctx, Entry{ID: n.id(), has: s.vault.maskAll()})
		switch {
		case err != nil:
			if err = s.add(ctx, examined{}, err); err != nil {
				return nil, err
			}
		case e.Card.Tracking == s.Tracking:
			s.message = n.message
			s.Since = n.time
		default:
			other = n.message
		}
	}
	return slices.DeleteFunc(candidates, func(c candidate) bool { return s.message == "" || !strings.Contains(c.rank, s.message) }), nil
}

// distance returns how long before or after a time an entry was written. For a message with pieces it can be a
// second off, as its ID has the microsecond of the first piece.
func (n name) distance(from time.Time) time.Duration {
	micro, _ := strconv.ParseInt(n.message[:microSize], 16, 64) // parseName has checked the digits
	return n.time.Add(time.Duration(micro) * time.Microsecond).Sub(from).Abs()
}
