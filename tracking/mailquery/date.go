package mailquery

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// A Time is a day, or a moment of it.
type Time struct {
	At      time.Time // the beginning of the day, unless HasTime
	HasTime bool
	HasZone bool
}

// A Period is a span of time. Until is exclusive.
type Period struct{ Since, Until time.Time }

const (
	// clockSlack is how far a message may be from the time that somebody names: 30 minutes.
	clockSlack = 30 * time.Minute
	// bounceSlack is how far a refusal may be from the date of its bounce: a day, as clocks and
	// time zones may be wrong.
	bounceSlack = 24 * time.Hour
)

// Near returns the period that somebody means who types t.
func (t Time) Near() Period {
	if t.HasTime {
		return Period{t.At.Add(-clockSlack), t.At.Add(clockSlack)}
	}
	return Period{t.At, t.At.AddDate(0, 0, 1)}
}

// Around returns the period in which the message of a bounce of t may have come.
func (t Time) Around() Period {
	p := t.Near()
	if t.HasZone {
		p = Period{t.At, t.At}
	}
	return Period{p.Since.Add(-bounceSlack), p.Until.Add(bounceSlack)}
}

// String returns t in a form that Read reads in only one way.
func (t Time) String() string {
	switch {
	case t.HasZone:
		return t.At.Format("2006-01-02 15:04:05 -0700")
	case t.HasTime:
		return t.At.Format("2006-01-02 15:04")
	}
	return t.At.Format(time.DateOnly)
}

// A day is one reading of a date, as it is written. The year may have two digits or none.
type day struct {
	year       string
	month, day int
}

const (
	ordinal = `(?:\.|st|nd|rd|th|er|\.?º|°)?`
	name    = `(\p{Latin}{3,12})\.?`
	// weekdayAfter is the weekday that follows a date in Japanese and Chinese.
	weekdayAfter = `(?: ?\(\p{Han}{1,3}\)| ?\p{Han}曜日?| ?(?:星期|周)\p{Han})?`
)

// dateForms match dates at the beginning of a text. Each returns the days that its groups may mean.
var dateForms = [...]struct {
	*regexp.Regexp
	days func(m []string) []day
}{
	{regexp.MustCompile(`^(\d{4})[-/.] ?(\d{1,2})[-/.] ?(\d{1,2})` + weekdayAfter), func(m []string) []day {
		if number(m[2]) > 12 {
			return []day{{m[1], number(m[3]), number(m[2])}}
		}
		return []day{{m[1], number(m[2]), number(m[3])}}
	}},
	{regexp.MustCompile(`^(20\d\d)(\d\d)(\d\d)`), func(m []string) []day { return []day{{m[1], number(m[2]), number(m[3])}} }},
	{regexp.MustCompile(`^(?:令和 ?|R)(\d{1,2}|元) ?[年./] ?(\d{1,2}) ?[月./] ?(\d{1,2})日?` + weekdayAfter), func(m []string) []day {
		year := time.Date(2018+max(number(m[1]), 1), 1, 1, 0, 0, 0, 0, time.UTC) // Reiwa began in 2019
		return []day{{year.Format("2006"), number(m[2]), number(m[3])}}
	}},
	{regexp.MustCompile(`^(?:(\d{4}|\d\d) ?[年년] ?)?(\d{1,2}) ?[月월] ?(\d{1,2}) ?[日일号]` + weekdayAfter), func(m []string) []day {
		return []day{{m[1], number(m[2]), number(m[3])}}
	}},
	{regexp.MustCompile(`^(\d{1,2})(?:[-/]|\. ?)(\d{1,2})(?:[-/]|\. ?)(\d{4}|\d\d)(?: ?r\.)?` + weekdayAfter), func(m []string) []day {
		all := []day{{m[3], number(m[2]), number(m[1])}, {m[3], number(m[1]), number(m[2])}}
		if len(m[1]) == 2 && len(m[3]) == 2 {
			all = append(all, day{m[1], number(m[2]), number(m[3])})
		}
		return all
	}},
	{regexp.MustCompile(`^(\d{1,2})\. ?(\d{1,2})\.`), eitherOrder},
	{regexp.MustCompile(`^(\d\d)\.(\d\d)`), eitherOrder},
	{regexp.MustCompile(`^(\d{1,2})/(\d{1,2})` + weekdayAfter), eitherOrder},
	{regexp.MustCompile(`^(?i)(\d{1,2})` + ordinal + `[ /-]?(?:de |of |di )?` + name + `,?[ /-]?(?:del? )?'?(\d{4}|\d\d)(?: ?r\.| roku)?`), dayFirst},
	{regexp.MustCompile(`^(?i)(\d{1,2})` + ordinal + `[ /-]?(?:de |of |di )?` + name + `()`), dayFirst},
	{regexp.MustCompile(`^(?i)` + name + `[ /-]{1,2}(\d{1,2})` + ordinal + `(?:, ?|[ /-])'?(\d{4}|\d\d)`), monthFirst},
	{regexp.MustCompile(`^(?i)` + name + `[ /-]{1,2}(\d{1,2})` + ordinal + `()`), monthFirst},
}

