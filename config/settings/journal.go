package settings

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
	"sluice/cluster/store/storemark"
	"sluice/internal/pace"
)

// A store has these objects, and those of covered.go. They are sealed with console.secret, and never change.
//
//	state/TIME-ORIGIN                one change, as Put made it
//	checkpoint/TIME-ORIGIN/0000 …    all records of that time, in pieces; the last ends in "-end"
const (
	journalPrefix    = "state/"
	checkpointPrefix = "checkpoint/"
)

const (
	// saveTime is how long a store may take to write an object: 10 s. If all stores fail, a
	// person waits that long. The largest objects have 1 MiB.
	saveTime = 10 * time.Second
	// followEvery is how often a store is checked for changes that no pod has sent: 30 s.
	followEvery = 30 * time.Second
	// relistEvery is how often the changes before the latest checkpoint are listed if they are many: every
	// 10 minutes. A new one among them comes from a pod whose clock is behind, and which has not sent it.
	relistEvery = 10 * time.Minute
	// unopenedEvery is how often we try again to read a checkpoint that none of our secrets
	// opens: every 5 minutes until another pod has sent its records, then once an hour.
	unopenedEvery = 5 * time.Minute
	// retryEvery is the pause between attempts to read a store for the first time: 5 s.
	retryEvery = 5 * time.Second
	// wakeEvery is the least time between two rounds for unstored records: 1 s, as each may write a checkpoint.
	wakeEvery = time.Second
	// stopTime is how long a stop may take to save unstored records: 5 s.
	stopTime = 5 * time.Second
	// slack is how far the clocks of two pods may differ, delays included: 1 hour. S3 servers
	// refuse requests if the clock is wrong by 15 minutes.
	slack = time.Hour
	// settled is the age from which a change in a store is read although no pod has sent it: 60
	// s. Until then, the pod that made it may still report that saving has failed.
	settled = time.Minute
	// overlapTime is how much older than a checkpoint a change may be that reaches its writer while it
	// is written: 3 minutes, more than settled and followEvery together.
	overlapTime = 3 * time.Minute
	// knownTime is how long a Book remembers which changes it has read: 26 hours. Older ones are in
	// the checkpoint (renewTime), and are no longer listed.
	knownTime = 26 * time.Hour
)

// A journal reads and writes one store.
type journal struct {
	book     *Book
	store    store.Store
	objects  sealed.Objects // in store
	opened   atomic.Bool    // all that the store had was read once
	followed atomic.Int64   // when that was last so, in microseconds

	// Book.receiving guards these maps.
	unstored map[version]bool // records from other pods that the store may lack
	writers  map[uint32]bool  // origins that save their changes in the store
	wake     chan struct{}    // receives when unstored has grown

	// Only follow uses these.
	read    time.Time // when the store was last read; zero: never
	whole   time.Time // when its checkpoint was last read
	broken  brokenCheckpoint
	unsound []version // checkpoints that could not be opened
	old     bool      // there may be objects to delete
	doomed  []string  // those that are left to delete
	passed  passedChanges
	skipped *version // from where the start has left changes to a later listing

	mu       sync.Mutex // guards the rest
	tried    bool
	err      error           // the last error; nil: it works
	since    time.Time       // of err, or of the first success after one
	unopened sealed.Unopened // objects that hold up the pod, or whose content is lost
	unsaved  bool            // the last write has failed
}

// passedChanges describes the last listing of the changes before a checkpoint, if they were many and none was left to
// read. Otherwise it is zero.
type passedChanges struct {
	checkpoint version
	listed     time.Time
}

// A brokenCheckpoint is a store's latest checkpoint, if some of its pieces could not be opened.
type brokenCheckpoint struct {
	sealed.Unopened
	version  version
	replaced bool // an earlier one was read instead
}

// A savingStore is a journal's store for save. It records the result of each write.
type savingStore struct {
	store.Store
	journal *journal
}

