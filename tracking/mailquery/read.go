package mailquery

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"sluice/policy/addrlist"
)

// A Text is what was found in a text.
type Text struct {
	Form Form
	IDs  []string // of transactions or sessions
	// Addresses has first those that a bounce names as its failed recipients; Failed is their number.
	Addresses []string
	Failed    int
	Words     []string // all else, but for names before addresses; none in a bounce with an address
	// Times has the dates, each in every order in which it is valid. Dated means that a program has written them:
	// other dates in a bounce may be part of a subject.
	Times []Time
	Dated bool
	// Span is set if a typed line has its dates as ends, as in "since yesterday". One end may be zero.
	Span Period
	// Cut means that the text is longer than MaxText, or has more addresses than MaxAddresses.
	Cut bool
}

// A Form says how strictly a text is meant.
type Form int

const (
	Terms    Form = iota // all of it must match
	Phrase               // the words beside its addresses may be a name or a remark
	Sentence             // and it is probably about mail that was refused
	Bounce               // several lines, or a long one: only ids, addresses and dates count
)

const (
	// MaxText is how much of a text is read: 256 KiB, a bounce with the message below it.
	MaxText = 256 << 10
	// MaxAddresses is the largest number of addresses that are taken from a text: 8. Each is a search of all pods.
	MaxAddresses = 8
	// maxTyped is the longest line that counts as typed: 300 bytes. A longer one is a bounce without line ends.
	maxTyped = 300
	// maxDated is how far a bounce is searched for dates: 32 KiB. The returned message follows.
	maxDated = 32 << 10
	maxTimes = 6  // two dates in three orders
	maxWords = 20 // of a long text without an address
	// sentenceWords is the number of words from which a line is a sentence: 4. Names have fewer.
	sentenceWords = 4
)

func isTyped(text string) bool { return len(text) <= maxTyped && !strings.Contains(text, "\n") }

// Read reads a text. now gives the current day, and the zone of times without one.
func Read(text string, now time.Time) Text {
	t := Text{Cut: len(text) > MaxText}
	text = TrimQuestion(strings.ToValidUTF8(text[:min(len(text), MaxText)], " "))
	folded := strings.TrimSpace(fold(text))
	plain := strings.TrimSpace(decode(folded))
	t.IDs = findIDs(folded, plain)
	plain = replaceNumerals(plain)
	if isTyped(plain) {
		t.readLine(plain, now)
	} else {
		t.readBounce(plain, now)
	}
	if len(t.IDs)+len(t.Addresses)+len(t.Times) == 0 { // subjects have full-width forms, and may be all punctuation
		t.Words = splitWords(text)
		if t.Words == nil {
			t.Words = strings.Fields(text)
		}
	}
	t.Words = t.Words[:min(len(t.Words), maxWords)]
	if len(t.Addresses) > MaxAddresses {
		t.Addresses, t.Failed, t.Cut = t.Addresses[:MaxAddresses], min(t.Failed, MaxAddresses), true
	}
	t.Times = t.Times[:min(len(t.Times), maxTimes)]
	return t
}

// TrimQuestion returns a text to search for without white space, and without the marks of a question or an exclamation
// around it, unless it has nothing else.
func TrimQuestion(text string) string {
	const marks = "?!？！¿¡؟"
	return cmp.Or(strings.TrimFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(marks, r) }), strings.TrimSpace(text))
}

// named matches an address in brackets with the name before it.
var named = regexp.MustCompile(`(?:"[^"]*"|(?:[^\s@<>]+ ){0,3}[^\s@<>]+) ?([<(\[][^\s<>()]+@[^\s<>()]+[>)\]])`)

// alternatives matches what stands between addresses of which any is meant.
var alternatives = regexp.MustCompile(`(?i)@[^\s,;]+ ?(?:[,;]| (?:or|oder|ou|o|of|lub) )[^@]+@`)

