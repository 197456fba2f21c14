package policy

import (
	"slices"
	"sync"
	"sync/atomic"
)

// The lists of all routes and of all tenants are made when somebody asks for them. So WithTenants copies neither for one
// more tenant, and a Snapshot that is only tried costs nothing here.

// A routeList is another list with some routes after it. A nil list is empty.
type routeList struct {
	once   sync.Once
	routes []*Route      // until once has run, without added
	used   *atomic.Int64 // the length of the longest list in the array of routes
	added  []*Route
}

func newRouteList(routes []*Route) *routeList {
	l := &routeList{routes: routes, used: new(atomic.Int64)}
	l.used.Store(int64(len(routes)))
	return l
}

// all returns the routes. The first list that continues another does so in the same array.
func (l *routeList) all() []*Route {
	if l == nil {
		return nil
	}
	l.once.Do(func() {
		if n, more := int64(len(l.routes)), int64(len(l.added)); !l.used.CompareAndSwap(n, n+more) {
			l.routes, l.used = slices.Clip(l.routes), new(atomic.Int64)
			l.used.Store(n + more)
		}
		l.routes, l.added = append(l.routes, l.added...), nil
	})
	return slices.Clip(l.routes)
}

// splice returns l with successors in the place of some routes, without those whose successor is nil, and with added at
// the end. Without a change it returns l itself.
func (l *routeList) splice(successors map[*Route]*Route, added []*Route) *routeList {
	routes := l.all()
	switch {
	case len(successors)+len(added) == 0:
		return l
	case len(successors) == 0:
		return &routeList{routes: l.routes, used: l.used, added: added}
	}
	all := make([]*Route, 0, len(routes)+len(added))
	for _, rt := range routes {
		if next, replaced := successors[rt]; !replaced {
			all = append(all, rt)
		} else if next != nil {
			all = append(all, next)
		}
	}
	return newRouteList(append(all, added...))
}

// A nameList is sorted names, and those that have come or gone since. A nil list is empty.
type nameList struct {
	count   int
	sorted  []string
	toggled *toggle
	made    atomic.Pointer[[]string] // the result of all
}

// A toggle is a name that has come or gone.
type toggle struct {
	name    string
	earlier *toggle
	number  int // from 1
}

func (l *nameList) len() int {
	if l == nil {
		return 0
	}
	return l.count
}

// all returns the names, sorted.
func (l *nameList) all() []string {
	switch {
	case l == nil:
		return nil
	case l.toggled == nil:
		return l.sorted
	}
	if made := l.made.Load(); made != nil {
		return *made
	}
	var toggled []string
	for t := l.toggled; t != nil; t = t.earlier {
		toggled = append(toggled, t.name)
	}
	slices.Sort(toggled)
	all, rest := make([]string, 0, l.count), l.sorted
	for _, name := range toggled {
		i, goes := slices.BinarySearch(rest, name)
		all, rest = append(all, rest[:i]...), rest[i:]
		switch last := len(all) - 1; {
		case goes:
			rest = rest[1:]
		case last >= 0 && all[last] == name:
			all = all[:last]
		default:
			all = append(all, name)
		}
	}
	all = append(all, rest...)
	l.made.Store(&all)
	return all
}

// toggle returns l with a name that comes, or without one that goes.
func (l *nameList) toggle(name string, comes bool) *nameList {
	next := &nameList{count: l.count - 1, sorted: l.sorted, toggled: &toggle{name, nil, 1}}
	if comes {
		next.count = l.count + 1
	}
	switch {
	case l.toggled == nil:
	case l.made.Load() != nil, l.toggled.number > len(l.sorted)/8: // so a name is copied 8 times for each toggle
		next.sorted = l.all()
	default:
		next.toggled = &toggle{name, l.toggled, l.toggled.number + 1}
	}
	return next
}
