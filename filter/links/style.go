package links

import (
	"bytes"
	"slices"

	"sluice/filter/internal/css"
	"sluice/filter/visible"
)

// A styledTag collects the attributes of a tag that decide whether its text is seen.
type styledTag struct {
	visible.Tag
	keys     []css.Key
	had      uint32    // a bit for each attrKind
	repeated bool      // the tag had the attribute that is being read before; only the first counts
	reach    css.Reach // of a style element
	extent   extent    // of a picture
}

// beginTag prepares for the attributes of a tag.
func (p *page) beginTag(z *tokenizer) {
	if z.depth == 0 {
		p.styled = styledTag{keys: p.styled.keys[:0]}
	}
}

// beginAttribute handles the name of an attribute, from the kind styles on. It may have no value.
func (p *page) beginAttribute(z *tokenizer) {
	if z.depth > 0 || p.view.IsStopped() || z.want == dimension && !p.wantsExtent(z) {
		if z.want != styles {
			z.want = unwanted
		}
		return
	}
	t := &p.styled
	if z.want == marker {
		t.addMarker(z, nil)
		return
	}
	t.repeated = t.had>>z.want&1 != 0 || slices.Contains(z.attr.get(), ':')
	if t.repeated {
		return
	}
	t.Open = t.Open || z.want == openFlag
	t.had |= 1 << z.want
	if z.want == hiddenFlag {
		t.Hints.Apply(&css.Style{Set: css.Display, Hiding: css.Display})
	}
}

// addMarker adds the key of an attribute that selectors may ask for.
func (t *styledTag) addMarker(z *tokenizer, value []byte) {
	key := css.NewMarkerKey(z.attr.get(), value)
	switch t.repeated = slices.Contains(t.keys, key); {
	case len(t.keys) >= css.MostKeys:
		t.Hints.Doubted = css.All
	case !t.repeated:
		t.keys = append(t.keys, key)
	}
}

// addHint handles the value of an attribute of a kind after styles.
func (t *styledTag) addHint(z *tokenizer, v []byte) {
	switch tag := z.tag.get(); {
	case z.want == dimension:
		t.extent.add(z.attr.get(), v)
	case t.repeated:
	case z.want == classes:
		var all bool
		t.keys, all = css.AppendClasses(t.keys, v)
		if !all {
			t.Hints.Doubted = css.All
		}
	case z.want == marker:
		t.addMarker(z, v)
	case z.want == identifier:
		t.keys = append(t.keys, css.NewKey('#', v))
	case z.want == fontColor && string(tag) == "font", z.want == bodyColor && string(tag) == "body":
		t.Hints.Apply(&css.Style{Set: css.Foreground, Color: css.ParseAttributeColor(v)})
	case z.want == fontSize && string(tag) == "font":
		t.Hints.Set |= css.FontSize
	case z.want == backColor:
		t.Hints.Set |= css.Background
		switch string(tag) { // on others, only some programs heed it
		case "body", "table", "tr", "td", "th":
			t.Hints.Behind = css.ParseAttributeColor(v)
		}
	case z.want == media:
		t.reach = max(t.reach, css.ParseMedia(v))
	case z.want == language && !bytes.EqualFold(v, []byte("text/css")):
		t.reach = max(t.reach, css.SomeScreens)
	}
}

// style handles the declarations in a style attribute, except for their addresses.
func (p *page) style(z *tokenizer, v []byte) {
	if z.depth > 0 {
		return
	}
	if p.wantsExtent(z) {
		p.styled.extent.addStyle(v)
	}
	v = slices.Clip(v) // markup looks at octets after a name
	names, follows := p.markup.WantsNames(), !p.view.IsStopped() && !p.styled.repeated
	if follows {
		if clean, changed := css.Clean(&p.cleaned, v); changed {
			p.styled.Style.DeclareAll(clean)
			follows = false
		}
	}
	for len(v) > 0 && (names || follows) { // one pass for both
		colon, end := colons.FindUpTo(v, ';')
		if names && colon < end {
			p.markup.AddProperty(trimSpace(v[:colon]))
		} else if names { // for AddStyle, a property goes on to the next colon
			p.markup.AddStyle(v)
			names = false
		}
		if follows && colon < end {
			p.styled.Style.Declare(v[:colon], v[colon+1:end])
		}
		v = v[min(end+1, len(v)):]
	}
}

// addSheet handles the rules in a style element.
func (p *page) addSheet(text []byte) {
	text, _ = css.Clean(&p.cleaned, text)
	p.view.AddSheet(text, p.styled.reach)
}
