package spool

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/emersion/go-message"
	"github.com/emersion/go-message/mail"
	"github.com/emersion/go-message/textproto"

	"sluice/mail/wire"
	"sluice/quarantine/vault"
)

// maxHeader is how much of a message's header a notice returns: 32 KiB. The beginning identifies the message.
const maxHeader = 32 << 10

// A failure says why a message will not be delivered.
type failure struct {
	rule  string
	reply wire.Reply // the last one; zero: no server was reached
}

// mayNotify reports whether a message's sender is told that it has failed. The null sender never is (RFC 5321 section
// 6.1), nor one who may be forged, nor one who has asked for other notices only (RFC 3461 section 4.1).
func mayNotify(c *vault.Card) bool {
	notify := strings.ToUpper(c.Envelope.Notify)
	return c.Envelope.From != "" && c.SenderProved && (notify == "" || slices.Contains(strings.Split(notify, ","), "FAILURE"))
}

// writeNotice returns the notice of RFC 3464 for an entry. It has the header of content, whatever RET asks for: the
// body may be what the server has refused. host is our name.
func writeNotice(host string, e *vault.Entry, f failure, content io.Reader) ([]byte, error) {
	header, err := readHeader(content)
	if err != nil {
		return nil, err
	}
	id := sha256.Sum256([]byte(e.ID))
	var h mail.Header
	h.Set("Auto-Submitted", "auto-replied") // RFC 3834 section 5
	h.SetContentType("multipart/report", map[string]string{"report-type": "delivery-status"})
	h.SetMessageID(hex.EncodeToString(id[:16]) + "@" + host)
	h.SetDate(time.Now())
	h.SetSubject("Your message was not delivered")
	h.Set("To", "<"+e.Card.Envelope.From+">")
	h.SetAddressList("From", []*mail.Address{{Name: "Mail delivery", Address: "MAILER-DAEMON@" + host}})

	var out bytes.Buffer
	w, err := message.CreateWriter(&out, h.Header)
	if err != nil {
		return nil, err
	}
	for _, part := range []struct{ kind, content string }{
		{"text/plain; charset=utf-8", explain(&e.Card, f)},
		{"message/delivery-status", describeStatus(host, &e.Card, f)},
		{"text/rfc822-headers", header},
	} {
		if err := writePart(w, part.kind, part.content); err != nil {
			return nil, err
		}
	}
	err = w.Close()
	return out.Bytes(), err
}

// writePart adds a part to a notice. It is encoded only if it has to be, so that people can read the source.
func writePart(to *message.Writer, kind, content string) error {
	var h message.Header
	h.Set("Content-Type", kind)
	for line := range strings.SplitSeq(content, "\r\n") {
		if len(line) > 998 || strings.ContainsFunc(line, func(c rune) bool { return c != '\t' && !isPrintable(c) }) {
			h.Set("Content-Transfer-Encoding", "quoted-printable")
		}
	}
	w, err := to.CreatePart(h)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(w, content); err != nil {
		return err
	}
	return w.Close()
}

// givenIn returns the address to which the sender has written (RFC 3464 section 2.3.2).
func givenIn(c *vault.Card) string { return cmp.Or(c.Envelope.Given, c.Envelope.To) }

// explain returns the part of a notice that is for people.
func explain(c *vault.Card, f failure) string {
	why := "The recipient's mail server was down when your message came, and refused it later."
	if f.rule == RuleExpired {
		why = "The recipient's mail server was down when your message came, and has not taken it since."
	}
	lines := []string{
		"Your message of " + c.Received.UTC().Format("2 January 2006, 15:04 MST") + " was not delivered to", "",
		"    " + givenIn(c), "", why,
	}
	if f.reply.Code != 0 {
		lines = append(lines, "The last reply was:", "", "    "+quoteReply(f.reply))
	}
	lines = append(lines, "", "No further attempt is made. Send it again, or reach the recipient in another way.", "")
	return strings.Join(lines, "\r\n")
}

