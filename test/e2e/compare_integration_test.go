//go:build integration

package e2e

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cmd/proxy/setup"
	"sluice/test/smtptest"
)

// The same mail goes to a stock Postfix alone, and through Sluice after "sluice setup". Nobody may notice a
// difference, except for those that have a reason here. docs/reference/protocol.md and docs/limits.md list them.
func TestSameAsPostfix(t *testing.T) {
	onStockHost(t, func(h *stockHost) {
		samples := slices.Concat(listRealSamples(), listDifferences(), drawSamples(smtptest.Chance(t)))
		far := h.addDestination("far.test", []mxHost{{}})[0]

		received, sent := h.receiveAll(samples), h.sendAll(samples, "25", far)
		delivered := h.deliverAll("alone")
		h.checkLocalHeader()
		h.setUpSluice()
		compareArrivals(t, "incoming", samples, received, h.receiveAll(samples))
		compareArrivals(t, "outgoing", samples, sent, h.sendAll(samples, "10026", far))
		compareDeliveries(t, delivered, h.deliverAll("through"))
		h.checkLocalHeader()
		h.checkSlowDomains()
		h.checkHiddenFile()
	})
}

// A sample is a message as a program puts it on the wire.
type sample struct {
	name     string
	octets   string // without the end of data
	chunks   []int  // where BDAT commands begin, but for the first; nil: it goes by DATA
	mail     string // what follows "MAIL FROM:"; empty: a usual sender
	to       []string
	incoming bool // it is not sent as outgoing mail, whose header only Postfix would complete

	// If Sluice differs from Postfix on purpose:
	reason string
	want   string // the end of what arrives through Sluice, or the class of its reply
}

// An arrival is what has become of a sample.
type arrival struct{ class, envelope, content string }

var (
	sampleFields = "From: Bo Lund <bo@partner.test>\r\nTo: root@y.test\r\nSubject: Minutes\r\nMessage-ID: <NUMBER@partner.test>\r\n" +
		"Date: " + time.Now().Format(time.RFC1123Z) + "\r\n"
	sampleHeader = sampleFields + "\r\n"
	sampleText   = sampleHeader + "Hello,\r\n\r\nsee https://www.shop=\r\n.test/r/17\r\n.\r\n..and wait.\r\n"
	sampleParts  = sampleFields + "MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=\"c ut\"\r\n\r\n" +
		"--c ut\r\nContent-Type: text/plain\r\n\r\nHere it is.\r\n" +
		"--c ut\r\nContent-Type: application/octet-stream; name=\"minutes.txt\"\r\nContent-Transfer-Encoding: base64\r\n\r\nSGVsbG8=\r\n--c ut--\r\n"
	oneChunk = []int{}
)

const sampleMboxLine = "From bo@partner.test  Mon Jan  4 10:00:00 2027\r\n"

