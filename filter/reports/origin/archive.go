package origin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
	"sluice/internal/pace"
	"sluice/mail/sessionid"
)

const (
	// An object has a JSON array with origins of the sessions that began in one minute. A message's id tells that
	// minute, so it is found without an index. The name is the prefix, the minute in UTC, and a random number.
	prefix     = "origins/1/"
	minuteForm = "20060102/15/04-"

	// flushEvery is how soon a quiet pod stores a message: 5 s, like the history. Objects are never merged, so after
	// flushBurst of them a busy pod writes only once a minute.
	flushEvery = 5 * time.Second
	flushBurst = 30

	// findWait is how long a report waits for the stores: 5 s. A page waits for listWait.
	findWait = 5 * time.Second
	listWait = time.Second
	// namesLife is how long the names of objects serve further pages: 1 minute.
	namesLife = time.Minute
	// clockSlack is how far another pod's clock may be ahead: 15 minutes, as for S3.
	clockSlack = 15 * time.Minute
)

// LongestKeep bounds Archive.Keep: 90 days. The minute in an id repeats after twice that.
const LongestKeep = 90 * 24 * time.Hour

// An Archive has origins in stores. All exported fields are required.
type Archive struct {
	Objects sealed.Objects
	Keep    time.Duration            // 0: nothing is stored, and Expire deletes all
	Conceal func(name string) string // returns a name as it may be stored

	mu    sync.Mutex          // guards the rest
	names map[string][]string // of the objects of an hour, by its prefix
	since time.Time           // when names was empty
}

// TimeOf returns the minute in which the session of a message began, if that was within LongestKeep.
func TimeOf(id string) (time.Time, bool) {
	if session, ok := sessionid.Parse(id); ok {
		for minute := range sessionid.Times(session, time.Now().Add(-LongestKeep), time.Now().Add(clockSlack)) {
			return minute, true
		}
	}
	return time.Time{}, false
}

// locate returns the prefix of the objects that can have a message, or "" if it is too old.
func (a *Archive) locate(id string) string {
	if minute, ok := TimeOf(id); ok && time.Since(minute) < a.Keep+time.Minute {
		return prefixOf(minute)
	}
	return ""
}

func prefixOf(minute time.Time) string { return prefix + minute.UTC().Format(minuteForm) }

// hourOf returns the prefix of the hour in which the prefix of a minute is.
func hourOf(minute string) string { return minute[:strings.LastIndexByte(minute, '/')+1] }

// queue leaves origins to the next Flush. Call it with mu held.
func (m *Memory) queue(ids ...string) {
	m.unstored = append(m.unstored, ids...)
	m.unstored = m.unstored[max(0, len(m.unstored)-mostSketches):]
}

// Run stores new origins until ctx ends, if any are kept. Call Flush afterwards.
func (m *Memory) Run(ctx context.Context) {
	for credit := flushBurst * time.Minute; m.archive != nil && pace.Sleep(ctx, flushEvery); {
		m.mu.Lock()
		isDue := len(m.unstored) > 0
		m.mu.Unlock()
		credit = min(credit+flushEvery, flushBurst*time.Minute)
		if isDue && credit >= time.Minute {
			credit -= time.Minute
			_ = m.Flush(ctx) // the next one tries again; stores report their own failures
		}
	}
}

// Flush stores the origins that no store has yet, 20,000 at most. After an error, the next call tries again.
func (m *Memory) Flush(ctx context.Context) error {
	m.mu.Lock()
	ids := m.unstored
	m.unstored = nil
	m.mu.Unlock()
	a, byMinute := m.archive, map[string][]Origin{}
	for _, id := range ids {
		o, ok := m.get(id)
		if minute := a.locate(id); ok && minute != "" {
			o.Name, o.Other, o.Author = a.Conceal(o.Name), a.Conceal(o.Other), a.Conceal(o.Author)
			byMinute[minute] = append(byMinute[minute], o)
		}
	}
	for minute, all := range byMinute {
		content, _ := json.Marshal(all) // plain values
		if err := a.Objects.Put(ctx, fmt.Sprintf("%s%08x", minute, rand.Uint32()), content, 1); err != nil {
			ids = slices.DeleteFunc(ids, func(id string) bool { return byMinute[a.locate(id)] == nil })
			m.mu.Lock()
			defer m.mu.Unlock()
			ids, m.unstored = m.unstored, ids
			m.queue(ids...)
			return err
		}
		delete(byMinute, minute)
	}
	return nil
}

func (a *Archive) find(ctx context.Context, id string) (Origin, error) {
	minute := a.locate(id)
	if minute == "" {
		return Origin{}, ErrForgotten
	}
	ctx, cancel := context.WithTimeout(ctx, findWait)
	defer cancel()
	var found atomic.Pointer[Origin]
	listing, stop := context.WithTimeout(ctx, findWait/2) // a store that hangs must leave time for the others
	defer stop()
	names, unlisted := a.Objects.List(listing, minute, "")
	_, unread := a.Objects.Fetch(ctx, names, func(_ int, content []byte) error {
		if !bytes.Contains(content, []byte(id)) {
			return nil
		}
		var all []Origin
		err := json.Unmarshal(content, &all)
		if at := slices.IndexFunc(all, func(o Origin) bool { return o.ID == id }); at >= 0 {
			found.Store(&all[at])
		}
		return err
	})
	switch o := found.Load(); {
	case o != nil:
		return *o, nil
	case unlisted != nil, unread != nil && !errors.Is(unread, store.ErrNone):
		return Origin{}, ErrSilent
	}
	return Origin{}, ErrForgotten
}

// listLacking returns those of ids for whose minute there is certainly no object.
func (a *Archive) listLacking(ctx context.Context, ids []string) (lacking []string) {
	byHour := map[string][]string{}
	for _, id := range ids {
		hour := hourOf(a.locate(id))
		byHour[hour] = append(byHour[hour], id)
	}
	lacking = byHour[""]
	delete(byHour, "")
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(listWait))
	defer cancel()
	hours := slices.Collect(maps.Keys(byHour))
	found := make([][]string, len(hours))
	_ = sealed.Each(ctx, hours, func(ctx context.Context, i int) error { // a store that fails may have them
		names, err := a.listHour(ctx, hours[i])
		found[i] = slices.DeleteFunc(byHour[hours[i]], func(id string) bool {
			minute := a.locate(id)
			return err != nil || slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, minute) })
		})
		return err
	})
	return append(lacking, slices.Concat(found...)...)
}

// listHour returns the names of an hour's objects. An open list of mail asks every few seconds, so it remembers them.
func (a *Archive) listHour(ctx context.Context, hour string) (names []string, err error) {
	a.mu.Lock()
	if time.Since(a.since) > namesLife {
		a.names, a.since = map[string][]string{}, time.Now()
	}
	names, known := a.names[hour]
	a.mu.Unlock()
	if known {
		return names, nil
	}
	// The present hour still gets objects, such as those of a pod that has just stopped.
	if names, err = a.Objects.List(ctx, hour, ""); err == nil && !strings.HasPrefix(prefixOf(time.Now()), hour) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.names[hour] = names
	}
	return names, err
}

// Expire deletes the objects that are older than Keep at this time.
func (a *Archive) Expire(ctx context.Context, now time.Time) error {
	names, unlisted := a.Objects.List(ctx, prefix, "")
	old, _ := slices.BinarySearch(names, prefixOf(now.Add(-a.Keep)))
	return errors.Join(unlisted, a.Objects.Delete(ctx, names[:old]...))
}
