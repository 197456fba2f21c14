package addrlist

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"sluice/internal/textfile"
)

const (
	// sampleRows is how many rows decide which column has the entries.
	sampleRows = 100
	// sampleSize ends a sample of long rows early, in bytes: 256 KiB.
	sampleSize = 256 << 10
	// maxAhead is how far the first rows are sought, in bytes: two of the longest lines.
	maxAhead = 2 * textfile.MaxLine
	// maxTitles is how many lines without an entry may stand above a list.
	maxTitles = 5
	// maxCellLines is how many lines a cell in quotes may have, such as the notes of a contact.
	maxCellLines = 200
	// maxColumns is the widest table: 500. Outlook exports 92. A line with more cells is read as a list.
	maxColumns = 500
	// wideTable is the number of columns from which a table is an address book, where "OK" is a state and "Block" a name.
	wideTable = 8
)

const separators = "\t;,|"

// A table describes the rows that follow.
type table struct {
	separator byte
	heading   string // the line; "" if there is none
	width     int
	columns   []int // those with the entries; nil: not chosen yet
	named     bool  // the heading says that they are the right ones

	line    int // of the heading; 0 if there is none
	roles   []Role
	shown   []Column
	chosen  bool // somebody has chosen other roles than the guessed ones
	unsure  bool // see Result.Unsure
	isLogin bool // the column of mailboxes has names to sign in with

	switches Switches
}

// isUsual reports whether the separator also ends a word, as one that only "sep=" names does not.
func (t *table) isUsual() bool { return strings.IndexByte(separators, t.separator) >= 0 }

// Headings of a column with entries, in lower case and with only their letters, from the most telling to the least.
// The first row is a heading in any language; these only choose between columns and spare a warning.
var (
	qualifiers = `(primary|secondary|second|alternate|alternative|additional|other|home|work|business|personal|contact|user|value|blocked|allowed|safe|required|` +
		`address(es)?|addr|adress[en]*|adres[a-z]?|osoite|cím|dirección|direccion|indirizzo|endereço|de|di|primäre|sekundäre|zweite|principale?|secondaire|` +
		`アドレス|地址|주소|адрес|адреса)*`
	headings = []*regexp.Regexp{
		regexp.MustCompile(`^` + qualifiers + `(senders?|from|absender|expéditeur|remitente|mittente|afzender|remetente|nadawca|差出人|送信者|发件人|отправитель)(e?mail)?` + qualifiers + `$`),
		regexp.MustCompile(`^` + qualifiers + `(e?mails?|e?mailov[áa]|smtp|courriel|messagerie|électronique|correo(electr[óo]nico)?|correioeletrónico|postaelettronica|epost[a]?|sähköposti|` +
			`(電子)?メール|eメール|(电子)?邮[件箱]|電子郵件|이메일|электронн(аяпочта|ойпочты)|элпочта|почта|البريدالإلكتروني)` + qualifiers + `$`),
		regexp.MustCompile(`^` + qualifiers + `(address(es)?|adress[en]*|adres|domains?|domäne|domaine|dominio|domínio|domein|domena|ドメイン|域名|домен|адрес|entry|entries|value|wert|pattern|ip|networks?|cidr)(name)?` + qualifiers + `$`),
	}
)

// rankHeading returns the index in headings of a cell, or -1.
func rankHeading(cell string) int {
	letters := lettersOf(cell)
	if letters == "" {
		return -1
	}
	return slices.IndexFunc(headings, func(h *regexp.Regexp) bool { return h.MatchString(letters) })
}

func hasKnownHeading(line string) bool {
	line = line[:min(len(line), 16<<10)] // more than maxColumns headings take
	for cell := range strings.FieldsFuncSeq(line, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		if rankHeading(cell) >= 0 {
			return true
		}
	}
	return false
}

// readSeparator reads Excel's line "sep=;".
func (r *reader) readSeparator(line string) bool {
	line = strings.Trim(line, `"`)
	if len(line) < 4 || len(line) > 5 || !strings.EqualFold(line[:4], "sep=") {
		return false
	}
	if len(line) == 5 && !strings.Contains(separators, line[4:]) { // lines are not split at other characters
		r.table = &table{separator: line[4]}
	}
	return true
}

