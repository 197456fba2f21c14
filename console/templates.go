package console

import (
	"embed"
	"html/template"
	"strings"
	"sync"

	"sluice/internal/ui/language"
)

//go:embed pages
var pageFiles embed.FS

// pages are the templates by language and name, each within the frame.
var pages = func() map[*language.Language]func() map[string]*template.Template {
	all := map[*language.Language]func() map[string]*template.Template{}
	for _, l := range append([]*language.Language{language.Staff}, language.All...) {
		all[l] = sync.OnceValue(func() map[string]*template.Template { return parsePages(l) })
	}
	return all
}()

func parsePages(l *language.Language) map[string]*template.Template {
	frame := template.Must(template.New("").Funcs(funcsFor(l)).ParseFS(pageFiles, "pages/frame.html", "pages/banned.html", "pages/evidence.html"))
	files, err := pageFiles.ReadDir("pages")
	if err != nil {
		panic(err) // they are embedded
	}
	all := map[string]*template.Template{}
	for _, f := range files {
		all[strings.TrimSuffix(f.Name(), ".html")] = template.Must(template.Must(frame.Clone()).ParseFS(pageFiles, "pages/"+f.Name()))
	}
	return all
}
