package quarantine

import (
	"cmp"
	"context"

	"sluice/policy"
)

// listReaders returns the addresses that get the digests of a mailbox.
func listReaders(mailbox string, p Plan) []string {
	if p.To != "" || len(p.Members) == 0 {
		return []string{cmp.Or(p.To, mailbox)}
	}
	return p.Members
}

// deliverToReaders sends a digest to its reader, or to each member of its group. sent is true if a server
// has taken it, or refused it for good. It is deferred only if nobody has got it: the others would get it
// again.
func (r *round) deliverToReaders(ctx context.Context, g *digest) (sent, deferred bool) {
	taken := false
	for _, reader := range listReaders(g.mailbox, g.plan) {
		to, err := policy.ParseMailbox(reader)
		if err != nil { // the address was checked when it was set
			continue
		}
		message, err := r.write(g, r.letter(g, reader), reader)
		if err != nil {
			r.Log.Error("digest not written", "error", err)
			continue
		}
		switch reply := r.Deliver(ctx, policy.Mailbox{}, to, message); {
		case reply.Class() == 4 || reply.Code == 0:
			r.Log.Info("digest deferred", "code", reply.Code)
			deferred = true
		case reply.Class() == 5:
			r.Log.Warn("digest refused", "code", reply.Code)
			sent = true
		default:
			taken = true
		}
	}
	r.Watcher.NoteDigest(taken)
	return taken || sent && !deferred, deferred && !taken
}
