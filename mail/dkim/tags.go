package dkim

import (
	"encoding/base64"
	"strings"
	"unicode/utf8"

	"sluice/internal/byteset"
)

// maxTags is the greatest number of tags in a list: 50. A signature has a dozen.
const maxTags = 50

// A tag is an element of a list like "v=1; a=rsa-sha256" (RFC 6376 section 3.2).
type tag struct {
	name, value string // without the blanks around them
	begin, end  int    // where the value stands in the list, blanks included
}

// tags are the tags of one list.
type tags []tag

// parseTags parses list. It returns false if list is malformed or too long, or has a tag twice.
func parseTags(list string) (all tags, ok bool) {
	all = make(tags, 0, min(strings.Count(list, ";")+1, maxTags))
	for at := 0; at < len(list); {
		end := len(list)
		if i := strings.IndexByte(list[at:], ';'); i >= 0 {
			end = at + i
		}
		name, value, found := strings.Cut(list[at:end], "=")
		t := tag{strings.Trim(name, blanks), strings.Trim(value, blanks), at + len(name) + 1, end}
		at = end + 1
		if !found && t.name == "" {
			continue // after the last semicolon
		}
		if _, twice := all.get(t.name); !found || !isName(t.name) || twice || len(all) == maxTags {
			return nil, false
		}
		all = append(all, t)
	}
	return all, true
}

// isName reports whether a tag can have this name. RFC 6376 section 3.2 allows letters, digits and
// "_". Names with other printable characters are tolerated, as unknown tags do no harm.
func isName(name string) bool {
	return name != "" && !strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' })
}

// blanks are folding white space, which may be around and inside values.
const blanks = " \t\r\n"

// get returns a tag, and whether it is there.
func (all tags) get(name string) (tag, bool) {
	for _, t := range all {
		if t.name == name {
			return t, true
		}
	}
	return tag{}, false
}

// value returns the value of a tag without blanks, or fallback if there is no such tag.
func (all tags) value(name, fallback string) string {
	t, ok := all.get(name)
	if !ok {
		return fallback
	}
	return solid(t.value)
}

// has reports whether the value of a tag, a list separated by colons, has this word. A missing tag
// has every word.
func (all tags) has(name, word string) bool {
	t, ok := all.get(name)
	if !ok {
		return true
	}
	for w := range strings.SplitSeq(t.value, ":") {
		if strings.Trim(w, blanks) == word {
			return true
		}
	}
	return false
}

// solid returns text without blanks.
func solid(text string) string {
	n := blankSet.FindInString(text)
	if n == len(text) {
		return text
	}
	if !utf8.ValidString(text) {
		text = string([]rune(text)) // so that no broken pieces join to a character
		n = blankSet.FindInString(text)
	}
	var kept strings.Builder
	kept.Grow(len(text))
	for ; n < len(text); n = blankSet.FindInString(text) {
		kept.WriteString(text[:n])
		text = text[n+1:]
	}
	kept.WriteString(text)
	return kept.String()
}

var blankSet = byteset.Of(blanks)

// octets decodes base64 without blanks. It returns false if text is malformed or empty. QUIRK: some
// signatures and many keys in DNS lack the padding.
func octets(text string) ([]byte, bool) {
	b, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
	return b, err == nil && len(b) > 0
}
