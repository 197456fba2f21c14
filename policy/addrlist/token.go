package addrlist

import (
	"net/url"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"sluice/internal/textfile"
	"sluice/policy"
)

// A token is a word of a line.
type token struct {
	text  string
	entry string // its normal form; "" if it is no entry
	kind  Kind
	fault Cause // of a word that was meant as an entry
	err   error

	cell    int  // how many separators stand before it
	after   byte // the last of these
	quoted  bool
	angled  bool // in <>
	bracket bool // in () or []
	inText  bool // in quotes with other words
	label   bool // a colon follows, as in "From:"
	cutOff  bool // an ellipsis follows
	dotted  bool // a dot follows
}

func (t *token) isWord() bool { return t.kind == 0 && t.fault == "" }

// lacksDot reports whether t is an address at a domain of one label.
func (t *token) lacksDot() bool {
	domain := t.entry[strings.LastIndexByte(t.entry, '@')+1:]
	return t.kind == Address && !strings.ContainsAny(domain, ".[") && domain != "localhost"
}

// isLikely reports whether a word with a dot is a domain, and not a name such as "J.Smith".
func (t *token) isLikely() bool {
	if t.kind != Domain || strings.Contains(t.text, "@") {
		return true
	}
	return isKnownEnding(t.entry)
}

// spellings are what word processors, web pages and reports on threats write for ASCII punctuation.
var spellings = strings.NewReplacer(
	"“", `"`, "”", `"`, "„", `"`, "«", `"`, "»", `"`, "「", `"`, "」", `"`, "『", `"`, "』", `"`, "‘", "'", "’", "'", "‚", "'",
	"‹", "<", "›", ">", "〈", "<", "〉", ">", "《", "<", "》", ">", "⟨", "<", "⟩", ">", "【", "[", "】", "]",
	"、", ",", "､", ",", "،", ",", "؛", ";", "\u037e", ";", "﹫", "@", "。", ".", "｡", ".",
	"\u2010", "-", "\u2011", "-", "\u2013", "-", "\u2212", "-",
	"&lt;", "<", "&gt;", ">", "&quot;", `"`, "&nbsp;", " ", "&#64;", "@", "[.]", ".", "[@]", "@")

// Fold returns a line without invisible characters, and with ASCII for full-width letters and other punctuation.
func Fold(line string) string {
	line = textfile.Clean(line)
	if !strings.ContainsFunc(line, func(r rune) bool { return r >= utf8.RuneSelf || r == '&' || r == '[' }) {
		return line
	}
	var out strings.Builder
	for len(line) > 0 {
		r, size := utf8.DecodeRuneInString(line)
		if '！' <= r && r <= '～' {
			out.WriteByte(byte(r - '！' + '!'))
		} else {
			out.WriteString(line[:size])
		}
		line = line[size:]
	}
	return strings.TrimSpace(spellings.Replace(out.String()))
}

// endsWord reports whether r stands between words. Bullets and arrows do.
func endsWord(r rune) bool {
	if r < utf8.RuneSelf {
		return strings.IndexByte(" \t,;|\"<>()[]", byte(r)) >= 0
	}
	return r != utf8.RuneError && r != '·' && r != '・' && (unicode.IsPunct(r) || unicode.IsSymbol(r) || unicode.Is(unicode.Co, r))
}

// quotedAddress matches an address whose local part is in quotes.
var quotedAddress = regexp.MustCompile(`^"([^"\\]|\\.)+"@[^ \t,;|"<>()]+`)

// maxAddress is how far the end of a quoted local part or an address literal is sought, in bytes.
const maxAddress = 512

