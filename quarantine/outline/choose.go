package outline

import (
	"cmp"
	"html"
	"slices"
	"strings"

	"sluice/mail/wire"
)

// Sizes in octets, as measure counts them. The three lists have 12 kB together, a fifth of a page of the console.
const (
	headerSize, linksSize, filesSize = 5000, 5000, 2000

	rowSize      = 24 // what each entry counts besides its texts, for its markup
	maxFieldName = 60
	maxValue     = 300
	maxMainValue = 700 // all mainFields fit headerSize
	maxLinkText  = 100
	maxTarget    = 160
)

// mainFields are kept if the header is cut, and then routeFields.
var (
	mainFields  = []string{"from", "reply-to", "to", "subject", "date", "authentication-results"}
	routeFields = []string{"return-path", "sender", "cc", "message-id", "list-id", "received"}
)

func isMainField(name string) bool { return slices.Contains(mainFields, strings.ToLower(name)) }

// measure returns the size of text in a page. Package html/template also writes "+" as "&#43;".
func measure(text string) int { return len(html.EscapeString(text)) + 4*strings.Count(text, "+") }

// shorten returns text as one line that measures at most size.
func shorten(text string, size int) string {
	for n := size; ; n -= n/16 + 1 {
		text = wire.OneLine(text, n)
		if measure(text) <= size {
			return text
		}
	}
}

// choose returns the entries that fit into room, in their order. Those of the lowest rank are taken first. rate is
// called once for each entry, in order, and also returns its texts.
func choose[T any](all []T, room int, rate func(T) (rank int, texts string)) (chosen []T) {
	type entry struct{ index, rank, size int }
	entries := make([]entry, len(all))
	for i, one := range all {
		rank, texts := rate(one)
		entries[i] = entry{i, rank, rowSize + measure(texts)}
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(a.rank, b.rank) })
	fits := make([]bool, len(all))
	for _, e := range entries {
		room -= e.size
		fits[e.index] = room >= 0
	}
	for i, one := range all {
		if fits[i] {
			chosen = append(chosen, one)
		}
	}
	return chosen
}

func chooseFields(all []Field) []Field {
	seen := map[string]int{}
	return choose(all, headerSize, func(f Field) (rank int, texts string) {
		name := strings.ToLower(f.Name)
		seen[name]++
		switch {
		case isMainField(name):
			rank = seen[name] - 1
		case slices.Contains(routeFields, name):
			rank = seen[name]
		default:
			rank = len(all) + len(f.Value) // the long ones are signatures and other filters' codes
		}
		return rank, f.Name + f.Value
	})
}

// chooseLinks takes one link of each host in turn, so that many links to one host hide no other.
func chooseLinks(all []Link) []Link {
	seen := map[string]int{}
	return choose(all, linksSize, func(l Link) (rank int, texts string) {
		seen[l.Host]++
		if l.Text == "" && seen[l.Host] > 1 {
			rank = len(all)
		}
		return rank + seen[l.Host], l.Text + l.Target + l.Host
	})
}

// chooseFiles takes one file of each type first, and then attachments before the files inside them.
func chooseFiles(all []foundFile) (files []File) {
	seen := map[string]int{}
	for _, f := range choose(all, filesSize, func(f foundFile) (rank int, texts string) {
		seen[f.Type]++
		if f.member && seen[f.Type] > 1 {
			rank = len(all)
		}
		return rank + seen[f.Type], f.Name + f.Type
	}) {
		files = append(files, f.File)
	}
	return files
}
