package unpack

import (
	"bufio"
	"io"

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
	z, err := newZstd(nil)
	for first := true; err == nil; first = false {
		if _, err := r.Peek(1); err == io.EOF && !first {
			break
		}
		var k int64
		k, err = zstdFrame(out, z, r, sum)
		n += k
	}
	return n, err
}

// unZstdFrame emits one frame and returns its decoded size. It reads nothing after the frame.
func unZstdFrame(out *emitter, r *bufio.Reader, sum io.Writer) (int64, error) {
	z, err := newZstd(nil)
	if err != nil {
		return 0, err
	}
	return zstdFrame(out, z, r, sum)
}

// newZstd returns a decoder with bounded memory and no goroutines, so it need
// not be closed. Do not put it into a pool: it has channels, which cannot be
// used outside the testing/synctest bubble that created them.
func newZstd(r io.Reader) (*zstd.Decoder, error) {
	return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(zstdWindow), zstd.WithDecoderMaxMemory(zstdWindow))
}

// zstdFrame skips skippable frames, emits the frame after them, and returns its decoded size.
func zstdFrame(out *emitter, z *zstd.Decoder, r *bufio.Reader, sum io.Writer) (int64, error) {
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
	memory := int64(window) + zstdSize
	if !out.reserve(memory) {
		return 0, errStop
	}
	defer out.b.free(memory)
	f := &zstdBlocks{r: r, left: h.HeaderSize, sum: h.HasCheckSum}
	if err := z.Reset(f); err != nil {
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
