package lzfu

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func expanded(v []byte) (text string, whole, intact bool) {
	var b strings.Builder
	whole, intact = Expand(v, func(piece []byte) { b.Write(piece) })
	return b.String(), whole, intact
}

// packed adds the header.
func packed(body []byte) []byte {
	v := append(make([]byte, 8), "LZFu"...)
	return append(binary.LittleEndian.AppendUint32(v, ^crc32.Update(^uint32(0), crc32.IEEETable, body)), body...)
}

// The example of MS-OXRTFCP section 3.1.1.
func TestExpand(t *testing.T) {
	in := []byte{0x2D, 0, 0, 0, 0x2B, 0, 0, 0, 0x4C, 0x5A, 0x46, 0x75, 0xF1, 0xC5, 0xC7, 0xA7, 0x03, 0x00, 0x0A, 0x00,
		0x72, 0x63, 0x70, 0x67, 0x31, 0x32, 0x35, 0x42, 0x32, 0x0A, 0xF3, 0x20, 0x68, 0x65, 0x6C, 0x09, 0x00, 0x20,
		0x62, 0x77, 0x05, 0xB0, 0x6C, 0x64, 0x7D, 0x0A, 0x80, 0x0F, 0xA0}
	if got, _, intact := expanded(in); !intact || got != "{\\rtf1\\ansi\\ansicpg1252\\pard hello world}\r\n" {
		t.Errorf("%q %v", got, intact)
	}
	if got, whole, _ := expanded(in[:30]); whole {
		t.Errorf("cut: %q", got)
	}
	in[12] ^= 1
	if _, whole, intact := expanded(in); !whole || intact {
		t.Errorf("wrong checksum: whole %v, intact %v", whole, intact)
	}
}

// References may point to any place of the dictionary, its initial content included.
func TestReferences(t *testing.T) {
	at := len(Start)
	// "{\rtf1" from the start, then "ab" over itself, then the end.
	body := []byte{0b0001_1001, 0x00, 0x04, 'a', 'b', byte((at + 6) >> 4), byte((at+6)<<4) | 4, byte((at + 14) >> 4), byte((at + 14) << 4)}
	if got, _, intact := expanded(packed(body)); !intact || got != `{\rtf1abababab` {
		t.Errorf("%q, %v", got, intact)
	}
}

// A text longer than the dictionary comes out whole.
func TestLong(t *testing.T) {
	text := strings.Repeat("0123456789", 1000)
	var body []byte
	for piece := range slices.Chunk([]byte(text), 8) {
		body = append(append(body, 0), piece...)
	}
	if got, whole, _ := expanded(packed(body)); whole || got != text {
		t.Errorf("%d octets, whole %v", len(got), whole)
	}
}

func FuzzExpand(f *testing.F) {
	f.Add(packed([]byte{2, 'a', 0, 0}))
	f.Fuzz(func(t *testing.T, in []byte) {
		smtptest.LimitCPU(t)
		if got, _, _ := expanded(in); len(got) > 9*len(in) {
			t.Errorf("%d octets from %d", len(got), len(in))
		}
	})
}
