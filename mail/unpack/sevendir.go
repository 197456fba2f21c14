package unpack

import (
	"math/bits"
	"slices"
)

// Identifiers in the directory of a 7z archive (7zFormat.txt).
const (
	sevenEnd = iota
	sevenHeader
	sevenProperties
	sevenAdditional
	sevenStreams
	sevenFiles
	sevenPack
	sevenUnpack
	sevenSub
	sevenSize
	sevenCRC
	sevenFolderID
	sevenUnpackSize
	sevenSubCount
	sevenEmptyStream
	sevenEmptyFile
	sevenAnti
	sevenName
	sevenPacked = 0x17
)

// A sevenFile is a file in the directory.
type sevenFile struct {
	name    string
	stream  bool // it has content
	regular bool // if it has no content: it is an empty file, not a directory
}

// A sevenReader reads a directory. After an invalid value, bad is set, and it
// returns only zeros, which end all its loops.
type sevenReader struct {
	cursor
	most int // the most files and folders to read
	ids  int // read so far
}

func (r *sevenReader) byte() byte {
	if b := r.take(1); b != nil {
		return b[0]
	}
	return 0
}

// sevenIDs bounds the identifiers in a directory: 200. Archivers write each kind once, some 30 in
// all. Two bytes can ask for a pass over all files.
const sevenIDs = 200

// id reads the identifier of the next property.
func (r *sevenReader) id() byte {
	r.ids++
	if r.ids > sevenIDs {
		r.fail()
	}
	return r.byte()
}

// number reads a number. The number of leading 1 bits in its first byte is the
// number of bytes that follow.
func (r *sevenReader) number() uint64 {
	first := r.byte()
	n := bits.LeadingZeros8(^first)
	high := uint64(first &^ (0xFF << (8 - n)))
	return high<<(8*n) | littleEndian(r.take(uint64(n)))
}

// count reads the number of items that follow, each of which takes at least one bit.
func (r *sevenReader) count() int {
	n := r.number()
	if n > 8*uint64(len(r.b)) {
		r.fail()
		return 0
	}
	return int(n)
}

// flags reads n bits.
func (r *sevenReader) flags(n int) []bool {
	b := r.take(uint64(n+7) / 8)
	if r.bad {
		return nil
	}
	out := make([]bool, n)
	for i := range out {
		out[i] = b[i/8]&(0x80>>(i%8)) != 0
	}
	return out
}

// checksums skips the checksums of n items, and returns for each item whether it has one.
func (r *sevenReader) checksums(n int) []bool {
	var have []bool
	if r.byte() == 0 {
		have = r.flags(n)
	} else if n <= len(r.b) {
		have = slices.Repeat([]bool{true}, n)
	} else {
		r.fail()
	}
	for _, ok := range have {
		if ok {
			r.take(4)
		}
	}
	return have
}

// directory reads the whole directory. Its offsets refer to body.
func (r *sevenReader) directory(body []byte) (folders []*sevenFolder, files []sevenFile) {
	if r.byte() != sevenHeader {
		r.fail()
	}
	for id := r.id(); id != sevenEnd; id = r.id() {
		switch id {
		case sevenProperties:
			for r.byte() != sevenEnd {
				r.take(r.number())
			}
		case sevenAdditional:
			r.streams(body)
		case sevenStreams:
			folders = r.streams(body)
		case sevenFiles:
			files = r.files()
		default:
			r.fail()
		}
	}
	return folders, files
}

// streams reads the folders, and where in body their packed streams are. It
// returns no folders if anything is invalid.
func (r *sevenReader) streams(body []byte) (folders []*sevenFolder) {
	var from uint64
	var sizes []uint64
	for id := r.id(); id != sevenEnd; id = r.id() {
		switch id {
		case sevenPack:
			from = r.number()
			sizes = r.packed()
		case sevenUnpack:
			folders = r.folders()
		case sevenSub:
			r.subStreams(folders)
		default:
			r.fail()
		}
	}
	r.place(folders, body, from, sizes)
	if r.bad {
		return nil
	}
	return folders
}

// packed reads the sizes of the packed streams.
func (r *sevenReader) packed() (sizes []uint64) {
	n := r.count()
	for id := r.id(); id != sevenEnd; id = r.id() {
		switch id {
		case sevenSize:
			for i := 0; i < n && !r.bad; i++ {
				sizes = append(sizes, r.number())
			}
		case sevenCRC:
			r.checksums(n)
		default:
			r.fail()
		}
	}
	return sizes
}

// place gives each folder its packed streams.
func (r *sevenReader) place(folders []*sevenFolder, body []byte, at uint64, sizes []uint64) {
	for _, f := range folders {
		for _, in := range f.packed {
			if len(sizes) == 0 || at+sizes[0] < at {
				r.fail()
				return
			}
			from := min(at, uint64(len(body)))
			to := from + min(sizes[0], uint64(len(body))-from)
			f.short = f.short || to-from < sizes[0]
			f.inputs[in].data = body[from:to]
			at += sizes[0]
			sizes = sizes[1:]
		}
	}
}