// readHeading reads a line without an entry that stands above a list, or above the next of joined lists.
func (r *reader) readHeading(raw, line string) bool {
	t, hasAt := r.table, strings.Contains(line, "@")
	inTable := !hasAt && t != nil && cutComment(line) != t.heading && (r.begun || t.named)
	if inTable {
		if cells := splitCells(raw, t.separator); len(cells) == t.width && slices.Contains(cells, "") {
			return false // a row without an address
		}
	}
	if hasAt || line[0] == ';' && r.budget.spend(len(line)/wordSize) && !hasKnownHeading(line) {
		return !r.begun && line[0] == ';' && r.skipComment(line)
	}
	if _, ok := parseExact(line); ok {
		return false
	}
	words := splitWords(line)
	if slices.ContainsFunc(words, func(t token) bool { return !t.isWord() && t.isLikely() }) || strings.Contains(line, "://") {
		return false
	}
	line = cutComment(line)
	if !r.budget.spend(max(len(words), len(line)/wordSize)) {
		return true
	}
	known := hasKnownHeading(line) || r.table != nil && line == r.table.heading || r.For >= Mailboxes && r.readOrder(line)
	isSection := len(words) > 0 && len(words) <= 2 && actions[strings.ToLower(words[0].text)] != "" && (len(words) == 1 || words[1].cell == 0 && rankHeading(words[1].text) >= 0)
	isTitle := !r.begun && r.titles < maxTitles && !isLowerWord(line) && strings.ContainsFunc(line, unicode.IsLetter) && !strings.Contains(line, "*") && (len(words) > 1 || !strings.Contains(line, "."))
	if !known && !isSection && (inTable || !isTitle) || !r.begun && !known && !r.hasEntryAhead() {
		return false
	}
	r.titles++
	if isSection {
		r.section = words[0].text
	}
	if known || isSection {
		r.leave(Note{Text: line, Cause: Heading})
	} else {
		r.leave(Note{Text: line, Cause: Title})
	}
	candidates := separators
	if r.table != nil {
		candidates = string(r.table.separator) + candidates
	}
	best := &table{heading: line, line: r.at, width: 1}
	for _, separator := range []byte(candidates) {
		if n := len(splitCells(raw, separator)); n > best.width && n <= maxColumns {
			best.separator, best.width = separator, n
		}
	}
	r.table = nil
	if best.width > 1 {
		r.table = best
		r.chooseColumns(splitCells(raw, best.separator), r.cursor)
	}
	return true
}

// skipComment skips a line that begins with a semicolon above the list, unless it is a row with an empty first cell.
func (r *reader) skipComment(line string) bool {
	if r.table != nil || !strings.HasPrefix(line, "; ") && !strings.HasPrefix(line, ";;") && strings.Contains(line, "@") {
		return false
	}
	r.readLine(line)
	return true
}

// hasEntryAhead reports whether one of the next lines has something like an entry. Without one, a word is no heading.
func (r *reader) hasEntryAhead() bool {
	if r.entryAt > r.line {
		return true
	}
	ahead := r.cursor
	for n := 0; n < sampleRows && len(r.rest)-len(ahead.rest) < maxAhead; {
		line, ok := ahead.next()
		if !ok {
			break
		}
		line = Fold(line[:min(len(line), textfile.MaxLine)])
		if !isSkipped(line) {
			n++
			if slices.ContainsFunc(splitWords(line), func(t token) bool { return !t.isWord() }) {
				r.entryAt = ahead.line
				return true
			}
		}
	}
	return false
}

