// Package banlist has the entries of the setting banned: words and links that incoming mail must not have. The
// file, the console and the API all bring them into one form here. It stands below package policy, which keeps a
// List for each level; package banned looks for them in mail.
package banlist

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// Setting is the key in the configuration file, and the kind of the records that people's changes are.
const Setting = "banned"

// PageRecords is the kind of the records for single pages. It is not Setting, as 0.7.0 could not save those again.
const PageRecords = "banned_page"

// RecordKinds are the kinds of the records that have entries.
var RecordKinds = []string{Setting, PageRecords}

// IsRecordKind reports whether a kind is one of RecordKinds.
func IsRecordKind(kind string) bool { return slices.Contains(RecordKinds, kind) }

// KindOfRecord returns the kind of the record with a name.
func KindOfRecord(name string) string {
	if strings.HasPrefix(name, Link.RecordName(PagePrefix)) {
		return PageRecords
	}
	return Setting
}

// A Kind is words or links.
type Kind int

// The kinds.
const (
	Word Kind = iota
	Link
)

// Kinds has what differs between the kinds.
var Kinds = [...]struct {
	Key    string // below Setting
	Rule   string
	Most   int // entries at one level
	Normal func(text string) (string, error)
	// Read is Normal for what people write. With a doubt the entry is taken all the same.
	Read   func(line string) (entry, doubt string, err error)
	prefix string // of the names of records
}{
	Word: {"words", "banned.word", 1000, NormalWord, ReadWord, "word:"},
	Link: {"links", "banned.link", 10_000, NormalLink, ReadLink, "link:"},
}

// RecordName returns the name of the record for an entry.
func (k Kind) RecordName(entry string) string { return Kinds[k].prefix + entry }

// ParseRecordName is the reverse of RecordName.
func ParseRecordName(name string) (k Kind, entry string, ok bool) {
	for i := range Kinds {
		if entry, ok = strings.CutPrefix(name, Kinds[i].prefix); ok {
			return Kind(i), entry, true
		}
	}
	return 0, "", false
}

// Entries are what one level bans, in normal form.
type Entries struct {
	Words []string `json:"words"`
	Links []string `json:"links"`
}

// Of returns the entries of a kind.
func (e *Entries) Of(k Kind) *[]string {
	if k == Word {
		return &e.Words
	}
	return &e.Links
}

// With returns e's entries, followed by those of more that it lacks. It changes neither.
func (e Entries) With(more Entries) (all Entries) {
	for k := range Kind(len(Kinds)) {
		list, known := append([]string{}, *e.Of(k)...), map[string]bool{}
		for _, entry := range list {
			known[entry] = true
		}
		for _, entry := range *more.Of(k) {
			if !known[entry] {
				list, known[entry] = append(list, entry), true
			}
		}
		*all.Of(k) = list
	}
	return all
}

// A List has the entries of one kind at one level. It never changes.
type List struct {
	Kind    Kind
	Level   string // "tenant", "domain" …
	Entries []string
	// Sum is equal for lists of one kind with equal entries, so they can share what is built from them.
	Sum [sha256.Size]byte
}

// NewList returns a List, which keeps entries.
func NewList(k Kind, level string, entries []string) *List {
	return &List{k, level, entries, sha256.Sum256([]byte(Kinds[k].prefix + strings.Join(entries, "\n")))}
}

// Tag returns four digits that stand for an entry in logs. Numbers shift when a list changes; with the tag, a
// finding still leads to its entry, and hardly ever to another.
func Tag(entry string) string {
	sum := sha256.Sum256([]byte(entry))
	return fmt.Sprintf("#%x", sum[:2])
}

// Detail returns the detail of a finding about the entry with this index: "tenant, entry 3, #a1b2".
func (l *List) Detail(i int) string {
	return fmt.Sprintf("%s, entry %d, %s", l.Level, i+1, Tag(l.Entries[i]))
}

// FindEntry returns the entry that a finding is about and its level, or "" if the lists no longer have it.
func FindEntry(lists []*List, rule, detail string) (entry, level string) {
	for _, l := range lists {
		var n int
		var tag string
		rest, is := strings.CutPrefix(detail, l.Level+", entry ")
		if _, err := fmt.Sscanf(rest, "%d, %s", &n, &tag); !is || err != nil || Kinds[l.Kind].Rule != rule {
			continue
		}
		fits := func(entry string) bool { return Tag(entry) == tag }
		if n > 0 && n <= len(l.Entries) && fits(l.Entries[n-1]) {
			return l.Entries[n-1], l.Level
		}
		if i := slices.IndexFunc(l.Entries, fits); i >= 0 {
			return l.Entries[i], l.Level
		}
	}
	return "", ""
}
