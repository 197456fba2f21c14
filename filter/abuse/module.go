package abuse

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/filter"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/catalog"
)

// The rules of this module.
const (
	RuleRate      = policy.RuleOutgoingRate
	RuleSuspended = "outgoing.suspended"
)

// Rules are published at RCPT.
var Rules = catalog.Select[filter.Rules]([]string{RuleRate, RuleSuspended})

const (
	// suspendSpan is the time in which the numbers under outgoing.suspend count: one hour.
	suspendSpan = time.Hour
	// unknownPercent is the least part of a suspended sender's recipients that is unknown: 30 %. Old
	// lists of honest senders have fewer.
	unknownPercent = 30
	// longestTransaction is when a transaction without an outcome gives its recipients back: after 6
	// hours, far beyond the time-outs. Only a fault of ours leaves one.
	longestTransaction = 6 * time.Hour
)

var limited = metrics.NewCounter("sluice_outgoing_limited_total")

// A transaction has the recipients that the rates have let in, until it is known who got the message.
type transaction struct {
	who
	own, all key // of the sender and of the tenant
	began    time.Time
	unproven bool            // it holds nothing in the table
	let      map[string]bool // by recipient; true: on credit, as his copy has been counted before
	counting int             // those who are not on credit
	limited  bool            // a recipient was beyond a rate
}

// Name implements filter.Module.
func (*Guard) Name() string { return "outgoing" }

// IsPrompt implements filter.Prompt.
func (*Guard) IsPrompt(*filter.Session) bool { return true }

// senderOf returns as whom a reverse-path counts. isAddress is false for null, foreign and SRS senders.
func senderOf(p policy.Provenance, from wire.Path) (w who, isAddress bool) {
	p.Unproven = false
	if from.IsNull() || !p.Holds(from.Domain()) {
		return who{p.Tenant, "client " + p.Client}, false
	}
	if local, domain := sender.BeforeSRS(from); p.Holds(domain) { // some servers rewrite their own senders too
		from = wire.PathOf(local, domain)
	}
	return who{p.Tenant, Normalise(mailboxOf(from))}, !sender.IsSRS(from)
}

// Normalise returns the sender that an address is: in lower case, without +tag.
func Normalise(m policy.Mailbox) string {
	if i := strings.IndexByte(m.Local, '+'); i > 0 {
		m.Local = m.Local[:i]
	}
	return string(m.AppendAddress(nil))
}

func mailboxOf(p wire.Path) policy.Mailbox {
	return policy.Mailbox{Local: p.Local(), Domain: p.Domain()}
}

func recipientOf(p wire.Path) string { return string(mailboxOf(p).AppendTo(nil)) }

// CheckRecipient implements filter.RecipientChecker.
func (g *Guard) CheckRecipient(_ context.Context, s *filter.Session, e *filter.Envelope, to filter.Recipient, ch *filter.Channel) {
	limits := to.Scope.Outgoing()
	if limits == nil || s.Provenance.Client == "" {
		return
	}
	w, _ := senderOf(s.Provenance, e.From)
	g.mu.Lock()
	defer g.mu.Unlock()
	if one := g.suspended[w]; one != nil {
		ch.Publish(Rules.Finding(RuleSuspended, one.Reason))
	}
	tx := g.open[e.ID]
	if tx == nil || tx.unproven != s.Provenance.Unproven { // after the proof all recipients are checked again
		tx = &transaction{
			who: w, own: w.key(""), all: who{tenant: w.tenant}.key(""),
			began: time.Now(), unproven: s.Provenance.Unproven, let: map[string]bool{},
		}
		g.open[e.ID] = tx
	}
	if beyond := g.admit(tx, recipientOf(to.To), limits); beyond != "" {
		tx.limited = true
		ch.Publish(Rules.Finding(RuleRate, beyond))
	}
}

// admit lets a recipient into a transaction, or returns the rate that has no room: "sender" or "tenant".
func (g *Guard) admit(tx *transaction, to string, l *policy.OutgoingLimits) (beyond string) {
	if _, is := tx.let[to]; is {
		return ""
	}
	t, pair := &g.counts, tx.key(to)
	isFull := func(k key, r policy.Rate) bool {
		n := t.sum(k, sent, r.Per) + t.held[k]
		if tx.unproven {
			n += tx.counting
		}
		return isOn(r) && n >= r.Most
	}
	credit := t.sum(pair, owed, longestSpan)-t.sum(pair, repaid, longestSpan) > t.held[pair]
	switch {
	case credit:
	case isFull(tx.own, l.PerSender):
		return "sender"
	case isFull(tx.all, l.PerTenant):
		return "tenant"
	}
	tx.let[to] = credit
	g.hold(tx, to, 1)
	return ""
}

