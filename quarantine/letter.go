package quarantine

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/hex"
	"fmt"
	htmltemplate "html/template"
	"io"
	"net/url"
	"slices"
	texttemplate "text/template"
	"time"

	"github.com/emersion/go-message/mail"

	"sluice/policy"
)

// A letter has the data for the templates of a digest.
type letter struct {
	Heading, Title, Mailbox, Times, URL string

	// Undelivered counts the rows of mail that the spool could not deliver. It is no spam, and may never expire.
	Undelivered int

	Rows []row
	More string // about messages without a row; "": all have one
}

// A row is one message of a digest.
type row struct {
	Name, Address, Subject, When, Reason, Link string
}

var (
	//go:embed letter.html
	letterHTML string
	//go:embed letter.txt
	letterText string

	asHTML = htmltemplate.Must(htmltemplate.New("html").Parse(letterHTML))
	asText = texttemplate.Must(texttemplate.New("text").Parse(letterText))
)

const (
	// maxRows is the largest number of messages in a digest: 50. Gmail cuts mail off at 102 kB.
	maxRows = 50
	// addressWidth is the longest address that a row shows whole: 40 characters, a line of a phone.
	// Longer ones lose their beginning, as the domain at the end matters more.
	addressWidth = 40
)

// A digest lists held messages for one mailbox, the newest first.
type digest struct {
	mailbox string
	plan    Plan
	due     time.Time
	held    []Held
}

// letter returns the template data for a digest.
func (d *Desk) letter(g *digest) *letter {
	n := len(g.held)
	l := &letter{
		Heading: fmt.Sprintf("%d messages are held for ", n),
		Title:   shown(g.plan.Title, nameSize), Mailbox: g.mailbox, Times: g.plan.times(), URL: d.Site.URL(),
	}
	if n == 1 {
		l.Heading = "1 message is held for "
	}
	if g.plan.To != "" {
		l.Heading += g.mailbox
	} else {
		l.Heading += "you"
	}
	if n > maxRows {
		l.More = fmt.Sprintf("%d more are held.", n-maxRows)
	}
	rows := slices.Clone(g.held[:min(n, maxRows)])
	slices.Reverse(rows) // the oldest first
	reach := g.due.Sub(rows[0].Time)
	for i := range rows {
		h := &rows[i]
		sealed := token{due: g.due, reach: reach, key: h.key(), mailbox: g.mailbox}
		l.Rows = append(l.Rows, row{
			Name: h.Name, Address: tail(h.From), Subject: h.Subject, Reason: h.Reason,
			When: h.Time.In(cmp.Or(g.plan.Zone, time.UTC)).Format("Monday, 15:04"),
			Link: l.URL + "/q/" + d.Keys.SealText(linkPurpose, sealed.append(nil)),
		})
		if h.IsUndelivered() {
			l.Undelivered++
		}
		if h.Subject == "" {
			l.Rows[i].Subject = "(no subject)"
		}
	}
	return l
}

// tail returns an address, or only its end if it is too long for a row.
func tail(address string) string {
	if runes := []rune(address); len(runes) > addressWidth {
		return "…" + string(runes[len(runes)-addressWidth+1:])
	}
	return address
}

// write returns a digest as a mail message. to is the address of its reader.
func (d *Desk) write(g *digest, l *letter, to string) ([]byte, error) {
	var out, text, html bytes.Buffer
	if err := asText.Execute(&text, l); err != nil {
		return nil, err
	}
	if err := asHTML.Execute(&html, l); err != nil {
		return nil, err
	}
	site, err := url.Parse(l.URL)
	if err != nil {
		return nil, err
	}
	var h mail.Header
	h.SetDate(d.Now())
	h.SetAddressList("From", []*mail.Address{{Name: l.Title, Address: d.Site.Sender()}})
	if m, err := policy.ParseMailbox(to); err == nil {
		to = m.Local + "@" + m.Domain // the header adds quotes
	}
	h.SetAddressList("To", []*mail.Address{{Address: to}})
	h.SetSubject(l.Heading)
	// The same digest has the same id, so that servers can drop a second copy.
	id := d.Keys.Hash("digest", g.mailbox, g.due.UTC().Format(time.RFC3339))
	h.SetMessageID(hex.EncodeToString(id[:16]) + "@" + site.Hostname())
	h.Set("List-Id", "<digest."+site.Hostname()+">")
	h.Set("Auto-Submitted", "auto-generated") // no automatic replies (RFC 3834)
	w, err := mail.CreateInlineWriter(&out, h)
	if err != nil {
		return nil, err
	}
	for _, part := range []struct {
		kind string
		body *bytes.Buffer
	}{{"text/plain", &text}, {"text/html", &html}} {
		var h mail.InlineHeader
		h.SetContentType(part.kind, map[string]string{"charset": "utf-8"})
		body, err := w.CreatePart(h)
		if err != nil {
			return nil, err
		}
		if _, err := io.Copy(body, part.body); err != nil {
			return nil, err
		}
		if err := body.Close(); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}
