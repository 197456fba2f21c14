package language

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

//go:embed texts/*.json
var files embed.FS

// forms are the wordings of one text, by CLDR's plural category. A text without a number has only "other".
type forms map[string]string

func (f *forms) UnmarshalJSON(raw []byte) error {
	var only string
	if json.Unmarshal(raw, &only) == nil {
		*f = forms{"other": only}
		return nil
	}
	return json.Unmarshal(raw, (*map[string]string)(f))
}

func readTexts(code string) (texts map[string]forms) {
	raw, err := files.ReadFile("texts/" + code + ".json")
	if err == nil {
		err = json.Unmarshal(raw, &texts)
	}
	if err != nil {
		panic(fmt.Sprintf("texts/%s.json: %v", code, err)) // they are embedded, and tested
	}
	return texts
}

// Text translates English sentences, and puts args in place of {1}, {2} and so on. Arguments are not translated.
func (l *Language) Text(english string, args ...any) string {
	if l != English {
		english, _ = l.translate(english)
	}
	return fill(english, numbered(args))
}

// Count is Text for one sentence with a number. english is its plural form, with {n} for the number.
func (l *Language) Count(english string, n int, args ...any) string {
	return fill(cmp.Or(l.form(english, n), English.form(english, n), english), append(numbered(args), "{n}", l.Number(n)))
}

// Lacks returns those of some English sentences that have no translation.
func (l *Language) Lacks(english string) []string {
	_, lacking := l.translate(english)
	return lacking
}

func (l *Language) form(key string, n int) string {
	f := l.texts()[key]
	return cmp.Or(f[l.locale.plural(max(n, -n))], f["other"])
}

// numbered returns placeholders and their values by turns.
func numbered(args []any) (pairs []string) {
	for i, arg := range args {
		pairs = append(pairs, "{"+strconv.Itoa(i+1)+"}", fmt.Sprint(arg))
	}
	return pairs
}

// fill replaces placeholders in one pass, so that a value that looks like one stays as it is.
func fill(text string, pairs []string) string {
	if len(pairs) == 0 {
		return text
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

const (
	// maxSentence is the longest text that is looked up, in bytes: 2,000. Errors may quote what was typed.
	maxSentence = 2000
	// maxStops is how many full stops a placeholder may contain: 16. A mail server's reply has some.
	maxStops = 16
)

// sentenceEnd matches the end of a sentence and the space after it.
var sentenceEnd = regexp.MustCompile(`[.?] `)

func splitSentences(text string) (all []string) {
	from := 0
	for _, at := range sentenceEnd.FindAllStringIndex(text, -1) {
		all, from = append(all, text[from:at[1]-1]), at[1]
	}
	return append(all, text[from:])
}

func (l *Language) translate(english string) (text string, lacking []string) {
	var done []string
	for rest := splitSentences(english); len(rest) > 0; {
		translated, used := rest[0], 0
		for n := 1; n <= min(len(rest), maxStops) && used == 0; n++ {
			if found, ok := l.sentence(strings.Join(rest[:n], " ")); ok {
				translated, used = found, n
			}
		}
		if used == 0 && rest[0] != "" {
			lacking = append(lacking, rest[0])
		}
		done, rest = append(done, translated), rest[max(used, 1):]
	}
	return l.Join(done...), lacking
}

// Join puts sentences one after another. Japanese has no space after its full stop.
func (l *Language) Join(sentences ...string) string {
	var out strings.Builder
	for i, s := range sentences {
		if i > 0 && !strings.HasSuffix(sentences[i-1], "。") {
			out.WriteByte(' ')
		}
		out.WriteString(s)
	}
	return out.String()
}

// sentence translates one sentence. Clauses and headings share the entry of the whole sentence.
func (l *Language) sentence(english string) (string, bool) {
	if english == "" || len(english) > maxSentence {
		return "", false
	}
	if text, ok := l.lookUp(english); ok {
		return text, true
	}
	if heading, is := strings.CutSuffix(english, "."); is {
		text, ok := l.lookUp(heading)
		return fill(l.form("{1}.", 0), []string{"{1}", text}), ok
	}
	whole := Capitalise(english)
	text, ok := l.lookUp(whole + ".")
	text = strings.TrimRight(text, ".。")
	if whole != english && l.Code != "de" { // German begins a whole sentence with a capital, also after a colon
		text = mapFirst(text, unicode.ToLower)
	}
	return text, ok
}

func (l *Language) lookUp(english string) (string, bool) {
	if text := l.form(english, 0); text != "" {
		return text, true
	}
	for _, p := range patterns() {
		found := p.FindStringSubmatch(english)
		if found == nil {
			continue
		}
		n, pairs, known := 1, []string(nil), true
		for i, name := range p.SubexpNames()[1:] {
			value := found[i+1]
			switch name {
			case "n":
				n, _ = strconv.Atoi(strings.ReplaceAll(value, ",", ""))
				value = l.Number(n)
			case "reason":
				value, known = l.sentence(value)
			}
			pairs = append(pairs, "{"+name+"}", value)
		}
		if text := l.form(p.key, n); text != "" && known {
			return fill(text, pairs), true
		}
	}
	return "", false
}

// A pattern recognises a finished English sentence.
type pattern struct {
	*regexp.Regexp
	key string
}

// patterns are the English texts with named placeholders only, the longest first.
var patterns = sync.OnceValue(func() (all []pattern) {
	groups := strings.NewReplacer(`\{n\}`, `(?P<n>\d[\d,]{0,14})`, `\{word\}`, `(?P<word>\S+)`, `\{text\}`, `(?P<text>.*)`, `\{reason\}`, `(?P<reason>.+)`)
	texts := English.texts()
	for _, key := range slices.SortedFunc(maps.Keys(texts), func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) }) {
		if strings.Contains(key, "{") && !strings.Contains(key, "{1}") && !strings.Contains(key, "{2}") {
			for _, form := range texts[key] {
				all = append(all, pattern{regexp.MustCompile("^" + groups.Replace(regexp.QuoteMeta(form)) + "$"), key})
			}
		}
	}
	return all
})

// Capitalise returns a text with a capital at its beginning.
func Capitalise(text string) string { return mapFirst(text, unicode.ToUpper) }

func mapFirst(text string, to func(rune) rune) string {
	first, size := utf8.DecodeRuneInString(text)
	if first == utf8.RuneError {
		return text
	}
	return string(to(first)) + text[size:]
}
