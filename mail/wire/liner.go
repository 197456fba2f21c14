package wire

// A Liner finds the same faults as a Framer, but in content without dot-stuffing
// and terminator, such as that of BDAT (RFC 3030). The zero value is ready.
type Liner struct {
	// Faults of all octets read.
	Faults Fault
	// EndsInCRLF reports whether the last octets read are a CRLF. Without it the
	// content cannot be sent by DATA unchanged.
	EndsInCRLF bool

	lines  lines
	cr     bool   // for Next: a CR is held back until the next octet comes
	joined []byte // for Next: that CR and the octets after it
}

// Reset makes l ready for the next message.
func (l *Liner) Reset() { *l = Liner{} }

// Scan reads p, the next octets, and returns how many of them it read. p[n:] is empty
// or a "\r", and must be the start of the next p. final means that p ends the message:
// then n is len(p), and a CR at the end is a fault.
func (l *Liner) Scan(p []byte, final bool) (n int) {
	n = l.lines.scan(p, false)
	if final && n < len(p) {
		l.lines.faults |= FaultBareCR
		l.lines.inside(1)
		n = len(p)
	}
	l.lines.findNULDots(p[:n])
	l.Faults = l.lines.faults
	if n > 0 {
		l.EndsInCRLF = l.lines.length == 0
	}
	return n
}

// Next is like Scan, but keeps an unread CR for the next call. It returns the octets that were
// read: the CR kept by the last call, if any, and p without a CR at its end. They are valid until
// the next call.
func (l *Liner) Next(p []byte, final bool) []byte {
	if l.cr {
		l.joined = append(append(l.joined[:0], '\r'), p...)
		p = l.joined
	}
	n := l.Scan(p, final)
	l.cr = n < len(p)
	return p[:n]
}

// Waits reports whether Next holds back a CR.
func (l *Liner) Waits() bool { return l.cr }
