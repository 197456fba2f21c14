package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// remembering is a configuration that also remembers senders on this machine. Mail from
// doubt.test is doubtful at RCPT, and mail with "doubt" in its subject at the end of data.
const remembering = `
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test, z.test], servers: [{address: %q}], tls: none}]
auth: {enabled: false, exempt: []}
greylist: doubt
user_rules:
  - {name: domain, when: 'from_domain == "doubt.test"', score: 4}
  - {name: subject, when: 'header("subject") contains "doubt"', score: 4}
`

// ordinary begins the header of a message without any finding.
var ordinary = "From: <a@x.test>\r\nTo: <b@y.test>\r\nDate: " + time.Now().Format(time.RFC1123Z) + "\r\nMessage-ID: <1@x.test>\r\n"

// Greylisting delays no allowed sender, and in shadow mode nobody.
func TestGreylistSettings(t *testing.T) {
	smtptest.CheckLeaks(t)
	const wait = "451 4.7.1 [greylist.new] Try again in 5 minutes (id="
	for name, c := range map[string]struct {
		more, from, subject string
		atRCPT, atEnd       string // empty: accepted
		would               policy.Action
	}{
		"envelope":       {"", "a@doubt.test", "", wait, "", policy.Deliver},
		"content":        {"", "a@x.test", "doubt", "", wait, policy.Deliver},
		"no doubt":       {"", "a@x.test", "", "", "", policy.Deliver},
		"off":            {"domain_settings: {y.test: {greylist: off}}\n", "a@doubt.test", "", "", "", policy.Deliver},
		"delay":          {"domain_settings: {y.test: {greylist: {delay: 90m}}}\n", "a@doubt.test", "", "451 4.7.1 [greylist.new] Try again in 90 minutes (id=", "", policy.Deliver},
		"threshold":      {"thresholds: {greylist: 9, tag: 10}\n", "a@doubt.test", "", "", "", policy.Deliver},
		"allowed":        {"allow: [doubt.test]\n", "a@doubt.test", "doubt", "", "", policy.Deliver},
		"forgiven":       {"allow: [{sender: doubt.test, rules: [greylist.new]}]\n", "a@doubt.test", "", "", "", policy.Deliver},
		"rule off":       {"rules: {greylist.new: {off: true}}\n", "a@doubt.test", "doubt", "", "", policy.Deliver},
		"rule in shadow": {"rules: {greylist.new: {shadow: true}}\n", "a@doubt.test", "", "", "", policy.Defer},
		"shadow":         {"shadow: true\n", "a@doubt.test", "doubt", "", "", policy.Defer},
		"words":          {"rules: {greylist.new: {text: Patience}}\n", "a@doubt.test", "", "451 4.7.1 [greylist.new] Patience (id=", "", policy.Deliver},
		"restarted":      {"domain_settings: {y.test: {greylist: all}}\n", "a@x.test", "", "", "", policy.Deliver},
		"network exempt": {"", "a@doubt.test", "doubt", "", "", policy.Deliver},
	} {
		t.Run(name, func(t *testing.T) {
			conf := remembering
			if name == "network exempt" {
				conf = strings.Replace(conf, ", exempt: []", "", 1)
			}
			s := startStandIn(t, conf+c.more)
			client := smtptest.Dial(t, s.addr)
			client.Hello()
			client.Do("MAIL FROM:<" + c.from + ">")
			if reply := client.Do("RCPT TO:<b@y.test>"); !strings.HasPrefix(reply, c.atRCPT) || c.atRCPT == "" && reply[0] != '2' {
				t.Errorf("RCPT: %s", reply)
			}
			if c.atRCPT == "" {
				if reply := client.Data(ordinary + "Subject: " + c.subject + "\r\n\r\nHello\r\n"); !strings.HasPrefix(reply, c.atEnd) || c.atEnd == "" && reply[0] != '2' {
					t.Errorf("end of data: %s", reply)
				}
			}
			client.Quit()
			r := <-s.records
			if waits := c.atRCPT+c.atEnd != ""; waits != (r.Verdict == stream.Greylisted) || r.Shadow != c.would {
				t.Errorf("%s by %q, would %s", r.Verdict, r.Rule, r.Shadow)
			}
			if c.would != policy.Deliver && r.Rule != "greylist.new" {
				t.Errorf("the log names %q", r.Rule)
			}
		})
	}
}

// A client that tries one unknown recipient after the other is deferred in its next session,
// before the server is asked. A neighbour with a good reputation is not.
func TestCollectorsNextSession(t *testing.T) {
	smtptest.CheckLeaks(t)
	s := startStandIn(t, remembering)
	named := 0
	session := func(from string, n int) (last string) {
		c := smtptest.Dial(t, s.addr, from)
		defer c.Close()
		c.Hello()
		c.Do("MAIL FROM:<a@x.test>")
		for range n {
			named++
			last = c.Do(fmt.Sprintf("RCPT TO:<gone%d@y.test>", named))
		}
		c.Quit()
		<-s.records
		return last
	}
	for range 3 {
		session("127.0.1.1", 8)
	}
	// Commands that keep a connection open may come late, so only RCPT counts.
	recipients := func() (n int) {
		for _, c := range s.server.Commands() {
			if strings.HasPrefix(c.Line, "RCPT") {
				n++
			}
		}
		return n
	}
	asked := recipients()
	if reply := session("127.0.1.2", 1); !strings.HasPrefix(reply, "451 4.7.1 [reputation.unknown] Too many unknown recipients from 127.0.1.0/24, try again in 10 minutes") {
		t.Error(reply)
	}
	if n := recipients(); n != asked {
		t.Errorf("the server was asked for %d more recipients", n-asked)
	}
	if reply := session("127.0.2.1", 1); !strings.HasPrefix(reply, "550 5.1.1 ") {
		t.Error(reply)
	}
}
