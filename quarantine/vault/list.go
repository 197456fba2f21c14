package vault

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/internal/casefold"
	"sluice/mail/dnsname"
	"sluice/mail/fieldtext"
)

const (
	// searchTime is when List stops, if it has got any further by then: 5 s.
	searchTime = 5 * time.Second
	// cardsAtOnce is how many cards are read at a time: 64. listsAtOnce is the same for lists: 16.
	cardsAtOnce, listsAtOnce = 64, 16
	// maxCandidates is how many of the newest names List keeps: 10,000, about 8 MB. If it gets through them all,
	// it lists again.
	maxCandidates = 10_000
	// fewNames is the least that List tries in a day before it turns to the timeline: 200 names. They take one
	// request and show their marks, whereas each entry from the timeline takes a request for these.
	fewNames = 200
	// namesForOne is the same for Query.OneMessage: 16.
	namesForOne = 16

	defaultLimit, maxLimit = 100, 1000
)

// A Query selects entries of one shelf. Removed and expired entries are never selected, nor sent ones on Waiting.
type Query struct {
	Shelf Shelf
	Scope Scope
	// Since and Until limit Entry.Time: Since counts, Until does not. Zero: no limit.
	Since, Until time.Time
	// Skip leaves out entries before their cards are read. Nil: none. List may first ask it and Match about an entry
	// as if that had no marks; what they leave out then, stays out.
	Skip func(Entry) bool
	// Next continues after an earlier answer: Page.Next for List, the last Entry.ID for Walk.
	Next string

	// The other fields are for List alone.

	// ID selects one entry, and no other is read.
	ID string
	// OneMessage selects only the entries of the first message that matches. The search begins at Until, to the
	// microsecond, and reads little ahead. Page.Next then only says that the time was up.
	OneMessage bool
	// Words must all occur, in any case, in the sender, the author or the subject. With InText they may also be
	// in the text and the names of attachments.
	Words  string
	InText bool
	// IsSubject reports whether a subject matches in place of Words. Nil: none does. Calls come at the same time.
	IsSubject func(string) bool
	// MessageID, without angle brackets, matches in place of Words too.
	MessageID string
	// Match leaves out entries for which it returns false. Nil: none. Calls come one after the other.
	Match func(Entry) bool
	// Limit is the size of a full page. Zero means 100; the most is 1,000.
	Limit int
}

// A Page is an answer of List.
type Page struct {
	Entries []Entry // the newest first
	// Next is empty on the last page. A page may be short or empty and still have one, as List stops after 5 s,
	// or after twice the time for listing names if that is more.
	Next string
	// These count the entries that were passed over because their cards do not open.
	OtherKey, KeyMissing, Damaged int
}

// validNext matches a day, and name.rank.
var validNext = regexp.MustCompile(`^[0-9]{8}(_[0-9]{6}-[0-9a-f]{24}-[0-9]{1,7}_[0-9a-f]{32})?$`)

// List returns a page of entries with their cards, the newest first.
func (v *Vault) List(ctx context.Context, q Query) (Page, error) {
	if q.Next != "" && !validNext.MatchString(q.Next) {
		return Page{}, ErrNext
	}
	s := &search{
		vault: v, filter: v.newFilter(q), words: strings.Fields(casefold.String(q.Words)),
		limit: min(cmp.Or(max(q.Limit, 0), defaultLimit), maxLimit), before: cmp.Or(q.Next, beyond),
		deadline: time.Now().Add(searchTime),
	}
	fill := s.fillPage
	if q.ID != "" {
		fill = s.fillByID
	} else if q.OneMessage {
		fill = s.fillWithMessage
	}
	if err := fill(ctx); err != nil && !errors.Is(err, errComplete) {
		return Page{}, err
	}
	return s.page, nil
}

// A search is one call of List.
type search struct {
	vault *Vault
	*filter
	words    []string
	limit    int
	deadline time.Time

	before string // all entries from this rank on are dealt with
	page   Page
	// turn is how many names are tried next, first of whole days and then of the timeline. Zero: it is not used.
	turn     int
	timeline time.Time // from when on that is complete

	asking sync.Mutex // guards the calls of Skip and Match while cards are read
}

// A candidate is an entry whose card has not been read.
type candidate struct {
	rank  string
	entry Entry
	// unmarked is set for an entry from the timeline, whose marks are not known yet.
	unmarked bool
}

