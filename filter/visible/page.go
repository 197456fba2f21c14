package visible

import (
	"sluice/filter/internal/css"
	"sluice/internal/byteset"
)

// A style sheet also applies to what stands before it. So the beginning of a page is held back: at most 512 tags and
// 32 KiB of text. A later sheet applies from its place on.
const mostHeldTags, mostHeldText = 512, 32 << 10

// A Reader gets the text of a Page, in order.
type Reader interface {
	// ReadText must not keep text.
	ReadText(text []byte, s Sight)
	// ReadBreak is called for a tag between two words.
	ReadBreak()
}

// A Page takes the tags, text and style sheets of a page in HTML, and tells its Reader which text can be seen. Its memory
// is bounded, and its time linear. Call Reset first.
type Page struct {
	tree
	to         Reader
	holding    bool
	stopped    bool
	whole      bool // see FollowWhole
	inTemplate bool // one has begun, so a style sheet may have no effect

	mostTags, mostText int // that are held

	held     []heldTag
	heldText []byte
	heldKeys []css.Key

	afterBreak bool // there were only blanks since a tag that ends a word
	indented   bool // there were some
	inLine     bool // the Reader got text since the last break
}

type heldTag struct {
	Tag
	textEnd, keysEnd int32
}

// Reset begins a page.
func (p *Page) Reset(to Reader) {
	p.reset()
	p.held, p.heldText, p.heldKeys = p.held[:0], p.heldText[:0], p.heldKeys[:0]
	p.to, p.holding, p.stopped, p.inTemplate = to, true, false, false
	p.afterBreak, p.indented, p.inLine = false, false, false
	p.whole, p.mostTags, p.mostText = false, mostHeldTags, mostHeldText
}

// FollowWhole is for a page that a person will read. The Reader also gets the blanks and breaks between hidden words,
// as Unseen text, and 32 times as much is held back. Call it after Reset.
func (p *Page) FollowWhole() {
	p.whole, p.mostTags, p.mostText = true, 32*mostHeldTags, 32*mostHeldText
}

// Stop makes all further text count as shown, which saves work.
func (p *Page) Stop() { p.stopped = true }

// IsStopped reports whether Stop was called. Then attributes do not matter, nor do tags after one that ends a word.
func (p *Page) IsStopped() bool { return p.stopped }

// AddSheet adds a style sheet that css.Clean has returned.
func (p *Page) AddSheet(text []byte, reach css.Reach) {
	if p.inTemplate {
		reach = max(reach, css.SomeScreens)
	}
	if !p.stopped {
		p.sheet.Add(text, reach)
	}
}

var (
	notBlank = byteset.Where(func(c byte) bool { return c != ' ' && c != '\t' && c != '\r' && c != '\n' })
	blank    = []byte(" ")
	lineFeed = []byte("\n")
)

// AddIndent is AddText for blanks after a tag that ends a word.
func (p *Page) AddIndent() { p.indented = true }

// AddText adds decoded text, in whole characters.
func (p *Page) AddText(text []byte) {
	if p.afterBreak {
		n := notBlank.Find(text)
		p.indented = p.indented || n > 0
		if n == len(text) {
			return
		}
		p.endIndent()
		text, p.afterBreak = text[n:], false
	}
	if p.holding && len(p.heldText)+len(text) <= p.mostText {
		p.heldText = append(p.heldText, text...)
		return
	}
	p.Release()
	p.passText(text)
}

// endIndent adds one blank for an indent. It separates words if the tag before it is hidden.
func (p *Page) endIndent() {
	switch {
	case !p.indented:
	case p.holding:
		p.heldText = append(p.heldText, ' ')
	case p.inLine:
		p.passText(blank)
	}
	p.indented = false
}

// AddTag adds a tag, with the keys of its id and classes. It keeps neither.
func (p *Page) AddTag(tag *Tag, keys []css.Key) {
	p.endIndent()
	p.inTemplate = p.inTemplate || tag.kind == template
	p.afterBreak = p.afterBreak || tag.isBreak
	if !p.holding {
		p.passTag(tag, keys)
		return
	}
	p.heldKeys = append(p.heldKeys, keys...)
	p.held = append(p.held, heldTag{*tag, int32(len(p.heldText)), int32(len(p.heldKeys))})
	if len(p.held) == p.mostTags {
		p.Release()
	}
}

// SkipTag is AddTag after Stop, when it only matters whether the tag ends a word.
func (p *Page) SkipTag(isBreak bool) {
	p.endIndent()
	p.afterBreak = p.afterBreak || isBreak
	if isBreak && p.inLine {
		p.passBreak()
	}
}

// Release passes on what is held back, and holds back no more. Call it at the end of the page at the latest.
func (p *Page) Release() {
	if !p.holding {
		return
	}
	p.holding = false
	var text, keys int32
	for i := range p.held {
		h := &p.held[i]
		p.passText(p.heldText[text:h.textEnd])
		p.passTag(&h.Tag, p.heldKeys[keys:h.keysEnd])
		text, keys = h.textEnd, h.keysEnd
	}
	p.passText(p.heldText[text:])
}

func (p *Page) passText(text []byte) {
	if p.whole && !p.inLine && len(text) > 0 && text[0] <= ' ' {
		p.to.ReadText(blank, Unseen)
	}
	for !p.inLine && len(text) > 0 && text[0] <= ' ' {
		text = text[1:]
	}
	if len(text) == 0 {
		return
	}
	sight := Shown
	if !p.stopped {
		l := p.findLook()
		sight = l.sight()
		if sight >= Faint && p.inLine && l.sure&^(css.Visibility|css.Opacity) == 0 && hasBlank(text) {
			p.passBreak() // a white blank is as wide as a black one
		}
	}
	p.inLine = p.inLine || sight < Faint
	p.to.ReadText(text, sight)
}

var blanks = byteset.Of(" \t\r\n")

func hasBlank(text []byte) bool { return blanks.Find(text) < len(text) }

func (p *Page) passTag(tag *Tag, keys []css.Key) {
	breaks := tag.isBreak && p.inLine
	switch {
	case p.stopped:
	case tag.end:
		breaks = breaks && p.findLook().sure&removing == 0
		p.finish(tag)
	default:
		p.start(tag, keys)
		breaks = breaks && p.findLook().sure&removing == 0
	}
	if breaks {
		p.passBreak()
	} else if p.whole && tag.isBreak {
		p.to.ReadText(lineFeed, Unseen)
	}
}

func (p *Page) passBreak() {
	p.inLine = false
	p.to.ReadBreak()
}
