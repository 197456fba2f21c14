//go:build integration

package console

import (
	"testing"

	"sluice/config/settings"
	"sluice/config/tenant/provision"
)

// A lastingRecords has records that outlast world.reset.
type lastingRecords struct {
	fakeProvided
	book *settings.Book
}

func (l lastingRecords) Provided() (provision.Store, bool) {
	return provision.Store{Book: l.book, File: l}, true
}

func TestAdvancedPageInChromium(t *testing.T) {
	w := newWorld(t)
	p := w.provideAll()
	w.as("operator", "").want(200, `PATCH /settings/tenant:school {"copies": true, "outgoing": {"per_sender": "100/1h"}, "tokens": [{"name": "portal"}],
		"clients": [{"name": "mail", "networks": ["192.0.2.0/28"], "renew": true}], "dkim": [{"domain": "school.test", "selector": "s1"}]}`)
	w.setSite(lastingRecords{fakeProvided{p}, w.book.Book})
	w.lookAt(t, []screen{{"advanced", "operator", "", "/settings/tenant:school/advanced", ""}, {"points", "operator", "", "/settings/tenant:school?section=points", ""}}, func(scheme string, _ int64) bool { return scheme == "light" })
}
