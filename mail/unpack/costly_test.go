package unpack

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// The files of these tests are small, and ask for much work that yields little or no content.

// readCostly reads a file with limits that are soon reached.
func readCostly(t *testing.T, typ Type, file []byte) *recorder {
	t.Helper()
	return read(t, typ, "", file, 0, Limits{RatioFrom: 1 << 20})
}

// allocated returns the bytes that f allocates.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// emptyBlocks is deflate data of 4 MB without content.
func emptyBlocks() []byte { return bytes.Repeat([]byte("\x00\x00\x00\xFF\xFF"), 800_000) }

func deflatedTwice(b []byte) []byte { return deflatedOctets(deflatedOctets(b)) }

// sevenDeflated returns a 7z archive of one file, whose folder is a chain of so many coders Deflate.
func sevenDeflated(packed []byte, coders byte, size uint64) []byte {
	dir := appendNumber([]byte{sevenHeader, sevenStreams, sevenPack, 0, 1, sevenSize}, uint64(len(packed)))
	dir = append(dir, sevenEnd, sevenUnpack, sevenFolderID, 1, 0, coders)
	dir = append(dir, strings.Repeat("\x03\x04\x01\x08", int(coders))...)
	for i := range coders - 1 {
		dir = append(dir, i, i+1)
	}
	dir = append(dir, sevenUnpackSize)
	for range coders {
		dir = appendNumber(dir, size)
	}
	return sevenWith(packed, append(dir, sevenEnd, sevenEnd, sevenFiles, 1, sevenName, 5, 0, 'a', 0, 0, 0, sevenEnd, sevenEnd))
}

func pgpDeflated(b []byte) []byte {
	return append([]byte{0x83 | pgpCompressed<<2, 1}, deflatedOctets(b)...)
}

func TestDataBetweenDecodersCounts(t *testing.T) {
	objects := func(filters string, data []byte) []byte {
		return makePDF("", pdfStreamOf("/Type /ObjStm /N 1 /First 4 /Filter ["+filters+"]", string(data)))
	}
	empty, blanks := deflatedTwice(emptyBlocks()), bytes.Repeat([]byte(" "), 4<<20)
	for name, c := range map[string]struct {
		typ  Type
		file []byte
	}{
		"PDF, empty blocks":       {TypePDF, objects("/Fl /Fl /Fl", empty)},
		"PDF, blanks for hex":     {TypePDF, objects("/Fl /Fl /AHx", deflatedTwice(blanks))},
		"PDF, blanks for base 85": {TypePDF, objects("/Fl /Fl /A85", deflatedTwice(blanks))},
		"PDF, an attached file":   {TypePDF, makePDF("", pdfStreamOf("/Type /EmbeddedFile /Filter [/Fl /Fl /Fl]", string(empty)))},
		"7z":                      {TypeSevenZip, sevenDeflated(empty, 3, 1)},
		"OpenPGP":                 {TypePGP, pgpDeflated(pgpDeflated(append([]byte{0x83 | 10<<2}, blanks...)))},
	} {
		if r := readCostly(t, c.typ, c.file); !r.has(RuleBomb) {
			t.Errorf("%s:\n%s", name, r)
		}
	}
}

// Content that has passed several decoders may be nearly as large as the limit.
func TestContentCountsOnce(t *testing.T) {
	content := noise(900 << 10)
	for typ, file := range map[Type][]byte{
		TypePDF:      makePDF("", pdfStreamOf("/Type /EmbeddedFile /Filter [/Fl /Fl]", string(deflatedTwice(content)))),
		TypeSevenZip: sevenDeflated(deflatedTwice(content), 2, uint64(len(content))),
		TypePGP:      pgpDeflated(append([]byte{0x83 | pgpLiteral<<2}, literalOf("a", content)...)),
	} {
		if r := read(t, typ, "", file, 0, Limits{Output: 1 << 20}); r.has(RuleOutput) || !r.finds(content) {
			t.Errorf("%s:\n%s", typ, r)
		}
	}
}

// lockedOften returns a PDF with 64 encryption dictionaries for AES-256, and 4 identifiers.
func lockedOften() []byte {
	file := []byte("%PDF-1.7\n")
	for i := range 64 {
		file = fmt.Appendf(file, "9 0 obj <</Filter/Standard/V 5/R 6/U<%080x%016x>/UE<%064x>>> endobj\n", i, 0, 0)
	}
	for i := range 4 {
		file = fmt.Appendf(file, "trailer <</Encrypt 9 0 R/ID[<%02x>]>>\n", i)
	}
	return file
}

