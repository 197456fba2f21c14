package scan

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"sluice/internal/parse/mailfile"
)

// A Reader reads the messages that a command names, and tells on standard error what it leaves out.
type Reader struct {
	mailfile.Reader
	progress
}

// NewReader returns a reader of messages up to limit. On a terminal it shows how far it is, after the label.
func NewReader(stdin io.Reader, stderr io.Writer, label string, limit int) *Reader {
	r := &Reader{Reader: mailfile.Reader{Limit: limit, Stdin: stdin}}
	if label != "" && IsTerminal(stderr) {
		r.progress = progress{terminal: stderr, label: label}
	}
	r.Note = func(line string) {
		r.erase()
		fmt.Fprintf(stderr, "sluice: %s\n", line)
	}
	return r
}

// ReadEach calls f with each message, like mailfile.Reader.Read.
func (r *Reader) ReadEach(files []string, f func(name string, content []byte)) error {
	defer r.erase()
	return r.Read(files, func(name string, content []byte) {
		f(name, content)
		r.count(len(content))
	})
}

// Sort has s read the sources, and shows how far it is.
func (r *Reader) Sort(ctx context.Context, s *mailfile.Sorter, sources []mailfile.Source) error {
	defer r.erase()
	take, pass := s.Take, s.Pass
	s.Stdin = r.Stdin
	s.Take = func(kind mailfile.Kind, name string, content []byte) error {
		r.count(len(content))
		return take(kind, name, content)
	}
	s.Pass = func() error {
		r.count(0)
		if pass == nil {
			return nil
		}
		return pass()
	}
	return s.Read(ctx, sources)
}

// NewWriter returns a buffer for results, which may share a terminal with the line of progress.
func (p *progress) NewWriter(to io.Writer) *bufio.Writer {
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
	if !is {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// progressEvery is the time between two states of the line, and before the first: quick commands show none.
const progressEvery = 250 * time.Millisecond

// A progress is a line on a terminal that counts messages. The zero value shows nothing.
type progress struct {
	terminal io.Writer
	label    string
	flush    func() error // ends the line that results have begun on the same terminal; may be nil

	messages int
	size     int64
	next     time.Time
	shown    bool
}

func (p *progress) count(size int) {
	if p.terminal == nil {
		return
	}
	p.messages, p.size = p.messages+1, p.size+int64(size)
	now := time.Now()
	if now.Before(p.next) {
		return
	}
	p.next = now.Add(progressEvery)
	if p.messages == 1 {
		return
	}
	if p.flush != nil {
		_ = p.flush() // the last one returns the error again
	}
	fmt.Fprintf(p.terminal, "\r\x1b[K%s: %d messages, %d MiB", p.label, p.messages, p.size>>20)
	p.shown = true
}

func (p *progress) erase() {
	if p.shown {
		fmt.Fprint(p.terminal, "\r\x1b[K")
		p.shown = false
	}
}

// An erasingWriter takes the line of progress away before it writes.
type erasingWriter struct {
	progress *progress
	out      io.Writer
}

func (w erasingWriter) Write(b []byte) (int, error) {
	w.progress.erase()
	return w.out.Write(b)
}
