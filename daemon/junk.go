package daemon

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"sluice/console/backend"
	"sluice/daemon/site"
	"sluice/internal/pace"
	"sluice/policy"
	"sluice/policy/mailaddr"
	"sluice/stream/mime"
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
		for _, value := range mime.HeaderValues(message, field) {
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

// envelopeWait is how long a move waits for the history: 2 s, as the mail server waits for it.
const envelopeWait = 2 * time.Second

// listRecipients returns the mailboxes for which a message was accepted, or nil if the history does not have it.
func (rp *reporting) listRecipients(ctx context.Context, id string) (all []string) {
	if id == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(envelopeWait))
	defer cancel()
	if o, _ := rp.history.Get(ctx, id, policy.Everybody); o != nil {
		for _, to := range o.To {
			if mailbox := rp.site.Mailbox(to.Address); to.Code/100 == 2 && !slices.Contains(all, mailbox) {
				all = append(all, mailbox)
			}
		}
	}
	return all
}

// afterSluice matches the part of a header that no sender has written: all up to the date in our own Received field.
var afterSluice = regexp.MustCompile(`(?s)^.*?\(Sluice\)[^;]*`)

// mostTrace is how far that field is looked for: 64 KiB.
const mostTrace = 64 << 10

// findOtherRecipient returns the address of the site by which a message reached a user, or "" if that is hers or unknown.
// Where its recipients leave that open, the fields of her own server decide. To and Cc prove nothing.
func findOtherRecipient(here *site.Site, user string, recipients []string, message []byte) string {
	mailbox := here.Mailbox(user)
	if slices.Contains(recipients, mailbox) {
		return ""
	} else if len(recipients) == 1 {
		return recipients[0]
	}
	ours := slices.Concat(afterSluice.Find(message[:min(len(message), mostTrace)]), []byte("\n"))
	for _, field := range [...]string{"X-Original-To", "Received"} {
		for _, value := range mime.HeaderValues(ours, field) {
			if field == "Received" {
				value = receivedFor.FindString(value)
			}
			to := here.Mailbox(anAddress.FindString(value))
			switch _, isHere := here.TenantOf(policy.DomainOf(to)); {
			case to == mailbox && field != "Received": // Dovecot's Received names her, whatever address the message came to
				return ""
			case to != "" && to != mailbox && isHere && (recipients == nil || slices.Contains(recipients, to)):
				return to
			}
		}
	}
	return ""
}

// lastMove is the subject of a label whose age is that of the last report in a user's name at the admin address. Its
// value is the highest, so that it is evicted last.
var lastMove = []byte("junk 1 last move")

func noteMove(pod *pod) { pod.SetLabel(lastMove, 255) }

// describeMoves returns whether moves to Junk arrive. Nothing else shows that a mail server has stopped sending them.
func describeMoves(pod *pod) backend.Layer {
	layer := backend.Layer{
		Name: "junk", Title: "Junk learning", Setting: "sluice dovecot add", Page: "docs/mail-servers/dovecot.md",
		How:   "No move to or from a Junk folder has arrived in the last 36 days. If Dovecot is set up for it, move a message to test it.",
		State: "No move to or from a Junk folder has been seen yet. If Dovecot is set up for it, move a message to Junk to test it.",
	}
	if values, ages := pod.Labels(lastMove); values[0] != 0 {
		layer.On, layer.State = true, "The last move to or from a Junk folder arrived at "+formatMinute(time.Now().Add(-ages[0]))+"."
	}
	return layer
}
