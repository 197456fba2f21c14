package unpack

import (
	"hash/crc32"
	"io"
	"strings"
)

const (
	// sevenMagic begins a 7z archive; version, checksum of the next 20 bytes,
	// and offset, size and checksum of the directory follow (7zFormat.txt).
	sevenMagic = "7z\xBC\xAF\x27\x1C"
	sevenStart = 32 // size of the start header
	// sevenDirectory bounds the unpacked size of a directory: 16 MiB, some 100,000 names.
	sevenDirectory = 16 << 20
)

// readSevenZip emits the files of the first 7z archive in data. The directory is at
// the end of an archive, and often packed itself, so archives are held in memory.
func readSevenZip(out *emitter, data []byte) {
	for at := range places(data, sevenMagic) {
		if validSeven(data[at:]) {
			readSeven(out, data[at:])
			return
		}
	}
	out.noArchive(data, sevenMagic)
}

// readSeven emits the files of the archive a.
func readSeven(out *emitter, a []byte) {
	offset, size := le64(a, 12), le64(a, 20)
	body := a[sevenStart:]
	if offset > uint64(len(body)) || size > uint64(len(body))-offset {
		if strings.HasSuffix(out.name, ".001") {
			out.note(RuleSplit, Middle, "")
		} else {
			out.unread("end")
		}
		return
	}
	dir := body[offset : offset+size]
	if len(dir) == 0 {
		return // an empty archive has no directory
	}
	if crc32.ChecksumIEEE(dir) != le32(a, 28) {
		out.broken("directory")
	}
	var memory int64
	defer func() { out.b.free(memory) }()
	for range 4 { // a packed directory may be packed again
		if len(dir) == 0 || dir[0] != sevenPacked {
			break
		}
		r := sevenReader{cursor: cursor{b: dir[1:]}, most: 1}
		folders := r.streams(body)
		if len(folders) != 1 {
			out.unread("directory")
			return
		}
		if folders[0].encrypted() {
			out.note(RuleHiddenNames, Middle, "")
			return
		}
		d := decoding{out: out}
		in := folders[0].open(&d)
		if in == nil {
			d.close()
			return
		}
		h := readHeld(out, in, sevenDirectory)
		d.close()
		memory += int64(cap(h.b))
		dir = h.b
	}
	// The parsed directory is at most 16 times larger.
	if n := 16 * int64(len(dir)); out.reserve(n) {
		memory += n
		r := sevenReader{cursor: cursor{b: dir}, most: out.b.Limits.Entries}
		folders, files := r.directory(body)
		if r.bad {
			out.unread("directory")
		}
		emitSeven(out, folders, files)
	}
}

// emitSeven emits the files, folder by folder.
func emitSeven(out *emitter, folders []*sevenFolder, files []sevenFile) {
	for _, f := range folders {
		// The files of this folder, including the ones without content between them.
		n := 0
		for want := len(f.content); want > 0 && n < len(files); n++ {
			if files[n].stream {
				want--
			}
		}
		if !emitFolder(out, f, files[:n]) {
			return
		}
		files = files[n:]
	}
	for _, f := range files {
		if f.stream {
			out.broken("files")
		}
		if f.stream || f.regular {
			out.add(Member{Names: []string{f.name}, Encrypted: f.stream})
		}
	}
}

// emitFolder emits the files of one folder. It reports whether anything more
// may be emitted.
func emitFolder(out *emitter, f *sevenFolder, files []sevenFile) bool {
	if len(files) == 0 || !out.b.inTime() {
		return out.alive()
	}
	d := decoding{out: out}
	defer d.close()
	var in io.Reader // nil: no further content can be read
	if f.encrypted() {
		out.note(RuleEncrypted, Middle, "")
	} else {
		if f.short {
			out.broken("packed")
		}
		in = f.open(&d)
	}
	for _, file := range files {
		m := Member{Names: []string{file.name}}
		if !file.stream {
			if file.regular {
				out.add(m)
			}
			continue
		}
		m.Size, m.Encrypted = int64(min(f.content[0], 1<<62)), in == nil
		f.content = f.content[1:]
		if !out.open(m) {
			return out.alive()
		}
		if in != nil {
			n, err := out.copy(io.LimitReader(in, m.Size))
			if err == nil && n < m.Size {
				err = io.ErrUnexpectedEOF
			}
			if err != nil {
				in = nil
			}
			out.close()
			out.fault(err, "content")
		}
		out.close()
	}
	return out.alive()
}