func (s *search) fillPage(ctx context.Context) error {
	days, err := s.findDays(ctx, s.vault.newLister())
	if err != nil {
		return err
	}
	// One day may fill the page, so few are listed at first.
	batch := 1
	if s.boxes != nil && !s.isWide() {
		batch = 4
	}
	if s.Shelf == Held && (s.boxes == nil || s.OneMessage) {
		if begins, ok := s.vault.findTimeline(); ok {
			s.turn, s.timeline = max(fewNames, 2*s.limit), begins
			if s.OneMessage {
				s.turn = namesForOne
			}
		}
	}
	for ; ; batch = min(3*batch, listsAtOnce) {
		days = slices.DeleteFunc(days, func(day string) bool { return day >= s.before })
		if len(days) == 0 {
			return nil
		}
		if s.isLate() {
			s.page.Next = s.before
			return nil
		}
		some, began := days[max(len(days)-batch, 0):], time.Now()
		candidates, err := s.gather(ctx, some)
		reached := some[0]
		if errors.Is(err, errMore) {
			candidates, reached, err = s.skim(ctx, some[len(some)-1])
		} else if len(candidates) == maxCandidates {
			reached = candidates[maxCandidates-1].rank
		}
		// The next call has to list these days again. So cards get at least as much time as their names took, or a
		// slow store would be listed once for each card.
		if fair := time.Now().Add(time.Since(began)); len(candidates) > 0 && fair.After(s.deadline) {
			s.deadline = fair
		}
		if err == nil {
			err = s.examine(ctx, candidates)
		}
		if err != nil || s.page.Next != "" {
			return err
		}
		s.before = reached
	}
}

// skim returns the next candidates of a day from the timeline, and the rank that they reach.
//
// The timeline is the shorter way for a large scope, and whole days are for a small one. Which this is, is not known.
// So they take turns that grow, and a page costs a few times the shorter way at most.
func (s *search) skim(ctx context.Context, day string) (found []candidate, reached string, err error) {
	l, before := &lister{vault: s.vault, most: min(s.turn, maxCandidates)}, s.before
	s.turn *= 4
	if !s.Until.IsZero() {
		before = min(before, s.Until.Add(time.Second).UTC().Format(rankLayout))
	}
	reached = s.before
	for n, err := range l.scanTimeline(ctx, day, before) {
		switch {
		case errors.Is(err, errMore):
			return found, reached, nil
		case err != nil:
			return nil, "", err
		case n.time.Before(s.timeline):
			s.turn = 0
			return found, reached, nil
		case n.time.Before(s.Since):
			return found, day, nil
		}
		reached = n.rank()
		if e, ok := s.admit(&group{name: n, has: s.vault.maskAll()}); ok {
			found = append(found, candidate{reached, e, true})
		}
	}
	if day <= formatDay(s.timeline) { // older entries of this day may be missing
		s.turn = 0
		return found, reached, nil
	}
	return found, day, nil
}

// isLate reports whether the time is up. It is not before the first step, or the next call would get no further.
func (s *search) isLate() bool {
	return s.before != cmp.Or(s.Next, beyond) && !time.Now().Before(s.deadline)
}

// gather returns the newest candidates of some days, the newest first, or errMore if that takes more than a turn.
func (s *search) gather(ctx context.Context, days []string) ([]candidate, error) {
	var mu sync.Mutex // guards found, and the calls of Skip
	var found []candidate
	keepNewest := func() {
		slices.SortFunc(found, func(a, b candidate) int { return strings.Compare(b.rank, a.rank) })
		found = found[:min(len(found), maxCandidates)]
	}
	consider := func(g *group) {
		mu.Lock()
		defer mu.Unlock()
		if rank := g.rank(); rank < s.before {
			if e, ok := s.admit(g); ok {
				found = append(found, candidate{rank: rank, entry: e})
			}
		}
		if len(found) >= maxCandidates*3/2 {
			keepNewest()
		}
	}
	lists, ctx := errgroup.WithContext(ctx)
	lists.SetLimit(listsAtOnce)
	for _, day := range days {
		for _, prefix := range s.prefixes {
			lists.Go(func() error {
				for g, err := range (&lister{vault: s.vault, most: s.turn}).scanGroups(ctx, s.Shelf.dayPrefix(day)+prefix, "", nil) {
					if err != nil {
						return err
					}
					if g.rank() >= s.before && strings.HasSuffix(prefix, g.box+"/") {
						break // one box is listed by time, so earlier calls have had the rest
					}
					consider(&g)
				}
				return nil
			})
		}
	}
	err := lists.Wait()
	keepNewest()
	return found, err
}

// An examined is a candidate whose card has been read.
type examined struct {
	entry   Entry
	matches bool
}

