package mailfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"sluice/internal/textfile"
)

const byteOrderMark = "\xef\xbb\xbf"

var (
	crlf     = []byte("\r\n")
	mboxMark = []byte("From ") // begins the separator before each message of an mbox (RFC 4155)
)

// readText reads a message, an mbox or an .emlx file.
func (r *Reader) readText(name string, file io.Reader) error {
	in := r.borrow(transform.NewReader(file, unicode.BOMOverride(transform.Nop)))
	defer r.giveBack(in)
	head, err := skipLead(in)
	if err == nil && endsLinesInCR(head) {
		in = r.borrow(&crReader{in: in})
		defer r.giveBack(in)
		head, err = skipLead(in)
	}
	if err != nil {
		return err
	}
	if err := textfile.CheckEncoding(head[:min(len(head), 32)]); err != nil { // further on, a message may have any bytes
		return err
	}
	line, rest, _ := bytes.Cut(head, []byte("\n"))
	if size, err := strconv.ParseUint(string(bytes.TrimSpace(line[:min(len(line), 32)])), 10, 63); err == nil && fieldName(rest) != nil && checkText(rest) == nil {
		_, _ = in.Discard(len(line) + 1) // it is in the buffer
		return r.readEmlx(name, in, size)
	}
	if bytes.HasPrefix(head, mboxMark) && fieldName(head) == nil && (isDated(line) || checkText(bytes.TrimLeft(rest, "\r\n")) == nil) {
		_, _ = in.ReadSlice('\n') // the next read reports an error
		return r.readMbox(name, in)
	}
	if err := checkText(head); err != nil {
		return err
	}
	return r.readSingle(name, in)
}

// skipLead drops byte order marks and white space, and returns the beginning of what follows.
func skipLead(in *bufio.Reader) ([]byte, error) {
	for {
		head, err := in.Peek(readBuffer)
		if err != nil && err != io.EOF {
			return nil, err
		}
		lead := len(head) - len(bytes.TrimLeft(head, byteOrderMark+" \t\r\n"))
		if lead == 0 {
			return head, nil
		}
		_, _ = in.Discard(lead) // it is in the buffer
	}
}

// endsLinesInCR reports whether lines end in CR alone, as old Mac programs write them.
func endsLinesInCR(head []byte) bool {
	at := bytes.IndexAny(head, "\r\n")
	return at >= 0 && !bytes.HasPrefix(bytes.TrimLeft(head[at:], "\r"), []byte("\n")) && bytes.Count(head, crlf[:1]) > 3*bytes.Count(head, crlf[1:])
}

// A crReader turns CR and CRLF into LF.
type crReader struct {
	in      io.Reader
	afterCR bool
}

func (c *crReader) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	out := p[:0]
	for _, b := range p[:n] {
		if b == '\r' {
			out = append(out, '\n')
		} else if b != '\n' || !c.afterCR {
			out = append(out, b)
		}
		c.afterCR = b == '\r'
	}
	return len(out), err
}

// readEmlx reads what follows the first line of Apple Mail's file: a message of that size, and a property list.
func (r *Reader) readEmlx(name string, in io.Reader, size uint64) error {
	all, err := readAtMost(in, int64(r.Limit)+readBuffer, r.tooLarge())
	if err != nil {
		return err
	}
	// The size is wrong once line ends have been converted, so the list decides.
	list := bytes.LastIndex(all, []byte("<?xml"))
	switch {
	case size != uint64(len(all)) && list >= 0 && bytes.HasSuffix(bytes.TrimSpace(all), []byte("</plist>")):
		all = all[:list]
	case size > uint64(len(all)):
		return errors.New("an .emlx file that is cut off")
	}
	message := r.borrow(bytes.NewReader(all))
	defer r.giveBack(message)
	return r.readSingle(name, message)
}

func (r *Reader) readSingle(name string, in *bufio.Reader) error {
	_, err := r.readMessage(in, false)
	if err == nil {
		r.give(name, r.content)
	}
	return err
}

// readMbox reads what follows the first separator. If there are several messages, they are numbered.
func (r *Reader) readMbox(name string, in *bufio.Reader) (err error) {
	r.inMbox = true
	defer func() { r.inMbox = false }()
	for n, more := 1, true; more && !r.done(); n++ {
		if more, err = r.readMessage(in, true); err == nil {
			r.content = bytes.TrimLeft(r.content, byteOrderMark+"\r\n")
			err = checkText(r.content)
		}
		if !more && n == 1 && err != nil {
			return err
		}
		as := name
		if more || n > 1 {
			as = fmt.Sprintf("%s#%d", name, n)
		}
		switch {
		case err == nil:
			r.give(as, r.content)
		case !more && !errors.Is(err, ErrTooLarge) && !errors.As(err, new(NotMessage)):
			return err // of the file
		default:
			r.skipOrFail(as, err)
		}
	}
	return nil
}

