package mailfile

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
)

const (
	// maxDepth is the largest number of layers of packing: a .tar.gz with compressed messages has 3.
	maxDepth = 4
	// All layers of a file together may unpack to freeUnpacked and maxRatio times its size. Mail shrinks 2 to 20 times.
	freeUnpacked, maxRatio = 64 << 20, 200
	// maxWindow is the most memory that a compressed file may ask for: 64 MiB, as "xz -9" does.
	maxWindow = 64 << 20
	// maxInnerWindow is that for a file inside such a one, whose memory is in use meanwhile: 8 MiB, as "xz -6" asks for.
	maxInnerWindow = 8 << 20
	// maxHeldZip is the largest zip archive in a pipe or another archive, which has to be held in memory.
	maxHeldZip = 256 << 20
)

var (
	errDeep      = fmt.Errorf("packed more often than the limit, %d times", maxDepth)
	errBomb      = fmt.Errorf("unpacks to more than the limit, %d MiB and %d times its size", freeUnpacked>>20, maxRatio)
	errWindow    = fmt.Errorf("compressed with a window above the limit, %d MiB (%d MiB inside xz or zstd); unpack it first", maxWindow>>20, maxInnerWindow>>20)
	errEncrypted = errors.New("encrypted with a password; unpack it first")
)

// A budget bounds what one file unpacks to.
type budget struct {
	packed, unpacked int64
	most             int64 // a further bound of unpacked; 0: none
	windows          int   // layers of xz and zstd that are open
}

func (b *budget) check() error {
	switch {
	case b.most > 0 && b.unpacked > b.most:
		return fmt.Errorf("%w: it unpacks to more than %d bytes", ErrTooLarge, b.most)
	case b.unpacked > freeUnpacked+maxRatio*b.packed:
		return errBomb
	}
	return nil
}

// findPacking returns the name of the compression or archive with which head begins, or "".
func findPacking(head []byte) string {
	has := func(at int, magic string) bool { return len(head) > at && bytes.HasPrefix(head[at:], []byte(magic)) }
	switch {
	case has(0, "\x1f\x8b"):
		return "gzip"
	case has(0, "BZh") && (has(4, "1AY&SY") || has(4, "\x17rE8P\x90")):
		return "bzip2"
	case has(0, "\xfd7zXZ\x00"):
		return "xz"
	case has(0, "\x28\xb5\x2f\xfd"):
		return "zstd"
	case has(0, "PK\x03\x04"), has(0, "PK\x05\x06"):
		return "zip"
	case (has(257, "ustar\x0000") || has(257, "ustar  \x00")) && checkText(head[:257]) != nil: // a sender cannot make his message one
		return "tar"
	}
	return ""
}

// unpack reads the messages inside s.
func (r *Reader) unpack(s source, packing string) (err error) {
	if s.depth == maxDepth {
		return errDeep
	}
	var in io.Reader
	window := uint64(maxWindow)
	if packing == "xz" || packing == "zstd" {
		r.budget.windows++
		if r.budget.windows > 1 {
			window = maxInnerWindow
		}
		defer func() { r.budget.windows-- }()
	}
	switch packing {
	case "zip", "tar":
		return r.readArchive(s, packing)
	case "gzip":
		in, err = gzip.NewReader(s.in)
	case "bzip2":
		in = bzip2.NewReader(s.in)
	case "xz":
		if r.single || r.foreign {
			return anXZ
		}
		in, err = xz.ReaderConfig{DictCap: int(window)}.NewReader(s.in)
	case "zstd":
		var z *zstd.Decoder
		if z, err = zstd.NewReader(s.in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(window), zstd.WithDecoderMaxMemory(window)); err == nil {
			defer z.Close()
			in = z
		}
	}
	if err == nil {
		err = r.readSource(r.inside(s, s.name, in))
	}
	return explainUnpacking(packing, err)
}

