package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
)

// MaxLine is the longest line of a list: 1 MiB, some 30,000 addresses with commas between them.
const MaxLine = 1 << 20

// MaxKey is the largest file with keys or certificates: 16 MiB. All public authorities together have 0.3 MiB.
const MaxKey = 16 << 20

// Errors of reading.
var (
	ErrFolder   = errors.New("is a directory, not a file")
	ErrLongLine = errors.New("a line is longer than 1MiB")
)

// A TooLarge is the error for a file with more than that many bytes.
type TooLarge int

func (n TooLarge) Error() string {
	switch {
	case n%(1<<20) == 0:
		return fmt.Sprintf("larger than %dMiB", n>>20)
	case n%(1<<10) == 0:
		return fmt.Sprintf("larger than %dKiB", n>>10)
	}
	return fmt.Sprintf("larger than %d bytes", int(n))
}

// Read returns the bytes of a file that has at most limit of them. The error is an *fs.PathError.
func Read(name string, limit int) ([]byte, error) { return read(name, limit, limit) }

// ReadList is Read for a file of lines. It stops at a line that is longer than MaxLine, so a device
// such as /dev/zero is refused long before the limit.
func ReadList(name string, limit int) ([]byte, error) { return read(name, limit, MaxLine) }

// ReadKey returns a file with keys or certificates, as CleanKey leaves it.
func ReadKey(name string) ([]byte, error) {
	content, err := Read(name, MaxKey)
	return CleanKey(content), err
}

func read(name string, limit, lineLimit int) ([]byte, error) {
	const step = 64 << 10
	fail := func(err error) ([]byte, error) { return nil, &fs.PathError{Op: "read", Path: name, Err: err} }
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return fail(ErrFolder)
	case info.Size() > int64(limit):
		return fail(TooLarge(limit))
	}
	all := make([]byte, 0, info.Size()+1)
	for line := 0; ; { // where the last line begins
		if len(all) == cap(all) {
			all = slices.Grow(all, min(max(len(all), step), limit+1-len(all)))
		}
		n, err := f.Read(all[len(all):min(len(all)+step, cap(all))])
		fresh := all[len(all) : len(all)+n]
		end := max(bytes.LastIndexByte(fresh, '\n'), bytes.LastIndexByte(fresh, '\r'))
		if end < 0 {
			end = max(bytes.LastIndex(fresh, []byte("\u0085")), bytes.LastIndex(fresh, []byte("\u2028")))
		}
		if end >= 0 {
			line = len(all) + end + 1
		}
		switch all = all[:len(all)+n]; {
		case len(all) > limit:
			return fail(TooLarge(limit))
		case len(all)-line > lineLimit:
			return fail(ErrLongLine)
		case err == io.EOF:
			return all, nil
		case err != nil:
			return nil, err
		}
	}
}
