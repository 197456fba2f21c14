package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestCommandsPrintTheAnswerToASearch(t *testing.T) {
	const rows = `"mail":[{"id":"B.1"},{"id":"A.1","verdict":"delivered","to":[{"address":"ann@y.test","verdict":"delivered"},{"address":"bob@y.test","verdict":"rejected"}]}]`
	const contains, asked = "trace --contains a.test", "contains=a.test&limit=100"
	for _, c := range []struct {
		line, query, answer string
		code                int
		says, lacks         string
	}{
		{contains, asked, rows + `,"copies":{"comparable":true},"next":"5_0_"`, ExitDone, "add --next 5_0_", "Nothing"},
		{contains, asked, `"copies":{"comparable":true},"read":"Searched."`, ExitFailed, "Searched.\nNothing was found.", "--contains"},
		{contains, asked, `"copies":{},"read":"It cannot be searched."`, ExitFailed, "cannot be searched", "Nothing"},
		{contains + " b.test", "", rows, ExitFailed, "takes no other text", "A.1"},
		{"trace y.test", "limit=100&q=y.test", rows, ExitDone, "-> ann@y.test, bob@y.test (rejected)\n", "(delivered)"},
		{"trace A.1", "limit=100&q=A.1", `"read":"Searched for mail with the number A.1."`, ExitFailed, "with the id A.1", "number"},
		{"trace A.1 --json", "limit=100&q=A.1", `"read":"Searched for mail with the number A.1."`, ExitFailed, "with the number A.1", "the id"},
		{"dovecot junk --dry-run --folder Junk --tenant typo --only " + waveID, "limit=500&q=" + waveID + "&tenant=typo", "", ExitFailed, "not this tenant's", "could not finish"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.RawQuery != c.query {
				t.Errorf("%s has asked for %s", c.line, r.URL)
			}
			fmt.Fprintf(w, "{%s}", c.answer)
		}))
		code, out, errs := command(t, "", append(strings.Fields(c.line), "--admin="+server.Listener.Addr().String())...)
		server.Close()
		if code != c.code || !strings.Contains(out+errs, c.says) || strings.Contains(out+errs, c.lacks) {
			t.Errorf("%s: exit %d\n%s%s", c.line, code, out, errs)
		}
	}
}
