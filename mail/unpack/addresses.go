package unpack

import "bytes"

const (
	// maxLink is the longest address emitted: 8 KiB. Browsers do not show
	// longer ones completely, and most of those contain data.
	maxLink = 8 << 10
	// maxLinks bounds the addresses of one stream: 1,000, twice what the links
	// module inspects in a message.
	maxLinks = 1000
	// maxAddresses bounds the addresses of one document: 10,000.
	maxAddresses = 10_000
)

// address emits an address, unless it is empty or too long, or the document has too many.
func (out *emitter) address(url []byte) {
	if len(url) > 0 && len(url) <= maxLink && out.links < maxAddresses {
		out.links++
		if out.alive() {
			out.call(func() { out.s.Link(url) })
		}
	}
}

// refers notes that a document loads something from elsewhere, and emits the
// address. In most documents the target is on the author's own disk or office
// server: then the Note is Low, and the address is not emitted.
func (out *emitter) refers(target []byte, class Class, detail string) {
	if isRemote(target) {
		out.address(target)
	} else {
		class = Low
	}
	out.note(RuleExternal, class, detail)
}

// isRemote reports whether a document's target may be on somebody else's
// computer: a web address, or a file server whose name has a domain.
func isRemote(target []byte) bool {
	target = bytes.ReplaceAll(bytes.ToLower(target), []byte(`\`), []byte("/"))
	rest, file := bytes.CutPrefix(target, []byte("file:"))
	if i := bytes.IndexByte(rest, ':'); !file && i > 1 && (bytes.HasPrefix(rest[i:], []byte(":/")) || bytes.Contains(rest[i:], []byte("://"))) {
		return true // http: or any other scheme
	}
	if !bytes.HasPrefix(rest, []byte("//")) {
		return false
	}
	server, _, _ := bytes.Cut(bytes.TrimLeft(rest, "/"), []byte("/"))
	return bytes.ContainsAny(server, ".@") || bytes.IndexByte(server, ':') > 1 // "c:" is a disk
}

// addressesIn emits the addresses in text whose characters have width bytes, 1 or 2.
func (out *emitter) addressesIn(b []byte, width int) {
	mark := []byte("://")
	if width == 2 {
		mark = []byte(":\x00/\x00/\x00")
	}
	narrow := func(i int) bool { return width == 1 || b[i+1] == 0 }
	for range maxLinks {
		i := bytes.Index(b, mark)
		if i < 0 {
			return
		}
		from, to := i, i+len(mark)
		for from >= width && narrow(from-width) && isLower(b[from-width]|0x20) && i-from < 16*width {
			from -= width
		}
		for to+width <= len(b) && narrow(to) && b[to] > ' ' && b[to] < 0x7F && bytes.IndexByte([]byte(`">')`), b[to]) < 0 {
			to += width
		}
		if i-from >= 3*width && to > i+len(mark) {
			address := b[from:to]
			if width == 2 {
				address = utf16le(address)
			}
			out.address(address)
		}
		b = b[to:]
	}
}
