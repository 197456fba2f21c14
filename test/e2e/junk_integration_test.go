//go:build integration

package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"sluice/config"
	"sluice/test/smtptest"
)

const (
	// waveText has places for a name and a number.
	waveText = "Dear %s,\r\n\r\nthe management has revised the working hours and the leave allowance of all departments for the coming year.\r\n" +
		"Your personal schedule is waiting in the staff portal, where you have to confirm it with your usual password before Friday.\r\n" +
		"Schedules that nobody has confirmed by then will be cancelled, and the payment of your salary may be delayed by several weeks.\r\n" +
		"Please do not pass this notice on to your colleagues, since each of them receives a link of their own.\r\n\r\n" +
		"https://portal.lure.test/confirm/%d\r\n\r\nKind regards\r\nHuman Resources\r\n"
	honestText = "Dear %s,\r\n\r\nthank you for your order of garden furniture. The table and the four chairs have left our warehouse this morning,\r\n" +
		"and the driver will call you an hour before he arrives. If nobody is at home, he can leave the boxes with a neighbour.\r\n" +
		"The cushions follow next week in a separate parcel, at no further cost. Your order has the number %d.\r\n\r\nKind regards\r\nThe garden shop\r\n"

	waveConfig = `hostname: mx.y.test
listeners: [{address: "127.0.0.1:0", tls: {cert: %q, key: %q}}]
admin: {address: "127.0.0.1:0"}
shutdown: {grace: 10ms}
routes: [{domains: [y.test], servers: [{address: %q}], tls: none}]
thresholds: {tag: 50, reject: 100}
stores: [{name: disk, url: "file://%s"}]
reports: {keep: 7d}
tracking: {subjects: true}
console: {address: %q, url: "http://%[5]s", secret: %q}
auth: {exempt: []}
`
)

// A waveSite is Sluice before a real Postfix and Dovecot. Postfix has an alias for the 25th person, and a list of the next five.
type waveSite struct {
	*host
	people  []string
	postfix *smtptest.Postfix
	dovecot *smtptest.Dovecot
	console string
	sent    int
}

func startWaveSite(t *testing.T) *waveSite {
	s := &waveSite{people: strings.Fields(`ann bea carl dora emil finn gus hana ivo jo kai lena max nora otto pia quin rosa sam tom uma vic wim xena
		yara zoe abel beth cleo dan spared`), console: smtptest.FreeAddr(t)}
	var logins []string
	for _, name := range s.people {
		logins = append(logins, name+"@y.test")
	}
	s.dovecot = smtptest.StartDovecotWithUsers(t, logins, "")
	s.postfix = smtptest.StartPostfix(t, smtptest.PostfixOptions{Settings: map[string]string{
		"virtual_transport":  "lmtp:inet:" + s.dovecot.Addr,
		"virtual_alias_maps": fmt.Sprintf("inline:{ info@y.test=%s, { staff@y.test = %s } }", logins[24], strings.Join(logins[25:30], " ")),
	}})
	dir := t.TempDir()
	cert, key := makeCertificate(t, dir, "host", "mx.y.test", time.Now().AddDate(0, 2, 0))
	var spf []string // Block skips senders that are not authenticated
	for n := range 6 {
		spf = append(spf, fmt.Sprintf(`lure%d.test. IN TXT "v=spf1 ip4:127.0.0.1 -all"`, n))
	}
	file := filepath.Join(dir, "sluice.yaml")
	writeFile(t, file, fmt.Sprintf(waveConfig, cert, key, s.postfix.Addr, t.TempDir(), s.console, strings.Repeat("3f1c9a7e", 8)))
	s.host = startHost(t, config.Source{File: file}, "--set", "dns.servers="+smtptest.StartDNS(t, spf...).Addr)
	return s
}

func (s *waveSite) connect(withTLS bool) *smtptest.Client {
	c := smtptest.Dial(s.T, s.Mail)
	if c.Hello(); withTLS {
		c.StartTLS(&tls.Config{InsecureSkipVerify: true})
		c.Do("EHLO client.test")
	}
	return c
}

// send returns the message's id.
func (s *waveSite) send(c *smtptest.Client, from, name, subject, text string) string {
	s.T.Helper()
	s.sent++
	c.Envelope(from, name+"@y.test")
	reply := c.Data(fmt.Sprintf("From: %s\r\nTo: %s@y.test\r\nSubject: %s\r\nDate: %s\r\nMessage-ID: <%d@client.test>\r\n\r\n", from, name, subject,
		time.Now().Format(time.RFC1123Z), s.sent) + fmt.Sprintf(text, strings.ToUpper(name[:1])+name[1:], 70_000+37*s.sent))
	id := regexp.MustCompile(`^250.*id=(\w+\.\d+)`).FindStringSubmatch(reply)
	if id == nil {
		s.T.Fatalf("to %s: %s", name, reply)
	}
	return id[1]
}

// listFolder returns a sorted line for each message in that folder of any user, with its user and subject.
func (s *waveSite) listFolder(name string) []string {
	lines := strings.Split(s.dovecot.Admin("", "-f", "tab", "fetch", "-A", "hdr.subject", "mailbox", name), "\n")
	return slices.Sorted(slices.Values(slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, "@") })))
}

