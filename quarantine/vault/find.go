package vault

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// errComplete ends a search that has passed the last entry of its one message.
var errComplete = errors.New("the message is complete")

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

// fillWithMessage makes the page of Query.OneMessage. Most messages are a moment before Until, so it looks there first.
// But a message with pieces has the microsecond of the first, and can rank anywhere in its second.
func (s *search) fillWithMessage(ctx context.Context) error {
	since, skip := s.Since, s.Skip
	recent := s.Until.Add(-time.Second).Truncate(time.Second)
	if recent.After(since) {
		s.Since = recent
	}
	start := fmt.Sprintf("%s-%05x", s.Until.UTC().Format(rankLayout), s.Until.Nanosecond()/1000)
	s.before = start
	if err := s.fillPage(ctx); err != nil || len(s.page.Entries) > 0 || s.page.Next != "" {
		return err
	}
	s.Since, s.before = since, beyond
	s.Skip = func(e Entry) bool {
		isTried := !e.Time.Before(recent) && nameOf(e).rank() < start
		return isTried || skip != nil && skip(e)
	}
	if s.vault.latest().Sub(s.vault.now()) > time.Minute { // entries may be dated ahead of the machine's clock
		s.Until = time.Time{}
	}
	return s.fillPage(ctx)
}

// nameOf returns the name of an entry from a list.
func nameOf(e Entry) name {
	n, _ := parseID(e.ID) // it was made of a name
	return n
}
