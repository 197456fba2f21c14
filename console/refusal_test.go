package console

import (
	"html"
	"strings"
	"testing"

	"sluice/config/settings"
)

func TestRefusedFormSaysWhyOnce(t *testing.T) {
	w := newWorld(t)
	w.provide()
	ops := w.as("operator", "")
	for _, c := range []struct {
		path   string
		fields []string
		says   string
	}{
		{"/tenants", []string{"name", "shop", "admins", "it@shop,test"}, "mail address"}, // the error names the word, and no field
		{"/tenants", []string{"name", "school"}, "of this name already"},
		{"/lists/" + ann + "?language=de", []string{"to", "block", "entries", "pest.test"}, "Nicht gespeichert"},
	} {
		w.book.fails = nil
		if strings.HasPrefix(c.path, "/lists/") {
			w.book.fails = settings.ErrNotSaved
		}
		r := ops.press(c.path, c.fields...)
		if page := html.UnescapeString(text(r)); r.Code < 400 || strings.Count(page, c.says) != 1 {
			t.Errorf("%s %q: %d, with %q %d times", c.path, c.fields, r.Code, c.says, strings.Count(page, c.says))
		}
	}
}
