//go:build integration

package e2e

import (
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"

	"sluice/filter/literal"
	"sluice/test/smtptest"
)

func TestSelectAllDeliversNoVirusOfClamd(t *testing.T) {
	clamd := smtptest.StartClamd(t, literal.EICAR(), "")
	s := startFormSite(t, fmt.Sprintf(`routes: [{domains: [school.test], servers: [{address: "SERVER"}], tls: none}]
quarantine: sender
antivirus: {engines: [{name: clamav, address: %q}]}
rules: {antivirus.infected: {action: quarantine}}
user_rules: [{name: offers, when: 'header("subject") matches "Offer"', action: quarantine}]
`, clamd.Addr), "")
	send := func(subject, text, want string) {
		t.Helper()
		c := smtptest.Dial(t, s.smtp)
		defer c.Quit()
		c.Hello()
		c.Envelope("a@x.test", "ann@school.test")
		message := fmt.Sprintf("From: a@x.test\r\nSubject: %s\r\nMessage-ID: <%[1]s@x.test>\r\n\r\n%s\r\n", subject, text)
		if reply := c.Data(message); !strings.HasPrefix(reply, want) {
			t.Fatalf("%s: %s, want %s", subject, reply, want)
		}
	}
	virus := smtptest.VirusMark + "-bad"
	send("Offer", "Text", "451")
	send("Invoice", virus, "451")
	s.awaitPage("/quarantine", "Invoice", true)

	form := []string{"do", "release"}
	for _, field := range regexp.MustCompile(`name="(id|warned)" value="([^"]+)"`).FindAllStringSubmatch(s.call("operator", "GET", "/quarantine", ""), -1) {
		form = append(form, field[1], html.UnescapeString(field[2]))
	}
	s.press("operator", "/quarantine", 200, "Open the message", form...)
	send("Offer", "Text", "250")
	send("Invoice", virus, "451")
}
