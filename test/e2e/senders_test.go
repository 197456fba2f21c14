package e2e

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"sluice/console"
	"sluice/filter/literal"
	"sluice/test/smtptest"
)

// authenticate turns authentication on in all pods, with these DNS records and further settings, until
// restore is called.
func (g *together) authenticate(settings string, records ...string) (restore func()) {
	names := smtptest.StartDNS(g.t, records...)
	reload := func(pod int, text string) {
		writeFile(g.t, g.files[pod], text)
		g.pods[pod].signal(syscall.SIGHUP)
		g.pods[pod].await("reloaded")
	}
	var before []string
	for pod, file := range g.files {
		text, err := os.ReadFile(file)
		if err != nil {
			g.t.Fatal(err)
		}
		before = append(before, string(text))
		reload(pod, strings.Replace(before[pod], "auth: {enabled: false",
			fmt.Sprintf("%sdns: {servers: [%q], timeout: 1m}\nlearned: {known_after: 0s}\nauth: {enabled: true", settings, names.Addr), 1))
	}
	return func() {
		for pod, text := range before {
			reload(pod, text)
		}
	}
}

// sendsFromHere returns the records of a domain whose mail comes from this host.
func sendsFromHere(domain string) []string {
	return []string{domain + `. TXT "v=spf1 ip4:127.0.0.1 -all"`, domain + ". A 127.0.0.1"}
}

// lastFor returns the last message that the server has for a recipient.
func (g *together) lastFor(to string) string {
	all := g.delivered(to)
	return string(all[len(all)-1].Content)
}

// knowSender: one pod gets a sender's first message, all know him, and one takes that back for all.
func (g *together) knowSender() {
	const from, to = "a@known.test", "known@y.test"
	defer g.authenticate("", sendsFromHere("known.test")...)()
	known := func(pod int) bool {
		_, out := g.command(pod, "", "explain", "known.test")
		return strings.Contains(out, "known sender:")
	}
	n := 0
	earns := func(pod int) bool {
		n++
		g.wantReply("250 ", pod, from, to, fmt.Sprint("letter ", n))
		return strings.Contains(g.lastFor(to), "reputation.good")
	}
	if known(1) || earns(0) {
		g.t.Fatal("a stranger is known")
	}
	g.await("a sender whom another pod knows", func() bool { return known(1) })
	g.await("his good reputation", func() bool { return earns(2) })
	if reply := sendBy(g.t, g.members[1].smtp, from, to, mailOf(from, "test", literal.GTUBE()+"\r\n")); reply[0] != '5' {
		g.t.Fatal(reply)
	}
	g.await("a sender who is known no more", func() bool { return !known(0) })
	if earns(0) {
		g.t.Error("he still has a good reputation")
	}
}

// stopForgery: an allow entry made at one pod covers a proven From at the others, but no forgery. And all
// guard a protected name.
func (g *together) stopForgery() {
	const to = "forgery@y.test"
	defer g.authenticate("protected_names: [{name: Greta Holm, addresses: [greta@bank.test]}]\n", slices.Concat(sendsFromHere("post.bank.test"),
		sendsFromHere("forger.test"), []string{`_dmarc.bank.test. TXT "v=DMARC1; p=reject"`, "bank.test. A 127.0.0.1"})...)()
	n := 0
	send := func(pod int, path, author, subject string) string {
		n++
		return sendBy(g.t, g.members[pod].smtp, path, to, fmt.Sprintf(
			"Message-ID: <%d@forgery.test>\r\nDate: Wed, 23 Dec 2026 12:00:00 +0000\r\nFrom: %s\r\nTo: %s\r\nSubject: %s\r\n\r\nHello.\r\n", n, author, to, subject))
	}
	const own = "Greta Holm <greta@bank.test>"
	if reply := send(1, "b@post.bank.test", own, "an offer"); reply[0] != '4' {
		g.t.Fatalf("without an entry: %s", reply)
	}
	g.api(0, "POST /lists/"+to, `{"add": {"allow": ["greta@bank.test"]}}`, nil)
	for pod := 1; pod < len(g.pods); pod++ {
		g.await("delivery by the entry", func() bool { return send(pod, "b@post.bank.test", own, "an offer")[0] == '2' })
		if got := g.lastFor(to); strings.Contains(got, "protected.name") {
			g.t.Errorf("pod %d, the owner of the name:\n%s", pod, got)
		}
		if reply := send(pod, "a@forger.test", own, "an offer"); reply[0] == '2' {
			g.t.Errorf("pod %d, a forgery: %s\n%s", pod, reply, g.lastFor(to))
		}
		if reply := send(pod, "a@forger.test", "Greta Holm <a@forger.test>", "a word"); reply[0] != '2' || !strings.Contains(g.lastFor(to), "protected.name") {
			g.t.Errorf("pod %d, the name with another address: %s\n%s", pod, reply, g.lastFor(to))
		}
	}
}

// reportStory: one pod has seen a message, a second takes its report, and a third refuses copies until the undo.
func (g *together) reportStory() {
	const from, to = "a@story.test", "story@y.test"
	text := strings.NewReplacer("e", "u", "o", "i", "t", "k").Replace(lure) // other words
	n := 0
	refused := func(pod int) bool {
		n++
		return sendBy(g.t, g.members[pod].smtp, from, to, mailOf(from, fmt.Sprint("story", n), text))[0] == '5'
	}
	if refused(0) {
		g.t.Fatal("refused before the report")
	}
	report := "POST /mail/" + regexp.MustCompile(`X-Sluice-Id: (\S+)`).FindStringSubmatch(g.lastFor(to))[1] + "/report"
	g.await("its story", func() bool { n, _ := g.search(1, from); return n == 1 })
	var done console.Reported
	if g.api(1, report, `{"as": "spam"}`, &done); done.State != "refuse" {
		g.t.Fatalf("%+v", done)
	}
	g.await("refusal", func() bool { return refused(2) })
	g.api(2, report, `{"as": "spam", "undo": true}`, nil)
	g.await("delivery", func() bool { return !refused(0) })
}
