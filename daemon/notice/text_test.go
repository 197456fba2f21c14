package notice

import (
	"strings"
	"testing"

	"sluice/policy/problem"
)

func TestNoticeLinksThePageThatItNames(t *testing.T) {
	for path, p := range map[string]problem.Problem{
		"/mailboxes/tenant:shop/questions": {Tenant: "shop", Remedy: "Answer under Who is who."},
		"/mailboxes/tenant:":               {Remedy: "See why under Mailboxes."},
		"/mail":                            {Remedy: "They may be missing under Mail."},
		"/reports/a%2Fb":                   {Subject: "a/b", Remedy: "Open its report under Spam reports."},
		"/settings/tenant:shop":            {Tenant: "shop"},
	} {
		n := Notice{message: message{open: []entry{{Problem: p}}}}
		if text := n.Text("https://c.test"); !strings.Contains(text, "\nhttps://c.test"+path+"\n") || strings.Contains(n.Text(""), path) {
			t.Errorf("want %s only with a console:\n%s", path, text)
		}
	}
}