// readLine reads one short line.
func (t *Text) readLine(line string, now time.Time) {
	line = replaceWeekday(strings.ReplaceAll(line, "->", " -> "), now)
	line = t.cutDates(t.cutSpan(line, now), now)
	t.Addresses = addrlist.Find(line)
	all := len(strings.Fields(line)) - len(t.Addresses)
	for _, word := range splitWords(named.ReplaceAllString(line, " $1")) {
		if !strings.Contains(word, "@") || len(word) > 1 && strings.HasSuffix(word, "@") { // "ann@" at any domain
			t.Words = append(t.Words, word)
			continue
		}
		switch i := slices.Index(t.Addresses, strings.ToLower(word)); {
		case i >= 0:
			t.Addresses[i] = word // as it was typed
		case addrlist.Find(word) == nil && !strings.Contains(word, `"`): // a domain, or a piece of an address
			t.Addresses = append(t.Addresses, strings.TrimPrefix(word, "*"))
		case strings.ContainsFunc(word, isUnspaced):
			t.Form = Sentence
		}
	}
	if line == "<>" {
		t.Addresses = []string{line}
	}
	if len(t.Addresses)+len(t.Times) == 0 {
		return
	}
	isList := len(t.Addresses) > 1 && alternatives.MatchString(line)
	t.Words = slices.DeleteFunc(t.Words, func(word string) bool {
		return bare(word) == "" || smallWords[bare(word)] || strings.HasSuffix(word, ":") && strings.Count(word, ":") == 1
	})
	switch {
	case len(t.Addresses) == 0:
	case all >= sentenceWords && len(t.Words) > 0, slices.ContainsFunc(t.Words, isUnspacedSentence),
		slices.ContainsFunc(t.Words, func(word string) bool { return complaints[bare(word)] }):
		t.Form = Sentence
	case len(t.Words) > 1, len(named.FindAllString(line, 2)) > 1, isList: // a list of people
		t.Form = max(t.Form, Phrase)
	}
	if len(t.Words) == 0 {
		t.Words = nil
	}
}

// isUnspaced reports whether r belongs to a script without blanks between words.
func isUnspaced(r rune) bool {
	return unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Thai, unicode.Hangul)
}

func isUnspacedSentence(word string) bool {
	return strings.ContainsFunc(word, isUnspaced) && len([]rune(word)) > sentenceWords
}

func splitWords(text string) (words []string) {
	for word := range strings.FieldsSeq(text) {
		word = strings.Trim(word, "?!？！*<>()[]\"',;„“”«»「」、。")
		if word != "" {
			words = append(words, word)
		}
	}
	return words
}

// likeNumber matches dates that count only beside an address. Alone they are rather a price or the number of an order.
var likeNumber = regexp.MustCompile(`^(?:\d\d\.\d\d|\d{8})$`)

func findLineDates(line string, now time.Time) []date {
	dates := findDates(line, now)
	if !strings.Contains(line, "@") {
		dates = slices.DeleteFunc(dates, func(d date) bool { return likeNumber.MatchString(line[d.start:d.end]) })
	}
	return dates
}

// cutDates sets Times, and returns the line without its dates.
func (t *Text) cutDates(line string, now time.Time) string {
	dates := findLineDates(line, now)
	var rest strings.Builder
	last := 0
	for _, d := range dates {
		before := strings.TrimRight(line[last:d.start], " ")
		before = strings.TrimSuffix(before, " den") // "Samstag, den 26."
		if word := before[strings.LastIndexByte(before, ' ')+1:]; isWeekday(word) && !strings.Contains(word, "@") {
			before = strings.TrimSuffix(before, word)
		}
		rest.WriteString(before + " ")
		last, t.Dated = d.end, t.Dated || d.sure
		for _, one := range d.times {
			t.Times = appendTime(t.Times, one)
		}
	}
	rest.WriteString(line[last:])
	if len(dates) == 1 && !t.Times[0].HasTime {
		return t.cutClock(rest.String())
	}
	return rest.String()
}

// cutClock gives Times a time of day that stands apart from its date, and returns the line without it.
func (t *Text) cutClock(line string) string {
	for i := range line {
		if i > 0 && line[i-1] != ' ' {
			continue
		}
		if c, n := readClock(line[i:]); n > 0 && byteAt(line[i:], 2) != '.' && strings.IndexByte(" ,\x00", byteAt(line, i+n)) >= 0 {
			for k := range t.Times {
				t.Times[k] = c.on(t.Times[k].At)
			}
			return line[:i] + line[i+n:]
		}
	}
	return line
}

