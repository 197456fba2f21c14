package web

import (
	"embed"
	"html/template"
	"regexp"
	"strings"
	"sync"

	"sluice/internal/language"
)

// A Subject is all that a server knows of one subject's pages.
type Subject struct {
	Endpoints []Endpoint
	Templates *Templates
	// Translated has the pages that mailbox users and senders can open, and the helpdesk's table. All others are English
	// below the menu.
	Translated []string
	// View returns what the templates get, if they need more methods than v has. It may be nil.
	View func(v *View) any
	// Places returns the subject's entries in the navigation. It may be nil.
	Places func(v *View) []Place
}

// An Endpoint is one kind of request.
type Endpoint struct {
	Method, Path string
	// Serve returns the data for the page, which is also the JSON. It checks the visitor's rights
	// for the owner.
	Serve func(*Call) (any, error)
	Least Role   // the lowest role for which it exists
	Page  string // the template; empty: for programs only
	API   bool   // programs may use it
}

// A Place is a page that the navigation can have.
type Place struct {
	Rank       int // the lowest comes first: see Messages
	Path, Name string
	Also       []string // other pages that belong to it
	Least      Role
	On         bool // there is something to show to this reader
}

// The data that a handler returns can have these methods, to decide what otherwise follows from the request.
type (
	// An ownTemplate has another template than that of its endpoint.
	ownTemplate interface{ Template() string }
	// An ownReader names the owner whose language, brand and time zone its page has, whoever is signed in.
	ownReader interface{ Reader() string }
	// A partlyTranslated says whether its page has translations.
	partlyTranslated interface{ IsTranslated() bool }
)

//go:embed pages
var pageFiles embed.FS

// ownPages has the templates of this package.
var ownPages = Subject{Templates: NewTemplates(pageFiles), Translated: []string{"failure", "chooser"}}

// Templates are the pages of a subject by language and name, each within the frame. A language is parsed when it is first
// needed, and once for all servers.
type Templates struct {
	names  []string
	parsed map[*language.Language]func() map[string]*template.Template
}

// NewTemplates returns the templates in the folder "pages" of files. shared are those with parts that the others use.
func NewTemplates(files embed.FS, shared ...string) *Templates {
	found, err := files.ReadDir("pages")
	if err != nil {
		panic(err) // they are embedded
	}
	t := &Templates{parsed: map[*language.Language]func() map[string]*template.Template{}}
	for _, f := range found {
		t.names = append(t.names, strings.TrimSuffix(f.Name(), ".html"))
	}
	for _, l := range append([]*language.Language{language.Staff}, language.All...) {
		t.parsed[l] = sync.OnceValue(func() map[string]*template.Template { return parsePages(l, files, t.names, shared) })
	}
	return t
}

func parsePages(l *language.Language, files embed.FS, names, shared []string) map[string]*template.Template {
	frame := template.New("").Funcs(funcsFor(l))
	addPage(frame, pageFiles, "frame")
	for _, name := range shared {
		addPage(frame, files, name)
	}
	all := map[string]*template.Template{}
	for _, name := range names {
		all[name] = template.Must(frame.Clone())
		addPage(all[name], files, name)
	}
	return all
}

// indentation is for those who read a template. It would be up to a third of a page.
var indentation = regexp.MustCompile(`\n +`)

// addPage parses one of the files into t.
func addPage(t *template.Template, files embed.FS, name string) {
	source, err := files.ReadFile("pages/" + name + ".html")
	if err != nil {
		panic(err) // they are embedded
	}
	template.Must(t.New(name + ".html").Parse(indentation.ReplaceAllString(string(source), "\n")))
}
