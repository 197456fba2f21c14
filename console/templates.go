package console

import (
	"embed"
	"html/template"
	"strings"
	"sync"

	"sluice/internal/ui/language"
)

//go:embed pages/frame.html pages/failure.html
var pageFiles embed.FS

// failures has the page for a request that has gone wrong.
var failures = webSubject{Templates: newPageSet(pageFiles), Translated: []string{"failure"}}

// pageSet are the pages of a subject by language and name, each within the frame. A language is parsed when it is first
// needed, and once for all servers.
type pageSet struct {
	names  []string
	parsed map[*language.Language]func() map[string]*template.Template
}

// newPageSet returns the templates in the folder "pages" of files. shared are those with parts that the others use.
func newPageSet(files embed.FS, shared ...string) *pageSet {
	found, err := files.ReadDir("pages")
	if err != nil {
		panic(err) // they are embedded
	}
	t := &pageSet{parsed: map[*language.Language]func() map[string]*template.Template{}}
	for _, f := range found {
		t.names = append(t.names, strings.TrimSuffix(f.Name(), ".html"))
	}
	for _, l := range append([]*language.Language{language.Staff}, language.All...) {
		t.parsed[l] = sync.OnceValue(func() map[string]*template.Template { return parsePages(l, files, t.names, shared) })
	}
	return t
}

func parsePages(l *language.Language, files embed.FS, names, shared []string) map[string]*template.Template {
	frame := template.Must(template.New("").Funcs(funcsFor(l)).ParseFS(pageFiles, "pages/frame.html"))
	for _, name := range shared {
		template.Must(frame.ParseFS(files, "pages/"+name+".html"))
	}
	all := map[string]*template.Template{}
	for _, name := range names {
		all[name] = template.Must(template.Must(frame.Clone()).ParseFS(files, "pages/"+name+".html"))
	}
	return all
}