func (r *sevenReader) folders() []*sevenFolder {
	id, n, external := r.byte(), r.count(), r.byte()
	if id != sevenFolderID || external != 0 || n > r.most {
		r.fail()
	}
	var list []*sevenFolder
	for i := 0; i < n && !r.bad; i++ {
		list = append(list, r.folder())
	}
	sized := false
	for id := r.id(); id != sevenEnd; id = r.id() {
		switch id {
		case sevenUnpackSize:
			sized = true
			for _, f := range list {
				for i := range f.coders {
					f.coders[i].size = r.number()
				}
			}
		case sevenCRC:
			for i, ok := range r.checksums(len(list)) {
				list[i].crc = ok
			}
		default:
			r.fail()
		}
	}
	if !sized || r.bad {
		r.fail()
		return nil
	}
	for _, f := range list {
		f.content = []uint64{f.size()}
	}
	return list
}

// folder reads the coders, which of them feed others, and which inputs are
// packed streams.
func (r *sevenReader) folder() *sevenFolder {
	f := &sevenFolder{}
	n := r.count()
	if n < 1 || n > sevenCoders {
		r.fail()
		return f
	}
	for range n {
		flags := r.byte()
		c := sevenCoder{id: string(r.take(uint64(flags & 15))), first: len(f.inputs)}
		ins, outs := 1, 1
		if flags&0x10 != 0 {
			ins, outs = r.count(), r.count()
		}
		if flags&0x20 != 0 {
			c.props = r.take(r.number())
		}
		// All coders in use have one output.
		if ins < 1 || outs != 1 || len(f.inputs)+ins > sevenCoders || flags&0xC0 != 0 || r.bad {
			r.fail()
			return f
		}
		c.ins = ins
		f.inputs = append(f.inputs, slices.Repeat([]sevenInput{{coder: -1}}, ins)...)
		f.coders = append(f.coders, c)
	}
	for range n - 1 {
		in, coder := r.number(), r.number()
		if in >= uint64(len(f.inputs)) || coder >= uint64(n) || f.inputs[in].coder >= 0 || f.coders[coder].bound {
			r.fail()
			return f
		}
		f.inputs[in].coder, f.coders[coder].bound = int(coder), true
	}
	for i, in := range f.inputs {
		if in.coder < 0 {
			f.packed = append(f.packed, i)
		}
	}
	if len(f.packed) > 1 { // their order is declared
		order := make([]int, len(f.packed))
		for i := range order {
			order[i] = int(min(r.number(), sevenCoders))
		}
		if !slices.Equal(slices.Sorted(slices.Values(order)), f.packed) {
			r.fail()
		}
		f.packed = order
	}
	return f
}

// subStreams reads how the content of the folders is divided into files.
func (r *sevenReader) subStreams(folders []*sevenFolder) {
	counts := slices.Repeat([]int{1}, len(folders))
	id := r.byte()
	if id == sevenSubCount {
		for i := range counts {
			counts[i] = r.count()
		}
		id = r.byte()
	}
	checksums := 0
	for i, f := range folders {
		f.content = f.content[:0]
		left := f.size()
		for n := counts[i]; n > 0 && !r.bad; n-- {
			size := left // the last file has the rest
			if n > 1 {
				size = r.number()
			}
			if size > left || n > 1 && id != sevenSize {
				r.fail()
				return
			}
			f.content = append(f.content, size)
			left -= size
		}
		if counts[i] != 1 || !f.crc {
			checksums += counts[i]
		}
	}
	if id == sevenSize {
		id = r.byte()
	}
	for ; id != sevenEnd; id = r.id() {
		if id != sevenCRC {
			r.fail()
			return
		}
		r.checksums(checksums)
	}
}

// files reads the names, and which files have content.
func (r *sevenReader) files() []sevenFile {
	n := r.count()
	if n > len(r.b)/2 { // each has a name of at least two bytes
		r.fail()
		return nil
	}
	list := make([]sevenFile, min(n, r.most+1)) // one more exhausts the budget
	for i := range list {
		list[i].stream = true
	}
	for id := r.id(); id != sevenEnd; id = r.id() {
		p := sevenReader{cursor: cursor{b: r.take(r.number())}}
		switch id {
		case sevenEmptyStream:
			for i, empty := range p.flags(n) {
				if i < len(list) {
					list[i].stream = !empty
				}
			}
		case sevenEmptyFile:
			flags := p.flags(8 * len(p.b)) // one for each file without content
			for i := range list {
				if !list[i].stream && len(flags) > 0 {
					list[i].regular, flags = flags[0], flags[1:]
				}
			}
		case sevenName:
			p.byte() // 0: the names follow
			for i := range list {
				end := 0
				for end+1 < len(p.b) && (p.b[end] != 0 || p.b[end+1] != 0) {
					end += 2
				}
				list[i].name = string(utf16le(p.b[:min(end, len(p.b))]))
				p.take(uint64(min(end+2, len(p.b))))
			}
		}
	}
	return list
}