func listRealSamples() []sample {
	ending := func(end, text string) string { return strings.ReplaceAll(text, "\r\n", end) }
	changed := func(old, new string) string { return strings.Replace(sampleHeader, old, new, 1) + "Hello\r\n" }
	without := func(name string) string {
		return regexp.MustCompile(`(?m)^`+name+`:.*\n`).ReplaceAllString(sampleHeader, "") + "Hello\r\n"
	}
	text := smtptest.Stuff(sampleText)
	return []sample{
		{name: "a mail server", octets: text},
		{name: "a mail server, by BDAT", octets: sampleText, chunks: []int{len(sampleText) - 3}},
		{name: "8 bits", octets: sampleHeader + "Grüße\r\n", mail: "<bo@partner.test> BODY=8BITMIME"},
		{name: "an address in UTF-8", octets: text, mail: "<jürgen@partner.test> SMTPUTF8"},
		{name: "a bounce", octets: text, mail: "<>", incoming: true},
		{name: "two recipients, one with an extension", octets: text, to: []string{"root+lists@y.test", "Postmaster@y.test"}, incoming: true},
		{name: "an unknown recipient", octets: text, to: []string{"gone@y.test"}, incoming: true},
		{name: "larger than the window", octets: text + strings.Repeat(smtptest.Stuff(".123456789\r\n"), 40_000)},

		{name: "PHP through nullmailer or dma", octets: ending("\r\r\n", sampleParts)},
		{name: "PHP through nullmailer, with dots", octets: ending("\r\r\n", text)},
		{name: "PHP through nullmailer and Microsoft 365", octets: ending("\r\r\n", sampleParts), chunks: oneChunk},
		{name: "Python's sendmail", octets: ending("\n", text) + "\r\n"},
		{name: "Python's sendmail, larger than the window", octets: ending("\n", text+strings.Repeat("..123456789\r\n", 40_000)) + "\r\n"},
		{name: "curl with a file from Unix", octets: ending("\n", sampleParts) + "\r\n"},
		{name: "a scanner through Microsoft 365", octets: sampleHeader + "one\n.two\nthree\r\n", chunks: oneChunk},
		{name: "a file from Unix through Microsoft 365", octets: ending("\n", sampleParts), chunks: oneChunk},
		{name: "no last line end, through Microsoft 365", octets: sampleHeader + "Hello", chunks: oneChunk},
		{name: "a progress bar in the mail of cron", octets: sampleHeader + "10 %\r100 %\r\n"},
		{name: "a progress bar, by BDAT", octets: sampleHeader + "10 %\r100 %\r\n", chunks: oneChunk},

		{name: "a file from an mbox", octets: sampleMboxLine + text},
		{name: "Python 2's str(message)", octets: ending("\n", "From nobody Mon Jan  4 10:00:00 2027\r\n"+sampleParts) + "\r\n"},
		{name: "git format-patch", octets: "From 0123456789abcdef0123456789abcdef01234567 Mon Sep 17 00:00:00 2001\r\n" + text},
		{name: "a file of Thunderbird", octets: "From - Mon Jan 04 10:00:00 2027\r\n" + text},
		{name: "a bounce from an mbox", octets: "From  Mon Jan  4 10:00:00 2027\r\n" + text},
		{name: "a quoted sender in an mbox", octets: ">From \"jürgen lund\"@partner.test Mon Jan  4 10:00:00 2027\r\n" + text},

		{name: "From without a domain", octets: changed("Bo Lund <bo@partner.test>", "Kim Boss <kim>"), incoming: true},
		{name: "From with % for @", octets: changed("bo@partner.test", "info%bank.test"), incoming: true},
		{name: "From without an address", octets: changed("Bo Lund <bo@partner.test>", "Mail Delivery System"), incoming: true},
		{name: "a name with a comma", octets: changed("root@y.test", "Lee, Ann <root@y.test>"), incoming: true},
		{name: "no From", octets: without("From"), incoming: true},
		{name: "no Date", octets: without("Date"), incoming: true},
		{name: "no Message-ID", octets: without("Message-ID"), incoming: true},
		{name: "no header", octets: "Disk full\r\n", incoming: true},
		{name: "no empty line", octets: sampleFields + "Hello Ann\r\n", incoming: true},
		{name: "no body", octets: sampleFields, incoming: true},
		{name: "nothing", incoming: true},
	}
}

