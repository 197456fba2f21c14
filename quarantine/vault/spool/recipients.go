package spool

import (
	"strings"
	"time"

	"sluice/mail/bounce"
	"sluice/mail/wire"
	"sluice/policy/mailaddr"
)

// Labels are small facts that all pods share for 36 days. A *cluster.Peer has them.
type Labels interface {
	RenewLabel(subject []byte, value byte)
	RemoveLabel(subject []byte)
	Labels(subjects ...[]byte) (values []byte, ages []time.Duration)
}

// Recipients says for whom mail may wait. Mail for anybody else could only end as a notice to a sender who may be
// forged, so it stays with its sender. That makes it harmless to forget a recipient.
type Recipients struct {
	Labels Labels // required
	// Listed reports whether a tenant's list of mailboxes has an address. Nil: there are no lists.
	Listed func(tenant string, to wire.Path) bool
}

// confirmed is the value of a recipient's label. It is that of a sender who was seen: when memory is short, neither
// kind pushes out the other, and those that came only once go first.
const confirmed = 2

// subjectOf returns the subject of a recipient's label. Pods of different versions share it: it must never change.
// It has the tenant, as a domain's next owner has other mailboxes.
func subjectOf(tenant string, to wire.Path) []byte {
	return []byte(mailaddr.Lower("recipient 1 " + tenant + "\x00" + to.Local() + "@" + to.Domain()))
}

// areKnown reports for each recipient whether mail may wait for it. ann+shop@ is known if ann@ is. While Redis fails, only
// listed ones are known.
func (r *Recipients) areKnown(tenant string, to []wire.Rcpt) []bool {
	subjects := make([][]byte, 0, 2*len(to))
	for i := range to {
		subjects = append(subjects, subjectOf(tenant, to[i].To), subjectOf(tenant, withoutDetail(to[i].To)))
	}
	values, _ := r.Labels.Labels(subjects...)
	known := make([]bool, len(to))
	for i := range to {
		known[i] = values[2*i] == confirmed || values[2*i+1] == confirmed ||
			r.Listed != nil && (r.Listed(tenant, to[i].To) || r.Listed(tenant, withoutDetail(to[i].To)))
	}
	return known
}

// withoutDetail returns ann@ for ann+shop@ (RFC 5233 section 1), and any other address as it is.
func withoutDetail(to wire.Path) wire.Path {
	if i := strings.IndexByte(to.Local(), '+'); i > 0 {
		return wire.PathOf(to.Local()[:i], to.Domain())
	}
	return to
}

// noteRcpt learns from a server's reply to RCPT. A 2xx proves nothing: Exchange refuses only after the data.
func (r *Recipients) noteRcpt(tenant string, to wire.Path, reply wire.Reply) {
	if bounce.IsNoMailbox(reply, bounce.AtRCPT) {
		r.Labels.RemoveLabel(subjectOf(tenant, to))
	}
}

// noteEnd learns from a server's reply to a message.
func (r *Recipients) noteEnd(tenant string, to wire.Path, reply wire.Reply) {
	if reply.Class() == 2 {
		r.Labels.RenewLabel(subjectOf(tenant, to), confirmed)
	} else if bounce.IsNoMailbox(reply, bounce.AtEnd) {
		r.Labels.RemoveLabel(subjectOf(tenant, to))
	}
}
