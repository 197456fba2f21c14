package mail

import (
	"cmp"
	"slices"

	"sluice/config/settings"
	"sluice/config/tenant/ruleset"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/tracking"
	"sluice/tracking/remedy"
)

// remedies returns the entries that would let a stopped message pass and that p may add.
func (c *Pages) remedies(p *web.Person, o *tracking.Outcome) []Remedy {
	return c.offerFor(p, c.listAllowable(o), settings.Allow, c.entriesFor(p, o))
}

// listAllowable returns the recipients for whom a message was stopped, and whom it would reach from an allowed sender.
func (c *Pages) listAllowable(o *tracking.Outcome) []remedy.Case {
	return slices.DeleteFunc(c.backend.Adviser().ListStopped(o), func(one remedy.Case) bool { return len(one.Obstacles()) > 0 })
}

func (c *Pages) entriesFor(p *web.Person, o *tracking.Outcome) []string {
	return c.backend.Adviser().Entries(o, c.isStaffFor(p, o))
}

func (c *Pages) isStaffFor(p *web.Person, o *tracking.Outcome) bool {
	return p.All || slices.ContainsFunc(o.To, func(to tracking.Recipient) bool { return c.rights.Over(p, to.Address) >= web.Helpdesk })
}

// offer returns the first of some entries that works, for each owner to whose list p may add it: the recipients, and then
// their domains. list may be the exceptions for file types.
func (c *Pages) offer(p *web.Person, o *tracking.Outcome, list string, entries ...string) []Remedy {
	cases := slices.DeleteFunc(c.backend.Adviser().Cases(o), func(one remedy.Case) bool {
		return list == settings.Allow && remedy.IsStopped(o) && len(one.Obstacles()) > 0 || list == ruleset.Exception && !one.WouldPassWithout(web.FileTypeRule)
	})
	return c.offerFor(p, cases, list, entries)
}

// offerFor is offer for some of the recipients.
func (c *Pages) offerFor(p *web.Person, cases []remedy.Case, list string, entries []string) []Remedy {
	all := []Remedy{}
	for _, entry := range entries {
		for i, one := range slices.Concat(cases, cases) {
			r := Remedy{one.Mailbox, list, entry}
			if i >= len(cases) {
				r.Owner = policy.DomainOf(r.Owner)
			}
			if entry != "" && !slices.Contains(all, r) && c.rights.MaySet(p, r.Owner, list) && (list != settings.Allow || one.WouldAllow(r.Owner, entry)) {
				all = append(all, r)
			}
		}
		if len(all) > 0 {
			break
		}
	}
	return all
}

// listFileRemedies returns the exceptions that would let the file pass that has stopped a message, and that the reader may add.
func (v *view) listFileRemedies(s *story) []Remedy {
	if s.Outcome.Rule != web.FileTypeRule || s.Shown() != tracking.Refused {
		return nil
	}
	return v.pages.offer(v.Call.Who, s.Outcome, ruleset.Exception, v.pages.entriesFor(v.Call.Who, s.Outcome)...)
}

// mostListNotes is how many sentences ExplainLists returns: 5, as a message may have hundreds of recipients.
const mostListNotes = 5

// ExplainLists says why entries did not count for a message, or would not.
func (v *view) ExplainLists(s *story) (all []remedy.Sentence) {
	for _, one := range v.pages.backend.Adviser().ListStopped(s.Outcome) {
		role := v.pages.rights.Over(v.Call.Who, one.Mailbox) // an alias may lead to another tenant
		for _, said := range one.Explain(role >= web.Helpdesk) {
			if role != web.Nobody && len(all) < mostListNotes && !slices.Contains(all, said) {
				all = append(all, said)
			}
		}
	}
	return all
}

// warn says who else could use the entry, or is "".
func (r Remedy) warn() string { return remedy.Warn(r.Entry) }

// The answers that ask the sender for the message again. {1} is its time.
const (
	inviteAllowed   = "our mail filter refused your message of {1}, by mistake. We have allowed your address. Please send the message again."
	inviteUnblocked = "your message of {1}, was not accepted. Please send the message again."
)

// inviteInAdvance is chooseInvitation for the API, as a portal may fetch the answer before it allows the sender.
// One that fails its own DMARC is told how to mend that.
func (s *story) inviteInAdvance(remedy.Case) string {
	if len(s.Remedies) > 0 && s.Outcome.Proof != policy.Forged {
		return inviteAllowed
	}
	return ""
}

// chooseInvitation returns the answer for a recipient whose lists have changed in the sender's favour, or "".
func (v *view) chooseInvitation(one remedy.Case) string {
	switch {
	case v.pages.rights.Over(v.Call.Who, one.Mailbox) == web.Nobody: // the reader may not know of these lists
		return ""
	case one.IsCovered():
		return inviteAllowed
	case one.IsUnblocked():
		return inviteUnblocked
	}
	return ""
}

// hasInvitation reports whether the answer has one of these invitations, for any recipient of a stopped message.
func (v *view) hasInvitation(s *story, invitations ...string) bool {
	return slices.ContainsFunc(v.pages.listAllowable(s.Outcome), func(one remedy.Case) bool {
		return slices.Contains(invitations, v.chooseInvitation(one))
	})
}

// WhoSent says who has sent the message.
func (s *story) WhoSent() remedy.Sentence { return remedy.DescribeSender(s.Outcome) }

// Sender returns the address that people know the sender by: that in From, or else the reverse-path.
func (m Message) Sender() string { return cmp.Or(m.Author, m.From) }
