package origin

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/cluster/store/sealed"
)

// mostRecalled is the number of answers of the stores that a Finder remembers: 10,000, in some 6 MiB.
const mostRecalled = 10_000

// A Finder finds the origins of the rows of a list together. An open list asks every few seconds, so it remembers what the
// stores have answered, and each look gets further than the last.
type Finder struct {
	memory   *Memory
	recalled *lru.Cache[string, Origin] // by id; without a sketch: no store has one
}

// NewFinder returns a Finder for what m can find.
func NewFinder(m *Memory) *Finder {
	recalled, _ := lru.New[string, Origin](mostRecalled) // the size is positive
	return &Finder{m, recalled}
}

// FindMany returns, by id, the origins with a sketch that it finds before ctx ends. It asks the other pods once, and sends
// the stores at most so many requests, for the first ids first. Find may know more.
func (f *Finder) FindMany(ctx context.Context, ids []string, requests int) map[string]Origin {
	found, lacking := map[string]Origin{}, slices.Clone(ids)
	take := func(origins ...Origin) {
		for _, o := range origins {
			found[o.ID] = o
		}
		lacking = slices.DeleteFunc(lacking, func(id string) bool { return found[id].Sketch != nil })
	}
	take(f.memory.listSketched(ids)...)
	if len(lacking) > 0 {
		take(f.memory.askForMany(ctx, lacking)...)
	}
	if len(lacking) == 0 || f.memory.archive == nil {
		return found
	}
	var unread []string
	for _, id := range lacking {
		if o, ok := f.recalled.Get(id); !ok {
			unread = append(unread, id)
		} else if o.Sketch != nil {
			found[id] = o
		}
	}
	for _, o := range f.memory.archive.findMany(ctx, unread, requests) {
		f.recalled.Add(o.ID, o)
		if o.Sketch != nil {
			found[o.ID] = o
		}
	}
	return found
}

// listSketched returns the origins of those of some messages of which this pod has a sketch.
func (m *Memory) listSketched(ids []string) (found []Origin) {
	for _, id := range ids {
		if o, _ := m.get(id); len(o.Sketch) > 0 {
			found = append(found, o)
		}
	}
	return found
}

// A minuteSought has messages that one minute's objects may have.
type minuteSought struct {
	ids     []string
	objects []string
}

// findMany returns the origins that so many requests find. One with nothing but its ID is in no object of its minute.
func (a *Archive) findMany(ctx context.Context, ids []string, requests int) (found []Origin) {
	minutes := a.planReading(ctx, ids, requests)
	var names []string
	wanted := map[string]bool{}
	for _, m := range minutes {
		names = append(names, m.objects...)
		for _, id := range m.ids {
			wanted[id] = true
		}
	}
	var mu sync.Mutex // guards found, wanted and read
	read := map[string]bool{}
	_, _ = a.Objects.Fetch(ctx, names, func(i int, content []byte) error { // what is not read stays unknown
		var all []Origin
		err := json.Unmarshal(content, &all)
		mu.Lock()
		defer mu.Unlock()
		for _, o := range all {
			if wanted[o.ID] && len(o.Sketch) > 0 {
				found, wanted[o.ID] = append(found, o), false
			}
		}
		read[names[i]] = err == nil
		return err
	})
	for _, m := range minutes {
		isRead := !slices.ContainsFunc(m.objects, func(name string) bool { return !read[name] })
		for _, id := range m.ids {
			if wanted[id] && isRead {
				found = append(found, Origin{ID: id})
			}
		}
	}
	return found
}

// planReading returns the minutes of ids that have objects, as far as listing and reading them takes at most so many
// requests. A quarter of those is for listings.
func (a *Archive) planReading(ctx context.Context, ids []string, requests int) (plan []minuteSought) {
	var minutes, hours []string
	byMinute := map[string][]string{}
	for _, id := range ids {
		if minute := a.locate(id); minute != "" {
			if byMinute[minute] == nil {
				minutes = append(minutes, minute)
			}
			byMinute[minute] = append(byMinute[minute], id)
		}
	}
	for _, minute := range minutes {
		if hour := hourOf(minute); len(hours) < requests/4 && !slices.Contains(hours, hour) {
			hours = append(hours, hour)
		}
	}
	listed := make([][]string, len(hours))
	_ = sealed.Each(ctx, hours, func(ctx context.Context, i int) error { // likewise
		names, err := a.listHour(ctx, hours[i])
		if err == nil {
			listed[i] = names
		}
		return err
	})
	left := requests - len(hours)
	for _, minute := range minutes {
		at := slices.Index(hours, hourOf(minute))
		if at < 0 {
			continue
		}
		objects := slices.DeleteFunc(slices.Clone(listed[at]), func(name string) bool { return !strings.HasPrefix(name, minute) })
		if n := len(objects); n > 0 && n <= left {
			plan, left = append(plan, minuteSought{byMinute[minute], objects}), left-n
		}
	}
	return plan
}