// paste runs a command line, with doveadm set to this site's Dovecot, and returns what it prints.
func (s *waveSite) paste(line string) string {
	s.T.Helper()
	self, err := os.Executable()
	if err != nil {
		s.T.Fatal(err)
	}
	cmd := exec.CommandContext(s.T.Context(), self, append(strings.Fields(line)[1:], "--admin", s.Admin)...)
	cmd.Env = slices.Concat(s.dovecot.Environ, []string{asProgram + "=1"})
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.T.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// browse returns the context of a Chromium that reaches only 127.0.0.1.
func browse(t testing.TB) context.Context {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(smtptest.NeedPeer(t, "chromium")), chromedp.WindowSize(1280, 900),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
		chromedp.NoSandbox, chromedp.Flag("force-prefers-reduced-motion", true), chromedp.WSURLReadTimeout(smtptest.Patience))
	ctx, cancel := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	ctx, cancel = context.WithTimeout(ctx, smtptest.Patience)
	t.Cleanup(cancel)
	return ctx
}

// clickThrough opens a message in Mail, reports its copies, blocks their senders, and returns the command on that page.
func (s *waveSite) clickThrough(id string) (command string) {
	t := s.T
	ctx := browse(t)
	// click presses what a selector finds, and waits until the page has what a second one finds.
	click := func(name, selector, then string) {
		t.Helper()
		if err := chromedp.Do(ctx, chromedp.Click(selector), chromedp.WaitVisible(then)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if shots := os.Getenv("SLUICE_SHOTS"); shots != "" {
			png, _ := chromedp.Run(ctx, chromedp.FullScreenshot(100))
			writeFile(t, filepath.Join(shots, "wave-"+name+".png"), string(png))
		}
	}
	if err := chromedp.Do(ctx, chromedp.Navigate(regexp.MustCompile(`http://\S+`).FindString(s.paste("sluice console")))); err != nil {
		t.Fatal(err)
	}
	const whoElse = `//a[contains(., "Who else got this?")]`
	click("mail", `nav a[href="/mail"]`, ".rows")
	click("message", `tr[data-id="`+id+`"] td a`, whoElse)
	click("copies", whoElse, "#junk-command")
	click("reported", `//ol//button[. = "Report as spam"]`, ".judged")
	click("blocked", `//ol//button[. = "Block 6 senders"]`, `//ol//button[. = "✓ Blocked"]`)
	command, err := chromedp.Run(ctx, chromedp.Evaluate[string](`document.getElementById("junk-command").innerText`))
	if err != nil {
		t.Fatal(err)
	}
	return command
}

func TestWaveIsClearedInChromium(t *testing.T) {
	t.Parallel()
	smtptest.Unraced(t, "the console's tests ask for the same pages")
	s := startWaveSite(t)
	sender := func(n int) string { return fmt.Sprintf("hr@lure%d.test", n%6) }
	subject := func(n int) string { return []string{"Wave: working hours", "Wave: your leave", "Wave: confirm"}[n%3] }

	// Of twelve messages in one connection, only the first and the eleventh are copies.
	c, first := s.connect(false), ""
	for n := range 12 {
		switch n {
		case 0:
			first = s.send(c, sender(0), "ann", subject(0), waveText)
		case 10:
			s.send(c, sender(1), "bea", subject(1), waveText)
		default:
			s.send(c, "shop@garden.test", s.people[n], "Your order", honestText)
		}
	}
	c.Quit()
	for n, name := range append(slices.Clone(s.people[2:24]), "info", "staff") {
		c := s.connect(n%2 == 0)
		if s.send(c, sender(n), name, subject(n), waveText); n%4 == 0 {
			s.send(c, "shop@garden.test", "spared", "Your order", honestText)
		}
		c.Quit()
	}
	const copies, others = 30, 16
	var before []string
	smtptest.Await(t, smtptest.Patience, "the deliveries", func() bool {
		before = s.listFolder("INBOX")
		return len(before) == copies+others
	})

	command := s.clickThrough(first)
	if list := s.paste("sluice trace --copies " + first); strings.Count(list, "[x]") != 26 || strings.Contains(list, "garden") {
		t.Errorf("the list of copies:\n%s", list)
	}
	said := s.paste(command + " --yes")
	t.Log(said)
	isCopy := func(line string) bool { return strings.Contains(line, "Wave") }
	inbox, junk := s.listFolder("INBOX"), s.listFolder("Junk")
	if len(junk) != copies || len(inbox) != others || slices.ContainsFunc(inbox, isCopy) || !strings.Contains(said, "Moved 30 messages") || !strings.Contains(said, "Not found: 0") {
		t.Errorf("inboxes: %q\nJunk: %q", inbox, junk)
	}
	if reply := s.sendBlocked(sender(5)); !strings.HasPrefix(reply, "5") {
		t.Errorf("a blocked sender gets %s", reply)
	}

	s.Stop()
	said = s.paste(command + " --undo --yes")
	if inbox, junk := s.listFolder("INBOX"), s.listFolder("Junk"); !slices.Equal(inbox, before) || len(junk) > 0 {
		t.Errorf("%s\ninboxes: %q\nJunk: %q", said, inbox, junk)
	}
}

// sendBlocked returns the first refusal of other mail from a sender, or else the last reply.
func (s *waveSite) sendBlocked(from string) string {
	c := s.connect(false)
	defer c.Close()
	for _, line := range []string{"MAIL FROM:<" + from + ">", "RCPT TO:<spared@y.test>"} {
		if reply := c.Do(line); !strings.HasPrefix(reply, "250") {
			return reply
		}
	}
	return c.Data("From: " + from + "\r\nSubject: Again\r\n\r\nHello.\r\n")
}
