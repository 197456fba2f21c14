package addrlist

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"sluice/policy"
)

// aliasName matches the beginning of an entry of /etc/aliases, up to its colon.
var aliasName = regexp.MustCompile(`^("[^"]+"|[^\s:,;"<>()|\[\]]+)[ \t]*:`)

// schemes are words before a colon that mark an address or a link, and name no alias.
var schemes = []string{"smtp", "mailto", "sip", "x500", "http", "https"}

// cutAliasName splits the first line of an entry of /etc/aliases.
func cutAliasName(line string) (name, targets string, ok bool) {
	if !strings.Contains(line, ":") {
		return "", "", false
	}
	m := aliasName.FindStringSubmatch(line)
	if m == nil {
		return "", "", false
	}
	name, targets = m[1], line[len(m[0]):]
	return name, targets, !slices.Contains(schemes, strings.ToLower(name)) || strings.TrimLeft(targets, " \t") != targets
}

// readAliasEntry takes an entry of /etc/aliases with the lines that continue it. What other exports mean by a colon is
// left to their readers: a heading, a label before two addresses, or a pair of whole addresses.
func (r *reader) readAliasEntry(line string) bool {
	name, targets, ok := cutAliasName(line)
	if !ok || r.table != nil && r.table.named {
		return false
	}
	isLabel := isFurtherHeading(name) || rankMailbox(name) > 0
	if !isFurtherHeading(name) && strings.Count(targets, "@") > 1 && !strings.Contains(targets, ":") {
		isLabel = false // "owner: ann@y.test, bea@y.test"
	}
	if hasAt := strings.Contains(targets, "@"); hasAt && (strings.Contains(name, "@") || isLabel && !r.isAliasFile) ||
		strings.TrimSpace(targets) == "" && isLabel && !r.isAliasFile {
		return false
	}
	targets, end := r.joinTargets(targets, 0)
	if targets == "" && !r.isAliasFile && name != strings.ToLower(name) {
		return false // a title
	}
	r.cursor, r.begun, r.isAliasFile = end, true, true
	r.keepAlias(name+": "+targets, name, targets)
	return true
}

// joinTargets adds the lines that continue an entry, which have more than indent blanks. It also returns their end.
func (r *reader) joinTargets(targets string, indent int) (string, cursor) {
	all, end := []string{cutAliasComment(targets)}, r.cursor
	for ahead := r.cursor; ; {
		raw, more := ahead.next()
		next := Fold(raw)
		if more && (next == "" || next[0] == '#') {
			continue
		}
		// A pasted text may be indented as a whole.
		if _, _, isEntry := cutAliasName(next); !more || isEntry || countIndent(raw) <= indent {
			return strings.TrimSpace(strings.Join(all, " ")), end
		}
		all, end = append(all, cutAliasComment(next)), ahead
	}
}

func countIndent(raw string) int {
	return utf8.RuneCountInString(raw[:len(raw)-len(strings.TrimLeftFunc(raw, unicode.IsSpace))])
}

// virtualKey matches the key of an entry of Postfix's virtual(5): an address, a name or a pattern. The group begins
// its targets, which an arrow or a separator does not.
var virtualKey = regexp.MustCompile(`^(?:[^\s,;|<>@]*@[^\s,;|<>@]+|[\pL][\pL\d._+-]*|/\S+)(?:\s+([\pL\d"<@_/\\#])|$)`)

// joinVirtualEntry reads a line as Postfix reads its virtual table. It returns the line with a target that stands
// below it, and why that is no alias of one mailbox, if so. Lines of other forms stay as they are.
func (r *reader) joinVirtualEntry(line string) (string, Cause) {
	m := virtualKey.FindStringSubmatch(line)
	if m == nil {
		return line, ""
	}
	key, first := line[:len(m[0])-len(m[1])], cutAliasComment(line[len(m[0])-len(m[1]):])
	if isRow := strings.Contains(first, "\t") && !strings.Contains(first, ",") || strings.Contains(first, ";"); isRow || arrows.Replace(first) != first {
		return line, ""
	}
	if word, _, _ := strings.Cut(first, " "); !isLowerWord(key[:1]) && !strings.ContainsAny(key, "@/") && (!strings.Contains(word, "@") || word[0] == '<') {
		return line, "" // "Front desk <info@y.test>, ann@y.test"
	}
	var targets string
	targets, r.cursor = r.joinTargets(first, r.indent)
	target, cause := SoleTarget(targets)
	if first == "" && len(target) <= maxAddress {
		line = strings.TrimSpace(strings.TrimSpace(key) + " " + target)
	}
	if cause == Unpaired {
		return line, ""
	}
	return line, cause
}

