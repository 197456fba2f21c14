package mail

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/tracking"
	"sluice/tracking/mailquery"
)

// A text in the search field can be meant in several ways. Each is tried with the plain queries that pods of all
// versions know, and the one that fits the mail best is searched for:
//
//	its ids
//	all that it has: addresses, words and date
//	for a sentence or a bounce, each address by itself; see rank
//
// Besides, it may be a subject or a Message-ID: see addSubject and chooseWithMessageID.

// A reading is the way in which a text was understood.
type reading struct {
	queries []tracking.Query   // without times and owners; mail that one of them finds is listed
	periods []mailquery.Period // one must match; none: any time
	refused bool               // only refused mail is listed, unless the visitor names a verdict
	notes   []string           // sentences about what the text has, and the mail has not
	pods    []tracking.Pod     // that did not answer while it was chosen
	guessed bool               // the queries have only some of the text
	subject *mailquery.Subject // mail with it is listed too, from any time; nil: none
}

const (
	// tryTime bounds the choice of a reading: 8 s, so that commands, which wait 15 s, get an answer.
	tryTime = 8 * time.Second
	// TryLimit is how many of the latest messages of each address are compared with a bounce: 200.
	TryLimit = 200
	// maxPaired is how many addresses are also tried in pairs if one has more mail than that: 3.
	maxPaired = 3
	// maxQueries is the largest number of searches for one result, 32, and queriesAtOnce how many run in parallel: 4,
	// as many as may read from the stores.
	maxQueries    = 32
	queriesAtOnce = 4
)

// A search finds the mail that a text is about.
type search struct {
	mail web.Mail
	base tracking.Query // from the other fields of the request
	text mailquery.Text
	pods []tracking.Pod // that have not answered a try

	typed   string             // the whole text as it came
	subject *mailquery.Subject // the whole text; nil: it is empty
}

// choose returns the reading that fits the mail best. It does not depend on the page or the verdict that is asked for.
func (s *search) choose(ctx context.Context) reading {
	ctx, cancel := context.WithTimeout(ctx, tryTime)
	defer cancel()
	r := s.chooseWithMessageID(ctx)
	r.pods = s.pods
	return r
}

// chooseTerms returns the best reading of the text's ids, addresses, dates and words.
func (s *search) chooseTerms(ctx context.Context) reading {
	t := &s.text
	var notes []string
	if t.Cut {
		notes = append(notes, "Only the first 256 KiB and 8 addresses of a text are read.")
	}
	done := func(r reading) reading {
		r.notes = append(notes, r.notes...)
		return r
	}
	if len(t.IDs) > 0 {
		byID := reading{queries: []tracking.Query{{IDs: t.IDs}}}
		// A word can look like a session's id.
		isSure := len(t.Addresses) == 0 && (strings.Contains(t.IDs[0], ".") || len(t.Words) < 2 && strings.ContainsAny(t.IDs[0], "0123456789"))
		if isSure || s.mayFind(ctx, byID) {
			return done(byID)
		}
		notes = append(notes, "No message has the number "+strings.Join(t.IDs, ", ")+".")
	}
	literal := reading{queries: []tracking.Query{{Addresses: t.Addresses, Words: storedWords(t.Words)}}, periods: periodsOf(t.Times, mailquery.Time.Near)}
	if t.Span != (mailquery.Period{}) {
		literal.periods = []mailquery.Period{t.Span}
	}
	if t.Form == mailquery.Terms || len(t.Addresses) == 0 {
		return done(literal)
	}
	if len(t.Words) > 0 {
		if found, _ := s.try(ctx, literal, 1); len(found.Mail) > 0 {
			return done(literal)
		}
		notes = append(notes, "No message has the other words, so they were left out.")
	}
	r, found := s.byAddresses(ctx, t.Times)
	if !found && len(t.Times) > 0 && !t.Dated {
		if anyDay, found := s.byAddresses(ctx, nil); found {
			r, notes = anyDay, append(notes, "No such mail is from the date in the text, so it was left out.")
		}
	}
	r.guessed = len(t.Words) > 0 || t.Form == mailquery.Bounce
	return done(r)
}

// try returns the latest mail of a reading. whole is false if there may be mail that could not be looked at.
func (s *search) try(ctx context.Context, r reading, limit int) (found tracking.Result, whole bool) {
	found, err := s.run(ctx, r, s.baseOfTry(limit))
	return found, !s.noteSilent(found.Pods) && err == nil && found.Next == ""
}

func (s *search) baseOfTry(limit int) tracking.Query {
	base := s.base
	base.Verdict, base.Shadow, base.Would, base.Shown, base.Next, base.Count, base.Limit = "", false, "", nil, "", false, limit
	return base
}

func (s *search) mayFind(ctx context.Context, r reading) bool {
	found, whole := s.try(ctx, r, 1)
	return len(found.Mail) > 0 || !whole
}

