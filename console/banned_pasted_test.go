package console

import (
	"html"
	"strings"
	"testing"
)

func TestPastedLinksAreUnwrappedOrAskedAbout(t *testing.T) {
	const (
		path, shared, page = "/lists/tenant:school", "https://bit.ly/AbC", "page:bit.ly/abc"
		wrapped            = "https://eur01.safelinks.protection.outlook.com/?url=https%3A%2F%2Flure.test%2F\npay&data=05"
		unclear            = "https://click.test/r?u=https://lure.test"
	)
	for _, c := range []struct {
		typed, field, answer string // field "": no answer
		banned, says         string
	}{
		{wrapped, "", "", "lure.test", "Links to <bdi>lure.test</bdi> are banned."},
		{"page:" + shared, "", "", page, "Links to <bdi>bit.ly/abc</bdi> are banned."},
		{shared + "\nlure.test", "", "", "", `value="` + page + `" checked`},
		{"bit.ly", "", "", "", "also good mail"},
		{"https://protect-eu.mimecast.com/s/a", "", "", "", "hides where it leads"},
		{unclear, "", "", "", `value="click.test" checked`},
		{unclear, "", "", "", "All links to <bdi>lure.test</bdi>"},
		{shared + "\nlure.test", "ban " + page, page, "lure.test " + page, "Saved"},
		{shared, "ban " + page, "bit.ly", "bit.ly", "Links to <bdi>bit.ly</bdi> are banned."},
		{shared, "ban " + page, "", "", "Nothing was changed"},
		{shared, "ban " + page, "other.test", "", "Nothing is saved yet."},
		{shared + "d", "ban " + page, "bit.ly", "", "Nothing is saved yet."}, // the link was changed after the question
		{unclear, "ban page:click.test/r?u=https://lure.test lure.test", "lure.test", "lure.test", "Saved"},
	} {
		w := newWorld(t)
		w.reset()
		it := w.as("user", "it@school.test")
		said := html.UnescapeString(it.press(path, "banned", "links", "add", c.typed, c.field, c.answer).Body.String())
		links := w.settings.BannedOf("tenant:school").Links
		if strings.Join(links, " ") != c.banned || !strings.Contains(said, c.says) {
			t.Errorf("%+v: %q are banned: %s", c, links, said[strings.Index(said, `id="links"`):])
		}
		if it.press(path, "banned", "links", "remove", strings.Join(links, "\n")); len(w.settings.BannedOf("tenant:school").Links) > 0 {
			t.Errorf("%+v: Undo leaves a ban", c)
		}
	}
}
