//go:build integration

package e2e

import (
	"encoding/base64"
	"fmt"
	"os"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// TestReportsThroughServers: receipts outlive what real servers and mail programs do to a message
// before it comes back as a report: other line ends, fields of their own on top, encodings.
func TestReportsThroughServers(t *testing.T) {
	t.Parallel()
	names := smtptest.StartDNS(t, `y.test. 60 IN TXT "v=spf1 ip4:127.0.0.1 -all"`, `news.test. 60 IN TXT "v=spf1 ip4:127.0.0.1 -all"`)
	store := smtptest.StartPostfix(t, smtptest.PostfixOptions{})
	members, files := clusterConfigs(t, 1, store.Addr, fmt.Sprintf("dns: {servers: [%q], timeout: 1m}\nreports: {spam: spam@report.test}\n", names.Addr))
	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, files[0], strings.Replace(string(text), "auth: {enabled: false}", "auth: {exempt: []}", 1))
	pods := startPods(t, files)
	defer stopPods(pods)

	postfix := smtptest.StartPostfix(t, smtptest.PostfixOptions{Hostname: "out.y.test", Relay: members[0].smtp})
	exim := smtptest.StartExim(t, smtptest.EximOptions{Relay: members[0].smtp})
	for i, server := range []struct {
		name, addr string
		log        func() string
	}{{"Postfix", postfix.Addr, postfix.Log}, {"Exim", exim.Addr, exim.Log}} {
		if r := sendBy(t, server.addr, "a@news.test", "b@y.test", mailOf("Bj\xc3\xb6rn <a@news.test>", fmt.Sprint(i), lure)); !strings.HasPrefix(r, "250 ") {
			t.Fatalf("%s: %s", server.name, r)
		}
		var delivered string
		for _, one := range store.AwaitDelivered(i + 1) {
			if strings.Contains(string(one), fmt.Sprintf("<%d@x.test>", i)) {
				delivered = string(one)
			}
		}
		if !strings.Contains(delivered, "X-Sluice-Receipt: v1\n") {
			t.Fatalf("%s: no receipt in\n%s", server.name, delivered)
		}
		whole := strings.ReplaceAll(delivered, "\n", "\r\n")
		encoded := strings.TrimSuffix(lines(base64.StdEncoding.EncodeToString([]byte(delivered))), "\r\n")
		for n, c := range []struct{ program, fields, content string }{
			{"Thunderbird", "Content-Type: message/rfc822; charset=UTF-8; name=\"news.eml\"\r\nContent-Disposition: attachment; filename=\"news.eml\"\r\nContent-Transfer-Encoding: 8bit\r\n", whole},
			{"Apple Mail", "Content-Type: message/rfc822;\r\n\tname=news.eml\r\nContent-Disposition: attachment;\r\n\tfilename=news.eml\r\nContent-Transfer-Encoding: 7bit\r\n", strings.ReplaceAll(whole, "\xc3\xb6", "o")},
			{"Gmail", "Content-Type: message/rfc822; name=\"news.eml\"\r\nContent-Disposition: attachment; filename=\"news.eml\"\r\nContent-Transfer-Encoding: base64\r\nX-Attachment-Id: f_1\r\n", encoded},
			{"Outlook", "Content-Type: application/octet-stream; name=\"=?utf-8?B?bmV3cy5lbWw=?=\"\r\nContent-Disposition: attachment; filename=\"=?utf-8?B?bmV3cy5lbWw=?=\"\r\nContent-Transfer-Encoding: base64\r\n", encoded},
		} {
			report := "Message-ID: <r@y.test>\r\nFrom: b@y.test\r\nTo: spam@report.test\r\nSubject: Fwd: news\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=\"----=_1\"\r\n\r\n" +
				"------=_1\r\nContent-Type: text/plain\r\n\r\n\r\n------=_1\r\n" + c.fields + "\r\n" + c.content + "\r\n------=_1--\r\n"
			if r := sendBy(t, server.addr, "b@y.test", "spam@report.test", report); !strings.HasPrefix(r, "250 ") {
				t.Errorf("%s by %s: %s", c.program, server.name, r)
			}
			smtptest.Await(t, patience, "thanks for a report of "+c.program+" by "+server.name, func() bool {
				return strings.Count(server.log(), "250 2.0.0 Thank you") == n+1
			})
		}
	}
}

// lines cuts a text into lines of 76 characters.
func lines(text string) (cut string) {
	for len(text) > 76 {
		cut, text = cut+text[:76]+"\r\n", text[76:]
	}
	return cut + text + "\r\n"
}
