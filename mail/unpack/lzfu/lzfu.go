// Package lzfu expands the compressed RTF in Outlook's messages (MS-OXRTFCP), both in winmail.dat
// and in .msg files.
package lzfu

import (
	"encoding/binary"
	"hash/crc32"
)

// Start is the initial content of the dictionary (section 2.1.3.1.1): phrases with which most RTF
// begins.
const Start = `{\rtf1\ansi\mac\deff0\deftab720{\fonttbl;}` +
	`{\f0\fnil \froman \fswiss \fmodern \fscript \fdecor MS Sans SerifSymbolArialTimes New RomanCourier` +
	`{\colortbl\red0\green0\blue0` + "\r\n" + `\par \pard\plain\f0\fs20\b\i\u\tab\tx`

// Window is the size of the dictionary: 4,096 octets (section 2.1.3.1).
const Window = 4096

// headerSize is the size of the header: four numbers of 4 octets.
const headerSize = 16

// Expand passes the text in v to emit, in pieces that are valid only during that call. Whole
// reports whether the text is complete, and intact whether its checksum, if it has one, is
// right, too. 17 octets of v expand to at most 136, so the size of v bounds the cost.
func Expand(v []byte, emit func([]byte)) (whole, intact bool) {
	if len(v) < headerSize {
		return false, false
	}
	kind, want := string(v[8:12]), binary.LittleEndian.Uint32(v[12:])
	v = v[headerSize:]
	if kind != "LZFu" {
		emit(v)
		plain := kind == "MELA" // not compressed
		return plain, plain
	}
	used, whole := expand(v, emit)
	// The checksum is CRC-32 without the inversions.
	return whole, whole && ^crc32.Update(^uint32(0), crc32.IEEETable, v[:used]) == want
}

// expand expands v up to its end mark. It returns the number of bytes that it
// has read, and whether the mark was there.
func expand(v []byte, emit func([]byte)) (used int, ended bool) {
	var window [Window]byte
	at := copy(window[:], Start)
	from := at // where the text begins that is not emitted yet
	put := func(c byte) {
		window[at] = c
		at++
		if at == Window {
			emit(window[from:])
			at, from = 0, 0
		}
	}
	defer func() { emit(window[from:at]) }()
	for i := 0; i < len(v); {
		flags := v[i]
		i++
		for bit := 0; bit < 8 && i < len(v); bit, flags = bit+1, flags>>1 {
			if flags&1 == 0 {
				put(v[i])
				i++
				continue
			}
			if len(v)-i < 2 {
				return len(v), false
			}
			ref := binary.BigEndian.Uint16(v[i:])
			i += 2
			copied := int(ref >> 4)
			if copied == at {
				return i, true
			}
			for range ref&0xF + 2 {
				put(window[copied])
				copied = (copied + 1) % Window
			}
		}
	}
	return len(v), false
}
