package e2e

import (
	"regexp"
	"strings"
)

// warnOfReportedCopy: one pod has quarantined a copy and other mail, a second gets the report, and the third warns until
// that is undone.
func (g *together) warnOfReportedCopy() {
	const to = "warned@y.test"
	text := strings.NewReplacer("e", "u", "o", "i", "t", "k").Replace(lure) // other words
	for from, body := range map[string]string{"a@copy.test": "Dear Ann,\r\n" + text, "a@other.test": "Good morning.\r\n"} {
		if reply := sendBy(g.t, g.members[0].smtp, from, to, strings.Replace(mailOf(from, from, body), "Subject: ", "Subject: An offer. ", 1)); !strings.HasPrefix(reply, "451 ") {
			g.t.Fatal(reply)
		}
	}
	warnsOf := func(want string) func() bool {
		return func() bool {
			var list struct {
				Held []struct {
					From, Reason string
					Phishing     bool
				}
			}
			answered, got := g.tryAPI(2, "GET /quarantine?rcpt="+to, "", &list), ""
			for _, h := range list.Held {
				if h.Phishing && strings.Contains(h.Reason, "Staff have reported") {
					got += h.From
				}
			}
			return answered && len(list.Held) == 2 && got == want
		}
	}
	g.await("mail without a warning", warnsOf(""))
	reportBy(g.t, g.members[1].admin, mailOf("a@sample.test", "sample", text), "--as", "spam", "--gentle")
	g.await("the warning", warnsOf("a@copy.test"))
	_, out := g.command(1, "", "reports")
	g.mustCommand(1, "reports", "undo", regexp.MustCompile(`(\w+) .* spam +tag `).FindStringSubmatch(out)[1])
	g.await("its end", warnsOf(""))
}
