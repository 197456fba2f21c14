package mailfile

import (
	"archive/zip"
	"bufio"
	"bytes"
	"compress/flate"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"strings"
)

// A zip archive that is no file of its own is read from its start, by the header before each member: archive/zip needs
// the directory at its end, and so all of it in memory. The layouts are those of PKWARE's APPNOTE.TXT, section 4.3.

const (
	zipMember, zipDescriptor, zipDirectory, zipEnd = "PK\x03\x04", "PK\x07\x08", "PK\x01\x02", "PK\x05\x06"

	zipEncrypted = 1 << 0
	zipSizeLater = 1 << 3 // a descriptor after the member has its checksum and sizes
)

var (
	little       = binary.LittleEndian
	errZipDamage = errors.New("a zip archive that is damaged")
)

// A zipHeader follows the signature of a member.
type zipHeader struct {
	_                   uint16 // version
	Flags, Method       uint16
	_                   uint32 // time
	Sum, Packed         uint32
	_                   uint32 // size
	NameSize, ExtraSize uint16
}

func (r *Reader) streamZip(in *bufio.Reader, visit visitor) error {
	inflater := flate.NewReader(in)
	for !r.done() {
		switch next, err := in.Peek(len(zipMember)); {
		case err != nil:
			return err
		case string(next) == zipDirectory, string(next) == zipEnd:
			return nil
		case string(next) != zipMember:
			return errZipDamage
		}
		name, m, err := openMember(in, inflater)
		if err == nil && !strings.HasSuffix(name, "/") {
			err = visit(name, func() (io.ReadCloser, error) { return io.NopCloser(m), nil })
		}
		if err == nil && !r.done() {
			// The next member begins where this one ends, so what is not wanted is unpacked too.
			_, err = io.Copy(io.Discard, r.inside(source{}, name, m).in)
		}
		if err != nil && err != zip.ErrChecksum { // that spoils one member, whose reader has got it
			return err
		}
	}
	return nil
}

// openMember reads the header of a member.
func openMember(in *bufio.Reader, inflater io.Reader) (name string, m *member, err error) {
	var h zipHeader
	_, _ = in.Discard(len(zipMember)) // it is in the buffer
	if err := binary.Read(in, little, &h); err != nil {
		return "", nil, err
	}
	rest := make([]byte, int(h.NameSize)+int(h.ExtraSize))
	if _, err := io.ReadFull(in, rest); err != nil {
		return "", nil, err
	}
	m = &member{archive: in, header: h, sum: crc32.NewIEEE()}
	switch {
	case h.Flags&zipEncrypted != 0:
		err = errEncrypted
	case h.Method == zip.Deflate: // it reads no further than its end, as in is an io.ByteReader
		m.content, err = inflater, inflater.(flate.Resetter).Reset(in, nil)
	case h.Method != zip.Store:
		err = fmt.Errorf("a zip archive with the method %d, which cannot be read; pack it as .tar.gz", h.Method)
	case h.Flags&zipSizeLater != 0:
		m.content = &storedReader{in: in}
	default:
		m.content = io.LimitReader(in, findPackedSize(h, rest[h.NameSize:]))
	}
	return string(rest[:h.NameSize]), m, err
}

// findPackedSize returns the size in the header, or that in the extra field for Zip64.
func findPackedSize(h zipHeader, extra []byte) int64 {
	for h.Packed == 1<<32-1 && len(extra) >= 20 {
		if little.Uint16(extra) == 1 {
			return int64(little.Uint64(extra[12:]))
		}
		extra = extra[min(len(extra), 4+int(little.Uint16(extra[2:]))):]
	}
	return int64(h.Packed)
}

// A member reads one file of an archive, and at its end compares the checksum.
type member struct {
	archive *bufio.Reader
	header  zipHeader
	content io.Reader
	sum     hash.Hash32
	err     error
}

func (m *member) Read(p []byte) (n int, _ error) {
	if m.err == nil {
		n, m.err = m.content.Read(p)
		m.sum.Write(p[:n])
		if m.err == io.EOF {
			m.err = m.finish()
		}
	}
	return n, m.err
}

// finish returns io.EOF if the member is sound.
func (m *member) finish() error {
	if m.header.Flags&zipSizeLater != 0 {
		if next, _ := m.archive.Peek(len(zipDescriptor)); string(next) == zipDescriptor { // it is optional
			_, _ = m.archive.Discard(len(next))
		}
		const short, long = 12, 20 // nothing tells reliably whether the two sizes have 4 or 8 octets, but what follows
		next, err := m.archive.Peek(long)
		if err != nil {
			return io.ErrUnexpectedEOF
		}
		size := long
		if after := string(next[short : short+4]); after == zipMember || after == zipDirectory {
			size = short
		}
		m.header.Sum = little.Uint32(next)
		_, _ = m.archive.Discard(size)
	}
	if m.sum.Sum32() != m.header.Sum {
		return zip.ErrChecksum
	}
	return io.EOF
}

// A storedReader reads a member that is not compressed and whose header has no size: up to a descriptor with the size
// of what came before it.
type storedReader struct {
	in   *bufio.Reader
	size uint32 // so far; the low bits suffice
}

func (s *storedReader) Read(p []byte) (int, error) {
	const descriptor = 12 // up to the end of the first size
	next, err := s.in.Peek(min(len(p)+descriptor, 4<<10))
	if len(next) < descriptor {
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return 0, err
	}
	if string(next[:4]) == zipDescriptor && little.Uint32(next[8:]) == s.size {
		return 0, io.EOF
	}
	end := len(next) - len(zipDescriptor)
	if at := bytes.Index(next[1:], []byte(zipDescriptor)); at >= 0 {
		end = 1 + at
	}
	n := copy(p, next[:end])
	s.size += uint32(n)
	return s.in.Discard(n)
}
