package maillog

import (
	"bytes"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"sluice/filter"
	"sluice/policy"
	"sluice/stream"
)

// A fieldWriter appends a log line, in JSON or as key=value, in the same format as slog's handlers.
// Empty values are left out. slog itself would take ten times as long for a line of twenty fields.
type fieldWriter struct {
	b     []byte
	json  bool
	first bool   // the innermost list or map is still empty
	list  int    // where the value of the list begins (key=value)
	inMap string // name of the map that is open (key=value)
}

func (w *fieldWriter) begin(at time.Time, message string) {
	if w.json {
		w.b = at.AppendFormat(append(w.b, `{"time":"`...), time.RFC3339Nano)
		w.b = append(append(append(w.b, `","level":"INFO","msg":"`...), message...), '"')
		return
	}
	w.b = at.AppendFormat(append(w.b, "time="...), "2006-01-02T15:04:05.000Z07:00")
	w.b = append(append(w.b, " level=INFO msg="...), message...)
}

func (w *fieldWriter) end() {
	if w.json {
		w.b = append(w.b, '}')
	}
	w.b = append(w.b, '\n')
}

// key begins a field.
func (w *fieldWriter) key(name string) {
	if w.json {
		w.comma()
		w.b = append(append(append(w.b, '"'), name...), `":`...)
		return
	}
	w.b = append(w.b, ' ')
	if w.inMap != "" {
		w.b = append(append(w.b, w.inMap...), '.')
	}
	w.b = append(append(w.b, name...), '=')
}

func (w *fieldWriter) comma() {
	if !w.first {
		w.b = append(w.b, ',')
	}
	w.first = false
}

func text[T string | []byte](w *fieldWriter, name string, value T) {
	if len(value) > 0 {
		w.key(name)
		w.b = appendValue(w.b, value, w.json)
	}
}

func (w *fieldWriter) number(name string, n int64) {
	w.key(name)
	w.b = strconv.AppendInt(w.b, n, 10)
}

// decimal writes a number with its decimals, or no field for 0.
func (w *fieldWriter) decimal(name string, f float64) {
	if f != 0 {
		w.key(name)
		w.b = strconv.AppendFloat(w.b, f, 'f', -1, 64)
	}
}

func (w *fieldWriter) truth(name string, v bool) {
	if v {
		w.key(name)
		w.b = append(w.b, "true"...)
	}
}

// milliseconds writes d in milliseconds, with up to three decimals.
func (w *fieldWriter) milliseconds(name string, d time.Duration) {
	w.key(name)
	micro := d.Microseconds()
	w.b = strconv.AppendInt(w.b, micro/1000, 10)
	if rest := micro % 1000; rest > 0 {
		w.b = append(w.b, '.', byte('0'+rest/100), byte('0'+rest/10%10), byte('0'+rest%10))
	}
}

func (w *fieldWriter) openMap(name string) {
	if !w.json {
		w.inMap = name
		return
	}
	w.key(name)
	w.b, w.first = append(w.b, '{'), true
}

func (w *fieldWriter) closeMap() {
	w.inMap, w.first = "", false
	if w.json {
		w.b = append(w.b, '}')
	}
}

func (w *fieldWriter) openList(name string) {
	w.key(name)
	if w.json {
		w.b = append(w.b, '[')
	}
	w.first, w.list = true, len(w.b)
}

func (w *fieldWriter) closeList() {
	w.first = false
	if w.json {
		w.b = append(w.b, ']')
	} else if value := w.b[w.list:]; needsQuotes(value) && len(value) > 0 {
		w.b = appendValue(w.b[:w.list], string(value), false)
	}
}

func (w *fieldWriter) item(value string) {
	w.comma()
	if w.json {
		w.b = appendValue(w.b, value, true)
	} else {
		w.b = appendClean(w.b, value)
	}
}

// openItem begins an item of several parts: a map in JSON, else a text in which each part follows its
// separator.
func (w *fieldWriter) openItem() {
	w.comma()
	if w.json {
		w.b, w.first = append(w.b, '{'), true
	}
}

