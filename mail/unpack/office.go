package unpack

import (
	"bytes"
	"cmp"
	"strings"
)

// readOLE2 emits the streams of a compound file, and notes what Office would do with them.
func readOLE2(out *emitter, data []byte) {
	c := openCFB(data, out.reserve)
	if c == nil {
		out.noArchive(data, ole2Magic)
		return
	}
	defer func() { out.b.free(c.memory) }()
	if len(c.entries) == 0 {
		out.unread("directory")
		return
	}
	if c.odd {
		out.unread("mini stream")
	}
	o := office{emitter: out, c: c, modules: make(map[int][]vbaModule), macros: macros{budget: out.b, own: make(map[string]bool)}}
	o.kind()
	o.survey()
	for i := range c.entries {
		if !o.stream(i) {
			break
		}
	}
	o.macros.partial = o.macros.partial || o.unreadModules != 0 || c.broken
	o.macros.note(out)
	if tail := data[c.end():]; len(bytes.Trim(tail, "\x00")) > 0 {
		out.note(RuleOverlay, Low, "ole2")
		out.add(Member{Size: int64(len(tail))}, tail)
	}
	if c.broken {
		out.broken("")
	}
}

// An office is a compound file being read.
type office struct {
	*emitter
	c       *cfb
	mail    bool                // an Outlook message
	modules map[int][]vbaModule // by the index of the storage VBA
	inside  map[int][]int       // entries by storage

	macros        macros
	unreadModules int // listed, but not found yet
}

// officeKinds has the streams by which the kind of a file is recognised.
var officeKinds = []struct{ stream, kind string }{
	{"EncryptedPackage", "encrypted"},
	{"WordDocument", "doc"},
	{"Workbook", "xls"},
	{"Book", "xls"},
	{"PowerPoint Document", "ppt"},
	{"__properties_version1.0", "msg"},
	{"_StringPool", "msi"},
	{"VisioDocument", "vsd"},
	{"Contents", "pub"},
}

// kind notes the kind of the file, which the streams in its root show.
func (o *office) kind() {
	kind := "ole2"
	if installers[o.c.entries[0].clsid] {
		kind = "msi"
	}
	for _, k := range officeKinds {
		for i := range o.c.entries {
			n := &o.c.entries[i]
			if kind == "ole2" && n.kind == cfbStream && n.parent == 0 && strings.EqualFold(n.name, k.stream) {
				kind = k.kind
			}
		}
	}
	o.mail = kind == "msg"
	o.note(RuleKind, Low, kind)
}

// installers has the classes of packages, patches and transforms of the Windows Installer.
var installers = map[[16]byte]bool{
	clsid("000C1084-0000-0000-C000-000000000046"): true,
	clsid("000C1086-0000-0000-C000-000000000046"): true,
	clsid("000C1082-0000-0000-C000-000000000046"): true,
}

// officeClasses has the classes of objects that Office starts ([MS-CFB] section 2.6.4).
var officeClasses = map[[16]byte]string{
	clsid("0002CE02-0000-0000-C000-000000000046"): "equation", // Equation Editor 3, CVE-2017-11882
	clsid("0002CE03-0000-0000-C000-000000000046"): "equation",
	clsid("0003000C-0000-0000-C000-000000000046"): "package",
	clsid("F20DA720-C02F-11CE-927B-0800095AE340"): "package",
	clsid("00000300-0000-0000-C000-000000000046"): "link", // OLE2Link, CVE-2017-0199
	clsid("00000303-0000-0000-C000-000000000046"): "link", // file moniker
	clsid("00000304-0000-0000-C000-000000000046"): "link", // item moniker
	clsid("06290BD3-48AA-11D2-8432-006008C3FBFC"): "link", // script moniker
	clsid("79EAC9E0-BAF9-11CE-8C82-00AA004BA90B"): "link", // URL moniker
	clsid("D27CDB6E-AE6D-11CF-96B8-444553540000"): "activex",
	clsid("ECF44975-786E-462F-B02A-CBCCB1A2C4A2"): "activex",
}

// clsid returns an identifier as files store it: its first three numbers are little-endian.
func clsid(s string) (id [16]byte) {
	s = strings.ReplaceAll(s, "-", "")
	for i, at := range [16]int{3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15} {
		id[i] = hexValue(s[2*at])<<4 | hexValue(s[2*at+1])
	}
	return id
}

