package spool

import (
	"slices"
	"strings"
	"time"

	"sluice/stream/wire"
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
	return []byte(strings.ToLower("recipient 1 " + tenant + "\x00" + to.Local() + "@" + to.Domain()))
}

// areKnown reports for each recipient whether mail may wait for it. While Redis fails, only listed ones are known.
func (r *Recipients) areKnown(tenant string, to []wire.Rcpt) []bool {
	subjects := make([][]byte, len(to))
	for i := range to {
		subjects[i] = subjectOf(tenant, to[i].To)
	}
	values, _ := r.Labels.Labels(subjects...)
	known := make([]bool, len(to))
	for i := range to {
		known[i] = values[i] == confirmed || r.Listed != nil && r.Listed(tenant, to[i].To)
	}
	return known
}

// noteRcpt learns from a server's reply to RCPT. A 2xx proves nothing: Exchange refuses only after the data.
func (r *Recipients) noteRcpt(tenant string, to wire.Path, reply wire.Reply) {
	plain := (reply.Enhanced == "" || reply.Enhanced == "5.0.0") && slices.Contains([]int{550, 551, 553}, reply.Code) // Exim
	if plain || isUnknown(reply) {
		r.Labels.RemoveLabel(subjectOf(tenant, to))
	}
}

// noteEnd learns from a server's reply to a message.
func (r *Recipients) noteEnd(tenant string, to wire.Path, reply wire.Reply) {
	if reply.Class() == 2 {
		r.Labels.RenewLabel(subjectOf(tenant, to), confirmed)
	} else if isUnknown(reply) {
		r.Labels.RemoveLabel(subjectOf(tenant, to))
	}
}

// isUnknown reports whether a reply says that a mailbox does not exist (RFC 3463). Other refusals may be about the
// sender or the message, and no stranger shall be able to have a recipient forgotten.
//
// QUIRK: Exchange says 5.1.10, and Exchange Online 5.4.1.
func isUnknown(r wire.Reply) bool {
	return r.Class() == 5 && slices.Contains([]string{"5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1", "5.4.1"}, r.Enhanced)
}
