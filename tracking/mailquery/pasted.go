package mailquery

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"sluice/internal/casefold"
	"sluice/mail/wire"
)

const (
	// maxSubject is how much of a text is compared with subjects: 400 characters. They are stored with 200 at most.
	maxSubject = 400
	// cutSubject is the length from which a stored subject that ends in "…" was cut: 199 characters.
	cutSubject = 199
	// fullSubject is the size at which the history cuts a subject, even within a character: 512 bytes.
	fullSubject = 512
	// maxMarks is how many words may have been put before a subject: 8.
	maxMarks = 8
	// needleReach is how much of a text a stored subject has, even if that was cut: 60 bytes.
	needleReach = 60
)

// A Subject is a text taken as a pasted subject. Nothing in it is a date, an address or a condition.
type Subject struct {
	Text string // as one line, and cut; it finds the same subjects
	// Labelled means that "Subject:" or its like stands before a single line.
	Labelled bool
	// Partial means that the text may be a part of a subject. One that only has addresses, dates and the like must be all of it.
	Partial bool

	forms       []subjectForm
	least, most *float64 // by CutScores
}

// A subjectForm is the text, perhaps without its first words.
type subjectForm struct {
	key      string // by makeKey
	isPart   bool   // it may be anywhere in a subject
	isStart  bool   // it was cut
	ifTagged bool   // the words before it can only be an operator's subject mark
}

// ReadSubject returns a text as a Subject, or nil if it is empty.
func ReadSubject(text string) *Subject {
	isLine := !strings.Contains(strings.TrimSpace(text), "\n") && utf8.RuneCountInString(text) <= maxSubject // else rather a bounce
	text = wire.OneLine(text, maxSubject)
	if text == "" {
		return nil
	}
	s := &Subject{Text: text, Labelled: isLine && subjectLabel.MatchString(text)}
	var rest string
	rest, s.least, s.most = CutScores(text)
	anyDay := time.Unix(1e9, 0) // the words do not depend on it
	s.Partial = s.Labelled || isLine && strings.Contains(text, " ") && len(Read(rest, anyDay).Words) > 0
	s.addForm(text, subjectForm{isPart: s.Partial})
	s.addForm(replyPrefixes.ReplaceAllString(text, ""), subjectForm{isPart: s.Partial})
	s.addUnmarked(text)
	return s
}

func (s *Subject) addForm(text string, f subjectForm) {
	f.key = makeKey(text)
	if end := strings.TrimRightFunc(text, isQuote); strings.HasSuffix(end, "…") || strings.HasSuffix(end, "...") {
		f.key, f.isStart = dropLast(f.key), true
	}
	if f.key != "" && !slices.ContainsFunc(s.forms, func(known subjectForm) bool { return known.key == f.key }) {
		s.forms = append(s.forms, f)
	}
}

// addUnmarked adds the text without what filters, lists and mail programs may have put before it, such as "[SPAM]",
// "*** SPAM ***" and "Automatic reply:".
func (s *Subject) addUnmarked(text string) {
	for range maxMarks {
		var word string
		word, text, _ = strings.Cut(text, " ")
		if text == "" || strings.Contains(word, "@") {
			return
		}
		first, _ := utf8.DecodeRuneInString(word)
		last, _ := utf8.DecodeLastRuneInString(word)
		isMark := strings.ContainsRune(":：*#!-\ufe0f", last) || unicode.In(last, unicode.Pe, unicode.S)
		isAddress := strings.Contains(text, "@") && !strings.Contains(text, " ") && !strings.ContainsFunc(text, isUnspaced) // as in "Not delivered: ann@example.org"
		if isMark || unicode.IsLetter(last) && (!unicode.IsLower(first) || strings.Contains(word, "spam")) {
			s.addForm(text, subjectForm{ifTagged: !isMark || isAddress})
		}
	}
}

// makeKey returns a subject folded, and without the quotes and the marks of a sentence around it.
func makeKey(subject string) string {
	key := casefold.String(subject)
	for strings.Contains(key, "  ") { // around what was invisible
		key = strings.ReplaceAll(key, "  ", " ")
	}
	isEdge := func(r rune) bool {
		return !unicode.IsLetter(r) && (strings.ContainsRune(" .?!¿¡؟", r) || isQuote(r))
	}
	return cmp.Or(strings.TrimFunc(key, isEdge), key)
}

// dropLast returns the key of a text that was cut without its last character, which may have lost an accent. The dots
// after a short text are rather its author's.
func dropLast(key string) string {
	if len(key) < needleReach {
		return key
	}
	_, size := utf8.DecodeLastRuneInString(key)
	return key[:len(key)-size]
}

// Matches reports whether the text is about a stored subject. tagged means that its message was delivered with a mark.
// The nil Subject matches none.
func (s *Subject) Matches(stored string, tagged bool) bool {
	if s == nil || stored == "" {
		return false
	}
	if s.matchesForm(stored, tagged) {
		return true
	}
	short := ShortenLinks(stored)
	return short != stored && s.matchesForm(short, tagged)
}

func (s *Subject) matchesForm(stored string, tagged bool) bool {
	wasCut := len(stored) == fullSubject || strings.HasSuffix(stored, "…") && utf8.RuneCountInString(stored) >= cutSubject
	if wasCut {
		stored = strings.ToValidUTF8(stored, "")
	}
	key := makeKey(stored)
	return slices.ContainsFunc(s.forms, func(f subjectForm) bool {
		return (tagged || !f.ifTagged) && (key == f.key || f.isPart && strings.Contains(key, f.key) ||
			f.isStart && strings.HasPrefix(key, f.key) || wasCut && len(key) > needleReach && strings.HasPrefix(f.key, dropLast(key)))
	})
}

// Needles returns words of which each matching subject has one, as casefold.FindNeedle does. One may be empty.
func (s *Subject) Needles() (all [][]byte) {
	for _, f := range s.forms {
		all = append(all, []byte(casefold.FindNeedle(f.key[:min(len(f.key), needleReach)])))
	}
	return slices.CompactFunc(all, slices.Equal)
}

// DropScores returns the bounds of a search without those that CutScores has taken from the text.
func (s *Subject) DropScores(least, most *float64) (_, _ *float64) {
	drop := func(bound, typed *float64) *float64 {
		if bound != nil && typed != nil && *bound == *typed {
			return nil
		}
		return bound
	}
	return drop(least, s.least), drop(most, s.most)
}

// webAddress matches links. The groups make up the host.
var webAddress = regexp.MustCompile(`(?i)\b(?:[a-z][a-z0-9+.-]*:[/\\]{2,}(?:[^\s/\\?#@]*@)?|(www\.))([^\s/\\?#]+)\S*`)

// ShortenLinks returns text with only the host of each link, as lists of quarantined mail show subjects.
func ShortenLinks(text string) string {
	if !strings.Contains(text, ":/") && !strings.Contains(text, `:\`) && !strings.Contains(text, "w.") && !strings.Contains(text, "W.") {
		return text
	}
	return webAddress.ReplaceAllString(text, "$1$2")
}
