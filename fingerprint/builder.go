package fingerprint

import (
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"hash/maphash"
	"math/bits"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"sluice/internal/byteset"
)

// Limits on how much of one message is read.
const (
	mostText  = 256 << 10 // octets of visible text: a long newsletter has 50 KiB
	mostWords = 20_000    // words, of any language
	mostLinks = 64        // different links
	mostFiles = 64        // files
	leastFile = 64        // octets of a file: shorter ones say little
	exactFrom = 8         // words needed to recognise a text as a whole: many write "thank you"

	mostOrdered = 8192 // hashes that are kept in the order of the text: 32 KiB
)

// A Builder makes the Sketch of one message. Catalogue.Builder returns one; Close releases it.
type Builder struct {
	seeds   []*Seed // the first is the catalogue's own
	under   []under // for each seed
	release func(*Builder)

	reader reader
	left   int // octets of text that are still read
	words  int // read so far
	last   [2]hashed
	files  int
	digest hash.Hash // of all words
	text   []byte    // of a link
}

// A hashed is the hash of one word.
type hashed struct {
	hash  uint64
	class bool // the word stands for any address, number …
}

// under has the hashes of a message under one seed.
type under struct {
	mac      mac
	text     smallest
	order    []uint32
	files    [][16]byte
	pictures [][16]byte
	links    []uint64
	// recent outlasts the message, as most links repeat an earlier one. It has no text.
	recent [1 << 9]struct{ key, link uint64 }
}

// recentSeed keeps senders from choosing links with the same key in under.recent.
var recentSeed = maphash.MakeSeed()

func newBuilder(seeds []*Seed, release func(*Builder)) *Builder {
	b := &Builder{seeds: seeds, under: make([]under, len(seeds)), release: release, digest: sha256.New()}
	for i, s := range seeds {
		b.under[i].mac = newMAC(s)
	}
	b.reader.take = b.addWords
	b.reset()
	return b
}

func (b *Builder) reset() {
	b.left, b.words, b.files, b.last = mostText, 0, 0, [2]hashed{}
	b.reader.n, b.reader.skip, b.reader.cut, b.reader.quoted = 0, false, b.reader.cut[:0], false
	b.reader.size, b.reader.count = 0, 0
	b.digest.Reset()
	for i := range b.under {
		u := &b.under[i]
		u.text.reset()
		u.order, u.files, u.pictures, u.links = u.order[:0], u.files[:0], u.pictures[:0], u.links[:0]
	}
}

// Close releases the builder. It must not be used again.
func (b *Builder) Close() {
	b.reset()
	b.release(b)
}

// Text adds visible text: UTF-8 without markup, in pieces of any size. Quoted text is hashed
// differently, so that a reply does not resemble the message that it quotes.
func (b *Builder) Text(text []byte, quoted bool) {
	text = text[:min(len(text), b.left)]
	b.left -= len(text)
	b.reader.text(text, quoted)
}

// Odd numbers for mixing hashes. mixQuoted distinguishes quoted words.
const (
	mixWord   = 0x9E3779B97F4A7C15
	mixTriple = 0xD6E8FEB86659FD93
	mixQuoted = 0xA0761D6478BD642F
)

// addWords takes a batch of words.
func (b *Builder) addWords(text []byte, list []listed) {
	list = list[:min(len(list), mostWords-b.words)]
	quoted := uint64(0)
	if b.reader.quoted {
		quoted = mixQuoted
	}
	var triples [len(b.reader.list)]uint64
	n, at, first, second := 0, 0, b.last[0], b.last[1]
	for i, w := range list {
		next := hashed{xxh3.Hash(text[at:at+int(w.size)]) ^ quoted, w.class}
		at += int(w.size) + 1
		if b.words+i >= 2 && !(next.class && first.class && second.class) {
			triples[n] = mix(mix(first.hash, second.hash, mixWord), next.hash, mixTriple)
			n++
		}
		first, second = second, next
	}
	b.words, b.last = b.words+len(list), [2]hashed{first, second}
	b.digest.Write(text[:at])
	for i, s := range b.seeds {
		b.under[i].addTriples(s, triples[:n])
	}
}