// splitWords returns the tokens of a folded line, up to its comment.
func splitWords(line string) (all []token) {
	var at token // what holds for the next one
	all = make([]token, 0, 1+min(strings.Count(line, " ")+strings.Count(line, ","), len(line)/2))
	hasBraces := strings.Contains(line, "}")
	for len(line) > 0 {
		r, size := utf8.DecodeRuneInString(line)
		word := ""
		switch {
		case r == '#' && !at.quoted && !at.angled && !at.bracket:
			return all
		case r == '"' && !at.quoted:
			if head := line[:min(len(line), maxAddress)]; strings.Contains(head, `"@`) {
				word = quotedAddress.FindString(head)
			}
			at.quoted = word == "" && strings.Contains(line[1:], `"`)
		case r == '"':
			at.quoted = false
		case r == '\\' && strings.HasPrefix(line, `\"`):
			size = 2
		case strings.HasPrefix(line, "<>") && (len(all) == 0 || all[len(all)-1].cell != at.cell):
			word = "<>"
		case r == '<' || r == '>':
			at.angled = r == '<'
		case r == '[' && (len(all) == 0 || all[len(all)-1].label): // a list of JSON or YAML, and no remark
		case r == '{' && hasBraces && !isInLocalPart(line): // a list of PowerShell
		case r == '(' || r == '[' || r == ')' || r == ']':
			at.bracket = r == '(' || r == '['
		case r == ',' || r == ';' || r == '\t' || r == '|':
			if !at.quoted && (!at.bracket || r == '\t') {
				at.cell, at.after, at.angled, at.bracket = at.cell+1, byte(r), false, false
			}
		case !endsWord(r):
			word = cutWord(line)
		}
		if word != "" {
			at.cutOff = strings.HasSuffix(strings.TrimSuffix(word, "}"), "...") || strings.HasPrefix(line[len(word):], "…")
			at.dotted = strings.HasSuffix(word, ".")
			all, size = appendWord(all, word, at), len(word)
		}
		line = line[size:]
	}
	return all
}

// isInLocalPart reports whether the brace with which line begins is closed before an at sign, as in "{x}@y.test".
func isInLocalPart(line string) bool {
	local, _, _ := strings.Cut(line[:min(len(line), maxAddress)], "@")
	return strings.Contains(local, "}")
}

// cutWord returns the word with which line begins.
func cutWord(line string) string {
	end := strings.IndexFunc(line, endsWord)
	if end < 0 {
		return line
	}
	if strings.HasPrefix(line[end-1:], "@[") {
		end += strings.IndexByte(line[end:min(len(line), end+maxAddress)], ']') + 1
	}
	return strings.TrimSuffix(line[:end], `\`) // of an escaped quote
}

// likeNetwork matches what is meant as a network, right or wrong. Dates, times and telephone numbers do not match.
var likeNetwork = regexp.MustCompile(`^(\d{1,3}(\.(\d{1,3}|\*)){3}([-/:].*)?|(1\d\d|2[0-5]\d)(\.(\d{1,3}|\*)){2}|\d{1,3}(\.\d{1,3}){1,3}/\d+|` +
	`[[:xdigit:]:]*::[[:xdigit:]:.]*([/%].*)?|([[:xdigit:]]{1,4}:){7}.*)$`)

// appendWord appends the tokens of a word: itself, after the labels that it begins with.
func appendWord(all []token, word string, at token) []token {
	for range 3 {
		label, rest, ok := strings.Cut(word, ":")
		if !ok || strings.ContainsAny(label, `@"`) || strings.HasPrefix(rest, "//") || likeNetwork.MatchString(word) || isNumber(label) && isNumber(rest) {
			break
		}
		t := at
		t.text, t.label = label, true
		switch all, word = append(all, t), rest; strings.ToLower(strings.Trim(label, "'")) {
		case "mailto":
			word, _, _ = strings.Cut(word, "?")
			if plain, err := url.PathUnescape(word); err == nil {
				word = plain
			}
		case "file": // "file:block.txt" names no domain
			return all
		case "sip", "x500", "x400", "spo": // QUIRK: Exchange lists these among a mailbox's addresses
			return all
		}
	}
	parts := []string{word}
	if n := strings.Count(word, "@"); n > 1 && word[0] != '"' && strings.Count(word, "/") == n-1 {
		parts = strings.Split(word, "/")
	}
	for _, part := range parts {
		at.text = trimWord(part)
		if at.text != "" {
			all = append(all, classify(at))
		}
	}
	return all
}

