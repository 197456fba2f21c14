package settings

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"sluice/console/internal/reports"
	"sluice/console/internal/web"
	"sluice/policy/mailaddr"
)

// partSize is how many entries of each list a page shows: 50, as a phone has up to five lists below each other.
const partSize = 50

// A listPart is what a page shows of one list.
type listPart[T any] struct {
	Key         string // the id of the list's element
	Rows        []T
	Size        int    // of the whole list
	First, More string // the URLs of the first part and of the next; "": this is the first, or the last
}

// readNext returns the list in which a request has gone on, and how many of its entries come before. The field counts
// entries, as the file's have no time, and the one at which a page begins may be removed.
func readNext(q *web.Call) (key string, from int, ok bool) {
	key, number, _ := strings.Cut(q.URL.Query().Get("next"), "-")
	from, err := strconv.Atoi(number)
	return key, max(from, 0), err == nil || key+number == ""
}

// newEntrySearch returns a function that reports whether an entry has what somebody has typed, or is a part of that, as
// a domain is of a pasted address or link.
func newEntrySearch(typed string) func(entry string) bool {
	has, whole := mailaddr.NewSearch(typed), strings.ToLower(typed)
	return func(entry string) bool {
		entry = strings.ToLower(entry)
		return has(entry) || strings.Contains(whole, entry)
	}
}

// cutPart returns the part of a list that the request's search and page select. What it has just added comes first, even
// if they leave it out.
func cutPart[T any](v *view, key string, all []T, text func(T) string) listPart[T] {
	part, found := listPart[T]{Key: key, Size: len(all)}, all
	if search := v.Call.Search(); search != "" {
		matches := newEntrySearch(search)
		found = slices.DeleteFunc(slices.Clone(all), func(row T) bool { return !matches(text(row)) })
	}
	paged, from, _ := readNext(v.Call)
	if paged != key {
		from = 0
	}
	from = min(from, max(len(found)-1, 0)/partSize*partSize) // the last page may just have lost its only entry
	to := min(from+partSize, len(found))
	if from > 0 {
		part.First = v.Older("") + "#" + key
	}
	if to < len(found) {
		part.More = v.Older(key+"-"+strconv.Itoa(to)) + "#" + key
	}
	added := map[string]bool{}
	for _, c := range v.Call.Saved {
		if c.Value != "" {
			added[cmp.Or(change{Kind: c.Kind, Name: c.Name}.Entry(), c.Name)] = true
		}
	}
	for _, row := range found[from:to] {
		delete(added, text(row))
	}
	part.Rows = slices.DeleteFunc(slices.Clone(all[:min(len(all), maxTakenShown)]), func(row T) bool { return !added[text(row)] })
	part.Rows = append(part.Rows, found[from:to]...)
	return part
}

// PartOf and PartOfReported are cutPart for templates.
func (v *view) PartOf(key string, all []entry) listPart[entry] {
	return cutPart(v, key, all, func(e entry) string { return e.Entry })
}

func (v *view) PartOfReported(all []reports.Row) listPart[reports.Row] {
	return cutPart(v, "reported", all, func(r reports.Row) string { return r.Sender })
}

// IsLong reports whether a list of the page has several parts.
func (p *listPage) IsLong() bool {
	isLong := func(b bannedBox) bool { return len(b.All) > partSize }
	return max(len(p.Allow), len(p.Block), len(p.Reported)) > partSize || p.Banned != nil && slices.ContainsFunc(p.Banned.Boxes[:], isLong)
}
