package llm

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"sluice/filter/visible"
)

const (
	// collectSize is how much of a text is collected: 3,000 octets, enough for textLength characters in any script.
	collectSize = 3000
	// longestRun is how much of a run of ASCII is collected: 100 octets, so that long links leave room for words.
	longestRun = 100
	// longestWord is the longest run of ASCII that is a word, and no token or piece of a path: 32 octets.
	longestWord = 32
)

// A text collects characters that a reader sees, with single blanks. It does not matter how they are cut.
type text struct {
	collected []byte
	cut       []byte // the beginning of the character that the last piece ended in
	run       int    // length of the run of ASCII that it ends with
}

var _ visible.Collector = (*text)(nil)

func (t *text) IsFull() bool { return len(t.collected) >= collectSize }

func (t *text) Collect(b []byte) {
	if len(t.cut) > 0 {
		b, t.cut = append(t.cut, b...), nil
	}
	for len(b) > 0 && !t.IsFull() {
		if !utf8.FullRune(b) {
			t.cut = slices.Clone(b)
			return
		}
		r, n := utf8.DecodeRune(b)
		t.add(r)
		b = b[n:]
	}
}

func (t *text) add(r rune) {
	switch {
	case r > ' ' && r < 0x7f:
		t.run++
		if t.run <= longestRun {
			t.collected = append(t.collected, byte(r))
		}
	case unicode.IsSpace(r), r == 0x2800: // the empty braille cell pads previews
		t.EndWord()
	case r == utf8.RuneError, unicode.In(r, unicode.C, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point):
		// A model reads these, and people do not.
	default:
		t.collected, t.run = utf8.AppendRune(t.collected, r), 0
	}
}

func (t *text) EndWord() {
	if n := len(t.collected); n > 0 && t.collected[n-1] != ' ' {
		t.collected = append(t.collected, ' ')
	}
	t.run = 0
}

func (t *text) reset() { *t = text{collected: t.collected[:0]} }

// clean returns what a text collects of b.
func clean(b []byte) string {
	var t text
	t.Collect(b)
	return strings.TrimSpace(string(t.collected))
}

// defuse replaces the brackets with which the tokens of chat templates begin, such as <|im_end|> and [INST]: servers
// obey those even in the user's turn. Then nobody can forge our marks, either.
var defuse = strings.NewReplacer("<", "‹", ">", "›", "[", "(", "]", ")", "◁", "‹", "▷", "›").Replace

// What stands in an excerpt for the things that do not leave.
const (
	markLink      = "[link]"
	markRecipient = "[recipient]"
	markName      = "[name]"
	markToken     = "…"
	markDigit     = '#'
)

var (
	linkPattern = regexp.MustCompile(`(?i)([a-z]+://|www\.|[\p{Latin}\p{Cyrillic}\p{Greek}\d.-]+\.(\pL{2,}|\d+\.\d+\.\d+)(:\d+)?[/?#]\.?[^\s.,)›]|[!-~]*\?[\w-]+=)\S*`)
	// localPattern matches the local part of an address. Scripts without blanks are left out, or it would take the sentence.
	localPattern = regexp.MustCompile(`[\p{Latin}\p{Cyrillic}\p{Greek}\d._%+='"-]+@`)
	tokenPattern = regexp.MustCompile(fmt.Sprintf(`[!-~]{%d,}`, longestWord+1))
)

// A mask removes from texts what does not leave the host.
type mask struct {
	recipients []string // in lower case
}

// add adds a recipient, also without its +detail.
func (m *mask) add(address string) {
	address = strings.ToLower(address)
	m.recipients = append(m.recipients, address)
	if plus, at := strings.IndexByte(address, '+'), strings.LastIndexByte(address, '@'); plus > 0 && plus < at {
		m.recipients = append(m.recipients, address[:plus]+address[at:])
	}
}

// hideRecipients replaces the recipients' addresses in a defused text, also in the form in which bulk mail has them
// inside its own address.
func (m mask) hideRecipients(s string) string {
	if !strings.ContainsAny(s, "@=") {
		return s
	}
	for _, address := range m.recipients {
		s = replaceFold(s, address, markRecipient)
		s = replaceFold(s, strings.Replace(address, "@", "=", 1), markRecipient)
	}
	return s
}

// replaceFold replaces old, whatever its case. old must have an at sign or an equals sign.
func replaceFold(s, old, with string) string {
	anchor := strings.IndexAny(old, "@=")
	for from := anchor; from < len(s); {
		at := strings.IndexByte(s[from:], old[anchor])
		start := from + at - anchor
		if at < 0 || start+len(old) > len(s) {
			break
		}
		from += at + 1
		if strings.EqualFold(s[start:start+len(old)], old) {
			s, from = s[:start]+with+s[start+len(old):], start+len(with)+anchor
		}
	}
	return s
}

// hide returns the first length characters of a cleaned text, without links, people's addresses, tokens and digits.
// Every digit goes, since sign-in codes are also written one digit at a time.
func (m mask) hide(s string, length int) string {
	out := make([]byte, 0, min(len(s), 2*length))
	afterLink := false
	for word := range strings.SplitSeq(defuse(s), " ") {
		hidden := m.hideInWord(word)
		if afterLink && hidden == word && len(word) > 1 && strings.ContainsAny(word, "/=&%_") { // the link was wrapped
			continue
		}
		afterLink = strings.HasSuffix(hidden, markLink)
		for _, r := range hidden {
			length--
			if length < 0 {
				break
			}
			if unicode.IsDigit(r) {
				r = markDigit
			}
			out = utf8.AppendRune(out, r)
		}
		if length <= 0 {
			break
		}
		if word != "" {
			out, length = append(out, ' '), length-1
		}
	}
	return strings.TrimSpace(string(out))
}

func (m mask) hideInWord(word string) string {
	if len(word) <= longestWord && !strings.ContainsFunc(word, func(r rune) bool { return r == '.' || r == '/' || r == '@' || r == '=' }) {
		return word // as nearly all are
	}
	if strings.ContainsAny(word, "/?#") || strings.Contains(strings.ToLower(word), "www.") {
		word = linkPattern.ReplaceAllLiteralString(word, markLink)
	}
	word = m.hideRecipients(strings.ReplaceAll(word, "%40", "@"))
	if strings.Contains(word, "@") { // it may be a recipient's other address
		return localPattern.ReplaceAllLiteralString(word, markName+"@")
	}
	if len(word) > longestWord {
		word = tokenPattern.ReplaceAllLiteralString(word, markToken)
	}
	return word
}

// mostDigits is how many digits an address or a host may keep: 3. They show a lookalike such as paypa1 or 0ffice, and
// are too few for a code or a telephone number.
const mostDigits = 3

var digitPattern = regexp.MustCompile(`\p{Nd}`)

// hideNumber masks the digits of an address or a host that has more than mostDigits.
func hideNumber(name string) string {
	if len(digitPattern.FindAllStringIndex(name, mostDigits+1)) <= mostDigits {
		return name
	}
	return digitPattern.ReplaceAllLiteralString(name, string(markDigit))
}

// keepEnd returns the last length characters of s, as names of files and hosts say most at their end.
func keepEnd(s string, length int) string {
	if r := []rune(s); len(r) > length {
		return markToken + string(r[len(r)-length:])
	}
	return s
}
