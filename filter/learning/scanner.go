package learning

import (
	"bytes"
	"context"
	"strings"
	"sync"

	"sluice/filter"
	"sluice/filter/internal/markup"
	"sluice/filter/learned"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/stream/mime"
)

// Kinds of features of the build.
const (
	fieldName = iota + 1
	partType
	partEncoding
	partCharset
	boundaryShape
	linkScheme
	linkEnding
	linkDomain
	linkLabel
	linkLength
	linkHost
	bodySize
	linkCount
	hostCount
	pictureCount
	shownLetters
	hiddenLetters
	authorEnding
	authentication
	findingName
)

// mostLinks is the number of links whose addresses count: the first 30.
const mostLinks = 30

// A scanner reads the features of one message, from what other modules have parsed.
type scanner struct {
	collector
	channel *filter.Channel
	excerpt filter.FieldScanner
	pages   markup.Pages
	text    uint64 // hash of the excerpt
	atOnce  uint64 // its other hash, of a reported message only

	size, links, hosts int
	finished, stored   bool

	judging
}

var scanners = sync.Pool{New: func() any { return new(scanner) }}

var (
	_ filter.FieldScanner = (*scanner)(nil)
	_ filter.Ready        = (*scanner)(nil)
)

func openScanner(k *key, ch *filter.Channel) *scanner {
	s := scanners.Get().(*scanner)
	s.key, s.channel = k, ch
	s.excerpt = learned.Reader{Take: s.takeExcerpt}.Open(nil, nil, ch).(filter.FieldScanner)
	filter.Links.Subscribe(ch, s.addLink)
	SecondOpinion.Subscribe(ch, func(second Second) { s.second = second })
	markup.Collect(ch, &s.pages)
	return s
}

func (s *scanner) takeExcerpt(text []byte) {
	s.text = s.key.hashText(text)
	if s.stored {
		s.atOnce = s.key.hashTextAtOnce(text)
	}
	if s.unhashed != nil {
		s.unhashed.Text = string(text)
	}
	s.addText(text)
}

// addedOnTheWay has the beginnings of the names of fields that servers, filters and mail programs
// add. A reported message has them, and would differ by them from mail that arrives.
var addedOnTheWay = groupByThird(`received return-path delivered-to delivery-date envelope-to authentication-results arc- dkim-
	status content-length lines x-original-to x-envelope- x-delivered x-received x-sluice x-spam x-rspam x-virus x-amavis x-scanned
	x-sieve x-uid x-imap x-status x-keywords x-mozilla x-account-key x-evolution x-gmail x-gm- x-google x-ms-exchange x-ms-office365
	x-microsoft x-forefront x-eop x-pm- x-sid- x-sender-ip x-barracuda x-proofpoint x-mimecast x-ironport x-sophos x-bogosity x-dspam`)

// groupByThird returns words by their third octet, as many begin with "x-".
func groupByThird(words string) (table [128][]string) {
	for word := range strings.FieldsSeq(words) {
		table[word[2]] = append(table[word[2]], word)
	}
	return table
}

func isAddedOnTheWay(name []byte) bool {
	var space [24]byte
	lower := space[:copy(space[:], name)]
	for i := range lower {
		lower[i] |= 0x20 // "-" and digits have that bit
	}
	for _, prefix := range addedOnTheWay[space[2]%128] {
		if len(lower) >= len(prefix) && string(lower[:len(prefix)]) == prefix {
			return true
		}
	}
	return false
}

func (s *scanner) Field(p *filter.Part, f mime.Field) {
	if p.Parent != nil {
		return
	}
	s.excerpt.Field(p, f)
	if !isAddedOnTheWay(f.Name) {
		addFact(&s.collector, fieldName, f.Name)
	}
	if bytes.EqualFold(f.Name, []byte("Content-Type")) {
		if _, boundary, ok := bytes.Cut(f.Value, []byte("oundary=")); ok {
			var space [80]byte
			addFact(&s.collector, boundaryShape, appendShape(space[:0], boundary))
		}
	}
}

