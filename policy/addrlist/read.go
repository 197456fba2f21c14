package addrlist

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"sluice/internal/textfile"
	"sluice/policy"
)

// A Kind is a kind of entry, or a set of kinds.
type Kind uint8

// The kinds of entries.
const (
	Address    Kind = 1 << iota // ann@y.test
	Domain                      // y.test, also written @y.test or *@y.test
	Subdomains                  // .y.test, also written *.y.test or *@*.y.test
	Network                     // 192.0.2.0/24, or a sender with networks
	Null                        // <>
)

// Options say what a text is meant to hold. The zero value takes every entry, and no line with an action.
type Options struct {
	// Want has the kinds to take. Zero means all.
	Want Kind
	// List is "allow" or "block" if the entries are for such a list. Words such as REJECT must agree with it.
	List string
	// For says what people import the text for. Mailboxes and Aliases set Want and List.
	For Purpose
	// Owns reports whether an address is in the domains of the mailboxes, which helps to find their column. It may be nil.
	Owns func(address string) bool
	// Domain completes the names in /etc/aliases.
	Domain string
	// Roles replaces the guess about the columns that an earlier Result has shown. RolesAt is its ColumnsAt.
	Roles   []Role
	RolesAt int
}

// A Purpose is what a text is imported for. Zero stands for a file or a field.
type Purpose uint8

// The purposes.
const (
	Senders Purpose = iota + 1
	Mailboxes
	Aliases
)

// An Entry is something that was taken.
type Entry struct {
	Text string // in the form of policy.NormalEntry
	Line int    // from 1
	Kind Kind
	Of   string // the mailbox of an alias or a further address
}

// MaxNotes is how many faults a Result keeps, and how many other notes: 1,000 each. The rest is counted.
const MaxNotes = 1000

// fewNotes is how many notes of each cause are kept even beyond MaxNotes, so that no cause hides another: 20.
const fewNotes = 20

// maxShown is the longest Note.Text, in bytes: enough for any address that people use.
const maxShown = 200

// A Result is what Read found, in the order of the text.
type Result struct {
	Taken   []Entry // an entry that stands on two lines is there twice
	LeftOut []Note
	Doubts  []Note        // about entries that were taken
	More    int           // notes beyond MaxNotes
	Counts  map[Cause]int // of all notes
	// Completed means that a name has got Options.Domain.
	Completed bool

	Columns   []Column // of the first table; for aliases without one, the places in a line
	ColumnsAt int      // the line of their heading; 0: there is none
	Unsure    bool     // neither headings nor Options.Roles say which column is which

	kept [2]int // notes: faults, others
}

// Texts returns the entries that were taken, each once.
func (r *Result) Texts() []string {
	texts := make([]string, 0, len(r.Taken))
	seen := make(map[string]bool, len(r.Taken))
	for _, e := range r.Taken {
		if !seen[e.Text] {
			seen[e.Text] = true
			texts = append(texts, e.Text)
		}
	}
	return texts
}

// Err returns the first Note whose cause is a fault, or nil.
func (r *Result) Err() error {
	for _, n := range r.LeftOut {
		if n.Cause.IsFault() {
			return n
		}
	}
	return nil
}

// A cursor is a place in a text. A copy looks ahead.
type cursor struct {
	rest string
	line int // the number of the line that next returned last
}

func (c *cursor) next() (line string, ok bool) {
	if c.rest == "" {
		return "", false
	}
	line, c.rest, _ = strings.Cut(c.rest, "\n")
	c.line++
	return line, true
}

type reader struct {
	Options
	Result
	cursor
	at      int    // the line where the current record begins
	indent  int    // of that line
	table   *table // nil: lines have no columns
	begun   bool   // a line with an entry or a fault has been read
	titles  int
	section string // a word such as "Blocked" that stood alone above
	hasFrom bool   // a line such as "From: …" stood above
	number  int    // with which the last entry began, as in "1.ann@y.test"

	hasTable      bool   // Columns are those of a table
	chosenHeading string // of the table that Roles are for
	mailboxFirst  bool   // a heading has said so of aliases
	isAliasFile   bool   // an entry of /etc/aliases stood above

	withheld map[string]bool    // see withhold
	escaped  map[string][]token // the aliases that lead to \user, by that user

	entryAt int // the line that hasEntryAhead has found last
	budget  *budget
}