func TestWorkOnAPDFCounts(t *testing.T) {
	streams := func(n int, keys string) []byte {
		return []byte("%PDF-1.7\n" + strings.Repeat("1 0 obj "+pdfStreamOf("/Type/ObjStm"+keys, "")+" endobj\n", n))
	}
	for name, file := range map[string][]byte{
		"search for their dictionary": []byte("%PDF-1.7\ntrailer <</Encrypt 9 0 R>> 8 0 obj <</Encrypt 9 0 R>> endobj " + strings.Repeat("9 0 obj(", 2000)),
		"filters":                     streams(200, "/Filter["+strings.Repeat("/LZW", 16)+"]"),
		"rows of predictors":          streams(20, "/Filter/LZW/DecodeParms<</Predictor 12/Columns 1048576>>"),
	} {
		if r := readCostly(t, TypeGzip, gzipped("", file)); !r.has(RuleBomb) {
			t.Errorf("%s:\n%s", name, r)
		}
	}
}

func TestKeyOfAES256IsTriedOnce(t *testing.T) {
	one := allocated(func() { pdfHash(nil, make([]byte, 8)) })
	file := lockedOften()
	if all := allocated(func() { tellAll(t, openPDF, file, 0) }); all > 2*64*one {
		t.Errorf("the work of %d keys for 64 dictionaries", all/one)
	}
}

func TestReferencesToOneStringAreFollowedOnce(t *testing.T) {
	refs := strings.Repeat("2 0 R ", 2000)
	s := tellAll(t, openPDF, makePDF("", "<< /URI ["+refs+"] /JS ["+refs+"] >>", "(http://example.com/)"), 0)
	if len(s.links) != 1 || len(s.members) != 1 {
		t.Errorf("%d addresses and %d scripts", len(s.links), len(s.members))
	}
}

// If all streams of a number were looked at for each reference, a later one would be read here.
func TestStreamsOfOneNumberAreVisitedOnce(t *testing.T) {
	s := &told{t: t}
	p := &pdf{
		out: &emitter{b: NewBudget(Limits{}, nil, ""), s: s}, data: []byte("x"),
		streams: make([]pdfStream, 2), byNum: map[int][]int{7: {0, 1}}, files: []pdfFile{{objects: []int{7}}},
	}
	p.streamsAs([]int{7}, map[int]bool{0: true}, func([]byte) { t.Error("a script was read") })
	p.attached(map[int]bool{0: true})
	if len(s.members) > 0 {
		t.Error("a file was read")
	}
}

func TestManyReferencesToManyStreams(t *testing.T) {
	const n = 1000
	for _, key := range []string{"JS", "XFA", "EF"} {
		file := "%PDF-1.7\n1 0 obj <</" + key + "[" + strings.Repeat("7 0 R ", n) + "]>> endobj\n" +
			strings.Repeat("7 0 obj <<>> stream\nx\nendstream endobj\n", n)
		if s := tellAll(t, openPDF, []byte(file), 0); len(s.members) != n {
			t.Errorf("%s: %d members", key, len(s.members))
		}
	}
}

// An action has the targets of those inside it.
func TestNestedTargetsAreKeptOnce(t *testing.T) {
	file := makePDF("", strings.Repeat("<</S/Launch/F", 90)+"["+strings.Repeat("(a.pdf)", 1000)+"]"+strings.Repeat(">>", 90))
	p := &pdf{out: &emitter{b: NewBudget(Limits{}, nil, "")}, work: len(file)}
	p.object(file, bytes.Index(file, []byte("<<")), 1, 0, false)
	if n := len(p.launches.targets); n < 1000 || n > 1090 {
		t.Errorf("%d targets", n)
	}
}

// Keys are no content, so only the time ends this.
func TestKeysEndWithTheTime(t *testing.T) {
	for questions, want := range map[int]bool{100: true, 1000: false} {
		b := NewBudget(Limits{}, nil, "")
		meter := &countdown{left: questions}
		b.Meter = meter
		r := openPDF(b, &told{t: t})
		r.Write(lockedOften())
		r.Close(true)
		if got := b.end.Rule == RuleTime; got != want || meter.unpacked > 64<<10 {
			t.Errorf("after %d questions: %v, and %d octets are counted", questions, b.end, meter.unpacked)
		}
	}
}

