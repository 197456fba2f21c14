package vaultmail

import (
	"cmp"
	"crypto/rand"
	"io"
	"mime"
	"strings"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault"
)

// attach returns a new message from sender that has a copy as its attachment, unaltered.
func attach(message io.Reader, card *vault.Card, sender, to string) io.Reader {
	boundary := rand.Text() // no sender can know it, so it is not in the copy
	subject := mime.QEncoding.Encode("utf-8", "Restored: "+cmp.Or(wire.OneLine(card.Subject, 200), "(no subject)"))
	kind := "message/rfc822"
	if card.Envelope.SMTPUTF8 { // its header may be in UTF-8 (RFC 6532 section 3.7)
		kind = "message/global"
	}
	first := "It first arrived on "
	if card.Outgoing {
		first = "It was sent on "
	}
	head := strings.Join([]string{
		"From: <" + sender + ">",
		"To: <" + to + ">",
		"Subject: " + strings.ReplaceAll(subject, "?= =?", "?=\r\n =?"),
		"Date: " + time.Now().Format(time.RFC1123Z),
		"Message-ID: <" + rand.Text() + "@" + policy.DomainOf(sender) + ">",
		"Auto-Submitted: auto-generated",
		"MIME-Version: 1.0",
		`Content-Type: multipart/mixed; boundary="` + boundary + `"`,
		"Content-Transfer-Encoding: 8bit",
		"",
		"--" + boundary,
		"Content-Type: text/plain; charset=us-ascii",
		"",
		"The attached message was restored from its copy. " + first + card.Received.UTC().Format("2 January 2006 at 15:04 UTC") + ".",
		"",
		"--" + boundary,
		"Content-Type: " + kind,
		"Content-Transfer-Encoding: 8bit",
		`Content-Disposition: attachment; filename="message.eml"`,
		"", "",
	}, "\r\n")
	return io.MultiReader(strings.NewReader(head), message, strings.NewReader("\r\n--"+boundary+"--\r\n"))
}
