package help

import (
	"cmp"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strings"

	"sluice/console/internal/web"
	"sluice/internal/manual"
	"sluice/internal/manual/markdown"
)

// A manualPage is a page of the manual, rendered.
type manualPage struct {
	Title    string
	Content  template.HTML
	Contents []*markdown.Section // the headings below the title
}

var errNoPage = &web.Failure{Status: http.StatusNotFound, Text: "The manual has no such page."}

// A missingPage offers the search to somebody whose bookmark leads to no page.
type missingPage struct{}

func (*missingPage) Template() string { return "manual-missing" }

// showManual answers with a page, a picture, or the results of a search.
func (c *Pages) showManual(q *web.Call) (any, error) {
	files := c.files()
	if files == nil {
		return nil, web.ErrNotFound
	}
	if query := strings.TrimSpace(q.URL.Query().Get("q")); query != "" {
		return c.searchManual(query)
	}
	file := manual.FindFile(files, strings.TrimSuffix(q.URL.Path, "/"))
	switch {
	case file == "":
		return &missingPage{}, errNoPage
	case path.Ext(file) == ".md":
		return renderPage(files, file)
	}
	content, err := fs.ReadFile(files, file)
	if err != nil {
		return nil, err
	}
	return web.File{Type: cmp.Or(pictureTypes[path.Ext(file)], "text/plain; charset=utf-8"), Content: content}, nil
}

// pictureTypes are the MIME types by extension. Any other file, such as an example, is shown as text.
var pictureTypes = map[string]string{".png": "image/png", ".svg": "image/svg+xml"}

func renderPage(files fs.FS, file string) (any, error) {
	page, err := markdown.Read(files, file)
	if err != nil {
		return nil, err
	}
	shown := &manualPage{Title: page.Title}
	if shown.Content, err = page.Render(); err != nil {
		return nil, err
	}
	for _, section := range page.Sections {
		if section.Level == 2 {
			shown.Contents = append(shown.Contents, section)
		}
	}
	return shown, nil
}