// A name with an escape is copied each time that it is lexed.
func TestLookForAReferenceEndsWithItsObject(t *testing.T) {
	file := makePDF("", "<</Length 1 endobj /#41"+strings.Repeat("a", 1<<20))
	p := &pdf{out: &emitter{b: NewBudget(Limits{}, nil, "")}, work: len(file)}
	if n := allocated(func() { p.object(file, bytes.Index(file, []byte("<<")), 1, 0, false) }); n >= 1<<20 {
		t.Errorf("%d octets were allocated", n)
	}
}

func TestZstdWindowsAreUsedAgain(t *testing.T) {
	const n = 100
	frame := []byte("\x28\xB5\x2F\xFD\x00\x78\x09\x00\x00x") // a window of 32 MiB for one octet
	seven := makeSeven("\x01\x04\x04\xF7\x11\x01", "a", string(frame))
	for typ, file := range map[Type][]byte{
		TypeZstd: frame, TypeSevenZip: seven, TypeZip: rawZip(zipEntry{name: "a", content: []byte("x")}, methodZstd, frame),
	} {
		windows := allocated(func() {
			for range n {
				if r := read(t, typ, "", file, 0, Limits{}); !r.finds([]byte("x")) {
					t.Fatalf("%s:\n%s", typ, r)
				}
			}
		}) / zstdWindow
		if windows > n*2/3 { // under the race detector, a pool drops a quarter
			t.Errorf("%s: %d windows for %d files", typ, windows, n)
		}
	}
}

// Flags and sizes of RAR 4.
const (
	rarSolidArchive = 8
	rarSolidFile    = 0x10
	rarFolder       = 0xE0
	rarUnknownSize  = 1<<32 - 1
)

// solidAround returns a solid archive of RAR 2.0, with an entry between two empty files.
func solidAround(middle rarFile) []byte {
	middle.old, middle.method = true, 3
	return makeRAR4With(rarSolidArchive,
		rarFile{name: "a", old: true, method: 3}, middle, rarFile{name: "z", old: true, method: 3, flags: rarSolidFile})
}

func TestOddEntriesOfRAR(t *testing.T) {
	for name, c := range map[string]struct {
		entry   rarFile
		members int
		rules   string
	}{
		"folder":                 {rarFile{name: "m", flags: rarFolder}, 2, ""},
		"folder of unknown size": {rarFile{name: "m", flags: rarFolder, size: rarUnknownSize}, 2, ""},
		"folder with data":       {rarFile{name: "m", flags: rarFolder, data: "packed"}, 3, "archive.unread:content unpack.unsupported"},
		"file of unknown size":   {rarFile{name: "m", size: rarUnknownSize, data: "packed"}, 3, "unpack.unsupported"},
	} {
		s := tellAll(t, opener(TypeRAR), solidAround(c.entry), 0)
		if got := strings.Join(s.rules(), " "); got != c.rules || len(s.members) != c.members || s.find("z") == nil {
			t.Errorf("%s:\n%s", name, s)
		}
	}
}

func TestRARDecoderStopsWithTheBudget(t *testing.T) {
	r := &rar{out: &emitter{b: NewBudget(Limits{}, nil, "")}}
	r.out.b.exhaust(RuleTime, Exhausted, "")
	if _, err := r.open(); err == nil {
		t.Error("the library has read its input")
	}
}

// overlappingSlides returns records of PowerPoint that all end with the same empty blocks.
func overlappingSlides() []byte {
	b := emptyBlocks()[:100_000]
	for range 50 {
		b = append([]byte{slidesPacked, 0, 0x11, 0x10, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0, 0, 0x78, 0x9C}, b...)
		b = append([]byte{0, 14, 0, ^byte(14), 0xFF}, b...) // for the record before it, its header is a stored block
	}
	return b
}

// withCentralRows repeats the one entry in the directory of a zip.
func withCentralRows(zip []byte, n int) []byte {
	from, to := bytes.LastIndex(zip, []byte(sigCentral)), bytes.LastIndex(zip, []byte(sigEnd))
	return slices.Concat(zip[:from], bytes.Repeat(zip[from:to], n), zip[to:])
}

