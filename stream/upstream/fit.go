package upstream

import (
	"strings"
	"unicode/utf8"

	"sluice/mail/wire"
)

// lacks reports whether all of the servers were asked within the last hour and none
// offered ext. Then a 5xx is right; else our own offer may have been out of date.
func (p *Servers) lacks(set *targetSet, ext wire.Extensions) bool {
	now := p.now()
	for pl := range set.pools() {
		k, known := p.lessons.about(pl)
		if !known || k.ext.Has(ext) || now.Sub(k.seen) >= lessonSure {
			return false
		}
	}
	return true
}

// unfit returns reply if all the recipient's servers lack ext. Otherwise our offer to the client
// was out of date, and unfit returns a reply that asks the client to try again. The offer for
// outgoing mail is fixed, so another attempt would change nothing.
func (d *Delivery) unfit(ext wire.Extensions, reply wire.Reply) wire.Reply {
	if d.far != nil || d.servers.lacks(d.targets, ext) {
		return reply
	}
	return wire.ReplyShrunkOffer
}

// mismatch returns our reply if the session's server cannot take the message, whoever the
// recipients are. If it can, the Reply has no code.
func (d *Delivery) mismatch() wire.Reply {
	u, m := d.session, &d.mail
	ext := u.ehlo.Ext
	switch {
	case m.SMTPUTF8 && !ext.Has(wire.SMTPUTF8) && m.From.NeedsUTF8():
		return d.unfit(wire.SMTPUTF8, wire.ReplyNoUTF8)
	case m.RequireTLS && !demandsVerified(d.route):
		return wire.ReplyNoRequireTLS
	case m.RequireTLS && !(ext.Has(wire.RequireTLS) && u.verified):
		return d.unfit(wire.RequireTLS, wire.ReplyNoRequireTLS)
	case ext.Has(wire.Size) && u.ehlo.Size > 0 && m.Size > u.ehlo.Size:
		return wire.ReplyTooBig(u.ehlo.Size)
	}
	return wire.Reply{}
}

// mismatchFor returns our reply to a recipient that the session's server cannot take. If
// it can take r, the Reply has no code.
//
// A server without SMTPUTF8 gets the message if the envelope is ASCII, as with Postfix:
// some clients always ask for SMTPUTF8. A server without DSN cannot do what SUCCESS and
// NEVER ask for (RFC 3461), but sends notifications of failures and delays anyway.
func (d *Delivery) mismatchFor(r *wire.Rcpt) wire.Reply {
	ext := d.session.ehlo.Ext
	if !ext.Has(wire.SMTPUTF8) && (r.To.NeedsUTF8() || ext.Has(wire.DSN) && !isASCII(r.ORcpt)) {
		return d.unfit(wire.SMTPUTF8, wire.ReplyNoUTF8)
	}
	if !ext.Has(wire.DSN) && (r.Notify == "NEVER" || strings.Contains(r.Notify, "SUCCESS")) {
		return d.unfit(wire.DSN, wire.ReplyNoDSN)
	}
	return wire.Reply{}
}

func isASCII(s string) bool {
	return strings.IndexFunc(s, func(r rune) bool { return r >= utf8.RuneSelf }) < 0
}
