package scan

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/mattn/go-isatty"

	"sluice/mail/mailfile"
)

// A Reader reads the messages that a command names, and tells on standard error what it leaves out.
type Reader struct {
	mailfile.Reader
	Progress
}

// NewReader returns a reader of messages up to limit. On a terminal it shows how far it is, after the label.
func NewReader(stdin io.Reader, stderr io.Writer, label string, limit int) *Reader {
	r := &Reader{Reader: mailfile.Reader{Limit: limit, Stdin: stdin}, Progress: NewProgress(stderr, label)}
	r.Note = func(line string) {
		r.Erase()
		fmt.Fprintf(stderr, "sluice: %s\n", line)
	}
	return r
}

// ReadEach calls f with each message, like mailfile.Reader.Read.
func (r *Reader) ReadEach(files []string, f func(name string, content []byte)) error {
	defer r.Erase()
	return r.Read(files, func(name string, content []byte) {
		f(name, content)
		r.Add(1, int64(len(content)))
	})
}

// Sort has s read the sources, and shows how far it is.
func (r *Reader) Sort(ctx context.Context, s *mailfile.Sorter, sources []mailfile.Source) error {
	defer r.Erase()
	take, pass := s.Take, s.Pass
	s.Stdin = r.Stdin
	s.Take = func(kind mailfile.Kind, name string, content []byte) error {
		r.Add(1, int64(len(content)))
		return take(kind, name, content)
	}
	s.Pass = func() error {
		r.Add(1, 0)
		if pass == nil {
			return nil
		}
		return pass()
	}
	return s.Read(ctx, sources)
}

// NewWriter returns a buffer for results, which may share a terminal with the line of progress.
func (p *Progress) NewWriter(to io.Writer) *bufio.Writer {
	out := bufio.NewWriter(erasingWriter{p, to})
	p.flush = out.Flush
	return out
}

// ExplainLimit adds to an error of reading what the limit means if it is limits.max_message.
func ExplainLimit(err error) error {
	if errors.Is(err, mailfile.ErrTooLarge) {
		return fmt.Errorf("%w\nwhat is larger than limits.max_message would be rejected: 552 5.3.4", err)
	}
	return err
}

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	f, is := w.(*os.File)
	return is && isatty.IsTerminal(f.Fd())
}

// ProgressEvery is the time between two states of the line, and before the first: quick commands show none.
const ProgressEvery = 250 * time.Millisecond

// A Progress is a line on a terminal that counts messages. The zero value shows nothing.
type Progress struct {
	terminal io.Writer
	label    string
	flush    func() error // ends the line that results have begun on the same terminal; may be nil

	messages int
	size     int64
	next     time.Time
	shown    bool
}

// NewProgress returns a line that begins with the label. It shows nothing without a label or a terminal.
func NewProgress(stderr io.Writer, label string) Progress {
	if label == "" || !IsTerminal(stderr) {
		return Progress{}
	}
	return Progress{terminal: stderr, label: label}
}

// Add counts messages with their size in octets, which is 0 if it is not known.
func (p *Progress) Add(messages int, size int64) {
	if p.terminal == nil {
		return
	}
	p.messages, p.size = p.messages+messages, p.size+size
	now := time.Now()
	if now.Before(p.next) {
		return
	}
	isFirst := p.next.IsZero()
	p.next = now.Add(ProgressEvery)
	if isFirst {
		return
	}
	if p.flush != nil {
		_ = p.flush() // the last one returns the error again
	}
	fmt.Fprintf(p.terminal, "\r\x1b[K%s: %d messages", p.label, p.messages)
	if p.size > 0 {
		fmt.Fprintf(p.terminal, ", %d MiB", p.size>>20)
	}
	p.shown = true
}

// Erase takes the line away.
func (p *Progress) Erase() {
	if p.shown {
		fmt.Fprint(p.terminal, "\r\x1b[K")
		p.shown = false
	}
}

// An erasingWriter takes the line of progress away before it writes.
type erasingWriter struct {
	progress *Progress
	out      io.Writer
}

func (w erasingWriter) Write(b []byte) (int, error) {
	w.progress.Erase()
	return w.out.Write(b)
}
