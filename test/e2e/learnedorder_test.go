package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sluice/filter/learning/everyday"
	"sluice/test/smtptest"
)

// The message has 7 learned points, -0.5 for its author and 4 for its link.
func TestScoreIsTheSameWhicheverAnswerComesLast(t *testing.T) {
	smtptest.Long(t)
	write := func(domain string, spam bool, n int) string {
		_, text, _ := strings.Cut(writeLesson("", spam, n), "\r\n\r\n")
		return fmt.Sprintf("From: a@%s\r\nTo: ann@%s\r\nSubject: News\r\nDate: %s\r\nMessage-ID: <1@%[1]s>\r\n\r\n%[4]shttps://%[1]s/\r\n",
			domain, everyday.Domain, time.Now().Format(time.RFC1123Z), text)
	}
	tree := map[string]string{}
	for i := range 100 {
		tree[fmt.Sprint("ham/", i)] = write(fmt.Sprintf("firm%d.test", i), false, i)
		tree[fmt.Sprint("spam/", i)] = write(fmt.Sprintf("shop%d.test", i), true, i)
	}
	dir, s := files(t, tree), startEverydaySite(t, "dns_lists: [{name: links, zone: list.test, ask: [links], score: 4}]\n")
	if code, out, errs := command(t, "", "learn", "--admin", s.Admin, "--ham", filepath.Join(dir, "ham"), "--spam", filepath.Join(dir, "spam")); code != 0 {
		t.Fatal(out, errs)
	}
	for i, late := range []string{"%s.list.test.", "_dmarc.%s.", "_domainkey.%s.", "%s."} {
		domain := fmt.Sprintf("offer%d.com", i)
		m := everyday.Message{Sender: "a@" + domain, Proof: everyday.Signed, Content: write(domain, true, 200+i)}
		header := s.send(m, domain+".list.test. 0 A 127.0.0.2", fmt.Sprintf(late, domain)+" late")
		if !strings.Contains(header, "score=9.90") || !strings.Contains(header, "dnsbl.links") {
			t.Errorf("%s answers last:\n%s", fmt.Sprintf(late, domain), header)
		}
	}
}
