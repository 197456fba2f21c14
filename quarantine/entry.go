package quarantine

import (
	"sluice/config/settings"
	"sluice/policy"
	"sluice/tracking"
)

// authorOf returns the author of a held message. Earlier versions kept only what mail programs
// show, and no proof.
func authorOf(o *tracking.Outcome) policy.Author {
	a := o.Origin().Author
	if a == (policy.Author{}) {
		_, shown := author(o.HeaderFrom)
		a.Address, _ = policy.ParseMailbox(shown)
	}
	return a
}

// origin returns what lists are compared with.
func (h *Held) origin() policy.Origin {
	sender, _ := policy.ParseMailbox(h.Sender) // an error means the null sender
	return policy.Origin{Sender: sender, Peer: h.peer, Author: h.author}
}

// listed returns what the mailbox's lists say now about a message.
func (d *Desk) listed(h *Held) policy.Listing {
	return d.Site.ListedFor(h.Rcpt, h.origin())
}

// AllowEntry returns the list entry with which the sender's next message is not held, or "" if there
// is none. An allow list has no effect on what a rule holds.
func (d *Desk) AllowEntry(h Held) string {
	if h.ByRule || h.IsUndelivered() || h.IsStray() {
		return ""
	}
	entry := d.nameAllowed(&h)
	if entry != "" && !d.Site.Adviser().Helps(h.Rcpt, h.origin(), entry) {
		return ""
	}
	return entry
}

func (d *Desk) nameAllowed(h *Held) string {
	return validEntry(h.Rcpt, settings.Allow, h.origin().AllowEntry(d.Site.IsShared))
}

// BlockEntry returns the list entry that refuses the sender's next message and nobody else's, or ""
// if there is none.
func (d *Desk) BlockEntry(h Held) string {
	if h.IsUndelivered() || h.IsStray() {
		return ""
	}
	return validEntry(h.Rcpt, settings.Block, h.origin().BlockEntry(d.Site.IsShared))
}

// ListNotes returns a sentence for each of two entries that names the message's mailing list, as nobody expects that of a
// button. They are keys of package language, with the list as {1}.
func (h Held) ListNotes(allow, block string) (notes []string) {
	if allow != "" && allow == h.MailingList {
		notes = append(notes, "Allow applies to the whole mailing list {1}.")
	}
	if block != "" && block == h.MailingList {
		notes = append(notes, "Block applies to the whole mailing list {1}.")
	}
	return notes
}

// validEntry returns an entry if a mailbox's list can have it, or else "".
func validEntry(mailbox, kind, entry string) string {
	if entry == "" || settings.Validate(settings.Change{Owner: mailbox, Kind: kind, Name: entry, Value: "yes"}) != nil {
		return ""
	}
	return entry
}

// whyUnlisted says why there is no entry for a message's sender.
func (d *Desk) whyUnlisted(h *Held, o Options) string {
	switch {
	case h.IsUndelivered():
		return sayNoSpam
	case h.author.Proof == policy.Forged:
		return sayForged
	case h.ByRule && !o.Block:
		return sayByRule
	case !o.Block && !h.IsStray() && d.nameAllowed(h) != "":
		return sayOverruled
	}
	return sayUnlisted
}