// addTriples adds the hashes of groups of three words. Those in order get into text only at the end,
// when most of them are known to be too large.
func (u *under) addTriples(s *Seed, triples []uint64) {
	had, n := len(u.order), min(len(triples), mostOrdered-len(u.order))
	u.order = slices.Grow(u.order, n)[:had+n]
	seed, added := *s, u.order[had:]
	for i, triple := range triples[:n] {
		added[i] = seed.shingle(triple)
	}
	for _, triple := range triples[n:] {
		u.text.add(seed.shingle(triple))
	}
}

// mix combines two hashes, whose order matters. by is one of the odd numbers above.
func mix(x, y, by uint64) uint64 {
	hi, lo := bits.Mul64(x^by, bits.RotateLeft64(y, 23)|1)
	return hi ^ lo ^ y
}

// Link adds a link: its registered domain, its host and the whole address, all in canonical form.
// If domain is empty, only the page is added.
func (b *Builder) Link(domain, host, url string) {
	if !b.takesLinks() {
		return
	}
	if domain != "" {
		b.text = append(b.text[:0], domain...)
		b.link()
	}
	b.text = appendPageShape(append(b.text[:0], host...), url)
	b.link()
}

// takesLinks reports whether there is room for another link under some seed.
func (b *Builder) takesLinks() bool {
	for i := range b.under {
		if len(b.under[i].links) < mostLinks {
			return true
		}
	}
	return false
}

func (b *Builder) link() {
	key := maphash.Bytes(recentSeed, b.text)
	for i := range b.under {
		u := &b.under[i]
		slot := &u.recent[key%uint64(len(u.recent))]
		if slot.key != key {
			sum := u.mac.of(ofLink, b.text)
			slot.key, slot.link = key, binary.BigEndian.Uint64(sum[:])
		}
		if len(u.links) < mostLinks && !slices.Contains(u.links, slot.link) {
			u.links = append(u.links, slot.link)
		}
	}
}

// appendPageShape appends the path of an address and the names in its query. Numbers and codes, which
// differ for each recipient, are replaced.
func appendPageShape(out []byte, url string) []byte {
	for range 3 { // the slashes before the path
		_, url, _ = strings.Cut(url, "/")
	}
	var block byteset.Block
	value := false               // inside the value of a query field
	word, digits := 0, uint64(0) // where the current word begins, and whether it has digits
	for at := 0; at <= len(url); at += byteset.BlockSize {
		textKinds.ReadString(&block, url[at:])
		rest := block.Marks[1] // digits after the last mark
		for marks := ^(block.Marks[0] | rest); marks != 0; marks &= marks - 1 {
			end := at + bits.TrailingZeros64(marks)
			switch digits |= rest & (marks ^ (marks - 1)); {
			case value:
			case end-word > 2*codeSize || digits != 0:
				out = append(out, '0')
			default:
				out = append(out, url[word:end]...)
			}
			if end == len(url) {
				break
			}
			c := url[end]
			value = c == '=' || value && c != '&'
			out, word, digits, rest = append(out, c), end+1, 0, rest&^(marks^(marks-1))
		}
		digits |= rest
	}
	return out
}

var notWordy = byteset.Where(func(c byte) bool { return octets[c]&isWordy == 0 })

// File adds an attached file: the SHA-256 of its octets, and their number.
func (b *Builder) File(sum [32]byte, size int64) {
	b.file(sum, size, func(u *under, h [16]byte) { u.files = append(u.files, h) })
}

// Picture adds an attached picture by the SHA-256 of its octets. Pictures count only if the text is
// too short to recognise: phishing contains the logo of the company that it imitates, and so does
// all mail of that company.
func (b *Builder) Picture(sum [32]byte, size int64) {
	b.file(sum, size, func(u *under, h [16]byte) { u.pictures = append(u.pictures, h) })
}

// NeedsPictures reports whether the text so far is too short to recognise. Once it is not, Picture
// ignores the sum.
func (b *Builder) NeedsPictures() bool { return b.words+b.reader.count < exactFrom }

