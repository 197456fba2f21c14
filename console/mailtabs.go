package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/tracking"
)

// A tab is a link that shows only the mail with one ending.
type tab struct {
	Ending tracking.Ending // "" for all
	Path   string
	N      int
	Here   bool
}

// pathWith returns a path with fields, and with pairs of names and values that replace those. An empty value removes its field.
func pathWith(path string, own url.Values, pairs ...string) string {
	fields := url.Values{}
	maps.Copy(fields, own)
	for pair := range slices.Chunk(pairs, 2) {
		fields.Set(pair[0], pair[1])
	}
	maps.DeleteFunc(fields, func(name string, _ []string) bool { return fields.Get(name) == "" })
	return strings.TrimSuffix(path+"?"+fields.Encode(), "?")
}

// listTabs returns a tab for all mail and one for each ending, with the number of messages.
func listTabs(counts map[tracking.Ending]int, here string, pathOf func(ending string) string) []tab {
	all := []tab{{Path: pathOf(""), Here: here == ""}}
	for _, e := range tracking.Endings {
		all = append(all, tab{e, pathOf(string(e)), counts[e], slices.Contains(strings.Split(here, ","), string(e))})
		all[0].N += counts[e]
	}
	return all
}

func (p *mailPage) Tabs() []tab {
	return listTabs(p.counted.Counts, p.Verdict, func(verdict string) string {
		if p.Query.Get("q") != "" { // without one, a bounce finds only refused mail
			verdict = cmp.Or(verdict, "all")
		}
		return pathWith("/mail", p.Query, "verdict", verdict, "would", "", "next", "")
	})
}

// IsCounted reports whether the tabs' numbers can be shown: the list must not contradict them.
func (p *mailPage) IsCounted() bool { return p.Tabs()[0].N >= len(p.Mail) }

// TabNumber returns the number of a tab. It ends with "+" if there may be more such mail.
func (v *mailView) TabNumber(p *mailPage, t tab) string {
	if p.counted.Uncounted {
		return v.Count(t.N) + "+"
	}
	return v.Count(t.N)
}

// Older returns the URL of the next page.
func (p *mailPage) Older() string { return pathWith("/mail", p.Query, "next", p.Next) }

// CountedSince returns how far back the tabs have counted, or zero if there was no need to stop.
func (p *mailPage) CountedSince() time.Time { return p.counted.CountedSince }

func formatBound(score *float64) string {
	if score == nil {
		return ""
	}
	return strconv.FormatFloat(*score, 'f', -1, 64)
}
