package stream

import (
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"sluice/mail/bounce"
	"sluice/mail/wire"
)

// Until its field has come, a client may be a stranger at the same provider. So unknown recipients count
// against the sender only once it has come, and against the session only if it never does.
//
// But a message whose only recipient is refused has no data, and so no field. If that happens again and again
// for a sender, the refusal is put off: the recipient is accepted, and refused at the end of data. A stranger
// who brings that about suspends nobody. At worst a message with further recipients needs a second attempt.

const (
	// missesAllowed is how many transactions of a sender may end without a known recipient, before refusals are
	// put off: 3. People mistype less often.
	missesAllowed = 3
	// missSpan is how long they are remembered after the last one: an hour, as for a suspension.
	missSpan = time.Hour
)

// misses counts such transactions at this pod. Senders share places, which only puts off refusals sooner.
type misses struct {
	mu     sync.Mutex // guards places
	places [4096]struct {
		n    int
		last time.Time
	}
}

var missSeed = maphash.MakeSeed()

// add adds n to the count of a sender, and returns the sum.
func (m *misses) add(from wire.Path, n int) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := &m.places[maphash.Bytes(missSeed, mailbox(from).AppendTo(nil))%uint64(len(m.places))]
	if time.Since(p.last) > missSpan {
		p.n = 0
	}
	if n > 0 {
		p.n, p.last = p.n+n, time.Now()
	}
	return p.n
}

// putOffUnknown changes the replies to the first recipients of a transaction, if none is accepted and a refusal
// is to be put off. One is enough to make the field come.
func (tx *transaction) putOffUnknown(replies []wire.Reply) {
	if !tx.awaitsField() || slices.ContainsFunc(replies, func(r wire.Reply) bool { return r.Class() == 2 }) {
		return
	}
	o, client := tx.out, tx.session.info.Provenance
	client.Unproven = false
	if limits := o.scope.Outgoing(); limits == nil || limits.SuspendUnknown == 0 || !client.Holds(tx.mail.From.Domain()) {
		return // nobody would be suspended
	}
	i := slices.IndexFunc(replies, func(r wire.Reply) bool { return bounce.IsNoMailbox(r, bounce.AtRCPT) })
	if misses := &tx.session.server.misses; i >= 0 && misses.add(tx.mail.From, 0) >= missesAllowed {
		misses.add(tx.mail.From, 1)
		replies[i], o.putOff = replyPutOff, true
	}
}

var replyPutOff = wire.Reply{Code: 250, Enhanced: "2.1.5", Text: "OK"}

// countUnproven counts the unknown recipients of a transaction that ends without its field.
func (tx *transaction) countUnproven() {
	if !tx.awaitsField() || tx.out.unknown == 0 {
		return
	}
	tx.session.unknown += tx.out.unknown
	if len(tx.to) == 0 {
		tx.session.server.misses.add(tx.mail.From, 1)
	}
}
