package unpack

import (
	"bufio"
	"compress/bzip2"
	"io"
	"sync"

	"sluice/mail/unpack/inflate"
)

// A decoding is a chain of decoders, with the memory that they hold until close.
type decoding struct {
	out    *emitter
	memory int64
	pooled []interface{ free() }
}

// reserve takes memory for a decoder. The only error is errStop.
func (d *decoding) reserve(n int64) error {
	if !d.out.reserve(n) {
		return errStop
	}
	d.memory += n
	return nil
}

// close frees all decoders.
func (d *decoding) close() {
	for _, p := range d.pooled {
		p.free()
	}
	d.out.b.free(d.memory)
	d.pooled, d.memory = nil, 0
}

// charge counts work that yields no content like n bytes of content, so that the same
// limits bound it. It returns false if the budget is exhausted.
func (out *emitter) charge(n int) bool { return out.b.output(n, 0) || out.alive() }

// counted returns a reader that charges the bytes of r, as far as no content has come of them. It is for the
// input of a decoder, which may yield nothing, if another decoder multiplies that input or it is read many times.
func (out *emitter) counted(r io.Reader) io.Reader {
	return &countedReader{out: out, r: r, due: out.b.out}
}

type countedReader struct {
	out *emitter
	r   io.Reader
	due int64 // what Budget.out must have reached before the next read
}

func (c *countedReader) Read(p []byte) (int, error) {
	if !c.out.charge(int(max(0, c.due-c.out.b.out))) {
		return 0, errStop
	}
	n, err := c.r.Read(p)
	c.due += int64(n)
	return n, err
}

// A decompressor emits the content of a compressed stream as data of the open
// member, writes it to sum, and returns its size.
type decompressor func(out *emitter, r *bufio.Reader, sum io.Writer) (int64, error)

// unDeflate is the decompressor of deflate (RFC 1951). It reads exactly to the
// end of the stream. The time is checked by r, even while no content is produced.
func unDeflate(out *emitter, r *bufio.Reader, sum io.Writer) (n int64, err error) {
	if !out.reserve(inflate.Size) {
		return 0, errStop
	}
	defer out.b.free(inflate.Size)
	err = inflate.Decode(r, func(b []byte) error {
		sum.Write(b)
		n += int64(len(b))
		if !out.data(b) {
			return errStop
		}
		return nil
	})
	return n, err
}

// errRandomised is the standard library's error for blocks in an old form,
// which bzip2 has not written since 1997 but every other program still reads.
var errRandomised = bzip2.StructuralError("deprecated randomized files")

// unBzip2 is the decompressor of all bzip2 streams up to the end of r.
func unBzip2(out *emitter, r *bufio.Reader, sum io.Writer) (int64, error) {
	d := decoding{out: out}
	defer d.close()
	z, err := d.bzip2(r)
	if err != nil {
		return 0, err
	}
	return out.copy(io.TeeReader(z, sum))
}

// bzip2Size is the memory of a decoder for level 9: 900,000 words of 4 bytes
// and tables, 4 MiB.
const bzip2Size = 4 << 20

// bzip2 returns a reader of bzip2 streams up to the end of r.
func (d *decoding) bzip2(r io.Reader) (io.Reader, error) {
	return bzip2.NewReader(r), d.reserve(bzip2Size)
}

// inflaterSize is the memory of an inflater: the decoder and a buffer of 4 KiB.
const inflaterSize = inflate.Size + 4<<10

// inflate returns a reader of deflate data. If zlib is set, a zlib header may
// come first; the checksum at the end is not read.
func (d *decoding) inflate(r io.Reader, zlib bool) (io.Reader, error) {
	if err := d.reserve(inflaterSize); err != nil {
		return nil, err
	}
	p := inflaters.Get().(*inflater)
	p.in.Reset(r)
	if head, _ := p.in.Peek(2); zlib && isZlib(head) {
		_, _ = p.in.Discard(2)
	}
	p.d.Reset(p.in)
	d.pooled = append(d.pooled, p)
	return p, nil
}

// An inflater is an inflate.Decoder as an io.Reader.
type inflater struct {
	pieces
	in *bufio.Reader
	d  inflate.Decoder
}

var inflaters = sync.Pool{New: func() any {
	p := &inflater{in: bufio.NewReader(nil)}
	p.next = p.d.Next
	return p
}}

func (p *inflater) free() {
	p.in.Reset(nil)
	p.left, p.err = nil, nil
	p.d.Reset(nil)
	inflaters.Put(p)
}

// pieces reads the slices that next returns, until next returns an error.
type pieces struct {
	next func() ([]byte, error)
	left []byte
	err  error
}

func (p *pieces) Read(b []byte) (int, error) {
	for len(p.left) == 0 {
		if p.err != nil {
			return 0, p.err
		}
		p.left, p.err = p.next()
	}
	n := copy(b, p.left)
	p.left = p.left[n:]
	return n, nil
}
