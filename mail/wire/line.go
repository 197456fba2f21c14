package wire

import (
	"bytes"
	"errors"
)

var (
	// ErrBareNewline: a command line has a CR inside (RFC 5321 section 2.3.8). The client
	// may have meant two lines.
	ErrBareNewline = errors.New("bare newline in command")

	// ErrLineLong: a command line is longer than MaxCommandLine.
	ErrLineLong = errors.New("command line too long")
)

// Line returns the first command line in b without its line end, and n, its
// length with the line end. line is a sub-slice of b.
//
// ErrShort: no line is complete yet; n is 0. ErrBareNewline: the line has a
// CR that is not part of its end. ErrLineLong: the line and its end are
// longer than MaxCommandLine; n is 0 if the end is not in b.
//
// QUIRK: a line may end with an LF and any number of CRs before it, not only
// with CRLF. Shell scripts send LF alone; programs that write CRLF to a stream
// in text mode send CR CR LF. This is safe, as it applies only to commands: a
// Framer finds the end of message data.
func Line(b []byte) (line []byte, n int, err error) {
	end := bytes.IndexByte(b, '\n')
	switch {
	case end < 0 && len(b) >= MaxCommandLine:
		return nil, 0, ErrLineLong
	case end < 0:
		return nil, 0, ErrShort
	case end >= MaxCommandLine:
		return nil, end + 1, ErrLineLong
	}
	line = bytes.TrimRight(b[:end], "\r")
	if bytes.IndexByte(line, '\r') >= 0 {
		return nil, end + 1, ErrBareNewline
	}
	return line, end + 1, nil
}
