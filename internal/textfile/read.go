package textfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// MaxLine is the longest line of a list: 1 MiB, some 30,000 addresses with commas between them.
const MaxLine = 1 << 20

// MaxKey is the largest file with keys or certificates: 16 MiB. All public authorities together have 0.3 MiB.
const MaxKey = 16 << 20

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
func Read(name string, limit int) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	tooLarge := &fs.PathError{Op: "read", Path: name, Err: TooLarge(limit)}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > int64(limit) {
		return nil, tooLarge
	}
	content, err := io.ReadAll(io.LimitReader(f, int64(limit)+1)) // a pipe or a device has no size
	if len(content) > limit {
		return nil, tooLarge
	}
	return content, err
}

// ReadKey returns a file with keys or certificates, as CleanKey leaves it. The error is an *fs.PathError.
func ReadKey(name string) ([]byte, error) {
	content, err := Read(name, MaxKey)
	if err != nil {
		return nil, err
	}
	if err := CheckEncoding(content); err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return CleanKey(content), nil
}
