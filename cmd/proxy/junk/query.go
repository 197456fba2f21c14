package junk

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/cmd/proxy/copies"
	"sluice/filter/sender"
)

// Queries are written as in doveadm-search-query(7), a word an argument. Words in a row must all match.

// matchAny returns a query that matches if one of these does.
func matchAny(queries ...[]string) []string {
	all := []string{"("}
	for i, query := range queries {
		if i > 0 {
			all = append(all, "OR")
		}
		all = append(all, query...)
	}
	return append(all, ")")
}

func matchFolders(names ...string) []string {
	var each [][]string
	for _, name := range names {
		each = append(each, []string{"mailbox", name})
	}
	return matchAny(each...)
}

// matchIDs matches messages that have one of these ids in any Received field. Dovecot looks for a part of the field,
// and takes a fold for a blank. So the character after the id keeps ID.1 from matching ID.10.
func matchIDs(mail []copies.Message) []string {
	var each [][]string
	for _, m := range mail {
		for _, id := range m.ListIDs() {
			each = append(each, []string{"header", "Received", "id " + id + ";"}, []string{"header", "Received", "id " + id + " "})
		}
	}
	return append(matchRecent(mail), matchAny(each...)...)
}

// matchRecent spares Dovecot the headers of older mail than this. Its date is two days early, for time zones and wrong clocks.
func matchRecent(mail []copies.Message) []string {
	first := slices.MinFunc(mail, func(a, b copies.Message) int { return a.Time.Compare(b.Time) })
	return []string{"since", first.Time.UTC().AddDate(0, 0, -2).Format(time.DateOnly)}
}

// matchStored matches exactly these messages.
func matchStored(mail []stored) []string {
	uids := map[string][]string{}
	for _, s := range mail {
		uids[s.FolderID] = append(uids[s.FolderID], s.UID)
	}
	var each [][]string
	for folder, own := range uids {
		each = append(each, []string{"(", "mailbox-guid", folder, "uid", strings.Join(own, ","), ")"})
	}
	// Without the names, doveadm would open all folders of each user.
	return append(matchFolders(listDistinct(mail, func(s stored) string { return s.Folder })...), matchAny(each...)...)
}

var foldedField = regexp.MustCompile(`.+(\n[ \t].*)*`)

// readID returns the id in the uppermost Received field of Sluice's. The sender may have written those below it.
func (s stored) readID() string {
	id, _ := sender.ReadLatestID(foldedField.FindAll([]byte(s.Received), -1))
	return string(id)
}
