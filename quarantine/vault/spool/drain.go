package spool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"sluice/cluster/shard"
	"sluice/internal/pace"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultmail"
)

const (
	// atOnce is how many mailboxes a pod serves at a time: 8, so that new mail finds connections too.
	atOnce = 8
	// overlapAtOnce is how many attempts for one mailbox may overlap while the lists of the stores lag: 8. They
	// begin overlapPause apart, 1 s, which mostly keeps their order.
	overlapAtOnce, overlapPause = 8, time.Second
	// defaultKeep is how long mail waits whose route has no spool any more, or is gone: 14 days.
	defaultKeep = 14 * 24 * time.Hour
	// maxBoxes is how many mailboxes' recipients are remembered: 20,000, in about 4 MB. Others cost one request in each pass.
	maxBoxes = 20_000
)

// An addressee is whom the entries of a mailbox are for. Names in the stores do not say that.
type addressee struct {
	tenant, mailbox string
	to              wire.Path
}

// addresseeOf reads a card. After a path that cannot be read, the entry has no route.
func (s *Spool) addresseeOf(c *vault.Card) addressee {
	rcpt, _ := wire.ParseRcpt([]byte("TO:<"+s.names().RecipientOf(c)+">"), wire.SMTPUTF8)
	return addressee{c.Tenant, c.Mailbox, rcpt.To}
}

func (s *Spool) names() vaultmail.Names {
	return vaultmail.Names{Policy: s.Setup().Policy, Ledger: s.Ledger}
}

// routeFor returns the route of an addressee, or nil if there is none, or the mailbox's tenant never had this name. The
// Courier decides about each entry, as only its card tells the holders of one name apart.
func (s *Spool) routeFor(a addressee) *policy.Route {
	n := s.names()
	if !slices.Contains(n.TenureOf(a.mailbox).Names, a.tenant) {
		return routeOf(n.Policy, a.tenant, a.to) // the mailbox may have been renamed
	}
	m, _ := n.Policy.Alias(policy.Mailbox{Local: a.to.Local(), Domain: a.to.Domain()})
	return n.Policy.Route(m.Domain)
}

// boxes remembers addressees, so that a pass reads no card while a server is down.
type boxes struct {
	mu    sync.Mutex // guards known
	known map[string]addressee
}

func (b *boxes) get(box string) (addressee, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	a, ok := b.known[box]
	return a, ok
}

func (b *boxes) put(box string, a addressee) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.known == nil {
		b.known = map[string]addressee{}
	}
	if _, has := b.known[box]; has || len(b.known) < maxBoxes {
		b.known[box] = a
	}
}

func (b *boxes) forget() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.known = nil
}

// A plan is what the settings and the servers' state mean for an entry.
type plan struct {
	route   *policy.Route // nil: its recipient has none, or belongs to another tenant by now
	target  target
	bounce  string // the route for notices; empty: the relay routes
	tells   bool   // there is a way for notices
	expires time.Time
	up      time.Time // since when a server answers; zero: none does
	untried bool      // its servers have yet to be tried
}

func (s *Spool) planFor(e *vault.Entry, a addressee) plan {
	p := plan{route: s.routeFor(a), expires: e.Time.Add(defaultKeep)}
	if p.route == nil {
		return p
	}
	began := e.Time
	if spool := p.route.Spool; spool != nil {
		// Time is cut to seconds, and no message shall wait for less than Keep.
		p.bounce, p.expires, began = spool.Bounce, e.Time.Add(spool.Keep+time.Second), e.Time.Add(-spool.After)
		p.tells = p.bounce != "" || s.Setup().Policy.RelayRoute("", policy.DomainOf(e.Card.Envelope.From)) != nil
	}
	p.target = targetOf(p.route, a.to)
	p.up, p.untried = s.outages.upSince(p.target, began)
	return p
}

