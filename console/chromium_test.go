package console

import (
	"strings"
	"testing"
)

// A screen is one page as somebody sees it: a path, and what is pressed there.
type screen struct {
	name, role, of, path string
	press                string // selector of a button; the page that follows is the screen
}

var screens = []screen{
	{"login", "", "", "/login", ""},
	{"login-asked", "", "", "/login", "button"},
	{"old-link", "", "", "/q/forged", ""},
	{"sender", "", "", "/e/4F4HGT0NQ0Y5A.1", ""},
	{"sender-forgotten", "", "", "/e/4F4HGT0NQ0ZZZ.1", ""},
	{"release", "", "", "LINK", ""},
	{"release-done", "", "", "LINK", ".go"},
	{"release-block", "", "", "BLOCK", ""},
	{"user-held", "user", "ann@school.test", "/quarantine", ""},
	{"user-mail", "user", "ann@school.test", "/mail", ""},
	{"user-story", "user", "ann@school.test", "/mail/4F4HGT0NQ0Y68.1", ""},
	{"user-lists", "user", "ann@school.test", "/lists/ann@school.test", ""},
	{"user-settings", "user", "ann@school.test", "/settings/ann@school.test", ""},
	{"mail", "user", "help@school.test", "/mail", ""},
	{"story", "user", "help@school.test", "/mail/4F4HGT0NQ0Y68.1", ""},
	{"story-remedied", "user", "help@school.test", "/mail/4F4HGT0NQ0Y68.1", "[name=owner]"},
	{"story-reported", "user", "ann@school.test", "/mail/4F4HGT0NQ0Y68.1", `button[value=ham]`},
	{"story-macro", "user", "help@school.test", "/mail/4F4HGT0NQ0Y5A.1", ""},
	{"held", "user", "it@school.test", "/quarantine", ""},
	{"held-one", "user", "it@school.test", "HELD", ""},
	{"lists", "user", "it@school.test", "/lists/school.test", ""},
	{"lists-preview", "user", "it@school.test", "/lists/school.test", ".add .go"},
	{"aliases-preview", "user", "it@school.test", "/settings/tenant:school?section=aliases", `[action="?import"] button`},
	{"settings", "user", "it@school.test", "/settings/tenant:school", ""},
	{"settings-try", "user", "it@school.test", "/settings/tenant:school", "[value=try]"},
	{"settings-servers", "user", "it@school.test", "/settings/tenant:school?section=domains", ""},
	{"rules", "operator", "", "/rules/tenant:school", ""},
	{"report", "operator", "", "/reports", ""},
	{"reportdetails", "operator", "", "/reports/anns", ""},
	{"learning", "user", "it@school.test", "/learning", ""},
	{"overview", "user", "it@school.test", "/overview", ""},
	{"hours", "user", "it@school.test", "/overview/hours", ""},
	{"usage", "operator", "", "/usage", ""},
	{"changes", "user", "it@school.test", "/changes", ""},
	{"suspensions", "user", "it@school.test", "/suspensions", ""},
	{"chooser", "operator", "", "/choose?owner=tenant:school", ""},
	{"status", "operator", "", "/status", ""},
}

// TestEveryPageIsThere requests the page of every screen, which needs no browser.
func TestEveryPageIsThere(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.reset()
	for _, s := range screens {
		v := w.stranger()
		if s.role != "" {
			v = w.as(s.role, s.of)
		}
		if r := v.get(w.pathOf(s.path)); r.Code >= 500 || !strings.Contains(text(r), "</html>") {
			t.Errorf("%s: %d", s.name, r.Code)
		}
	}
}
