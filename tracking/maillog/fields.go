package maillog

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// fields are those of one line, in their order. Empty values are left out.
type fields struct {
	attrs  []slog.Attr
	isJSON bool
}

func (f *fields) add(a slog.Attr) { f.attrs = append(f.attrs, a) }

func (f *fields) text(name, value string) {
	if value != "" {
		f.add(f.textAttr(name, value))
	}
}

func (f *fields) textAttr(name, value string) slog.Attr {
	if f.isJSON || !strings.ContainsFunc(value, func(r rune) bool { return r == '\\' || r < ' ' || r > '~' }) {
		return slog.String(name, value)
	}
	// slog would leave a backslash or an accent without quotes, but it always quotes bytes.
	return slog.Any(name, []byte(strings.Map(quotable, value)))
}

// quotable replaces the characters that slog would escape as only Go does, such as \U000e0001. Parsers of logfmt refuse those.
func quotable(r rune) rune {
	if !strconv.IsPrint(r) && (r < utf8.RuneSelf || r > 0xffff) {
		return utf8.RuneError
	}
	return r
}

func (f *fields) decimal(name string, n float64) {
	if n != 0 {
		f.add(slog.Any(name, decimal(n)))
	}
}

func (f *fields) truth(name string, is bool) {
	if is {
		f.add(slog.Bool(name, true))
	}
}

// addList adds a list: an array in JSON, else the texts of the items with commas between them. It leaves out
// nil, but not an empty list.
func addList[T any](f *fields, name string, items []T) {
	if items == nil {
		return
	}
	if f.isJSON {
		f.add(slog.Any(name, items))
		return
	}
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = string(appendClean(nil, fmt.Sprint(item)))
	}
	f.add(f.textAttr(name, strings.Join(texts, ",")))
}

// decimal returns a number without an exponent, and nothing for 0.
func decimal(n float64) json.Number {
	if n == 0 {
		return ""
	}
	return json.Number(strconv.FormatFloat(n, 'f', -1, 64))
}

// milliseconds returns d with three decimals, or as a whole number.
func milliseconds(name string, d time.Duration) slog.Attr {
	micro := d.Microseconds()
	if micro%1000 <= 0 {
		return slog.Int64(name, micro/1000)
	}
	return slog.Any(name, json.Number(strconv.FormatFloat(float64(micro)/1000, 'f', 3, 64)))
}

// A recipient is an item of rcpts. As text it is "to:code:verdict:rule/tls"; the last three may be missing.
type recipient struct {
	To      string `json:"to,omitempty"`
	Code    int    `json:"code"`
	Verdict string `json:"verdict,omitempty"`
	Rule    string `json:"rule,omitempty"`
	TLS     string `json:"tls,omitempty"`
}

func (r recipient) String() string {
	return withoutCommas(r.To + ":" + strconv.Itoa(r.Code) + part(":", r.Verdict, "") + part(":", r.Rule, "") + part("/", r.TLS, ""))
}

// A finding is an item of rules. As text it is "rule +score file in place (detail)".
type finding struct {
	Rule   string      `json:"rule,omitempty"`
	Score  json.Number `json:"score,omitempty"`
	File   string      `json:"file,omitempty"`
	Place  string      `json:"place,omitempty"`
	Detail string      `json:"detail,omitempty"`
}

func (f finding) String() string {
	text := f.Rule
	if score, err := f.Score.Float64(); err == nil {
		text += fmt.Sprintf(" %+g", score)
	}
	return withoutCommas(text + part(" ", f.File, "") + part(" in ", f.Place, "") + part(" (", f.Detail, ")"))
}

// An engine is an item of engines. As text it is "name:result:ms", without the detail.
type engine struct {
	Name   string `json:"name,omitempty"`
	Result string `json:"result,omitempty"`
	MS     int64  `json:"ms"`
	Detail string `json:"detail,omitempty"`
}

func (e engine) String() string {
	return withoutCommas(e.Name + part(":", e.Result, "") + ":" + strconv.FormatInt(e.MS, 10))
}

// part returns a value between two texts, or nothing if it is empty.
func part(before, value, after string) string {
	if value == "" {
		return ""
	}
	return before + value + after
}

// withoutCommas escapes commas, so that a text does not look like several items of a list.
func withoutCommas(text string) string { return strings.ReplaceAll(text, ",", `\x2c`) }
