// Package literal finds the two strings for testing filters, GTUBE and EICAR, in the raw octets of
// a message and at the beginning of its parts.
//
// It searches for the middle part that both strings have in common. The end of each piece of
// content is kept, to find a string that continues in the next one. Each string is published once a
// message: first those in the raw octets, in their order, and at the end of the message those that
// were found only after decoding.
package literal

import (
	"bytes"
	"context"
	"sync"

	"sluice/filter"
	"sluice/internal/byteset"
	"sluice/policy/catalog"
)

// Names of the rules.
const (
	RuleGTUBE = "literal.gtube"
	RuleEICAR = "literal.eicar"
)

// Rules of the module, in the order of needles.
var Rules = catalog.Select[filter.Rules]([]string{RuleGTUBE, RuleEICAR})

// size is the length of each string: 68 octets, by their definitions.
const size = 68

// The strings are put together at run time, so that no virus scanner finds them in our files.
var (
	common = "-STANDARD" + "-ANTI"

	gtubeHead, gtubeTail = "XJS*C4JDBQADN1.NSBN3*2IDNEN" + "*GTUBE", "-UBE-TEST" + "-EMAIL*C.34X"
	eicarHead, eicarTail = `X5O!P%@AP[4\PZX54(P^)7CC)7}` + "$EICAR", "VIRUS-TEST" + "-FILE!$H+H*"

	needles = [...]needle{
		{[]byte(GTUBE()), len(gtubeHead)},
		{[]byte(EICAR()), len(eicarHead)},
	}
	anchor = []byte(common)
	// anchorStart matches two octets: a hyphen alone is too frequent in style sheets.
	anchorStart = byteset.AfterOctet(common[0], byteset.Of(common[1:2]))
)

// A needle is one of the strings, with the offset of the anchor in it.
type needle struct {
	text []byte
	at   int
}

// GTUBE returns the Generic Test for Unsolicited Bulk Email, 68 octets
// (spamassassin.apache.org/gtube).
func GTUBE() string { return gtubeHead + common + gtubeTail }

// EICAR returns the anti-malware test file, 68 octets (eicar.org).
func EICAR() string { return eicarHead + common + eicarTail }

// A Module looks for both strings. The zero Module is ready for use.
type Module struct{}

func (Module) Name() string { return "literal" }

func (Module) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	s := scanners.Get().(*scanner)
	s.channel = ch
	return s
}

var (
	_ filter.ContentModule = Module{}
	_ filter.PartScanner   = (*scanner)(nil)
)

var scanners = sync.Pool{New: func() any { return new(scanner) }}

// A scanner searches one message.
type scanner struct {
	channel *filter.Channel
	found   [len(needles)]bool
	parts   [len(needles)]*filter.Part // the first part with each string; nil: none
	n       int                        // octets in tail
	tail    [2 * (size - 1)]byte       // the end of the last piece, and room for the next one
}

// Write looks for strings that end in p.
func (s *scanner) Write(p []byte) {
	if s.found == [len(needles)]bool{true, true} {
		return
	}
	// A string across the border lies in the last 67 octets before it and the first 67 after it.
	head := p[:min(len(p), size-1)]
	across := append(s.tail[:s.n], head...)
	if s.n > 0 {
		s.search(across)
	}
	if len(p) >= size {
		s.search(p)
		across = p
	}
	// across and tail may overlap, which copy allows.
	s.n = copy(s.tail[:], across[max(0, len(across)-(size-1)):])
}

// search publishes the strings in text that have not been published.
func (s *scanner) search(text []byte) {
	each(text, func(k int) {
		if !s.found[k] {
			s.publish(k, nil)
		}
	})
}

// publish publishes that the k-th string is in a part, or in the message if p is nil.
func (s *scanner) publish(k int, p *filter.Part) {
	s.found[k] = true
	s.channel.Publish(Rules[k].Finding(p))
}

// each calls f for every string in text, in order. k is the index of the string in needles.
func each(text []byte, f func(k int)) {
	for i := 0; ; i++ {
		i += anchorStart.Find(text[i:])
		if i == len(text) {
			return
		}
		if !bytes.HasPrefix(text[i:], anchor) {
			continue
		}
		for k := range needles {
			n := &needles[k]
			if start := i - n.at; start >= 0 && bytes.HasPrefix(text[start:], n.text) {
				f(k)
			}
		}
	}
}

// OpenPart searches the beginning of a part. By definition EICAR begins a file; GTUBE is sent in
// short texts.
func (s *scanner) OpenPart(p *filter.Part) {
	each(p.Head, func(k int) {
		if s.parts[k] == nil {
			s.parts[k] = p
		}
	})
}

func (*scanner) PartData(*filter.Part, []byte) {}
func (*scanner) ClosePart(*filter.Part)        {}

// IsReady returns true: Finish does not wait.
func (*scanner) IsReady() bool { return true }

// Finish publishes the strings that were found only after decoding.
func (s *scanner) Finish(context.Context) error {
	for k := range needles {
		if s.parts[k] != nil && !s.found[k] {
			s.publish(k, s.parts[k])
		}
	}
	return nil
}

func (s *scanner) Close() {
	*s = scanner{}
	scanners.Put(s)
}