// A pass goes over the shelf once. It holds no list of entries: it hands each mailbox with something to do to a
// goroutine, which lists that mailbox for itself.
type pass struct {
	*Spool
	epoch uint64
	ready shard.Pods
	alive shard.Pods // also those that cannot be reached

	serving errgroup.Group
	busy    sync.Map // the mailboxes that are being served
}

func (s *Spool) newPass(epoch uint64) *pass {
	members := s.Pods.Members()
	p := &pass{Spool: s, epoch: epoch, ready: shard.Ready(members), alive: shard.Alive(members)}
	p.serving.SetLimit(atOnce)
	return p
}

// goesOn reports whether the pass is still wanted.
func (p *pass) goesOn(ctx context.Context) bool {
	return ctx.Err() == nil && p.epoch == p.Spool.epoch() && p.mayDrain()
}

// isDue reports whether this pod is to deliver an entry now, or to let it expire.
func (p *pass) isDue(e *vault.Entry, plan *plan) bool {
	if p.Withholds(e.Time) {
		return false
	}
	since, now := plan.expires, p.Vault.Now()
	if !plan.up.IsZero() {
		since = plan.up
		if e.Time.After(since) {
			since = e.Time
		}
	} else if plan.untried || now.Before(since) {
		return false
	}
	return now.Sub(since) >= helpAfter || isOurs(p.ready, e.Box)
}

// run makes the pass. It begins no delivery after ctx has ended, and gives up those under way when work ends.
func (p *pass) run(ctx, work context.Context) {
	found, before := &survey{policy: p.Setup().Policy, byTenant: map[string]int{}}, p.done.Load()
	var box, served string
	var a addressee
	var known bool
	for e, err := range p.Vault.Walk(ctx, vault.Query{Shelf: vault.Waiting, Scope: vault.OfAll()}) {
		found.err = err
		if err != nil || !p.goesOn(ctx) {
			break
		}
		if e.Box != box {
			box = e.Box
			a, known = p.boxes.get(box)
		}
		var plan plan
		if known {
			plan = p.planFor(&e, a)
			found.countFor(a, &plan)
		}
		found.count(&e, &plan)
		if p.Withholds(e.Time) {
			found.withheld++
		}
		if _, is := p.formers.Load(e.ID); is && !plan.up.IsZero() {
			found.stranded++
		}
		if now := time.Now(); box != served && (!known || p.isDue(&e, &plan)) && !p.pauses.holds(&e, now) {
			served = box
			p.begin(ctx, work, e, known)
		}
	}
	_ = p.serving.Wait() // none returns an error
	if p.goesOn(ctx) {
		p.conclude(found, before)
	}
}

// begin has the mailbox of an entry served, as soon as there is room.
func (p *pass) begin(ctx, work context.Context, first vault.Entry, known bool) {
	if _, busy := p.busy.LoadOrStore(first.Box, true); busy {
		return // from an earlier day on
	}
	p.serving.Go(func() error {
		defer p.busy.Delete(first.Box)
		defer p.recoverPanic()
		if known || p.isWorthServing(ctx, first) {
			p.serve(ctx, work, &first)
		}
		return nil
	})
}

// recoverPanic must be deferred.
func (p *pass) recoverPanic() {
	if fault := recover(); fault != nil {
		p.Log.Error("panic while waiting mail was delivered", "type", fmt.Sprintf("%T", fault))
		panics.Inc()
	}
}

// isWorthServing reads the card of a mailbox's oldest entry, and reports whether there may be something to do.
func (p *pass) isWorthServing(ctx context.Context, first vault.Entry) bool {
	e, err := p.Vault.Load(ctx, first)
	if err != nil {
		return true // the others may be sound
	}
	a := p.addresseeOf(&e.Card)
	p.boxes.put(e.Box, a)
	plan := p.planFor(&e, a)
	return p.isDue(&e, &plan)
}

