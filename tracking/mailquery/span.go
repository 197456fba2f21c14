package mailquery

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// Words that make the date after them, or in Japanese before them, an end of a span.
var (
	sinceWords  = setOf("since after seit ab nach depuis après desde después dal dopo sinds vanaf após po 以降 以後 から")
	beforeWords = setOf("before vor avant antes prima przed 以前")
	untilWords  = setOf("until till through bis jusqu'au jusqu'à hasta fino tot até まで")
	// rangeWords stand between the two ends. Without a word of openWords, "and" joins two single days.
	rangeWords = setOf("to au al a do")
	andWords   = setOf("and und et y e en i")
	openWords  = setOf("between zwischen entre tra fra tussen między")
	// articles may stand between such a word and its date.
	articles = setOf("the dem den zum le el del de al il di o")

	dash = regexp.MustCompile(`^ *(?:-|–|—|~|〜|\.\.+) *$`)
	// firstDay matches the beginning of "20.-27.12." and "20. bis 27. Dezember".
	firstDay = regexp.MustCompile(`(?:^| )(\d{1,2})(?:\. ?(?:-|–|bis)| ?–| -) ?$`)
	// postposed matches a Japanese word for an end at the beginning of a text.
	postposed = regexp.MustCompile(`^ ?(以降|以後|から|以前|まで)`)
)

// cutSpan sets Span if the dates of a line are the ends of one, and returns the line without the words that say so.
// Of a date that is valid in two orders it takes the later, as people mostly look for recent mail.
func (t *Text) cutSpan(line string, now time.Time) string {
	dates := findLineDates(line, now)
	if len(dates) == 0 || len(dates) > 2 {
		return line
	}
	var span Period
	var gaps []string // before each date, and after the last
	end := 0
	for _, d := range dates {
		gaps, end = append(gaps, line[end:d.start]), d.end
	}
	gaps = append(gaps, line[end:])
	var opened bool
	for i, d := range dates {
		at := slices.MaxFunc(d.times, func(a, b Time) int { return a.At.Compare(b.At) })
		rest, word := cutLastWord(gaps[i])
		isRange := i == 1 && (dash.MatchString(gaps[i]) || rest == "" && (rangeWords[word] || untilWords[word] || opened && andWords[word]))
		if m := postposed.FindStringSubmatch(gaps[i+1]); m != nil && !isRange {
			rest, word, gaps[i+1] = gaps[i], bare(m[1]), gaps[i+1][len(m[0]):]
		}
		day := firstDay.FindStringSubmatch(gaps[i])
		switch {
		case isRange:
			first := slices.MaxFunc(dates[0].times, func(a, b Time) int { return a.At.Compare(b.At) })
			span, rest = Period{first.At, at.end()}, ""
		case len(dates) == 1 && day != nil && number(day[1]) > 0 && number(day[1]) < at.At.Day():
			span, rest = Period{at.At.AddDate(0, 0, number(day[1])-at.At.Day()), at.end()}, strings.TrimSuffix(gaps[i], day[0])
		case sinceWords[word]:
			span.Since = at.At
		case beforeWords[word]:
			span.Until = at.At
		case untilWords[word]:
			span.Until = at.end()
		case openWords[word]:
			opened = true
		default:
			continue
		}
		gaps[i] = rest
	}
	if span == (Period{}) || !span.Until.IsZero() && !span.Until.After(span.Since) {
		return line
	}
	t.Span = span
	for i, d := range dates {
		gaps[i] += " " + line[d.start:d.end]
	}
	return strings.Join(gaps, " ")
}

// end returns the end of the day or minute that t names.
func (t Time) end() time.Time {
	if t.HasTime {
		return t.At.Add(time.Minute)
	}
	return t.At.AddDate(0, 0, 1)
}

// cutLastWord returns the last word of a text, bare and before any article, and what stands before it.
func cutLastWord(text string) (rest, word string) {
	for range 2 {
		text = strings.TrimRight(text, " ")
		start := strings.LastIndexByte(text, ' ') + 1
		text, word = strings.TrimRight(text[:start], " "), bare(text[start:])
		if !articles[word] || text == "" {
			break
		}
	}
	return text, word
}
