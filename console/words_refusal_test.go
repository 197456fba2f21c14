package console

import (
	"testing"

	"sluice/tracking"
)

func TestSenderIsToldOfAnUnknownMailbox(t *testing.T) {
	for _, c := range []struct {
		o       tracking.Outcome
		unknown bool
	}{
		{tracking.Outcome{Enhanced: "5.4.1", Reply: "550 5.4.1 Access denied"}, true},
		{tracking.Outcome{Enhanced: "5.0.0", Reply: "550 5.0.0 Unrouteable address"}, true},
		{tracking.Outcome{Enhanced: "5.0.0", Reply: "550 5.0.0 No", Size: 100}, false},
		{tracking.Outcome{Enhanced: "5.1.8", Reply: "550 5.1.8 Bad domain"}, false},
		{tracking.Outcome{}, false},
	} {
		c.o.Verdict, c.o.Code = "refused_by_server", 550
		if why, _ := tellSender(&c.o); (why == "There is no such mailbox.") != c.unknown {
			t.Errorf("%q: %s", c.o.Reply, why)
		}
	}
}
