//go:build integration

package console

import (
	"testing"

	"sluice/internal/parse/banlist"
)

func TestLongListsInChromium(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.afterReset = func() { w.blockMany("school.test", 120) }
	w.site.files["school.test"] = Values{Banned: banlist.Entries{Words: []string{"casino"}}}
	w.lookAt(t, []screen{{"lists-long", "user", "it@school.test", "/lists/school.test?q=x.test&next=block-50", "[name=remove_block]"}},
		func(scheme string, width int64) bool { return (scheme == "dark") == (width == 320) })
}
