//go:build integration

package e2e

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"sluice/cmd/proxy/cli"
	"sluice/cmd/proxy/setup"
	"sluice/config"
	"sluice/mail/dns"
	"sluice/test/smtptest"
)

// A setUpSite runs the file that setup writes for example.test, with protection switched on.
type setUpSite struct {
	t            *testing.T
	file         string
	settings     map[string]any
	names        *smtptest.DNS
	first, other *smtptest.Server // setup knows only the first
	stopFirst    func()
	pod          *host
	sent         int
}

// An RSA key takes longer to make than the rest of a setup.
var siteTLSKey, siteDKIMKey = sync.OnceValues(setup.ThisHost().MakeTLSKey), sync.OnceValues(setup.ThisHost().MakeDKIMKey)

func newSetUpSite(t *testing.T) *setUpSite {
	records := []string{
		"example.test. 60 IN MX 10 mx.example.test.", "mx.example.test. 60 IN A 192.0.2.1",
		`example.test. 60 IN TXT "v=spf1 ip4:192.0.2.80 ~all"`, `_dmarc.example.test. 60 IN TXT "v=DMARC1; p=none"`,
		"2.0.0.127.zen.spamhaus.org. 60 IN A 127.0.0.2",
		"77.2.0.192.zen.spamhaus.org. 60 IN A 127.0.0.2", "78.2.0.192.zen.spamhaus.org. 60 IN A 127.0.0.2",
	}
	for _, domain := range []string{"partner.test", "other.test", "shop.xyz"} {
		records = append(records, domain+". 60 IN MX 10 out.partner.test.", domain+`. 60 IN TXT "v=spf1 ip4:192.0.2.0/25 -all"`)
	}
	for _, n := range []string{"10", "77", "78", "80", "200"} {
		records = append(records, n+".2.0.192.in-addr.arpa. 60 IN PTR out.partner.test.", "out.partner.test. 60 IN A 192.0.2."+n)
	}
	s := &setUpSite{t: t, names: smtptest.StartDNS(t, records...)}
	s.first, s.stopFirst = startUntrustedServer(t)
	s.other, _ = startUntrustedServer(t)
	s.runSetup()
	s.settings = s.parse(page(t, s.file)).(map[string]any)
	s.merge(fmt.Sprintf("{shadow: false, greylist: {mode: %s, delay: 1s}}", s.settings["greylist"]))
	// The subject stands in for what makes spam score high, so that no recipe depends on the filters' tuning.
	s.merge(`user_rules: [{name: high, when: 'header("subject") contains "jackpot"', score: 20}]`)
	s.merge(`user_rules: [{name: low, when: 'header("subject") contains "bargain"', score: 8}]`)
	return s
}

// startUntrustedServer starts a mail server whose certificate no public CA has signed, like that of Debian's Postfix.
func startUntrustedServer(t *testing.T) (_ *smtptest.Server, stop func()) {
	s := &smtptest.Server{
		Extensions: []string{"XCLIENT ADDR NAME"},
		TLS:        &tls.Config{Certificates: []tls.Certificate{smtptest.TheCA().Certificate("localhost")}},
	}
	if err := s.Start(); err != nil {
		t.Fatal(err)
	}
	stop = sync.OnceFunc(s.Close)
	t.Cleanup(stop)
	return s, stop
}

