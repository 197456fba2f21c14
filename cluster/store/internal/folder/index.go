package folder

import (
	"io/fs"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/google/btree"
)

// A file system cannot list the names with a prefix, so each list reads a whole folder. Each delivery from the vault
// lists its entry, and a mailbox with n of them would cost n² names. So the names of large folders are kept, and the
// kernel says what any process changes there. It queues that before the change returns, so a list is as exact as a read.

const (
	// leastIndexed is the number of files from which a folder's names are kept: 64. A smaller one is read in no time.
	leastIndexed = 64
	// maxIndexes and maxIndexed bound the folders, twice as many as the spool serves at once, and all their names:
	// 300,000, in about 40 MB. Other folders are read each time.
	maxIndexes, maxIndexed = 16, 300_000
	// indexLife is how long the names of a folder are kept after its last list: one minute.
	indexLife = time.Minute
)

// indexes has the names of large folders that contain only files. The zero value is empty.
type indexes struct {
	mu      sync.Mutex // guards the rest
	watcher *watcher   // nil while no folder is watched
	byPath  map[string]*index
}

type index struct {
	watch int32
	info  fs.FileInfo // the path may come to name another folder
	names *btree.BTreeG[string]
	used  time.Time
}

// An event says that a file has come or gone.
type event struct {
	watch int32
	name  string // "": something else has happened, and the folder has to be read again
	came  bool
}

// anyWatch is the watch of an event that says that others were lost.
const anyWatch = -1

// list returns the first limit files in a folder whose names begin with prefix and sort after after. ok is false if the
// folder has to be read.
func (x *indexes) list(path, prefix, after string, limit int) (names []string, ok bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.catchUp()
	in := x.byPath[path]
	if in == nil {
		return nil, false
	}
	if info, err := os.Stat(path); err != nil || !os.SameFile(info, in.info) {
		x.drop(path)
		return nil, false
	}
	in.used = time.Now()
	in.names.AscendGreaterOrEqual(max(prefix, after), func(name string) bool {
		if !strings.HasPrefix(name, prefix) {
			return false
		}
		if name > after && ValidName(name) {
			names = append(names, name)
		}
		return len(names) < limit
	})
	return names, true
}

// catchUp applies all changes so far, and drops what is not wanted any more.
func (x *indexes) catchUp() {
	if x.watcher == nil {
		return
	}
	for _, e := range x.watcher.takeEvents() {
		for path, in := range x.byPath {
			switch {
			case e.watch != in.watch && e.watch != anyWatch:
			case e.name == "":
				x.drop(path)
			case e.came:
				in.names.ReplaceOrInsert(e.name)
			default:
				in.names.Delete(e.name)
			}
		}
	}
	for path, in := range x.byPath {
		if time.Since(in.used) > indexLife || x.count() > maxIndexed {
			x.drop(path)
		}
	}
}

func (x *indexes) count() (names int) {
	for _, in := range x.byPath {
		names += in.names.Len()
	}
	return names
}

func (x *indexes) drop(path string) {
	x.watcher.remove(x.byPath[path].watch)
	delete(x.byPath, path)
	x.closeIdle()
}

func (x *indexes) closeIdle() {
	if len(x.byPath) == 0 {
		x.watcher.close()
		x.watcher = nil
	}
}

// add begins to keep the names of a folder with about so many files, if there is room. A failure only costs time.
func (x *indexes) add(path string, files int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.byPath) >= maxIndexes {
		oldest := ""
		for path, in := range x.byPath {
			if oldest == "" || in.used.Before(x.byPath[oldest].used) {
				oldest = path
			}
		}
		x.drop(oldest)
	}
	info, err := os.Stat(path)
	if err != nil || x.byPath[path] != nil || x.count()+files > maxIndexed {
		return
	}
	if x.watcher == nil {
		x.watcher, x.byPath = openWatcher(), map[string]*index{}
		if x.watcher == nil {
			return
		}
	}
	watch, ok := x.watcher.add(path)
	if !ok {
		x.closeIdle()
		return
	}
	in := &index{watch, info, btree.NewOrderedG[string](32), time.Now()}
	x.byPath[path] = in
	entries, err := os.ReadDir(path) // only now, so that no change falls between the read and the watch
	if err != nil || !areFiles(entries) {
		x.drop(path)
		return
	}
	for _, entry := range entries {
		in.names.ReplaceOrInsert(entry.Name())
	}
}

func areFiles(entries []fs.DirEntry) bool {
	for _, entry := range entries {
		if !entry.Type().IsRegular() {
			return false
		}
	}
	return true
}
