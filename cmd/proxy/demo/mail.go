package demo

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/emersion/go-smtp"

	"sluice/filter/literal"
)

// A demoMail is a message of the demo and its expected outcome.
type demoMail struct {
	name    string
	from    string // in the header; empty: demoFrom
	path    string // the reverse-path; empty: demoFrom
	by      string // the sender's IP address; empty: this machine's
	to      string
	body    string
	cut     bool          // the sender hangs up in the middle
	report  bool          // it is reported as spam afterwards
	after   time.Duration // pause before it
	sender  string        // beginning of the reply to the sender
	commits int           // how many servers accept it
	tag     string        // a rule by which it must arrive tagged
	note    string
}

// demoGreylist is a little longer than the delay of greylisting in the demo's configuration.
const demoGreylist = 1100 * time.Millisecond

const demoFrom = "sender@elsewhere.test"

func demoMails() []demoMail {
	large := strings.Repeat(strings.Repeat("Sluice ", 10)+"\r\n", 15000)
	return []demoMail{
		{name: "clean", to: "demo@example.test", body: "\r\nHello.\r\n", sender: "250", commits: 1,
			note: "its 250 is the server's own"},
		{name: "clean, 1 MB", to: "demo@example.test", body: "\r\n" + large, sender: "250", commits: 1,
			note: "streamed through a small window"},
		{name: "GTUBE", to: "demo@example.test", body: "\r\n" + literal.GTUBE() + "\r\n", sender: "550",
			note: "the server never saw it"},
		{name: "EICAR in a zip", to: "demo@example.test", body: Attaching("docs.zip", ZipWithEICAR()), sender: "550 5.7.1 [literal.eicar]",
			note: "found in archives, behind base64"},
		{name: "zip bomb", to: "demo@example.test", body: Attaching("zeros.zip", ZipBomb()), sender: "550 5.7.1 [archive.bomb]",
			note: "48 MiB in 48 kB, rejected midway"},
		{name: "macro that runs", to: "demo@example.test", body: Attaching("offer.xlsx", MacroWorkbook()), sender: "550 5.7.1 [office.autorun]",
			note: "found by content, whatever its name"},
		{name: "broken MIME", to: "demo@example.test", body: HiddenProgram(), sender: "550 5.7.1 [attachment.banned]",
			note: "an .exe that some programs see"},
		{name: "GTUBE behind 1 MB", to: "demo@example.test", body: "\r\n" + large + literal.GTUBE() + "\r\n", sender: "550",
			note: "the server never saw its end"},
		{name: "an offer", to: "demo@example.test", body: "Reply-To: <offers@gmail.com>\r\n\r\n" + demoOffer + "\r\n", report: true, sender: "250", commits: 1,
			tag: "learned.starter", note: "reads like spam: tagged; reported"},
		{name: "a variant of it", from: "deals@other.test", to: "demo@example.test", body: "\r\n" + demoVariant.Replace(demoOffer) + "\r\n",
			sender: "550 5.7.1 [fuzzy.campaign]", note: "reported once, known reworded"},
		{name: "listed sender", by: demoListed, to: "demo@example.test", body: "\r\nHello.\r\n", sender: "550 5.7.1 [dnsbl.demo]",
			note: "a DNS list has its address"},
		{name: "doubtful sender", by: demoDoubt, to: "demo@example.test", body: "\r\nHello.\r\n", sender: "451 4.7.1 [greylist.new]",
			note: "a new one, with a few points"},
		{name: "the same again", by: demoDoubt, to: "demo@example.test", body: "\r\nHello.\r\n", after: demoGreylist, sender: "250", commits: 1,
			note: "mail servers come back"},
		{name: "forged sender", from: "boss@bank.test", by: demoSender, to: "demo@example.test", body: "\r\nHello.\r\n", sender: "550 5.7.26 [auth.forged]",
			note: "as bank.test asks to (DMARC)"},
		{name: "Your account", from: "service@paypal-desk.test", by: demoDoubt, to: Ann, body: demoBait, sender: "250",
			note: "quarantined; Ann may want it"},
		{name: "unknown user", to: "nobody@example.test", body: "\r\nHello.\r\n", sender: "550",
			note: "the server's own answer, at RCPT"},
		{name: "not our domain", by: demoSender, to: "demo@elsewhere.test", body: "\r\nHello.\r\n", sender: "451",
			note: "no open relay"},
		{name: "sender hangs up", to: "demo@example.test", body: "\r\n" + large, cut: true, sender: "(gone)",
			note: "half a message is never delivered"},
		{name: "server dies", to: "demo@dies.test", body: "\r\nHello.\r\n", sender: "451",
			note: "no confirmation, no 250"},
	}
}

