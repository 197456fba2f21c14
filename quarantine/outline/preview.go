package outline

import (
	"bytes"
	"strings"
	"unicode"

	"sluice/filter"
	"sluice/filter/visible"
	"sluice/quarantine/bodytext"
)

// A preview sorts the text of a message by whether its reader sees it.
type preview struct {
	seen, hidden passage
	others       passage // the forms of a multipart/alternative that mail programs do not show
	margins      passage // what stands around the parts; seen only if the message is so broken that it has none with text

	part     *filter.Part // the last that has begun
	into     *passage     // gets its plain text
	hasParts bool         // one has gone to seen
	endsHTML bool         // seen ends with a page
}

// addSource takes a part's text with its markup.
func (v *preview) addSource(p *filter.Part, text []byte) {
	if p != v.part {
		if !bodytext.IsShown(p) || len(bytes.TrimSpace(text)) == 0 {
			return
		}
		v.begin(p)
	}
	if !p.HTML && p.Reading == 0 {
		v.into.add(text)
	}
}

// begin decides where a part's text goes. Readers get the form in HTML wherever it stands, even if it is only a picture.
func (v *preview) begin(p *filter.Part) {
	switch v.part = p; {
	case visible.IsMargin(p):
		v.into = &v.margins
	case v.endsHTML && !p.HTML && v.seen.IsReplacedBy(p):
		v.into = &v.others
	default:
		v.into, v.hasParts, v.endsHTML = &v.seen, true, p.HTML
		v.others.add(v.seen.BeginPart(p))
	}
	v.others.add(emptyLine)
	v.hidden.add(emptyLine)
}

var emptyLine = []byte("\n\n")

// addRun takes the text of a page. Doubtful text counts as hidden, so that doubt gains a sender nothing.
func (v *preview) addRun(r visible.Run) {
	switch {
	case r.Part != v.part:
	case r.Sight == visible.Shown, r.Sight == visible.Collapsed:
		v.into.add(r.Text)
		v.hidden.add([]byte(" "))
	default:
		v.hidden.add(r.Text)
	}
}

func (v *preview) finish() (seen, hidden string) {
	seen = v.seen.String()
	if !v.hasParts {
		seen = v.margins.String()
	}
	if others := v.others.String(); !isMostlyIn(others, seen) {
		v.hidden.add([]byte("\n\n" + others))
	}
	hidden = v.hidden.String()
	if !strings.ContainsFunc(hidden, isOfWord) { // layouts hide dots and bars
		hidden = ""
	}
	return seen, hidden
}

// isMostlyIn reports whether a page has at least half of a text, by its words without addresses. Honest mail says
// the same in each of its forms.
func isMostlyIn(text, page string) bool {
	isGap := func(r rune) bool { return !isOfWord(r) }
	has := map[string]bool{}
	for word := range strings.FieldsFuncSeq(strings.ToLower(page), isGap) {
		has[word] = true
	}
	lead := 0
	for field := range strings.FieldsSeq(strings.ToLower(text)) {
		field, _, _ = strings.Cut(field, "http")
		for word := range strings.FieldsFuncSeq(field, isGap) {
			if has[word] {
				lead += len(word)
			} else {
				lead -= len(word)
			}
		}
	}
	return lead >= 0
}

func isOfWord(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }

// A passage is a text without padding: characters that print nothing could fill it before its first word. One may
// follow a printed character, as scripts and emoji need that.
type passage struct {
	bodytext.Text
	afterPrinted bool
}

func (p *passage) add(text []byte) {
	p.Add(bytes.Map(func(r rune) rune {
		const emptyBraille = '\u2800'
		isEmpty := r == emptyBraille || r > unicode.MaxASCII && unicode.In(r, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
		if isEmpty && !p.afterPrinted {
			return -1
		}
		p.afterPrinted = !isEmpty && !unicode.IsSpace(r) && !unicode.IsControl(r)
		return r
	}, text))
}