func listDifferences() []sample {
	return []sample{
		{name: "one dot after a bare LF", octets: sampleHeader + "a\n.b\r\n", want: "a\r\n.b\r\n",
			reason: "curl does not double that dot, and Postfix drops it"},
		{name: "a lone dot after a bare LF", octets: sampleHeader + "a\n.\nNOOP\r\n", want: "a\r\n.\r\nNOOP\r\n",
			reason: "Postfix ends the data there, so a second message could hide behind it"},
		{name: "a lone dot before a bare LF", octets: sampleHeader + "a\r\n.\nNOOP\r\n", want: "a\r\n\r\nNOOP\r\n",
			reason: "likewise"},
		{name: "a lone dot before CR CR LF", octets: sampleHeader + "a\r\n.\r\r\nNOOP\r\n", want: "a\r\n\r\nNOOP\r\n",
			reason: "likewise"},
		{name: "a dot and a NUL", octets: sampleHeader + "a\r\n\x00.\r\nb\r\n", want: "5",
			reason: "a server that drops NULs would end the data there"},
		{name: "several CRs inside a line", octets: sampleHeader + "a\r\r\rb\r\n", want: "a b\r\n",
			reason: "to write a space for each, as Postfix does, Sluice would have to count them, and then hold them all at once"},
		{name: "an indented first line", octets: " note\r\n" + sampleHeader + "Hello\r\n", want: "Hello\r\n", incoming: true,
			reason: "it continues Sluice's last field, so the header stays a header; at Postfix it becomes text"},
		{name: "a text that begins with From", octets: "From the backup server: disk full\r\n", want: "\r\nFrom the backup server: disk full\r\n", incoming: true,
			reason: "it has no date, so it is no line of an mbox; Postfix hides it in a field"},
		{name: "a blank before the colon of From", octets: "From : bo@partner.test\r\n\r\nHello\r\n", want: "From: bo@partner.test\r\n\r\nHello\r\n", incoming: true,
			reason: "it is the field From, as which Sluice has judged it; Postfix takes it for the line of an mbox"},
	}
}

// The patterns match a body that has one of the differences above.
var (
	differsByData   = regexp.MustCompile(`[^\r]\n\.[^.]|\n\.\r*\n|\r\r[^\r\n]`)
	differsByChunks = regexp.MustCompile(`\r\r[^\r\n]`)
)

// drawSamples returns messages with random strings of line ends and dots, half of them by BDAT with a random cut.
func drawSamples(chance *rand.Rand) (samples []sample) {
	const count, linesEach, longestLine = 60, 20, 8
	for i := range count {
		s, differs := sample{name: fmt.Sprint("random ", i), octets: sampleHeader}, differsByData
		if i%2 == 1 {
			differs = differsByChunks
		}
		for lines := 0; lines < linesEach; {
			line := make([]byte, 1+chance.IntN(longestLine))
			for k := range line {
				line[k] = "\r\r\n\n..a "[chance.IntN(8)]
			}
			if text := "#\r\n" + string(line) + "\r\n"; !differs.MatchString(text) {
				s.octets, lines = s.octets+text, lines+1
			}
		}
		if i%2 == 1 {
			s.chunks = []int{chance.IntN(len(s.octets))}
		}
		samples = append(samples, s)
	}
	return samples
}

// receiveAll has a stranger send each sample to port 25.
func (h *stockHost) receiveAll(samples []sample) (all []arrival) {
	for i, s := range samples {
		if s.to == nil {
			s.to = []string{"root@y.test"}
		}
		all = append(all, h.pass(h.dialAsStranger(), s, fmt.Sprintf("i%05d", i), h.store))
	}
	return all
}

// sendAll has a program on the host send each sample to far.test.
func (h *stockHost) sendAll(samples []sample, port string, far *smtptest.Server) []arrival {
	all := make([]arrival, len(samples))
	for i, s := range samples {
		if !s.incoming {
			s.mail, s.to = strings.Replace(cmp.Or(s.mail, "<bo@partner.test>"), "partner.test", "y.test", 1), []string{"pat@far.test"}
			all[i] = h.pass(h.dialLocally(port), s, fmt.Sprintf("o%05d", i), far)
		}
	}
	return all
}

// traceFields matches the fields that Postfix and Sluice put on top of a message.
var traceFields = regexp.MustCompile(`\A((Received|Authentication-Results|DKIM-Signature|X-Sluice-[\w-]+):.*\n([ \t].*\n)*)*`)

