package unpack

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"slices"
	"strings"

	"github.com/ulikunitz/xz/lzma"
)

// sevenCoders bounds the coders of one folder, and their inputs: 32, as in
// 7-Zip.
const sevenCoders = 32

// A sevenFolder is content that was packed together. Its coders may use each
// other's output.
type sevenFolder struct {
	coders  []sevenCoder
	inputs  []sevenInput // of all coders
	packed  []int        // indexes of inputs that are packed streams, in the streams' order
	content []uint64     // sizes of the files in it
	crc     bool
	short   bool // a part of the packed streams is missing
}

type sevenCoder struct {
	id         string
	props      []byte
	first, ins int    // its inputs
	size       uint64 // of its output
	bound      bool   // another coder reads the output
}

// A sevenInput is the output of another coder, or packed data if coder is -1.
type sevenInput struct {
	coder int
	data  []byte
}

// main returns the coder whose output is the content. It is the only one whose
// output no other coder reads, so decoding never enters a circle of coders.
func (f *sevenFolder) main() *sevenCoder {
	return &f.coders[slices.IndexFunc(f.coders, func(c sevenCoder) bool { return !c.bound })]
}

func (f *sevenFolder) size() uint64 { return f.main().size }

// encrypted reports whether a coder needs a password: 06F10701 is AES, 06F101
// the encryption of zip.
func (f *sevenFolder) encrypted() bool {
	return slices.ContainsFunc(f.coders, func(c sevenCoder) bool { return strings.HasPrefix(c.id, "\x06") })
}

// open returns a reader of the content. If that is not possible, it notes the
// reason and returns nil.
func (f *sevenFolder) open(d *decoding) io.Reader {
	r, err := f.decode(d, f.main())
	if err != nil {
		d.out.fault(err, "content")
		return nil
	}
	return r
}

// decode returns a reader of a coder's output.
func (f *sevenFolder) decode(d *decoding, c *sevenCoder) (io.Reader, error) {
	in := make([]*bufio.Reader, c.ins)
	for i, input := range f.inputs[c.first : c.first+c.ins] {
		var r io.Reader = bytes.NewReader(input.data)
		if input.coder >= 0 {
			var err error
			if r, err = f.decode(d, &f.coders[input.coder]); err != nil {
				return nil, err
			}
		}
		if err := d.reserve(blockSize); err != nil {
			return nil, err
		}
		in[i] = bufio.NewReaderSize(d.out.counted(r), blockSize)
	}
	return sevenMethod(d, c.id, in, c.props, int64(min(c.size, 1<<62)))
}

// sevenMethod returns a reader of a coder's output, which has size bytes. The
// identifiers are those in 7-Zip's Methods.txt.
func sevenMethod(d *decoding, id string, in []*bufio.Reader, props []byte, size int64) (io.Reader, error) {
	switch {
	case id == "\x03\x03\x01\x1B" && len(in) == 4:
		return newBCJ2(in)
	case len(in) != 1:
	case id == "\x00": // stored
		return in[0], nil
	case id == "\x03" && len(props) > 0:
		return &deltaReader{r: in[0], before: make([]byte, int(props[0])+1)}, nil
	case id == "\x03\x01\x01" && len(props) >= 5:
		return d.lzma(in[0], props, size)
	case id == "\x03\x03\x01\x03":
		return &x86Reader{r: in[0]}, nil
	case id == "\x04\x01\x08":
		return d.inflate(in[0], false)
	case id == "\x04\x02\x02":
		return d.bzip2(in[0])
	case id == "\x04\xF7\x11\x01":
		return d.zstd(in[0], zstdWindow)
	case id == "\x21" && len(props) > 0:
		dict, err := lzma.DecodeDictCap(props[0])
		if err != nil {
			return nil, err
		}
		return d.lzma2(&lzma2Source{b: d.out.b, r: in[0]}, dict, size)
	}
	d.out.note(RuleMethod, Unsupported, "")
	return nil, errNoted
}

// A deltaReader adds to each byte the decoded byte a fixed distance before it.
type deltaReader struct {
	r      io.Reader
	before []byte // the last bytes, as a ring buffer
	at     int
}

func (d *deltaReader) Read(p []byte) (int, error) {
	n, err := d.r.Read(p)
	for i := range p[:n] {
		p[i] += d.before[d.at]
		d.before[d.at] = p[i]
		d.at = (d.at + 1) % len(d.before)
	}
	return n, err
}

// An x86Reader decodes BCJ, a filter that makes the addresses in calls and
// jumps of x86 programs absolute.
type x86Reader struct {
	r          io.Reader
	buf        [4 << 10]byte
	from, done int    // buf[from:done] is decoded, but not returned yet
	end        int    // buf[:end] has been read
	at         uint32 // offset of buf[done] in the content
	calls      uint32 // a bit for each of the last three bytes that began a call and was skipped
	err        error
}

