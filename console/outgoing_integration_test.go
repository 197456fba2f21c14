//go:build integration

package console

import "testing"

func TestOutgoingMailInChromium(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.fillOutgoing()
	w.lookAt(t, []screen{
		{"sent-list", "user", "help@school.test", "/mail", ""},
		{"sent-story", "user", "help@school.test", "/mail/" + partlySent, ""},
		{"sent-refused", "user", "ann@school.test", "/mail/" + notSent, ""},
	}, func(scheme string, _ int64) bool { return scheme == "light" })
}
