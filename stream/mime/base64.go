package mime

// A base64 decodes the transfer encoding of RFC 2045 section 6.8 as mail programs do, which differs
// from the RFC: octets outside the alphabet are skipped, lines may have any length, the URL
// alphabet (RFC 4648 section 5) is accepted as well, and of an incomplete last group the complete
// octets are used.
//
// At padding some programs stop, and others go on. This decoder goes on: padding that completes a
// group ends the group, and what follows begins a new one; any other "=" is skipped. A program that
// stops decodes only the beginning of this decoder's output: as many octets as the field ended
// says. So no second decoder is needed.
type base64 struct {
	// strict skips "-" and "_" like other foreign octets, as programs do that know only the
	// standard alphabet.
	strict bool
	// placed decodes every "=" as a sextet of zeros. QUIRK: Thunderbird does so. For each "=" it
	// then drops one octet of the group, but never all.
	placed bool

	out    output
	group  uint32 // sextets of the unfinished group
	n      int    // how many: 0 to 3
	pads   int    // "=" since the last data or complete group
	total  int64  // octets decoded
	ended  int64  // whole octets at the first "=", -1 before it
	more   bool   // there was data after the first "="
	faults base64Fault
}

type base64Fault uint8

const (
	base64Foreign base64Fault = 1 << iota // octets that are neither alphabet nor blank
	base64Stray                           // "=" that completes no group
	base64URL                             // "-" or "_"
	base64Single                          // the last group is one sextet: no octet
	base64Short                           // the last group has no padding
)

func newBase64() *base64 { return &base64{ended: -1} }

func (d *base64) reset() { *d = base64{out: output{d.out.buf[:0]}, ended: -1} }

// Kinds of octets in base64Table. They are bits above the 24 of a group.
const (
	kindURL     = 1 << 24 // a character of the URL alphabet only
	kindPad     = 2 << 24
	kindBlank   = 4 << 24 // spaces, tabs and line ends
	kindForeign = 8 << 24
	kindNone    = kindPad | kindBlank | kindForeign
)

// base64Table holds the value of each octet for each of the four places in a group, shifted to
// the place's bits among the group's 24. The OR of four values is the group. If a bit above the
// 24 is set, some octet was not a plain character.
var base64Table = func() (t [4][256]uint32) {
	set := func(c byte, v uint32) {
		for i := range t {
			t[i][c] = v&^0x3f | (v&0x3f)<<(18-6*i)
		}
	}
	for c := range 256 {
		set(byte(c), kindForeign)
	}
	for v, c := range []byte("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/") {
		set(c, uint32(v))
	}
	for _, c := range []byte(" \t\r\n") {
		set(c, kindBlank)
	}
	set('-', kindURL|62)
	set('_', kindURL|63)
	set('=', kindPad)
	return t
}()

func (d *base64) write(b []byte, emit func([]byte)) { d.until(0, b, emit) }

// until decodes b up to and including the first octet that causes one of the faults in watch. It
// returns how many octets it has read.
func (d *base64) until(watch base64Fault, b []byte, emit func([]byte)) int {
	if d.out.buf == nil {
		d.out.buf = make([]byte, 0, outSize)
	}
	size := len(b)
	for len(b) > 0 {
		if d.n == 0 && len(b) >= 4 {
			read, wrote := decodeGroupLines(d.out.buf[len(d.out.buf):cap(d.out.buf)], b)
			b = b[read:]
			if wrote > 0 {
				d.out.buf = d.out.buf[:len(d.out.buf)+wrote]
				d.total += int64(wrote)
				d.sextet()
			}
			if cap(d.out.buf)-len(d.out.buf) < 8 {
				d.out.flush(emit)
				continue
			}
			if len(b) == 0 {
				break
			}
			if len(b) >= 2 && b[0] == '\r' && b[1] == '\n' {
				b = b[2:]
				continue
			}
		}
		// Decode the rest of the group one octet at a time.
		for i := 0; ; {
			d.one(b[i])
			i++
			if i == len(b) || d.n == 0 || d.faults&watch != 0 {
				b = b[i:]
				break
			}
		}
		if cap(d.out.buf)-len(d.out.buf) < 8 {
			d.out.flush(emit)
		}
		if d.faults&watch != 0 {
			break
		}
	}
	return size - len(b)
}