// survey notes objects, macros and encryption by the names in the directory.
func (o *office) survey() {
	for i := range o.c.entries {
		n := &o.c.entries[i]
		if detail := officeClasses[n.clsid]; detail != "" {
			o.note(RuleObject, Middle, detail)
		}
		if n.kind != cfbStream || !o.mayRead() {
			continue
		}
		switch strings.ToLower(n.name) {
		case "dir":
			if n.parent < 0 || !strings.EqualFold(o.c.entries[n.parent].name, "VBA") {
				break
			}
			o.note(RuleMacro, Middle, "")
			o.read(n, ovbaSource, func(b []byte) {
				dir, _ := decompressVBA(b, ovbaSource)
				o.charge(len(dir))
				modules, whole := vbaModules(dir)
				for _, m := range modules {
					o.macros.own[strings.ToLower(m.stream)] = true
				}
				o.modules[n.parent], o.macros.partial = modules, o.macros.partial || !whole
				o.unreadModules += len(modules)
			})
		case "_vba_project":
			o.note(RuleMacro, Middle, "")
			o.read(n, ovbaSource, func(b []byte) { o.macros.inCompiled |= findCompiled(bytes.ToLower(b)) })
			if o.modules[n.parent] == nil {
				o.modules[n.parent] = []vbaModule{}
			}
		case "encryptedpackage":
			if !o.unlock(n) {
				o.note(RuleEncryptedDoc, Middle, "package")
			}
		case "encryptedsummary":
			o.note(RuleEncryptedDoc, Middle, "")
		case "\x01ole10native":
			o.note(RuleObject, Middle, "package")
		case "equation native":
			o.note(RuleObject, Middle, "equation")
		case "\x03ocxname", "\x03ocxdata":
			o.note(RuleObject, Middle, "activex")
		}
	}
}

// mayRead reports whether another stream may be read. If too many bytes were read again, it is a bomb.
func (o *office) mayRead() bool {
	if o.c.overlaps() {
		o.b.exhaust(RuleBomb, Exhausted, "overlap")
	}
	return o.alive()
}

// stream emits one stream, and notes macros, links and encryption in it. It
// returns false if nothing more may be emitted.
func (o *office) stream(i int) bool {
	n := &o.c.entries[i]
	if !o.mayRead() || n.kind != cfbStream || n.parent < 0 && n.size == 0 {
		return o.alive()
	}
	name := strings.ToLower(n.name)
	switch {
	case o.mail && o.mailStream(i, name):
		return o.alive()
	case name == "\x01ole10native":
		o.read(n, len(o.c.data), func(b []byte) {
			if len(b) > 4 { // after its size
				emitPackage(o.emitter, b[4:])
			}
		})
		return o.alive()
	}
	// Some streams are archives, but no program opens them as files: themes are
	// zips since Office 2007, and printer settings may be cabinets.
	o.add(Member{Names: []string{o.c.path(i)}, Size: int64(min(n.size, 1<<62)), Piece: true}, o.c.runs(n)...)
	switch name {
	case "workbook", "book":
		o.read(n, len(o.c.data), o.workbook)
	case "worddocument":
		o.read(n, len(o.c.data), o.word)
	case "powerpoint document":
		o.read(n, len(o.c.data), func(b []byte) {
			o.links(b)
			o.slides(b)
		})
	case "current user":
		// The token of an encrypted presentation ([MS-PPT] section 2.3.2).
		o.read(n, 64, func(b []byte) {
			if le32(b, 12) == 0xF3D1C4DF {
				o.note(RuleEncryptedDoc, Middle, "ppt")
			}
		})
	}
	if modules, ok := o.modules[n.parent]; ok && n.parent >= 0 {
		o.module(n, modules)
	}
	return o.alive()
}

// read passes a stream to f as one slice, at most limit bytes of it. If there
// is too little memory, it does not call f.
func (o *office) read(n *cfbNode, limit int, f func(b []byte)) {
	runs := o.c.runs(n)
	size := int64(0)
	if len(runs) > 1 {
		size = int64(min(total(runs), limit))
	}
	if o.reserve(size) {
		f(join(runs, limit))
		o.b.free(size)
	}
}

