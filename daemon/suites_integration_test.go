//go:build integration

package daemon

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/policy"
	"sluice/test/smtptest"
)

const harvester, forger, partner = "203.0.113.66", "203.0.113.99", "2001:db8::7"

// A frontedSuite is Sluice in shadow mode before mailcow's or docker-mailserver's settings.
type frontedSuite struct {
	*smartHost
	suite *smtptest.RunningSuite
	port  int // of the last client
}

// recipe is what docs/containers.md changes in both.
var recipe = map[string]string{"postscreen_upstream_proxy_protocol": "haproxy", "postscreen_greet_banner": ""}

func startFrontedSuite(t *testing.T, suite smtptest.Suite, settings map[string]string, identity string) *frontedSuite {
	t.Parallel()
	s := smtptest.StartSuite(t, suite, settings)
	return &frontedSuite{suite: s, smartHost: startHostWith(t, func(dns, _ string) string {
		return fmt.Sprintf(`
hostname: mx.y.test
shadow: true
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0", proxy_protocol: {trusted: [127.0.0.1/32]}}]
dns: {servers: [%q]}
shutdown: {grace: 10ms}
routes: [{domains: [y.test], servers: [{address: %q}], tls: none, source_address: %s, identity: %s}]
`, dns, s.Addr, smtptest.Gateway, identity)
	})}
}

// dial connects as a client on the internet, since rspamd trusts all of loopback.
func (f *frontedSuite) dial(client string) *smtptest.Client {
	var c *smtptest.Client
	for _, s := range f.sockets {
		if s.Name == "in" {
			c = smtptest.Dial(f.t, s.Addr().String())
		}
	}
	if f.port++; strings.Contains(client, ":") {
		c.Send(fmt.Sprintf("PROXY TCP6 %s 2001:db8::25 %d 25", client, f.port))
	} else {
		c.Send(fmt.Sprintf("PROXY TCP4 %s 192.0.2.25 %d 25", client, f.port))
	}
	c.Hello()
	return c
}

// harvest tries unknown recipients, each in a session of its own.
func (f *frontedSuite) harvest(count int) {
	for i := range count {
		c := f.dial(harvester)
		c.Send("MAIL FROM:<a@x.test>", fmt.Sprintf("RCPT TO:<nobody%d@y.test>", i))
		c.Want("250 *", "550 *")
		c.Quit()
	}
}

// deliver sends ann a message, and returns it as the server has stored it.
func (f *frontedSuite) deliver(client, from string) string {
	f.t.Helper()
	c := f.dial(client)
	c.Envelope(from, "ann@y.test")
	if reply := c.Data("From: " + from + "\r\nSubject: Hello\r\n\r\nFrom " + client + ".\r\n"); !strings.HasPrefix(reply, "250") {
		f.t.Fatal(reply)
	}
	c.Quit()
	return f.awaitMessage("From " + client + ".")
}

func (f *frontedSuite) awaitMessage(text string) (found string) {
	smtptest.Await(f.t, smtptest.Patience, "the message", func() bool {
		return slices.ContainsFunc(f.suite.Delivered(), func(m []byte) bool { found = string(m); return strings.Contains(found, text) })
	})
	return found
}

func (f *frontedSuite) awaitLog(pattern string) {
	f.t.Helper()
	wanted := regexp.MustCompile(pattern)
	smtptest.Await(f.t, smtptest.Patience, pattern+" in the log of Postfix", func() bool { return wanted.MatchString(f.suite.Log()) })
}

func TestRecipesForMailcowAndDockerMailserver(t *testing.T) {
	t.Parallel()
	for name, suite := range map[string]smtptest.Suite{"mailcow": smtptest.Mailcow, "docker-mailserver": smtptest.DockerMailserver} {
		t.Run(name, func(t *testing.T) {
			f := startFrontedSuite(t, suite, recipe, "proxy_v2")
			for i := range 7 { // as the sign-in page asks for anybody
				if r := f.server.Ask(t.Context(), f.site.Policy().Route("y.test"), policy.Mailbox{Local: fmt.Sprint("guess", i), Domain: "y.test"}, nil); r.Code != 550 {
					t.Fatal(r)
				}
			}
			f.harvest(50)
			// Postfix stops answering this transaction after a few recipients.
			stuck := f.dial(harvester)
			defer stuck.Close()
			stuck.Envelope("a@x.test", "ann@y.test") // which keeps it on one session
			for i := range 50 {
				stuck.Send(fmt.Sprintf("RCPT TO:<many%d@y.test>", i))
			}
			f.awaitLog("<many2@y.test>")

			f.deliver(partner, "pat@x.test")
			f.awaitLog(`: client=unknown\[` + partner + `\]`)
			switch log := f.suite.Log(); {
			case strings.Contains(log, "PASS NEW"):
				t.Error("postscreen has made a client wait")
			case strings.Contains(log, "<many49@y.test>"):
				t.Error("Postfix has not slowed the harvester")
			case strings.Count(log, ": connect from unknown["+harvester+"]") != 51:
				t.Error("clients have shared a session, and so its count of errors")
			}

			forged := f.deliver(forger, "boss@y.test")
			if !strings.Contains(forged, "(unknown ["+forger+"])") || !strings.Contains(forged, "R_SPF_FAIL") || strings.Contains(forged, "DKIM-Signature") {
				t.Errorf("the forgery:\n%s", forged)
			}

			digest := []byte("From: sluice@y.test\r\nSubject: Quarantine\r\n\r\nA digest.\r\n")
			if r := f.server.Deliver(t.Context(), policy.Mailbox{}, policy.Mailbox{Local: "ann", Domain: "y.test"}, digest); r.Class() != 2 {
				t.Fatal(r)
			}
			if own := f.awaitMessage("A digest."); !strings.Contains(own, "(unknown [127.0.0.1])") {
				t.Errorf("our own mail:\n%s", own)
			}

			if name == "docker-mailserver" {
				if bans := f.suite.AwaitBans(); !slices.Equal(bans, []string{harvester}) {
					t.Errorf("banned: %v", bans)
				}
			}
			if strings.Contains(f.suite.Log(), "RCPT from unknown["+smtptest.Gateway) {
				t.Error("a refusal counts against Sluice")
			}
		})
	}
}

func TestMailcowSignsAForgeryWithoutIdentity(t *testing.T) {
	f := startFrontedSuite(t, smtptest.Mailcow, nil, "none")
	if forged := f.deliver(forger, "boss@y.test"); !strings.Contains(forged, "d=y.test") || strings.Contains(forged, "R_SPF_FAIL") {
		t.Errorf("the forgery:\n%s", forged)
	}
}

func TestDockerMailserverBansSluiceWithoutIdentity(t *testing.T) {
	f := startFrontedSuite(t, smtptest.DockerMailserver, map[string]string{"postscreen_greet_wait": "1s"}, "none")
	f.harvest(6)
	if bans := f.suite.AwaitBans(); !slices.Equal(bans, []string{smtptest.Gateway}) {
		t.Errorf("banned: %v", bans)
	}
	f.awaitLog("PASS NEW") // the line by which the recipes' test would see a wait
}