func isNumber(s string) bool { return s != "" && strings.Trim(s, "0123456789:") == "" }

// runOn matches a domain into which a sentence runs without a blank. No top-level domain mixes scripts so.
var runOn = regexp.MustCompile(`^(.*\.[A-Za-z]{2,})[` + unspaced + `]+$`)

// trimWord drops the punctuation of a sentence or of markup around a word, and a remark without a blank before it.
func trimWord(word string) string {
	if at := strings.LastIndexByte(word, '@'); at >= 0 {
		if i := strings.IndexByte(word[at:], '#'); i > 0 {
			word = word[:at+i]
		}
	}
	if !strings.HasSuffix(word, "::") {
		word = strings.TrimRight(word, ".:!?}")
	}
	if word != "" && word[len(word)-1] >= utf8.RuneSelf {
		word = runOn.ReplaceAllString(word, "$1")
	}
	for len(word) > 2 && word[0] == word[len(word)-1] && strings.ContainsAny(word[:1], "*_") && !strings.Contains(word, "@*") && word[1] != '.' && word[1] != '@' {
		word = word[1 : len(word)-1]
	}
	return strings.Trim(word, "'`·")
}

// classify finds out what t.text is.
func classify(t token) token {
	text := t.text
	local, domain, hasAt := cutLast(text)
	isNetwork := !hasAt && strings.ContainsAny(text[:1], "0123456789abcdefABCDEF:") && (text[0] <= '9' || strings.Contains(text, ":")) && likeNetwork.MatchString(text)
	switch {
	case text == "@", strings.Contains(text, "://"), !hasAt && !isNetwork && text != "<>" && text != "localhost" && !strings.Contains(text, "."):
		return t
	case !utf8.ValidString(text) || strings.ContainsRune(text, utf8.RuneError):
		if hasAt {
			t.fault = Encoding
		}
		return t
	case hasAt && (local == "" || local == "*"):
		text = domain
	case hasAt && local[0] != '"' && strings.Contains(local, "@"):
		t.fault, t.err = Invalid, errTwoAts
		return t
	}
	if strings.HasPrefix(text, "*.") && !strings.Contains(text, "@") {
		text = text[1:]
	}
	entry, err := policy.NormalEntry(text)
	switch {
	case err != policy.ErrEntryAll && !isNetwork && strings.Contains(text, "*"):
		t.fault = Star
	case isNetwork && err != nil && err != policy.ErrEntryAll && err != policy.ErrEntryBits: // a mask, a port or a star
		t.fault, t.err = Invalid, policy.ErrEntryNet
	case err != nil && (isNetwork || hasAt && (local != "" || strings.Contains(domain, "."))):
		t.fault, t.err = Invalid, err
	case err == nil:
		t.entry, t.kind = entry, kindOf(entry)
	}
	return t
}

func cutLast(text string) (local, domain string, found bool) {
	at := strings.LastIndexByte(text, '@')
	if at < 0 {
		return "", text, false
	}
	return text[:at], text[at+1:], true
}

// kindOf returns the kind of an entry in normal form.
func kindOf(entry string) Kind {
	_, domain, hasAt := cutLast(entry)
	top := domain[strings.LastIndexByte(domain, '.')+1:]
	switch {
	case entry == "<>":
		return Null
	case strings.Contains(domain, " "):
		return Network
	case hasAt:
		return Address
	case entry[0] == '.':
		return Subdomains
	case entry[0] != '[' && (strings.Contains(entry, ":") || top != "" && '0' <= top[0] && top[0] <= '9'):
		return Network
	}
	return Domain
}
