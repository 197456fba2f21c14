package starter

import (
	"bytes"
	"context"
	"math/bits"
	"unicode"
	"unicode/utf8"

	"sluice/filter"
	"sluice/filter/internal/boilerplate"
	"sluice/filter/visible"
	"sluice/internal/byteset"
	"sluice/mail/lookalike"
	"sluice/stream/mime"
)

const (
	// excerptSize is the most text that counts: 1,200 octets. More adds footers and quotations, and no accuracy.
	excerptSize = 1200
	// subjectSize is the most of that which the subject may take: 200 octets.
	subjectSize = 200
	// encodedSize is the most of its field that is read: enough for that many letters of 4 octets, each escaped.
	encodedSize = 16 * subjectSize
	// longestWord is the longest run of ASCII that is a word, and no code or path: 30 octets.
	longestWord = 30
)

// An excerpt is the text of a message that counts: its subject and the beginning of what a reader sees. It has
// no header fields, which would tell the model from which collection a message is, and no footers of programs.
type excerpt struct {
	subject, page, plain words
	collapsed            words // of pages
	shown                int   // length of the excerpt without that

	body   visible.Body
	listed bool // the header says that the reader can unsubscribe
}

var (
	_ filter.FieldScanner = (*scanner)(nil)
	_ filter.Ready        = (*scanner)(nil)
)

func (x *excerpt) open(ch *filter.Channel) {
	x.body = visible.Body{Plain: &x.plain, Page: &x.page, Collapsed: &x.collapsed}
	x.body.Follow(ch)
}

func (x *excerpt) Field(p *filter.Part, f mime.Field) {
	is := func(name string) bool { return len(f.Name) == len(name) && bytes.EqualFold(f.Name, []byte(name)) }
	switch {
	case p.Parent != nil:
	case is("Subject"):
		var space [2 * subjectSize]byte
		x.addSubject(lookalike.Fold(mime.AppendWords(space[:0], f.Value[:min(len(f.Value), encodedSize)])))
	case is("List-Unsubscribe"), is("List-Post"):
		x.listed = x.listed || filter.CanLeave(f)
	}
}

// addSubject leaves out what programs put before a subject: "Re:", "Fwd:", "[list]".
func (x *excerpt) addSubject(subject []byte) {
	for {
		subject = bytes.TrimSpace(subject)
		end := bytes.IndexAny(subject, ":] ")
		if end < 0 || !(subject[end] == ':' && end <= len("Fwd") || subject[end] == ']' && subject[0] == '[') {
			break
		}
		subject = subject[end+1:]
	}
	x.subject.Collect(subject)
	x.subject.EndWord()
}

// text returns the excerpt. Call it once; the result is valid until reset.
func (x *excerpt) text() []byte {
	x.plain.EndWord()
	x.page.add(x.page.folder.Flush())
	x.collapsed.EndWord()
	text := x.subject.text[:min(len(x.subject.text), subjectSize)]
	if x.body.ShowsPlain(len(x.page.text)+len(x.collapsed.text) > 0) {
		text = append(text, x.plain.removeFooters()...)
	}
	text = append(text, x.page.removeFooters()...)
	x.shown, x.subject.text = len(text), append(text, x.collapsed.text...)
	return x.subject.text[:min(len(x.subject.text), excerptSize)]
}

// readBy returns a model's opinion on the excerpt, in place of text. Collapsed text may be padding, so it can only add points.
func (x *excerpt) readBy(m *Model) opinion {
	text := x.text()
	whole := m.read(text)
	if x.shown < len(text) {
		if shown := m.read(text[:x.shown]); shown.points > whole.points {
			return shown
		}
	}
	return whole
}

func (x *excerpt) reset() {
	*x = excerpt{
		subject: words{text: x.subject.text[:0]}, page: words{text: x.page.text[:0]},
		plain: words{text: x.plain.text[:0]}, collapsed: words{text: x.collapsed.text[:0]},
	}
}

func (*excerpt) IsReady() bool                 { return true }
func (*excerpt) Write([]byte)                  {}
func (*excerpt) OpenPart(*filter.Part)         {}
func (*excerpt) PartData(*filter.Part, []byte) {}
func (*excerpt) ClosePart(*filter.Part)        {}

// A Reader is a module that passes the excerpt of each message to Take, for training. The text is valid during the call.
type Reader struct{ Take func(text []byte) }

func (Reader) Name() string { return moduleName }

func (r Reader) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	s := &reading{Reader: r}
	s.open(ch)
	return s
}

type reading struct {
	excerpt
	Reader Reader
}

func (r *reading) Finish(context.Context) error { r.Reader.Take(r.text()); return nil }
func (*reading) Close()                         {}

// words collects text in lower case, with 0 for each digit and single blanks, and without links, addresses and
// invisible characters. It does not matter how the text is cut.
type words struct {
	text    []byte
	run     int  // length of the run of ASCII at the end of text
	skipped bool // that run is no word, and is left out up to its end
	folder  lookalike.Folder
}

// removeFooters returns the writer's own words. Those beyond excerptSize depend on how the text was cut, and must not move up.
func (w *words) removeFooters() []byte {
	return boilerplate.Remove(w.text[:min(len(w.text), excerptSize)])
}

