package addrlist

import (
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The limits of Import. They leave room for any export of 250,000 addresses in 64 MiB.
const (
	// maxLines is two million: a vCard takes five lines or more for an address.
	maxLines = 2_000_000
	// maxWords is 12 million, in cells or not: 64 MiB of short names.
	maxWords = 12_000_000
	// maxDotted is how many of them may have a dot or an at sign, and so are tried as entries: 4 million.
	maxDotted = 4_000_000
	// maxLineCells is the number of words and empty cells in a line, which is held in pieces: 200,000.
	maxLineCells = 200_000
	// maxTaken is a million entries, with those that are repeated or not owned.
	maxTaken = 1_000_000
	// maxGuesses bounds the search for headings and columns, which costs far more than reading a row: a million words.
	maxGuesses = 1_000_000
	// wordSize is the number of bytes that count as one of those words.
	wordSize = 8
)

// The errors of Import.
var (
	ErrLines   = errors.New("too many lines")
	ErrWords   = errors.New("too many words")
	ErrCells   = errors.New("too many cells in a line")
	ErrTaken   = errors.New("too many entries, with repeated and foreign ones")
	ErrEntries = errors.New("too many different entries")
	ErrGuesses = errors.New("too many headings and other lines without an entry")
)

// Import is Read within limits of time and memory, for a text from the network. It may have most different entries,
// not counting those that o.Owns denies. It also returns the text as it may be shown again: an export of accounts has
// lost its passwords.
func Import(text string, o Options, most int) (found *Result, shown string, err error) {
	r := newReader(text, o)
	if err := checkShape(r.rest); err != nil {
		return nil, "", err
	}
	if o.For >= Mailboxes {
		r.rest = HidePasswords(r.rest)
	}
	shown, r.budget = r.rest, &budget{most: most, entries: map[string]struct{}{}}
	r.readAll()
	if r.budget.err != nil {
		return nil, "", r.budget.err
	}
	return new(r.Result), shown, nil // a copy, so that the budget is freed
}

// splitsWord has the ASCII characters at which a reader may begin another word.
var splitsWord = func() (is [utf8.RuneSelf]bool) {
	for c := range rune(len(is)) {
		is[c] = endsWord(c) || unicode.IsSpace(c) || strings.ContainsRune(":/{", c)
	}
	return is
}()

// checkShape counts the lines, words and cells of a text, without taking it apart.
func checkShape(text string) error {
	if strings.Count(text, "\n") > maxLines {
		return ErrLines
	}
	words, dotted, lastDotted, cells, inWord := 0, 0, 0, 0, false
	for _, c := range text {
		switch {
		case c == '\n':
			cells, inWord = 0, false
		case c < utf8.RuneSelf && splitsWord[c], c >= utf8.RuneSelf && !unicode.IsLetter(c) && !unicode.IsMark(c) && c != utf8.RuneError:
			if !inWord && (c == ',' || c == ';' || c == '\t' || c == '|') {
				cells++
			}
			inWord = false
		case !inWord:
			words, cells, inWord = words+1, cells+1, true
		}
		if (c == '.' || c == '@' || c == '。' || c == '．' || c == '｡') && lastDotted != words {
			dotted, lastDotted = dotted+1, words
		}
		if cells > maxLineCells {
			return ErrCells
		} else if words > maxWords || dotted > maxDotted {
			return ErrWords
		}
	}
	return nil
}

// A budget counts what only reading can tell. Nil has no limits.
type budget struct {
	most    int
	entries map[string]struct{}
	counted int // of Result.Taken
	guesses int
	err     error
}

// spend counts words against maxGuesses, and reports whether they are within it.
func (b *budget) spend(words int) bool {
	if b == nil {
		return true
	}
	b.guesses += words
	if b.guesses > maxGuesses {
		b.err = ErrGuesses
	}
	return b.err == nil
}

// checkRecord applies the limit of a line to a record of many lines.
func (b *budget) checkRecord(p *person) {
	if b != nil && len(p.main)+len(p.further)+len(p.notes) > maxLineCells {
		b.err = ErrCells
	}
}

// isWithinLimits counts the entries that were taken since it was last called.
func (r *reader) isWithinLimits() bool {
	b := r.budget
	if b == nil {
		return true
	}
	for _, e := range r.Taken[b.counted:] {
		if r.Owns == nil || r.Owns(e.Text) {
			b.entries[e.Text] = struct{}{}
		}
	}
	b.counted = len(r.Taken)
	if len(b.entries) > b.most {
		b.err = ErrEntries
	} else if b.counted+len(r.withheld) > maxTaken {
		b.err = ErrTaken
	}
	return b.err == nil
}