var (
	// Bounces name the recipient in fields for programs (RFC 3464 section 2.3), or at the beginning of a line, as Postfix
	// and Exim do.
	failedField = regexp.MustCompile(`(?im)^[> ]*(?:(?:Final|Original)-Recipient:|X-Failed-Recipients:)(?: *(?:rfc822|utf-8);)?(.*(?:\n[> ]* \S+@.*)*)`)
	failedLine  = regexp.MustCompile(`(?m)^[> *"]*(<?[^\s<>:@]+@[^\s<>:]+>?)`)
	// daemon matches the addresses from which bounces come.
	daemon = regexp.MustCompile(`(?i)^(?:mailer-daemon|mail-daemon|postmaster|microsoftexchange[0-9a-f]*)@`)
	// fieldOfIDs matches header fields whose values look like addresses.
	fieldOfIDs = regexp.MustCompile(`(?im)^[> ]*(?:[a-z-]*Message-ID|In-Reply-To|References|Content-ID):.*(?:\n[> ]* <[^\s>]+>(?: <[^\s>]+>)*$)*`)
	// splitAddress matches an address that a line break has split at its "@" or before the last label of its domain.
	splitAddress = regexp.MustCompile(`(@[\w-]+\.|@[\w.-]*-|\w@)\n[> ]*([a-z0-9])|(@[\w-]+)\n[> ]*([a-z0-9-]*\.[a-z])|(\w)\n[> ]*(@\w)`)
	// wrapped matches the end of a line that may have been cut at a fixed width, and the beginning of the next. An address
	// in the two together is only a guess, so it comes after all others.
	wrapped = regexp.MustCompile(`(?m)^.{71,79}\w\n[a-z0-9.]\S*`)
)

// readBounce reads a text of several lines, or a long one.
func (t *Text) readBounce(text string, now time.Time) {
	t.Form = Bounce
	text = fieldOfIDs.ReplaceAllString(splitAddress.ReplaceAllString(text, "$1$2$3$4$5$6"), "")
	var daemons []string
	add := func(text string) {
		for _, a := range addrlist.Find(text) {
			if daemon.MatchString(a) {
				daemons = append(daemons, a)
			} else if len(t.Addresses) <= MaxAddresses && !slices.ContainsFunc(t.Addresses, func(known string) bool { return strings.EqualFold(a, known) }) {
				t.Addresses = append(t.Addresses, a)
			}
		}
	}
	for _, form := range [...]*regexp.Regexp{failedField, failedLine} {
		for _, m := range form.FindAllStringSubmatch(text, -1) {
			add(m[1])
		}
		t.Failed = len(t.Addresses)
		if t.Failed > 0 {
			break
		}
	}
	add(text)
	if t.Addresses == nil && daemons != nil {
		t.Addresses = daemons[:1]
	}
	text = text[:min(len(text), maxDated)]
	for _, lines := range wrapped.FindAllString(text, -1) {
		if word := lines[strings.LastIndexByte(lines, ' ')+1:]; len(t.Addresses) < MaxAddresses {
			add(strings.Replace(word, "\n", "", 1))
		}
	}
	if t.Addresses == nil {
		t.Words = splitWords(t.cutDates(strings.ToValidUTF8(strings.ReplaceAll(text, "\n", " "), ""), now))
		return
	}
	dates := findDates(text, now)
	t.Dated = slices.ContainsFunc(dates, func(d date) bool { return d.sure })
	for _, d := range dates {
		for _, one := range d.times {
			// Of the many times in a bounce's header fields, one for each half hour is enough.
			if d.sure == t.Dated && len(t.Times) < maxTimes && !slices.ContainsFunc(t.Times, func(known Time) bool { return known.At.Sub(one.At).Abs() < clockSlack }) {
				t.Times = append(t.Times, one)
			}
		}
	}
}

// String returns a short text in which Read finds the same ids, addresses and times.
func (t Text) String() string {
	var lines []string
	for _, id := range t.IDs {
		lines = append(lines, "id="+id)
	}
	for i, a := range t.Addresses {
		if i < t.Failed {
			lines = append(lines, "Final-Recipient: "+a)
		} else {
			lines = append(lines, "Address: "+a)
		}
	}
	if t.Addresses == nil && t.IDs == nil {
		lines = append(lines, strings.Join(t.Words, " "))
	}
	for _, one := range t.Times {
		if t.Addresses != nil {
			lines = append(lines, "Date: "+one.String())
		} else if t.IDs == nil {
			lines = append(lines, one.String())
		}
	}
	if t.Addresses != nil && t.Form == Bounce {
		lines = append([]string{"Bounce"}, lines...) // so that there are two lines
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}
