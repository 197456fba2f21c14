// Package starter scores the text of strangers' mail by a model that ships with the program, so that a new site stops
// spam before it has learned anything.
//
//	subject, visible text --> excerpt --> pieces --> sum --> points, if the model knows the language
//
// The pieces and the trainer are in package learning. The model never changes while the program runs, and
// its points teach nothing: they are mild, and policy counts only the greater of them and of the site's own model.
// README.md says what it was made from.
package starter

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"

	"sluice/filter"
	"sluice/filter/learning"
	"sluice/filter/sender"
	"sluice/mail/dnsname"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/policy/tally"
)

const moduleName = "starter"

// Rules of the Module.
var Rules = catalog.Export[filter.Rules](catalog.Starter)

const (
	// Points begin at the sum leastSum, where a tenth of good mail is left, and grow by one for each unit, from leastPoints
	// to mostPoints. They are a nudge for mail against which other rules have much.
	leastSum    = -0.5
	leastPoints = 1
	mostPoints  = tally.ModelPoints
	// fullLength is the length of an excerpt from which it gets all its points: 80 octets. A few words prove little.
	fullLength = 80
	// clearSum is the sum from which people are told without reserve that a text reads like spam.
	clearSum = 1.5
	// fewSites is the most sites that the links of a letter lead to. Receipts and newsletters have more.
	fewSites = 2
)

// A Module scores messages by the model that ships. It needs filter/links and sender.Module before it in the chain.
type Module struct {
	// Skips reports whether a message is not scored. It may be nil.
	Skips func(*filter.Session, *filter.Envelope) bool
}

var _ filter.ContentModule = Module{}

func (Module) Name() string { return moduleName }

// Entry returns the module's entry in a chain. Its failures do not hold up mail.
func (m Module) Entry() filter.Entry { return filter.Entry{Module: m, OnFailure: policy.Open} }

func (m Module) Open(session *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	if m.Skips != nil && m.Skips(session, e) {
		return nil
	}
	s := scanners.Get().(*scanner)
	s.channel, s.envelope = ch, e
	s.excerpt.open(ch)
	sender.Described.Subscribe(ch, s.describe)
	sender.Placed.Subscribe(ch, s.judge)
	return s
}

// A scanner reads one message.
type scanner struct {
	excerpt
	judging
}

type judging struct {
	channel   *filter.Channel
	envelope  *filter.Envelope
	described sender.Description
	opinion
}

var scanners = sync.Pool{New: func() any { return new(scanner) }}

func (s *scanner) describe(d sender.Description) { s.described = d }

// Finish sums up the text.
func (s *scanner) Finish(context.Context) error {
	s.opinion = s.readBy(shipped())
	return nil
}

// judge publishes the message's finding.
func (s *scanner) judge(from sender.Placing) {
	excuse := ""
	if s.points > 0 {
		s.points = min(s.points, leastPoints+s.sum-leastSum-s.described.Phrased) // the sum has those words too
		excuse = s.findExcuse(&from)
	}
	second := s.weigh(excuse != "")
	learning.SecondOpinion.Publish(s.channel, second)
	if second.Points == 0 || from.Standing == sender.Familiar || from.Doubted {
		return
	}
	f := Rules[0].Finding(nil)
	f.Score, f.Mild, f.Detail = second.Points, true, "its text reads like spam"
	if s.sum < clearSum {
		f.Detail = "its text reads a little like spam"
	}
	if excuse != "" {
		f.Detail += "; half the points, as " + excuse
	}
	s.channel.Publish(f)
}

// findExcuse returns why the message is of a kind in which good mail and spam read much alike, or "". Anybody can write
// the fields of a reply or a list, so a reply must quote, and somebody must answer for a list.
func (s *scanner) findExcuse(from *sender.Placing) string {
	switch {
	case s.described.Reply:
		return "it is a reply"
	case s.described.Demand && (from.Name != "" || !from.Outside):
		return "it is a formal demand"
	case s.described.Application && (from.Name != "" || !from.Outside):
		return "it is an application"
	case s.described.Throwaway && !from.Client.IsPrivate(): // it has all that excuses a shop
		return ""
	case s.listed && (from.Proven() != "" || !from.Outside):
		return "its reader can unsubscribe"
	case s.described.Sites[fewSites] != "" && (s.described.Home || s.described.Clickable > fewSites): // not by pictures and fonts alone
		return "it links to many sites"
	case from.Name != "" && !strings.Contains(from.Name, "@") && (s.described.Home || s.described.OwnPicture):
		return "it links to its authenticated sender"
	case s.described.Relayed:
		return "it was passed on, and links only to its sender"
	case from.Name != "" && !strings.Contains(from.Name, "@") && s.described.Sites[1] == "" && s.isRecipients(s.described.Sites[0]):
		return "it links only to the recipient's site, as a form does"
	case from.Client.IsPrivate():
		return "it comes from a private network"
	case s.isRecipients(filter.RegisteredDomain(from.Author[strings.LastIndexByte(from.Author, '@')+1:])):
		return "it is from the recipient's own domain" // a forgery has the points of auth.own_domain for that
	}
	return ""
}

// isRecipients reports whether a registered domain is that of a recipient.
func (s *scanner) isRecipients(site string) bool {
	return site != "" && slices.ContainsFunc(s.envelope.Recipients, func(r filter.Recipient) bool {
		return filter.RegisteredDomain(dnsname.Fold(r.To.Domain())) == site
	})
}

// An opinion is what a model makes of a text alone.
type opinion struct{ sum, points float64 }

// read returns the opinion on an excerpt. A model takes for spam what is unlike its good examples, so it has nothing
// against a text in a language that it does not know.
func (m *Model) read(text []byte) opinion {
	if bare := m.undoAccents(text); bare != nil {
		text = bare
	}
	sum := m.Sum(text)
	if sum < leastSum || !m.Knows(text) {
		return opinion{sum: min(sum, 0)}
	}
	return opinion{sum, min(leastPoints+sum-leastSum, mostPoints) * min(float64(len(text))/fullLength, 1)}
}

// weigh returns what counts of an opinion, with its points in tenths.
func (o opinion) weigh(excused bool) learning.Second {
	if excused {
		o = opinion{min(o.sum, 0), o.points / 2}
	}
	if o.points < leastPoints {
		o.points = 0
	}
	return learning.Second{Sum: o.sum, Points: math.Round(10*o.points) / 10}
}

func (s *scanner) Close() {
	s.excerpt.reset()
	s.judging = judging{}
	scanners.Put(s)
}