func (s savingStore) Put(ctx context.Context, name string, object []byte) error {
	defer s.journal.book.saving.add(-1)
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(saveTime))
	defer cancel()
	err := s.journal.noteWrite(s.Store.Put(ctx, name, object))
	s.journal.note(err)
	return err
}

// save writes a change to all stores in parallel. It returns nil once need of them have it, or ErrNotSaved.
func (b *Book) save(ctx context.Context, v version, records batch, need int) error {
	if len(b.journals) == 0 {
		return nil
	}
	name := journalPrefix + v.String()
	b.saving.add(len(b.journals))
	if b.objects.Put(ctx, name, records, need) == nil {
		b.noteSize(v, records)
		return nil
	}
	b.mu.Lock()
	b.failed[v] = struct{}{} // a store may have it nevertheless; follow deletes it there
	b.mu.Unlock()
	return ErrNotSaved
}

// noteSize remembers how many versions the object of a change has. Its name has only the first.
func (b *Book) noteSize(first version, records batch) {
	last := first.time
	for _, p := range records.all() {
		for r, rest := p.next(); r.raw != nil; r, rest = rest.next() {
			last = max(last, r.version.time)
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sizes[first] = last - first.time + 1
}

// noteWrite records whether a write has failed, and returns its error.
func (j *journal) noteWrite(err error) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.unsaved = err != nil
	return err
}

// note records the result of an access to the store, and logs when the store fails or recovers.
func (j *journal) note(err error) {
	if failed := store.Failed(err); len(failed) > 0 {
		err = failed[0].Err // log and Problems name the store themselves
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if (err == nil) != (j.err == nil) || j.since.IsZero() {
		if err != nil {
			j.book.log.Warn("a store of settings has failed", "store", j.store.Name(), "reason", err.Error())
		} else if !j.since.IsZero() {
			j.book.log.Info("a store of settings works again", "store", j.store.Name())
		}
		j.since = j.book.now()
	}
	j.err = err
	if !j.tried {
		j.tried = true
		j.book.mu.Lock()
		j.book.unread--
		j.book.mu.Unlock()
	}
}

// follow reads new changes from the store until ctx ends.
func (j *journal) follow(ctx context.Context) {
	defer j.saveAtStop(ctx)
	var woken time.Time
	for {
		err := j.keepUp(ctx)
		if ctx.Err() != nil {
			return
		}
		j.note(err)
		pause, wake := followEvery, j.wake
		if j.read.IsZero() || storemark.IsNew(j.store) {
			pause = retryEvery
		}
		if err != nil {
			wake = nil // a store that fails is not asked more often
		}
		select {
		case <-time.After(pace.Jitter(pause)):
		case <-wake:
			pace.Sleep(ctx, wakeEvery-time.Since(woken))
			woken = time.Now()
		case <-ctx.Done():
			return
		}
	}
}

// saveAtStop saves the unstored records, as this may be the last pod that has them.
func (j *journal) saveAtStop(ctx context.Context) {
	if j.hasUnstored() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTime)
		defer cancel()
		j.note(j.keepUp(ctx))
	}
}

