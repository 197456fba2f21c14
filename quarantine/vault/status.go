package vault

import (
	"fmt"
	"io"
	"maps"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"
)

const (
	// maxDamaged is how many damaged objects a pod remembers: 1,000. damageMemory is for how long, unless it meets
	// them again: 2 days.
	maxDamaged, damageMemory = 1000, 2 * oneDay
	// logEvery is the least time between two warnings of one kind: 1 minute.
	logEvery = time.Minute
)

// Status is what an operator should know. It comes from memory.
type Status struct {
	// KeyMissing and NeverExpire count entries, as Run last saw them in the stores.
	KeyMissing, NeverExpire int
	// Damaged counts objects of which this pod has met a damaged copy, and that care has not repaired.
	Damaged int
	// FailedWrites counts this pod's writes that some store has missed since the last complete care.
	FailedWrites int
	// Uncopied counts messages that this pod has delivered without a copy, Refused those that it could not hold
	// or spool. Each count begins anew after a day without such a failure.
	Uncopied, Refused         int
	LastUncopied, LastRefused time.Time
	LastCare                  time.Time // when the last complete care of any pod began; zero: none is known
	CareError                 error     // why this pod's care has failed since then; nil: it has not
}

// health is what this pod knows about the vault.
type health struct {
	mu sync.Mutex // guards all

	keyMissing, kept  int
	uncopied, refused streak
	overdue           int // copies that nobody waits for any longer, and that do not count yet

	damaged      map[string]damage
	firstDamage  time.Time // that this pod's care has not tried to repair
	damageLogged time.Time

	misses              int
	firstMiss, lastMiss time.Time

	lastCare, lastBegun time.Time // of any pod
	lastBusy            time.Time // when one has last said that its care still runs
	careError           error
	careFailed          time.Time
	tidyDue             time.Time
}

// A streak counts failures that are less than a day apart.
type streak struct {
	count        int
	last, logged time.Time
}

func (s *streak) countAt(now time.Time) int {
	if now.Sub(s.last) >= oneDay {
		return 0
	}
	return s.count
}

type damage struct {
	stores storeMask
	seen   time.Time
}

// Status returns what an operator should know, without asking a store.
func (v *Vault) Status() Status {
	h, now := &v.health, v.now()
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.damaged, func(_ string, d damage) bool { return now.Sub(d.seen) > damageMemory })
	s := Status{
		KeyMissing: h.keyMissing, NeverExpire: h.kept, Damaged: len(h.damaged), FailedWrites: h.misses,
		Uncopied: h.uncopied.countAt(now) + h.overdue, LastUncopied: h.uncopied.last,
		Refused: h.refused.countAt(now), LastRefused: h.refused.last,
		LastCare: h.lastCare, CareError: h.careError,
	}
	if h.overdue > 0 {
		s.LastUncopied = now
	}
	return s
}

// noteMiss records that one store has missed a write or a deletion.
func (v *Vault) noteMiss() {
	v.count.missed.Inc()
	h, now := &v.health, v.now()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.misses, h.lastMiss = h.misses+1, now
	if h.firstMiss.IsZero() {
		h.firstMiss = now
	}
}

// noteFailure records that a message was not stored.
func (v *Vault) noteFailure(shelf Shelf, err error) {
	v.count.failed[shelf].Inc()
	h, now := &v.health, v.now()
	h.mu.Lock()
	defer h.mu.Unlock()
	s := &h.refused
	if shelf == Copy {
		s = &h.uncopied
	}
	s.count, s.last = s.countAt(now)+1, now
	if now.Sub(s.logged) >= logEvery {
		s.logged = now
		v.log.Warn("the vault could not store a message", "shelf", string(shelf), "reason", err.Error())
	}
}

func (v *Vault) noteOverdue(change int) {
	v.health.mu.Lock()
	defer v.health.mu.Unlock()
	v.health.overdue += change
}

// noteKept corrects the count of entries that never expire until the next survey.
func (v *Vault) noteKept(change int) {
	v.health.mu.Lock()
	defer v.health.mu.Unlock()
	v.health.kept = max(v.health.kept+change, 0)
}

// noteEnd records that this pod has delivered or removed an entry.
func (v *Vault) noteEnd(g *group) {
	switch {
	case g.shelf == Waiting:
		v.askForTidying()
	case g.findExpiry(v.ring.Load()).IsZero():
		v.noteKept(-1)
	}
}

// noteDamage records that some stores have a damaged copy of an object, so that care replaces it.
func (v *Vault) noteDamage(path string, stores storeMask, hasSoundCopy bool) {
	if stores == 0 {
		return
	}
	h, now := &v.health, v.now()
	h.mu.Lock()
	defer h.mu.Unlock()
	old, known := h.damaged[path]
	if !known && len(h.damaged) >= maxDamaged {
		return
	}
	if h.damaged == nil {
		h.damaged = map[string]damage{}
	}
	h.damaged[path] = damage{old.stores | stores, now}
	if known {
		return
	}
	if h.firstDamage.IsZero() {
		h.firstDamage = now
	}
	if now.Sub(h.damageLogged) >= logEvery {
		h.damageLogged = now
		v.log.Warn("an object of the vault is damaged", "object", path, "has_sound_copy", hasSoundCopy)
	}
}

func (v *Vault) findDamage(path string) storeMask {
	v.health.mu.Lock()
	defer v.health.mu.Unlock()
	return v.health.damaged[path].stores
}

func (v *Vault) forgetDamage(path string) {
	v.health.mu.Lock()
	defer v.health.mu.Unlock()
	delete(v.health.damaged, path)
}

// counters exist only in a program that has a vault.
type counters struct {
	stored, failed, delivered map[Shelf]*metrics.Counter
	missed, cared, careFailed *metrics.Counter
	copied, removed           *metrics.Counter
}

func newCounters() counters {
	byShelf := func(metric string) map[Shelf]*metrics.Counter {
		all := map[Shelf]*metrics.Counter{}
		for _, shelf := range shelves {
			all[shelf] = metrics.GetOrCreateCounter(fmt.Sprintf("%s{shelf=%q}", metric, shelf))
		}
		return all
	}
	return counters{
		stored:     byShelf("sluice_vault_stored_total"),
		failed:     byShelf("sluice_vault_failures_total"),
		delivered:  byShelf("sluice_vault_delivered_total"),
		missed:     metrics.GetOrCreateCounter("sluice_vault_missed_writes_total"),
		cared:      metrics.GetOrCreateCounter(`sluice_vault_care_total{result="complete"}`),
		careFailed: metrics.GetOrCreateCounter(`sluice_vault_care_total{result="incomplete"}`),
		copied:     metrics.GetOrCreateCounter(`sluice_vault_care_objects_total{action="copied"}`),
		removed:    metrics.GetOrCreateCounter(`sluice_vault_care_objects_total{action="removed"}`),
	}
}

// WriteGauges writes the vault's gauges for Prometheus. Its counters are in the default set.
func (v *Vault) WriteGauges(w io.Writer) {
	s := v.Status()
	metrics.WriteGaugeUint64(w, "sluice_vault_key_missing", uint64(s.KeyMissing))
	metrics.WriteGaugeUint64(w, "sluice_vault_never_expiring", uint64(s.NeverExpire))
	metrics.WriteGaugeUint64(w, "sluice_vault_damaged", uint64(s.Damaged))
	metrics.WriteGaugeUint64(w, "sluice_vault_late_bytes", uint64(v.late.Load()))
	if !s.LastCare.IsZero() {
		metrics.WriteGaugeUint64(w, "sluice_vault_care_timestamp_seconds", uint64(s.LastCare.Unix()))
	}
}
