package mail

import (
	"fmt"
	"strings"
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

func TestAdviceFitsTheFile(t *testing.T) {
	for _, c := range []struct {
		rule, file string
		asPDF      bool
	}{
		{"attachment.banned", "setup.exe", false}, {"attachment.banned", "", false}, {"attachment.banned", "Plan.DOCM", true},
		{"type.mismatch", "photo.jpg", false}, {"shortcut.target", "a.lnk", false}, {"office.autorun", "", true},
	} {
		o := &tracking.Outcome{Verdict: "rejected"}
		o.Rule, o.Findings = c.rule, []tracking.Finding{{Rule: c.rule, File: c.file}}
		if _, helps := tellSender(o); len(helps) == 0 || strings.Contains(fmt.Sprint(helps), "PDF") != c.asPDF {
			t.Errorf("%s for %q: %v", c.rule, c.file, helps)
		}
	}
}
