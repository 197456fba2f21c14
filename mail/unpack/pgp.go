package unpack

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
)

// An OpenPGP message (RFC 9580), with or without armour, is not always
// encrypted. If it is only signed or compressed, programs show it without a
// key, and its files are emitted. An encrypted one is only noted.

const (
	pgpMark = "-----BEGIN PGP MESSAGE-----"
	// pgpArmoured begins any armoured data. Its type is known from its packets,
	// not from this line.
	pgpArmoured = "-----BEGIN PGP "
	// pgpCleartext begins signed text that is not encoded.
	pgpCleartext = "-----BEGIN PGP SIGNED MESSAGE"
	// pgpDepth bounds the nesting of compressed packets: 4. Programs write one
	// level.
	pgpDepth = 4
)

// Packets (RFC 9580 section 5).
const (
	pgpKeyed      = 1 // the message's key, encrypted for a recipient
	pgpPassword   = 3
	pgpCompressed = 8
	pgpEncrypted  = 9
	pgpLiteral    = 11
	pgpProtected  = 18
	pgpAEAD       = 20
)

// readPGP emits the files in messages that are not encrypted. Their packets
// begin at the first byte, which then has its high bit set, or they are in
// armour anywhere in text.
func readPGP(out *emitter, r *bufio.Reader) {
	r = asUTF8(r)
	if head, _ := r.Peek(3); len(head) > 0 && head[0]&0x80 != 0 && string(head) != "\xEF\xBB\xBF" {
		pgpPackets(out, r, 0)
		return
	}
	in := bufio.NewReaderSize(nil, blockSize)
	for a := (&pgpArmour{r: r}); a.seek(out); {
		in.Reset(fromBase64(a))
		pgpPackets(out, in, 0)
	}
}

// pgpArmour reads the base64 text of one armoured block. Seek goes to the next block.
type pgpArmour struct {
	r    *bufio.Reader
	mid  bool   // the next read is not at the beginning of a line
	body bool   // the headers of the block have been read
	end  bool   // the block has ended
	left []byte // the rest of a line
}

// line returns the next line, or a piece of it if it is longer than the buffer.
// First reports whether the result begins a line.
func (a *pgpArmour) line() (line []byte, first bool, err error) {
	first = !a.mid
	line, err = a.r.ReadSlice('\n')
	a.mid = err == bufio.ErrBufferFull
	if a.mid {
		err = nil
	}
	return line, first, err
}

// seek skips to the next armoured block. It returns false if there is none.
func (a *pgpArmour) seek(out *emitter) bool {
	a.body, a.end, a.left = false, false, nil
	for out.alive() {
		line, first, err := a.line()
		line = bytes.TrimLeft(line, " \t\xEF\xBB\xBF")
		if first && bytes.HasPrefix(line, []byte(pgpArmoured)) && !bytes.HasPrefix(line, []byte(pgpCleartext)) {
			return true
		}
		if err != nil {
			return false
		}
	}
	return false
}

func (a *pgpArmour) Read(p []byte) (int, error) {
	for len(a.left) == 0 {
		if a.end {
			return 0, io.EOF
		}
		line, first, err := a.line()
		switch text := bytes.TrimSpace(line); {
		case !a.body:
			a.body = first && !a.mid && len(text) == 0 && len(line) > 0
		case first && len(text) > 0 && (text[0] == '=' || bytes.HasPrefix(text, []byte("-----"))):
			a.end = true
		default:
			a.left = text
		}
		a.end = a.end || err != nil
	}
	n := copy(p, a.left)
	a.left = a.left[n:]
	return n, nil
}

// A pgpPacket reads the body of a packet.
type pgpPacket struct {
	r       *bufio.Reader
	tag     byte
	left    int64
	partial bool  // another piece follows
	err     error // why there is no further packet
}

