package wire

import (
	"errors"
	"fmt"
)

// Errors of the functions that parse arguments. They may be wrapped. None contains any
// of the input.
var (
	// ErrSyntax: the argument is missing or has no recognisable form.
	ErrSyntax = errors.New("syntax error in argument")
	// ErrPath: a path is malformed (RFC 5321 section 4.1.2).
	ErrPath = errors.New("malformed path")
	// ErrPathLong: a path, local part or domain is too long (RFC 5321 section 4.5.3.1).
	ErrPathLong = errors.New("path too long")
	// ErrRouting: a recipient's local part asks its server to relay to another host.
	ErrRouting = errors.New("routing in local part")
	// ErrUTF8: a path has UTF-8, but MAIL has no parameter SMTPUTF8 (RFC 6531 section 3.5).
	ErrUTF8 = errors.New("address needs SMTPUTF8")
	// ErrParameter: a parameter is unknown, or was not offered and cannot be
	// dropped (RFC 5321 section 4.1.1.11).
	ErrParameter = errors.New("parameter not offered")
	// ErrParamTwice: a parameter was given twice.
	ErrParamTwice = errors.New("parameter given twice")
	// ErrParamValue: a parameter lacks a value, must not have one, or has a wrong one.
	ErrParamValue = errors.New("bad parameter value")
	// ErrSizeHuge: SIZE does not fit into 63 bits (RFC 1870 section 6).
	ErrSizeHuge = errors.New("declared size too large")
)

// errReversePath is ErrPath for the path in MAIL, which has a reply of its own.
var errReversePath = fmt.Errorf("reverse-path: %w", ErrPath)

// ReplyForParse returns the reply to an argument that a parser refused with
// err. The client made a mistake, so it is always a 5xx.
func ReplyForParse(err error) Reply {
	for _, known := range parseReplies {
		if errors.Is(err, known.err) {
			return known.reply
		}
	}
	return ReplyArgument
}
