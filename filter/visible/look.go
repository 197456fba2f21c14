package visible

import "sluice/filter/internal/css"

// A Sight says whether readers see some text.
type Sight uint8

const (
	Shown     Sight = iota // on some screen at least
	Collapsed              // in a closed details element, which the reader can open
	Doubtful               // the page hides it, but has something that may undo that
	Faint                  // white, and the page has no background, as when it was pasted from a dark window
	Unseen
)

// A look is what an element and its ancestors do to its text.
type look struct {
	hiding        css.Properties // that hide it
	sure          css.Properties // of these, the ones that are not in doubt
	color, behind css.Color
	collapsed     int16 // the closed details elements around it
	outlined      bool
	painted       bool // the page has set behind
	inLine        bool // by an element whose background is not behind the blocks inside it
}

const (
	// inherited are the properties by which an element can show what its parent hides.
	inherited = css.Visibility | css.FontSize | css.Indent
	// removing are those after which an element takes no room.
	removing = css.All &^ css.FontSize
)

func (l *look) sight() Sight {
	switch {
	case l.sure != 0:
		return Unseen
	case !l.outlined && l.color.VanishesOn(l.behind):
		if l.painted || l.hiding != 0 || l.color == css.Transparent {
			return Unseen
		}
		return Faint
	case l.hiding != 0:
		return Doubtful
	case l.collapsed > 0:
		return Collapsed
	}
	return Shown
}

// apply turns the look of a parent into that of its child.
func (l *look) apply(s *css.Style, k kind) {
	switch k {
	case anchor: // links have their own colour
		if s.Color != css.Inherited {
			l.color = css.Unknown
		}
	case table: // in a page without a doctype, tables inherit neither size nor colour
		l.sure &^= css.FontSize
		if l.color.VanishesOn(l.behind) {
			l.color = css.Unknown
		}
	case template:
		s.Hiding |= css.Display
	case other:
		s.Doubted |= s.Hiding | css.FontSize | css.Foreground | s.Set&css.Background
	}
	if l.hiding|s.Hiding != 0 {
		hiding, doubted := findHiding(s, k)
		undone := s.Set & inherited
		l.hiding = l.hiding&^undone | hiding
		if s.Hiding&css.Position != 0 { // it can leave its parent's box
			undone |= css.Extents | css.Offsets | css.Margins
		}
		l.sure = l.sure&^(undone|doubted&(inherited|css.Offsets|css.Margins)) | hiding&^doubted
	}
	l.applyColors(s, k)
}

// findHiding returns the properties that hide an element, as many do only together with another.
func findHiding(s *css.Style, k kind) (hiding, doubted css.Properties) {
	hiding, doubted = s.Hiding&(css.Display|css.Opacity|css.MaxHeight|css.Clip|css.ClipPath|css.Transform|css.Margins|css.Suspected|inherited), s.Doubted|css.Suspected
	if s.Hiding&css.Overflow != 0 && k < cell {
		hiding |= s.Hiding & css.Extents
	}
	if s.Hiding&css.Position != 0 {
		hiding |= s.Hiding & css.Offsets
	}
	sure := s.Hiding &^ s.Doubted
	if sure&css.Overflow == 0 {
		doubted |= css.Extents
	}
	if sure&css.Position == 0 {
		doubted |= hiding & (css.Clip | css.Offsets)
	}
	if isBox := k >= block && k < cell; isBox == (s.Set&css.Display != 0) && sure&css.Position == 0 {
		doubted |= hiding & (css.Extents | css.Margins | css.Transform)
	}
	if sure&css.Overflow == 0 { // an indent moves only the first line
		doubted |= hiding & css.Indent
	}
	return hiding, doubted
}

func (l *look) applyColors(s *css.Style, k kind) {
	if s.Set&css.Foreground != 0 && s.Color != css.Inherited {
		l.color = s.Color
	}
	if s.Set&css.Position != 0 || l.inLine && k >= block { // it may lie over something else
		l.behind = css.Unknown
	}
	if s.Set&css.Background != 0 && s.Behind != css.Transparent && s.Behind != css.Inherited {
		l.behind, l.painted, l.inLine = s.Behind, true, k <= anchor
	}
	has := s.Set&^s.Hiding | s.Doubted
	if has&css.Picture|s.Doubted&css.Background != 0 {
		l.behind = css.Unknown
	}
	if s.Doubted&css.Foreground != 0 {
		l.color = css.Unknown
	}
	l.outlined = l.outlined || has&css.Outline != 0
}