func eitherOrder(m []string) []day {
	return []day{{"", number(m[2]), number(m[1])}, {"", number(m[1]), number(m[2])}}
}
func dayFirst(m []string) []day   { return []day{{m[3], monthByName[bare(m[2])], number(m[1])}} }
func monthFirst(m []string) []day { return []day{{m[3], monthByName[bare(m[1])], number(m[2])}} }

// inNumerals matches a date in Chinese numerals.
var inNumerals = regexp.MustCompile(`(?:[〇一二三四五六七八九十]{1,4}年)?[一二三四五六七八九十]{1,2}月[一二三四五六七八九十]{1,3}[日号]`)

// numerals makes "2十5" of "二十五", and tens matches that.
var (
	numerals = strings.NewReplacer("〇", "0", "一", "1", "二", "2", "三", "3", "四", "4", "五", "5", "六", "6", "七", "7", "八", "8", "九", "9")
	tens     = regexp.MustCompile(`\d?十\d?`)
)

// replaceNumerals writes dates in Chinese numerals with digits.
func replaceNumerals(text string) string {
	return inNumerals.ReplaceAllStringFunc(text, func(date string) string {
		return tens.ReplaceAllStringFunc(numerals.Replace(date), func(n string) string {
			high, low, _ := strings.Cut(n, "十")
			return cmp.Or(high, "1") + cmp.Or(low, "0")
		})
	})
}

// A date is a date in a text.
type date struct {
	start, end int
	times      []Time // one for each order in which it is valid
	sure       bool   // it has a year and a time, as only programs write them
}

// longestDate is more than a date with its time and zone has: 120 bytes.
const longestDate = 120

// beforeStatus matches what stands before a status code such as 5.7.26, which looks like a date.
var beforeStatus = regexp.MustCompile(`(?i)(?:\b[245]\d\d[ -]#?|#|status: ?|dsn=)$`)

// findDates returns the dates in a text.
func findDates(text string, now time.Time) (all []date) {
	var last rune
	end := 0
	isGermanic := slices.ContainsFunc(strings.Fields(text), func(word string) bool { return germanic[strings.ToLower(word)] })
	for i, r := range text {
		isInWord := unicode.Is(unicode.Latin, last) || unicode.IsDigit(last) ||
			strings.ContainsRune(".-/:@_+=", last) && isDigit(byteAt(text, i-2)) ||
			strings.ContainsRune(".-/@_+=", last) && isAlnum(byteAt(text, i-2))
		last = r
		if i < end || isInWord || !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			continue
		}
		rest := text[i:min(i+longestDate, len(text))]
		d := readDate(rest, now)
		if d.times == nil || isGermanic && bare(rest[:d.end]) == "hier" ||
			byteAt(rest, 1) == '.' && beforeStatus.MatchString(text[max(0, i-10):i]) {
			continue
		}
		d.start, d.end = i, i+d.end
		all, end = append(all, d), d.end
	}
	return all
}

