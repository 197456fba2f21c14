package bounce

import (
	"strings"
	"testing"

	"sluice/mail/wire"
)

func TestAcceptsDomain(t *testing.T) {
	for line, want := range map[string]bool{
		"5.4.1 Relay Access Denied":                        false,
		"5.1.2 Bad destination system":                     false,
		"5.0.0 No such domain at this location":            false,
		"5.1.1 Domain not hosted here":                     false,
		"5.1.1 Unknown recipient domain.":                  false,
		"5.1.1 User unknown in relay recipient table":      true,
		"5.4.1 Recipient address rejected: Access denied":  true,
		"5.0.0 Unrouteable address":                        true,
		"5.1.1 No such user in this domain":                true,
		"5.1.1 <a@domain.test> is unknown at relay.y.test": true,
	} {
		enhanced, text, _ := strings.Cut(line, " ")
		if got := AcceptsDomain(wire.Reply{Code: 550, Enhanced: enhanced, Text: text}); got != want {
			t.Errorf("%s: %v", line, got)
		}
	}
}

func TestIsNoMailbox(t *testing.T) {
	for _, c := range []struct {
		code           int
		enhanced, text string
		atRCPT, atEnd  bool
	}{
		{550, "5.1.1", "<a@y.test>: Recipient address rejected: User unknown in relay recipient table", true, true},
		{550, "5.1.1", "<sender@y.test> is not here", true, true},
		{550, "5.1.10", "RESOLVER.ADR.RecipientNotFound", true, true},
		{550, "5.4.1", "Recipient address rejected: Access denied", true, true},
		{550, "5.2.1", "This account is inactive", true, true},
		{550, "5.5.0", "Requested action not taken: mailbox unavailable", true, false},
		{550, "", "Unrouteable address", true, false},
		{550, "5.0.0", "", true, false},
		{550, "", "spam@y.test? Unbekannt", true, false},
		{553, "5.3.0", "No such user", true, true},
		{554, "", "This user doesn't have an account", true, true},
		{552, "", "aborted, mailbox not found", true, true},
		{450, "4.1.1", "User unknown", false, false},
		{550, "5.7.1", "No such user", false, false},
		{550, "5.1.0", "<a@x.test>: Sender address rejected: User unknown", false, false},
		{553, "5.1.8", "Domain does not exist", false, false},
		{550, "", "Verification failed\nUnrouteable address\nSender verify failed", false, false},
		{550, "", "192.0.2.1 is listed at list.test", false, false},
		{550, "", "relay not permitted", false, false},
		{550, "", "Mailbox is full", false, false},
		{550, "5.5.0", "over quota", false, false},
		{552, "5.2.2", "", false, false},
		{554, "", "Transaction failed", false, false},
		{530, "", "Go away", false, false},
	} {
		r := wire.Reply{Code: c.code, Enhanced: c.enhanced, Text: c.text}
		if atRCPT, atEnd := IsNoMailbox(r, AtRCPT), IsNoMailbox(r, AtEnd); atRCPT != c.atRCPT || atEnd != c.atEnd {
			t.Errorf("%v: %v at RCPT, %v at the end", r, atRCPT, atEnd)
		}
		if passed := ForRecipients(r); IsNoMailbox(passed, AtRCPT) || !strings.HasPrefix(passed.Text, r.Text) || (passed != r) != c.atRCPT {
			t.Errorf("%v to MAIL is passed on as %v", r, passed)
		}
	}
}
