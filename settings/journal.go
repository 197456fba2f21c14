package settings

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/internal/cluster/pace"
	"sluice/store"
)

// A store has two kinds of objects, sealed with console.secret. Neither ever changes.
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
	// readTime bounds the reading of an object or a list: 60 s. Nobody waits for it.
	readTime = time.Minute
	// followEvery is how often a store is checked for changes that no pod has sent: 30 s.
	followEvery = 30 * time.Second
	// unopenedEvery is how often we try again to read a checkpoint that none of our secrets
	// opens: every 5 minutes until another pod has sent its records, then once an hour.
	unopenedEvery = 5 * time.Minute
	// retryEvery is the pause between attempts to read a store for the first time: 5 s.
	retryEvery = 5 * time.Second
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
	// atOnce is the largest number of objects that are read from one store in parallel: 8.
	atOnce = 8
)

// sealPurpose is the purpose for seal.Keys.
const sealPurpose = "settings"

// A journal reads and writes one store.
type journal struct {
	book  *Book
	store store.Store

	// Only follow uses these.
	read    time.Time // when the store was last read; zero: never
	whole   time.Time // when its checkpoint was last read
	broken  brokenCheckpoint
	unsound []version // checkpoints that could not be opened
	old     bool      // there may be objects to delete

	mu       sync.Mutex // guards the rest
	tried    bool
	err      error     // the last error; nil: it works
	since    time.Time // of err, or of the first success after one
	unopened unopened  // objects that hold up the pod, or whose content is lost
	unsaved  bool      // the last write has failed
}

// unopened has the names of objects that could not be opened.
type unopened struct {
	sealed  []string // a secret that is not listed may open them
	damaged []string // no secret can
}

func (u unopened) count() int { return len(u.sealed) + len(u.damaged) }

// A brokenCheckpoint is a store's latest checkpoint, if some of its pieces could not be opened.
type brokenCheckpoint struct {
	unopened
	version  version
	replaced bool // an earlier one was read instead
}

// A savingStore is a journal's store for save. It records the result of each write.
type savingStore struct {
	store.Store
	journal *journal
}

func (s savingStore) Put(ctx context.Context, name string, sealed []byte) error {
	defer s.journal.book.saving.add(-1)
	err := s.journal.put(ctx, name, sealed)
	s.journal.note(err)
	return err
}

