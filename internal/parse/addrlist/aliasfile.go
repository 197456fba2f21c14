package addrlist

import (
	"regexp"
	"slices"
	"strings"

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
	if hasAt := strings.Contains(targets, "@"); hasAt && (strings.Contains(name, "@") || isLabel && !r.isAliasFile) ||
		strings.TrimSpace(targets) == "" && isLabel && !r.isAliasFile {
		return false
	}
	all, end := []string{cutAliasComment(targets)}, r.cursor
	for ahead := r.cursor; ; {
		raw, more := ahead.next()
		next := Fold(raw)
		if more && (next == "" || next[0] == '#') {
			continue
		}
		// A pasted text may be indented as a whole.
		if _, _, isEntry := cutAliasName(next); !more || isEntry || raw[0] != ' ' && raw[0] != '\t' {
			break
		}
		all, end = append(all, cutAliasComment(next)), ahead
	}
	if targets = strings.TrimSpace(strings.Join(all, " ")); targets == "" && !r.isAliasFile && name != strings.ToLower(name) {
		return false // a title
	}
	r.cursor, r.begun, r.isAliasFile = end, true, true
	r.keepAlias(name+": "+targets, name, targets)
	return true
}

// cutAliasComment removes what people and Sendmail put at the end of a line: a comment, or a backslash.
func cutAliasComment(line string) string {
	quoted := false
	for i := range len(line) {
		if quoted = quoted != (line[i] == '"'); line[i] == '#' && !quoted && (i == 0 || line[i-1] == ' ' || line[i-1] == '\t') {
			line = line[:i]
			break
		}
	}
	return strings.TrimSuffix(strings.TrimSpace(line), `\`)
}

func (r *reader) keepAlias(entry, name, targets string) {
	target, cause := SoleTarget(targets)
	if cause == "" && r.Domain == "" && !(strings.Contains(name, "@") && strings.Contains(target, "@")) {
		cause = NotAddress
	}
	if cause != "" {
		r.leave(Note{Text: entry, Cause: cause})
		return
	}
	var p person
	for _, text := range []string{name, target} {
		if !strings.Contains(text, "@") {
			text, r.Completed = text+"@"+r.Domain, true
		}
		if _, err := policy.ParseMailbox(text); err != nil {
			r.leave(Note{Text: entry, Cause: NotAddress})
			return
		}
		t, ok := parseExact(text)
		if !ok {
			r.leave(Note{Text: entry, Cause: NotAddress})
			return
		}
		p.further, p.main = p.main, []token{t}
	}
	r.takePerson(entry, p)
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
		if local, isHere := strings.CutSuffix(strings.ToLower(text), "@localhost"); isHere {
			text = local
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
