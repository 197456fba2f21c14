package e2e

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"

	"sluice/test/smtptest"
)

// attachPDF returns a message with a text and a file of random octets, which follow from its size.
func attachPDF(from, id, text string, size int) string {
	file := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(file)
	var b strings.Builder
	for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString(append([]byte("%PDF-1.4\n"), file...))), 76) {
		b.WriteString(string(line) + "\r\n")
	}
	return "MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=b\r\n" + mailOf(from, id, "--b\r\n\r\n"+text+"\r\n--b\r\n"+
		"Content-Type: application/pdf; name=terms.pdf\r\nContent-Transfer-Encoding: base64\r\n\r\n"+b.String()+"--b--\r\n")
}

// tagKnownSendersCopy: three users report a text at one pod. The others tag a known sender's copies, of any size.
func (g *together) tagKnownSendersCopy() {
	const from, to = "bo@partner.test", "colleague@y.test"
	defer g.authenticate("", sendsFromHere("partner.test")...)()
	g.wantReply("250 ", 0, from, to, "a first letter")
	for pod := range g.pods {
		g.await("a known sender", func() bool {
			_, out := g.command(pod, "", "explain", "partner.test")
			return strings.Contains(out, "known sender:")
		})
	}
	text := strings.NewReplacer("e", "i", "o", "u", "t", "k").Replace(lure) // other words
	for _, user := range []string{"ann", "bea", "cy"} {
		reportBy(g.t, g.members[0].admin, attachPDF("a@seller.test", user, text, 9000), "--as", "spam", "--by", user+"@y.test")
	}
	n := 0
	isTagged := func(text string, size int) bool {
		n++
		message, replies := attachPDF(from, fmt.Sprint("copy", n), text, size), ""
		g.await("a delivery", func() bool { // a large message comes again for its tag, to the other pod
			n++
			reply := sendBy(g.t, g.members[1+n%2].smtp, from, to, message)
			if replies += reply; reply[0] == '5' {
				g.t.Fatalf("a copy with a file of %d octets: %s", size, reply)
			}
			return reply[0] == '2'
		})
		return strings.Contains(g.lastFor(to), "X-Spam-Flag: YES") && strings.Contains(replies+g.lastFor(to), "fuzzy.reported")
	}
	g.await("a tag for the text", func() bool { return isTagged(text, 100) })
	g.await("a tag for 2 MB", func() bool { return isTagged(text, 2<<20) })
	g.await("a tag for the file", func() bool { return isTagged("Our terms are attached.", 9000) })
	if _, out := g.command(1, "", "explain", "partner.test"); !strings.Contains(out, "known sender:") {
		g.t.Errorf("the tags have ended his standing:\n%s", out)
	}
}

// spareHonestAccount: neither a partner's broken server nor reports of spam suspend a sender.
func (g *together) spareHonestAccount() {
	var isBroken atomic.Bool
	far := &smtptest.Server{Hook: func(c smtptest.Command) (a smtptest.Answer) {
		if strings.HasPrefix(c.Line, "RCPT") && isBroken.Load() {
			a.Reply = "550 5.1.1 no such user"
		}
		return a
	}}
	if err := far.Start(); err != nil {
		g.t.Fatal(err)
	}
	defer far.Close()
	names := smtptest.StartDNS(g.t, "test.list.test. A 127.0.0.2", "bait.example.list.test. A 127.0.0.2")
	g = startTogetherWith(g.t, g.redis.Another(g.t), fmt.Sprintf(`relay:
  clients: [{name: office, networks: [127.0.0.1]}]
  routes: [{domains: ["*"], servers: [{address: %q}], tls: none}]
outgoing: {suspend: {unknown: 2, refused: 2}}
dns: {servers: [%q], timeout: 1m}
dns_lists: [{name: bad, zone: list.test, ask: [links], score: 20}]
`, far.Addr(), names.Addr))

	n := 0
	send := func(from, text string, to ...string) (reply string) {
		n++
		c := smtptest.Dial(g.t, g.relays[0])
		defer c.Quit()
		c.Hello()
		c.Do("MAIL FROM:<" + from + ">")
		for _, one := range to {
			reply = c.Do("RCPT TO:<" + one + "@far.test>")
		}
		if reply[0] != '2' {
			return reply
		}
		return c.Data(mailOf(from, fmt.Sprint(n), text))
	}
	want := func(begins, what, reply string) {
		g.t.Helper()
		if !strings.HasPrefix(reply, begins) {
			g.t.Errorf("%s: %s, want %s", what, reply, begins)
		}
	}
	const hello, link = "Hello\r\n", "Please take this down: https://bait.example/in\r\n"
	want("250 ", "a letter to a partner", send("ann@y.test", hello, "kim", "lee"))
	isBroken.Store(true)
	want("550 ", "the same while its server is broken", send("ann@y.test", hello, "kim", "lee"))
	want("550 ", "a thief's letter", send("thief@y.test", hello, "kim", "lee"))
	isBroken.Store(false)

	reportBy(g.t, g.members[0].admin, mailOf("a@x.test", "reported", lure), "--as", "spam")
	for _, text := range []string{link, lure} {
		want("250 ", "a report", send("ann@y.test", text, "Abuse"))
		want("550 ", "the same to a further recipient", send("ann@y.test", text, "abuse", "help"))
	}
	g.await("the thief's suspension", func() bool { return strings.Contains(send("thief@y.test", hello, "kim"), "[outgoing.suspended]") })
	want("250 ", "her next letter", send("ann@y.test", hello, "kim"))
}
