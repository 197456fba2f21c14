package daemon

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestCirclesAreRefused(t *testing.T) {
	// "a>b" makes an alias, "a>" removes it, "a" lists one mailbox, and "a,b" gives it an additional address.
	for steps, circle := range map[string]string{
		"a>a":              "a a",
		"a>b b>c C>a":      "c a b c",
		"ann>head":         "ann head ann", // the other is in the file
		"a>b+x b>a+y":      "b a+y a b+x b",
		"a b,a b>a":        "b a b",
		"a b>a b,a":        "a b a",
		"a b,a b b>a":      "b a b",
		"a b,a c>a b>c":    "b c a b",
		"a>a+shop b>a":     "",
		"a b,a a,b":        "",
		"a b,a b a>b":      "",
		"a b>a b> b,a a>b": "",
	} {
		t.Run(steps, func(t *testing.T) {
			admin := signIn(t, startCorrectedSite(t, "").Proxy, "operator", "")
			all, aliases := strings.Fields(steps), map[string]string{}
			for i, step := range all {
				mailbox, further, _ := strings.Cut(step, ",")
				request := fmt.Sprintf(`PUT /mailboxes/tenant:school {"mailboxes": [{"address": "%s@school.test", "addresses": ["%s@school.test"]}]}`, mailbox, further)
				if alias, to, is := strings.Cut(step, ">"); is {
					if aliases[alias+"@school.test"] = to + "@school.test"; to == "" {
						delete(aliases, alias+"@school.test")
					}
					text, _ := json.Marshal(aliases)
					request = fmt.Sprintf(`PATCH /settings/tenant:school?force=true {"aliases": %s}`, text)
				}
				request = strings.Replace(request, `["@school.test"]`, "[]", 1)
				if i < len(all)-1 || circle == "" {
					admin.want(200, request)
				} else if got := string(admin.want(400, request)); !strings.Contains(got, ": "+strings.ReplaceAll(circle, " ", "@school.test → ")) {
					t.Error(got)
				}
			}
		})
	}
}
