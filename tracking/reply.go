package tracking

import (
	"slices"

	"sluice/mail/wire"
)

// replyFor returns what a visitor who is not an operator may read of the server's reply. There is one for all whom the
// server was asked about, and it may name any of them.
func (o *Outcome) replyFor(isSeen func(Recipient) bool) string {
	if o.Reply == "" {
		return ""
	}
	about := o.To
	if !slices.ContainsFunc(o.To, func(r Recipient) bool { return r.Code < 400 }) { // it is the reply to the last RCPT
		about = o.To[len(o.To)-1:]
	}
	isRerouted := false
	for _, r := range about {
		isApart := len(about) > 1 && r.Code >= 400 && o.tenantOf(&r) != o.Tenant // not in the server's transaction
		if !isApart && !isSeen(r) {
			return ""
		}
		isRerouted = isRerouted || r.Weight.Action.Reroutes()
	}
	if isRerouted && o.Verdict != "delivered" { // it may name the mailbox of a quarantine
		return wire.WithoutAddresses(o.Reply)
	}
	return o.Reply
}