// describeStatus returns the part of a notice that is for programs (RFC 3464 section 2).
func describeStatus(host string, c *vault.Card, f failure) string {
	status := cmp.Or(f.reply.Sanitised().Enhanced, "5.0.0")
	if f.rule == RuleExpired {
		status = "4.4.7" // RFC 3463 section 3.5
	}
	diagnosis := ""
	if f.reply.Code != 0 {
		diagnosis = "smtp; " + quoteReply(f.reply)
	}
	original := c.Envelope.ORcpt
	if !strings.HasPrefix(strings.ToLower(original), "utf-8;") { // that type has a notation of its own
		original = decodeXtext(original)
	}
	var out bytes.Buffer
	for _, fields := range [][][2]string{
		{{"Original-Envelope-Id", decodeXtext(c.Envelope.EnvID)}, {"Reporting-MTA", "dns; " + host}, {"Arrival-Date", c.Received.Format(time.RFC1123Z)}},
		{{"Original-Recipient", original}, {"Final-Recipient", typeAddress(givenIn(c))}, {"Action", "failed"}, {"Status", status}, {"Diagnostic-Code", diagnosis}},
	} {
		var h textproto.Header
		for _, field := range slices.Backward(fields) { // the last that is added comes first
			if field[1] != "" {
				h.Add(field[0], escapeUnicode(field[1]))
			}
		}
		_ = textproto.WriteHeader(&out, h) // the values have no line ends
	}
	return strings.TrimSuffix(out.String(), "\r\n")
}

// maxQuoted is how much of a reply is quoted: 400 octets, so that it fits into a line.
const maxQuoted = 400

// quoteReply returns a reply as one line of ASCII.
func quoteReply(r wire.Reply) string {
	r.Text = strings.Join(strings.Fields(r.Text), " ")
	r = r.Sanitised()
	return strings.TrimSpace(fmt.Sprint(r.Code, " ", r.Enhanced, " ", r.Text[:min(len(r.Text), maxQuoted)]))
}

// typeAddress returns an address with its type (RFC 3464 section 2.1.2, RFC 6533 section 3).
func typeAddress(address string) string {
	if utf8.RuneCountInString(address) == len(address) {
		return "rfc822; " + address
	}
	return "utf-8; " + strings.NewReplacer(`\`, `\x{5C}`, "+", `\x{2B}`, "=", `\x{3D}`, " ", `\x{20}`).Replace(address)
}

func isPrintable(c rune) bool { return c >= ' ' && c <= '~' }

// escapeUnicode writes all but printable ASCII as RFC 6533 section 3 does.
func escapeUnicode(text string) string {
	var out strings.Builder
	for _, c := range text {
		if isPrintable(c) {
			out.WriteRune(c)
		} else {
			fmt.Fprintf(&out, `\x{%02X}`, c)
		}
	}
	return out.String()
}

var hexChar = regexp.MustCompile(`\+[0-9A-Fa-f]{2}`)

// decodeXtext undoes the encoding of RFC 3461 section 4.
func decodeXtext(text string) string {
	return hexChar.ReplaceAllStringFunc(text, func(code string) string {
		octet, _ := hex.DecodeString(code[1:])
		return string(octet)
	})
}

// ourField matches fields that say how a message was judged. X-Sluice-Released even has a secret.
var ourField = regexp.MustCompile(`(?i)^X-(Sluice-|Spam)`)

// stampField matches the one that must go back: if the sender uses Sluice too, it shows that the notice is no backscatter.
var stampField = regexp.MustCompile(`(?i)^X-Sluice-Sent:`)

// readHeader returns a message's header with CRLF line ends, without the fields that are for its recipient.
func readHeader(content io.Reader) (string, error) {
	var out strings.Builder
	lines := bufio.NewReader(io.LimitReader(content, maxHeader))
	for skip := false; ; {
		line, err := lines.ReadString('\n')
		if err != nil && err != io.EOF {
			return "", err
		}
		line = strings.TrimRight(line, "\r\n")
		if line == "" || err != nil {
			return out.String(), nil
		}
		if line[0] != ' ' && line[0] != '\t' {
			if name, _, ok := strings.Cut(line, ":"); !ok || strings.Contains(strings.TrimSpace(name), " ") {
				return out.String(), nil // a body without an empty line before it
			}
			skip = ourField.MatchString(line) && !stampField.MatchString(line)
		}
		if !skip {
			out.WriteString(line + "\r\n")
		}
	}
}