// Read finds the entries in a text that was typed, pasted, or decoded by textfile.Decode. Its time is in
// proportion to the length of the text.
func Read(text string, o Options) *Result {
	r := newReader(text, o)
	r.readAll()
	return &r.Result
}

func newReader(text string, o Options) *reader {
	if o.For >= Mailboxes {
		o.Want, o.List = Address, "allow" // Postfix's relay_recipient_maps have "OK"
	}
	return &reader{Options: o, cursor: cursor{rest: textfile.Unify(text)}, withheld: map[string]bool{}, escaped: map[string][]token{}}
}

func (r *reader) readAll() {
	for r.isWithinLimits() {
		before := r.cursor
		raw, ok := r.next()
		if !ok {
			r.leaveWithheld()
			return
		}
		r.at, r.indent = r.line, countIndent(raw)
		if len(raw) > textfile.MaxLine {
			r.leave(Note{Text: raw, Cause: TooLong})
			continue
		}
		line := Fold(raw)
		if strings.HasPrefix(line, "#,") || strings.HasPrefix(line, "#;") { // see isHeadingOfNumbers
			r.budget.spend(len(line) / wordSize)
		}
		switch {
		case isSkipped(line):
		case r.For != Aliases && (r.table == nil || r.table.heading == "" && r.table.isUsual()) && r.readExact(line):
		case r.readCard(line):
		case r.For == Mailboxes && r.readAccount(line):
		case r.For == Aliases && r.readAliasEntry(line):
		case r.For == Aliases && typedRow.MatchString(line):
			r.begun = true
			r.readPair(line)
		case r.readSeparator(line):
		case r.readHeading(raw, line):
		default:
			if !r.begun && r.table == nil && r.For != Aliases {
				r.findTable(before)
			}
			taken := len(r.Taken)
			r.begun = true
			if r.table == nil || !r.readRow(cutRowComment(raw)) {
				r.readLine(line)
			}
			if (r.table == nil || !r.table.named) && saysFalse(line) {
				r.doubtSwitch(taken)
			}
		}
	}
}

// isSkipped reports whether a line is empty, a comment, a rule of dashes, or a fence of Markdown.
func isSkipped(line string) bool {
	return strings.Trim(line, "[]{}-=_,;|+\" \t") == "" || line[0] == '#' && !isHeadingOfNumbers(line) || strings.HasPrefix(line, "//") ||
		strings.HasPrefix(line, "```") && !strings.ContainsAny(line, "@.")
}

// isHeadingOfNumbers reports whether the "#" of a line is the heading of a column, as in "#,Name,E-mail".
func isHeadingOfNumbers(line string) bool {
	return len(line) > 2 && strings.ContainsAny(line[1:2], ",;") && !strings.ContainsAny(line, "@.") && hasKnownHeading(line)
}

func (r *Result) note(to *[]Note, line int, n Note) {
	kept := &r.kept[1]
	if n.Cause.IsFault() {
		kept = &r.kept[0]
	}
	if r.Counts == nil {
		r.Counts = map[Cause]int{}
	}
	r.Counts[n.Cause]++
	if *kept >= MaxNotes && r.Counts[n.Cause] > fewNotes {
		r.More++
		return
	}
	*kept++
	n.Line, n.Text = line, shorten(HidePasswords(n.Text[:min(len(n.Text), 2*maxShown)]))
	*to = append(*to, n)
}

func shorten(text string) string {
	if len(text) > maxShown {
		text = strings.ToValidUTF8(text[:maxShown], "") + "…"
	}
	return strings.ToValidUTF8(text, "\ufffd")
}