// demoOffer is spam that no rule recognises. demoVariant changes its wording.
const demoOffer = "Dear friend, I have a business proposal of great profit for a few people who want to earn from home. No experience is needed,\r\n" +
	"and your first payment arrives within a week. Reply today, since only 40 places are left and the offer closes on Friday.\r\n" +
	"Send us your name and your phone number, and one of our partners will give you more details."

var demoVariant = strings.NewReplacer("Dear", "Hello", "few", "handful of", "40", "15", "Friday", "Sunday", "partners", "advisers")

// Play sends the messages, prints a row for each, and returns how many had an unexpected outcome.
func Play(out io.Writer, proxy, far, admin string, servers ...*Server) (surprises int) {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "MESSAGE\tSENDER GOT\tTAKEN\tTIME\t")
	for _, m := range demoMails() {
		time.Sleep(m.after)
		before := taken(servers)
		start := time.Now()
		got := m.send(proxy, far)
		spent := time.Since(start)
		commits := taken(servers) - before
		mark := m.note
		if !strings.HasPrefix(got, m.sender) || commits != m.commits {
			surprises++
			mark = "NOT AS IT SHOULD BE: want " + m.sender + ", " + fmt.Sprint(m.commits) + " taken"
		}
		if last := servers[0].lastMessage(); m.tag != "" && !(strings.Contains(last, "X-Spam-Flag: YES") && strings.Contains(last, m.tag)) {
			surprises++
			mark = "NOT AS IT SHOULD BE: want a tag by " + m.tag
		}
		if m.report {
			if err := m.reportTo(admin); err != nil {
				surprises++
				mark = "NOT REPORTED: " + err.Error()
			}
		}
		fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%s\n", m.name, firstWords(got), commits, milliseconds(spent), mark)
	}
	w.Flush()
	return surprises
}

func taken(servers []*Server) (n int) {
	for _, s := range servers {
		n += s.accepted()
	}
	return n
}

// message returns the header and the body.
func (m *demoMail) message() string {
	return fmt.Sprintf("From: <%s>\r\nTo: <%s>\r\nSubject: %s\r\nMessage-ID: <%s@elsewhere.test>\r\n",
		cmp.Or(m.from, demoFrom), m.to, m.name, strings.ReplaceAll(m.name, " ", "-")) + m.body
}

