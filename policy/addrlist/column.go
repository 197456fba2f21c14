package addrlist

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// A Role is what a column means. Its value appears in forms.
type Role string

// The roles of columns.
const (
	Unused  Role = "unused"
	Main    Role = "main"    // the senders of a list, or mailboxes
	Further Role = "further" // aliases or further addresses of the row's mailbox
	Action  Role = "action"  // a word such as "Block"
)

// A Column is how a column of a table was read.
type Column struct {
	Heading, Example string // shortened, and valid UTF-8
	Role             Role
	HasEntries       bool // in its first rows
}

// Headings as in table.go.
var (
	actionHeading = regexp.MustCompile(`^(list|rule|filter)?(action|aktion|acción|azione|actie|ação|akcja|アクション|liste?|type?|policy|verdict|rule|regel)$`)
	// remarkHeading matches columns whose addresses are those of somebody else than the row is about.
	remarkHeading = regexp.MustCompile(`(ed(by|von)|ertvon|elltvon|par|por)$|^(by|author|owner|creator|admin|bearbeiter|ersteller|notes?|comments?|remarks?|kommentar|bemerkung)$|` +
		`recovery|manager|supervisor`)
)

// lettersOf returns a heading in lower case and with only its letters, or "" if the cell can be none.
func lettersOf(cell string) string {
	if len(cell) < 2 || len(cell) > 80 || strings.Contains(cell, "@") {
		return ""
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, cell)
}

func cellAt(row []string, i int) string {
	if i < len(row) {
		return row[i]
	}
	return ""
}

// actionIn returns the first word of a cell, and its action.
func actionIn(cell string) (word, action string) {
	word, _, _ = strings.Cut(strings.ReplaceAll(cell, "\t", " "), " ")
	word = cmp.Or(strings.TrimFunc(word, unicode.IsPunct), word)
	return word, actionOf(word)
}

// hasActions reports whether a column says what to do with its rows: by its heading, or since it has only
// actions, and different ones.
func hasActions(heading string, rows [][]string, i int) bool {
	found, others := map[string]bool{}, false
	for _, row := range rows {
		if _, action := actionIn(cellAt(row, i)); action != "" {
			found[action] = true
		} else if cellAt(row, i) != "" {
			others = true
		}
	}
	return len(found) > 0 && actionHeading.MatchString(lettersOf(heading)) || len(found) > 1 && !others
}

// findOtherAction returns the word in a column of actions that is not this list's, or "".
func (r *reader) findOtherAction(cells []string) string {
	for i, role := range r.table.roles {
		if role != Action {
			continue
		}
		if word, action := actionIn(cellAt(cells, i)); action != r.List && word != "" {
			return word
		}
	}
	return ""
}

// describeColumns gives the columns of t their roles: those of Options if these are for it, or else the guessed ones.
func (r *reader) describeColumns(t *table, heading []string, rows [][]string, guessed []Role) {
	_, entries := countEntries(rows, t.width)
	for i := range guessed {
		if guessed[i] == "" {
			guessed[i] = Unused
			if r.List != "" && entries[i] == 0 && hasActions(cellAt(heading, i), rows, i) {
				guessed[i] = Action
			}
		}
	}
	t.roles = guessed
	if len(r.Roles) == t.width && (t.line == r.RolesAt || t.heading != "" && t.heading == r.chosenHeading) {
		t.roles, t.chosen, t.unsure, r.chosenHeading = r.Roles, !slices.Equal(r.Roles, guessed), false, t.heading
	}
	t.shown = make([]Column, t.width)
	for i := range t.shown {
		t.shown[i] = Column{Heading: shorten(cellAt(heading, i)), Role: t.roles[i], HasEntries: entries[i] > 0}
		// Other columns may have passwords, as Google's has.
		if at := slices.IndexFunc(rows, func(row []string) bool { return cellAt(row, i) != "" }); at >= 0 && (entries[i] > 0 || guessed[i] == Action) {
			t.shown[i].Example = shorten(rows[at][i])
		}
	}
}

// showColumns puts the columns of the first table that has a row into the result.
func (r *reader) showColumns(t *table) {
	r.Unsure = r.Unsure || t.unsure
	if !r.hasTable {
		r.Columns, r.ColumnsAt, r.hasTable = t.shown, t.line, true
	}
}

// readByRoles takes the entries of a row as the roles of its columns say.
func (r *reader) readByRoles(line string, cells []string) {
	t := r.table
	var row person
	var beside findings
	for i, cell := range cells[:min(len(cells), t.width)] {
		switch role := t.roles[i]; {
		case cell == "" || role == Action:
		case role == Unused:
			if strings.Contains(cell, "@") {
				for _, w := range splitWords(cell) {
					if w.kind == Address && !w.lacksDot() {
						beside.entries = append(beside.entries, w)
					}
				}
			}
		case !strings.Contains(cell, "@") && r.For >= Mailboxes && (t.width >= wideTable || strings.Contains(cell, ":") || !strings.ContainsFunc(cell, unicode.IsLetter)):
		default:
			r.addCell(&row, strings.ReplaceAll(cell, ":::", ","), role) // QUIRK: Google Contacts joins values so
		}
	}
	if t.isLogin && row.primary != nil && len(row.main) == 1 { // a name to sign in with need not get mail
		beside.entries, row.main = append(beside.entries, row.main...), nil
	}
	taken := map[string]bool{}
	if len(beside.entries) > 0 {
		for _, w := range slices.Concat(row.main, row.further) {
			taken[w.entry] = true
		}
	}
	for _, w := range beside.entries {
		if !taken[w.entry] {
			row.notes = append(row.notes, Note{Text: w.text, Cause: Beside})
		}
	}
	r.keepPerson(line, row)
}
