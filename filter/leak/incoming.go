package leak

import (
	"math/bits"
	"sync"
	"unicode/utf8"

	"sluice/filter"
	"sluice/filter/visible"
	"sluice/internal/byteset"
	"sluice/mail/lookalike"
	"sluice/stream/mime"
)

// A WordScanner is a filter.Scanner that finds phrases in an incoming message. It reads what the module reads in
// outgoing mail. Its senders hide words on purpose, so letters that look the same are equal, accents do not count, and
// pages are read a second time without their hidden text.
type WordScanner struct {
	scanner
	lists []*WordList
	found func(l *WordList, entry int, p *filter.Part)
	part  *filter.Part // that is being read
	pages map[*filter.Part]*text
}

// NewWordScanner returns a scanner that calls found for each match, with the index of the phrase in its list.
func NewWordScanner(ch *filter.Channel, lists []*WordList, found func(l *WordList, entry int, p *filter.Part)) *WordScanner {
	s := &WordScanner{lists: lists, found: found}
	s.incoming, s.missing[word] = s, 1
	visible.WantExact(ch)
	visible.Text.Subscribe(ch, s.readVisible)
	return s
}

// Field implements filter.FieldScanner.
func (s *WordScanner) Field(p *filter.Part, f mime.Field) {
	s.part = p
	s.scanner.Field(p, f)
}

// PartData implements filter.PartScanner.
func (s *WordScanner) PartData(p *filter.Part, b []byte) {
	s.part = p
	s.scanner.PartData(p, b)
}

// ClosePart implements filter.PartScanner.
func (s *WordScanner) ClosePart(p *filter.Part) {
	s.part = p
	s.scanner.ClosePart(p)
}

func (s *WordScanner) readVisible(piece visible.Piece) {
	t := s.pages[piece.Part]
	if t == nil {
		if s.pages == nil {
			s.pages = map[*filter.Part]*text{}
		}
		t = &text{search: &s.search, words: words{onlyHidden: true}}
		s.pages[piece.Part] = t
	}
	s.part = piece.Part
	t.write(piece.Text)
	if piece.Last {
		t.end()
		delete(s.pages, piece.Part)
	}
}

// match takes the next token of a text, with its hash and its blank.
func (s *WordScanner) match(w *words, h uint16, token []byte) {
	w.count++
	for _, l := range s.lists {
		w.begin(l, h)
	}
	w.advance(token, func(c *cursor) {
		if !w.onlyHidden || w.lastHidden > w.count-c.depth {
			s.found(c.list, c.phrases[0].entry, s.part)
		}
	})
}

// textKinds marks the octets of words, the signs, what skip cannot read, and what begins a quoted line.
var textKinds = byteset.KindsOf(
	byteset.Where(func(c byte) bool { return small[c] != 0 }),
	byteset.Where(func(c byte) bool { return small[c] == 0 && ' ' < c && c < utf8.RuneSelf }),
	byteset.Where(func(c byte) bool { return c >= utf8.RuneSelf || c == visible.Hidden }),
	byteset.Of("\n>"),
)

// skip returns the length of the ASCII at the beginning of b in which no phrase begins. That is nearly all text, so it
// is not copied.
func (s *WordScanner) skip(w *words, b []byte) (n int) {
	var block byteset.Block
	for {
		textKinds.Read(&block, b[n:])
		letters, signs, others, quoting := block.Marks[0], block.Marks[1], block.Marks[2], block.Marks[3]
		size := min(len(b)-n, bits.TrailingZeros64(others))
		more := size == byteset.BlockSize
		size = bits.Len64(^letters & (1<<size - 1)) // a word at the end may go on
		firsts, lasts := (letters&^(letters<<1)|signs)&(1<<size-1), letters&^(letters>>1)|signs
		for _, l := range s.lists {
			size = min(size, l.findStart(&block, firsts, lasts))
		}
		skipped := uint64(1)<<size - 1
		w.count += bits.OnesCount64(firsts & skipped)
		if feeds, tokens := quoting&^signs&skipped, firsts&^quoting&skipped; feeds|tokens != 0 {
			w.newLine = feeds > tokens
		}
		n += size
		if size == 0 || !more {
			return n
		}
	}
}

// small has the small form of each letter and digit of ASCII, and 0 for all other octets.
var small = func() (all [256]byte) {
	for c := range byte(utf8.RuneSelf) {
		if isLetter(c|0x20) || isDigit(c) {
			all[c] = c | 0x20
		}
	}
	return all
}()

// writeWords is write for a text in which no numbers are looked for.
func (t *text) writeWords(b []byte) {
	w := &t.words
	for i := 0; i < len(b); {
		if len(w.token)+len(w.begun) == 0 && w.growing == nil && b[i] < utf8.RuneSelf {
			i += t.incoming.skip(w, b[i:])
		}
		token := w.token
		for ; i < len(b) && small[b[i]] != 0; i++ {
			if len(token) < maxToken {
				token = append(token, small[b[i]])
			}
		}
		w.token = token
		if i == len(b) {
			return
		}
		r, n := rune(b[i]), 1
		switch {
		case r == ' ':
			w.endToken(t.search)
			w.afterBlank = true
		case r >= utf8.RuneSelf:
			r, n = utf8.DecodeRune(b[i:])
			t.addOther(r, b[i:i+n])
		case r == visible.Hidden && w.onlyHidden:
			w.lastHidden = w.count + 1
		default:
			w.separate(t.search, r)
		}
		i += n
	}
}

// addFolded takes a small letter beyond ASCII, or a mark. Only accents are dropped: in other scripts, marks are vowels.
func (t *text) addFolded(r rune) {
	if '\u0300' <= r && r <= '\u036f' {
		return
	}
	if alike := foldLetter(r); alike != 0 {
		r = rune(alike)
	}
	t.words.extend(r)
}

// foldLetter returns the letter of ASCII that r looks like, or 0.
func foldLetter(r rune) byte {
	if known := commonLetters(); int(r) < len(known) {
		return known[r]
	}
	return spellLetter(r)
}

func spellLetter(r rune) byte {
	if spelt := lookalike.Spell(r); len(spelt) == 1 {
		return small[spelt[0]]
	}
	return 0
}

// commonLetters has spellLetter for the alphabets of Europe, western Asia and India, as that is slow.
var commonLetters = sync.OnceValue(func() *[0xE00]byte {
	var all [0xE00]byte
	for r := range all {
		all[r] = spellLetter(rune(r))
	}
	return &all
})