// reportTo reports the mail as spam, as "sluice report" does.
func (m *demoMail) reportTo(admin string) error {
	r, err := http.Post("http://"+admin+"/-/reports?as=spam", "message/rfc822", strings.NewReader(m.message()))
	if err != nil {
		return err
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK {
		return errors.New(r.Status)
	}
	return nil
}

// send sends the mail and returns the last reply. At the address far, a PROXY header can give
// another sender's address.
func (m *demoMail) send(near, far string) string {
	if m.by == "" {
		far = near
	}
	conn, err := dialAs(m.by, far)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	c := smtp.NewClient(conn)
	if !m.cut {
		return m.sendOn(c)
	}
	w, err := m.begin(c)
	if err != nil {
		return replyText(err)
	}
	text := m.message()
	_, _ = io.WriteString(w, text[:len(text)/2])
	_ = conn.(*net.TCPConn).CloseWrite()
	if rest, err := io.ReadAll(conn); err != nil || len(rest) > 0 { // ends when the proxy closes, too
		return "more than a close"
	}
	return "(gone)"
}

// dialAs connects to the proxy. Unless client is empty, a PROXY header gives that as the sender's IP address.
func dialAs(client, proxy string) (net.Conn, error) {
	conn, err := net.Dial("tcp", proxy)
	if err == nil && client != "" {
		fmt.Fprintf(conn, "PROXY TCP4 %s 127.0.0.1 25 25\r\n", client)
	}
	return conn, err
}

// begin sends the envelope and DATA. The caller writes the message to the result.
func (m *demoMail) begin(c *smtp.Client) (*smtp.DataCommand, error) {
	if err := c.Mail(cmp.Or(m.path, demoFrom), nil); err != nil {
		return nil, err
	}
	if err := c.Rcpt(m.to, nil); err != nil {
		return nil, err
	}
	return c.Data()
}

func (m *demoMail) sendOn(c *smtp.Client) string {
	w, err := m.begin(c)
	if err != nil {
		return replyText(err)
	}
	if _, err := io.WriteString(w, m.message()); err != nil {
		return replyText(err)
	}
	r, err := w.CloseWithResponse()
	if err != nil {
		return replyText(err)
	}
	return "250 " + r.StatusText
}

// replyText returns the reply in an error of go-smtp.
func replyText(err error) string {
	if e, ok := errors.AsType[*smtp.SMTPError](err); ok {
		return fmt.Sprintf("%d %d.%d.%d %s", e.Code, e.EnhancedCode[0], e.EnhancedCode[1], e.EnhancedCode[2], e.Message)
	}
	return err.Error()
}

// firstWords shortens a reply for the table.
func firstWords(reply string) string {
	const most = 46 // octets; the table is 120 wide
	reply, _, _ = strings.Cut(reply, " (")
	reply = strings.TrimSuffix(reply, ": Refused")
	if len(reply) <= most {
		return reply
	}
	return reply[:strings.LastIndexByte(reply[:most], ' ')] + " …"
}

// latencyRounds is how often demoLatency sends a message directly and another through Sluice: 101.
const latencyRounds = 101

// MeasureLatency sends a message directly and through Sluice, in turn, and returns the difference of the
// medians as a sentence.
func MeasureLatency(proxy string, server *Server) (string, error) {
	m := &demoMails()[0]
	direct, err := smtp.Dial(server.Addr)
	if err != nil {
		return "", err
	}
	defer direct.Close()
	through, err := smtp.Dial(proxy)
	if err != nil {
		return "", err
	}
	defer through.Close()
	var with, without []time.Duration
	for range latencyRounds {
		for _, way := range []struct {
			c     *smtp.Client
			times *[]time.Duration
		}{{direct, &without}, {through, &with}} {
			start := time.Now()
			if got := m.sendOn(way.c); !strings.HasPrefix(got, "250") {
				return "", errors.New("latency run: " + firstWords(got))
			}
			*way.times = append(*way.times, time.Since(start))
		}
	}
	slices.Sort(with)
	slices.Sort(without)
	mid := latencyRounds / 2
	return fmt.Sprintf("Added latency of a clean message: %s (median of %d, %s through Sluice, %s directly).",
		milliseconds(with[mid]-without[mid]), latencyRounds, milliseconds(with[mid]), milliseconds(without[mid])), nil
}

// milliseconds formats a duration, with decimals only below 100 ms, so that the table stays narrow.
func milliseconds(d time.Duration) string {
	digits := 2
	if d.Round(10*time.Microsecond) >= 100*time.Millisecond {
		digits = 0
	}
	return fmt.Sprintf("%.*f ms", digits, float64(d)/float64(time.Millisecond))
}