// splitCells returns the folded cells of a row. It is more lenient than encoding/csv, which loses the text of a
// cell such as `"Miller, Ann" <ann@y.test>` or reads on into the next rows.
func splitCells(row string, separator byte) (cells []string) {
	cells = make([]string, 0, 1+strings.Count(row, string(separator)))
	start, quoted := 0, false
	for i := 0; i <= len(row); i++ {
		switch {
		case i == len(row) || row[i] == separator && !quoted:
			cell := Fold(row[start:i])
			if len(cell) > 1 && cell[0] == '"' && cell[len(cell)-1] == '"' && !strings.Contains(strings.ReplaceAll(cell[1:len(cell)-1], `""`, ""), `"`) {
				cell = strings.TrimSpace(strings.ReplaceAll(cell[1:len(cell)-1], `""`, `"`))
			}
			cells, start = append(cells, cell), i+1
		case row[i] == '"':
			quoted = !quoted && strings.Contains(row[i+1:], `"`)
		}
	}
	return cells
}

// cutRowComment drops the comment of a row. Before the address, as in "Shop #4", or in quotes a "#" begins none.
func cutRowComment(row string) string {
	before := row
	for _, mark := range []string{" #", "\t#"} {
		before, _, _ = strings.Cut(before, mark)
	}
	if len(before) == len(row) || strings.Count(before, `"`)%2 != 0 {
		return row
	}
	if strings.Contains(before, "@") || strings.Contains(before, ".") && strings.HasPrefix(row[len(before)+1:], "# ") {
		return before
	}
	return row
}

// completeRow returns a row with the further lines of a cell in quotes, which it takes from c.
func (t *table) completeRow(row string, c *cursor) string {
	if strings.Count(row, `"`)%2 == 0 || row[0] != '"' && !strings.Contains(row, string(t.separator)+`"`) {
		return row
	}
	ahead := *c
	for range maxCellLines {
		line, ok := ahead.next()
		if !ok || len(c.rest)-len(ahead.rest) > textfile.MaxLine {
			break
		}
		if strings.Count(line, `"`)%2 == 0 {
			continue
		}
		whole := row + " " + strings.ReplaceAll(c.rest[:len(c.rest)-len(ahead.rest)], "\n", " ")
		if len(splitCells(whole, t.separator)) > t.width {
			break // a stray quote
		}
		*c = ahead
		return whole
	}
	return row
}

// sample returns the cells of the first rows from c on, and the number of bytes that it has read.
func (t *table) sample(c cursor) (rows [][]string, size int) {
	start := len(c.rest)
	for len(rows) < 2 && start-len(c.rest) < maxAhead || len(rows) < sampleRows && start-len(c.rest) < sampleSize {
		line, ok := c.next()
		if !ok || len(line) > textfile.MaxLine {
			break
		}
		if folded := Fold(line); !isSkipped(folded) {
			if len(rows) > 0 && !strings.ContainsAny(folded, "@.") && hasKnownHeading(folded) {
				break // the next of joined tables
			}
			rows = append(rows, splitCells(t.completeRow(cutRowComment(line), &c), t.separator))
		}
	}
	return rows, start - len(c.rest)
}

// countEntries returns for each column how many rows have an address there, and how many any entry.
func countEntries(rows [][]string, width int) (addresses, entries []int) {
	addresses, entries = make([]int, width), make([]int, width)
	for _, row := range rows {
		for i, cell := range row[:min(len(row), width)] {
			words := splitWords(cell)
			if slices.ContainsFunc(words, func(t token) bool { return t.kind == Address && !t.lacksDot() }) {
				addresses[i]++
			}
			if slices.ContainsFunc(words, func(t token) bool { return t.kind != 0 && t.isLikely() && !t.lacksDot() }) {
				entries[i]++
			}
		}
	}
	return addresses, entries
}

// chooseColumns finds the columns with entries, by their heading or else by what the rows from c on have.
func (r *reader) chooseColumns(heading []string, c cursor) {
	t := r.table
	rows, size := t.sample(c)
	r.budget.spend(size/wordSize + t.width*(len(headings)+len(rows)/wordSize))
	t.switches = FindSwitches(heading)
	roles := make([]Role, t.width)
	if r.For >= Mailboxes {
		roles = r.guessPeople(t, heading, rows)
		t.columns, t.named = []int{max(0, slices.Index(roles, Main))}, slices.ContainsFunc(heading, func(h string) bool { return rankMailbox(h) > 0 })
	} else {
		r.guessColumns(heading, rows)
		for _, i := range t.columns {
			roles[i] = Main
		}
	}
	r.describeColumns(t, heading, rows, roles)
}

