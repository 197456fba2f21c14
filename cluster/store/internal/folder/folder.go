// Package folder keeps objects as files below one folder. It is the only part of the program that writes
// files, and runs only where the operator has named a folder as a store. All that it gets is sealed.
//
// An object is written under another name, synced, and renamed; then its folder is synced. So after a crash
// or a loss of power it is there whole or not at all, and a confirmed object is there.
package folder

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	// unfinished begins the names of files that are being written, in the root. They have no folder of their
	// own: one left by root's check-config would be closed to the service. No object's name begins with a dot.
	unfinished = ".unfinished-"
	// abandoned is the age at which such a file is removed: 10 minutes. A younger one may belong to the
	// other process of a hand-over.
	abandoned = 10 * time.Minute
	// maxObject is the largest file that is read: 64 MiB, as for buckets.
	maxObject = 64 << 20
)

// Errors beside those of the file system.
var (
	ErrNone     = errors.New("no such object")
	ErrNoRoot   = errors.New("no such folder")
	ErrName     = errors.New("not the name of an object")
	ErrTooLarge = errors.New("the file is larger than 64 MiB")
)

// A Folder has objects whose names are paths below Root. Its methods may be called at any time, also by
// several processes. A name cannot be both an object and the beginning of another up to a slash.
type Folder struct {
	// Root must exist. It is never created: if a disk is not mounted, that is a failure, not an empty store.
	Root string

	mu    sync.Mutex // guards swept, and is held while folders are made
	swept time.Time

	indexes indexes
}

// ValidName reports whether name consists of letters, digits and "/-._", and stays below the root.
func ValidName(name string) bool {
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part[0] == '.' || strings.ContainsFunc(part, isForeign) {
			return false
		}
	}
	return true
}

func isForeign(r rune) bool {
	return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("-._", r))
}

func (f *Folder) locate(name string) string { return filepath.Join(f.Root, name) }

// checkRoot tells a missing root from a missing file below it.
func (f *Folder) checkRoot() error {
	_, err := os.Stat(f.Root + "/.")
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return fmt.Errorf("%s: %w", f.Root, ErrNoRoot)
	}
	return err
}

// isMissing reports whether err says that no file has this path.
func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// Put writes an object, and returns once it is on the disk.
func (f *Folder) Put(name string, data []byte) error {
	return f.put(name, func(*os.File) []byte { return data })
}

func (f *Folder) put(name string, content func(*os.File) []byte) error {
	if !ValidName(name) {
		return ErrName
	}
	f.sweep()
	draft := f.locate(unfinished + rand.Text())
	err := writeSynced(draft, content)
	if err == nil {
		err = f.move(draft, name)
	}
	if err != nil {
		_ = os.Remove(draft) // else sweep does
		return cmp.Or(f.checkRoot(), err)
	}
	return nil
}

func writeSynced(path string, content func(*os.File) []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if _, err = file.Write(content(file)); err == nil {
		err = file.Sync()
	}
	if closed := file.Close(); err == nil {
		err = closed
	}
	return err
}

// moveTries is how often move makes the object's folder: Delete removes one that is empty, at any time.
const moveTries = 100

// move gives a finished file its name.
func (f *Folder) move(draft, name string) error {
	err := os.Rename(draft, f.locate(name))
	for try := 0; try < moveTries && errors.Is(err, fs.ErrNotExist); try++ {
		if err = f.makeFolders(path.Dir(name)); err == nil {
			err = os.Rename(draft, f.locate(name))
		}
	}
	if err != nil {
		return err
	}
	f.awaitFolders()
	return syncFolder(f.locate(path.Dir(name)))
}

// awaitFolders returns once the folders that makeFolders has created so far are on the disk.
func (f *Folder) awaitFolders() {
	f.mu.Lock()
	defer f.mu.Unlock()
}

// makeFolders creates a folder below the root, with those above it. The lock keeps another Put from confirming
// an object in a new folder whose own entry is not on the disk yet.
func (f *Folder) makeFolders(name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	at := f.Root
	for part := range strings.SplitSeq(name, "/") {
		above := at
		at = filepath.Join(at, part)
		if _, err := os.Stat(at); err == nil {
			continue
		}
		if err := os.Mkdir(at, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		if err := syncFolder(above); err != nil {
			return err
		}
	}
	return nil
}

// syncFolder writes a folder's entries to the disk. One that was removed meanwhile has none.
func syncFolder(path string) error {
	folder, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

// sweep removes what killed processes have left unfinished, at most once in the time after which that happens.
func (f *Folder) sweep() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.swept) < abandoned {
		return
	}
	f.swept = time.Now()
	left, _ := os.ReadDir(f.Root) // if it cannot be read, the write that follows says why
	for _, entry := range left {
		if info, err := entry.Info(); err == nil && strings.HasPrefix(entry.Name(), unfinished) && time.Since(info.ModTime()) > abandoned {
			_ = os.Remove(f.locate(entry.Name())) // likewise
		}
	}
}