// next reads the header of a packet. It returns false if there is none.
func (p *pgpPacket) next() bool {
	c, err := p.r.ReadByte()
	if err != nil || c&0x80 == 0 {
		p.err = err
		return false
	}
	p.partial = false
	if c&0x40 != 0 {
		p.tag = c & 0x3F
		return p.length()
	}
	p.tag = c >> 2 & 15
	if c&3 == 3 {
		p.left = 1 << 62 // to the end
		return true
	}
	return p.number(1 << (c & 3))
}

// length reads a length of the newer form (section 4.2.1), and returns false if that is cut short.
func (p *pgpPacket) length() bool {
	c, err := p.r.ReadByte()
	p.partial = c >= 224 && c < 255
	switch {
	case err != nil:
		return false
	case c == 255:
		return p.number(4)
	case p.partial:
		p.left = 1 << (c & 31)
	case c >= 192:
		ok := p.number(1)
		p.left += int64(c-192)<<8 + 192
		return ok
	default:
		p.left = int64(c)
	}
	return true
}

// number reads a length that has size bytes, and returns false if that is cut short.
func (p *pgpPacket) number(size int) bool {
	var b [4]byte
	_, err := io.ReadFull(p.r, b[4-size:])
	p.left = int64(binary.BigEndian.Uint32(b[:]))
	return err == nil
}

func (p *pgpPacket) Read(b []byte) (int, error) {
	for p.left == 0 {
		if !p.partial || !p.length() {
			return 0, io.EOF
		}
	}
	n, err := p.r.Read(b[:min(int64(len(b)), p.left)])
	p.left -= int64(n)
	return n, err
}

func pgpPackets(out *emitter, r *bufio.Reader, depth int) {
	p := &pgpPacket{r: r}
	for out.alive() && p.next() {
		switch p.tag {
		case pgpKeyed, pgpPassword, pgpEncrypted, pgpProtected, pgpAEAD:
			out.note(RuleEncryptedMail, Low, "pgp")
			return
		case pgpLiteral:
			pgpFile(out, p)
		case pgpCompressed:
			if depth == pgpDepth {
				out.note(RuleDepth, Exhausted, "pgp")
				return
			}
			pgpInflate(out, p, depth)
		}
		if !out.discard(p) {
			return
		}
	}
	if p.err != io.EOF {
		out.fault(p.err, "packet")
	}
}

// pgpInflate reads the packets in a compressed packet. The packet counts as a
// member, since it needs a decoder.
func pgpInflate(out *emitter, p *pgpPacket, depth int) {
	d := decoding{out: out}
	defer d.close()
	if !out.b.entry() || d.reserve(blockSize) != nil {
		out.alive()
		return
	}
	var algorithm [1]byte
	if _, err := io.ReadFull(p, algorithm[:]); err != nil {
		out.broken("packet")
		return
	}
	var in io.Reader = p
	var err error
	switch algorithm[0] {
	case 0:
	case 1, 2: // deflate, zlib
		in, err = d.inflate(p, algorithm[0] == 2)
	case 3:
		in, err = d.bzip2(p)
	default:
		out.note(RuleMethod, Unsupported, "pgp")
		return
	}
	if err == nil {
		pgpPackets(out, bufio.NewReaderSize(out.counted(in), blockSize), depth+1)
	}
}

// pgpFile emits a literal packet (section 5.9): format, name, date, content.
func pgpFile(out *emitter, p *pgpPacket) {
	var head [2]byte
	if _, err := io.ReadFull(p, head[:]); err != nil {
		out.broken("packet")
		return
	}
	rest := make([]byte, int(head[1])+4)
	if _, err := io.ReadFull(p, rest); err != nil {
		out.broken("packet")
		return
	}
	m := Member{Size: -1}
	if name := string(rest[:head[1]]); name != "" && name != "_CONSOLE" {
		m.Names = []string{name}
	}
	if out.open(m) {
		_, err := out.copy(p)
		out.close()
		out.fault(err, "packet")
	}
}
