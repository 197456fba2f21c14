//go:build integration

package console

import (
	"context"
	"slices"
	"strings"
	"testing"
)

// cutText finds text that is wider than its box or the window, and words that are broken in buttons and menus.
const cutText = `[...document.querySelectorAll("body :is(h1, h2, h3, p, a, button, label, summary, th, td, .out)")].filter(e => {
	if (!e.checkVisibility() || e.closest(".skip, .vh")) return false;
	if (e.getBoundingClientRect().right > innerWidth + 1 || e.clientWidth && e.scrollWidth > e.clientWidth + 1 && !e.matches("td, p:has(.text)")) return true;
	const text = [...e.childNodes].find(n => n.nodeType == 3), word = e.matches("button, nav a") && text && /[a-zäöüß]{6,}/i.exec(text.data);
	if (!word) return false;
	const range = new Range();
	range.setStart(text, word.index), range.setEnd(text, word.index + word[0].length);
	return range.getClientRects().length > 1;
}).map(e => e.innerText)`

func TestLanguagesInChromium(t *testing.T) {
	names := strings.Fields("login sender release user-held user-mail user-story user-lists user-settings")
	users := slices.DeleteFunc(slices.Clone(screens), func(s screen) bool { return !slices.Contains(names, s.name) })
	for code, scheme := range map[string]string{"de": "light", "ja": "dark"} {
		t.Run(code, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.fill()
			w.setSite(brandedSite{w.site})
			w.browserLanguage = code
			w.lookAt(t, users, func(s string, _ int64) bool { return s == scheme }, func(ctx context.Context, name string) {
				if cut := see[[]string](t, ctx, cutText); len(cut) > 0 {
					t.Errorf("%s cuts %q", name, cut)
				}
				if left := englishIn(t, code, see[string](t, ctx, "document.documentElement.outerHTML")); len(left) > 0 {
					t.Errorf("%s has %q", name, left)
				}
			})
		})
	}
}
