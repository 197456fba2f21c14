// Package unrouted finds the site's own mail among that which is refused for want of a route.
//
// Most such mail is strangers' attempts to relay. So a Watch keeps only domains whose MX records lead here, and clients
// that are local or in the site's SPF record. It asks the DNS in the background, slowly. It decides nothing about mail.
package unrouted

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/internal/pace"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
)

const (
	// pause is the time between two look-ups: a second, however many strangers try.
	pause = time.Second
	// mostQueued is how many look-ups wait: 100, and mostPerNetwork for one network of clients: 6. Other mail has its
	// turn when its sender retries.
	mostQueued, mostPerNetwork = 100, 6
	// mostAsked is how many look-ups are remembered: 1,000. They are not repeated for askAgain: 5 minutes.
	mostAsked, askAgain = 1000, 5 * time.Minute
	// life is how long an entry lasts after its last attempt: 2 days, so that a nightly job stays in sight.
	life = 48 * time.Hour
)

// A Site knows what is ours. Its look-ups limit their own time.
type Site interface {
	Policy() *policy.Snapshot
	// IsMXOf reports whether an MX record of a domain leads here, and whether the DNS has answered.
	IsMXOf(ctx context.Context, domain string) (is, isKnown bool)
	// CheckSPF reports whether a domain's SPF record allows a client, and whether only by another domain's record.
	CheckSPF(ctx context.Context, domain string, client netip.Addr) (passes, isIncluded bool)
}

// A Watch has the domains and clients that one pod has seen.
type Watch struct {
	site  Site
	queue chan entry
	asked *lru.Cache[question, time.Time]
	lost  *lru.Cache[string, *time.Time] // by domain or pattern: when its warning ends; zero before its first mail

	mu      sync.Mutex           // guards queued, entries and the times in lost
	queued  map[netip.Prefix]int // how many in queue are from a network
	entries []entry
}

// New returns a Watch. The caller runs it.
func New(site Site) *Watch {
	asked, _ := lru.New[question, time.Time](mostAsked) // fails only for a size of 0
	lost, _ := lru.New[string, *time.Time](mostLost)
	return &Watch{site: site, queue: make(chan entry, mostQueued), asked: asked, lost: lost, queued: map[netip.Prefix]int{}}
}

// Record learns from a transaction that has ended. It does not wait.
func (w *Watch) Record(r *stream.Record) {
	if r.Direction != policy.Incoming {
		return
	}
	for i := range r.Recipients {
		to := &r.Recipients[i]
		if !r.LacksRoute(to) {
			continue
		}
		p := w.site.Policy()
		domain, err := policy.NormalDomain(to.To.Domain())
		if err != nil || p.Route(domain) != nil { // the rule also refuses addresses such as a%b@ours
			continue
		}
		client := r.Peer.Addr().Unmap().WithZone("")
		e := entry{kind: localClient, question: question{client: client}, to: domain, network: networkOf(client), seen: r.Time}
		if policy.IsPublic(client) {
			e.kind, e.domain = listedClient, chooseSPFDomain(p, r.From.Domain())
		}
		w.note(e)
		e.kind, e.question = ownDomain, question{domain: domain}
		w.note(e)
	}
}

// chooseSPFDomain returns the sender's domain if it is ours, and else our first: programs often send as root@localhost.
func chooseSPFDomain(p *policy.Snapshot, sender string) string {
	if p.Receives(policy.Mailbox{Domain: sender}) {
		return sender
	}
	if rt := p.PostmasterRoute(); rt != nil && len(rt.Domains) > 0 {
		return rt.Domains[0]
	}
	return ""
}

// note renews or adds an entry, or lets it wait for its look-up if there is room.
func (w *Watch) note(e entry) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if i := slices.IndexFunc(w.entries, e.isSame); i >= 0 {
		old := &w.entries[i]
		old.seen, old.to = e.seen, e.to
		return
	}
	if e.kind == localClient {
		w.add(e)
		return
	}
	if last, _ := w.asked.Peek(e.question); e.seen.Sub(last) < askAgain || w.queued[e.network] == mostPerNetwork {
		return
	}
	select {
	case w.queue <- e:
		w.queued[e.network]++
		w.asked.Add(e.question, e.seen)
	default:
	}
}

// add keeps a new entry, if need be in place of another. w.mu is held.
func (w *Watch) add(e entry) {
	w.dropEnded(w.site.Policy(), e.seen)
	w.entries = append(w.entries, e)
	if len(w.entries) > problem.MostUnrouted {
		i := findCommonest(w.entries)
		w.entries = slices.Delete(w.entries, i, i+1)
	}
}

// dropEnded removes the entries that are old, or whose mail has a route in p, and turns old warnings into advice. w.mu is held.
func (w *Watch) dropEnded(p *policy.Snapshot, now time.Time) {
	for _, e := range w.entries {
		if p.Route(e.to) != nil {
			w.asked.Remove(e.question) // it may soon lose that route again
		}
	}
	w.entries = slices.DeleteFunc(w.entries, func(e entry) bool { return now.Sub(e.seen) >= life || p.Route(e.to) != nil })
	for i, e := range w.entries {
		if e.kind == lostDomain && !now.Before(e.warnsUntil) {
			w.entries[i].kind = ownDomain
		}
	}
}

func (w *Watch) listEntries(now time.Time) []entry {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dropEnded(w.site.Policy(), now)
	return slices.Clone(w.entries)
}

// Run does the look-ups until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	again := time.Tick(askAgain)
	for ctx.Err() == nil {
		select {
		case e := <-w.queue:
			w.lookUp(ctx, e)
			pace.Sleep(ctx, pause)
		case <-again:
			w.dropMoved(ctx)
		case <-ctx.Done():
		}
	}
}

// lookUp adds an entry from the queue if the DNS shows it to be ours.
func (w *Watch) lookUp(ctx context.Context, e entry) {
	var isOurs, isIncluded bool
	if e.kind == ownDomain {
		isOurs, _ = w.site.IsMXOf(ctx, e.domain)
	} else if isOurs, isIncluded = w.site.CheckSPF(ctx, e.domain, e.client); isIncluded {
		e.kind = providersClient
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queued[e.network]--
	if w.queued[e.network] == 0 {
		delete(w.queued, e.network)
	}
	if isOurs && !slices.ContainsFunc(w.entries, e.isSame) {
		if e.kind == ownDomain {
			w.markIfLost(&e)
		}
		w.add(e)
	}
}

// ListProblems returns a problem for each entry, the commonest last. clientIP is privacy.client_ip.
func (w *Watch) ListProblems(clientIP string, now time.Time) (all []problem.Problem) {
	left := w.listEntries(now)
	for len(left) > 0 {
		i := findCommonest(left)
		all = slices.Insert(all, 0, left[i].describe(clientIP))
		left = slices.Delete(left, i, i+1)
	}
	return all
}