// serve delivers the mail of a mailbox from one entry on, the oldest first. It passes over entries that pause.
// While the lists of the stores lag, attempts overlap, as each would wait that long for its claim.
func (p *pass) serve(ctx, work context.Context, first *vault.Entry) {
	var overlapping errgroup.Group
	var ended atomic.Bool
	overlapping.SetLimit(overlapAtOnce)
	defer overlapping.Wait() // its functions return no error
	for e, err := range p.Vault.Walk(ctx, vault.Query{Shelf: vault.Waiting, Scope: vault.OfBox(first.Box), Since: first.Time}) {
		switch {
		case err != nil || !p.goesOn(ctx) || ended.Load(): // the pass meets the same error
			return
		case p.pauses.holds(&e, time.Now()):
		case p.Vault.ListsLag():
			overlapping.Go(func() error {
				defer p.recoverPanic()
				if !p.attempt(work, e) {
					ended.Store(true)
				}
				return nil
			})
			pace.Sleep(ctx, overlapPause)
		case !p.attempt(work, e):
			return
		}
	}
}

// attempt delivers an entry or lets it fail, if that is due. It reports whether to go on with the mailbox.
func (p *pass) attempt(ctx context.Context, listed vault.Entry) bool {
	if listed.Claimed {
		return p.settle(&listed, time.Time{}, vault.ErrClaimed)
	}
	e, err := p.Vault.Load(ctx, listed)
	if err != nil {
		return p.settle(&listed, time.Time{}, err)
	}
	a := p.addresseeOf(&e.Card)
	p.boxes.put(e.Box, a)
	plan := p.planFor(&e, a)
	if !p.isDue(&e, &plan) {
		return false
	}
	var reply wire.Reply
	if !plan.up.IsZero() { // even after its time: all pods may have been down, and not the server
		p.formers.Delete(e.ID)
		e.IsAssigned = p.alive.Rank(p.ready[0], e.Box, shard.SHA256) == 0 // a pod that is cut off may still deliver its share
		if reply, err = p.Drain(ctx, e); errors.Is(err, vaultmail.ErrOtherTenant) {
			p.formers.Store(e.ID, nil)
			plan.route, plan.tells = nil, false // it stays held without an end
		} else if err != nil {
			return p.settle(&e, plan.expires, err)
		}
	}
	switch {
	case reply.Class() == 2:
		p.refusals.end(plan.target)
	case reply.Class() == 5 && (p.believes(plan.target, &e, reply) || !time.Now().Before(plan.expires)):
		err = p.fail(ctx, e, &plan, failure{RuleRefused, reply})
	case reply.Enhanced == wire.ReplyUnreachable.Enhanced && p.Reach(ctx, plan.route, plan.target.domain) != nil: // else it is the server's
		p.outages.noteDown(plan.target)
		return false
	case !p.goesOn(ctx):
		return false // the reply may only say that we stop
	case !p.Vault.Now().Before(plan.expires):
		err = p.fail(ctx, e, &plan, failure{RuleExpired, reply})
	default:
		err = errDeferred
	}
	return p.settle(&e, plan.expires, err)
}

var errDeferred = errors.New("deferred")

// settle notes how an attempt has ended, and reports whether to go on with the mailbox.
func (p *pass) settle(e *vault.Entry, expires time.Time, err error) bool {
	switch now := time.Now(); {
	case err == nil:
		p.done.Add(1)
		fallthrough
	case errors.Is(err, vault.ErrSent), errors.Is(err, vault.ErrNone):
		p.pauses.end(e)
	case errors.Is(err, vault.ErrClaimed):
		// Another pod serves this mailbox. If the claim is still there next time, that pod may have died.
		return !p.pauses.noteClaim(e, now)
	case errors.Is(err, vault.ErrTooFew), errors.Is(err, context.Canceled):
		return false
	case errors.Is(err, vault.ErrDamaged), errors.Is(err, vault.ErrKeyMissing): // the vault's Status counts them
		p.Log.Error(`waiting mail cannot be opened; if no backup helps, "sluice vault drop" removes it`, "entry", e.ID, "id", e.Card.Tracking, "error", err)
		fallthrough
	default:
		p.pauses.extend(e, now, expires)
	}
	return true
}