func isOn(r policy.Rate) bool { return r.Most > 0 && r.Per > 0 }

// hold takes (1) or gives back (-1) the room of a recipient in tx.let.
func (g *Guard) hold(tx *transaction, to string, n int) {
	credit := tx.let[to]
	if !credit {
		tx.counting += n
	}
	switch {
	case tx.unproven:
	case credit:
		g.counts.hold(tx.key(to), n)
	default:
		g.counts.hold(tx.own, n)
		g.counts.hold(tx.all, n)
	}
}

// Release gives back the room of a recipient whom the transaction with this id has not accepted. It
// reports whether he had any.
func (g *Guard) Release(id string, to wire.Path) bool {
	name := recipientOf(to)
	g.mu.Lock()
	defer g.mu.Unlock()
	tx := g.open[id]
	if tx == nil {
		return false
	}
	_, had := tx.let[name]
	if had {
		g.hold(tx, name, -1)
		delete(tx.let, name)
	}
	return had
}

// closeTransaction gives back all room of a transaction.
func (g *Guard) closeTransaction(id string, tx *transaction) {
	for to := range tx.let {
		g.hold(tx, to, -1)
	}
	delete(g.open, id)
}

// expire frees the memory of all that has ended.
func (g *Guard) expire() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.counts.expire()
	for id, tx := range g.open {
		if time.Since(tx.began) > longestTransaction {
			g.closeTransaction(id, tx)
		}
	}
}

// ObserveOutcome implements filter.OutcomeObserver.
func (g *Guard) ObserveOutcome(s *filter.Session, e *filter.Envelope, o filter.Outcome) {
	scope := s.Provenance.SenderScope(mailboxOf(e.From))
	limits := scope.Outgoing()
	_, isAddress := senderOf(s.Provenance, e.From)
	excused := g.findExcused(e.From, &o) // before the lock, as it may wait for Redis
	g.mu.Lock()
	defer g.mu.Unlock()
	tx := g.open[e.ID]
	if tx == nil {
		return
	}
	g.closeTransaction(e.ID, tx)
	if limits == nil {
		return
	}
	if !s.Provenance.Unproven {
		g.countRecipients(tx, &o, limits)
		if isAddress {
			g.countFaults(tx, &o, scope, excused)
		}
		wake(g.counted)
	}
	if tx.limited { // also without a proof: only proven mail can have reached the rate
		limited.Inc()
		g.reportRate(tx.who, tx.own, limits.PerSender, scope)
		g.reportRate(who{tenant: tx.tenant}, tx.all, limits.PerTenant, scope)
	}
}

// Verdicts in a filter.Outcome.
const (
	delivered        = "delivered"
	rejected         = "rejected"
	refusedByServer  = "refused_by_server"
	deferredByServer = "deferred_by_server"
)

// countRecipients counts those who got the message now.
//
// If some got it while the client was told 4xx, it sends to them again. That is not counted, but at
// RCPT nobody knows it yet. So each of them is let in once more, however full the rates are.
func (g *Guard) countRecipients(tx *transaction, o *filter.Outcome, l *policy.OutgoingLimits) {
	n := 0
	span := min(max(l.PerSender.Per, l.PerTenant.Per), longestSpan)
	seen := make(map[string]bool, len(o.Recipients))
	for _, r := range o.Recipients {
		to := recipientOf(r.To)
		if seen[to] || r.Verdict != delivered && r.Verdict != refusedByServer && !r.Unknown {
			continue
		}
		seen[to] = true
		got := r.Verdict == delivered && !r.Earlier
		if got {
			n++
		}
		switch credit := tx.let[to]; {
		case span <= 0:
		case credit && (got || o.Verdict == delivered):
			g.counts.add(tx.key(to), repaid, 1, span)
		case got && o.Verdict != delivered:
			g.counts.add(tx.key(to), owed, 1, span)
		}
	}
	if isOn(l.PerSender) {
		g.counts.add(tx.own, sent, n, min(l.PerSender.Per, longestSpan))
	}
	if isOn(l.PerTenant) {
		g.counts.add(tx.all, sent, n, min(l.PerTenant.Per, longestSpan))
	}
}

// findExcused returns the unknown recipients who have taken the sender's mail before. Their server may be broken,
// and a thief's list of dead addresses does not consist of them.
func (g *Guard) findExcused(from wire.Path, o *filter.Outcome) map[string]bool {
	var missing []wire.Path
	for _, r := range o.Recipients {
		if r.Unknown {
			missing = append(missing, r.To)
		}
	}
	if len(missing) == 0 || g.ListReached == nil {
		return nil
	}
	excused := map[string]bool{}
	for _, to := range g.ListReached(from, missing) {
		excused[recipientOf(to)] = true
	}
	return excused
}

