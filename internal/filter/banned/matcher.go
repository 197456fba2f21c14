package banned

import (
	"sluice/internal/filter/leak"
	"sluice/internal/parse/banlist"
)

// A matcher finds the entries of one list. Matchers are kept by the sum of their list, so a change builds only the
// list that it is in.
type matcher struct {
	words *leak.WordList // nil: the list has links
	hosts map[string]int // the index of each entry
}

const (
	// keptOctets is the memory for the matchers that stay ready for use: 60 MB, as for a million links.
	keptOctets = 60_000_000
	// linkOctets is what a link takes in a map, without its text.
	linkOctets = 60
)

// buildMatcher returns the matcher of a list, and its size in octets.
func buildMatcher(l *banlist.List) (*matcher, int) {
	if l.Kind == banlist.Word {
		words := leak.NewWordList(l.Entries)
		return &matcher{words: words}, words.CountOctets()
	}
	hosts := make(map[string]int, len(l.Entries))
	for i, host := range l.Entries {
		hosts[host] = i
	}
	return &matcher{hosts: hosts}, linkOctets * len(hosts)
}
