package unpack

import (
	"bytes"
	"path"
	"slices"
	"strings"
)

// emitPackage emits the file in an OLE package, or the whole package if it
// cannot be parsed. B begins after the package's size.
func emitPackage(out *emitter, b []byte) {
	names, data, ok := parsePackage(b)
	if !ok {
		names, data = nil, b
	}
	out.add(Member{Names: names, Size: int64(len(data))}, data)
}

// parsePackage parses a package: flags, label, path of the source or of an icon, the icon's number, a kind,
// path of a temporary file, and the content. If b is cut short or no package, ok is false.
func parsePackage(b []byte) (names []string, data []byte, ok bool) {
	const embedded = 3 // the other kinds are links and commands
	r := cursor{b: b}
	flags := r.take(2)
	label, source := r.name(), r.name()
	kind := le16(r.take(4), 2)
	temporary := untilZero(r.counted())
	size := uint64(le32(r.take(4), 0))
	data, ok = r.b[:min(size, uint64(len(r.b)))], !r.bad && le16(flags, 0) == 2
	add := func(label, source, temporary []byte) {
		if kind == embedded && isIcon(source, temporary, data) {
			source = nil
		}
		names = addName(addName(addName(names, label), source), temporary)
	}
	add(label, source, temporary)
	r.take(size)
	if kind == embedded { // newer versions of Windows repeat the names in UTF-16, and these can differ
		temporary, label, source = r.wideName(), r.wideName(), r.wideName()
		add(label, source, temporary)
	}
	return names, data, ok
}

// iconHolders are the extensions of files from which Windows takes icons.
var iconHolders = strings.Fields(".dll .exe .ico .icl .cpl .ocx")

// isIcon reports whether the second path of an embedded file only says where its icon is from. No flag tells that.
// But the file is opened under its temporary name, and a path with one of these endings can start nothing but a program.
func isIcon(source, temporary, data []byte) bool {
	opened := temporary[bytes.LastIndexAny(temporary, `\/`)+1:]
	return slices.Contains(iconHolders, strings.ToLower(path.Ext(string(source)))) &&
		len(path.Ext(string(opened))) > 1 && !at(data, 0, "MZ") && !at(data, 0, "ZM")
}

// emitOLE1 emits an OLE 1 object. If it cannot be parsed, b is emitted from its
// first OLE 2 file on, or all of b if it has none.
func emitOLE1(out *emitter, b []byte) {
	class, data, ok := parseOLE1(b)
	switch {
	case !ok:
		data = b[max(0, bytes.Index(b, []byte(ole2Magic))):]
	case strings.HasPrefix(class, "equation"):
		out.note(RuleObject, Middle, "equation")
	case class == "package":
		out.note(RuleObject, Middle, "package")
		emitPackage(out, data)
		return
	case strings.HasPrefix(class, "ole2link"):
		out.note(RuleObject, Middle, "link")
	}
	out.add(Member{Size: int64(len(data))}, data)
}

// parseOLE1 parses an embedded object ([MS-OLEDS] section 2.2): a version, a kind, three
// counted strings, and counted data. If b is cut short or another kind of object, ok is false.
func parseOLE1(b []byte) (class string, data []byte, ok bool) {
	const embedded = 2
	r := cursor{b: b}
	kind := le32(r.take(8), 4)
	class = strings.ToLower(strings.TrimRight(string(r.counted()), "\x00"))
	r.counted()
	r.counted()
	n := int(le32(r.take(4), 0))
	data = r.b
	if n > 0 && n < len(data) { // Word ignores a wrong size
		data = data[:n]
	}
	return class, data, !r.bad && kind == embedded
}

// A cursor reads one value after the other. At a value that is cut short it
// sets bad, and all further values are empty.
type cursor struct {
	b   []byte
	bad bool
}

func (r *cursor) fail() { r.bad, r.b = true, nil }

func (r *cursor) take(n uint64) []byte {
	if n > uint64(len(r.b)) {
		r.fail()
		return nil
	}
	b := r.b[:n]
	r.b = r.b[n:]
	return b
}

// counted reads a length of four bytes, and that many bytes.
func (r *cursor) counted() []byte { return r.take(uint64(le32(r.take(4), 0))) }

// name reads a name that ends with a zero.
func (r *cursor) name() []byte {
	name := untilZero(r.b)
	r.take(uint64(len(name)) + 1)
	return name[:min(len(name), NameSize)]
}

// wideName reads a length of four bytes, and that many units of UTF-16. It returns them as UTF-8.
func (r *cursor) wideName() []byte {
	return utf16le(r.take(2 * uint64(le32(r.take(4), 0))))
}
