package wire

// A Fault is a set of defects in message data.
type Fault uint8

// The faults of message data. A bare CR or LF is not part of a CRLF (RFC 5321
// section 2.3.8); if a server treats it as a line end, a sender can hide a
// second message in the first (CVE-2023-51764).
const (
	FaultBareCR Fault = 1 << iota
	FaultBareLF
	FaultNUL
	FaultLongLine // over 998 octets without its CRLF (RFC 5321 section 4.5.3.1.6)
	// FaultNULDot: a server that drops NULs would take a line for the end of
	// data. For content that came by BDAT, this matters if it is sent on by DATA.
	FaultNULDot
)

// Bare reports whether a CR or LF was not part of a CRLF.
func (f Fault) Bare() bool { return f&(FaultBareCR|FaultBareLF) != 0 }

// A Framer finds the end of data in the octets after DATA, which may come in
// pieces of any size (RFC 5321 section 4.1.1.4). The zero value is ready.
//
//	state       octets       content    then
//	line start  . CR LF      –          done
//	line start  .            –          inside
//	after LF    . .          .          inside
//	any         CR LF        CR LF      line start
//	any         LF           LF         after LF
//	any         any octet    the octet  inside
//
// The first row that fits applies. So data ends only with CRLF "." CRLF, or with
// "." CRLF at its very start.
//
// QUIRK: of the programs that send bare LFs, Python's smtplib doubles a dot after one, and curl
// does not. So there a dot is taken for dot-stuffing only if another follows.
type Framer struct {
	// Faults of all octets read since the start of data.
	Faults Fault

	lines lines // without the dots that stuffing added
}

// Reset makes f ready for the next message.
func (f *Framer) Reset() { *f = Framer{} }

// Scan reads p, the next octets. It appends to content the pieces of p that are
// message content, without dot-stuffing: sub-slices of p, none empty. It allocates only
// to grow content.
//
// n is how many octets of p have been read. If done is true, p[:n] ends with the
// terminator, ".\r\n", which is not content, and p[n:] is what the peer sent after
// it; call Reset before the next Scan. Otherwise p[n:], which is empty, "\r", "." or
// ".\r", must begin the next p. p[:n] without the terminator is the message in its
// dot-stuffed form.
func (f *Framer) Scan(p []byte, content [][]byte) (_ [][]byte, n int, done bool) {
	content, n, done = f.scan(p, content)
	f.lines.findNULDots(p[:n])
	f.Faults = f.lines.faults
	return content, n, done
}

// scan does the work of Scan, except for Faults.
func (f *Framer) scan(p []byte, content [][]byte) (_ [][]byte, n int, done bool) {
	piece := 0 // start of the content that is not appended yet
	for n < len(p) {
		if f.lines.length == 0 && p[n] == '.' {
			dot := dotAt(p[n:])
			if dot == dotCut {
				break
			}
			content = appendPiece(content, p[piece:n])
			if dot == dotEnd {
				return content, n + len(".\r\n"), true
			}
			n++
			piece = n
		}
		if f.lines.afterLF && p[n] == '.' {
			if n+1 == len(p) {
				break
			}
			if p[n+1] == '.' {
				content = appendPiece(content, p[piece:n])
				n++
				piece = n
			}
		}
		f.lines.afterLF = false
		n += f.lines.scan(p[n:], true)
		if n < len(p) && p[n] == '\r' {
			break
		}
	}
	return appendPiece(content, p[piece:n]), n, false
}

// A dotKind is the meaning of a dot at the start of a line.
type dotKind uint8

const (
	dotStuffed dotKind = iota // to be removed
	dotEnd                    // the terminator
	dotCut                    // not known yet: the next octets decide
)

func dotAt(p []byte) dotKind {
	switch {
	case len(p) == 1, len(p) == 2 && p[1] == '\r':
		return dotCut
	case p[1] == '\r' && p[2] == '\n':
		return dotEnd
	}
	return dotStuffed
}

func appendPiece(content [][]byte, p []byte) [][]byte {
	if len(p) == 0 {
		return content
	}
	return append(content, p)
}
