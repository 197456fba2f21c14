package abuse

import (
	"bytes"
	_ "embed"
	"encoding/hex"
	"strings"
	"text/template"
	"time"

	"github.com/emersion/go-message/mail"

	"sluice/policy"
)

// letterText has all words of the mail. For each kind of notice it defines a subject and a body.
//
//go:embed letter.txt
var letterText string

var letters = template.Must(template.New("").Parse(letterText))

// A letter has the facts of a notice. Of a rate's Suspension only the sender and the time are set.
type letter struct {
	Suspension
	Rate policy.Rate
}

// letterData is what the templates get. Address and Client are empty if the tenant has reached its rate.
type letterData struct {
	letter
	Client string // whose null and foreign senders have reached a rate
	Span   string // of the rate, as in the configuration
	Word   string // Address as one word of a shell
	URL    string // of the console; may be empty
}

// writeLetter returns a notice as a message. Each attempt has the same octets, so that a retry is recognised.
func (g *Guard) writeLetter(n *notice, to policy.Mailbox) ([]byte, error) {
	data := letterData{letter: n.letter, Span: formatSpan(n.Rate.Per), Word: quoteWord(n.Address), URL: g.Site.URL()}
	if client, is := strings.CutPrefix(n.Address, "client "); is {
		data.Client, data.Address = client, ""
	}
	var subject, out bytes.Buffer
	if err := letters.ExecuteTemplate(&subject, n.kind+" subject", data); err != nil {
		return nil, err
	}
	from := g.Site.Sender()
	id := g.Keys.Hash("outgoing letter", string(n.key[:]), n.Since.UTC().Format(time.RFC3339Nano))
	var h mail.Header
	h.SetDate(n.Since)
	h.SetAddressList("From", []*mail.Address{{Address: from}})
	h.SetAddressList("To", []*mail.Address{{Address: to.Local + "@" + to.Domain}})
	h.SetSubject(subject.String())
	h.SetMessageID(hex.EncodeToString(id[:16]) + "@" + policy.DomainOf(from))
	h.Set("Auto-Submitted", "auto-generated") // no automatic replies (RFC 3834)
	h.SetContentType("text/plain", map[string]string{"charset": "utf-8"})
	body, err := mail.CreateSingleInlineWriter(&out, h)
	if err != nil {
		return nil, err
	}
	if err := letters.ExecuteTemplate(body, n.kind+" body", data); err != nil {
		return nil, err
	}
	err = body.Close()
	return out.Bytes(), err
}

// formatSpan returns "1h" for an hour, and "1m30s" for 90 seconds.
func formatSpan(d time.Duration) string {
	return strings.Replace(strings.Replace(d.String(), "m0s", "m", 1), "h0m", "h", 1)
}

// quoteWord quotes an address for a shell, if it needs that. The thief has chosen it, and an admin
// will paste it.
func quoteWord(address string) string {
	if strings.Trim(address, "abcdefghijklmnopqrstuvwxyz0123456789.@_-") == "" && !strings.HasPrefix(address, "-") {
		return address
	}
	return "-- '" + strings.ReplaceAll(address, "'", `'\''`) + "'"
}