// cutAliasComment removes what people and Sendmail put at the end of a line: a comment, or a backslash.
func cutAliasComment(line string) string {
	quoted := false
	for i := range len(line) {
		quoted = quoted != (line[i] == '"')
		if line[i] == '#' && !quoted && (i == 0 || line[i-1] == ' ' || line[i-1] == '\t') {
			line = line[:i]
			break
		}
	}
	return strings.TrimSuffix(strings.TrimSpace(line), `\`)
}

func (r *reader) keepAlias(entry, name, targets string) {
	target, cause := SoleTarget(targets)
	target = strings.TrimSuffix(strings.ToLower(target), "@localhost")
	p := person{further: r.completeName(name), main: r.completeName(target)}
	if cause != "" || p.further == nil || p.main == nil {
		r.withhold(p.further...)
		r.leave(Note{Text: entry, Cause: cmp.Or(cause, NotAddress)})
		return
	}
	if user := p.main[0].entry; strings.HasPrefix(targets, `\`) {
		r.escaped[user] = append(r.escaped[user], p.further...)
	}
	r.Completed = r.Completed || !strings.Contains(name, "@") || !strings.Contains(target, "@")
	r.takePerson(entry, p)
}

// completeName returns the address for a name of /etc/aliases, or nil.
func (r *reader) completeName(name string) []token {
	if !strings.Contains(name, "@") {
		name += "@" + r.Domain
	}
	if _, err := policy.ParseMailbox(name); err != nil {
		return nil
	}
	if t, ok := parseExact(name); ok {
		return []token{t}
	}
	return nil
}

// SoleTarget returns the one name or address to which the right side of an entry of /etc/aliases leads, or else why
// there is none.
func SoleTarget(targets string) (target string, _ Cause) {
	var cause Cause
	for _, text := range splitTargets(targets) {
		text = strings.TrimPrefix(text, `\`) // to Sendmail: the user, whatever aliases the name has
		if inner := strings.Trim(text, `"`); len(inner) == len(text)-2 && !strings.ContainsAny(inner, ` "`) {
			text = inner
		}
		switch bare := strings.ToLower(strings.TrimLeft(text, `"`)); {
		case strings.HasPrefix(bare, "|"), strings.HasPrefix(bare, "/"), strings.HasPrefix(bare, ":"), strings.HasPrefix(bare, "error:"):
			return "", Program
		case target == "":
			target = text
		case !strings.EqualFold(target, text):
			cause = TwoMailboxes
		}
	}
	switch {
	case cause != "":
		return "", cause
	case target == "":
		return "", Unpaired
	}
	return target, ""
}

// splitTargets splits at commas and blanks. It drops remarks in parentheses, and the name before angle brackets.
func splitTargets(text string) (all []string) {
	var word []byte
	first, depth, quoted := 0, 0, false // first is where the words after the last comma begin
	end := func() {
		if len(word) > 0 {
			all, word = append(all, string(word)), word[:0]
		}
	}
	for i := range len(text) {
		switch c := text[i]; {
		case depth == 0 && (quoted || c == '"'):
			word, quoted = append(word, c), quoted != (c == '"')
		case c == '(':
			depth++
		case depth > 0:
			if c == ')' {
				depth--
			}
		case c == '<':
			all, word = all[:first], word[:0]
		case c == ',' || c == '>':
			end()
			first = len(all)
		case c == ' ' || c == '\t':
			end()
		default:
			word = append(word, c)
		}
	}
	end()
	return all
}
