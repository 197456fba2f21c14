package unpack

import "io"

// A loose64 decodes base64 (RFC 4648) like programs that extract files from
// documents: it accepts both alphabets, ignores all other characters, and goes
// on after padding.
type loose64 struct {
	bits uint32
	have uint
}

// Values in table64 of "=" and of characters that are not base64.
const (
	padding64 = 0xFE
	notBase64 = 0xFF
)

var table64 = func() (t [256]byte) {
	for i := range t {
		t[i] = notBase64
	}
	for i, c := range []byte("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/") {
		t[c] = byte(i)
	}
	t['-'], t['_'], t['='] = 62, 63, padding64
	return t
}()

// append decodes src, which may be cut anywhere, and appends the result to dst.
func (d *loose64) append(dst, src []byte) []byte {
	for _, c := range src {
		switch v := table64[c]; v {
		case notBase64:
		case padding64:
			d.have = 0
		default:
			d.bits, d.have = d.bits<<6|uint32(v), d.have+6
			if d.have >= 8 {
				d.have -= 8
				dst = append(dst, byte(d.bits>>d.have))
			}
		}
	}
	return dst
}

// fromBase64 returns a reader that decodes the base64 in r.
func fromBase64(r io.Reader) io.Reader {
	var d loose64
	buf := make([]byte, 4<<10)
	return &pieces{next: func() ([]byte, error) {
		n, err := r.Read(buf)
		return d.append(buf[:0], buf[:n]), err // in place: the result is shorter
	}}
}