// countUnknown counts the recipients about whom servers were asked, and reports whether some are unknown and not
// excused. Those who do not have the message may be named again and again, and count once.
func (g *Guard) countUnknown(tx *transaction, o *filter.Outcome, excused map[string]bool) (some bool) {
	seen, got := make(map[string]bool, len(o.Recipients)), 0
	for _, r := range o.Recipients {
		to := recipientOf(r.To)
		_, accepted := tx.let[to]
		asked := accepted || r.Verdict == delivered || r.Verdict == refusedByServer || r.Verdict == deferredByServer
		if seen[to] || r.Earlier || !asked {
			continue
		}
		seen[to] = true
		pair := tx.key(to)
		id := binary.BigEndian.Uint64(pair.sender[:])
		if r.Verdict == delivered && g.counts.findOwn(tx.own, answered, id) == nil {
			got++
			continue
		}
		g.counts.addOnce(tx.own, answered, id, suspendSpan)
		if r.Unknown && !excused[to] {
			g.counts.addOnce(tx.own, unknown, id, suspendSpan)
			some = true
		}
	}
	g.counts.add(tx.own, answered, got, suspendSpan)
	return some
}

// A suspect is a sender with the settings by which he is judged.
type suspect struct {
	who
	unknown, refused int
	watched          bool
}

// countFaults counts what speaks for a stolen account, and suspends the sender if it is enough.
func (g *Guard) countFaults(tx *transaction, o *filter.Outcome, scope *policy.Scope, excused map[string]bool) {
	l := scope.Outgoing()
	missed := l.SuspendUnknown > 0 && g.countUnknown(tx, o, excused)
	if l.SuspendRefused > 0 && g.isRefusedAsBad(o, scope) {
		g.countRefusal(tx, o)
	} else if !missed {
		return
	}
	if effect := g.Site.Effect(scope, new(Rules.Finding(RuleSuspended, ""))); effect != Off {
		one := &suspect{tx.who, l.SuspendUnknown, l.SuspendRefused, effect == Watched}
		g.counts.find(tx.own).suspect = one
		g.judge(tx.own, one)
	}
}

// countRefusal counts a refused message, but only once for the same recipients: people try again and again to show
// somebody a bad link, while a thief changes his victims. A test string counts each time, so that it can test a suspension.
func (g *Guard) countRefusal(tx *transaction, o *filter.Outcome) {
	if catalog.Find(o.Rule).IsIn(catalog.Literal) {
		g.counts.add(tx.own, refused, 1, suspendSpan)
		return
	}
	recipients := tx.key(strings.Join(slices.Sorted(maps.Keys(tx.let)), "\n"))
	g.counts.addOnce(tx.own, refused, binary.BigEndian.Uint64(recipients.sender[:]), suspendSpan)
}

// judge suspends a sender if the counts of all pods are enough.
func (g *Guard) judge(k key, s *suspect) {
	one := Suspension{Tenant: s.tenant, Address: s.sender, Watched: s.watched}
	bad, missing, all := g.counts.sum(k, refused, suspendSpan), g.counts.sum(k, unknown, suspendSpan), g.counts.sum(k, answered, suspendSpan)
	switch {
	case s.refused > 0 && bad >= s.refused:
		one.Reason, one.Count = Refused, bad
	case s.unknown > 0 && missing >= s.unknown && missing*100 >= all*unknownPercent:
		one.Reason, one.Count, one.Of = Unknown, missing, all
	default:
		return
	}
	g.suspend(one)
}

// isRefusedAsBad reports whether a message of the sender's own was refused as spam or malware, or
// would have been without shadow mode. A deferred one is not: it would count at each attempt.
func (g *Guard) isRefusedAsBad(o *filter.Outcome, scope *policy.Scope) bool {
	has := func(is func(policy.Finding) bool) bool { return slices.ContainsFunc(o.Findings, is) }
	if o.Verdict != rejected && o.Shadow != policy.Reject || has(func(f policy.Finding) bool { return f.Rule == policy.RuleOutgoingAuthor }) {
		return false
	}
	switch r := catalog.Find(o.Rule); {
	case r.IsIn(catalog.DNSLists, catalog.Learned, catalog.Starter, catalog.Spamd): // the operator has given them an action, or their score decided
		return true
	case o.Threshold > 0 && !r.Has(catalog.Forbids):
		return true
	}
	return has(func(f policy.Finding) bool {
		return catalog.Find(f.Rule).Has(catalog.Convicts) && g.Site.Effect(scope, &f) != Off
	})
}