// Get returns an object, or ErrNone.
func (f *Folder) Get(name string) ([]byte, error) { return f.GetFirst(name, math.MaxInt64) }

func (f *Folder) open(name string) (*os.File, error) {
	if !ValidName(name) {
		return nil, ErrName
	}
	file, err := os.Open(f.locate(name))
	if isMissing(err) {
		if err := f.checkRoot(); err != nil {
			return nil, err
		}
		return nil, ErrNone
	}
	return file, err
}

// GetFirst is Get for the first n octets.
func (f *Folder) GetFirst(name string, n int64) ([]byte, error) {
	file, err := f.open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, ErrNone
	case info.Size() > maxObject:
		return nil, fmt.Errorf("%s: %w", file.Name(), ErrTooLarge)
	}
	data := make([]byte, min(info.Size(), n))
	if _, err := io.ReadFull(file, data); err != nil {
		return nil, err
	}
	return data, nil
}

// ListPage returns the first limit names that begin with prefix and sort after after, in byte order. It leaves
// out what cannot be an object, such as lost+found.
func (f *Folder) ListPage(prefix, after string, limit int) ([]string, error) {
	var names []string
	var walk func(folder string) error
	walk = func(folder string) error {
		found, err := f.readNames(folder, prefix, after, limit-len(names))
		for _, name := range found {
			switch {
			case err != nil || len(names) >= limit:
				return err
			case strings.HasSuffix(name, "/"):
				err = walk(name)
			default:
				names = append(names, name)
			}
		}
		return err
	}
	start := prefix[:strings.LastIndexByte(prefix, '/')+1]
	if start != "" && !ValidName(start[:len(start)-1]) {
		return nil, ErrName
	}
	if err := walk(start); err != nil {
		return nil, err
	}
	return names, nil
}

// readNames returns those objects and folders in one folder that matter to a list. Folders end with a slash, so
// that they sort where their objects do.
func (f *Folder) readNames(folder, prefix, after string, limit int) ([]string, error) {
	if names, ok := f.indexes.list(f.locate(folder), below(folder, prefix), below(folder, after), limit); ok {
		for i := range names {
			names[i] = folder + names[i]
		}
		return names, nil
	}
	entries, err := os.ReadDir(f.locate(folder))
	if isMissing(err) {
		return nil, f.checkRoot()
	}
	if len(entries) >= leastIndexed && areFiles(entries) && below(folder, prefix) != "" { // a part of it, and others may follow
		f.indexes.add(f.locate(folder), len(entries))
	}
	var names []string
	for _, entry := range entries {
		name := folder + entry.Name()
		switch {
		case !strings.HasPrefix(name, prefix) || !ValidName(entry.Name()):
		case !entry.IsDir() && !f.linksToFolder(name, entry):
			if name > after {
				names = append(names, name)
			}
		case name+"/" > after || strings.HasPrefix(after, name+"/"):
			names = append(names, name+"/")
		}
	}
	slices.Sort(names)
	return names, err
}

// below returns what a name in a folder is compared with, in place of a prefix or a bound for its whole path.
func below(folder, bound string) string {
	if rest, is := strings.CutPrefix(bound, folder); is {
		return rest
	} else if bound > folder {
		return "\xff"
	}
	return ""
}

// linksToFolder reports whether an entry is a symbolic link to a folder, as after an operator has moved the
// history to another disk.
func (f *Folder) linksToFolder(name string, entry fs.DirEntry) bool {
	if entry.Type()&fs.ModeSymlink == 0 {
		return false
	}
	info, err := os.Stat(f.locate(name))
	return err == nil && info.IsDir()
}

// Delete removes an object, and the folders that are empty then. A missing object is no error.
func (f *Folder) Delete(name string) error {
	if !ValidName(name) {
		return ErrName
	}
	err := syscall.Unlink(f.locate(name))
	if isMissing(err) {
		return f.checkRoot()
	}
	if err != nil {
		return &fs.PathError{Op: "remove", Path: f.locate(name), Err: err}
	}
	folder := path.Dir(name)
	for folder != "." && syscall.Rmdir(f.locate(folder)) == nil {
		folder = path.Dir(folder)
	}
	return syncFolder(f.locate(folder))
}
