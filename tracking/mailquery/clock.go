package mailquery

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

// A clock is a time of day.
type clock struct {
	hour, minute, second int
	year                 string         // after the time, as date(1) and mbox files have it
	zone                 *time.Location // nil: none is named, or one that has several meanings
}

var (
	// beforeClock matches what stands between a date and its time.
	beforeClock = regexp.MustCompile(`^(?i)[ ,]*(?:(?:T|-|at|um|gegen|à|a las|a la|alle ore|alle|ore|om|às|o godz\.|godz\.|o|の) *)?`)
	clockForm   = regexp.MustCompile(`^(?i)(午前|午後|上午|下午|晚上)? ?(\d{1,2})` +
		`(?:(?::|h ?|時|时|点)(\d\d)分?(?::?(\d\d)(?:[.,]\d+|秒)?)?|(?:\.(\d\d))? ?(uhr|uur|時|时|点|h\b)|\.(\d\d)\b)?` +
		`(?: ?([ap])\.? ?m\b\.?)?(?: (?:uhr|uur|h)\b)?`)
	zoneForm = regexp.MustCompile(`^(?:Z\b| ?\(?(?:(?:UTC|GMT) ?([+-])(\d{1,2}):?(\d\d)?|([+-])(\d\d):?(\d\d)|([A-Z]{2,4})\b)\)?)(?: \([A-Za-z ]{2,40}\))?`)
	lateYear = regexp.MustCompile(`^ (20\d\d)\b`)
)

// zones has the hours by which each zone is ahead of UTC.
var zones = map[string]int{
	"UT": 0, "UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "BST": 1, "CET": 1, "MEZ": 1, "CEST": 2, "MESZ": 2, "EET": 2, "EEST": 3,
	"JST": 9, "BRT": -3, "EST": -5, "EDT": -4, "CDT": -5, "MST": -7, "MDT": -6, "PST": -8, "PDT": -7,
}

// readClock reads the time at the beginning of a text. n is its length; 0 if there is none.
func readClock(text string) (c clock, n int) {
	m := clockForm.FindStringSubmatch(text)
	if m == nil || m[3]+m[6]+m[7]+m[8] == "" || isDigit(byteAt(text, len(m[0]))) {
		return c, 0
	}
	n = len(m[0])
	if m[7] != "" && byteAt(text, n) == '.' { // "24.12." is another date
		return c, 0
	}
	c.hour, c.minute, c.second = number(m[2]), number(m[3]+m[5]+m[7]), number(m[4])
	switch strings.ToLower(m[1] + m[8]) {
	case "a", "午前", "上午":
		c.hour %= 12
	case "p", "午後", "下午", "晚上":
		c.hour = c.hour%12 + 12
	}
	if c.hour > 23 || c.minute > 59 || c.second > 60 {
		return clock{}, 0
	}
	readYear := func() {
		if y := lateYear.FindStringSubmatch(text[n:]); y != nil {
			c.year, n = y[1], n+len(y[0])
		}
	}
	readYear()
	zone, length := readZone(text[n:])
	c.zone, n = zone, n+length
	readYear()
	return c, n
}

// readZone reads the time zone at the beginning of a text. n is its length.
func readZone(text string) (zone *time.Location, n int) {
	m := zoneForm.FindStringSubmatch(text)
	if m == nil {
		return nil, 0
	}
	if name := m[7]; name != "" {
		if hours, known := zones[name]; known {
			return time.FixedZone("", hours*3600), len(m[0])
		}
		if name == "CST" || name == "IST" { // Chicago or China; Ireland, Israel or India
			return nil, len(m[0])
		}
		return nil, 0
	}
	hours, minutes := number(m[2]+m[5]), number(m[3]+m[6])
	if hours > 14 || minutes > 59 {
		return nil, 0
	}
	offset := hours*3600 + minutes*60
	if m[1]+m[4] == "-" {
		offset = -offset
	}
	return time.FixedZone("", offset), len(m[0])
}

// number returns the value of some digits; 0 if there are none.
func number(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}
