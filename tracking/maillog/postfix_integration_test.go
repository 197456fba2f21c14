//go:build integration

package maillog

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"sluice/config"
	"sluice/test/smtptest"
)

// pflogsumm, which reads logs of Postfix, counts each message for what it was.
func TestPflogsummReadsTheLog(t *testing.T) {
	pflogsumm := smtptest.NeedPeer(t, "pflogsumm")
	var log strings.Builder
	for _, rec := range postfixRecords(t) {
		log.WriteString(lineOf(t, "postfix", config.Privacy{Level: "domain", ClientIP: "full"}, rec))
	}
	count := exec.Command(pflogsumm, "--syslog-name=sluice")
	count.Stdin = strings.NewReader(log.String())
	out, err := count.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, want := range []string{
		`5 +received`, `2 +delivered`, `2 +deferred`, `1 +bounced`, `4 +rejected`, `1 +discarded`,
		`1 +5.2.2 Mailbox full`, `literal.gtube \(total: 1\)`, `list.block \(total: 1\)`,
	} {
		if !regexp.MustCompile(`(?m)^ +` + want).Match(out) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}
}