func explainUnpacking(packing string, err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF), err == io.EOF:
		return fmt.Errorf("a %s file that is cut off", packing)
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded), errors.As(err, new(*lzma.ErrDictSize)):
		return errWindow
	}
	return err
}

// inside returns the source for what comes out of s.
func (r *Reader) inside(s source, name string, in io.Reader) source {
	return source{name: name, in: &meter{in: in, count: &r.budget.unpacked, check: r.checkUnpacking}, depth: s.depth + 1}
}

// checkUnpacking returns an error if no more is to be unpacked.
func (r *Reader) checkUnpacking() error {
	if r.sorter != nil && r.sorter.stopped() {
		return r.sorter.err
	}
	return r.budget.check()
}

// readArchive reads an archive like a folder.
func (r *Reader) readArchive(s source, packing string) error {
	before := r.count + len(r.errs)
	walk := r.walkTar
	if packing == "zip" {
		walk = r.walkZip
	}
	junk := "" // what was last left out
	var archive place
	if r.sorter != nil {
		archive = r.sorter.at
	}
	err := walk(s, func(path string, open func() (io.ReadCloser, error)) error {
		path = strings.Map(showRune, strings.ReplaceAll(path, `\`, "/"))
		levels := strings.Split(path, "/")
		for i, level := range levels {
			if r.Good && isJunk(level, i < len(levels)-1) {
				if at := strings.Join(levels[:i+1], "/"); at != junk {
					junk = at
					r.noteJunk(s.name + "/" + at)
				}
				return nil
			}
		}
		if strings.HasPrefix(levels[len(levels)-1], ".") || r.sorter != nil && !r.sorter.enterArchive(archive, levels) {
			return nil
		}
		name := s.name + "/" + path
		in, err := open()
		if err == nil {
			err = r.readSource(r.inside(s, name, in))
			in.Close()
		}
		if over := r.budget.check(); over != nil {
			return over
		}
		r.skipOrFail(name, explainUnpacking(packing, err))
		return nil
	})
	if err == nil && r.count+len(r.errs) == before && r.sorter == nil {
		return NotMessage("a " + packing + " archive without mail")
	}
	return explainUnpacking(packing, err)
}

// showRune keeps the name of an entry from controlling the terminal.
func showRune(c rune) rune {
	if !unicode.IsGraphic(c) {
		return '?'
	}
	return c
}

// A visitor is called with each file of an archive. Its error ends the walk.
type visitor func(path string, open func() (io.ReadCloser, error)) error

func (r *Reader) walkTar(s source, visit visitor) error {
	for t := tar.NewReader(s.in); !r.done(); {
		h, err := t.Next()
		if err == io.EOF {
			break
		}
		if err == nil && h.Typeflag == tar.TypeReg {
			err = visit(h.Name, func() (io.ReadCloser, error) { return io.NopCloser(t), nil })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *Reader) walkZip(s source, visit visitor) error {
	if s.file != nil {
		r.budget.packed = s.file.Size()
	} else if r.sorter != nil {
		return r.streamZip(bufio.NewReader(s.in), visit)
	} else {
		most := int64(maxHeldZip)
		if r.single {
			most = min(most, int64(r.Limit))
		}
		all, err := readAtMost(s.in, most, fmt.Errorf("a zip archive above the limit for one that is not a file of its own, %d bytes", most))
		if err != nil {
			return err
		}
		s.file = io.NewSectionReader(bytes.NewReader(all), 0, int64(len(all)))
	}
	z, err := zip.NewReader(s.file, s.file.Size())
	if err != nil {
		return fmt.Errorf("a zip archive that is damaged or cut off: %w", err)
	}
	for _, f := range z.File {
		open := f.Open
		if f.Flags&1 != 0 {
			open = func() (io.ReadCloser, error) { return nil, errEncrypted }
		}
		if f.Mode().IsRegular() && !r.done() {
			if err := visit(f.Name, open); err != nil {
				return err
			}
		}
	}
	return nil
}
