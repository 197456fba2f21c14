package tenants

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"sluice/config/tenant/mxwatch"
	"sluice/policy"
)

const byName, byTrouble = "name", "trouble"

// weights has the other values of the field sort. The heaviest tenant is first, and equal ones are in the order of names.
var weights = map[string]func(c *Pages, name string, counts *recentCounts) float64{
	byTrouble: func(c *Pages, name string, _ *recentCounts) float64 {
		weight := 0
		for _, p := range c.backend.ProblemsOf(name) {
			weight = max(weight, 1+p.Severity.Rank())
		}
		weight = max(weight, min(c.backend.CountWaiting(name), 1))
		if weight > 0 {
			return float64(weight)
		}
		if mx := c.stateOfMX(c.setup.Tenant(name).Domains); mx == mxwatch.No || mx == mxwatch.Partly || c.backend.LastHour().Tenants[name].IsMostRefused() {
			return 0.5
		}
		return 0
	},
	"domains": func(c *Pages, name string, _ *recentCounts) float64 {
		return float64(len(c.setup.Tenant(name).Domains))
	},
	"mailboxes": func(c *Pages, name string, _ *recentCounts) float64 { return float64(c.setup.CountMailboxes(name)) },
	"mail": func(_ *Pages, name string, counts *recentCounts) float64 {
		all, _ := counts.of(name)
		return float64(all)
	},
	"stopped": func(_ *Pages, name string, counts *recentCounts) float64 {
		all, stopped := counts.of(name)
		return float64(stopped) / float64(max(all, 1))
	},
	"waiting": func(c *Pages, name string, _ *recentCounts) float64 { return float64(c.backend.CountWaiting(name)) },
	"refused": func(c *Pages, name string, _ *recentCounts) float64 {
		return float64(c.backend.LastHour().Tenants[name].Refused)
	},
	"server": func(c *Pages, name string, _ *recentCounts) float64 {
		return float64(rankServer(c.backend.ProblemsOf(name)))
	},
	"mx": func(c *Pages, name string, _ *recentCounts) float64 {
		return float64(slices.Index([]mxwatch.State{mxwatch.Yes, mxwatch.Unknown, mxwatch.Partly, mxwatch.No}, c.stateOfMX(c.setup.Tenant(name).Domains)))
	},
}

// A selection is the tenants that a search finds: those that match its text, and the one whose domain or address the
// text is.
type selection struct {
	named  []string // sorted
	holder string   // "": none, or it is among the named
}

func (c *Pages) selectTenants(query listQuery) (s selection) {
	if names := c.backend.TenantNames(); query.byPrefix || query.text == "" {
		first, _ := slices.BinarySearch(names, query.text)
		names = names[first:]
		s.named = names[:sort.Search(len(names), func(i int) bool { return !strings.HasPrefix(names[i], query.text) })]
	} else {
		s.named = c.backend.FindTenants(strings.ToLower(query.text), len(names))
	}
	if domain, err := policy.NormalDomain(policy.DomainOf(query.text)); err == nil {
		name, _ := c.backend.TenantOf(domain)
		if _, has := slices.BinarySearch(s.named, name); !has {
			s.holder = name
		}
	}
	if name, isNarrowed := strings.CutPrefix(query.scope, policy.TenantOwner); isNarrowed {
		return s.keepOnly(name)
	}
	return s
}

// keepOnly returns s without all other tenants. The one that is left is the holder, as that is part of an orderKey.
func (s selection) keepOnly(name string) selection {
	if name != s.holder && !slices.Contains(s.named, name) {
		return selection{}
	}
	return selection{holder: name}
}

func (s selection) size() int { return len(s.named) + min(len(s.holder), 1) }

// sorted returns the names by falling weight.
func (s selection) sorted(weigh func(name string) float64, reverse bool) []string {
	type weighed struct {
		name   string
		weight float64
		place  int
	}
	all := make([]weighed, 0, s.size())
	for i, name := range append([]string{s.holder}, s.named...) {
		if name != "" {
			all = append(all, weighed{name, weigh(name), i})
		}
	}
	slices.SortFunc(all, func(a, b weighed) int { return cmp.Or(cmp.Compare(b.weight, a.weight), a.place-b.place) })
	names := make([]string, len(all))
	for i, one := range all {
		names[i] = one.name
	}
	if reverse {
		slices.Reverse(names)
	}
	return names
}

// maxOrders is how many sorted selections are kept: 16.
const maxOrders = 16

// orders keeps sorted selections for ListLife, so that a request takes time only for its own rows.
type orders struct {
	mu   sync.Mutex // guards kept, and is held while one is made, so that many requests make it once
	kept map[orderKey]order
}

// An orderKey changes when a tenant comes or goes, as backend.Health then has another slice of names.
type orderKey struct {
	first   *string
	size    int
	text    string
	holder  string
	sort    string
	reverse bool
}

type order struct {
	names []string
	made  time.Time
	from  *recentCounts
}

// sortTenants returns the names of a selection in the order that a query asks for. They must not be changed.
func (c *Pages) sortTenants(s selection, query listQuery, counts *recentCounts) []string {
	key, now := orderKey{size: len(s.named), text: query.text, holder: s.holder, sort: query.sort, reverse: query.reverse}, c.setup.Now()
	if all := c.backend.TenantNames(); len(all) > 0 {
		key.first = &all[0]
	}
	c.orders.mu.Lock()
	defer c.orders.mu.Unlock()
	if o, has := c.orders.kept[key]; has && o.from == counts && now.Sub(o.made).Abs() < ListLife {
		return o.names
	}
	if c.orders.kept == nil || len(c.orders.kept) >= maxOrders {
		c.orders.kept = map[orderKey]order{}
	}
	names := s.sorted(func(name string) float64 {
		if query.sort == byName {
			return 0
		}
		return weights[query.sort](c, name, counts)
	}, query.reverse)
	c.orders.kept[key] = order{names, now, counts}
	return names
}
