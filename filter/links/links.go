// Package links finds the addresses that a message refers to: in text, HTML, style sheets, scripts,
// header fields, and in documents that other packages open.
//
// It makes each address canonical and publishes it once, on the topic filter.Links. It fetches
// nothing and makes no DNS queries.
//
//	Text --> tokenizer --> attributes ----+
//	            |                         v
//	            +--> visible text --> finder --> scanner.take --> canon --> filter.Links
//	Field, Link ------------------------------------^               |
//	                                                                +--> nested addresses
//
// HTML is read as the most lenient mail program reads it. Where programs differ (comments, scripts,
// unclosed quotes), both readings are followed. Files that scripts and data: addresses contain are
// decoded and passed to filter.Content as further leaves.
//
// The tokenizer (html.go) has fast ways for the usual form of tags (usual.go), for tags that the
// page had before (repeats.go), for runs of those with their indentation (layout.go), and for the
// padding of preview lines (padding.go).
//
// The traits of all links together, of hidden text and of the wording are published at the end.
//
// Time is linear in the content, memory is bounded, and it does not matter how the content is cut.
package links

import (
	"sync"

	"sluice/filter"
	sums "sluice/filter/internal/traits"
	"sluice/filter/sites"
	"sluice/filter/visible"
)

// mostLinks is the largest number of different links that are published for a message: 500,
// more than newsletters have. Each may cost a query to a URL list. Further ones are ignored.
const mostLinks = 500

// A Module finds links. The zero Module is ready for use.
type Module struct {
	// Sites are the known companies and hosts. Nil: sites.Default.
	Sites *sites.List
	// Authenticates reports that the chain has the module of package auth. Then the traits of
	// templates are published when that has finished, and count in full unless From is authenticated.
	Authenticates bool
}

func (Module) Name() string { return "links" }

func (m Module) Open(_ *filter.Session, e *filter.Envelope, ch *filter.Channel) filter.Scanner {
	s := scanners.Get().(*scanner)
	s.ch, s.envelope, s.traits.sites = ch, e, m.Sites
	s.traits.sum = sums.Of(ch, e, m.Authenticates)
	s.traits.sum.Follow(ch, s.judgeSender, s.excuse)
	s.lists = visible.Links.Wanted(ch)
	if m.Sites == nil {
		s.traits.sites = sites.Default()
	}
	return s
}

var (
	_ filter.ContentModule = Module{}
	_ filter.TextScanner   = (*scanner)(nil)
	_ filter.FieldScanner  = (*scanner)(nil)
	_ filter.LinkScanner   = (*scanner)(nil)
	_ filter.Ready         = (*scanner)(nil)
)

var scanners = sync.Pool{New: func() any { return &scanner{seen: map[string]int8{}, hosts: map[string]*knownHost{}} }}
