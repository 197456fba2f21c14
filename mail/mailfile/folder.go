package mailfile

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// readFolder reads the files below a folder, in the order of their names. It passes over what is hidden, links to
// folders, anything but regular files, and everything in a Maildir except its messages and folders.
func (r *Reader) readFolder(folder string) {
	entries, err := os.ReadDir(folder)
	r.fail(folder, err)
	maildir := isFolder(folder, "cur") && isFolder(folder, "new")
	for _, e := range entries {
		name, path := e.Name(), filepath.Join(folder, e.Name())
		switch {
		case strings.HasPrefix(name, ".") && !isFolder(path, "cur") && !isFolder(path, "new"):
		case maildir && (name == "tmp" || !e.IsDir()):
		case r.Good && isJunk(name, e.IsDir()):
			r.noteJunk(path)
		case e.IsDir():
			r.readFolder(path)
		default:
			if info, err := os.Stat(path); err != nil {
				r.fail(path, err)
			} else if info.Mode().IsRegular() {
				r.skipOrFail(path, r.readFile(path))
			}
		}
	}
}

func isFolder(parent, name string) bool {
	info, err := os.Stat(filepath.Join(parent, name))
	return err == nil && info.IsDir()
}

// skipOrFail takes the result of a file in a folder or archive, where it is no error to be something else than mail.
func (r *Reader) skipOrFail(name string, err error) {
	what, is := errors.AsType[NotMessage](err)
	if !is {
		r.fail(name, err)
		return
	}
	if r.sorter != nil {
		r.sorter.addSkipped(name, what)
		r.sorter.pass()
		return
	}
	if r.skipped == nil {
		r.skipped = map[NotMessage]int{}
	}
	r.skipped[what]++
}

func (r *Reader) noteJunk(path string) {
	if r.Note != nil {
		r.Note(path + ": left out, as junk and trash are not good mail")
	}
}

// noteSkipped tells in one line what has been skipped below path.
func (r *Reader) noteSkipped(path string) {
	var kinds []string
	for _, what := range slices.Sorted(maps.Keys(r.skipped)) {
		kinds = append(kinds, fmt.Sprintf("%d × %s", r.skipped[what], string(what)))
	}
	clear(r.skipped)
	if len(kinds) > 0 && r.Note != nil {
		r.Note(path + ": skipped what is not a message: " + strings.Join(kinds, ", "))
	}
}
