package stream

import (
	"time"

	"sluice/mail/wire"
)

// A transport is how a transaction's message gets to its recipients. It follows from the route of
// the first accepted recipient, and has the steps in which the two ways differ, in their order:
//
//	byRoute  to the Destination of a route, or the one that policy chooses instead
//	outward  to any domains, side by side (outgoing.go)
type transport interface {
	// open sets tx.dest. It reports whether there is memory for the message.
	open(tx *transaction) bool
	// endContent takes the end of the content, before the message is judged.
	endContent(tx *transaction)
	// prepareCopies makes what the recipients get of a held message that policy lets go. It returns
	// false if it has refused the message.
	prepareCopies(tx *transaction) bool
	// commit sends the rest of the message and its end to a group, and notes the outcomes. It
	// reports whether the destination can be used for another group.
	commit(tx *transaction, g *group, deadline time.Time) bool
	// joinRefusals returns the one reply to a message that is refused for good for all recipients.
	joinRefusals(tx *transaction) wire.Reply
	// release releases the memory that is reserved for the message and not in use.
	release(tx *transaction)
}

// transport returns the transaction's transport. It is byRoute until a server has been asked.
func (tx *transaction) transport() transport {
	if tx.isOutward() {
		return outward{}
	}
	return byRoute{}
}

// byRoute is the transport of ordinary mail. All recipients get the octets in the window.
type byRoute struct{}

func (byRoute) open(tx *transaction) bool {
	tx.dest = tx.destination(tx.route)
	return true
}

func (byRoute) endContent(*transaction) {}

func (byRoute) prepareCopies(*transaction) bool { return true }

func (byRoute) commit(tx *transaction, g *group, deadline time.Time) bool {
	replies, err := g.dest.Commit(tx.session.server.commits, tx.octets(g, true), deadline)
	for k, r := range replies {
		tx.message.outcomes[g.to[k]] = tx.outcomeOf(g, r)
	}
	if err != nil {
		tx.failed(g, len(replies), err)
	}
	return err == nil
}

func (byRoute) joinRefusals(tx *transaction) wire.Reply { return tx.message.outcomes[0].reply }

func (byRoute) release(*transaction) {}
