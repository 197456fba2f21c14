//go:build integration

package daemon

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/emersion/go-msgauth/dkim"

	"sluice/test/smtptest"
)

// A junkSender is a domain with its records. With isHosted, the envelope has another domain, so only DKIM is aligned.
type junkSender struct {
	spf, dmarc         string
	isSigned, isHosted bool
}

var signedSenders = []junkSender{
	{"a -all", "none", true, false}, {"a -all", "reject", true, false}, {"a -all", "", true, false},
	{"a -all", "none", true, true}, {"a -all", "quarantine", true, true}, {"a -all", "reject", true, true},
}

// readJunkRecipe returns the subject tag that the manual leaves, and what it adds to rspamd's files.
func readJunkRecipe(t *testing.T, isMailcow bool) (mark string, files map[string]string) {
	_, text, _ := strings.Cut(page(t, "../docs/containers.md"), "#### Tagged mail goes to Junk")
	mark, files = "[SPAM]", map[string]string{}
	if m := regexp.MustCompile(`echo SLUICE__SUBJECT_MARK=(\S*) >> \.env`).FindStringSubmatch(text); m != nil {
		mark = m[1]
	}
	for _, m := range regexp.MustCompile("(?s)(\\w+\\.d/\\w+\\.conf)`(.*?)```ucl\n(.*?)```").FindAllStringSubmatch(text, -1) {
		if isMailcow || strings.Contains(m[2], "docker-mailserver") {
			files[m[1]] = m[3]
		}
	}
	return mark, files
}

// A junkSite is Sluice, which tags mail about a lottery, before Postfix, a filter and Dovecot.
type junkSite struct {
	frontedSuite
	store   *smtptest.Dovecot
	records []string
	sent    int
}

// startJunkSite gets the filter as a setting of Postfix.
func startJunkSite(t *testing.T, mark, script string, filter func(dns string, store *smtptest.Dovecot) (key, value string)) *junkSite {
	t.Parallel()
	s := &junkSite{store: smtptest.StartDovecotWithSieve(t, script)}
	s.smartHost = startHostWith(t, func(dns, _ string) string {
		key, value := filter(dns, s.store)
		server := smtptest.StartPostfix(t, smtptest.PostfixOptions{Settings: map[string]string{
			key: value, "smtpd_upstream_proxy_protocol": "haproxy", "smtpd_peername_lookup": "no", "virtual_transport": "lmtp:inet:" + s.store.Addr,
		}})
		return fmt.Sprintf(`
hostname: mx.y.test
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0", proxy_protocol: {trusted: [127.0.0.1/32]}}]
dns: {servers: [%q]}
shutdown: {grace: 10ms}
routes: [{domains: [y.test], servers: [{address: %q}], tls: none, identity: proxy_v2}]
subject_mark: %q
thresholds: {tag: 50, reject: 100}
banned: {words: [lottery]}
rules: {auth.forged: {off: true}}
`, dns, server.Addr, mark)
	})
	return s
}

// want sends a message, checks its folder or the code of its rejection, and returns it as it is stored.
func (s *junkSite) want(want string, from junkSender, topic string) (stored string) {
	s.t.Helper()
	s.sent++
	user, domain := fmt.Sprint("user", s.sent), fmt.Sprintf("firm%d.test", s.sent)
	envelope := domain
	if from.isHosted {
		envelope = "host-" + domain
	}
	public, key, _ := ed25519.GenerateKey(nil)
	s.records = append(s.records, envelope+`. 60 IN TXT "v=spf1 `+from.spf+`"`, envelope+". 60 IN A "+forger,
		"s._domainkey."+domain+`. 60 IN TXT "v=DKIM1; k=ed25519; p=`+base64.StdEncoding.EncodeToString(public)+`"`)
	if from.dmarc != "" {
		s.records = append(s.records, "_dmarc."+domain+`. 60 IN TXT "v=DMARC1; p=`+from.dmarc+`"`)
	}
	s.dns.Set(s.t, s.records...)
	message := fmt.Sprintf("From: a@%s\r\nTo: %s@y.test\r\nDate: Mon, 3 Aug 2026 09:00:00 +0000\r\nSubject: News\r\n\r\nAbout the %s.\r\n", domain, user, topic)
	if from.isSigned {
		var signed strings.Builder
		if err := dkim.Sign(&signed, strings.NewReader(message), &dkim.SignOptions{Domain: domain, Selector: "s", Signer: key}); err != nil {
			s.t.Fatal(err)
		}
		message = signed.String()
	}
	c := s.dial(forger)
	c.Envelope("a@"+envelope, user+"@y.test")
	got := c.Data(message)
	c.Quit()
	smtptest.Await(s.t, smtptest.Patience, "the message", func() bool {
		for name, folder := range map[string]string{"inbox": user, "Junk": user + "/.Junk"} {
			for _, m := range s.store.Mailbox(folder).Delivered() {
				got, stored = name, string(m)
			}
		}
		return !strings.HasPrefix(got, "250")
	})
	if !strings.HasPrefix(got, want) {
		s.t.Errorf("%s from %+v: %s, want %s\n%s", topic, from, got, want, stored)
	}
	return stored
}

func TestTaggedMailLandsInJunkBehindRspamd(t *testing.T) {
	t.Parallel()
	for name, suite := range map[string]smtptest.Suite{"mailcow": smtptest.Mailcow, "docker-mailserver": smtptest.DockerMailserver} {
		t.Run(name, func(t *testing.T) {
			mark, files := readJunkRecipe(t, name == "mailcow")
			s := startJunkSite(t, mark, suite.JunkScript(), func(dns string, _ *smtptest.Dovecot) (string, string) {
				return "smtpd_milters", "inet:" + suite.StartScoring(t, dns, files)
			})
			for _, from := range signedSenders {
				s.want("Junk", from, "lottery")
				s.want("inbox", from, "meeting")
			}
			// A tag neither adds to the server's own doubts, nor lifts its rejection, nor replaces its rules.
			s.want("Junk", junkSender{spf: "-all", dmarc: "none"}, "lottery")
			s.want("554", junkSender{spf: "-all", dmarc: "reject"}, "lottery")
			s.want("Junk", junkSender{spf: "?all", dmarc: "reject"}, "meeting")
		})
	}
}

func TestTaggedMailLandsInJunkBehindAmavis(t *testing.T) {
	t.Parallel()
	ours := regexp.MustCompile(`\{\{.*\}\}`).ReplaceAllString(page(t, "../cmd/proxy/setup/dovecot/junk.sieve"), `"Junk"`)
	for name, script := range map[string]string{"docker-mailserver": smtptest.DockerMailserver.JunkScript(), "ours": ours} {
		t.Run(name, func(t *testing.T) {
			mark, _ := readJunkRecipe(t, false)
			s := startJunkSite(t, mark, script, func(_ string, store *smtptest.Dovecot) (string, string) {
				return "content_filter", "smtp:" + smtptest.StartAmavis(t, store)
			})
			if stored := s.want("Junk", signedSenders[0], "lottery"); strings.Contains(stored, "X-Spam-Flag: YES") {
				t.Errorf("Amavis has not removed the flag, as the manual says:\n%s", stored)
			}
			s.want("inbox", signedSenders[0], "meeting")
		})
	}
}
