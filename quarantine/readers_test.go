package quarantine

import (
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
)

func TestMembersGetTheDigestOfTheirGroup(t *testing.T) {
	const bea = "bea@school.test"
	for _, c := range []struct{ to, busy, first, second string }{
		{"", "", bea + tom, ""},
		{"boss@school.test", "", "boss@school.test", ""},
		{"", bea, tom, ""}, // Tom must not get it twice
		{"", bea + tom, "", bea + tom},
	} {
		w := newWorld(t, clockAt(at("17 08:00")))
		w.plan = func(string) Plan { return Plan{At: []string{"08:00"}, To: c.to, Members: []string{bea, tom}} }
		w.hold(at("17 08:00").Add(-time.Hour), ann, "offer")
		desk, busy := w.desk("pod-1"), c.busy
		for _, want := range []string{c.first, c.second} {
			got := ""
			w.reply = func(to string) wire.Reply {
				if strings.Contains(busy, to) {
					return wire.Reply{Code: 451}
				}
				got += to
				return wire.Reply{Code: 250}
			}
			if err := desk.SendNow(t.Context(), ann); err != nil || got != want {
				t.Errorf("%+v: it went to %q, want %q; %v", c, got, want, err)
			}
			busy = ""
		}
	}
}