// IsFull leaves room for a run that may yet be taken back.
func (w *words) IsFull() bool { return len(w.text) > excerptSize+longestWord }

var (
	notVisible = byteset.Where(func(c byte) bool { return folded[c] == 0 })
	// textKinds marks blanks, digits, what needs a closer look, and the octets of "www.".
	textKinds = byteset.KindsOf(
		byteset.Where(func(c byte) bool { return c <= ' ' && c != visible.Hidden }),
		byteset.Of("0123456789"),
		byteset.Where(func(c byte) bool { return c == '@' || c == '/' || c == visible.Hidden || c >= 0x7f }),
		byteset.Of("wW."),
	)
)

// folded has the form in which each visible ASCII character counts, and 0 for other octets.
var folded = func() (table [256]byte) {
	for c := byte('!'); c <= '~'; c++ {
		table[c] = byte(unicode.ToLower(rune(c)))
	}
	copy(table['0':], "0000000000")
	return table
}()

func (w *words) Collect(b []byte) {
	for len(b) > 0 && !w.IsFull() {
		var plain []byte
		plain, b = w.folder.Next(b)
		w.add(plain)
	}
}

// add adds text whose words are no longer disguised.
func (w *words) add(b []byte) {
	for len(b) > 0 && !w.IsFull() {
		switch c := b[0]; {
		case folded[c] != 0:
			b = b[w.addASCII(b):]
		case c == visible.Hidden, c == 0x7f: // hidden text splits no word
			b = b[1:]
		case c <= ' ':
			w.addBlank()
			b = b[w.addPlainWords(b[:min(len(b), excerptSize+2*longestWord-len(w.text))]):]
		default:
			r, n := utf8.DecodeRune(b)
			w.addRune(r)
			b = b[n:]
		}
	}
}

// addPlainWords adds the short words of ASCII with which a block of b begins, and returns the number of
// octets that it read. b begins with a blank, and the last word has ended.
//
// Without it, all modules together take 3 % more CPU for real mail.
func (w *words) addPlainWords(b []byte) int {
	var block byteset.Block
	textKinds.Read(&block, b)
	blanks, digits, odd, www := block.Marks[0], block.Marks[1], block.Marks[2], block.Marks[3]
	long := ^blanks
	for n := 1; n < 16; n *= 2 {
		long &= long >> n
	}
	stop := odd | long | www&(www>>1)&(www>>2)&(www>>3)
	size := bits.Len64(blanks & (stop&-stop - 1))
	for ; digits != 0; digits &= digits - 1 {
		block.Folded[bits.TrailingZeros64(digits)] = '0'
	}
	for kept := ^(blanks & (blanks<<1 | 1)) & (1<<size - 1); kept != 0; {
		from := bits.TrailingZeros64(kept)
		end := from + bits.TrailingZeros64(^(kept >> from))
		w.text = append(w.text, block.Folded[from:end]...)
		kept &^= 1<<end - 1
	}
	return max(1, size-1) // the last blank begins the next block
}

// addASCII adds the visible ASCII characters that b begins with, and returns their number.
func (w *words) addASCII(b []byte) (n int) {
	text, start := w.text, len(w.text)-w.run
	for ; n < len(b) && !w.skipped; n++ {
		c := folded[b[n]]
		if c == 0 {
			break
		}
		text = append(text, c)
		if run := text[start:]; c == '@' || len(run) > longestWord || c <= '/' && (bytes.HasSuffix(run, []byte(":/")) || bytes.HasSuffix(run, []byte("www."))) {
			text, w.skipped = text[:start+measureLabel(run)], true
		}
	}
	if w.skipped {
		n += notVisible.Find(b[n:])
	}
	w.text, w.run = text, len(text)-start
	return n
}

// measureLabel returns the length of the word before a link, in the forms that programs give an anchor in plain text.
func measureLabel(run []byte) int {
	for _, link := range [...]string{"<http", "](http", ".www."} {
		if n := bytes.Index(run, []byte(link)); n >= 0 {
			return n
		}
	}
	return 0
}

func (w *words) addRune(r rune) {
	switch {
	case r >= 0x3041 && r <= 0x9fff, r >= 'ß' && r <= 'ÿ', r >= 'а' && r <= 'џ', r >= '‐' && r <= '‧':
		// Kana, ideographs, these small letters, dashes and quotes need none of the tables.
		w.text, w.run, w.skipped = utf8.AppendRune(w.text, r), 0, false
		return
	case r >= 0xff01 && r <= 0xff5e: // wide characters read like plain ones, also in East Asian text
		w.addASCII([]byte{byte(r - 0xff01 + '!')})
		return
	case r == utf8.RuneError, r == 0x34f, r >= 0xfe00 && r <= 0xfe0f, unicode.Is(unicode.Cf, r):
		return
	case unicode.IsSpace(r):
		w.addBlank()
		return
	}
	w.text, w.run, w.skipped = utf8.AppendRune(w.text, unicode.ToLower(r)), 0, false
}

func (w *words) EndWord() {
	w.add(w.folder.Flush())
	w.addBlank()
}

func (w *words) addBlank() {
	if n := len(w.text); n > 0 && w.text[n-1] != ' ' {
		w.text = append(w.text, ' ')
	}
	w.run, w.skipped = 0, false
}
