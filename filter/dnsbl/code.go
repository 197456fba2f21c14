package dnsbl

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"sluice/mail/dnsname"
)

// A code is an answer that a list can give, with its score.
type code struct {
	octets [4]int // -1: any
	score  float64
}

// parseCode reads "127.0.0.2" or "127.0.*.2".
func parseCode(text string) (c code, err error) {
	words := strings.Split(text, ".")
	wrong := fmt.Errorf(`want an address in 127.0.0.0/8, such as "127.0.0.2" or "127.0.*.2", got %q`, text)
	if len(words) != 4 || words[0] != "127" {
		return c, wrong
	}
	for i, word := range words {
		if word == "*" {
			c.octets[i] = -1
			continue
		}
		octet, err := strconv.ParseUint(word, 10, 8)
		if err != nil {
			return c, wrong
		}
		c.octets[i] = int(octet)
	}
	return c, nil
}

// noListing is the last octet of answers by which some lists reject a wrong query. A star in a code
// does not match it.
const noListing = 255

func (c *code) matches(answer [4]byte) bool {
	for i, octet := range c.octets {
		if octet >= 0 && octet != int(answer[i]) {
			return false
		}
	}
	return answer[3] != noListing || c.octets[3] == noListing
}

// A bit is one or more bits in the last octet of an answer, with their score.
type bit struct {
	mask  byte
	score float64
}

func parseBits(text string) (byte, error) {
	mask, err := strconv.ParseUint(text, 10, 8)
	if err != nil || mask == 0 {
		return 0, fmt.Errorf("want the bits as a number from 1 to 255, got %q", text)
	}
	return byte(mask), nil
}

// scores are the scores for a list's answers.
type scores struct {
	codes []code // the most exact first
	bits  []bit
	other *float64 // for all others; nil: they are ignored
	dnswl bool     // the list is that of dnswl.org
}

func newScores(s *ListSettings) scores {
	out := scores{other: s.Score, dnswl: s.Name == "dnswl" || dnsname.Domain(dnsname.Fold(strings.TrimSuffix(s.Zone, "."))) == "dnswl.org"}
	for _, text := range slices.Sorted(maps.Keys(s.Codes)) {
		c, _ := parseCode(text)
		c.score = s.Codes[text]
		out.codes = append(out.codes, c)
	}
	slices.SortStableFunc(out.codes, func(a, b code) int { return cmp.Compare(a.stars(), b.stars()) })
	for text, score := range s.Bits {
		mask, _ := parseBits(text)
		out.bits = append(out.bits, bit{mask, score})
	}
	return out
}

func (c *code) stars() (n int) {
	for _, octet := range c.octets {
		if octet < 0 {
			n++
		}
	}
	return n
}

// of returns the score that Codes or Bits set for an answer, and whether there is one.
func (s *scores) of(answer [4]byte) (score float64, known bool) {
	for i := range s.codes {
		if s.codes[i].matches(answer) {
			return s.codes[i].score, true
		}
	}
	for _, b := range s.bits {
		if answer[3]&b.mask == b.mask && answer[3] != noListing {
			score, known = stronger(score, b.score), true
		}
	}
	return score, known
}

// stronger returns the score that is farther from 0.
func stronger(a, b float64) float64 {
	if math.Abs(b) > math.Abs(a) {
		return b
	}
	return a
}

// A meaning says what an answer of a list means.
type meaning uint8

const (
	clean   meaning = iota // not listed, or without a score
	listed                 // has a score
	refused                // the list refuses our queries
	foreign                // not a valid answer of a list
)

// read returns the meaning of one answer, and its score.
func (s *scores) read(answer netip.Addr) (meaning, float64) {
	if !answer.Is4() || answer.As4()[0] != 127 {
		return foreign, 0 // RFC 5782 section 2.3: from a provider that redirects unknown names to its own page
	}
	octets := answer.As4()
	if octets[1] == 255 && octets[2] == 255 { // Spamhaus and others: too many queries, or a public resolver
		return refused, 0
	}
	// QUIRK: DNSWL gives 127.0.10.3 for every address to name servers that it blocks. That would read as high trust.
	if s.dnswl && octets[1] == 0 && octets[2] == 10 {
		return refused, 0
	}
	if score, known := s.of(octets); known {
		return listed, score
	}
	switch {
	case octets == [4]byte{127, 0, 0, 1}, octets == [4]byte{127, 0, 0, 255}: // URIBL and DNSWL: too many queries
		return refused, 0
	case octets[3] == noListing: // Spamhaus DBL: a query about an address
		return clean, 0
	case s.other != nil:
		return listed, *s.other
	}
	return clean, 0
}