// readMessage reads the next message into r.content and reports whether another follows. If the first line ends
// in LF alone or in CR CR LF, as in files, all such ends become CRLF. Otherwise the message is not changed, so that
// the filters see a sender's stray line ends.
func (r *Reader) readMessage(in *bufio.Reader, mbox bool) (more bool, err error) {
	r.content = r.content[:0]
	blank, start, large := false, true, false // the last line was empty; a line begins; the message is too large
	ending := ""                              // of the first line
	for err != io.EOF {
		more = mbox && start && isSeparatorNext(in, blank)
		var line []byte
		if line, err = in.ReadSlice('\n'); err != nil && err != io.EOF && err != bufio.ErrBufferFull {
			return false, err
		}
		if more {
			break
		}
		if start && mbox {
			line, blank = unquote(line), isBlank(line)
		}
		start = err == nil
		large = large || len(r.content)+len(line) > r.Limit+1
		if large {
			if !mbox {
				break
			}
			continue
		}
		r.content = append(r.content, line...)
		if start {
			end := findEnding(r.content)
			if ending == "" {
				ending = end
			}
			if end == ending && end != "\r\n" {
				r.content = append(r.content[:len(r.content)-len(end)], crlf...)
			}
		}
	}
	if mbox && bytes.HasSuffix(r.content, []byte("\r\n\r\n")) {
		r.content = r.content[:len(r.content)-len(crlf)] // the empty line belongs to the mbox
	}
	if large || len(r.content) > r.Limit {
		return more, r.tooLarge()
	}
	return more, nil
}

// findEnding returns the line end of b, which ends in LF.
func findEnding(b []byte) string {
	switch {
	case bytes.HasSuffix(b, []byte("\r\r\n")):
		return "\r\r\n"
	case bytes.HasSuffix(b, crlf):
		return "\r\n"
	}
	return "\n"
}

// unquote removes the ">" before a line that would otherwise look like a separator (mboxrd).
func unquote(line []byte) []byte {
	if rest := bytes.TrimLeft(line, ">"); len(rest) < len(line) && bytes.HasPrefix(rest, mboxMark) {
		return line[1:]
	}
	return line
}

// isSeparatorNext reports whether the next line of an mbox is a separator: "From " with a date or at most one word,
// and then a header. Not all programs write an empty line before it, or quote the other lines that begin so.
func isSeparatorNext(in *bufio.Reader, afterBlank bool) bool {
	const ahead, headerLines = 4 << 10, 20
	next, _ := in.Peek(len(byteOrderMark) + len(mboxMark)) // the next read reports an error
	if !bytes.HasPrefix(bytes.TrimPrefix(next, []byte(byteOrderMark)), mboxMark) {
		return false
	}
	next, _ = in.Peek(ahead)
	line, rest, _ := bytes.Cut(next, []byte("\n"))
	_, words, _ := bytes.Cut(line, mboxMark)
	words = bytes.TrimSpace(words)
	dated := isDated(line)
	if !dated && (bytes.ContainsAny(words, " \t") || len(words) > 1 && !bytes.Contains(words, []byte("@")) && string(words) != "MAILER-DAEMON") {
		return false
	}
	if dated && afterBlank { // so certain that a stray line may come before the header
		rest = bytes.TrimLeft(rest, byteOrderMark+"\r\n")
	} else if fieldName(rest) == nil {
		return false
	}
	n := 0
	for line := range bytes.Lines(rest) {
		n++
		if isBlank(line) {
			break
		}
		if isMailField(fieldName(line)) || n == headerLines && fieldName(rest) != nil {
			return true
		}
		if n == headerLines {
			break
		}
	}
	return false
}

// mboxDate matches a time and a year, in either order, with which a line ends but for a zone.
var mboxDate = regexp.MustCompile(`(\d:\d\d\b.*\b(19|20)\d\d|\b(19|20)\d\d\b.*\d:\d\d)(Z|[-+.:\d]*)(\s+([-+]\d\d:?\d\d|\(?[A-Z]{1,5}\)?|remote from \S+))*\s*$`)

func isDated(line []byte) bool { return len(line) <= 1<<10 && mboxDate.Match(line) }