// readDate reads the date at the beginning of a text. It has no times if there is none.
func readDate(text string, now time.Time) date {
	if word := firstWord(text); word != "" {
		if ago, is := daysAgo[bare(word)]; is {
			then := now.AddDate(0, 0, -ago)
			d := dateOf(text, len(word), []day{{then.Format("2006"), int(then.Month()), then.Day()}}, now)
			d.sure = false
			return d
		}
		if monthByName[bare(word)] == 0 && word != "R" {
			return date{}
		}
	}
	for _, form := range dateForms {
		if m := form.FindStringSubmatch(text); m != nil && endsDate(text, len(m[0])) {
			if d := dateOf(text, len(m[0]), form.days(m), now); d.times != nil {
				return d
			}
		}
	}
	return date{}
}

// wordForm matches a word of Latin letters, and those of daysAgo that have others.
var wordForm = regexp.MustCompile(`^(?i:aujourd['’]hui|avant-hier|\p{Latin}+|一?昨日|[今本]日|[今昨前]天)`)

func firstWord(text string) string { return wordForm.FindString(text) }

// endsDate reports whether a date can end at n, so that it is not the beginning of an IP address, a time or a name.
func endsDate(text string, n int) bool {
	next, _ := utf8.DecodeRuneInString(text[n:])
	switch last := text[n-1]; {
	case last >= utf8.RuneSelf || last == ')' || next == 'T' && isDigit(byteAt(text, n+1)):
		return true
	case strings.ContainsRune(".-/", next):
		return !isAlnum(byteAt(text, n+1))
	case next == ':':
		return !isDigit(byteAt(text, n+1))
	}
	return next != '@' && !unicode.IsDigit(next) && !unicode.Is(unicode.Latin, next)
}

// dateOf returns the date that is text[:n], with the time that follows it.
func dateOf(text string, n int, days []day, now time.Time) date {
	d := date{end: n}
	between := len(beforeClock.FindString(text[n:]))
	c, length := readClock(text[n+between:])
	if length > 0 {
		d.end += between + length
	}
	var ahead []Time
	for _, one := range days {
		if one.year == "" {
			one.year = c.year
		}
		at, valid := one.begin(now)
		if !valid {
			continue
		}
		t := Time{At: at}
		if length > 0 {
			t, d.sure = c.on(at), one.year != ""
		}
		if at.After(now.Add(bounceSlack)) {
			ahead = append(ahead, t)
		} else {
			d.times = appendTime(d.times, t)
		}
	}
	if d.times == nil && ahead != nil { // no mail is from then, but it is a date
		d.times = ahead[:1]
	}
	return d
}

// on returns the time of c on a day.
func (c clock) on(day time.Time) Time {
	if c.zone == nil {
		return Time{At: time.Date(day.Year(), day.Month(), day.Day(), c.hour, c.minute, 0, 0, day.Location()), HasTime: true}
	}
	return Time{time.Date(day.Year(), day.Month(), day.Day(), c.hour, c.minute, c.second, 0, c.zone), true, true}
}

// begin returns the beginning of a day, and whether there is such a day. Without a year it is the last such day.
func (d day) begin(now time.Time) (time.Time, bool) {
	year := number(d.year)
	switch len(d.year) {
	case 0:
		year = now.Year()
		if time.Date(year, time.Month(d.month), d.day, 0, 0, 0, 0, now.Location()).After(now) {
			year--
		}
	case 2:
		year += 2000
	}
	noon := time.Date(year, time.Month(d.month), d.day, 12, 0, 0, 0, time.UTC)
	return time.Date(year, time.Month(d.month), d.day, 0, 0, 0, 0, now.Location()),
		noon.Day() == d.day && int(noon.Month()) == d.month && year >= 1970 && year < 2100
}

func appendTime(all []Time, t Time) []Time {
	if slices.ContainsFunc(all, func(known Time) bool { return known.At.Equal(t.At) }) {
		return all
	}
	return append(all, t)
}
