package settings

import (
	"slices"
	"strings"
	"testing"
)

// parseDeed reads its holders, the earliest first, and the words "left" and "unbound".
func parseDeed(text string) *deed {
	d := &deed{Left: strings.Contains(text, "left"), Bound: !strings.Contains(text, "unbound")}
	for word := range strings.FieldsSeq(text) {
		if word != "left" && word != "unbound" {
			d.Eras = append(d.Eras, era{Holder: word})
		}
	}
	return d
}

func TestIdentify(t *testing.T) {
	for _, c := range []struct {
		what, name string // name: its deed; empty: it has none
		domain     string // the deed of its domain; "new": it has none; empty: there is no domain
		more       evidence
		want       identity
	}{
		{"the first file", "", "new", evidence{isFirst: true}, firstHolder},
		{"it keeps a domain", "a", "a", evidence{}, sameHolder},
		{"it has no domain in the file", "a", "", evidence{}, sameHolder},
		{"it gets its first domain", "a unbound", "new", evidence{isHolderNamed: true}, sameHolder},
		{"the API has it", "a", "new", evidence{isProvided: true}, sameHolder},
		{"it takes over one that leaves, and keeps its own", "a", "a", evidence{predecessor: "b"}, sameHolder},
		{"a name that nobody had", "", "new", evidence{}, unusedName},
		{"the same, with a domain of one that stays", "", "b", evidence{}, unusedName},
		{"the same, with all domains of one that leaves", "", "b", evidence{predecessor: "b"}, renamedHolder},
		{"a name that was used, with these", "a left", "b", evidence{predecessor: "b"}, renamedHolder},
		{"renamed back", "a left", "a", evidence{predecessor: "a"}, renamedHolder},
		{"back with its domain", "a left", "a left", evidence{}, lastHolder},
		{"back, and its domain was another's, who leaves", "a left", "a b", evidence{predecessor: "b"}, lastHolder},
		{"back, and it never had a domain", "a left unbound", "new", evidence{}, lastHolder},
		{"the same, but it has another name by now", "a left unbound", "new", evidence{isHolderNamed: true}, newCustomer},
		{"back with other domains", "a left", "new", evidence{}, newCustomer},
		{"back without a domain", "a left", "", evidence{}, newCustomer},
		{"all its domains are exchanged", "a", "new", evidence{}, newCustomer},
		{"that is undone", "a b", "a left", evidence{}, earlierHolder},
		{"the earlier holder is here under another name", "a b", "a", evidence{elsewhere: []string{"a"}}, newCustomer},
		{"both holders have had its domain", "a b left", "a b left", evidence{}, lastHolder},
	} {
		e := c.more
		e.deed, e.isKnown, e.hasDomains, e.hasPredecessor = parseDeed(c.name), c.name != "", c.domain != "", e.predecessor != ""
		if !e.isKnown {
			e.deed = parseDeed("a unbound")
		}
		if !slices.Contains([]string{"", "new"}, c.domain) {
			e.domains = []*deed{parseDeed(c.domain)}
		}
		if got := identify(e); got != c.want {
			t.Errorf("%s: identity %d, want %d", c.what, got, c.want)
		}
	}
}