// pass sends a sample with a number for its Message-ID, and waits until the last server has it.
func (h *stockHost) pass(c *smtptest.Client, s sample, number string, last *smtptest.Server) arrival {
	defer c.Close()
	before := len(last.Messages())
	s.octets = strings.Replace(s.octets, "NUMBER", number, 1)
	a := arrival{class: submit(c, s)[:1]}
	if a.class != "2" {
		return a
	}
	var got []smtptest.Message
	smtptest.Await(h.t, smtptest.Patience, s.name, func() bool {
		got = last.Messages()[before:]
		return len(got) > 0 && len(got[0].To) == len(s.to)
	})
	a.envelope, a.content = fmt.Sprint(got[0].From, got[0].To), traceFields.ReplaceAllString(string(got[0].Content), "")
	return a
}

// submit returns the first refusal, or the reply to the end of data.
func submit(c *smtptest.Client, s sample) string {
	commands := []string{"MAIL FROM:" + cmp.Or(s.mail, "<bo@partner.test>")}
	for _, to := range s.to {
		commands = append(commands, "RCPT TO:<"+to+">")
	}
	if s.chunks == nil {
		commands = append(commands, "DATA")
	}
	for _, command := range commands {
		if reply := c.Do(command); reply[0] > '3' {
			return reply
		}
	}
	if s.chunks == nil {
		c.Write(s.octets + ".\r\n")
		return c.Reply()
	}
	at := 0
	for _, cut := range s.chunks {
		c.Write(fmt.Sprintf("BDAT %d\r\n%s", cut-at, s.octets[at:cut]))
		if reply := c.Reply(); reply[0] != '2' {
			return reply
		}
		at = cut
	}
	c.Write(fmt.Sprintf("BDAT %d LAST\r\n%s", len(s.octets)-at, s.octets[at:]))
	return c.Reply()
}

func compareArrivals(t *testing.T, direction string, samples []sample, alone, through []arrival) {
	for i, s := range samples {
		a, b := alone[i], through[i]
		switch {
		case s.incoming && direction != "incoming":
		case s.reason == "" && a != b:
			at := 0
			for at < min(len(a.content), len(b.content)) && a.content[at] == b.content[at] {
				at++
			}
			a.content, b.content = a.content[max(0, at-30):], b.content[max(0, at-30):]
			t.Errorf("%s, %s:\n   alone %.90q\n through %.90q", direction, s.name, a, b)
		case s.reason != "" && a == b:
			t.Errorf("%s, %s: there is no difference any more", direction, s.name)
		case s.reason != "" && !strings.HasSuffix(cmp.Or(b.content, b.class), s.want):
			t.Errorf("%s, %s: got %q, want %q", direction, s.name, b, s.want)
		}
	}
}

// checkLocalHeader sees that the header of a program on the host is completed, whichever address it sends to.
func (h *stockHost) checkLocalHeader() {
	for _, address := range []string{"127.0.0.1", stockAddress} {
		c := smtptest.Dial(h.t, address+":25")
		c.Hello()
		got := h.pass(c, sample{name: address, octets: "From: root\r\n\r\nDisk full\r\n", to: []string{"root@y.test"}}, "", h.store)
		if !strings.Contains(got.content, "From: root@y.test\r\n") || !strings.Contains(got.content, "Message-Id: ") {
			h.t.Errorf("a local program's message to %s: %q", address, got)
		}
	}
}

// checkHiddenFile switches protection on. Postfix makes a space of a bare CR, which here completes the boundary line before a program.
func (h *stockHost) checkHiddenFile() {
	h.shell(`sed -i 's/shadow: true/shadow: false/; s/^greylist: doubt/greylist: off/' "$1"; sluice reload`, setup.ConfigFile)
	parts := strings.Replace(sampleParts, "is.\r\n--c ut", "is.\r\n--c\rut", 1)
	for file, want := range map[string]string{"minutes.txt": "2", "bill.exe": "5"} {
		s := sample{name: file, octets: strings.Replace(parts, "minutes.txt", file, 1), chunks: oneChunk, to: []string{"root@y.test"}}
		if got := h.pass(h.dialAsStranger(), s, file, h.store); got.class != want {
			h.t.Errorf("%s behind a bare CR: %q", file, got)
		}
	}
}
