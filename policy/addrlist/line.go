package addrlist

import (
	"errors"
	"iter"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"sluice/policy"
)

var errTwoAts = errors.New("not an address: it has two at signs; put a comma or a line end between addresses")

// findings are the entries of one line or cell, and the notes about it.
type findings struct {
	entries []token
	notes   []Note
	several bool // the entries may be columns
}

func (f *findings) add(t token, cause Cause) {
	f.notes = append(f.notes, Note{Text: t.text, Cause: cause, Err: t.err})
}

func refuse(text string, cause Cause, err error) findings {
	return findings{notes: []Note{{Text: text, Cause: cause, Err: err}}}
}

// readLine takes the entries of a folded line that is no row of a table.
func (r *reader) readLine(line string) {
	if line[0] == ';' { // a comment, as in lists of networks; but what is only an entry may have been meant
		if all := splitWords(line); len(all) == 1 && !all[0].isWord() || slices.ContainsFunc(all, func(t token) bool { return t.kind == Address }) {
			r.leave(Note{Text: line, Cause: Beside})
		}
		return
	}
	switch {
	case r.For == Aliases:
		r.readPair(line)
	case r.For == Mailboxes && strings.Contains(line, "SMTP:") && strings.Contains(line, "smtp:"):
		var p person
		r.addCell(&p, cutComment(line), Main)
		r.keepPerson(line, p)
	default:
		r.keep(line, examine(line, r.List))
	}
}

// readExact takes a line that is one entry as policy writes it, whatever its comment or its networks make it look like.
func (r *reader) readExact(line string) bool {
	t, ok := parseExact(line)
	if ok {
		r.begun = true
		r.take(t)
	}
	return ok
}

// The names that mail programs show for the fields of the author and of the recipients.
var (
	fromLabels = strings.Fields("from von de da van od 差出人 送信者 发件人 от")
	toLabels   = strings.Fields("to cc bcc an kopie à a cci para aan do dw 宛先 收件人 кому")
)

// namesRecipients reports whether line has the recipients of a pasted header. Whoever pastes one means its author.
func (r *reader) namesRecipients(line string) bool {
	label, _, ok := strings.Cut(line[:min(len(line), 20)], ":")
	if !ok {
		return false
	}
	label = strings.ToLower(strings.Trim(label, "> *"))
	r.hasFrom = r.hasFrom || slices.Contains(fromLabels, label)
	return r.hasFrom && slices.Contains(toLabels, label)
}

// keep adds what was found in line to the result.
func (r *reader) keep(line string, f findings) {
	if r.namesRecipients(line) {
		for _, t := range f.entries {
			f.add(t, Beside)
		}
		f.entries = nil
	}
	var seen map[string]bool
	if len(f.entries)+len(f.notes) > 1 {
		seen = map[string]bool{}
	}
	for _, t := range f.entries {
		if !seen[t.entry] {
			r.take(t)
		}
		if seen != nil {
			seen[t.entry] = true
		}
	}
	if f.several && len(seen) > 1 {
		r.doubt(Note{Text: line, Cause: Several})
	}
	for _, n := range f.notes {
		if n.Cause != Beside || !seen[classify(token{text: n.Text}).entry] { // a name often repeats the address
			r.leave(n)
		}
	}
}

// examine returns the entries of a folded line or cell. list is Options.List.
func examine(line, list string) findings {
	if t, ok := parseExact(line); ok {
		return findings{entries: []token{t}}
	}
	all := splitWords(line)
	if !slices.ContainsFunc(all, func(t token) bool { return !t.isWord() }) {
		return findings{notes: []Note{wordNote(cutComment(line))}}
	}
	word, action, all := findAction(all)
	if action != "" && action != list {
		return findings{notes: []Note{{Text: line, Cause: OtherList, Word: word}}}
	}
	var f findings
	if len(all) > 1 && all[0].kind == Network && all[1].after == ';' && all[1].isWord() { // a remark, as in lists of networks
		for _, t := range all[1:] {
			if t.kind == Address || t.kind == Network {
				f.add(t, Beside)
			}
		}
		f.entries = all[:1]
		return f
	}
	if f, done := examineNetworks(line, all); done {
		return f
	}
	var names [][]token // cells without an entry
	for cell, next := range cellsOf(all) {
		before := len(f.entries) + len(f.notes)
		f.examineCell(cell, next)
		inName := len(next) > 0 && next[0].after == ',' && slices.ContainsFunc(next, func(t token) bool { return t.angled }) // "Miller, Ann <…>"
		if len(f.entries)+len(f.notes) == before && !inName {
			names = append(names, cell)
		}
	}
	f.weighCells(names)
	f.several = f.several && !strings.HasSuffix(word, "_from") // SpamAssassin has many on a line
	if len(f.entries)+len(f.notes) == 0 {
		f.notes = append(f.notes, wordNote(cutComment(line)))
	}
	return f
}

