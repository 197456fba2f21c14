package console

import (
	"embed"

	"sluice/console/internal/web"
)

//go:embed pages/import.html
var importsFiles embed.FS

// importsSubject has the template of the preview. Its routes are those of the pages that have the forms.
var importsSubject = web.Subject{Templates: web.NewTemplates(importsFiles)}