func (r *reader) leave(n Note) { r.note(&r.LeftOut, r.at, n) }
func (r *reader) doubt(n Note) { r.note(&r.Doubts, r.at, n) }

// Sift leaves out the entries for which check returns a cause, with a note about the text that it returns.
func (r *Result) Sift(check func(Entry) (string, Cause)) {
	r.Taken = slices.DeleteFunc(r.Taken, func(e Entry) bool {
		text, cause := check(e)
		if cause != "" {
			r.note(&r.LeftOut, e.Line, Note{Text: text, Cause: cause})
		}
		return cause != ""
	})
	slices.SortStableFunc(r.LeftOut, func(a, b Note) int { return a.Line - b.Line })
}

// take adds an entry if it is of a wanted kind.
func (r *reader) take(t token) {
	isNumbered := r.countOn(t)
	var futile Note
	if r.List != "" && r.Want == 0 {
		futile = doubtSender(t)
	}
	switch {
	case r.section != "" && actionOf(r.section) != r.List:
		r.leave(Note{Text: t.text, Cause: OtherList, Word: r.section})
		return
	case r.Want == Address && t.kind != Address:
		r.leave(Note{Text: t.text, Cause: NotAddress})
		return
	case r.Want != 0 && r.Want&t.kind == 0:
		r.leave(Note{Text: t.text, Cause: NotDomain})
		return
	case t.cutOff:
		r.doubt(Note{Text: t.text, Cause: CutOff})
	case isNumbered || t.kind == Address && hasPrefix(t.entry):
		r.doubt(Note{Text: t.text, Cause: Prefix})
	case futile.Cause != "":
		r.doubt(futile)
	case t.lacksDot():
		r.doubt(Note{Text: t.text, Cause: NoDot})
	case t.kind == Domain && strings.HasPrefix(t.entry, "www.") && strings.Count(t.entry, ".") > 1:
		r.doubt(Note{Text: t.text, Cause: WWW})
	case t.kind == Address && mixesScripts(t.entry[:strings.LastIndexByte(t.entry, '@')]):
		r.doubt(Note{Text: t.text, Cause: Scripts})
	}
	r.Taken = append(r.Taken, Entry{Text: t.entry, Line: r.at, Kind: t.kind})
}

// countOn reports whether an address begins with the number after that of the last, as in a list without blanks.
func (r *reader) countOn(t token) bool {
	last := r.number
	r.number = 0
	if t.kind == Address && '1' <= t.entry[0] && t.entry[0] <= '9' {
		if digits, _, _ := strings.Cut(t.entry, "."); len(digits) <= 4 {
			r.number, _ = strconv.Atoi(digits)
		}
	}
	return last > 0 && r.number == last+1
}

// hasPrefix reports whether an address begins with what is valid there, but is mostly something else.
func hasPrefix(address string) bool {
	if label, _, ok := strings.Cut(address, "="); ok && slices.Contains([]string{"from", "to", "sender", "email", "mail", "address", "user"}, label) {
		return true
	}
	return strings.IndexByte("-!%?=~^${", address[0]) >= 0 || address[0] == '+' && (address[1] < '0' || address[1] > '9')
}

func mixesScripts(s string) bool {
	return strings.ContainsFunc(s, func(c rune) bool { return c >= utf8.RuneSelf && unicode.IsLetter(c) && !unicode.Is(unicode.Latin, c) }) &&
		strings.ContainsFunc(s, func(c rune) bool { return 'a' <= c && c <= 'z' })
}

// wordNote returns the note for a line or cell without any entry.
func wordNote(text string) Note {
	_, err := policy.NormalEntry(text)
	switch {
	case !utf8.ValidString(text):
		return Note{Text: text, Cause: Encoding}
	case strings.Contains(text, "://"):
		return Note{Text: text, Cause: Link}
	case err == nil:
		err = policy.ErrEntry
	case err != policy.ErrEntry:
		return Note{Text: text, Cause: Invalid, Err: err}
	}
	return Note{Text: text, Cause: Word, Err: err}
}
