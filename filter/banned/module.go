// Package banned finds the words and links that the recipients' levels have under the setting banned.
//
// Open collects the lists of all recipients; without any, the module does nothing. Words are found by the reader
// of package leak, and links come from filter.Links. The first match in a list is a finding about the recipients
// who have that list.
package banned

import (
	"context"
	"crypto/sha256"
	"slices"

	"sluice/filter"
	"sluice/filter/internal/prepared"
	"sluice/filter/leak"
	"sluice/policy"
	"sluice/policy/banlist"
	"sluice/policy/catalog"
)

// Rules has the rules at the index of their kind.
var Rules = catalog.Select[filter.Rules]([]string{
	banlist.Word: banlist.Kinds[banlist.Word].Rule,
	banlist.Link: banlist.Kinds[banlist.Link].Rule,
	"banned.failed",
})

// A Module is the filter module "banned". It needs filter.Content and package links in the chain.
type Module struct {
	top      *policy.Scope
	matchers *prepared.Cache[[sha256.Size]byte, *matcher]
}

// New returns a Module. Its settings are those in each recipient's Scope. top is for a message from a file, which may
// have no recipients.
func New(top *policy.Scope) *Module {
	return &Module{top, prepared.NewCache[[sha256.Size]byte, *matcher](keptOctets)}
}

// Name implements filter.Module.
func (*Module) Name() string { return "banned" }

// Open implements filter.ContentModule.
func (m *Module) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	to := e.Recipients
	if len(to) == 0 {
		to = []filter.Recipient{{Scope: m.top}}
	}
	if !slices.ContainsFunc(to, func(r filter.Recipient) bool { return len(r.Scope.Banned()) > 0 }) {
		return nil
	}
	s := &scanner{ch: ch, to: to, told: make([][len(banlist.Kinds)]bool, len(to))}
	var words []*leak.WordList
	seen := map[[sha256.Size]byte]bool{}
	for _, r := range to {
		for _, l := range r.Scope.Banned() {
			if seen[l.Sum] {
				continue
			}
			seen[l.Sum] = true
			one := sought{matcher: m.matchers.Get(r.Tenant(), l.Sum, func() (*matcher, int) { return buildMatcher(l) }), list: l}
			s.lists = append(s.lists, one)
			if one.words != nil {
				words = append(words, one.words)
			}
		}
	}
	if len(words) < len(s.lists) {
		filter.Links.Subscribe(ch, s.checkLink)
	}
	if len(words) == 0 {
		return s
	}
	return leak.NewWordScanner(ch, words, s.noteWord)
}

// A sought is a list that some recipients have, at whatever level.
type sought struct {
	*matcher
	list    *banlist.List
	matched bool
}

// A scanner has the state of one message.
type scanner struct {
	ch    *filter.Channel
	to    []filter.Recipient
	lists []sought
	told  [][len(banlist.Kinds)]bool // by recipient
}

func (*scanner) Write([]byte)                 {}
func (*scanner) IsReady() bool                { return true }
func (*scanner) Finish(context.Context) error { return nil }
func (*scanner) Close()                       {}

func (s *scanner) noteWord(words *leak.WordList, entry int, p *filter.Part) {
	i := slices.IndexFunc(s.lists, func(l sought) bool { return l.words == words })
	s.publish(&s.lists[i], entry, p.Path)
}

func (s *scanner) checkLink(link filter.Link) {
	for i := range s.lists {
		l := &s.lists[i]
		if entry, is := l.findLink(link, s.to); is {
			s.publish(l, entry, "")
		}
	}
}

// publish publishes a match at once, so that it can decide before a large message flows on. A recipient gets one finding
// of each rule. It does not name the file, as replies would quote that name, and it may be the word.
func (s *scanner) publish(l *sought, entry int, place string) {
	if l.matched {
		return
	}
	l.matched = true
	kind, details := l.list.Kind, make([]string, len(s.to))
	for i, r := range s.to {
		theirs := r.Scope.Banned()
		if at := slices.IndexFunc(theirs, func(own *banlist.List) bool { return own.Sum == l.list.Sum }); at >= 0 && !s.told[i][kind] {
			details[i], s.told[i][kind] = theirs[at].Detail(entry), true
		}
	}
	f := Rules[kind].Finding(nil)
	f.Place, f.Local = place, l.list.Level != "top level" // the operator bans for all
	forAll := !slices.ContainsFunc(details, func(d string) bool { return d != details[0] })
	for i, detail := range details {
		switch f.Detail = detail; {
		case detail == "":
		case forAll:
			s.ch.Publish(f)
			return
		default:
			s.ch.PublishAbout(i, f)
		}
	}
}
