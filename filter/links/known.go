package links

import (
	"hash/maphash"
	"strings"

	"sluice/filter/sites"
)

// A link is what is remembered of an address that was published.
type link struct {
	hash    uint64
	url     string // canonical
	domain  string // registered
	passive bool   // at all its places so far
}

// linkSlots is the size of the table of links: 1,024, twice mostLinks, so that searches are short and end.
const linkSlots = 1 << 10

// urlBlock is the amount of memory that is allocated at once for addresses: 4 KiB, enough for most mail.
const urlBlock = 4 << 10

// knownLinks has the links of a message. Unlike a map, it hashes a long address once to find and add it.
type knownLinks struct {
	slots [linkSlots]uint16 // an index in all, plus 1
	all   []link
	urls  strings.Builder // the last block; subscribers may keep its strings

	// Of the last address that find did not find.
	hash uint64
	free uint64 // its slot
}

// find returns the link with this address, or nil.
func (k *knownLinks) find(url []byte) *link {
	k.hash = maphash.Bytes(hrefSeed, url)
	for k.free = k.hash % linkSlots; k.slots[k.free] != 0; k.free = (k.free + 1) % linkSlots {
		if l := &k.all[k.slots[k.free]-1]; l.hash == k.hash && l.url == string(url) {
			return l
		}
	}
	return nil
}

// add adds the address that the last call of find did not find, and returns it as a string.
func (k *knownLinks) add(url []byte, domain string, passive bool) string {
	if len(url) > k.urls.Cap()-k.urls.Len() {
		size := len(url) // mail without pages often has one or two links
		if len(k.all) >= 2 {
			size = max(size, urlBlock)
		}
		k.urls.Reset()
		k.urls.Grow(size)
	}
	from := k.urls.Len()
	k.urls.Write(url)
	text := k.urls.String()[from:]
	k.all = append(k.all, link{k.hash, text, domain, passive})
	k.slots[k.free] = uint16(len(k.all))
	return text
}

// reset forgets all links.
func (k *knownLinks) reset() {
	if len(k.all) > 0 {
		clear(k.slots[:])
		clear(k.all)
		k.all = k.all[:0]
		k.urls.Reset()
	}
}

// A knownHost is a host of the message's links, with what was looked up about it.
type knownHost struct {
	name, domain string
	kind         sites.Kind
	hasKind      bool
}

// knownHosts has the last hosts of a message. Its links have few.
type knownHosts struct {
	all   [16]knownHost
	added int
	last  int // the index of the one that was found last
}

// find returns the entry for a canonical host, which it adds if need be.
func (k *knownHosts) find(host []byte) *knownHost {
	if h := &k.all[k.last]; h.name == string(host) {
		return h
	}
	for i := range min(k.added, len(k.all)) {
		if h := &k.all[i]; h.name == string(host) {
			k.last = i
			return h
		}
	}
	k.last = k.added % len(k.all)
	k.added++
	name := string(host)
	k.all[k.last] = knownHost{name: name, domain: registered(name)}
	return &k.all[k.last]
}
