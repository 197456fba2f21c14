//go:build integration

package console

import (
	"testing"

	"sluice/console/backend"
	"sluice/policy/banlist"
)

func TestLongListsInChromium(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.afterReset = func() { w.blockMany("school.test", 120) }
	w.site.files["school.test"] = backend.Values{Banned: banlist.Entries{Words: []string{"casino"}}}
	w.lookAt(t, []screen{{"lists-long", "user", "it@school.test", "/lists/school.test?q=x.test&next=block-50", "[name=remove_block]"}},
		func(scheme string, width int64) bool { return (scheme == "dark") == (width == 320) })
}

func TestRemovalFromAnOlderPageIsSeenInChromium(t *testing.T) {
	w, ctx := newWorld(t), browse(t)
	w.blockMany("school.test", 120)
	w.URL = w.serve()
	w.visit(t, ctx, 390, 800, "/lists/school.test")
	follow(t, ctx, `#block [href*="next="]`)
	follow(t, ctx, "[name=remove_block]")
	if top := see[float64](t, ctx, `document.querySelector("[name=undo] + button").getBoundingClientRect().top`); top < 0 || top > 800 {
		t.Errorf("Undo is %v pixels below the top of the window", top)
	}
}
