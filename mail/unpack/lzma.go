package unpack

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/ulikunitz/xz/lzma"
)

// The library allocates a dictionary of the declared size at once and decodes
// far ahead of what it returns. So the size is checked and reduced here, and
// damaged content counts as unread: bytes before the damage may be lost, too.

const (
	// lzmaRatio is more than the 7,090 bytes to which one packed byte can expand:
	// a match of 273 bytes takes at least 14 binary decisions of 0.022 bits.
	lzmaRatio = 8192
	// lzma2Contexts is the largest sum of lc and lp in LZMA2.
	lzma2Contexts = 4
)

var errLZMA = errors.New("lzma")

// readLZMA reads a .lzma file.
func readLZMA(out *emitter, r *bufio.Reader) {
	var header [lzma.HeaderLen]byte
	_, err := io.ReadFull(r, header[:])
	size := int64(binary.LittleEndian.Uint64(header[5:]))
	if err != nil || size < -1 {
		out.broken("header")
		return
	}
	if out.open(Member{Names: out.inside(), Size: size}) {
		_, err := unLZMA(out, r, header[:5], size, io.Discard)
		out.fault(err, "data")
	}
}

// unLZMA emits an LZMA stream as content of the open member, and returns the
// number of bytes emitted. If size is -1, the stream has an end mark.
func unLZMA(out *emitter, r *bufio.Reader, props []byte, size int64, sum io.Writer) (int64, error) {
	d := decoding{out: out}
	defer d.close()
	z, err := d.lzma(r, props, size)
	if err != nil {
		return 0, err
	}
	return out.copy(io.TeeReader(z, sum))
}

// lzma returns a reader of LZMA data. Props are the five bytes of a header: the
// model's properties and the size of the dictionary. Size is as for unLZMA.
func (d *decoding) lzma(r *bufio.Reader, props []byte, size int64) (io.Reader, error) {
	contexts := props[0]%9 + props[0]/9%5
	window, err := d.window(r, int64(le32(props, 1)), size, contexts)
	if err != nil || size == 0 {
		return bytes.NewReader(nil), err
	}
	header := binary.LittleEndian.AppendUint32([]byte{props[0]}, uint32(window))
	header = binary.LittleEndian.AppendUint64(header, uint64(size))
	z, err := lzma.NewReader(lzmaSource{bytes.NewReader(header), r})
	return lzmaReader{z}, lzmaError(err)
}

// lzma2 returns a reader of LZMA2 data. Size is that of the content, or -1 if it is unknown.
func (d *decoding) lzma2(s *lzma2Source, dict, size int64) (io.Reader, error) {
	window, err := d.window(s.r, dict, size, lzma2Contexts)
	if err != nil {
		return nil, err
	}
	z, err := lzma.Reader2Config{DictCap: int(window)}.NewReader2(s)
	return lzmaReader{z}, lzmaError(err)
}

// window reserves the memory of a decoder and returns how large its dictionary has to
// be: no larger than the content. Size is that of the content, or -1 if it is unknown.
func (d *decoding) window(r *bufio.Reader, dict, size int64, contexts byte) (int64, error) {
	if size >= 0 {
		dict = min(dict, size)
	}
	if dict > d.out.b.Limits.Dictionary {
		d.out.note(RuleDictionary, Unsupported, "")
		return 0, errNoted
	}
	if b, err := r.Peek(r.Size()); err != nil {
		dict = min(dict, int64(len(b))*lzmaRatio)
	}
	dict = max(dict, lzma.MinDictCap)
	memory := dict + 0x600<<contexts + 64<<10 // with the model and its other tables
	return dict, d.reserve(memory)
}

// An lzmaSource is a header, which the library reads by Read, and the data,
// which it reads by ReadByte.
type lzmaSource struct {
	header io.Reader
	*bufio.Reader
}

func (s lzmaSource) Read(p []byte) (int, error) { return s.header.Read(p) }

// An lzma2Source reads LZMA2 up to its end mark, and checks the header of each
// chunk (xz-file-format.txt section 5.3.1, and xz's lzma2_decoder.c).
type lzma2Source struct {
	b    *Budget
	r    *bufio.Reader
	left int   // bytes of the chunk
	size int64 // bytes read in all
}

func (s *lzma2Source) Read(p []byte) (int, error) {
	if s.left == 0 {
		if err := s.chunk(); err != nil {
			return 0, err
		}
	}
	n, err := s.r.Read(p[:min(len(p), s.left)])
	s.left -= n
	s.size += int64(n)
	return n, err
}

// chunk reads the header of the next chunk and sets left to the size of the chunk.
func (s *lzma2Source) chunk() error {
	if !s.b.inTime() {
		return errStop
	}
	b, err := s.r.Peek(6)
	if len(b) == 0 {
		return err
	}
	var h [6]byte // if bytes are missing, reading them fails later
	copy(h[:], b)
	switch {
	case h[0] == 0: // the end
		s.left = 1
	case h[0] < 0x80: // stored
		s.left = 3 + int(binary.BigEndian.Uint16(h[1:])) + 1
	case h[0] < 0xC0: // with the properties of the chunk before
		s.left = 5 + int(binary.BigEndian.Uint16(h[3:])) + 1
	case h[5]%9+h[5]/9%5 > lzma2Contexts:
		return errLZMA
	default:
		s.left = 6 + int(binary.BigEndian.Uint16(h[3:])) + 1
	}
	return nil
}

// An lzmaReader returns errLZMA for all errors of the library.
type lzmaReader struct{ r io.Reader }

func (z lzmaReader) Read(p []byte) (int, error) {
	n, err := z.r.Read(p)
	return n, lzmaError(err)
}

func lzmaError(err error) error {
	if err == nil || err == io.EOF || errors.Is(err, errStop) {
		return err
	}
	return errLZMA
}