func (x *x86Reader) Read(p []byte) (int, error) {
	for x.from == x.done {
		if x.err != nil {
			return 0, x.err
		}
		x.end = copy(x.buf[:], x.buf[x.done:x.end])
		n, err := x.r.Read(x.buf[x.end:])
		x.end += n
		x.from, x.done, x.err = 0, x.decode(x.buf[:x.end]), err
		if err != nil {
			x.done = x.end // the last four bytes cannot have an address
		}
	}
	n := copy(p, x.buf[x.from:x.done])
	x.from += n
	return n, nil
}

// decode decodes addresses in place and returns the number of bytes that are
// done. Like the encoder, it skips most addresses that overlap a skipped call.
func (x *x86Reader) decode(b []byte) int {
	// Addresses within 16 MiB have one of these as their highest byte.
	near := func(c byte) bool { return c == 0 || c == 0xFF }
	i := 0
	for ; i+4 < len(b); i, x.calls = i+1, x.calls>>1 {
		if b[i]&0xFE != 0xE8 {
			continue
		}
		if x.calls != 0 && (x.calls == 3 || x.calls > 4 || near(b[i+1+int(x.calls>>1)])) || !near(b[i+4]) {
			x.calls |= 8
			continue
		}
		next := x.at + uint32(i) + 5
		v := binary.LittleEndian.Uint32(b[i+1:]) - next
		if shift := x.calls & 6 << 2; x.calls != 0 && near(byte(v>>shift)) {
			v = v ^ (0x100<<shift - 1) - next
		}
		binary.LittleEndian.PutUint32(b[i+1:], uint32(int32(v<<7)>>7))
		i += 4
		x.calls = 0
	}
	x.at += uint32(i)
	return i
}

// newBCJ2 returns a reader that decodes BCJ2, a filter that moves the addresses in x86
// calls and jumps to streams of their own. A range coder says which addresses were moved.
func newBCJ2(in []*bufio.Reader) (io.Reader, error) {
	r := &bcj2Reader{main: in[0], calls: in[1], jumps: in[2], choices: in[3], size: 1<<32 - 1}
	for i := range r.odds {
		r.odds[i] = 1 << 10
	}
	var code [5]byte
	_, err := io.ReadFull(r.choices, code[:])
	r.code = binary.BigEndian.Uint32(code[1:])
	return r, err
}

type bcj2Reader struct {
	main, calls, jumps, choices *bufio.Reader

	size, code uint32      // of the range coder
	odds       [258]uint32 // chances in 2048 that an address was not moved, by the byte before
	last       byte        // the byte before
	at         uint32      // offset in the content
	left       []byte      // bytes of an address that are not returned yet
	address    [4]byte
}

func (r *bcj2Reader) Read(p []byte) (int, error) {
	for i := range p {
		if len(r.left) > 0 {
			p[i], r.left = r.left[0], r.left[1:]
			continue
		}
		c, err := r.main.ReadByte()
		if err != nil {
			return i, err
		}
		p[i] = c
		r.at++
		before := r.last
		r.last = c
		if c&0xFE != 0xE8 && (before != 0x0F || c&0xF0 != 0x80) {
			continue
		}
		from, odds := r.jumps, &r.odds[257]
		switch c {
		case 0xE8:
			from, odds = r.calls, &r.odds[before]
		case 0xE9:
			odds = &r.odds[256]
		}
		if taken, err := r.choice(odds); err != nil {
			return i + 1, err
		} else if taken {
			if _, err := io.ReadFull(from, r.address[:]); err != nil {
				return i + 1, err
			}
			r.at += 4
			v := binary.BigEndian.Uint32(r.address[:]) - r.at
			binary.LittleEndian.PutUint32(r.address[:], v)
			r.left, r.last = r.address[:], byte(v>>24)
		}
	}
	return len(p), nil
}

// choice reports whether an address was moved: it decodes one bit by its odds, and adapts them.
func (r *bcj2Reader) choice(odds *uint32) (bool, error) {
	bound := r.size >> 11 * *odds
	taken := r.code >= bound
	if taken {
		r.size -= bound
		r.code -= bound
		*odds -= *odds >> 5
	} else {
		r.size = bound
		*odds += (1<<11 - *odds) >> 5
	}
	if r.size < 1<<24 {
		c, err := r.choices.ReadByte()
		if err != nil && err != io.EOF { // the encoder may omit the last byte
			return taken, err
		}
		r.size, r.code = r.size<<8, r.code<<8|uint32(c)
	}
	return taken, nil
}