// module emits the source of a macro.
func (o *office) module(n *cfbNode, modules []vbaModule) {
	if name := strings.ToLower(n.name); name == "dir" || name == "_vba_project" || strings.HasPrefix(name, "__srp_") {
		return
	}
	offset := -1
	for _, m := range modules {
		if m.wide == n.name || m.stream == n.name {
			offset = m.offset
			o.unreadModules--
			break
		}
	}
	if !o.reserve(2 * ovbaSource) {
		return
	}
	defer o.b.free(2 * ovbaSource)
	var source []byte
	whole := false
	o.read(n, len(o.c.data), func(b []byte) { source, whole = vbaSource(b, offset) })
	o.macros.partial = o.macros.partial || !whole
	if len(source) == 0 {
		return
	}
	o.macros.read(source)
	o.add(Member{Names: []string{n.name + ".bas"}, Size: int64(len(source)), Text: true}, source)
}

// workbook emits the addresses in a BIFF8 or BIFF5 workbook, and notes macros, DDE and
// encryption. Its records ([MS-XLS] section 2.1.4) are an id, a size, and that many bytes.
func (o *office) workbook(b []byte) {
	o.links(b)
	macro, locked := false, false
	for len(b) >= 4 {
		id, end := le16(b, 0), min(4+le16(b, 2), len(b))
		body := b[4:end]
		b = b[end:]
		switch id {
		case 0x0085: // BoundSheet8: byte 5 is the kind of sheet
			if len(body) > 5 && body[5] == 1 {
				macro = true
				o.note(RuleMacro, Middle, "excel4")
			}
		case 0x0018: // Lbl
			if macro && autoName(body) {
				o.note(RuleAutoRun, Middle, "excel4")
			}
		case 0x002F: // FilePass
			locked = true
			o.note(RuleEncryptedDoc, Middle, "")
		case 0x0809: // BOF is never encrypted. Excel may need no password, so a sheet of macros counts as one that runs.
			if locked && le16(body, 2) == 0x0040 {
				o.note(RuleAutoRun, Middle, "unread")
			}
		case 0x01AE: // SupBook
			if linksProgram(body) {
				o.note(RuleDDE, Middle, "")
			}
		}
	}
}

// linksProgram reports whether a SupBook record ([MS-XLS] section 2.4.271) leads to
// another program by DDE or OLE: its path is the program's name, the byte 3, and a
// topic. A workbook's path also has 3, between its folders, but begins with 1.
func linksProgram(body []byte) bool {
	if len(body) < 6 {
		return false
	}
	path := body[5:]
	if body[4]&1 != 0 { // characters of two bytes
		path = utf16le(path)
	}
	return len(path) > 0 && path[0] != 1 && bytes.IndexByte(path, 3) >= 0
}

// autoName reports whether a Lbl record ([MS-XLS] section 2.4.150) names a
// macro that runs by itself: built-in Auto_Open (1), Auto_Close (2),
// Auto_Activate (10) or Auto_Deactivate (11), or a name that contains one of these.
func autoName(body []byte) bool {
	const builtin = 0x20
	if len(body) <= 15 {
		return false
	}
	name := body[14:]
	if le16(body, 0)&builtin != 0 {
		code := cmp.Or(name[0], name[1])
		return code == 1 || code == 2 || code == 10 || code == 11
	}
	return runsAlone(bytes.ReplaceAll(name, []byte{0}, nil))
}

// runsAlone reports whether a macro of Excel 4 with this name runs by itself.
func runsAlone(name []byte) bool {
	name = bytes.ToLower(name)
	return bytes.Contains(name, []byte("auto_open")) || bytes.Contains(name, []byte("auto_close")) ||
		bytes.Contains(name, []byte("auto_activate")) || bytes.Contains(name, []byte("auto_deactivate"))
}

// word emits the addresses in the main stream of Word 97 ([MS-DOC] section
// 2.5.1), and notes DDE and encryption.
func (o *office) word(b []byte) {
	const encrypted = 0x0100
	if le16(b, 0x0A)&encrypted != 0 {
		o.note(RuleEncryptedDoc, Middle, "")
	}
	if hasField(b, "DDE") {
		o.note(RuleDDE, Middle, "")
	}
	o.links(b)
}

// links emits the addresses in a stream.
func (o *office) links(b []byte) {
	o.addressesIn(b, 1)
	o.addressesIn(b, 2)
}