func (w *fieldWriter) closeItem() {
	if w.json {
		w.b, w.first = append(w.b, '}'), false
	}
}

func part[T string | []byte](w *fieldWriter, name, separator string, value T) {
	switch {
	case len(value) == 0:
	case w.json:
		w.key(name)
		w.b = appendValue(w.b, value, true)
	default:
		w.b = append(w.b, separator...)
		from := len(w.b)
		w.b = appendClean(w.b, value)
		if bytes.IndexByte(w.b[from:], ',') >= 0 {
			w.b = append(w.b[:from], withoutCommas(string(w.b[from:]))...)
		}
	}
}

func (w *fieldWriter) numberPart(name string, n int64) {
	if w.json {
		w.key(name)
	} else {
		w.b = append(w.b, ':')
	}
	w.b = strconv.AppendInt(w.b, n, 10)
}

// withoutCommas escapes commas, so that a text does not look like several items of a list.
func withoutCommas(text string) string { return strings.ReplaceAll(text, ",", `\x2c`) }

// finding writes a finding. As text it is "rule +score file in place (detail)".
func (w *fieldWriter) finding(f *policy.Finding, p *Privacy) {
	var space [textSpace]byte
	w.openItem()
	part(w, "rule", "", f.Rule)
	if w.json {
		w.decimal("score", f.Score)
	} else if f.Score != 0 {
		w.b = append(w.b, ' ')
		if f.Score > 0 {
			w.b = append(w.b, '+')
		}
		w.b = strconv.AppendFloat(w.b, f.Score, 'g', -1, 64)
	}
	part(w, "file", " ", p.appendFile(space[:0], f.File))
	part(w, "place", " in ", f.Place)
	part(w, "detail", " (", f.Detail)
	if f.Detail != "" && !w.json {
		w.b = append(w.b, ')')
	}
	w.closeItem()
}

// engine writes an engine's vote. As text it is "name:result:ms", without the detail.
func (w *fieldWriter) engine(v *filter.EngineVote) {
	w.openItem()
	part(w, "name", "", v.Name)
	part(w, "result", ":", v.Result)
	w.numberPart("ms", v.Took.Milliseconds())
	if w.json {
		part(w, "detail", "", v.Detail)
	}
	w.closeItem()
}

// recipient writes a recipient. As text it is "to:code:verdict:rule"; the last two may be missing.
func (w *fieldWriter) recipient(to []byte, r *stream.RecordRecipient) {
	w.openItem()
	part(w, "to", "", to)
	w.numberPart("code", int64(r.Code))
	part(w, "verdict", ":", string(r.Verdict))
	part(w, "rule", ":", r.Rule)
	part(w, "tls", "/", r.TLS)
	w.closeItem()
}

// appendValue appends a string, in quotes if always is true or it needs them. Controls and invalid bytes
// become \uNNNN or \ufffd.
func appendValue[T string | []byte](b []byte, value T, always bool) []byte {
	if !always && !needsQuotes(value) {
		return append(b, value...)
	}
	const digits = "0123456789abcdef"
	b = append(b, '"')
	from := 0
	for i := 0; i < len(value); {
		c := value[i]
		if c >= utf8.RuneSelf {
			r, n := utf8.DecodeRuneInString(string(value[i:min(len(value), i+utf8.UTFMax)]))
			if r == utf8.RuneError && n == 1 {
				b = append(append(b, value[from:i]...), `\ufffd`...)
				from = i + n
			}
			i += n
			continue
		}
		if c < ' ' || c == '"' || c == '\\' || c == 0x7f {
			b = append(b, value[from:i]...)
			if c == '"' || c == '\\' {
				b = append(b, '\\', c)
			} else {
				b = append(b, '\\', 'u', '0', '0', digits[c>>4], digits[c&15])
			}
			from = i + 1
		}
		i++
	}
	return append(append(b, value[from:]...), '"')
}

func needsQuotes[T string | []byte](value T) bool {
	for i := range len(value) {
		if c := value[i]; c <= ' ' || c == '"' || c == '=' || c == '\\' || c >= 0x7f {
			return true
		}
	}
	return len(value) == 0
}