// appendShape appends what is typical of the program that made a boundary: its punctuation, and the
// length of each word in between.
func appendShape(dst, boundary []byte) []byte {
	word := 0
	for _, c := range boundary[:min(len(boundary), 72)] {
		if c == ';' || c == '\r' || c == '\n' {
			break
		}
		if '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z' {
			word++
			continue
		}
		if word > 0 {
			dst, word = append(dst, 0x80|byte(word/2)), 0
		}
		dst = append(dst, c)
	}
	return append(dst, 0x80|byte(word/2))
}

func (s *scanner) OpenPart(p *filter.Part) {
	if m := p.MIME; m != nil && m.View == 0 {
		addFact(&s.collector, partType, m.Type)
		addFact(&s.collector, partEncoding, m.Encoding)
		addFact(&s.collector, partCharset, m.Charset)
	}
}

// PartData counts decoded octets: the size of the whole would include fields that are added later.
func (s *scanner) PartData(p *filter.Part, b []byte) {
	if p.MIME != nil && p.MIME.View == 0 {
		s.size += len(b)
	}
}

func (s *scanner) addLink(l filter.Link) {
	s.links++
	if s.links > mostLinks || s.finished {
		return
	}
	c := &s.collector
	scheme, _, _ := strings.Cut(l.URL, ":")
	addFact(c, linkScheme, scheme)
	c.addAmount(linkLength, len(l.URL))
	if addFact(c, linkHost, l.Host) {
		s.hosts++
		label, _, _ := strings.Cut(l.Host, ".")
		addFact(c, linkLabel, label)
		addFact(c, linkDomain, l.Domain)
		addFact(c, linkEnding, cutEnding(l.Host))
	}
}

func cutEnding(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

func (*scanner) Write([]byte)           {}
func (*scanner) ClosePart(*filter.Part) {}
func (*scanner) IsReady() bool          { return true }

// Finish adds what only the whole message shows.
func (s *scanner) Finish(ctx context.Context) error {
	if err := s.excerpt.Finish(ctx); err != nil {
		return err
	}
	s.addAmount(bodySize, s.size)
	s.addAmount(linkCount, s.links)
	s.addAmount(hostCount, s.hosts)
	s.addAmount(pictureCount, s.pages.Pictures)
	s.addAmount(shownLetters, s.pages.Shown)
	s.addAmount(hiddenLetters, s.pages.Hidden)
	for _, name := range s.pages.Names {
		s.add(markupGroup, name)
	}
	s.finished = true
	return nil
}

// complete returns the features, with those that depend on authentication. checked is false if
// nobody knows whether the message was authenticated.
func (s *scanner) complete(from *sender.Sender, checked bool) features {
	c := &s.collector
	addFact(c, authorEnding, cutEnding(from.Author))
	switch {
	case !checked:
	case from.Name != "":
		addFact(c, authentication, "author")
	case from.Other != "":
		addFact(c, authentication, "other")
	default:
		addFact(c, authentication, "none")
	}
	s.channel.EachFinding(func(f policy.Finding) {
		if isFeature(f) {
			addFact(c, findingName, f.Rule)
		}
	})
	return c.features()
}

// isFeature reports whether a model learns from a finding. The message's file must have it too.
func isFeature(f policy.Finding) bool {
	ofContent := f.Module == "content" || f.Module == "attachment" || f.Module == "headers" || f.Module == "links"
	return ofContent && !f.Local && !catalog.Find(f.Rule).Has(catalog.NoFeature)
}

func (s *scanner) Close() {
	s.excerpt.Close()
	s.reset()
	s.pages.Reset()
	s.channel, s.excerpt, s.judging = nil, nil, judging{}
	s.text, s.atOnce, s.size, s.links, s.hosts, s.finished, s.stored = 0, 0, 0, 0, 0, false, false
	scanners.Put(s)
}
