// Package help shows the manual to operators: its pages, their pictures, and the search.
package help

import (
	"embed"
	"io/fs"
	"sync"

	"sluice/console/internal/web"
	"sluice/internal/manual"
	"sluice/internal/manual/search"
)

// Pages serves the manual.
type Pages struct {
	files func() fs.FS // they are nil if the program has no manual
	index func() (*search.Index, error)
}

// New returns the pages. Nothing is read before somebody asks for it, and only the search's index is kept.
func New(from *web.Core) *Pages {
	files := from.Config.Site.Manual
	return &Pages{files, sync.OnceValues(func() (*search.Index, error) { return buildIndex(files()) })}
}

//go:embed pages
var pageFiles embed.FS

var templates = web.NewTemplates(pageFiles, "manual-head")

// Subject returns the routes and the templates. The frame has the manual's entries in the menu.
func (c *Pages) Subject() web.Subject {
	return web.Subject{
		Endpoints: []web.Endpoint{
			{Method: "GET", Path: manual.Root, Serve: c.showManual, Least: web.Operator, Page: "manual"},
			{Method: "GET", Path: manual.Root + "/{page...}", Serve: c.showManual, Least: web.Operator, Page: "manual"},
		},
		Templates: templates,
	}
}