// keepUp reads changes that this pod lacks. It writes a checkpoint if the store lacks changes, or
// has too many objects.
func (j *journal) keepUp(ctx context.Context) error {
	checkpoints, _, err := j.listCheckpoints(ctx)
	if err != nil {
		return err
	}
	if len(checkpoints) == 0 {
		j.book.awaitPods(ctx)
	}
	b, began := j.book, j.book.now()
	b.noteCheckpoint(checkpoints.at(0))
	all := j.readsAll(began, checkpoints.at(0))
	if all {
		if err = j.readCheckpoint(ctx, checkpoints); err != nil {
			return err
		}
		j.whole = began
	}
	from, listFrom, thorough := j.planListing(checkpoints, all, began)
	names, err := j.objects.List(ctx, journalPrefix, journalPrefix+listFrom.String())
	if err != nil {
		return err
	}
	there := parseNames(names)
	j.noteWriters(there)
	if listFrom != from {
		if err = j.readOvertaken(ctx, there, from); err != nil {
			return err
		}
	}
	there = slices.DeleteFunc(there, func(v version) bool { return v.time < from.time })
	unread, failed := b.sort(there, thorough, checkpoints.at(0).before(overlapTime))
	if err := j.objects.Delete(ctx, failed...); err != nil {
		return err
	}
	missed, err := j.fetch(ctx, append(unread, b.findUnsized(there, checkpoints.at(0), unread)...))
	if err != nil {
		return err
	}
	j.read = began
	if j.passed == (passedChanges{}) {
		j.skipped = nil
	}
	if passed := there[:len(there)-countAfter(there, checkpoints.at(0))]; j.broken.Count()+missed.Count() > 0 || !b.knowsAll(passed) {
		j.passed = passedChanges{}
	} else if len(passed) > maxObjects {
		j.passed = passedChanges{checkpoints.at(0), began}
	}
	// A damaged change holds up nothing: waiting would not bring it back. A damaged checkpoint does,
	// unless its records came from elsewhere.
	replaceable := j.broken.replaced || len(j.broken.Sealed) == 0 && !b.Incomplete()
	if !replaceable {
		missed.Sealed = append(j.broken.Names(), missed.Sealed...)
	}
	j.noteUnopened(missed)
	if len(missed.Sealed) > 0 {
		return nil // no new checkpoint, as it would replace what cannot be read
	}
	j.followed.Store(began.UnixMicro())
	j.opened.Store(true)
	// A new store has only what was written since it was added. That is all only if no other store has more.
	if len(checkpoints) == 0 && storemark.IsNew(j.store) && b.Incomplete() &&
		slices.ContainsFunc(b.journals, func(other *journal) bool { return !other.opened.Load() }) {
		return nil
	}
	b.complete()
	if err := j.tidy(ctx, checkpoints, there); err != nil {
		return err
	}
	storemark.NoteFilled(j.store, storemark.Settings)
	return nil
}

// planListing returns from which version on a round follows changes, and from which it lists them. thorough is for
// Book.sort. While many changes precede the checkpoint, they are listed only every relistEvery.
func (j *journal) planListing(list checkpoints, all bool, now time.Time) (from, listFrom version, thorough bool) {
	latest, earliest := list.at(0), list.at(1).before(slack)
	switch {
	case !all && j.passed.checkpoint == latest && now.Sub(j.passed.listed).Abs() < relistEvery:
		from = version{time: latest.time}
		return from, from, false
	case j.read.IsZero() && j.broken.Count() == 0 && len(list) > 0 && list[0].covered && len(list[0].pieces) > 1:
		// A start after an import. The checkpoint's writer had read all that was settled.
		j.passed, j.skipped = passedChanges{latest, now}, &earliest
		from = latest.before(settled + saveTime)
		return from, from, true
	}
	j.passed, from = passedChanges{}, latest.before(slack)
	switch {
	case j.broken.Count() > 0:
		return version{}, version{}, all // changes from before the checkpoint may still be there
	case j.skipped != nil:
		return from, version{time: min(j.skipped.time, earliest.time)}, true
	case all:
		return from, earliest, true
	}
	return from, from, false
}

// readOvertaken reads the listed changes before a version that the latest checkpoint should have, and lacks. Its writer's
// clock may be ahead of the others', who give their changes earlier names until they have seen it. One that does not
// open holds up nothing: it is as a rule in the checkpoint, and older than the secret.
func (j *journal) readOvertaken(ctx context.Context, listed []version, until version) error {
	earlier := slices.DeleteFunc(slices.Clone(listed), func(v version) bool { return v.time >= until.time })
	unread, _ := j.book.sort(earlier, true, until)
	_, err := j.fetch(ctx, unread)
	return err
}

