package abuse

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/VictoriaMetrics/metrics"
)

// A count is the sum of cells. Only the process that opened a cell adds to it, so a cell that arrives
// twice, or by way of another pod, is merged by taking the greater number.
//
// A recipient who must count once, however often and at whichever pods he is named, has a cell of his own.
// All pods give it the same origin and serial, so that it is merged like any other.

// A measure is what a cell counts. Pods exchange these numbers.
type measure uint8

const (
	sent     measure = iota // recipients who got a message, in the span of a rate
	answered                // recipients about whom a server was asked, in suspendSpan
	unknown                 // those of them who do not exist
	refused                 // messages with spam or malware, in suspendSpan
	owed                    // of a sender and a recipient: copies that the client will send again
	repaid                  // those of them that it has sent again
	measures
)

const (
	// cellsPerSpan is how many cells one process opens for a count in its span: 20. So what was
	// counted expires at most a twentieth of the span late, and never early.
	cellsPerSpan = 20
	// maxLoad bounds the table: 262,144 cells of 48 bytes. With accounts of the longest addresses
	// that is under 25 MiB.
	maxLoad = 1 << 18
	// accountLoad is what an account weighs without its cells: as much as 7 cells.
	accountLoad = 7
	// maxCells is the size of an account from which recipients get no cells of their own: 1,024. Each RCPT reads them all.
	maxCells = 1024
	// anyOrigin is the origin of a recipient's own cell.
	anyOrigin = 0
)

var evicted = metrics.NewCounter("sluice_outgoing_counts_evicted_total")

// A key identifies an account by hashes.
type key struct {
	tenant uint64
	sender [16]byte
}

// A cell has what one process has counted in a short time. Times are on the clock of counts.
type cell struct {
	origin, serial uint64 // identify it
	changed        uint64 // counts.version when n last grew; 0: it is another process's
	opened         time.Duration
	span           time.Duration
	n              uint32
	measure        measure
}

// closed returns when its process stops adding to c.
func (c *cell) closed() time.Duration { return c.opened + c.span/cellsPerSpan }

// An account has the cells of a sender, a tenant, or a sender and a recipient.
type account struct {
	cells []cell
	// suspect is set once this process has counted against the sender. Other pods send only hashes.
	suspect *suspect
}

// A ledger has the accounts of one tenant.
type ledger struct {
	accounts map[[16]byte]*account
	load     int
}

// counts is the table of all accounts. If it is full, the tenant that takes most room loses its
// smallest accounts: invented senders push out neither another tenant nor a busy sender.
type counts struct {
	origin  uint64
	began   time.Time
	version uint64 // grows with each count of this process
	ledgers map[uint64]*ledger
	load    int
	held    map[key]int           // recipients of open transactions; other pods do not know them
	cleared map[key]time.Duration // cells opened before this are not taken from other pods
}

func newCounts(origin uint64) counts {
	return counts{origin: origin, began: time.Now(), ledgers: map[uint64]*ledger{}, held: map[key]int{}}
}

func (t *counts) now() time.Duration { return time.Since(t.began) }

// find returns an account, or nil.
func (t *counts) find(k key) *account {
	if l := t.ledgers[k.tenant]; l != nil {
		return l.accounts[k.sender]
	}
	return nil
}

// sum returns what all pods have counted in the last span.
func (t *counts) sum(k key, m measure, span time.Duration) (n int) {
	a, now := t.find(k), t.now()
	if a == nil {
		return 0
	}
	for i := range a.cells {
		if c := &a.cells[i]; c.measure == m && now-c.closed() < min(span, c.span) {
			n += int(c.n)
		}
	}
	return n
}

// hold adds n, which may be negative, to the recipients that open transactions have for k.
func (t *counts) hold(k key, n int) {
	t.held[k] += n
	if t.held[k] == 0 {
		delete(t.held, k)
	}
}

// add counts n for the time of span.
func (t *counts) add(k key, m measure, n int, span time.Duration) {
	if n == 0 {
		return
	}
	now := t.now()
	t.version++
	if a := t.find(k); a != nil {
		for i := range slices.Backward(a.cells) {
			if c := &a.cells[i]; c.origin == t.origin && c.measure == m && c.span == span && now < c.closed() {
				c.n, c.changed = uint32(min(int64(c.n)+int64(n), math.MaxUint32)), t.version
				return
			}
		}
	}
	t.insert(k, cell{origin: t.origin, serial: t.version, changed: t.version, opened: now, span: span, n: uint32(n), measure: m})
}

