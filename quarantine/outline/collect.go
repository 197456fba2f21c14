package outline

import (
	"context"
	"hash/maphash"
	"slices"
	"strings"

	"sluice/filter"
	"sluice/filter/visible"
	"sluice/mail/cms"
	"sluice/mail/wire"
	"sluice/stream/mime"
)

// filter.Content bounds the numbers of fields and files, but not that of links.
const (
	maxCounted = 100_000 // different links, of which a hash is kept
	maxKept    = 1000    // links to choose from; as many again are kept if each has a new host
)

// A collector is the module, and its scanner, that gathers the text, fields, links and files of one message.
type collector struct {
	header  []Field
	files   []foundFile
	links   []foundLink
	partial bool
	preview preview

	seed      maphash.Seed
	seenLinks map[[2]uint64]bool // by the hashes of target and text
	seenHosts map[string]bool    // of links
	moreLinks int                // seen, but not kept
}

type foundFile struct {
	File
	member bool // of an archive or a document
}

type foundLink struct {
	Link
	target     uint64 // hash of the whole address
	inPageText bool   // it is written out in HTML
}

func newCollector() *collector {
	return &collector{seed: maphash.MakeSeed(), seenLinks: map[[2]uint64]bool{}, seenHosts: map[string]bool{}}
}

func (*collector) Name() string                  { return "outline" }
func (*collector) Write([]byte)                  {}
func (*collector) OpenPart(*filter.Part)         {}
func (*collector) PartData(*filter.Part, []byte) {}
func (*collector) IsReady() bool                 { return true }
func (*collector) Finish(context.Context) error  { return nil }
func (*collector) Close()                        {}

func (c *collector) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	visible.Links.Subscribe(ch, c.addLink)
	visible.Runs.Subscribe(ch, c.preview.addRun)
	return c
}

func (c *collector) Text(p *filter.Part, text []byte) { c.preview.addSource(p, text) }

func (c *collector) Field(p *filter.Part, f mime.Field) {
	if p.Parent != nil {
		return
	}
	name, size := shorten(string(f.Name), maxFieldName), maxValue
	if isMainField(name) {
		size = maxMainValue
	}
	c.header = append(c.header, Field{name, shorten(string(mime.AppendWords(nil, f.Value)), size)})
}

func (c *collector) ClosePart(p *filter.Part) {
	c.partial = c.partial || p.Text && p.Size > filter.TextSize
	if !isFile(p) {
		return
	}
	name := string(p.File()) // bounded, and with its extension
	f := foundFile{File{Name: wire.OneLine(name, len(name)), Size: p.Size}, p.MIME == nil}
	if len(p.Types) > 0 {
		f.Type = string(p.Types[0])
	} else if p.Text && p.Size > 0 {
		f.Type = "text"
	}
	if !p.Doubtful || !slices.Contains(c.files, f) { // a second reading finds the same files again
		c.files = append(c.files, f)
	}
}

// isFile reports whether people see p as a file, and not as the message's text or a piece of a document.
func isFile(p *filter.Part) bool {
	switch {
	case p.Kind != mime.Leaf || p.Made && !p.Carried:
		return false
	case p.MIME == nil, p.MIME.Encoding == cms.Encoding:
		return p.File() != p.Parent.File()
	}
	return len(p.Names) > 0 || p.MIME.Attached || !p.Text
}

func (c *collector) addLink(l visible.Link) {
	if len(c.seenLinks) == maxCounted {
		c.partial = true
		return
	}
	text := shorten(string(l.Text), maxLinkText)
	key := [2]uint64{maphash.Bytes(c.seed, l.Target), maphash.String(c.seed, text)}
	if c.seenLinks[key] {
		return
	}
	c.seenLinks[key] = true
	if len(c.links) >= 2*maxKept || len(c.links) >= maxKept && c.seenHosts[string(l.Host)] {
		c.moreLinks++
		return
	}
	link := Link{text, shorten(string(l.Target), maxTarget), string(l.Host)}
	c.seenHosts[link.Host] = true
	c.links = append(c.links, foundLink{link, key[0], l.Written && l.Part.HTML})
}

// listLinks returns the links that look different. It leaves out a link without text if an anchor has the same target,
// and the address that an anchor only displays.
func (c *collector) listLinks() (all []Link) {
	var texts strings.Builder
	hasText := map[uint64]bool{}
	for _, l := range c.links {
		if l.Text != "" {
			hasText[l.target] = true
			texts.WriteString(strings.ToLower(l.Text) + "\n")
		}
	}
	listed := map[Link]bool{}
	for _, l := range c.links {
		if listed[l.Link] || l.Text == "" && hasText[l.target] || l.inPageText && strings.Contains(texts.String(), l.Host) {
			continue
		}
		listed[l.Link] = true
		all = append(all, l.Link)
	}
	return all
}
