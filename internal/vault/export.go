package vault

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"
)

// Export writes the entries that Walk yields as an mbox (RFC 4155) with the quoting of mboxrd, and returns their
// number. Entries that do not open are left out, and the error at the end counts them by reason.
func (v *Vault) Export(ctx context.Context, to io.Writer, q Query) (messages int, err error) {
	out := bufio.NewWriterSize(to, 64<<10)
	reasons := []error{ErrOtherKey, ErrKeyMissing, ErrDamaged}
	skipped := make([]int, len(reasons))
walk:
	for e, err := range v.Walk(ctx, q) {
		var m *message
		if err == nil {
			m, err = v.openVerified(ctx, e)
		}
		for i, reason := range reasons {
			if errors.Is(err, reason) {
				skipped[i]++
				continue walk
			}
		}
		if errors.Is(err, ErrNone) { // removed since the list
			continue
		}
		if err == nil {
			err = writeMbox(out, &m.sealed.record.Card, m)
		}
		if err != nil {
			return messages, cmp.Or(err, out.Flush())
		}
		messages++
	}
	errs := []error{out.Flush()}
	for i, n := range skipped {
		if n > 0 {
			errs = append(errs, fmt.Errorf("%d left out: %w", n, reasons[i]))
		}
	}
	return messages, errors.Join(errs...)
}

// openVerified reads a message with pieces twice, as half a message cannot be taken back from an mbox.
func (v *Vault) openVerified(ctx context.Context, e Entry) (*message, error) {
	m, err := v.openMessage(ctx, e)
	if err != nil || len(m.sealed.record.Pieces) == 0 {
		return m, err
	}
	if _, err := io.Copy(io.Discard, m); err != nil {
		return nil, err
	}
	return v.openMessage(ctx, e)
}

// writeMbox writes one message, with LF for CRLF. Errors of out stay in it, and its last write returns them.
func writeMbox(out *bufio.Writer, c *Card, message io.Reader) error {
	sender := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.IsControl(r) {
			return '_'
		}
		return r
	}, cmp.Or(c.Envelope.From, "MAILER-DAEMON"))
	fmt.Fprintf(out, "From %s %s\n", sender, c.Received.UTC().Format(time.ANSIC))
	in := bufio.NewReaderSize(message, 64<<10)
	for atStart := true; ; {
		line, err := in.ReadSlice('\n')
		if err == bufio.ErrBufferFull && bytes.HasSuffix(line, []byte("\r")) {
			line, _ = line[:len(line)-1], in.UnreadByte() // its LF may come next
		}
		if atStart && bytes.HasPrefix(bytes.TrimLeft(line, ">"), []byte("From ")) {
			out.WriteByte('>')
		}
		if len(line) > 0 {
			atStart = err == nil
		}
		if text, ok := bytes.CutSuffix(line, []byte("\r\n")); ok {
			out.Write(text)
			out.WriteByte('\n')
		} else {
			out.Write(line)
		}
		switch {
		case err == io.EOF && !atStart:
			out.WriteByte('\n')
			fallthrough
		case err == io.EOF:
			return out.WriteByte('\n')
		case err != nil && err != bufio.ErrBufferFull:
			return err
		}
	}
}