// guessColumns is chooseColumns for a table of senders.
func (r *reader) guessColumns(heading []string, rows [][]string) {
	t := r.table
	addresses, entries := countEntries(rows, t.width)
	if r.Want != 0 && r.Want&Address == 0 {
		for i := range entries {
			entries[i], addresses[i] = entries[i]-addresses[i], 0
		}
	}
	for rank := range headings {
		t.columns = nil
		for i, cell := range heading {
			if rankHeading(cell) == rank {
				t.columns = append(t.columns, i)
			}
		}
		t.named = slices.ContainsFunc(t.columns, func(i int) bool { return entries[i] > 0 })
		if t.named {
			if rank == len(headings)-1 { // "Address" is also the street, and "IP" may be a condition
				t.columns = slices.DeleteFunc(t.columns, func(i int) bool { return entries[i] == 0 })
				t.named = len(t.columns) == 1
			}
			if t.named {
				return
			}
		}
	}
	var left []int // the columns with entries that are no remarks
	for i := range entries {
		if entries[i] > 0 && !remarkHeading.MatchString(lettersOf(cellAt(heading, i))) {
			left = append(left, i)
		}
	}
	if len(left) == 1 && slices.Max(slices.Concat(entries[:left[0]], entries[left[0]+1:])) > 0 {
		t.columns, t.named = left, true
		return
	}
	if slices.Max(addresses) > 0 {
		entries = addresses
	}
	t.columns = []int{slices.Index(entries, slices.Max(entries))}
}

// findTable finds out whether the lines from c on are rows without a heading: all have as many cells.
func (r *reader) findTable(c cursor) {
	for _, separator := range []byte(separators + " ") {
		t := &table{separator: separator}
		rows, _ := t.sample(c)
		if len(rows) < 2 {
			return
		}
		t.width = len(rows[0])
		if t.width < 2 || t.width > maxColumns || slices.ContainsFunc(rows, func(row []string) bool { return len(row) != t.width }) {
			continue
		}
		addresses, entries := countEntries(rows, t.width)
		filled, names, angled := 0, 0, false
		for i := range t.width {
			if entries[i] > 0 {
				filled++
			} else if slices.ContainsFunc(rows, func(row []string) bool { return row[i] != "" }) {
				names++
			}
			angled = angled || strings.Contains(rows[0][i], "<")
		}
		lead := strings.Join(rows[0], " ")
		_, action, _ := findAction(splitWords(lead))
		first, isExact := examineNetworks(lead, splitWords(lead))
		switch {
		case separator != '\t' && angled, filled == 0:
		case (separator == '\t' || separator == ' ') && (isExact && len(first.entries) > 0 || action != "" && t.width == 2):
		case separator == ' ' && names > 0:
		case separator != '\t' && names == 0 && filled > 1:
			if separator != ' ' || slices.Max(addresses) > 0 {
				t.columns = []int{0}
				r.describeColumns(t, nil, rows, slices.Repeat([]Role{Main}, t.width))
				if t.chosen {
					r.table = t
					return
				}
				r.showColumns(t)
				r.doubtColumns(c)
			}
		case separator != ' ':
			r.table = t
			r.chooseColumns(nil, c)
			return
		}
	}
}

// doubtColumns notes that the lines from c on have the shape of a table, though every cell has an entry.
func (r *reader) doubtColumns(c cursor) {
	line, _ := c.next()
	line = Fold(line)
	f := examine(line, r.List)
	if len(r.Doubts) == 0 && !f.several && len(f.entries) > 1 && !strings.ContainsAny(line[len(line)-1:], separators) { // else it is one wrapped line
		r.doubt(Note{Text: line, Cause: Several})
	}
}

