package reports

import "sluice/fingerprint"

// An evidence is a message to a trap, which is spam even if nobody reports it.
type evidence struct {
	network string // of the sender
	domain  string // that the text belongs to; empty: none
	sketch  *fingerprint.Sketch
}

// learn enters evidence as the vote of the network that the message came from.
func (d *Desk) learn(e *evidence) {
	v := ballot{vote: vote{Source: byTrap, Sketch: e.sketch}, kind: ofNetwork, voter: e.network, domain: e.domain}
	result := d.cast(v)
	count(false, result)
	if result == Counted {
		d.blame(e.network)
		d.blame(e.domain)
	}
}