// decodeGroups decodes groups of four plain characters at the start of src, until dst has less than
// 8 octets of room. It returns how many octets it has read and written.
func decodeGroups(dst, src []byte) (read, wrote int) {
	t0, t1, t2, t3 := &base64Table[0], &base64Table[1], &base64Table[2], &base64Table[3]
	for len(src)-read >= 8 && len(dst)-wrote >= 8 {
		s := src[read : read+8 : read+8]
		o := dst[wrote : wrote+6 : wrote+6]
		hi := t0[s[0]] | t1[s[1]] | t2[s[2]] | t3[s[3]]
		lo := t0[s[4]] | t1[s[5]] | t2[s[6]] | t3[s[7]]
		if (hi|lo)>>24 != 0 {
			break
		}
		o[0], o[1], o[2] = byte(hi>>16), byte(hi>>8), byte(hi)
		o[3], o[4], o[5] = byte(lo>>16), byte(lo>>8), byte(lo)
		read, wrote = read+8, wrote+6
	}
	for len(src)-read >= 4 && len(dst)-wrote >= 8 {
		s := src[read : read+4 : read+4]
		v := t0[s[0]] | t1[s[1]] | t2[s[2]] | t3[s[3]]
		if v>>24 != 0 {
			break
		}
		o := dst[wrote : wrote+3 : wrote+3]
		o[0], o[1], o[2] = byte(v>>16), byte(v>>8), byte(v)
		read, wrote = read+4, wrote+3
	}
	return read, wrote
}

// sextet records that data has come, which matters after a "=".
func (d *base64) sextet() {
	d.more = d.more || d.ended >= 0
	d.pads = 0
}

// one decodes one octet. It appends at most three to the output.
func (d *base64) one(c byte) {
	v := base64Table[3][c]
	switch {
	case v&kindURL != 0 && d.strict:
		d.faults |= base64URL
	case d.placed && v&(kindBlank|kindForeign) == 0:
		if v == kindPad {
			d.pads++
		}
		d.group = d.group<<6 | v&0x3f
		d.n++
		if d.n == 4 {
			d.endGroup(max(3-d.pads, 1))
			d.pads = 0
		}
	case v&kindNone == 0:
		if d.pads > 0 && d.n > 0 {
			d.faults |= base64Stray
		}
		if v&kindURL != 0 {
			d.faults |= base64URL
		}
		d.sextet()
		d.group = d.group<<6 | v&0x3f
		d.n++
		if d.n == 4 {
			d.endGroup(3)
		}
	case v == kindPad:
		d.pad()
	case v == kindForeign:
		d.faults |= base64Foreign
	}
}

// pad handles a "=". A program that stops here has the octets decoded so far.
func (d *base64) pad() {
	d.pads++
	if d.ended < 0 {
		d.ended = d.total + int64(max(d.n-1, 0))
	}
	switch {
	case d.n >= 2 && d.n+d.pads == 4:
		d.endShort()
		d.pads = 0
	case d.n < 2 && d.pads == 1:
		d.faults |= base64Stray
	}
}

// endShort ends a group of two or three characters.
func (d *base64) endShort() {
	d.group <<= 6 * uint(4-d.n)
	d.endGroup(d.n - 1)
}

// endGroup outputs the first n octets of the group and begins the next one.
func (d *base64) endGroup(n int) {
	o := [3]byte{byte(d.group >> 16), byte(d.group >> 8), byte(d.group)}
	d.out.buf = append(d.out.buf, o[:n]...)
	d.total += int64(n)
	d.group, d.n = 0, 0
}

func (d *base64) close(emit func([]byte)) {
	switch {
	case d.n == 1:
		d.faults |= base64Single
		d.n, d.group = 0, 0
	case d.n >= 2:
		d.faults |= base64Short
		d.endShort()
	}
	d.out.flush(emit)
}

func (d *base64) defects() (list []Defect) {
	if d.more {
		list = append(list, Defect{RuleBase64, Ambiguous, "data after padding"})
	}
	for i, defect := range [...]Defect{
		{RuleBase64, Middle, "foreign octets"},
		{RuleBase64, Middle, "stray padding"},
		{RuleBase64, Ambiguous, "URL alphabet"},
		{RuleBase64, Middle, "single sextet at the end"},
		{RuleBase64, Low, "no padding"},
	} {
		if d.faults&(1<<i) != 0 {
			list = append(list, defect)
		}
	}
	return list
}
