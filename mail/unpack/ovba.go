package unpack

import "bytes"

// Visual Basic keeps the source of a macro compressed, after its compiled form
// ([MS-OVBA] section 2.4.1).

const (
	ovbaChunk = 4096 // bytes that one chunk decompresses to
	// ovbaSource is the size up to which a module's source is decompressed: 4 MiB. The
	// editor itself allows 64 KiB for a procedure and 65,534 lines for a module.
	ovbaSource = 4 << 20
	// vbaMost bounds the modules of a project: 4,096. Large ones have hundreds.
	vbaMost = 4096
)

// decompressVBA decompresses a CompressedContainer. If b is damaged or out
// reaches limit bytes, whole is false, and out has the data up to that point.
func decompressVBA(b []byte, limit int) (out []byte, whole bool) {
	if len(b) == 0 || b[0] != 1 {
		return nil, false
	}
	for b = b[1:]; len(b) >= 2; {
		head := le16(b, 0)
		if head>>12&7 != 3 {
			return out, false
		}
		end := min(head&0xFFF+3, len(b)) // the size is that of header and data
		if head&0x8000 == 0 {            // stored
			end = min(2+ovbaChunk, len(b))
			out = append(out, b[2:end]...)
		} else {
			var ok bool
			if out, ok = ovbaTokens(out, b[2:end]); !ok {
				return out, false
			}
		}
		b = b[end:]
		if len(out) >= limit {
			return out[:limit], false
		}
	}
	return out, true
}

// ovbaTokens decompresses one chunk and appends it to out. Each bit of a flag byte says whether
// a token is a literal or a copy of earlier data in the chunk. It returns false if b is damaged.
func ovbaTokens(out, b []byte) ([]byte, bool) {
	start := len(out)
	for len(b) > 0 {
		flags := b[0]
		b = b[1:]
		for bit := 0; bit < 8 && len(b) > 0; bit++ {
			if flags>>bit&1 == 0 {
				out = append(out, b[0])
				b = b[1:]
				continue
			}
			if len(b) < 2 {
				return out, false
			}
			// The longer the chunk is so far, the more bits the offset has.
			have := len(out) - start
			bits := 4
			for 1<<bits < have {
				bits++
			}
			token := le16(b, 0)
			b = b[2:]
			offset := token>>(16-bits) + 1
			length := token&(0xFFFF>>bits) + 3
			if offset > have || have+length > ovbaChunk {
				return out, false
			}
			for range length {
				out = append(out, out[len(out)-offset])
			}
		}
	}
	return out, true
}

// A vbaModule says where a module's source is, according to the dir stream.
type vbaModule struct {
	stream string // its name, in the project's code page
	wide   string // the same name in UTF-8, from its UTF-16 form
	offset int    // in the stream
}

// vbaModules parses the decompressed dir stream ([MS-OVBA] section 2.3.4.2):
// records of an id, a size, and that many bytes. whole is set if these modules are all the code that the project has or loads.
func vbaModules(dir []byte) (list []vbaModule, whole bool) {
	loads := false
	var m vbaModule
	for len(dir) >= 6 {
		id, size := le16(dir, 0), int64(le32(dir, 2))
		if id == 0x0009 { // PROJECTVERSION has a wrong size
			size = 6
		}
		if size > int64(len(dir)-6) {
			break
		}
		body := dir[6 : 6+size]
		dir = dir[6+size:]
		switch id {
		case 0x000D: // REFERENCEREGISTERED: a library, and its path
			loads = loads || bytes.Contains(body, []byte(`#\\`))
		case 0x000E: // REFERENCEPROJECT; each document of Word refers to its user's template
			loads = loads || !bytes.HasPrefix(body, []byte("\x09\x00\x00\x00*\\CNormal\x09\x00\x00\x00*\\CNormal"))
		case 0x0010: // the end
			whole = true
		case 0x0019: // MODULENAME
			m = vbaModule{offset: -1}
		case 0x001A: // MODULESTREAMNAME
			m.stream = string(body)
		case 0x0032: // its Unicode form
			m.wide = string(utf16le(body))
		case 0x0031: // MODULEOFFSET
			m.offset = int(int32(le32(body, 0)))
		case 0x002B: // end of the module
			if len(list) < vbaMost && (m.stream != "" || m.wide != "") {
				list = append(list, m)
			}
			m = vbaModule{offset: -1}
		}
	}
	return list, whole && !loads
}

// vbaSource returns the source in a module's stream. If it is not at the
// offset, it is found by the word Attribute, which begins every source and is
// still visible after compression. whole is set if it is at the offset, and undamaged.
func vbaSource(stream []byte, offset int) (source []byte, whole bool) {
	if offset >= 0 && offset < len(stream) {
		source, whole = decompressVBA(stream[offset:], ovbaSource)
		if len(source) > 0 {
			return source, whole
		}
	}
	at := bytes.Index(stream, []byte("\x00Attribut"))
	if at < 3 {
		return nil, false
	}
	source, _ = decompressVBA(stream[at-3:], ovbaSource)
	return source, false
}