// byAddresses returns the reading for the best of the messages that have one of the text's addresses, and
// whether there is any.
func (s *search) byAddresses(ctx context.Context, times []mailquery.Time) (r reading, found bool) {
	r.periods = periodsOf(times, mailquery.Time.Around)
	near := periodsOf(times, mailquery.Time.Near)
	if span := s.text.Span; len(times) > 0 && span != (mailquery.Period{}) {
		r.periods, near = []mailquery.Period{span}, []mailquery.Period{span}
	}
	var single, pairs []parties
	for i, a := range s.text.Addresses {
		r.queries = append(r.queries, tracking.Query{Addresses: []string{a}})
		single = append(single, parties{i, -1}, parties{-1, i})
		for k := 0; k < i && i < maxPaired; k++ {
			pairs = append(pairs, parties{i, k}, parties{k, i})
		}
	}
	matches := matches{byID: map[string]*match{}}
	if !s.addMatches(ctx, &matches, single, r.periods, "") { // what fits best may be behind the latest mail of a busy address
		s.addMatches(ctx, &matches, pairs, r.periods, "")
		s.addMatches(ctx, &matches, slices.Concat(single, pairs), r.periods, string(tracking.Refused))
	}
	var best rank
	var queries []tracking.Query
	for _, m := range matches.all {
		k, q := s.rankOf(m, near)
		if k > best {
			best, queries = k, nil
		}
		if k == best && !slices.ContainsFunc(queries, func(known tracking.Query) bool { return isSameParties(known, q) }) {
			queries = append(queries, q)
		}
	}
	if best == 0 {
		return r, false
	}
	r.queries, r.refused = queries[:min(len(queries), mailquery.MaxAddresses)], best&wasRefused != 0
	if best&isNear != 0 {
		r.periods = near
	}
	if s.text.Failed > 0 && best&(betweenTwo|toFailed) == 0 && len(s.text.Addresses) > 1 {
		r.notes = []string{"There is no such mail to " + web.Plain(s.text.Addresses[0]) + "."}
	}
	return r, true
}

// A rank says how well a message fits a sentence or a bounce. Each bit outweighs all lower ones.
type rank int

const (
	hasAddress rank = 1 << iota
	toAddress       // an address is its recipient; counts in a sentence or a bounce with several
	isNear          // it is from the very time or day
	wasRefused
	toFailed   // a bounce names its recipient as the one that failed
	betweenTwo // the text has both its sender and its recipient
)

// parties are a recipient and a sender, as indexes of the text's addresses; -1: none.
type parties struct{ to, from int }

// A match is a message with the first of the text's addresses that are its parties. Only the searches that
// found it show these, as outcomes may have hashes for addresses.
type match struct {
	*tracking.Outcome
	parties
}

type matches struct {
	all  []*match
	byID map[string]*match
}

// addMatches searches for the mail of each of some parties, and reports whether there is no more than it has added.
func (s *search) addMatches(ctx context.Context, to *matches, each []parties, periods []mailquery.Period, verdict string) (whole bool) {
	if len(each) == 0 {
		return true
	}
	address := append([]string{""}, s.text.Addresses...)
	r, base := reading{periods: periods}, s.baseOfTry(TryLimit)
	for _, p := range each {
		r.queries = append(r.queries, tracking.Query{Rcpt: address[p.to+1], From: address[p.from+1]})
	}
	base.Verdict, whole = verdict, true
	results, _ := s.runEach(ctx, r, base) // if time has run out, the last search says what is missing
	for n, result := range results {
		s.noteSilent(result.Pods)
		p := each[n/(len(results)/len(each))]
		whole = whole && len(result.Mail) < TryLimit
		for i := range result.Mail {
			m := to.byID[result.Mail[i].ID]
			if m == nil {
				m = &match{&result.Mail[i], parties{-1, -1}}
				to.byID[m.ID], to.all = m, append(to.all, m)
			}
			if m.to < 0 && p.to != m.from {
				m.to = p.to
			}
			if m.from < 0 && p.from != m.to {
				m.from = p.from
			}
		}
	}
	return whole
}

// noteSilent remembers the pods that have not answered, and reports whether there are any.
func (s *search) noteSilent(pods []tracking.Pod) bool {
	before := len(s.pods)
	s.pods = append(s.pods, slices.DeleteFunc(slices.Clone(pods), func(p tracking.Pod) bool { return p.OK })...)
	return len(s.pods) > before
}

