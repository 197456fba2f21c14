package console

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/console/internal/web"
)

// Each page answers those who may see it with its content, and others with 404 or the sign-in.
func TestPagesAnswer(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.reset()
	addFactors(w.Console, w.book.Book)
	people := []*visitor{w.stranger(), w.as("user", "ann@school.test"), w.as("user", "it@school.test"), w.as("operator", "")}
	shown := map[string]bool{"restore": true, "erase": true} // these need a vault: TestRestoreInSteps, TestErase
	shown["alias-domain"] = true                             // TestEveryChangeByEveryRoleAndWay
	shown["manual"] = true                                   // TestOnlyOperatorsGetTheManual
	shown["mailbox-removal"] = true                          // TestPageOfMailboxes
	for _, c := range []struct {
		page, path, text string
		status           [4]int // for a stranger, a user, an admin and an operator
	}{
		{"login", "/login", "address", [4]int{200, 303, 303, 303}},
		{"sender", "/e/4F4HGT0NQ0Y5A.1", "4F4HGT0NQ0Y5A.1", [4]int{200, 200, 200, 200}},
		{"failure", "/e/none", "", [4]int{404, 404, 404, 404}},
		{"release", "LINK", "Offer for the spring fair", [4]int{200, 200, 200, 200}},
		{"mail", "/mail", "lena@parents.test", [4]int{303, 200, 200, 200}},
		{"story", "/mail/" + annsMail, "info@partner.test", [4]int{303, 200, 200, 200}},
		{"quarantine", "/quarantine", "Photos from the autumn concert", [4]int{303, 200, 200, 200}},
		{"held", "HELD", "Offer for the spring fair", [4]int{303, 200, 200, 200}},
		{"lists", "/lists/school.test", "cheap-diplomas.test", [4]int{303, 404, 200, 200}},
		{"settings", "/settings/tenant:school", `name="reject" inputmode="decimal" value="14"`, [4]int{303, 404, 200, 200}},
		{"settings", "/settings/ann@school.test", "Relaxed", [4]int{303, 200, 200, 200}},
		{"factor", web.FactorPath, "Your staff", [4]int{303, 404, 200, 200}},
		{"signout", "/sign-outs", "Sign out everywhere", [4]int{303, 200, 200, 200}},
		{"rules", "/rules/tenant:school", "Protected names", [4]int{303, 404, 200, 200}},
		{"questions", "/mailboxes/tenant:school/questions", "No question", [4]int{303, 404, 200, 200}},
		{"mailboxes", "/mailboxes/tenant:school", "No mailbox is listed", [4]int{303, 404, 200, 200}},
		{"changes", "/changes", "lena@parents.test allowed", [4]int{303, 200, 200, 200}},
		{"suspensions", "/suspensions", "24 of 40 recipients did not exist", [4]int{303, 404, 200, 200}},
		{"overview", "/overview", "What stopped the most", [4]int{303, 404, 200, 200}},
		{"overview", "/overview/hours", "Top senders", [4]int{303, 404, 200, 200}},
		{"overview", "/usage", "Download as CSV", [4]int{303, 404, 200, 200}},
		{"learning", "/learning", "up to 4 GiB", [4]int{303, 404, 200, 200}},
		{"reportdetails", "/reports/anns", "offers@prize-centre.test", [4]int{303, 200, 200, 200}},
		{"report", "/reports", "Not spam", [4]int{303, 200, 200, 200}},
		{"tenants", "/tenants", "school.test", [4]int{303, 404, 404, 200}},
		{"tenant", "/tenants/school", "is in the configuration file", [4]int{303, 404, 404, 200}},
		{"domain", "/domains/school.test", "DNS records", [4]int{303, 404, 200, 200}},
		{"advanced", "/settings/tenant:school/advanced", "", [4]int{303, 404, 404, 404}}, // without provision.route; see provided_test.go
		{"chooser", "/choose", "school.test", [4]int{303, 404, 200, 200}},
		{"status", "/status", "has not answered since 13:42", [4]int{303, 404, 404, 200}},
	} {
		shown[c.page] = true
		path := w.pathOf(c.path)
		for i, v := range people {
			r := v.get(path)
			if page := text(r); r.Code != c.status[i] || r.Code == 200 && !(strings.Contains(page, c.text) && strings.Contains(page, "</main>")) {
				t.Errorf("%s, for visitor %d: %d, want %d with %q:\n%s", c.path, i, r.Code, c.status[i], c.text, page)
			}
		}
	}
	for _, e := range endpoints {
		if e.Page != "" && e.Page != "none" && !shown[e.Page] {
			t.Errorf("nobody has opened the page %s", e.Page)
		}
	}
	if strings.Contains(w.log.String(), "level=ERROR") {
		t.Error(w.log)
	}
}

// The sender of a held message tries for days. People see only its last attempt, so that it
// does not hide other mail.
func TestAttemptsAreOneRow(t *testing.T) {
	w := newWorld(t)
	w.ring.Add(outcome(3*time.Hour, "4F4HGT0NQ0Y6D.1", "delivered", "newsletter@museum.test", "tom@school.test"))
	for n := range 120 {
		w.ring.Add(hold(outcome(time.Duration(120-n)*time.Minute, fmt.Sprintf("4F4HGT0NQ%04d.1", n), "held", "photos@vogt.test", "ann@school.test"),
			"Lena Vogt", "Photos", "learned.score", 11.2))
	}
	help := w.as("user", "help@school.test")
	page := text(help.get("/mail"))
	if rows := strings.Count(page, "data-id="); rows != 2 || !strings.Contains(page, "newsletter@museum.test") || !strings.Contains(page, "All <b>2</b>") {
		t.Errorf("%d rows", rows)
	}
	if all := strings.Count(text(help.send("GET", "/mail?limit=200", "")), `"id"`); all != 121 {
		t.Errorf("programs get %d attempts", all)
	}
}
