package linklist

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"io"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"sluice/internal/textfile"
	"sluice/mail/dnsname"
)

const (
	// mostSize is the largest list, unpacked: 256 MiB, in which two million URLs have room. It ends an endless one.
	mostSize = 256 << 20
	// mostLine is the longest line: 64 KiB, twice what is read of a link. Longer ones are skipped.
	mostLine = 64 << 10
	// fewSkipped is how many lines without an entry any list may have, such as a title: 10. Beyond that, a text is a
	// list only if most of its lines have one.
	fewSkipped = 10
	// EntryMemory is what one entry may need: 8 octets in the edition in force, and twice that in the next one while
	// it grows.
	EntryMemory = 24
)

// An edition is a list as it was read once. It does not change.
type edition struct {
	hashes       []uint64 // sorted
	skipped      int      // lines that are neither entries nor comments
	firstSkipped int      // the number of the first of them
	version      version
	changed      time.Time // when its entries last changed, or a later time
}

func (e *edition) has(hash uint64) bool {
	_, found := slices.BinarySearch(e.hashes, hash)
	return found
}

// readEdition reads a list of at most mostEntries entries, which may be compressed by gzip. What is wrong with the
// content is a *Problem; other errors are those of r.
func readEdition(r io.Reader, mostEntries int) (*edition, error) {
	lines, err := scanLines(r, mostSize)
	if err != nil {
		return nil, err
	}
	e, count := new(edition), 0
	var f format
	for n := 1; lines.Scan(); n++ {
		if err := lines.Err(); err != nil {
			return nil, err // the line is cut off
		}
		if err := checkText(lines.Bytes(), n, count == 0); err != nil {
			return nil, err
		}
		entries, ok := f.readLine(textfile.Clean(lines.Text()))
		if !ok {
			e.skip(n)
		}
		for _, a := range entries {
			count++
			if count > mostEntries {
				return nil, newProblem(TooLarge, "it has more than %d entries (max_entries)", mostEntries)
			}
			e.add(a, mostEntries)
		}
	}
	switch {
	case lines.Err() != nil:
		return nil, lines.Err()
	case e.skipped > 0 && len(e.hashes) == 0, e.skipped > max(count, fewSkipped):
		return nil, newProblem(NoList, "it is no list of links or hosts; lines with neither: %d, the first is line %d", e.skipped, e.firstSkipped)
	case len(e.hashes) == 0:
		return nil, newProblem(Empty, "it has no entries")
	}
	slices.Sort(e.hashes)
	e.hashes = slices.Clone(slices.Compact(e.hashes))
	return e, nil
}

func (e *edition) skip(line int) {
	e.skipped++
	if e.skipped == 1 {
		e.firstSkipped = line
	}
}

// add adds an entry, unless it is in a private network: such an address means another host at each site.
func (e *edition) add(a address, mostEntries int) {
	if dnsname.IsIP(a.host) {
		if ip, _ := netip.ParseAddr(a.host); !ip.IsGlobalUnicast() || ip.IsPrivate() {
			return
		}
	}
	if n := len(e.hashes); n == cap(e.hashes) { // append could take more than EntryMemory allows
		e.hashes = append(make([]uint64, 0, min(2*n+1024, mostEntries)), e.hashes...)
	}
	e.hashes = append(e.hashes, a.hash())
}

// checkText returns a Problem if line n shows that the content is something else than a list.
func checkText(line []byte, n int, isBeforeEntries bool) error {
	line = bytes.TrimSpace(line)
	if bytes.IndexByte(line, 0) >= 0 {
		return newProblem(NoList, "it is an archive or other binary data (line %d); want text in UTF-8, or its gzip", n)
	}
	if len(line) == 0 || !strings.Contains("<{[", string(line[:1])) {
		return nil
	}
	begin := strings.ToLower(string(line[:min(len(line), len("<!doctype"))]))
	switch {
	case begin == "<!doctype", strings.HasPrefix(begin, "<html"), isBeforeEntries && begin[0] == '<':
		return newProblem(HTML, "it is a page in HTML or XML (line %d)", n)
	case isBeforeEntries && (begin[0] == '{' || begin == "[" || strings.HasPrefix(begin, "[{") || strings.HasPrefix(begin, `["`)):
		return newProblem(NoList, "it is JSON (line %d); want plain lines, CSV or a hosts file", n)
	}
	return nil
}

// scanLines returns the lines of r in UTF-8. The scanner fails after most octets.
func scanLines(r io.Reader, most int64) (*bufio.Scanner, error) {
	buffered := bufio.NewReader(&boundedReader{r, most})
	begin, err := buffered.Peek(2)
	if err != nil && err != io.EOF {
		return nil, err
	}
	r = buffered
	if string(begin) == "\x1f\x8b" {
		unpacked, err := gzip.NewReader(buffered)
		if err != nil {
			return nil, err
		}
		r = &boundedReader{unpacked, most}
	}
	lines := bufio.NewScanner(transform.NewReader(r, unicode.BOMOverride(transform.Nop)))
	lines.Buffer(nil, mostLine)
	lines.Split(new(splitter).split)
	return lines, nil
}

// A boundedReader fails at its limit, where io.LimitedReader would pass a part off as the whole.
type boundedReader struct {
	r    io.Reader
	left int64
}

func (b *boundedReader) Read(p []byte) (int, error) {
	n, err := b.r.Read(p)
	b.left -= int64(n)
	if b.left < 0 {
		return 0, newProblem(TooLarge, "it is larger than %d MiB, or has no end", mostSize>>20)
	}
	return n, err
}

// A splitter finds lines that end with LF, CR or both. It returns "?" for one that is too long.
type splitter struct{ isInLongLine bool }

func (s *splitter) split(data []byte, atEOF bool) (advance int, line []byte, err error) {
	end := bytes.IndexAny(data, "\r\n")
	switch {
	case end < 0 && len(data) >= mostLine, end == mostLine-1:
		s.isInLongLine = true
		return mostLine - 1, nil, nil
	case !atEOF && (end < 0 || data[end] == '\r' && end+1 == len(data)), len(data) == 0:
		return 0, nil, nil
	case end < 0:
		advance, line = len(data), data
	case bytes.HasPrefix(data[end:], []byte("\r\n")):
		advance, line = end+2, data[:end]
	default:
		advance, line = end+1, data[:end]
	}
	if s.isInLongLine {
		s.isInLongLine, line = false, []byte("?")
	}
	return advance, line, nil
}
