package unpack

import (
	"bytes"
	"slices"
	"testing"

	"github.com/ulikunitz/xz"

	"sluice/test/smtptest"
)

// fuzzLimits keep a fuzzing process small.
var fuzzLimits = Limits{Output: 4 << 20, Leaf: 4 << 20, RatioFrom: 1 << 20, Entries: 300, Memory: 32 << 20, Held: 1 << 20}

// fuzz checks what holds for every format: no panic, the same result however the
// file is cut, and, as read checks, all memory freed and all members closed.
func fuzz(f *testing.F, typ Type, more ...[]byte) {
	f.Add(samples(f)[typ], uint16(3))
	for _, m := range more {
		f.Add(m, uint16(1000))
	}
	f.Fuzz(func(t *testing.T, packed []byte, piece uint16) {
		smtptest.LimitCPU(t)
		whole := read(t, typ, "name", packed, 0, fuzzLimits)
		if whole.has(RuleTime) {
			t.Skip("where the time ends depends on the machine")
		}
		for _, n := range whole.notes {
			if n.Rule == RuleBroken && n.Detail == "panic" {
				t.Error("a panic was contained")
			}
		}
		cut := read(t, typ, "name", packed, int(piece)+1, fuzzLimits)
		if cut.String() != whole.String() && !cut.has(RuleTime) {
			t.Errorf("pieces of %d:\n%s\nwhole:\n%s", int(piece)+1, cut, whole)
		}
		if typ == TypeZip && !whole.has(RuleEntries) && !whole.has(RuleOutput) && !whole.has(RuleBomb) && len(packed) < 1<<20 {
			againstZip(t, packed, whole)
		}
	})
}

func FuzzZip(f *testing.F) {
	locked := quotedBomb(make([]byte, 1000), 5)
	locked[bytes.Index(locked, []byte("PK\x01\x02"))+46+2+9] |= 0xF8 // flags of the second entry, there only
	pretended := zipFile{entries: []zipEntry{{name: "z", content: payload, method: methodDeflate, local: put16(6, 1), central: put16(8, 1)},
		{name: "y", content: payload, local: put16(6, flagMasked|flagStrong), central: put16(8, flagMasked|flagStrong)}}}.bytes()
	entry := zipEntry{name: "x", content: payload}
	lzma := lzmaed(f, payload, -1)
	fuzz(f, TypeZip, rawZip(entry, methodXZ, xzed(f, payload, xz.CRC32)), rawZip(entry, methodZstd, zstded(f, payload)),
		rawZip(entry, methodLZMA, slices.Concat([]byte{9, 4, 5, 0}, lzma[:5], lzma[13:])),
		pretended, quotedBomb(make([]byte, 1000), 5), overlapped(make([]byte, 1000), 5), locked,
		zipFile{prefix: noise(50), entries: []zipEntry{{name: "z", content: payload, local: put16(8, 8)}}, suffix: zipFile{}.bytes()}.bytes())
}

func FuzzGzip(f *testing.F) { fuzz(f, TypeGzip, gzipped("", nil)) }
func FuzzZlib(f *testing.F) { fuzz(f, TypeZlib) }
func FuzzXz(f *testing.F)   { fuzz(f, TypeXZ) }
func FuzzLZMA(f *testing.F) { fuzz(f, TypeLZMA) }
func FuzzZstd(f *testing.F) { fuzz(f, TypeZstd) }
func FuzzTar(f *testing.F)  { fuzz(f, TypeTar) }

func FuzzBzip2(f *testing.F) { fuzz(f, TypeBzip2) }
func FuzzCAB(f *testing.F)   { fuzz(f, TypeCAB, cabinet("a", "b\\c")) }
func FuzzISO(f *testing.F)   { fuzz(f, TypeISO, disc("A;1", "DIR", "B.;1")) }
func FuzzXLSB(f *testing.F)  { fuzz(f, TypeXLSB, []byte(autoOpenXLSB)) }
func FuzzSYLK(f *testing.F)  { fuzz(f, TypeSYLK, []byte(autoOpenSYLK)) }
func FuzzOneNote(f *testing.F) {
	fuzz(f, TypeOneNote, []byte(wide("a.hta")+"\x00\x00"+oneNoteObject("<hta>")))
}

func FuzzPart(f *testing.F) {
	fuzz(f, TypePart,
		[]byte(`<Relationships><Relationship TargetMode="External" Target="&#x68;ttp://example.com/" Type="a/oleObject"/><!-- x -->`),
		[]byte(`<w:fldChar w:fldCharType="begin"/><w:instrText>QUOTE 68 <![CDATA[DDE x]]></w:instrText><w:fldChar w:fldCharType="end"/>`),
		[]byte(`<w:binData w:name="a.png">SGVsbG8=</w:binData><definedName name="_xlnm.Auto_Open"/><o:OLEObject ProgID="Package"/>`))
}

func FuzzDetect(f *testing.F) {
	for _, packed := range samples(f) {
		f.Add(packed)
	}
	f.Add([]byte("<!-- x --><HTML>"))
	f.Add([]byte(ole2Magic))
	f.Add([]byte("\xFF\xFE<\x00h\x00t\x00m\x00l\x00>\x00"))
	f.Fuzz(func(t *testing.T, head []byte) {
		smtptest.LimitCPU(t)
		types := Detect(head)
		seen := make(map[Type]bool)
		for _, typ := range types {
			if _, known := byType[typ]; !known || seen[typ] {
				t.Errorf("types %v", types)
			}
			seen[typ] = true
		}
	})
}
