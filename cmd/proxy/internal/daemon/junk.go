package daemon

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/internal/mail/mailaddr"
	"sluice/policy"
	"sluice/stream"
)

// anAddress matches an address within a header field.
var anAddress = regexp.MustCompile(`[^\s<>,;:"()@]+@[^\s<>,;:"()@]+`)

// completeLogin returns the address of a system user who reports a message, or the login if the site names no domain.
// Only the domain is taken from the message: whoever can write its header must not report in another's name.
func completeLogin(here *site.Site, login string, message []byte) string {
	login = mailaddr.Lower(login)
	likely := ""
	// Those of the envelope come first. Delivered-To often has the host's name.
	for _, field := range [...]string{"X-Original-To", "Received", "To", "Cc", "Delivered-To"} {
		for _, value := range stream.HeaderValues(message, field) {
			for _, address := range anAddress.FindAllString(value, 100) {
				mailbox := here.Mailbox(address)
				if _, ours := here.TenantOf(policy.DomainOf(mailbox)); !ours {
					continue
				}
				if strings.HasPrefix(mailbox, login+"@") {
					return mailbox
				}
				likely = cmp.Or(likely, login+"@"+policy.DomainOf(mailbox))
			}
		}
	}
	for t := range here.EachTenant {
		for _, domain := range t.Domains {
			if !strings.Contains(domain, "*") {
				return cmp.Or(likely, login+"@"+domain)
			}
		}
	}
	return cmp.Or(likely, login)
}

// receivedFor matches the recipient in a Received field.
var receivedFor = regexp.MustCompile(`(?i)\sfor\s+<?(` + anAddress.String() + `)`)

// findOtherRecipient returns the address of the site to which a user's message came, or "" if that is known as hers. It
// needs no proof, as a report covers that address only for her.
func findOtherRecipient(here *site.Site, user string, message []byte) string {
	mailbox := here.Mailbox(user)
	for _, field := range [...]string{"X-Original-To", "Received", "To", "Cc"} {
		var found []string
		for _, value := range stream.HeaderValues(message, field) {
			if field == "Received" {
				value = receivedFor.FindString(value)
			}
			for _, address := range anAddress.FindAllString(value, 100) {
				if _, ours := here.TenantOf(policy.DomainOf(here.Mailbox(address))); ours {
					found = append(found, here.Mailbox(address))
				}
			}
		}
		// Dovecot's own Received field names her, whatever address the message came to.
		if field == "Received" {
			found = slices.DeleteFunc(found, func(to string) bool { return to == mailbox })
		}
		if slices.Contains(found, mailbox) {
			break
		}
		if len(found) > 0 {
			return found[0]
		}
	}
	return ""
}

// lastMove is the subject of a label whose age is that of the last report in a user's name at the admin address. Its
// value is the highest, so that it is evicted last.
var lastMove = []byte("junk 1 last move")

func noteMove(pod *pod) { pod.SetLabel(lastMove, 255) }

// describeMoves returns whether moves to Junk arrive. Nothing else shows that a mail server has stopped sending them.
func describeMoves(pod *pod) console.Layer {
	layer := console.Layer{
		Name: "junk", Title: "Junk learning", Setting: "sluice dovecot add", Page: "docs/mail-servers/dovecot.md",
		How: "No move to or from a Junk folder has arrived in the last 36 days. If Dovecot is set up for it, move a message to test it.",
	}
	if values, ages := pod.Labels(lastMove); values[0] != 0 {
		layer.On, layer.State = true, "The last move to or from a Junk folder arrived at "+formatMinute(time.Now().Add(-ages[0]))+"."
	}
	return layer
}