// parseExact reads a line that is one entry as policy writes it, and that has nothing to correct.
func parseExact(line string) (token, bool) {
	line = cutComment(line)
	if line == "" {
		return token{}, false
	}
	if !strings.ContainsFunc(line, func(r rune) bool { return r == '#' || endsWord(r) }) && trimWord(line) == line {
		t := classify(token{text: line})
		return t, t.kind == Network || t.kind != 0 && !strings.ContainsAny(line, ":/")
	}
	if !strings.ContainsAny(line[:1], `[<"`) { // an address literal, the null sender and a quoted local part are not words
		blank := strings.IndexAny(line, " \t")
		if blank < 0 || !strings.ContainsAny(line[len(line)-1:], "0123456789abcdefABCDEF:,") || !strings.ContainsAny(line[blank:], ".:") {
			return token{}, false
		}
		if sender := line[:blank]; trimWord(sender) != sender || classify(token{text: sender}).kind&^Network == 0 { // else networks may follow
			return token{}, false
		}
	}
	entry, err := policy.NormalEntry(line)
	if err != nil || entry[0] == '[' && !likeNetwork.MatchString(strings.TrimPrefix(entry[1:max(strings.IndexByte(entry, ']'), 1)], "ipv6:")) {
		return token{}, false
	}
	return token{text: line, entry: entry, kind: kindOf(entry)}, true
}

func cutComment(line string) string {
	for _, mark := range []string{" #", "\t#"} {
		line, _, _ = strings.Cut(line, mark)
	}
	return strings.TrimSpace(line)
}

// cellsOf returns the tokens of each cell, and those of the next.
func cellsOf(all []token) iter.Seq2[[]token, []token] {
	first := func(all []token) []token {
		n := 0
		for n < len(all) && all[n].cell == all[0].cell {
			n++
		}
		return all[:n]
	}
	return func(yield func(cell, next []token) bool) {
		for len(all) > 0 {
			cell := first(all)
			all = all[len(cell):]
			if !yield(cell, first(all)) {
				return
			}
		}
	}
}

// examineNetworks reads a line in which a network belongs to what stands beside it. Taking such a line
// in pieces would allow or block more than was meant.
func examineNetworks(line string, all []token) (f findings, done bool) {
	var senders, networks []int
	for i, t := range all {
		switch {
		case t.kind == Network:
			networks = append(networks, i)
		case t.fault == Invalid && !strings.Contains(t.text, "@"):
			return refuse(line, Invalid, t.err), true
		case !t.isWord() && t.isLikely():
			senders = append(senders, i)
		}
	}
	joined := false // a network follows a sender in its cell
	for _, i := range networks {
		if i > 0 && all[i-1].kind != Network && len(senders) > 0 && senders[0] < i && (all[i-1].cell == all[i].cell || all[i].after == '\t') {
			joined = true
		}
		if i+1 == len(all) || all[i+1].cell != all[i].cell && all[i+1].after != '\t' {
			continue
		}
		next := all[i+1]
		isRange := (next.text == "-" || next.text == "to") && i+2 < len(all) && all[i+2].kind == Network
		if isRange || strings.HasPrefix(next.text, "/") && !strings.HasPrefix(next.text, "//") || next.kind == Network && strings.HasPrefix(next.text, "255.") {
			return refuse(line, Invalid, policy.ErrEntryNet), true
		}
		if next.kind != 0 && next.kind != Network && next.cell == all[i].cell && !next.bracket {
			return refuse(line, Invalid, policy.ErrEntryMany), true
		}
	}
	if len(networks) == 0 || len(senders) == 0 || !joined && (len(senders) > 1 || senders[0] > networks[0]) {
		return f, false
	}
	sender := all[senders[0]]
	switch {
	case sender.fault != "":
		return refuse(line, sender.fault, sender.err), true
	case !joined || len(senders) > 1 || networks[0] != senders[0]+1 || all[networks[0]].bracket:
		return refuse(line, WithNetwork, nil), true
	}
	words := []string{sender.entry}
	for _, i := range networks {
		words = append(words, all[i].entry)
	}
	entry, err := policy.NormalEntry(strings.Join(words, " "))
	if err != nil {
		return refuse(line, Invalid, err), true
	}
	return findings{entries: []token{{text: line, entry: entry, kind: Network}}}, true
}

