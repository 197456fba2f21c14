package sealed

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
)

// EditLife is how long an edit lasts after it was last added: 15 minutes. Nobody may write what he has read before that.
const EditLife = 15 * time.Minute

// Edits keep a process from undoing a change of objects by writing what it has read before. Stores have no conditional
// write. So whoever changes objects first adds the change here in all pods, and waits for their writes that are under way.
// The zero value is ready.
type Edits struct {
	mu     sync.Mutex // guards the rest
	byID   map[string]edit
	writes map[chan struct{}]bool // under way; each is closed at its end
}

// An EditFunc returns a changed copy of an object's content, or nil. Several goroutines may call it at once.
type EditFunc func(content []byte) []byte

type edit struct {
	change  EditFunc
	added   time.Time
	earlier []chan struct{} // the writes that it has missed
}

// Add adds or renews an edit, and waits for the writes that began before it was first added. The error is that of ctx.
func (e *Edits) Add(ctx context.Context, id string, change EditFunc) (isNew bool, _ error) {
	e.mu.Lock()
	e.prune()
	one, known := e.byID[id]
	if !known {
		one.earlier = slices.Collect(maps.Keys(e.writes))
	}
	e.byID[id] = edit{change, time.Now(), one.earlier}
	e.mu.Unlock()
	for _, ended := range one.earlier {
		select {
		case <-ended:
		case <-ctx.Done():
			return !known, ctx.Err()
		}
	}
	return !known, nil
}

// prune drops old edits, and makes the maps. Call it with mu held.
func (e *Edits) prune() {
	if e.byID == nil {
		e.byID, e.writes = map[string]edit{}, map[chan struct{}]bool{}
	}
	maps.DeleteFunc(e.byID, func(_ string, one edit) bool { return time.Since(one.added) > EditLife })
}

// Begin begins a write, to a store or to memory. The caller passes its content through change unless that is nil, and
// calls end when it is written.
func (e *Edits) Begin() (change EditFunc, end func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.prune()
	all, ended := slices.Collect(maps.Values(e.byID)), make(chan struct{})
	e.writes[ended] = true
	if len(all) > 0 {
		change = func(content []byte) (changed []byte) {
			for _, one := range all {
				if next := one.change(content); next != nil {
					content, changed = next, next
				}
			}
			return changed
		}
	}
	return change, func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.writes, ended)
		close(ended)
	}
}

// Guard returns a store whose writes get the edits.
func (e *Edits) Guard(s store.Store, keys seal.Keys) store.Store { return &guarded{s, e, keys} }

type guarded struct {
	store.Store
	edits *Edits
	keys  seal.Keys
}

func (g *guarded) Put(ctx context.Context, name string, object []byte) error {
	change, end := g.edits.Begin()
	defer end()
	if k := findKind(name); change != nil {
		if content, err := k.open(g.keys, name, object); err == nil {
			content = change(content)
			if content != nil {
				object = k.seal(g.keys, name, content)
			}
		}
	}
	return g.Store.Put(ctx, name, object)
}