// save writes a change to all stores in parallel. It returns nil once one has it, or ErrNotSaved.
func (b *Book) save(ctx context.Context, v version, records batch) error {
	if len(b.journals) == 0 {
		return nil
	}
	name := journalPrefix + v.String()
	b.saving.add(len(b.journals))
	if b.stores.Put(ctx, name, b.seal(name, records), 1) == nil {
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

func (j *journal) put(ctx context.Context, name string, sealed []byte) error {
	ctx, cancel := context.WithTimeout(ctx, saveTime)
	defer cancel()
	err := j.store.Put(ctx, name, sealed)
	j.mu.Lock()
	j.unsaved = err != nil
	j.mu.Unlock()
	return err
}

func (j *journal) list(ctx context.Context, prefix, after string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	return j.store.List(ctx, prefix, after)
}

// seal returns the sealed content of an object. The content includes the name, so that a store
// cannot return one object for another.
func (b *Book) seal(name string, records batch) []byte {
	return b.config.Keys.Seal(sealPurpose, append([]byte(name+"\n"), records...))
}

var (
	// errSealed is returned for an object that was not written by us, was sealed with a secret that
	// is no longer listed, or is damaged so that it looks like that.
	errSealed = errors.New("no secret opens it")
	// errDamaged is returned for an object that is certainly damaged.
	errDamaged = errors.New("it is damaged")
)

func (b *Book) open(name string, sealed []byte) (batch, error) {
	plain, ok := b.config.Keys.Open(sealPurpose, sealed)
	if !ok && b.config.Keys.IsDamaged(sealPurpose, sealed, []byte(name+"\n")) {
		return nil, errDamaged
	} else if !ok {
		return nil, errSealed
	}
	records, ok := bytes.CutPrefix(plain, []byte(name+"\n"))
	if !ok || batch(records).check() != nil {
		return nil, errSealed
	}
	return records, nil
}

// note records the result of an access to the store, and logs when the store fails or recovers.
func (j *journal) note(err error) {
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
	for {
		err := j.keepUp(ctx)
		if ctx.Err() != nil {
			return
		}
		j.note(err)
		pause := followEvery
		if j.read.IsZero() {
			pause = retryEvery
		}
		if !pace.Sleep(ctx, pace.Jitter(pause)) {
			return
		}
	}
}

// keepUp reads changes that this pod lacks. It writes a checkpoint if the store lacks changes, or
// has too many objects.
func (j *journal) keepUp(ctx context.Context) error {
	b, began := j.book, j.book.now()
	checkpoints, err := j.listCheckpoints(ctx)
	if err != nil {
		return err
	}
	all := j.readsAll(began, checkpoints.at(0))
	if all {
		if err = j.readCheckpoint(ctx, checkpoints); err != nil {
			return err
		}
		j.whole = began
	}
	from := checkpoints.at(0).before(slack)
	if j.broken.count() > 0 {
		from = version{} // changes from before the checkpoint may still be there
	}
	names, err := j.list(ctx, journalPrefix, journalPrefix+from.String())
	if err != nil {
		return err
	}
	there := parseNames(names)
	unread, failed := b.sort(there, all, checkpoints.at(0).before(overlapTime))
	for _, name := range failed {
		if err := j.store.Delete(ctx, name); err != nil {
			return err
		}
	}
	missed, err := j.fetch(ctx, unread)
	if err != nil {
		return err
	}
	j.read = began
	// A damaged change holds up nothing: waiting would not bring it back. A damaged checkpoint does,
	// unless its records came from elsewhere.
	replaceable := j.broken.replaced || len(j.broken.sealed) == 0 && !b.Incomplete()
	if !replaceable {
		missed.sealed = slices.Concat(j.broken.sealed, j.broken.damaged, missed.sealed)
	}
	j.noteUnopened(missed)
	if len(missed.sealed) > 0 {
		return nil // no new checkpoint, as it would replace what cannot be read
	}
	b.complete()
	return j.tidy(ctx, checkpoints, there)
}

// noteUnopened records which objects could not be opened, and logs if there are more than before.
func (j *journal) noteUnopened(u unopened) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if u.count() > j.unopened.count() {
		j.book.log.Warn("objects with people's changes cannot be opened", "store", j.store.Name(),
			"objects", u.count(), "first", slices.Concat(u.sealed, u.damaged)[0])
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
	return now.Sub(j.read) > slack/2 || j.broken.count() > 0 && (now.Sub(j.whole) >= again || latest != j.broken.version)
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
func (j *journal) fetch(ctx context.Context, names []string) (missed unopened, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		name string
		err  error
	}
	results := make(chan result, len(names)) // room for all, as fetch may return early
	slots := make(chan struct{}, atOnce)
	var reading sync.WaitGroup
	defer reading.Wait()
	reading.Go(func() {
		for _, name := range names {
			slots <- struct{}{}
			reading.Go(func() {
				results <- result{name, j.readOne(ctx, name)}
				<-slots
			})
		}
	})
	for range names {
		switch r := <-results; {
		case errors.Is(r.err, errSealed):
			missed.sealed = append(missed.sealed, r.name)
		case errors.Is(r.err, errDamaged):
			missed.damaged = append(missed.damaged, r.name)
		case r.err != nil && err == nil:
			err = r.err
			cancel()
		}
	}
	slices.Sort(missed.sealed)
	slices.Sort(missed.damaged)
	return missed, err
}

func (j *journal) readOne(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	sealed, err := j.store.Get(ctx, name)
	if err != nil {
		return err
	}
	records, err := j.book.open(name, sealed)
	if err != nil {
		return err
	}
	j.book.take(records)
	if v, ok := parseVersion(strings.TrimPrefix(name, journalPrefix)); ok {
		j.book.noteSize(v, records)
	}
	return nil
}

// sort returns the names of the objects to read, and of those to delete: changes that Put has
// reported as not saved. Unless all is set, changes younger than settled are not read yet.
//
// A change that a pod has sent is read only to learn its size, if the next version is known too.
// If all is set, changes after overlap are read even if their first record is known: a checkpoint is
// written while changes arrive, so it may have only some records of one.
func (b *Book) sort(there []version, all bool, overlap version) (unread, failed []string) {
	late := b.now().Add(-settled).UnixMicro()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, v := range there {
		_, known := b.known[v]
		_, refused := b.failed[v]
		if _, next := b.known[version{v.time + 1, v.origin}]; next && b.sizes[v] == 0 && v.time < late {
			known = false
		}
		if all && b.sizes[v] == 0 && v.time > overlap.time {
			known = false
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