// examine adds candidates to the page, in order. It sets Next if it stops before the last.
func (s *search) examine(ctx context.Context, candidates []candidate) error {
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		s.asking.Lock() // no reader asks after this
		defer s.asking.Unlock()
		cancel()
	}()
	var reading readQueue[examined] // of the candidates from i on
	for i, c := range candidates {
		if s.OneMessage && len(s.page.Entries) > 0 && nameOf(c.entry).message != nameOf(s.page.Entries[0]).message {
			return errComplete
		}
		if len(s.page.Entries) == s.limit || s.isLate() {
			s.page.Next = s.before
			return nil
		}
		ahead := min(cardsAtOnce, len(candidates)-i)
		if len(s.words) == 0 && s.Match == nil {
			ahead = min(ahead, s.limit-len(s.page.Entries))
		}
		if s.OneMessage {
			ahead = min(ahead, 1+i/2)
		}
		for len(reading) < ahead {
			next := candidates[i+len(reading)]
			reading.start(s.vault, func() (examined, error) { return s.read(ctx, next) })
		}
		x, err := reading.next()
		if err = cmp.Or(s.add(ctx, x, err), ctx.Err()); err != nil {
			return err
		}
		s.before = c.rank
	}
	return nil
}

// read reads a candidate's card, and its marks if they are not known and may matter.
func (s *search) read(ctx context.Context, c candidate) (x examined, cardErr error) {
	x.entry, cardErr = s.vault.Load(ctx, c.entry)
	x.matches = cardErr == nil && s.hasWords(&x.entry.Card)
	if !c.unmarked {
		return x, cardErr
	}
	if cardErr == nil && (!x.matches || !s.isMatch(ctx, x.entry)) {
		return examined{}, nil
	}
	g, err := s.vault.lookUp(ctx, nameOf(c.entry))
	s.asking.Lock()
	defer s.asking.Unlock()
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return examined{}, err
	}
	e, ok := s.admit(&g)
	if !ok {
		return examined{}, ErrNone
	}
	e.Card = x.entry.Card
	return examined{e, x.matches}, cardErr
}

func (s *search) isMatch(ctx context.Context, e Entry) bool {
	s.asking.Lock()
	defer s.asking.Unlock()
	return s.Match == nil || ctx.Err() == nil && s.Match(e)
}

func (s *search) add(ctx context.Context, x examined, err error) error {
	switch {
	case err == nil:
		if x.matches && s.isMatch(ctx, x.entry) {
			s.page.Entries = append(s.page.Entries, x.entry)
		}
	case errors.Is(err, ErrOtherKey):
		s.page.OtherKey++
	case errors.Is(err, ErrKeyMissing):
		s.page.KeyMissing++
	case errors.Is(err, ErrDamaged):
		s.page.Damaged++
	case !errors.Is(err, ErrNone): // else it was removed since the list
		return err
	}
	return nil
}

func (s *search) hasWords(c *Card) bool {
	if len(s.words) == 0 || s.IsSubject != nil && s.IsSubject(c.Subject) || c.HasMessageID(s.MessageID) {
		return true
	}
	fields := []string{c.Envelope.From, c.From, c.Name, c.Subject}
	if c.Outgoing {
		fields = append(fields, c.Envelope.To)
	}
	if s.InText {
		fields = append(append(fields, c.Attachments...), c.Text)
	}
	text := casefold.String(strings.Join(fields, "\n"))
	return !slices.ContainsFunc(s.words, func(word string) bool { return !strings.Contains(text, word) && !c.IsSentTo(word) })
}

// IsSentTo reports whether a word of a search is the address that the sender used, and the mailbox has another. A part of an
// address is not enough, as a word such as the company's name would find all of its mail.
func (c *Card) IsSentTo(word string) bool {
	if !strings.Contains(word, "@") {
		return false
	}
	word = foldAddress(word)
	return word != foldAddress(c.Mailbox) && (word == foldAddress(c.Envelope.To) || word == foldAddress(c.Envelope.Given))
}

// foldAddress returns an address in a form for comparing. Package mailaddr would bring policy into the vault.
func foldAddress(address string) string {
	domain := strings.LastIndexByte(address, '@') + 1
	return casefold.String(address[:domain]) + dnsname.Fold(address[domain:])
}

// HasMessageID reports whether the message has this id, which is without angle brackets.
func (c *Card) HasMessageID(id string) bool {
	return id != "" && strings.EqualFold(id, fieldtext.TrimMessageID(c.MessageID))
}