// rankOf returns the rank of a message, and the query that finds those of the same parties.
func (s *search) rankOf(m *match, near []mailquery.Period) (k rank, q tracking.Query) {
	all, o, to, from := s.text.Addresses, m.Outcome, m.to, m.from
	switch {
	case to >= 0 && from >= 0:
		k, q = betweenTwo, tracking.Query{From: all[from], Rcpt: all[to]}
	case to >= 0 && len(all) > 1 && s.text.Form >= mailquery.Sentence:
		k, q = toAddress, tracking.Query{Rcpt: all[to]}
	case to >= 0 && s.text.Failed > 0:
		q = tracking.Query{Rcpt: all[to]}
	default:
		q = tracking.Query{Addresses: []string{all[max(to, from)]}}
	}
	if to >= 0 && to < s.text.Failed {
		k |= toFailed
	}
	if s.text.Form >= mailquery.Sentence && o.Ending() == tracking.Refused {
		k |= wasRefused
	}
	if slices.ContainsFunc(near, func(p mailquery.Period) bool { return !o.Time.Before(p.Since) && o.Time.Before(p.Until) }) {
		k |= isNear
	}
	return k | hasAddress, q
}

func isSameParties(a, b tracking.Query) bool {
	return a.From == b.From && a.Rcpt == b.Rcpt && slices.Equal(a.Addresses, b.Addresses)
}

// run returns one page of the mail that a reading finds.
func (s *search) run(ctx context.Context, r reading, base tracking.Query) (tracking.Result, error) {
	results, err := s.runEach(ctx, r, base)
	if len(results) == 1 {
		return results[0], err
	}
	return tracking.Union(base.Limit, results...), err
}

// runEach searches for each query of a reading in each of its periods.
func (s *search) runEach(ctx context.Context, r reading, base tracking.Query) ([]tracking.Result, error) {
	queries := r.join(base)
	results, errs := make([]tracking.Result, len(queries)), make([]error, len(queries))
	var running sync.WaitGroup
	turns := make(chan struct{}, queriesAtOnce)
	for i := range queries {
		turns <- struct{}{}
		running.Go(func() {
			defer func() {
				<-turns
				if recover() != nil { // net/http catches only those of the handler's own goroutine
					errs[i] = web.ErrOurs
				}
			}()
			results[i], errs[i] = s.mail.Search(ctx, queries[i])
		})
	}
	running.Wait()
	return results, errors.Join(errs...)
}

// join returns the queries of a reading, one for each period, with the conditions of base. Its times replace the reading's.
func (r *reading) join(base tracking.Query) (all []tracking.Query) {
	if r.subject != nil {
		others, q := r.without(r.subject.Text), base // so that no message is counted twice
		q.Subject = r.subject.Text
		q.MinScore, q.MaxScore = r.subject.DropScores(q.MinScore, q.MaxScore)
		return append(others.join(base), q)
	}
	for _, own := range r.queries {
		q := base
		q.Subject, q.NotSubject, q.MessageID = own.Subject, own.NotSubject, own.MessageID
		q.IDs, q.Words, q.Addresses = own.IDs, own.Words, slices.Clone(own.Addresses)
		for _, party := range [...]struct {
			field *string
			own   string
		}{{&q.Rcpt, own.Rcpt}, {&q.From, own.From}} {
			if *party.field == "" {
				*party.field = party.own
			} else if party.own != "" {
				q.Addresses = append(q.Addresses, party.own)
			}
		}
		for _, p := range r.periodsUnder(base) {
			q.Since, q.Until = p.Since, p.Until
			all = append(all, q)
		}
	}
	return all
}

// periodsUnder returns the periods that are searched, at least one.
func (r *reading) periodsUnder(base tracking.Query) []mailquery.Period {
	var span mailquery.Period
	if n := len(r.periods); n > 0 {
		if base.Since.IsZero() && base.Until.IsZero() && n*len(r.queries) <= maxQueries {
			return r.periods
		}
		span = mailquery.Period{Since: r.periods[n-1].Since, Until: r.periods[0].Until}
	}
	if !base.Since.IsZero() {
		span.Since = base.Since
	}
	if !base.Until.IsZero() {
		span.Until = base.Until
	}
	return []mailquery.Period{span}
}

// periodsOf returns the periods of some times, the latest first. Those that overlap are joined.
func periodsOf(times []mailquery.Time, period func(mailquery.Time) mailquery.Period) (all []mailquery.Period) {
	var each []mailquery.Period
	for _, t := range times {
		each = append(each, period(t))
	}
	slices.SortFunc(each, func(a, b mailquery.Period) int { return b.Until.Compare(a.Until) })
	for _, p := range each {
		if n := len(all) - 1; n < 0 || p.Until.Before(all[n].Since) {
			all = append(all, p)
		} else if p.Since.Before(all[n].Since) {
			all[n].Since = p.Since
		}
	}
	return all
}

// storedWords returns words as outcomes have them: domains with A-labels.
func storedWords(words []string) (all []string) {
	for _, word := range words {
		if strings.Contains(word, ".") {
			word = strings.TrimPrefix(string(policy.Mailbox{Local: "x", Domain: word}.AppendTo(nil)), "x@")
		}
		all = append(all, word)
	}
	return all
}
