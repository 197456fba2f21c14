package dnsbl

import (
	"bytes"
	"strings"

	"sluice/filter"
)

// longestAddress is the longest mail address, in octets: 320 (RFC 5321 section 4.5.3.1). Longer
// words are ignored.
const longestAddress = 64 + 1 + 255

// A text holds the last word of a part's text so far, as the next piece may continue it.
type text struct {
	word []byte
	long bool // the word is longer than any address
}

// Text looks for mail addresses.
func (s *scanner) Text(p *filter.Part, b []byte) {
	if !s.module.asks(Emails) {
		return
	}
	t := s.texts[p]
	if t == nil {
		t = new(text)
		s.texts[p] = t
	}
	if t.long {
		i := bytes.IndexFunc(b, endsWord)
		if i < 0 {
			return
		}
		b, t.long = b[i:], false
	}
	t.word = append(t.word, b...)
	end := bytes.LastIndexFunc(t.word, endsWord) + 1
	s.addresses(t.word[:end])
	t.word = append(t.word[:0], t.word[end:]...)
	t.long = len(t.word) > longestAddress
	if t.long {
		t.word = t.word[:0]
	}
}

// ClosePart ends the part's last word.
func (s *scanner) ClosePart(p *filter.Part) {
	if t := s.texts[p]; t != nil {
		s.addresses(t.word)
		delete(s.texts, p)
	}
}

// addresses adds the words that are mail addresses.
func (s *scanner) addresses(words []byte) {
	for {
		at := bytes.IndexByte(words, '@')
		if at < 0 {
			return
		}
		begin, end := bytes.LastIndexFunc(words[:at], endsWord)+1, len(words)
		if i := bytes.IndexFunc(words[at:], endsWord); i >= 0 {
			end = at + i
		}
		word := bytes.TrimLeftFunc(words[begin:end], endsWord) // the rest of a longer letter
		local, domain, _ := strings.Cut(strings.Trim(string(word), ".-"), "@")
		if len(word) <= longestAddress && local != "" && strings.IndexByte(domain, '.') > 0 {
			s.add(Emails, canonical(local, domain))
		}
		words = words[end:]
	}
}

// endsWord reports whether a character cannot be part of a usual mail address.
func endsWord(r rune) bool {
	return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '.' || r == '-' || r == '_' || r == '+' || r == '%' || r == '@')
}
