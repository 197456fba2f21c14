package unpack

import (
	"bufio"
	"encoding/binary"
	"hash/adler32"
	"hash/crc32"
	"io"
)

// Flags of a gzip header (RFC 1952 section 2.3.1).
const (
	gzipCRC = 1 << (iota + 1)
	gzipExtra
	gzipName
	gzipComment
)

// readGzip reads consecutive gzip members (RFC 1952) as one content, as other
// programs do. Bytes after the last member are noted, unless they are zeros,
// with which tapes are padded.
func readGzip(out *emitter, r *bufio.Reader) {
	names := out.inside()
	for first := true; ; first = false {
		head, _ := r.Peek(10)
		if len(head) < 10 || head[0] != 0x1F || head[1] != 0x8B || head[2] != 8 {
			if first {
				out.broken("header")
			} else if !onlyZeros(r) {
				out.broken("trailing")
			}
			return
		}
		name, ok := gzipHeader(r)
		if first {
			if name != "" {
				names = append([]string{name}, names...)
			}
			if !out.open(Member{Names: names, Size: -1}) {
				return
			}
		}
		if !ok {
			out.broken("header")
			return
		}
		sum := crc32.NewIEEE()
		n, err := unDeflate(out, r, sum)
		if err != nil {
			out.broken("data")
			return
		}
		var tail [8]byte
		if _, err := io.ReadFull(r, tail[:]); err != nil {
			out.broken("end")
			return
		}
		if le32(tail[:], 0) != sum.Sum32() || le32(tail[:], 4) != uint32(n) {
			out.broken("checksum")
		}
	}
}

// onlyZeros reads to the end and reports whether there was nothing but zeros.
func onlyZeros(r *bufio.Reader) bool {
	for {
		c, err := r.ReadByte()
		if err != nil || c != 0 {
			return err != nil
		}
	}
}

// gzipHeader reads a header and returns the name in it. If the header is cut short, ok is false.
func gzipHeader(r *bufio.Reader) (name string, ok bool) {
	var head [10]byte
	_, err := io.ReadFull(r, head[:])
	flags := head[3]
	if flags&gzipExtra != 0 && err == nil {
		var n [2]byte
		if _, err = io.ReadFull(r, n[:]); err == nil {
			_, err = r.Discard(le16(n[:], 0))
		}
	}
	if flags&gzipName != 0 && err == nil {
		name, err = zeroEnded(r)
	}
	if flags&gzipComment != 0 && err == nil {
		_, err = zeroEnded(r)
	}
	if flags&gzipCRC != 0 && err == nil {
		_, err = r.Discard(2)
	}
	return name, err == nil
}

// zeroEnded reads text up to a zero byte, and returns at most NameSize+1 bytes
// of it. The text is Latin-1 by RFC 1952, but UTF-8 in practice.
func zeroEnded(r *bufio.Reader) (string, error) {
	var text []byte
	for {
		b, err := r.ReadSlice(0)
		text = append(text, b[:min(len(b), NameSize+1-len(text))]...)
		if err != bufio.ErrBufferFull {
			return toUTF8(untilZero(text), latin1), err
		}
	}
}

func readZlib(out *emitter, r *bufio.Reader) { zlibStream(out, r, out.inside()) }

// zlibStream emits the content of a zlib stream (RFC 1950) as one member.
func zlibStream(out *emitter, r *bufio.Reader, names []string) {
	var head [2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil || !isZlib(head[:]) {
		out.broken("header")
		return
	}
	if head[1]&0x20 != 0 { // a preset dictionary, which is not in the stream
		out.note(RuleMethod, Unsupported, "dictionary")
		return
	}
	if !out.open(Member{Names: names, Size: -1}) {
		return
	}
	sum := adler32.New()
	if _, err := unDeflate(out, r, sum); err != nil {
		out.broken("data")
		return
	}
	var tail [4]byte
	if _, err := io.ReadFull(r, tail[:]); err != nil {
		out.broken("end")
	} else if binary.BigEndian.Uint32(tail[:]) != sum.Sum32() {
		out.broken("checksum")
	}
}

// isZlib reports whether b begins with a header of zlib (RFC 1950 section 2.2).
func isZlib(b []byte) bool {
	return len(b) >= 2 && b[0]&15 == 8 && binary.BigEndian.Uint16(b)%31 == 0
}
