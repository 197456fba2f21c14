package unpack

import (
	"bufio"
	"io"
	"math/bits"
	"sync"

	"github.com/klauspost/compress/zstd"
)

const (
	// zstdWindow bounds the window of a frame: 32 MiB. RFC 8878 section 3.1.1.1.2
	// asks every decoder to support 8 MiB; only zstd --long needs 128 MiB.
	zstdWindow = 32 << 20
	// zstdSize is the memory of a decoder besides its window: a block, its
	// literals and tables, 1 MiB.
	zstdSize = 1 << 20
)

// unZstd is the decompressor of all zstd frames (RFC 8878) up to the end of r.
func unZstd(out *emitter, r *bufio.Reader, sum io.Writer) (n int64, err error) {
	for first := true; err == nil; first = false {
		if _, err := r.Peek(1); err == io.EOF && !first {
			break
		}
		var k int64
		k, err = unZstdFrame(out, r, sum)
		n += k
	}
	return n, err
}

// zstdDecoders keeps decoders with their windows, since clearing a new one takes up to 9 ms, however small
// the content is. The index is the number of bits of the window's size, so none is much larger than was reserved.
var zstdDecoders = make([]sync.Pool, bits.Len(zstdWindow)+1)

// A zstdDecoder has bounded memory and no goroutines, so it need not be closed.
type zstdDecoder struct {
	*zstd.Decoder
	pool *sync.Pool
}

func (z zstdDecoder) free() {
	_ = z.Reset(nil)
	z.pool.Put(z.Decoder)
}

// zstd returns a reader of frames whose windows have at most this size.
func (d *decoding) zstd(r io.Reader, window uint64) (_ io.Reader, err error) {
	if err = d.reserve(int64(window) + zstdSize); err != nil {
		return nil, err
	}
	pool := &zstdDecoders[bits.Len64(window)]
	z, ok := pool.Get().(*zstd.Decoder)
	if !ok {
		z, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
			zstd.WithDecoderMaxWindow(zstdWindow), zstd.WithDecoderMaxMemory(zstdWindow))
		if err != nil {
			return nil, err
		}
	}
	d.pooled = append(d.pooled, zstdDecoder{z, pool})
	return z, z.Reset(r)
}

// unZstdFrame skips skippable frames, emits the frame after them, and returns its decoded size.
// It reads nothing after the frame.
func unZstdFrame(out *emitter, r *bufio.Reader, sum io.Writer) (int64, error) {
	var h zstd.Header
	for {
		b, _ := r.Peek(zstd.HeaderMaxSize)
		if err := h.Decode(b); err != nil {
			return 0, err
		}
		if !h.Skippable {
			break
		}
		if _, err := r.Discard(h.HeaderSize + int(h.SkippableSize)); err != nil {
			return 0, err
		}
		if _, err := r.Peek(1); err == io.EOF {
			return 0, nil
		}
	}
	window := h.WindowSize
	if h.SingleSegment {
		window = h.FrameContentSize
	}
	switch {
	case h.DictionaryID != 0:
		out.note(RuleMethod, Unsupported, "dictionary")
		return 0, errNoted
	case window > uint64(min(zstdWindow, out.b.Limits.Dictionary)):
		out.note(RuleDictionary, Unsupported, "")
		return 0, errNoted
	}
	d := decoding{out: out}
	defer d.close()
	f := &zstdBlocks{r: r, left: h.HeaderSize, sum: h.HasCheckSum}
	z, err := d.zstd(f, window)
	if err != nil {
		return 0, err
	}
	n, err := out.copy(io.TeeReader(z, sum))
	if err == nil && !f.last {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// zstdBlocks reads the bytes of one frame. Without it, the decoder would read on.
type zstdBlocks struct {
	r    *bufio.Reader
	left int  // bytes until the next block's header
	sum  bool // a checksum follows the last block
	last bool // the frame ends after left bytes
}

func (f *zstdBlocks) Read(p []byte) (int, error) {
	if f.left == 0 {
		if f.last {
			return 0, io.EOF
		}
		if err := f.block(); err != nil {
			return 0, err
		}
	}
	n, err := f.r.Read(p[:min(len(p), f.left)])
	f.left -= n
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// block parses a block's header (section 3.1.1.2).
func (f *zstdBlocks) block() error {
	b, err := f.r.Peek(3)
	if err != nil {
		return io.ErrUnexpectedEOF
	}
	v := int(littleEndian(b))
	f.left = 3 + v>>3
	if v>>1&3 == 1 { // one byte, repeated
		f.left = 4
	}
	f.last = v&1 != 0
	if f.last && f.sum {
		f.left += 4
	}
	return nil
}
