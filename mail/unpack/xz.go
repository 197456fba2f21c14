package unpack

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"hash/crc32"
	"hash/crc64"
	"io"
	"math/bits"
	"slices"

	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
)

const (
	// xzMagic begins an xz stream (xz-file-format.txt of tukaani.org).
	xzMagic  = "\xFD7zXZ\x00"
	xzFilter = 0x21 // LZMA2
)

// unXZ is the decompressor of all xz streams up to the end of r. It reads their
// blocks itself, since the library would accept a dictionary of any size.
func unXZ(out *emitter, r *bufio.Reader, sum io.Writer) (n int64, err error) {
	for first := true; ; first = false {
		head, _ := r.Peek(xz.HeaderLen)
		for !first && bytes.HasPrefix(head, make([]byte, 4)) { // stream padding
			_, _ = r.Discard(4)
			head, _ = r.Peek(xz.HeaderLen)
		}
		if len(head) == 0 && !first {
			return n, nil
		}
		if !xz.ValidHeader(head) {
			return n, io.ErrUnexpectedEOF
		}
		check := head[7]
		_, _ = r.Discard(xz.HeaderLen)
		for {
			next, err := r.Peek(1)
			if err != nil {
				return n, err
			}
			if next[0] == 0 {
				break
			}
			k, err := xzBlock(out, r, check, sum)
			n += k
			if err != nil {
				return n, err
			}
		}
		if err := xzIndex(r); err != nil {
			return n, err
		}
	}
}

// xzBlock emits a block (section 3) and returns the size of its content.
func xzBlock(out *emitter, r *bufio.Reader, check byte, sum io.Writer) (int64, error) {
	dict, size, err := xzBlockHeader(out, r)
	if err != nil {
		return 0, err
	}
	d := decoding{out: out}
	defer d.close()
	packed := &lzma2Source{b: out.b, r: r}
	z, err := d.lzma2(packed, dict, size)
	if err != nil {
		return 0, err
	}
	var own hash.Hash
	switch check {
	case xz.CRC32:
		own = crc32.NewIEEE()
	case xz.CRC64:
		own = crc64.New(crc64.MakeTable(crc64.ECMA))
	case xz.SHA256:
		own = sha256.New()
	}
	if own != nil {
		sum = io.MultiWriter(own, sum)
	}
	n, err := out.copy(io.TeeReader(z, sum))
	if err == nil {
		_, err = r.Discard(int(-packed.size & 3))
	}
	if err != nil || own == nil {
		return n, err
	}
	want := make([]byte, own.Size())
	if _, err := io.ReadFull(r, want); err != nil {
		return n, err
	}
	if check != xz.SHA256 { // little-endian
		slices.Reverse(want)
	}
	if !bytes.Equal(own.Sum(nil), want) {
		out.broken("checksum")
	}
	return n, nil
}

// xzBlockHeader reads a block's header (section 3.1). It returns the size of
// the dictionary, and that of the content, or -1 if it is not declared. Any
// filters other than a single LZMA2 are noted as unpack.method.
func xzBlockHeader(out *emitter, r *bufio.Reader) (dict, size int64, err error) {
	first, err := r.Peek(1)
	if err != nil {
		return 0, 0, err
	}
	head := make([]byte, (int(first[0])+1)*4)
	if _, err := io.ReadFull(r, head); err != nil {
		return 0, 0, err
	}
	end := len(head) - 4
	if crc32.ChecksumIEEE(head[:end]) != le32(head, end) {
		return 0, 0, io.ErrUnexpectedEOF
	}
	flags, h := head[1], bytes.NewReader(head[2:end])
	number := func() uint64 { // 0 if there is none
		v, _ := binary.ReadUvarint(h)
		return v
	}
	if flags&0x40 != 0 {
		number() // the packed size, which is not needed: LZMA2 has an end mark
	}
	size = -1
	if flags&0x80 != 0 {
		size = int64(min(number(), 1<<62))
	}
	if id := number(); flags&0x3F != 0 || id != xzFilter {
		out.note(RuleMethod, Unsupported, "filter")
		return 0, 0, errNoted
	}
	if length := number(); length != 1 {
		return 0, 0, io.ErrUnexpectedEOF
	}
	code, _ := h.ReadByte()
	dict, err = lzma.DecodeDictCap(code)
	return dict, size, err
}

// xzIndex reads the index (section 4) and the footer. Their numbers are
// ignored: only programs that seek need them.
func xzIndex(r *bufio.Reader) (err error) {
	size := 0
	number := func() uint64 {
		v, e := binary.ReadUvarint(r)
		err = cmp.Or(err, e)
		size += max(1, (bits.Len64(v)+6)/7)
		return v
	}
	number() // the mark of the index
	for records := number(); records > 0 && err == nil; records-- {
		number()
		number()
	}
	foot := make([]byte, -size&3+4+xz.HeaderLen) // with padding and checksum before it
	if err == nil {
		_, err = io.ReadFull(r, foot)
	}
	if err == nil && !bytes.HasSuffix(foot, []byte("YZ")) {
		err = io.ErrUnexpectedEOF
	}
	return err
}
