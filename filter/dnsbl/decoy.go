package dnsbl

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
)

// A list that is given up, or whose domain has a new owner, may begin to list everybody. Our cache
// and the name server's still say for a while that it does not list 127.0.0.1. So a new entry
// counts only after the list has denied a decoy: a name that no list has, and no cache. The decoy must
// be newer than the entry. Entries that come while one is under way share the next.

const (
	// mostEntries is the size of an entrySet: 4,096, about 400 KiB. Then all are forgotten, which costs one
	// query for each that comes again.
	mostEntries = 4096
	// confirmedSpan is how long an entry needs no further decoy: a day.
	confirmedSpan = 24 * time.Hour
	// refutedSpan is how long an entry does not count that came while its list listed everybody: an hour.
	// Caches still have it when the list works again.
	refutedSpan = time.Hour
)

// An entrySet holds entries of a list, each until some time.
type entrySet struct {
	mu    sync.Mutex // guards until
	until map[entry]time.Time
}

// An entry is a name in a list, with the list's answer.
type entry struct{ name, code string }

func (s *entrySet) has(e entry, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return now.Before(s.until[e])
}

func (s *entrySet) add(e entry, until time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.until == nil || len(s.until) >= mostEntries {
		s.until = map[entry]time.Time{}
	}
	s.until[e] = until
}

// A decoy is the latest name with which a list was tested.
type decoy struct {
	mu       sync.Mutex // guards the rest
	name     string
	underWay bool
}

func (d *decoy) read() (name string, underWay bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.name, d.underWay
}

// replace returns a name that was made after the name before: another caller's, or a new one.
func (d *decoy) replace(before string, makeName func() string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.name == before {
		d.name, d.underWay = makeName(), true
	}
	return d.name
}

// settle notes that the query for a name has ended.
func (d *decoy) settle(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.underWay = d.underWay && d.name != name
}

// makeDecoy returns a new name in the form of the list's real queries. Addresses are in
// 127.128.0.0/9, away from the test entries of lists, which are at the beginning of 127.0.0.0/8.
func (l *list) makeDecoy() string {
	if l.asks(IP) {
		return fmt.Sprintf("%d.%d.%d.127", 1+rand.N(254), rand.N(256), 128+rand.N(127))
	}
	return hashes[l.Hash](fmt.Sprintf("n%x.invalid", rand.Uint64()))
}

// confirmEntry returns what the list says about a decoy that is newer than e.
func (m *Module) confirmEntry(ctx context.Context, l *list, e entry) result {
	if l.confirmed.has(e, m.now()) {
		return isClean
	}
	before, underWay := l.decoy.read()
	if underWay {
		m.askControl(ctx, l, before)
	}
	name := l.decoy.replace(before, l.makeDecoy)
	defer l.decoy.settle(name)
	r := m.askControl(ctx, l, name) // the resolver asks once for all
	if r == isClean {
		l.confirmed.add(e, m.now().Add(confirmedSpan))
	}
	return r
}