func (b *Builder) file(sum [32]byte, size int64, add func(u *under, h [16]byte)) {
	if size < leastFile || b.files == mostFiles {
		return
	}
	b.files++
	for i := range b.under {
		u := &b.under[i]
		h := u.mac.of(ofFile, sum[:])
		add(u, [16]byte(h[:16]))
	}
}

// Finish returns the sketch. Afterwards, the caller may only call Close.
func (b *Builder) Finish() *Sketch {
	b.reader.end()
	all := b.digest.Sum(b.text[:0])
	s := &Sketch{own: b.seeds[0], feeds: make([]feedMarks, 0, len(b.seeds)-1)}
	for i := range b.under {
		u := &b.under[i]
		u.text.addAll(u.order)
		m := Marks{Text: slices.Clone(u.text.finish()), Files: slices.Clone(u.files), Links: slices.Clone(u.links), order: slices.Clone(u.order)}
		if b.words >= exactFrom {
			sum := u.mac.of(ofExact, all)
			m.Exact = [16]byte(sum[:16])
		} else {
			m.Files = append(m.Files, u.pictures...)
		}
		if i == 0 {
			s.Marks = m
		} else {
			s.feeds = append(s.feeds, feedMarks{b.seeds[i], m})
		}
	}
	return s
}

// smallest keeps the smallest of many numbers, each once.
type smallest struct {
	kept  [3 * queryText]uint32
	n     int
	limit uint32 // numbers from here on are ignored
}

func (s *smallest) reset() { s.n, s.limit = 0, ^uint32(0) }

func (s *smallest) add(h uint32) {
	if h >= s.limit {
		return
	}
	if s.n == len(s.kept) {
		s.finish()
		if h >= s.limit {
			return
		}
	}
	s.kept[s.n] = h
	s.n++
}

// addAll adds many numbers. It first lowers limit: if they begin in queryText different ways below it,
// there are at least that many different ones.
func (s *smallest) addAll(all []uint32) {
	const shift = 32 - 14
	var begun [1 << (32 - shift) / 64]uint64
	for _, h := range all {
		begun[h>>shift/64] |= 1 << (h >> shift % 64)
	}
	ways := 0
	for i, word := range begun[:len(begun)-1] {
		ways += bits.OnesCount64(word)
		if ways >= queryText {
			s.limit = min(s.limit, uint32(i+1)*64<<shift)
			break
		}
	}
	n := s.n
	for _, h := range all {
		if n == len(s.kept) {
			s.n = n
			n = len(s.finish())
		}
		s.kept[n] = h
		n += int((uint64(h) - uint64(s.limit)) >> 63) // if h is less, but without a branch
	}
	s.n = n
}

// finish returns the smallest hashes, at most queryText, in ascending order.
func (s *smallest) finish() []uint32 {
	s.sort()
	s.n = min(len(slices.Compact(s.kept[:s.n])), queryText)
	if s.n == queryText {
		s.limit = s.kept[s.n-1]
	}
	return s.kept[:s.n]
}

// sort sorts the numbers that are kept. As they are hashes, spread evenly, sorting them by
// their first bits leaves little for an insertion sort.
func (s *smallest) sort() {
	const firstBits = 10
	var (
		starts   [1 << firstBits]uint16
		unsorted = s.kept
		used     uint32 // bits
	)
	for _, h := range unsorted[:s.n] {
		used |= h
	}
	shift := max(bits.Len32(used)-firstBits, 0) % 32
	for _, h := range unsorted[:s.n] {
		starts[h>>shift]++
	}
	sum := uint16(0)
	for i, n := range &starts {
		starts[i], sum = sum, sum+n
	}
	for _, h := range unsorted[:s.n] {
		s.kept[starts[h>>shift]] = h
		starts[h>>shift]++
	}
	kept := s.kept[:s.n]
	for i, h := range kept {
		for ; i > 0 && kept[i-1] > h; i-- {
			kept[i] = kept[i-1]
		}
		kept[i] = h
	}
}
