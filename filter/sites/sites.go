// Package sites lists names that phishing uses: companies that it imitates, and domains at which
// anybody gets an address, a page or a name.
//
//	sites.txt --> Default --> Builder (an operator's entries) --> List --> filter/headers, filter/links
package sites

import (
	_ "embed"
	"errors"
	"maps"
	"strings"
	"sync"

	"sluice/policy"
)

// A Kind says what anybody can get at a domain. A domain can have several.
type Kind uint8

const (
	Mailbox  Kind = 1 << iota // an address
	Hosting                   // a page, or a name below the domain
	Short                     // a short address that leads elsewhere
	Cheap                     // a cheap domain with this ending
	Pictures                  // a place for a picture
)

// kinds has the Kind for each word in an entry.
var kinds = map[string]Kind{"mailbox": Mailbox, "hosting": Hosting, "short": Short, "cheap": Cheap, "pictures": Pictures}

// A List has the built-in names and an operator's own. It does not change, and may be used by any
// number of goroutines.
type List struct {
	kinds  map[string]Kind
	shared map[string]sharing    // by domain, or by the address of a service
	brands map[string][][]string // by the first word of a name: all words of each
	owners map[string][]string   // the brands of each domain; without a dot: under any ending
}

//go:embed sites.txt
var builtIn string

// Default returns the built-in list.
var Default = sync.OnceValue(func() *List {
	b := Builder{list: List{kinds: map[string]Kind{}, shared: map[string]sharing{}, brands: map[string][][]string{}, owners: map[string][]string{}}}
	if err := policy.ReadEntries(strings.NewReader(builtIn), b.Add); err != nil {
		panic(err) // cannot happen: a test reads the file
	}
	return b.List()
})

// A Builder adds entries to a list. NewBuilder returns one.
type Builder struct{ list List }

// NewBuilder returns a Builder with the entries of Default.
func NewBuilder() *Builder {
	d := Default()
	return &Builder{List{maps.Clone(d.kinds), maps.Clone(d.shared), maps.Clone(d.brands), maps.Clone(d.owners)}}
}

// List returns the list. The Builder must not be used afterwards.
func (b *Builder) List() *List { return &b.list }

// Errors of Add. They do not quote the entry.
var (
	ErrEntry  = errors.New(`want "brand NAME = DOMAIN ...", or one of mailbox, hosting, short, cheap, pictures, groups, customers, service and domains`)
	ErrDomain = errors.New("not a domain; write it without http:// and a path")
	ErrEnding = errors.New(`not a top-level domain; write "top" and not ".top"`)
	ErrBrand  = errors.New("the name has no letter or digit")
)
