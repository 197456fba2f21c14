package unpack

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"testing"
)

// A rarWriter writes bits, the highest first.
type rarWriter struct {
	b    []byte
	bits int
}

func (w *rarWriter) put(v, n int) {
	for ; n > 0; n-- {
		if w.bits%8 == 0 {
			w.b = append(w.b, 0)
		}
		w.b[len(w.b)-1] |= byte(v>>(n-1)&1) << (7 - w.bits%8)
		w.bits++
	}
}

// literals writes tables in which each of the main symbols has 9 bits and each of the others 6, and then
// the content without matches. The lengths are written in a code of so many symbols, of which two are used.
func (w *rarWriter) literals(symbols, main, others int, content string) {
	for length := range symbols {
		if length == 6 || length == 9 {
			w.put(1, 4)
		} else {
			w.put(0, 4)
		}
	}
	for range main {
		w.put(1, 1)
	}
	w.put(0, others)
	for _, c := range []byte(content) {
		w.put(int(c), 9)
	}
}

// rarPacked returns a file that is packed by a method of RAR: 20, 29 or 50.
func rarPacked(version int, content string) rarFile {
	var w rarWriter
	switch version {
	case 20:
		w.put(0, 2) // no audio, new tables
		w.literals(19, 298, 48+28, content)
		w.put(0, 16)
	case 29:
		w.put(0, 2) // LZSS, new tables
		w.literals(20, rarMain, rarOffset+rarLow+rarLength, content)
		w.put(256, 9)
		w.put(1, 2) // the file and the block end
	case 50:
		w.literals(20, 306, 64+16+44, content)
		flags, size := byte(0xC0|(w.bits-1)%8), byte(len(w.b)) // the last block, with tables
		w.b = append([]byte{flags, 0x5A ^ flags ^ size, size}, w.b...)
	}
	return rarFile{name: "packed", data: string(w.b), content: content, size: len(content), method: 3, old: version == 20}
}

// packedRARs returns an archive for each method, with content in two files.
func packedRARs(content string) [][]byte {
	return [][]byte{
		makeRAR4With(rarSolidArchive, rarPacked(20, content), rarPacked(20, content)),
		makeRAR4With(rarSolidArchive, rarPacked(29, content), rarPacked(29, content)),
		makeRAR5With(4, rarPacked(50, content), rarPacked(50, content)),
	}
}

// withRARChecksums returns a copy of an archive in which the checksums of the blocks are right.
func withRARChecksums(archive []byte) []byte {
	archive = bytes.Clone(archive)
	five := bytes.HasPrefix(archive, []byte(rar5Magic))
	at := uint64(len(rar4Magic))
	if five {
		at++
	}
	for at+7 <= uint64(len(archive)) {
		h := archive[at:]
		head, data := uint64(le16(h, 5)), uint64(0)
		if five {
			v := rarVints(h[4:])
			head = v.next()
			head += uint64(len(h) - len(v))
			v.next() // the type
			flags := v.next()
			if flags&1 != 0 {
				v.next()
			}
			if flags&2 != 0 {
				data = v.next()
			}
		} else if le16(h, 3)&0x8000 != 0 {
			data = uint64(le32(h, 7))
		}
		if head < 7 || head > uint64(len(h)) {
			break
		}
		if five {
			binary.LittleEndian.PutUint32(h, crc32.ChecksumIEEE(h[4:head]))
		} else {
			binary.LittleEndian.PutUint16(h, uint16(crc32.ChecksumIEEE(h[2:head])))
		}
		at += head + min(data, uint64(len(h)))
	}
	return archive
}

// A change in a header reaches each of the library's decoders.
func TestPackedRARWithChangedHeaders(t *testing.T) {
	for i, archive := range packedRARs("MZ payload") {
		changed := withRARChecksums(bytes.ReplaceAll(archive, []byte("packed"), []byte("others")))
		s := tellAll(t, opener(TypeRAR), changed, 0)
		if len(s.notes) > 0 || len(s.members) != 2 || string(s.members[1].data) != "MZ payload" {
			t.Errorf("method %d:\n%s", i, s)
		}
	}
}

// rarFiltered returns a file of RAR 3 with one octet, to which a filter with this program is applied so many times.
func rarFiltered(program []byte, times int) rarFile {
	var w rarWriter
	w.put(0, 2)
	w.literals(20, rarMain, rarOffset+rarLow+rarLength, "")
	for i := range times {
		var f rarWriter
		f.put(1, 2+4) // the first filter
		f.put(0, 2+4) // its offset
		f.put(3, 2)   // its length, in the longest form
		f.put(1, 32)
		f.put(1, 7) // one register, which has the number of channels
		f.put(1, 2+4)
		if i == 0 {
			f.put(1<<8|len(program), 2+8)
			for _, c := range program {
				f.put(int(c), 8)
			}
		}
		w.put(257, 9)
		w.put(0xB7, 8) // with a number, a length and registers
		w.put(len(f.b), 16)
		for _, c := range f.b {
			w.put(int(c), 8)
		}
	}
	w.put('x', 9)
	w.put(256, 9)
	w.put(1, 2)
	return rarFile{name: "a", data: string(w.b), content: "x", size: 1, method: 3}
}

// rarProgram returns a program of 29 octets that jumps to its own beginning. The first octet is a checksum.
func rarProgram() []byte { return append([]byte{0x40, 0x40}, make([]byte, 27)...) }

// likeDelta returns a program with the length and the CRC-32 by which decoders know the filter Delta.
func likeDelta() []byte {
	for program := make([]byte, 29); ; program[1]++ {
		// Four octets at the end can give any CRC-32: run it backwards over them.
		v := ^uint32(0x0E06077D)
		for range 32 {
			v = v<<1 ^ v>>31*(crc32.IEEE<<1&(1<<32-1)|1)
		}
		binary.LittleEndian.PutUint32(program[25:], v^^crc32.ChecksumIEEE(program[:25]))
		sum := byte(0)
		for _, c := range program {
			sum ^= c
		}
		if sum == 0 {
			return program
		}
		if program[1] == 0xFF {
			program[2]++
		}
	}
}

func TestProgramsInRAR(t *testing.T) {
	if s := tellAll(t, opener(TypeRAR), makeRAR4(rarFiltered(rarProgram(), 3)), 0); !s.has(RuleUnsupported) {
		t.Errorf("a program that does not end:\n%s", s)
	}
	file := rarFiltered(likeDelta(), 2) // for one octet, the second time undoes the first
	if s := tellAll(t, opener(TypeRAR), makeRAR4(file, file), 0); len(s.notes) > 0 || string(s.members[1].data) != "x" {
		t.Errorf("a standard filter:\n%s", s)
	}
}
