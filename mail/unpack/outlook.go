package unpack

import (
	"strings"

	"sluice/mail/unpack/lzfu"
)

const (
	// mailProperty is the size from which a property of a message is emitted as a
	// member: 4 KiB. Subjects, addresses and times are smaller.
	mailProperty = 4 << 10
	// mailProperties is the largest number of an attachment's properties that
	// are searched for its names: 256, several times what Outlook writes.
	mailProperties = 256
)

// mailStream emits a stream of an Outlook message ([MS-OXMSG] section 2) if it is content:
// a body or an attachment, under the name that mail programs show. It reports whether the
// stream needs no further handling. This includes small properties, which are skipped.
func (o *office) mailStream(i int, name string) bool {
	n := &o.c.entries[i]
	tag, ok := strings.CutPrefix(name, "__substg1.0_")
	if !ok || n.parent < 0 || len(tag) < 8 {
		return strings.HasPrefix(name, "__properties_version") || name == "__nameid_version1.0"
	}
	if strings.EqualFold(o.c.entries[n.parent].name, "__nameid_version1.0") {
		return n.size < mailProperty // names of properties ([MS-OXMSG] section 2.2.3)
	}
	switch tag[:8] {
	case "1000001f": // PidTagBody
		o.wide(n, Member{Names: []string{"body.txt"}, Text: true})
	case "1000001e":
		o.add(Member{Names: []string{"body.txt"}, Size: int64(n.size), Text: true}, o.c.runs(n)...)
	case "10130102", "1013001e": // PidTagHtml
		o.add(Member{Names: []string{"body.html"}, Size: int64(n.size)}, o.c.runs(n)...)
	case "1013001f":
		o.wide(n, Member{Names: []string{"body.html"}})
	case "10090102": // PidTagRtfCompressed
		o.read(n, len(o.c.data), o.rtf)
	case "37010102": // PidTagAttachDataBinary
		o.add(Member{Names: o.attachmentNames(n.parent), Size: int64(n.size)}, o.c.runs(n)...)
	default:
		// Streams below an attached object belong to a file of their own. Any
		// other large property could be content too.
		if strings.Contains(strings.ToLower(o.c.path(i)), "__substg1.0_3701000d/") && !strings.HasPrefix(tag, "80") {
			return false
		}
		return n.size < mailProperty
	}
	return true
}

// wide emits a stream of UTF-16 as UTF-8.
func (o *office) wide(n *cfbNode, m Member) {
	o.read(n, len(o.c.data), func(b []byte) {
		size := int64(len(b)) * 3 / 2 // UTF-8 has at most three bytes for two
		if o.reserve(size) {
			b = utf16le(b)
			m.Size = int64(len(b))
			o.add(m, b)
			o.b.free(size)
		}
	})
}

// rtf emits decompressed RTF. If it is damaged, the compressed data follows.
func (o *office) rtf(b []byte) {
	size := min(9*int64(len(b)), rtfExpanded) // two bytes become 17 at most
	if !o.reserve(size) {
		return
	}
	defer o.b.free(size)
	plain := make([]byte, 0, size)
	whole, _ := lzfu.Expand(b, func(piece []byte) { plain = append(plain, piece[:min(len(piece), cap(plain)-len(plain))]...) })
	if !whole {
		o.broken("rtf")
		plain = append(plain, b...)
	}
	o.add(Member{Names: []string{"body.rtf"}, Size: int64(len(plain))}, plain)
}

// children returns the indexes of the entries in a storage, at most mailProperties. The entries
// of all storages are sorted at once, since a message may claim any number of attachments.
func (o *office) children(storage int) []int {
	if o.inside == nil {
		o.inside = make(map[int][]int)
		for i := range o.c.entries {
			if p := o.c.entries[i].parent; p >= 0 && len(o.inside[p]) < mailProperties {
				o.inside[p] = append(o.inside[p], i)
			}
		}
	}
	return o.inside[storage]
}

// attachmentNames returns the names in an attachment's storage: the long one
// (PidTagAttachLongFilename), the short one, and the one displayed.
func (o *office) attachmentNames(storage int) []string {
	var names []string
	for _, tag := range []string{"3707", "3704", "3001"} {
		for _, i := range o.children(storage) {
			n := &o.c.entries[i]
			if n.kind != cfbStream || len(n.name) < 20 || n.name[12:16] != tag {
				continue
			}
			o.read(n, 2*NameSize, func(b []byte) {
				if strings.EqualFold(n.name[16:20], "001F") {
					b = utf16le(b)
				}
				names = addName(names, b)
			})
		}
	}
	return names
}

// rtfExpanded bounds the size of decompressed RTF: 32 MiB.
const rtfExpanded = 32 << 20