// readRow takes the entries of a row. It returns false if the line is none.
func (r *reader) readRow(raw string) bool {
	t := r.table
	if strings.IndexByte(raw, t.separator) < 0 && (t.columns == nil || !strings.HasPrefix(raw, `"`)) {
		return false
	}
	before := r.cursor
	if t.columns == nil { // only "sep=" stood above
		t.width = len(splitCells(raw, t.separator))
		r.chooseColumns(nil, cursor{rest: raw})
	}
	raw = t.completeRow(raw, &r.cursor)
	cells, line := splitCells(raw, t.separator), Fold(raw)
	if len(cells) != t.width && (len(cells) <= max(t.columns[0], 1) || len(cells) > t.width && t.isUsual()) {
		r.cursor = before
		return false
	}
	r.showColumns(t)
	if isOff := t.switches.IsOff(cells); isOff && r.For == Mailboxes { // it may still get mail, which an omission would reject
		defer r.doubtSwitch(len(r.Taken))
	} else if isOff {
		r.leave(Note{Text: line, Cause: Off})
		return true
	}
	switch word := r.findOtherAction(cells); {
	case word != "" && r.For != 0:
		r.leave(Note{Text: line, Cause: OtherList, Word: word})
		return true
	case word != "" && t.width >= wideTable: // such a file has always loaded
		r.doubt(Note{Text: line, Cause: OtherList, Word: word})
	}
	if t.chosen || r.For >= Mailboxes {
		r.readByRoles(line, cells)
		return true
	}
	var all findings
	var others []token
	for i, cell := range cells {
		switch {
		case cell == "":
		case slices.Contains(t.columns, i):
			f := examine(strings.ReplaceAll(cell, ":::", ","), r.List) // QUIRK: Google Contacts joins values so
			if t.width >= wideTable && len(f.entries) == 0 && !strings.Contains(cell, "@") {
				continue // QUIRK: Outlook exports a colleague's address as "/o=…"
			}
			all.entries, all.notes = append(all.entries, f.entries...), append(all.notes, f.notes...)
		case cell[0] == '#' && i > t.columns[len(t.columns)-1]:
		case t.width >= wideTable && !strings.ContainsAny(cell, "@.:<") && !strings.Contains(cell, "localhost"): // it has no entry
		default:
			words := splitWords(cell)
			if len(words) > 0 && t.width < wideTable && (len(words) == 1 || i == t.columns[0]+1 && words[0].text == strings.ToUpper(words[0].text)) {
				if action := actionOf(words[0].text); action != "" && action != r.List {
					r.leave(Note{Text: line, Cause: OtherList, Word: words[0].text})
					return true
				}
			}
			for _, w := range words {
				w.cell = i
				others = append(others, w)
			}
		}
	}
	r.keep(line, t.weighOthers(line, all, others))
	return true
}

// isSiteOf reports whether a domain only repeats that of an address, as the name of a firm or its site does.
func isSiteOf(domain, address string) bool {
	domain = strings.TrimPrefix(domain, "www.")
	return strings.HasSuffix(address, "@"+domain) || strings.HasSuffix(address, "."+domain)
}

// weighOthers returns the findings of a row, given the words of the columns that were not chosen.
func (t *table) weighOthers(line string, f findings, others []token) findings {
	taken := map[string]bool{}
	for _, e := range f.entries {
		taken[e.entry] = true
	}
	isAddress := len(f.entries) > 0 && f.entries[0].kind == Address
	for _, o := range others {
		switch {
		case o.kind == 0 || taken[o.entry] || o.lacksDot() || !o.isLikely():
		case o.kind == Domain && isAddress && !strings.Contains(o.text, "@") && (t.named || isSiteOf(o.entry, f.entries[0].entry)):
		case o.cell < t.columns[0] && !t.named && o.kind != Network: // "spam.test, added by ann@y.test"
			return refuse(line, TwoColumns, nil)
		case t.named || len(f.entries) > 0 && o.kind != Network && o.kind != f.entries[0].kind:
			f.add(o, Beside)
		case o.kind == Network && len(f.entries) > 0 && f.entries[0].kind != Network:
			return refuse(line, WithNetwork, nil)
		default:
			return refuse(line, TwoColumns, nil)
		}
	}
	if len(f.entries)+len(f.notes) == 0 {
		return refuse(line, NoAddress, nil)
	}
	return f
}
