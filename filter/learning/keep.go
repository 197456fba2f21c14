package learning

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zeebo/xxh3"

	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
	"sluice/internal/pace"
)

// An object has one shard of the examples, sealed: formatVersion, and each as appendWhole writes it.
// Its name is "learned/VERSION/KEY/SHARD-TIME-DIGEST". Objects never change: a new one replaces the
// older ones of its shard.
const (
	keptPrefix = "learned/"
	keptTime   = "20060102T150405.000"
	// shards is the number of objects: 16, of about 2 MiB each, so that none takes much memory.
	shards = 16
	// keepRounds is the number of rounds between two looks at the stores: 5.
	keepRounds = 5
	// keepWait is how long one look may take: 2 minutes.
	keepWait = 2 * time.Minute
	// foreignLife is how long objects of another key or version stay, for going back: 30 days.
	foreignLife = 30 * 24 * time.Hour
)

// A keeper is what a Learner knows of the stores.
type keeper struct {
	failure atomic.Pointer[error]

	mu       sync.Mutex      // held during a look; guards the rest
	restored bool            // every store has been read
	seen     map[string]bool // objects whose examples this pod has, from them or from their pod
}

func (l *Learner) objects() sealed.Objects {
	return sealed.Objects{Stores: l.config.Stores, Keys: l.config.Seal}
}

func (l *Learner) makePrefix() string {
	return fmt.Sprintf("%s%d/%016x/", keptPrefix, formatVersion, l.key.mark)
}

// keepExamples saves the examples from time to time, until ctx ends.
func (l *Learner) keepExamples(ctx context.Context) {
	for len(l.config.Stores.Stores()) > 0 {
		if !pace.Sleep(ctx, keepRounds*l.settings.Load().Every) {
			return
		}
		look, cancel := context.WithTimeout(ctx, keepWait)
		if l.settings.Load().On {
			l.restore(look)
			_ = l.save(look, false) // Status has it
		} else {
			l.keeper.mu.Lock()
			l.keeper.restored, l.keeper.seen = false, nil // the examples were dropped
			l.keeper.mu.Unlock()
		}
		cancel()
	}
}

// restore merges what the stores have, until that has worked once.
func (l *Learner) restore(ctx context.Context) {
	k := &l.keeper
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.restored || len(l.config.Stores.Stores()) == 0 {
		return
	}
	if k.seen == nil {
		k.seen = map[string]bool{}
	}
	names, failed := l.objects().List(ctx, l.makePrefix(), "")
	names = slices.DeleteFunc(names, func(name string) bool { return k.seen[name] })
	merged := make([]bool, len(names))
	missed, err := l.objects().Fetch(ctx, names, func(i int, content []byte) error {
		err := l.mergeObject(content)
		merged[i] = err == nil
		return err
	})
	for i, name := range names {
		k.seen[name] = merged[i]
	}
	for _, name := range missed.Names() {
		l.config.Log.Warn("kept examples cannot be read, and will be replaced", "object", name)
		k.seen[name] = true
	}
	if !errors.Is(err, store.ErrNone) {
		failed = cmp.Or(failed, err)
	}
	k.restored = failed == nil
	k.noteResult("read", failed)
}

func (k *keeper) noteResult(act string, err error) {
	if err == nil {
		k.failure.Store(nil)
	} else {
		k.failure.Store(new(fmt.Errorf("%s examples: %w", act, err)))
	}
}

func (l *Learner) mergeObject(content []byte) error {
	plain, ok := bytes.CutPrefix(content, []byte{formatVersion})
	if !ok {
		return errExample
	}
	examples, err := parseExamples(plain, true)
	l.merge(examples)
	return err
}

// save writes the shards that differ from those in the stores. Unless it is the last time, it leaves
// out those that another pod has just written. It deletes only objects that this pod has seen before.
func (l *Learner) save(ctx context.Context, last bool) error {
	k := &l.keeper
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(l.config.Stores.Stores()) == 0 || k.seen == nil {
		return nil
	}
	names, unlisted := l.objects().List(ctx, keptPrefix, "")
	var parts [shards][]*example
	for _, x := range l.listExamples() {
		parts[x.ID%shards] = append(parts[x.ID%shards], x)
	}
	var failed error
	for i, part := range parts {
		prefix := fmt.Sprintf("%s%x-", l.makePrefix(), i)
		older := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasPrefix(name, prefix) })
		othersWrite := k.restored && slices.ContainsFunc(older, func(name string) bool { return !k.seen[name] })
		if len(part) > 0 && (last || !othersWrite) && failed == nil {
			failed = l.saveShard(ctx, prefix, part, older)
		}
	}
	if k.restored && unlisted == nil {
		l.noteListed(ctx, names)
	}
	if k.restored || failed != nil {
		k.noteResult("save", failed)
	}
	return failed
}

// saveShard writes one shard unless one of the older objects has the same, and deletes those that it replaces.
func (l *Learner) saveShard(ctx context.Context, prefix string, part []*example, older []string) error {
	slices.SortFunc(part, func(a, b *example) int { return cmp.Compare(a.ID, b.ID) })
	var plain []byte
	for _, x := range part {
		plain = x.appendHead(plain)
	}
	digest := fmt.Sprintf("-%016x", xxh3.Hash(plain))
	if slices.ContainsFunc(older, func(name string) bool { return strings.HasSuffix(name, digest) }) {
		return nil
	}
	plain = append(plain[:0], formatVersion)
	for _, x := range part {
		plain = x.appendWhole(plain)
	}
	name := prefix + time.Now().UTC().Format(keptTime) + digest
	if err := l.objects().Put(ctx, name, plain, 1); err != nil {
		return err
	}
	l.keeper.seen[name] = true
	for _, old := range older {
		if l.keeper.seen[old] && l.objects().Delete(ctx, old) == nil { // else the next time
			delete(l.keeper.seen, old)
		}
	}
	return nil
}

// noteListed notes the objects of other pods, whose examples come by calls, and deletes old ones that
// this pod cannot use.
func (l *Learner) noteListed(ctx context.Context, names []string) {
	limit := l.config.Now().Add(-foreignLife).UTC().Format(keptTime)
	for name := range l.keeper.seen {
		if _, listed := slices.BinarySearch(names, name); !listed && cutTime(name) < time.Now().Add(-keepWait).UTC().Format(keptTime) {
			delete(l.keeper.seen, name)
		}
	}
	for _, name := range names {
		if strings.HasPrefix(name, l.makePrefix()) {
			l.keeper.seen[name] = true
		} else if at := cutTime(name); len(at) == len(keptTime) && at < limit {
			_ = l.objects().Delete(ctx, name) // or the next time
		}
	}
}

// cutTime returns the time in the name of an object, or "".
func cutTime(name string) string {
	if parts := strings.Split(name, "-"); len(parts) == 3 {
		return parts[1]
	}
	return ""
}