// findOwn returns the cell that a recipient has for a measure, or nil. id is his hash.
func (t *counts) findOwn(k key, m measure, id uint64) *cell {
	if a := t.find(k); a != nil {
		for i := range a.cells {
			if c := &a.cells[i]; c.origin == anyOrigin && c.serial == id+uint64(m) {
				return c
			}
		}
	}
	return nil
}

// addOnce counts a recipient, or a set of them, for the time of span from now on, but not a second time.
func (t *counts) addOnce(k key, m measure, id uint64, span time.Duration) {
	t.version++
	if c := t.findOwn(k, m, id); c != nil {
		c.opened, c.changed = t.now(), t.version
	} else if a := t.find(k); a != nil && len(a.cells) >= maxCells {
		t.add(k, m, 1, span)
	} else {
		t.insert(k, cell{origin: anyOrigin, serial: id + uint64(m), changed: t.version, opened: t.now(), span: span, n: 1, measure: m})
	}
}

// merge takes a cell from another pod, and reports whether a count has grown.
func (t *counts) merge(k key, c cell) bool {
	if at, ok := t.cleared[k]; ok && c.opened < at || c.origin == t.origin {
		return false
	}
	if a := t.find(k); a != nil {
		for i := range a.cells {
			if old := &a.cells[i]; old.origin == c.origin && old.serial == c.serial {
				grows := c.n > old.n
				old.n = max(old.n, c.n)
				if c.origin == anyOrigin {
					old.opened = max(old.opened, c.opened)
				}
				return grows
			}
		}
	}
	t.insert(k, c)
	return true
}

func (t *counts) insert(k key, c cell) {
	if t.load >= maxLoad {
		t.makeRoom()
	}
	l := t.ledgers[k.tenant]
	if l == nil {
		l = &ledger{accounts: map[[16]byte]*account{}}
		t.ledgers[k.tenant] = l
	}
	a, load := l.accounts[k.sender], 1
	if a == nil {
		a, load = new(account), 1+accountLoad
		l.accounts[k.sender] = a
	}
	a.cells = append(a.cells, c)
	l.load, t.load = l.load+load, t.load+load
}

// drop removes some cells of an account, which must exist, and the account with its last cell.
func (t *counts) drop(k key, gone func(cell) bool) {
	l := t.ledgers[k.tenant]
	a := l.accounts[k.sender]
	freed := len(a.cells)
	a.cells = slices.DeleteFunc(a.cells, gone)
	freed -= len(a.cells)
	if len(a.cells) == 0 {
		freed += accountLoad
		delete(l.accounts, k.sender)
	}
	l.load, t.load = l.load-freed, t.load-freed
	if len(l.accounts) == 0 {
		delete(t.ledgers, k.tenant)
	}
}

// clear forgets what was counted for k before a moment.
func (t *counts) clear(k key, before time.Duration) {
	if t.find(k) != nil {
		t.drop(k, func(c cell) bool { return c.opened < before })
	}
}

// all yields each account. It may be dropped meanwhile.
func (t *counts) all(yield func(key, *account) bool) {
	for tenant, l := range t.ledgers {
		for sender, a := range l.accounts {
			if !yield(key{tenant, sender}, a) {
				return
			}
		}
	}
}

// expire removes the cells that count no more.
func (t *counts) expire() {
	now := t.now()
	for k := range t.all {
		t.drop(k, func(c cell) bool { return now-c.closed() >= c.span })
	}
}

// makeRoom frees an eighth of the table, so that it is needed seldom.
func (t *counts) makeRoom() {
	t.expire()
	for t.load > maxLoad-maxLoad/8 {
		largest := slices.MaxFunc(slices.Collect(maps.Keys(t.ledgers)), func(a, b uint64) int {
			return cmp.Compare(t.ledgers[a].load, t.ledgers[b].load)
		})
		t.shrink(largest)
	}
}

// shrink removes the quarter of a tenant's accounts that have counted least.
func (t *counts) shrink(tenant uint64) {
	type weighed struct {
		sender [16]byte
		weight int64
	}
	l := t.ledgers[tenant]
	all := make([]weighed, 0, len(l.accounts))
	for sender, a := range l.accounts {
		one := weighed{sender: sender}
		for _, c := range a.cells {
			one.weight += int64(c.n)
		}
		all = append(all, one)
	}
	slices.SortFunc(all, func(a, b weighed) int { return cmp.Compare(a.weight, b.weight) })
	for _, one := range all[:(len(all)+3)/4] {
		t.drop(key{tenant, one.sender}, func(cell) bool { return true })
		evicted.Inc()
	}
	kept := make(map[[16]byte]*account, len(l.accounts)) // a map never gives its memory back
	maps.Copy(kept, l.accounts)
	l.accounts = kept
}