func (s *setUpSite) runSetup() {
	h := &setup.Host{
		Root: s.t.TempDir(), IsRoot: true, Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")},
		DNS: dns.Settings{Servers: []string{s.names.Addr}}, Run: answerAsCleanHost,
		TryPort: func(string) error { return nil }, MakeTLSKey: siteTLSKey, MakeDKIMKey: siteDKIMKey,
	}
	for _, folder := range []string{"etc/sluice", "usr/lib/systemd/system", "run/systemd/system", "var/lib/sluice"} {
		if err := os.MkdirAll(filepath.Join(h.Root, folder), 0o755); err != nil {
			s.t.Fatal(err)
		}
	}
	writeFile(s.t, filepath.Join(h.Root, "usr/lib/systemd/system/sluice.service"), "")
	answers := setup.Answers{Domains: []string{"example.test"}, Server: s.first.Addr(), Store: "mail", DNSLists: "yes"}
	plan, err := setup.NewPlan(s.t.Context(), h, answers, true, strings.NewReader(""), io.Discard)
	if err == nil {
		err = plan.Apply(s.t.Context(), io.Discard)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.file = filepath.Join(h.Root, setup.ConfigFile)
}

// answerAsCleanHost stands in for the programs that setup runs.
func answerAsCleanHost(_ context.Context, _ *syscall.Credential, program string, args ...string) (string, error) {
	switch {
	case program == "postconf" || slices.Contains(args, "is-active"):
		return "", errors.New("not found")
	case program == "getent":
		return fmt.Sprintf("sluice-keys:x:%d:\n", os.Getgid()), nil
	case slices.Contains(args, "check-config"):
		return `{"route":"example.test","works":true}` + "\n", nil
	}
	return "", nil
}

func (s *setUpSite) parse(text string) (value any) {
	s.t.Helper()
	if err := yaml.Unmarshal([]byte(text), &value); err != nil {
		s.t.Fatalf("%s: %v", text, err)
	}
	return value
}

// merge adds settings at the top level of the file.
func (s *setUpSite) merge(text string) { mergeSettings(s.settings, s.parse(text)) }

// mergeSettings joins maps and lists, as install.md tells people to.
func mergeSettings(old, added any) any {
	switch old := old.(type) {
	case map[string]any:
		for key, value := range added.(map[string]any) {
			old[key] = mergeSettings(old[key], value)
		}
		return old
	case []any:
		return append(old, added.([]any)...)
	}
	return added
}

// mergeIntoRoute adds settings to setup's route.
func (s *setUpSite) mergeIntoRoute(text string) {
	mergeSettings(s.settings["routes"].([]any)[0], s.parse(text))
}

func (s *setUpSite) save() {
	text, err := yaml.Marshal(s.settings)
	if err != nil {
		s.t.Fatal(err)
	}
	writeFile(s.t, s.file, string(text))
}

// start runs the file on loopback. Senders have their addresses in a PROXY header.
func (s *setUpSite) start() {
	for _, listener := range s.settings["listeners"].([]any) {
		listener.(map[string]any)["address"] = smtptest.FreeAddr(s.t)
	}
	mergeSettings(s.settings["listeners"].([]any)[0], s.parse("proxy_protocol: {trusted: [127.0.0.1/32]}"))
	s.settings["admin"] = s.parse(fmt.Sprintf(`{address: %q, users: ["%d"]}`, smtptest.FreeAddr(s.t), os.Getuid()))
	s.merge(`console: {address: "127.0.0.1:0"}`)
	s.save()
	s.pod = startHost(s.t, config.Source{File: s.file}, "--set", "dns.servers="+s.names.Addr)
}

// reload puts the settings into force, and returns what the command has printed.
func (s *setUpSite) reload() string {
	s.save()
	code, out, errs := command(s.t, "", "reload", "--config", s.file)
	if code != cli.ExitDone {
		s.t.Fatalf("reload: exit %d\n%s%s", code, out, errs)
	}
	return out + errs
}

// A trialMail differs from an ordinary message of bob@partner.test to ann@example.test by the fields that are set.
type trialMail struct {
	client, from, author, to, subject string
	content                           string // further header fields, an empty line and the body
	size                              int    // as announced at MAIL
	isPlain, isUndated, triesOnce     bool
}

// send returns what becomes of a message: where it has arrived, or else the reply, or the log's verdict.
func (s *setUpSite) send(m trialMail) string {
	s.sent++
	m.from, m.to = cmp.Or(m.from, "bob@partner.test"), cmp.Or(m.to, "ann@example.test")
	id := fmt.Sprintf("Message-ID: <%d@partner.test>\r\n", s.sent)
	text := fmt.Sprintf("%sFrom: %s\r\nTo: %s\r\nSubject: %s\r\n", id, cmp.Or(m.author, m.from), m.to, cmp.Or(m.subject, "Agenda"))
	if !m.isUndated {
		text += "Date: " + time.Now().Format(time.RFC1123Z) + "\r\n"
	}
	text += cmp.Or(m.content, "\r\nThe meeting is on Monday.\r\n")
	var reply, logged string
	smtptest.Await(s.t, patience, "the end of greylisting", func() bool {
		if reply != "" {
			time.Sleep(time.Second) // the delay; faster attempts would meet the rate limits
		}
		logged = s.pod.Log.String()
		reply = s.attempt(m, text)
		return m.triesOnce || !strings.Contains(reply, "[greylist.")
	})
	if reply[0] != '2' {
		return reply
	}
	for name, server := range map[string]*smtptest.Server{"first": s.first, "other": s.other} {
		for _, got := range server.Messages() {
			if header, _, _ := strings.Cut(string(got.Content), "\r\n\r\n"); strings.Contains(header, id) {
				return describeArrival(name, got.To[0], header)
			}
		}
	}
	var verdict []string
	smtptest.Await(s.t, patience, "a verdict in the log", func() bool {
		verdict = takenVerdict.FindStringSubmatch(s.pod.Log.String()[len(logged):])
		return verdict != nil
	})
	return verdict[1]
}

var takenVerdict = regexp.MustCompile(`"verdict":"(quarantined|discarded)"`)

func describeArrival(server, to, header string) string {
	folder := "inbox"
	if strings.Contains(header, "X-Spam-Flag: YES") {
		folder = "junk"
	}
	return fmt.Sprintf("%s of %s at the %s server; %s", folder, to, server, strings.Join(strings.Fields(findingsField.FindString(header)), " "))
}

// attempt returns the last reply of one session.
func (s *setUpSite) attempt(m trialMail, text string) string {
	c := smtptest.Dial(s.t, s.pod.Mail)
	defer c.Close()
	c.Do("PROXY TCP4 " + cmp.Or(m.client, "192.0.2.10") + " 192.0.2.1 40000 25")
	c.Do("EHLO out.partner.test")
	if !m.isPlain {
		c.Do("STARTTLS")
		c.Secure(&tls.Config{InsecureSkipVerify: true}) // setup has signed the certificate itself
		c.Do("EHLO out.partner.test")
	}
	for _, line := range []string{fmt.Sprintf("MAIL FROM:<%s> SIZE=%d", m.from, cmp.Or(m.size, len(text))), "RCPT TO:<" + m.to + ">"} {
		if reply := c.Do(line); reply[0] != '2' {
			return reply
		}
	}
	return c.Data(text)
}