// examineCell adds the entries of what stands between two separators.
func (f *findings) examineCell(cell, next []token) {
	hasAt := func(t token) bool { return !t.isWord() && strings.Contains(t.text, "@") }
	if slices.ContainsFunc(cell, func(t token) bool { return t.angled && hasAt(t) }) {
		f.examineNamed(cell)
		return
	}
	// Words before the first entry are its name. After an entry without a name, they begin a remark.
	words, taken, remark := 0, 0, false
	hasAddress := slices.ContainsFunc(cell, func(t token) bool { return t.kind == Address })
	for i, t := range cell {
		switch {
		case t.isWord() || !t.isLikely() && len(cell) > 1:
			if t.label || strings.Trim(t.text, "-*+=>/&0123456789") == "" && t.text != "//" && (taken == 0 || t.text != "-") || isConjunction(t.text) {
				continue
			}
			remark = remark || taken > 0 && words == 0 && !t.bracket
			words++
		case remark || t.bracket && taken > 0:
			if hasAt(t) || t.kind == Network || !t.bracket {
				f.add(t, Beside)
			}
		case t.fault != "":
			f.add(t, t.fault)
			words++
		case isSplit(cell, i, words, next):
			f.add(token{text: join(cell)}, Split)
			return
		case t.kind != Address && hasAddress && (words > 0 || t.quoted && i+1 < len(cell) && !cell[i+1].quoted || i+1 < len(cell) && (cell[i+1].bracket || cell[i+1].isWord())):
			words++ // "Shop.test Support ann@y.test"
		default:
			f.several = f.several || taken > 0 && t.kind != f.entries[len(f.entries)-1].kind
			f.entries = append(f.entries, t)
			taken++
		}
	}
	for i := len(f.entries) - taken; i < len(f.entries); i++ {
		f.entries[i].inText = f.entries[i].quoted && words > 0
	}
}

func isConjunction(word string) bool {
	return slices.Contains([]string{"and", "or", "und", "oder", "et", "ou", "y", "e", "en", "i"}, word)
}

// isSplit reports whether cell[i] seems to be a piece of an address or a domain. words stand before it.
func isSplit(cell []token, i, words int, next []token) bool {
	t := cell[i]
	if t.kind == Network {
		return false
	}
	if i+1 < len(cell) && (t.lacksDot() && !slices.ContainsFunc(cell[i+1:min(i+6, len(cell))], func(t token) bool { return t.kind == Address }) ||
		t.kind == Address && cell[i+1].kind == Subdomains && !strings.Contains(cell[i+1].entry[1:], ".") ||
		t.kind == Domain && strings.HasPrefix(cell[i+1].text, "@") && (cell[i+1].text == "@" || t.text[0] != '@')) {
		return true // "ann@partner .test", "ann.miller @partner.test"
	}
	if t.dotted && i+1 < len(cell) && completesDomain(t, cell[i+1].text, i+2 == len(cell)) {
		return true // "ann@partner.co. uk"
	}
	if t.lacksDot() && len(next) == 1 && next[0].isWord() && next[0].after == ',' {
		return true // "ann@partner,test"
	}
	if i == 0 || words == 0 || t.bracket || t.angled {
		return false
	}
	before := cell[i-1]
	if t.kind != Address { // "ann @partner.test", "ann at partner.test"
		return !before.label && before.text != "-" && (!before.quoted || t.quoted) && !slices.ContainsFunc(cell[i:min(i+6, len(cell))], func(t token) bool { return t.kind == Address })
	}
	return len(cell) == 2 && before.quoted == t.quoted && isLowerWord(before.text) && !strings.Contains(t.entry, before.text) // "ann miller@partner.test"
}

