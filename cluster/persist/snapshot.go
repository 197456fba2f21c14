package persist

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
)

// A snapshot is some pieces with the records of cluster.Peer.Dump, and then an end without records.
// Each begins with the time at which it was made, as i64 in microseconds since 1970.
//
//	tables/1/TIME-RANDOM/0000 …
//	tables/1/TIME-RANDOM/0003-end   the number is that of the pieces
const endMark = "-end"

// keptSnapshots is the number of snapshots that a store keeps: 2, as the latest may be damaged.
const keptSnapshots = 2

// A snapshot is the objects of one snapshot that a store has.
type snapshot struct {
	name    string
	objects []string
}

func pieceName(snapshot string, n int) string { return fmt.Sprintf("%s/%04d", snapshot, n) }

// isWhole reports whether the store has all pieces and the end.
func (s *snapshot) isWhole() bool {
	n := len(s.objects) - 1
	return s.objects[n] == pieceName(s.name, n)+endMark
}

// groupSnapshots returns the snapshots that sorted names belong to, the latest first.
func groupSnapshots(names []string) (all []snapshot) {
	for _, object := range names {
		name := object[:strings.LastIndexByte(object, '/')]
		if _, ok := sealed.TimeOf(tablesPrefix, name); !ok {
			continue
		}
		if len(all) == 0 || all[len(all)-1].name != name {
			all = append(all, snapshot{name: name})
		}
		all[len(all)-1].objects = append(all[len(all)-1].objects, object)
	}
	slices.Reverse(all)
	return all
}

// listSnapshots returns the snapshots in some stores, as far as they answer.
func (t *Tables) listSnapshots(ctx context.Context, stores ...store.Store) ([]snapshot, error) {
	names, err := objectsIn(t.Keys, stores...).List(ctx, tablesPrefix, "")
	return groupSnapshots(names), err
}

// restore merges the latest snapshot of the stores that have not delivered theirs yet. If that is
// damaged, it merges what can be read of it, and goes on with the one before.
func (t *Tables) restore(ctx context.Context) error {
	defer t.tried.Store(true)
	stores := slices.DeleteFunc(slices.Clone(t.Stores.Stores()), func(s store.Store) bool { return t.merged[s.Name()] })
	if len(stores) == 0 {
		return nil
	}
	all, silence := t.listSnapshots(ctx, stores...)
	for _, f := range store.Failed(silence) {
		stores = slices.DeleteFunc(stores, func(s store.Store) bool { return s.Name() == f.Store })
	}
	for _, s := range all {
		t.latest = max(t.latest, s.name)
		if _, done := t.done[s.name]; !done && s.isWhole() {
			whole, err := t.merge(ctx, objectsIn(t.Keys, stores...), s)
			if err != nil {
				return err
			}
			t.done[s.name] = whole
			t.Inherited = t.Inherited || t.restored.Load() // the other stores lack it
		}
		if t.done[s.name] {
			break
		}
	}
	for _, s := range stores {
		t.merged[s.Name()] = true
		t.restored.Store(true)
	}
	return silence
}

// merge merges the pieces of a snapshot, and reports whether none is damaged. An error is the stores'.
func (t *Tables) merge(ctx context.Context, from sealed.Objects, s snapshot) (whole bool, err error) {
	var damage error
	var age time.Duration
	for _, name := range s.objects[:len(s.objects)-1] {
		err := from.Get(ctx, name, func(plain []byte) error {
			if len(plain) < 8 {
				return sealed.ErrUnopened
			}
			age = t.now().Sub(time.UnixMicro(int64(binary.BigEndian.Uint64(plain))))
			return t.Pod.Restore(plain[8:], age)
		})
		if errors.Is(err, sealed.ErrUnopened) {
			damage = err
		} else if err != nil {
			return false, err
		}
	}
	if damage != nil {
		t.reportDamage(s.name, damage)
		return false, nil
	}
	t.Log.Info("what was known of senders is back from a store", "object", s.name, "age", age.Round(time.Second).String())
	return true, nil
}

// findNew reports whether another pod has begun a snapshot since the last call.
func (t *Tables) findNew(ctx context.Context) bool {
	all, _ := t.listSnapshots(ctx, t.Stores.Stores()...) // if all are silent, the write fails too
	if len(all) == 0 || all[0].name <= t.latest {
		return false
	}
	t.latest = all[0].name
	return true
}

// write writes a snapshot to all stores, and returns when each piece is in one of them. If it fails,
// it deletes the pieces, so that a store that is nearly full keeps its room for people's changes.
func (t *Tables) write(ctx context.Context) (err error) {
	changes, name := t.Pod.Changes(t.Except...), sealed.NewName(tablesPrefix, t.now(), t.latest)
	t.latest = name
	stored := objectsIn(t.Keys, t.Stores.Stores()...)
	var written []string
	var plain []byte
	put := func(mark string) {
		object := pieceName(name, len(written)) + mark
		written = append(written, object)
		plain = append(binary.BigEndian.AppendUint64(nil, uint64(t.now().UnixMicro())), plain...)
		err = stored.Put(ctx, object, plain, 1)
		plain = plain[:0]
	}
	for part := range t.Pod.Dump(t.Except...) {
		if len(plain)+len(part) > pieceSize {
			put("")
			if err != nil {
				break
			}
		}
		plain = append(plain, part...)
	}
	for _, mark := range []string{"", endMark} {
		if err == nil {
			put(mark)
		}
	}
	if err != nil {
		_ = stored.Delete(ctx, written...) // else prune does
		return err
	}
	t.saved, t.Inherited, t.done[name] = changes, false, true
	t.damage.Store(nil)
	return nil
}

// prune deletes old snapshots in each store whose latest one was merged. Failures wait for the next call.
func (t *Tables) prune(ctx context.Context) {
	for _, s := range t.Stores.Stores() {
		if t.merged[s.Name()] {
			_ = t.pruneStore(ctx, s)
		}
	}
	clear(t.done)
	t.done[t.latest] = true
}

// pruneStore keeps the latest whole snapshots, and unfinished ones that are later, as another pod may
// be writing them. It also keeps those that a secret may open which is not listed at the moment.
func (t *Tables) pruneStore(ctx context.Context, s store.Store) error {
	all, err := t.listSnapshots(ctx, s)
	stored, kept := objectsIn(t.Keys, s), 0
	for _, one := range all {
		if one.isWhole() {
			err := stored.Get(ctx, one.objects[len(one.objects)-1], func([]byte) error { return nil })
			made, _ := sealed.TimeOf(tablesPrefix, one.name)
			switch sound, read := t.done[one.name]; {
			case errors.Is(err, sealed.ErrUnopened) && t.now().Sub(made) < longestLife:
				continue
			case err != nil && !errors.Is(err, sealed.ErrUnopened):
				return err
			case err == nil && (sound || !read) && kept < keptSnapshots:
				kept++
				continue
			}
		} else if kept == 0 {
			continue
		}
		for _, object := range slices.Backward(one.objects) { // the end first: what is left is not whole
			err = cmp.Or(err, stored.Delete(ctx, object))
		}
	}
	return err
}