func TestRepeatedWorkEndsAtALimit(t *testing.T) {
	streams := func(n int, name string, data []byte) []byte {
		var files []cfbFile
		for i := range n {
			files = append(files, cfbFile{path: fmt.Sprint(i, "/", name), data: data})
		}
		return makeCFB(files...)
	}
	zeros := append([]byte{1}, strings.Repeat("\x03\xB0\x02\x00\xFC\x0F", 100)...) // 100 chunks of 4 KiB
	text := plist([]byte("\x5F\x11\x40\x00" + strings.Repeat("a", 1<<14)))
	end := len(text) - 32
	text = slices.Concat(text[:end], bytes.Repeat(text[end-2:end], 200), text[end:])
	text[len(text)-17] = 200 // objects, which all have one offset
	folders := disc("A", "B", "C")
	for i := range 50 {
		folders = slices.Insert(folders, 17*isoSector, folders[16*isoSector:17*isoSector]...)
		binary.LittleEndian.PutUint32(folders[17*isoSector+156+2:], 100)
		binary.LittleEndian.PutUint32(folders[17*isoSector+156+10:], uint32(100_000+i))
	}
	for name, c := range map[string]struct {
		typ  Type
		file []byte
		rule string
	}{
		"tables of RAR":       {TypeRAR, makeRAR4(rarFile{name: "a", data: strings.Repeat(rarBlocks(""), 1500), method: 3}), RuleBomb},
		"false marks of RAR":  {TypeRAR, bytes.Repeat([]byte(rar5Magic+"1234\x7F"), 11_000), RuleEntries},
		"directories of VBA":  {TypeOLE2, streams(5, "VBA/dir", zeros), RuleBomb},
		"encrypted packages":  {TypeOLE2, streams(800, "EncryptedPackage", nil), RuleBomb},
		"records of slides":   {TypeOLE2, makeCFB(cfbFile{path: "PowerPoint Document", data: overlappingSlides()}), RuleBomb},
		"texts of a plist":    {TypePlist, text, RuleBomb},
		"folders of an image": {TypeISO, append(folders, make([]byte, 200_000)...), RuleBomb},
	} {
		// With this ratio, a file is a bomb as soon as more is counted than it has.
		if r := read(t, c.typ, "", c.file, 0, Limits{RatioFrom: 1 << 20, Ratio: 1}); !r.has(c.rule) {
			t.Errorf("%s:\n%.500s", name, r)
		}
	}
}

// An entry whose encryption may be pretended is unpacked for each of its rows in the directory.
func TestCheckOfPretendedEncryptionCounts(t *testing.T) {
	entry := zipEntry{name: "a", content: emptyBlocks()[:200_000]}
	entry.local = func(b []byte) { put16(6, flagEncrypted)(b); put16(8, methodDeflate)(b) }
	entry.central = func(b []byte) { put16(8, flagEncrypted)(b); put16(10, methodDeflate)(b) }
	file := withCentralRows(zipFile{entries: []zipEntry{entry}}.bytes(), 20)
	if r := read(t, TypeZip, "", file, 0, Limits{Output: 1 << 20}); !r.has(RuleOutput) {
		t.Errorf("%s", r)
	}
}

// The streams that are read before any is emitted may overlap too.
func TestSurveyEndsWhereStreamsOverlap(t *testing.T) {
	c := openCFB(makeCFB(cfbFile{path: "VBA/_VBA_PROJECT", data: bigStream(100_000)}), func(int64) bool { return true })
	c.entries = append(c.entries, slices.Repeat(c.entries[2:3], 1000)...)
	o := office{emitter: &emitter{b: NewBudget(Limits{}, nil, ""), s: nowhere{}}, c: c, modules: map[int][]vbaModule{}}
	o.survey()
	if c.claimed > shareFrom+100_000 || o.b.end.Rule != RuleBomb {
		t.Errorf("%d octets were read: %v", c.claimed, o.b.end)
	}
}

func TestRepeatedPropertiesOfSevenZip(t *testing.T) {
	dir := []byte{sevenHeader, sevenFiles, 1, sevenName, 5, 0, 'a', 0, 0, 0}
	dir = append(dir, bytes.Repeat([]byte{sevenEmptyFile, 0}, 1000)...)
	if s := tellAll(t, opener(TypeSevenZip), sevenWith(nil, append(dir, sevenEnd, sevenEnd)), 0); !s.has(RuleUnread + ":directory") {
		t.Errorf("%s", s)
	}
}
