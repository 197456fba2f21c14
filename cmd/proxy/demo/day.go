package demo

import (
	"cmp"
	_ "embed"
	"fmt"
	"html"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"github.com/emersion/go-smtp"

	"sluice/mail/dkim"
	"sluice/mail/dkim/signing"
	"sluice/policy"
)

// After the tables the demo sends a day of a small firm's mail, so that the console has something to show.

//go:embed day.txt
var dayText string

// dayLength is how far back the demo's clock starts: 25 hours, so that the tables' messages are not in the last day.
const dayLength = 25 * time.Hour

// A Clock starts dayLength behind the machine's. SendDay makes it catch up.
type Clock struct{ gained atomic.Int64 }

// Now returns the time by which the demo's proxy dates mail.
func (c *Clock) Now() time.Time {
	return time.Now().Round(0).Add(time.Duration(c.gained.Load()) - dayLength)
}

// A daySender is a paragraph of day.txt.
type daySender struct {
	from, address, domain string
	settings              map[string]string
}

type dayMail struct {
	*daySender
	to, subject, text string
}

// readDay returns the content of day.txt. The messages are shuffled, in the same way each time.
func readDay() (senders []*daySender, mail []dayMail) {
	for paragraph := range strings.SplitSeq(strings.TrimSpace(dayText), "\n\n") {
		if paragraph[0] == '#' {
			continue
		}
		lines := strings.Split(paragraph, "\n")
		from, settings, _ := strings.Cut(lines[0], "\t")
		_, address, _ := strings.Cut(strings.TrimSuffix(from, ">"), "<")
		s := &daySender{from, address, policy.DomainOf(address), map[string]string{}}
		for setting := range strings.FieldsSeq(settings) {
			key, value, _ := strings.Cut(setting, "=")
			s.settings[key] = value
		}
		senders = append(senders, s)
		for _, line := range lines[1:] {
			subject, text, _ := strings.Cut(line, "\t")
			for to := range strings.SplitSeq(s.settings["to"], ",") {
				mail = append(mail, dayMail{s, to + "@example.test", subject, strings.ReplaceAll(text, "[name]", to)})
			}
		}
	}
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(mail), func(i, j int) { mail[i], mail[j] = mail[j], mail[i] })
	return senders, mail
}

// writeDayZone returns the senders' DNS records. All sign with one key, as making a key is slow.
func writeDayZone(key *signing.Key) string {
	var zone strings.Builder
	senders, _ := readDay()
	for _, s := range senders {
		if n, ok := strings.CutPrefix(s.settings["by"], "198.51.100."); ok {
			fmt.Fprintf(&zone, "%s.100.51.198.in-addr.arpa. 60 PTR mail.%s.\nmail.%[2]s. 60 A 198.51.100.%[1]s\n", n, s.domain)
		}
		if end := s.settings["spf"]; end != "" {
			fmt.Fprintf(&zone, "%s. 60 MX 10 mail.%[1]s.\n%[1]s. 60 TXT \"v=spf1 ip4:198.51.100.0/24 %s\"\n", s.domain, end)
		}
		if p := s.settings["dmarc"]; p != "" {
			fmt.Fprintf(&zone, "_dmarc.%s. 60 TXT \"v=DMARC1; p=%s\"\n", s.domain, p)
		}
		if s.settings["dkim"] != "" {
			fmt.Fprintln(&zone, strings.Replace(key.ZoneLine(), key.Domain, s.domain, 1))
		}
	}
	return zone.String()
}

// writeBody returns the last header fields and the body.
func (m dayMail) writeBody() string {
	body := "Content-Type: text/plain; charset=utf-8\r\n\r\n" + m.text + "\r\n"
	link := `<a href="` + cmp.Or(m.settings["link"], "https://www."+m.domain+"/") + `">Open</a>`
	if strings.Contains(m.text, "[link]") {
		body = "Content-Type: text/html; charset=utf-8\r\n\r\n<html><p>" + strings.ReplaceAll(html.EscapeString(m.text), "[link]", link) + "</p></html>\r\n"
	}
	if name := m.settings["file"]; name != "" {
		return attachTo(body, name, []byte("<html>"+link+"</html>"))
	}
	return body
}

// write returns the message as its sender's server would send it.
func (m dayMail) write(at time.Time, signer dkim.Signer) (string, error) {
	text := fmt.Sprintf("From: %s\r\nTo: <%s>\r\nSubject: %s\r\nDate: %s\r\nMessage-ID: <%d@%s>\r\nMIME-Version: 1.0\r\n%s",
		m.from, m.to, m.subject, at.Format(time.RFC1123Z), at.UnixMilli(), m.domain, m.writeBody())
	if m.settings["dkim"] == "" {
		return text, nil
	}
	signer.Domain = m.domain
	signature, err := dkim.Sign([][]byte{[]byte(text)}, at, signer)
	if m.settings["dkim"] == "broken" {
		text += "This footer was added on the way.\r\n"
	}
	return string(signature) + text, err
}

// SendDay sends the day's mail while it moves the clock up to the present, and returns the number of messages.
func (s *Stage) SendDay(clock *Clock) (int, error) {
	_, mail := readDay()
	for i, m := range mail {
		// Mail is densest in the middle. No step may reach an hour, or the proxy would distrust its clock.
		x := 2*float64(i)/float64(len(mail)) - 1
		clock.gained.Store(int64(float64(dayLength) * (2 + x + x*x*x) / 4))
		if err := s.sendDayMail(m, clock.Now()); err != nil {
			return i, fmt.Errorf("send %q: %w", m.subject, err)
		}
	}
	clock.gained.Store(int64(dayLength))
	return len(mail), nil
}

func (s *Stage) sendDayMail(m dayMail, at time.Time) error {
	text, err := m.write(at, s.Key.Signer)
	if err != nil {
		return err
	}
	conn, err := dialAs(m.settings["by"], s.Far)
	if err != nil {
		return err
	}
	defer conn.Close()
	c := smtp.NewClient(conn)
	if err := c.Hello("mail." + m.domain); err != nil {
		return err
	}
	err = c.SendMail(m.address, []string{m.to}, strings.NewReader(text))
	_ = c.Quit() // when this is answered, the transaction has been dated
	if _, isVerdict := err.(*smtp.SMTPError); isVerdict {
		return nil
	}
	return err
}
