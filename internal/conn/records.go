package conn

// recordHeader is the length of a TLS record's header, whose last two octets are the length of the rest (RFC 8446
// section 5.1).
const recordHeader = 5

// A recordCursor follows the bounds of incoming TLS records, so that the record layer gets one at a time. If it is left with
// the beginning of the next, crypto/tls grows its buffer to several records, which each connection allocates and keeps.
type recordCursor struct {
	on     bool
	header uint8  // octets of the header that have passed
	rest   uint16 // octets after the header that have not
}

// advance passes over p up to the end of the current record, and returns that length: at least 1, unless p is empty.
func (c *recordCursor) advance(p []byte) (n int) {
	if !c.on {
		return len(p)
	}
	for ; c.header < recordHeader; n++ {
		if n == len(p) {
			return n
		}
		c.header, c.rest = c.header+1, c.rest<<8|uint16(p[n])
	}
	body := min(len(p)-n, int(c.rest))
	c.rest -= uint16(body)
	if c.rest == 0 {
		c.header = 0
	}
	return n + body
}

// skip passes over all of p.
func (c *recordCursor) skip(p []byte) {
	for len(p) > 0 {
		p = p[c.advance(p):]
	}
}
