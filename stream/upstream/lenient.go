package upstream

import (
	"bytes"

	"sluice/mail/wire"
)

// parseReply is wire.ParseReply for the site's own server, which its admin can mend, and lenient with all others.
func (u *session) parseReply(b []byte) (wire.Reply, int, error) {
	if u.pool.host.remote {
		return parseLeniently(b)
	}
	return wire.ParseReply(b)
}

// parseLeniently is wire.ParseReply, but lines may end in a bare LF, and a reply may turn into a refusal in a later
// line, as postscreen's greeting does. A reply never turns into a success.
func parseLeniently(b []byte) (r wire.Reply, n int, err error) {
	var mended []byte
	for line := range bytes.Lines(b) {
		if !bytes.HasSuffix(line, []byte("\n")) {
			break
		}
		n += len(line)
		if beginsRefusal(line) {
			mended = recodeRefusal(mended, line[:3])
		}
		mended = append(append(mended, bytes.TrimRight(line, "\r\n")...), "\r\n"...)
		if r, _, err = wire.ParseReply(mended); err != wire.ErrShort {
			return r, n, err
		}
	}
	return wire.Reply{}, 0, wire.ErrShort
}

func beginsRefusal(b []byte) bool { return len(b) > 3 && (b[0] == '4' || b[0] == '5') }

// recodeRefusal gives the first lines of a reply the code of a later one. It drops those of another class.
func recodeRefusal(lines, code []byte) []byte {
	if !bytes.HasPrefix(lines, code[:1]) {
		return nil
	}
	for line := range bytes.Lines(lines) {
		copy(line, code)
	}
	return lines
}
