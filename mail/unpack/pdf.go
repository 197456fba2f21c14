package unpack

import "bytes"

// A PDF is read without its cross-reference table, which may be wrong in a hostile
// file. Everything that looks like an object is read as one, even in streams, and
// every object stream is inflated. References are followed only once, so that circles
// do no harm. Only the entries of an object that this package needs are kept.

const (
	// pdfMagic begins a PDF (ISO 32000-2 section 7.5.2); a version follows.
	pdfMagic = "%PDF-"
	// pdfIDs is the largest number of identifiers of the file that are tried: 4.
	pdfIDs = 4
	// pdfNamings is the largest number of revisions kept of an object that is a name: 4.
	pdfNamings = 4
	// pdfWork bounds the bytes that may be lexed: 8 times the size of the file
	// and of its object streams. Objects in good files do not overlap.
	pdfWork = 8
	// pdfShare bounds the bytes read from all streams: twice the size of the
	// file. Each stream is read once.
	pdfShare = 2
	// pdfDepth bounds the nesting of arrays and dictionaries: 100. Deeper ones
	// are only counted. PDF readers stop at about 256.
	pdfDepth = 100
	// pdfKept bounds the streams, the addresses and the like that are kept of one
	// file: 100,000 of each.
	pdfKept = 100_000
	// pdfScript is the longest script that is emitted: 4 MiB.
	pdfScript = 4 << 20
	// pdfStrings bounds the text copied from object streams: 16 MiB, more than
	// a book full of links has.
	pdfStrings = 16 << 20
	// pdfObjects is the largest object stream that is read: 32 MiB. Writers put
	// some hundred objects into one.
	pdfObjects = 32 << 20
)

// A pdfValue is a string and the number of the object that has it, which is
// needed to decrypt the string.
type pdfValue struct {
	token pdfToken
	num   int
	gen   int
	plain bool // from an object stream, whose strings are not encrypted separately
}

// A pdfStream is a stream object.
type pdfStream struct {
	num, gen int
	from     int // offset of its data in the file
	pdfDict
}

// A pdfFile is an attached file.
type pdfFile struct {
	objects []int
	names   [2]pdfValue
}

// A pdf is a file being read.
type pdf struct {
	out     *emitter
	data    []byte
	work    int   // bytes that may still be lexed
	claimed int   // bytes of the streams that were read
	ends    []int // offsets of the word endstream

	streams []pdfStream
	byNum   map[int][]int // indexes in streams by object number
	strings map[int]pdfValue
	named   map[int][][]pdfFilter // objects that are names, in each revision
	uris    []pdfValue
	uriRefs []int
	scripts []pdfValue
	refs    []int // objects that are scripts
	forms   []int // objects that are XFA forms
	files   []pdfFile

	launches pdfLaunches

	encrypt    bool
	encryptAt  int        // offset of the dictionary in a trailer, 0: none
	encryptRef []int      // objects that may be the dictionary
	ids        [][]byte   // of the file, from its trailers
	cipher     *pdfCipher // nil: not encrypted, or not readable
	slots      int        // number of things kept
	memory     int64      // reserved for them
	copied     int        // bytes of strings from object streams
}

// readPDF emits the addresses, scripts and attached files of a PDF, and notes
// actions, scripts and the like.
func readPDF(out *emitter, data []byte) {
	p := &pdf{
		out: out, data: data, work: pdfWork * len(data),
		byNum: make(map[int][]int), strings: make(map[int]pdfValue),
		named: make(map[int][][]pdfFilter),
	}
	defer func() { out.b.free(p.memory) }()
	for at := range places(data, "endstream") {
		p.ends = append(p.ends, at)
		if len(p.ends) == pdfKept {
			break
		}
	}
	p.scan()
	if !out.alive() {
		return
	}
	p.unlock()
	p.objectStreams()
	p.noteLaunches()
	p.emit()
	if p.work <= 0 {
		out.broken("overlap")
	}
}

// room reserves the memory for one more thing to keep: a stream, a string, a
// file. It returns false if there is too little memory.
func (p *pdf) room() bool {
	const slot, step = 512, 128 // bytes of the largest thing, and the number reserved at once
	if p.slots%step == 0 {
		if !p.out.reserve(slot * step) {
			return false
		}
		p.memory += slot * step
	}
	p.slots++
	return true
}

// scan reads all objects and trailers of the file.
func (p *pdf) scan() {
	n := 0
	for at := range places(p.data, "obj") {
		n++
		if p.work <= 0 || n%256 == 1 && !p.out.b.inTime() {
			break
		}
		if num, gen, ok := p.objectNumber(at); ok {
			p.object(p.data, at+len("obj"), num, gen, false)
		}
	}
	for at := range places(p.data, "trailer") {
		if p.work <= 0 {
			break
		}
		p.object(p.data, at+len("trailer"), 0, 0, false)
	}
}

// objectNumber returns the object number and the generation before at. Without them, ok is false.
func (p *pdf) objectNumber(at int) (num, gen int, ok bool) {
	number := func() (int, bool) {
		end := at
		for at > 0 && pdfClass[p.data[at-1]] == 1 && end-at < 64 {
			at--
		}
		end = at
		for at > 0 && p.data[at-1] >= '0' && p.data[at-1] <= '9' && end-at < 10 {
			at--
		}
		return parseInt(p.data[at:end])
	}
	if gen, ok = number(); ok {
		num, ok = number()
	}
	return num, gen, ok
}

// objectStreams reads the objects in object streams (ISO 32000-2 section
// 7.5.7).
func (p *pdf) objectStreams() {
	for i := 0; i < len(p.streams); i++ {
		s := &p.streams[i]
		if s.kind != "ObjStm" {
			continue
		}
		if !p.out.b.inTime() {
			p.out.alive()
			return
		}
		b := p.inflate(s, pdfObjects)
		p.work += pdfWork * len(b)
		lex := pdfLexer{b: b}
		found := false
		for lex.at < s.first && p.work > 0 {
			num, at := lex.next(), lex.next()
			if num.kind != pdfNumber || at.kind != pdfNumber || at.n < 0 || s.first+at.n >= len(b) {
				break
			}
			found = true
			p.object(b, s.first+at.n, num.n, 0, true)
		}
		for at := 0; !found && p.work > 0; { // without a table: at each dictionary
			n := bytes.Index(b[min(at, len(b)):], []byte("<<"))
			if n < 0 {
				break
			}
			at += n
			before := p.work
			p.object(b, at, 0, 0, true)
			at += max(1, before-p.work-1)
		}
		p.out.b.free(int64(cap(b)))
	}
}
