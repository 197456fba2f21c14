package mime

import "bytes"

// An armour decodes a PKCS #7 object in PEM (RFC 7468 sections 8 and 9), or in base64 without the
// lines around it, which some programs send and all accept. DER and BER pass unchanged. They are
// recognised by their first octet, the tag of a SEQUENCE: their base64 never begins with it.
type armour struct {
	state  armourState
	line   []byte // the beginning of one
	base64 base64
	emit   func([]byte) // receives the decoded object
}

type armourState uint8

const (
	armourStart armourState = iota
	armourNone
	armourText
	armourOver
)

func (a *armour) reset() {
	a.base64.reset()
	*a = armour{line: a.line[:0], base64: a.base64, emit: a.emit}
}

func (a *armour) write(b []byte) {
	if a.state == armourStart {
		b = bytes.TrimLeft(b, " \t\r\n")
		if len(b) == 0 {
			return
		}
		a.state = armourText
		if b[0] == tagSequence {
			a.state = armourNone
		}
	}
	if a.state == armourNone {
		a.emit(b)
		return
	}
	for len(b) > 0 && a.state == armourText {
		line, rest := cutLine(&a.line, b, lineKeep)
		a.take(line)
		b = rest
	}
}

// take handles a line, or lineKeep octets of a longer one.
func (a *armour) take(line []byte) {
	switch {
	case bytes.HasPrefix(line, []byte("-----END")):
		a.state = armourOver
	case bytes.HasPrefix(line, []byte("-----")):
	default:
		a.base64.write(line, a.emit)
	}
}

func (a *armour) close() {
	if a.state == armourText {
		a.take(a.line)
	}
	a.base64.close(a.emit)
}
