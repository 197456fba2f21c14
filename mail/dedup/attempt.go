package dedup

// A Proof says what shows that a client sends for a domain. A greater one is better.
type Proof uint8

const (
	NoProof Proof = iota
	Signed        // by DKIM: anybody who has a copy of the message can show that
	Named         // by SPF: the domain of the reverse-path names the client
)

// An Attempt says where a message came from, and what became of it for one recipient. Its texts are
// only compared, so they may be digests.
type Attempt struct {
	Net    string // the client's network
	Proof  Proof
	Domain string // that Proof is for
	// Action is empty for a delivery without marks, else the name of what policy chose.
	Action string
	// Deferred is set if the client was told to try again, so that a retry is certain to come.
	// Otherwise the client has only missed its 250, or may have.
	Deferred bool
}

// Covers reports whether the copy that the attempt a has delivered counts for the next attempt with
// the same message, so that the next one need not be delivered.
//
// Large senders try again from other networks. But whoever else has the message can send it first,
// and so get it tagged or quarantined, here or by the recipient's server. Such a copy must not take
// the place of the real sender's.
func (a Attempt) Covers(next Attempt) bool {
	sameProof := a.Proof == next.Proof && a.Domain == next.Domain
	switch {
	case a.Net == next.Net, sameProof && a.Proof == Named:
		return true
	case a.Action != "" && a.Action != next.Action:
		return false
	case a.Deferred:
		return sameProof || next.Proof < a.Proof // the DNS may fail at one attempt
	}
	return sameProof && a.Proof == Signed
}