// completesDomain reports whether the word after an entry and its dot is a top-level domain. Many words are,
// so it must end its cell, or make a suffix such as "co.uk" with the entry's last label.
func completesDomain(t token, word string, isLast bool) bool {
	if !isLowerWord(word) {
		return false
	}
	suffix, icann := publicsuffix.PublicSuffix("x." + t.entry[strings.LastIndexAny(t.entry, ".@")+1:] + "." + word)
	return icann && (isLast || suffix != word)
}

// isLowerWord reports whether a word is more like a piece of an address than like a name or a heading.
func isLowerWord(word string) bool {
	return word != "" && 'a' <= word[0] && word[0] <= 'z' && strings.Trim(word, "abcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}

func join(cell []token) string {
	var words []string
	for _, t := range cell[:min(len(cell), maxShown)] {
		words = append(words, t.text)
	}
	return strings.Join(words, " ")
}

// examineNamed adds the entries of a cell such as "Ann <ann@y.test>". All outside the angle brackets is a name.
func (f *findings) examineNamed(cell []token) {
	for i, t := range cell {
		switch {
		case !t.angled && t.kind == Address && !t.lacksDot():
			f.add(t, Beside)
		case !t.angled || t.isWord():
		case i > 0 && cell[i-1].angled && cell[i-1].kind == 0 && !cell[i-1].label && !t.quoted, (t.lacksDot() || t.dotted) && i+1 < len(cell) && cell[i+1].angled:
			f.add(token{text: join(cell)}, Split)
			return
		case t.fault != "":
			f.add(t, t.fault)
		default:
			f.entries = append(f.entries, t)
		}
	}
}

// weighCells decides about a line with several cells: is it a list of entries, or a row with names and other columns?
func (f *findings) weighCells(names [][]token) {
	hasAddress := slices.ContainsFunc(f.entries, func(t token) bool { return t.kind == Address && !t.lacksDot() })
	hasLikely := slices.ContainsFunc(f.entries, func(t token) bool { return t.isLikely() })
	hasAlone := slices.ContainsFunc(f.entries, func(t token) bool { return t.kind == Address && !t.inText && !t.lacksDot() })
	isRow := slices.ContainsFunc(names, func(cell []token) bool { return len(cell) > 1 || !isLowerWord(cell[0].text) })
	angled := slices.ContainsFunc(f.entries, func(t token) bool { return t.angled })
	f.entries = slices.DeleteFunc(f.entries, func(t token) bool {
		beside := hasAlone && t.inText || hasLikely && !t.isLikely() || hasAddress && (t.lacksDot() || isRow && !angled && t.kind == Domain && !strings.Contains(t.text, "@"))
		if beside {
			f.add(t, Beside)
		}
		return beside
	})
	for _, cell := range names {
		switch {
		case angled && cell[0].after != '\t' && cell[0].cell <= f.lastCell() && (len(f.entries) > 1 || f.entries[0].after == ';'):
			f.add(token{text: join(cell)}, NoAddress) // QUIRK: Outlook copies a contact that it has not resolved as a name
		case len(f.entries) < 2:
		case len(cell) == 1 && isLowerWord(cell[0].text):
			f.notes = append(f.notes, wordNote(cell[0].text))
		default:
			f.several = true
		}
	}
}

func (f *findings) lastCell() int {
	if len(f.entries) == 0 {
		return -1
	}
	return f.entries[len(f.entries)-1].cell + 1
}