// noteCheckpoint makes all further versions later than a checkpoint, whatever the clock says. Changes with earlier
// names are not kept for long.
func (b *Book) noteCheckpoint(v version) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.last = max(b.last, v.time)
}

// noteUnopened records which objects could not be opened, and logs if there are more than before.
func (j *journal) noteUnopened(u sealed.Unopened) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if u.Count() > j.unopened.Count() {
		j.book.log.Warn("objects with people's changes cannot be opened", "store", j.store.Name(),
			"objects", u.Count(), "first", u.Names()[0])
	}
	j.unopened = u
}

// readsAll reports whether to read the checkpoint: at the start, after a long pause, and now and
// then if it could not be opened.
func (j *journal) readsAll(now time.Time, latest version) bool {
	again := slack
	if j.book.Incomplete() {
		again = unopenedEvery
	}
	return now.Sub(j.read).Abs() > slack/2 || j.broken.Count() > 0 && (now.Sub(j.whole) >= again || latest != j.broken.version)
}

func parseNames(names []string) (all []version) {
	for _, name := range names {
		if v, ok := parseVersion(strings.TrimPrefix(name, journalPrefix)); ok {
			all = append(all, v)
		}
	}
	return all
}

// before returns the version that is earlier by d, or the earliest possible one.
func (v version) before(d time.Duration) version {
	return version{time: max(0, v.time-d.Microseconds())}
}

// fetch reads and merges objects. It returns those that cannot be opened.
func (j *journal) fetch(ctx context.Context, names []string) (sealed.Unopened, error) {
	return j.objects.Fetch(ctx, names, func(i int, content []byte) error {
		records := batch(content)
		if err := records.check(); err != nil {
			return err
		}
		if v, ok := parseVersion(strings.TrimPrefix(names[i], journalPrefix)); ok {
			j.book.takeWhole(records)
			j.book.noteSize(v, records)
		} else {
			j.book.take(records)
		}
		j.noteStored(records)
		return nil
	})
}

// sort returns the names of the objects to read, and of those to delete: changes that Put has
// reported as not saved. Unless all is set, changes younger than settled are not read yet.
//
// If all is set, changes after overlap are read unless they are known to be whole: a checkpoint is
// written while changes arrive, so it may have only some records of one.
func (b *Book) sort(there []version, all bool, overlap version) (unread, failed []string) {
	late := b.now().Add(-settled).UnixMicro()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, v := range there {
		whole, known := b.known[v]
		_, refused := b.failed[v]
		if all && v.time > overlap.time {
			known = whole
		}
		switch {
		case refused:
			failed = append(failed, journalPrefix+v.String())
		case !known && (all || v.time < late):
			unread = append(unread, journalPrefix+v.String())
		}
	}
	return unread, failed
}

// findUnsized returns the names of the changes that are read only to learn their size, besides the sorted ones in unread:
// those that a pod has sent, if the next version is known too. The size shows whether the store lacks that version. That
// does not matter before the checkpoint, nor while another one is due.
func (b *Book) findUnsized(there []version, checkpoint version, unread []string) (names []string) {
	since, late := countAfter(there, checkpoint), b.now().Add(-settled).UnixMicro()
	if since > maxObjects {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, v := range there[len(there)-since:] {
		_, refused := b.failed[v]
		if _, next := b.known[version{v.time + 1, v.origin}]; next && !refused && b.sizes[v] == 0 && v.time < late {
			name := journalPrefix + v.String()
			if _, has := slices.BinarySearch(unread, name); !has {
				names = append(names, name)
			}
		}
	}
	return names
}

// countAfter returns how many of some sorted versions have a later time than v.
func countAfter(sorted []version, v version) int {
	i, _ := slices.BinarySearchFunc(sorted, version{time: v.time + 1}, version.compare)
	return len(sorted) - i
}

func (b *Book) knowsAll(changes []version) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return !slices.ContainsFunc(changes, func(v version) bool { _, known := b.known[v]; return !known })
}
