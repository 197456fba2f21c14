package site

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/mailboxes"
	"sluice/console/backend"
	"sluice/internal/pace"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/tracking"
)

const (
	// maxKnown is how many known mailboxes a server is offered: 2, as one may have been closed.
	maxKnown = 2
	// knownFor is how long a delivery shows that a mailbox exists: a week.
	knownFor = 7 * 24 * time.Hour
	// knownPage is how many messages or listed mailboxes are read at a time: 1,000.
	knownPage = 1000
)

// A mailboxTest tells a typed server that lacks only postmaster@ from one that refuses everybody, by mailboxes that are
// known to exist.
type mailboxTest struct {
	backend.ServerTest
	site       *Site
	state      *State
	postmaster policy.Mailbox // for which the server is asked first
	until      time.Time      // the end of the wait for all replies
}

// run offers the mailboxes, and returns an error if there are some, and all get 5xx.
func (t mailboxTest) run(ctx context.Context) error {
	return t.judgeMailboxes(ctx, func(m policy.Mailbox) probeReply { return t.offer(ctx, m) })
}

// recall is run with remembered replies alone, if one more refusal could get this host banned. Otherwise it returns
// nil, as the server may have a postmaster by now.
func (t mailboxTest) recall(ctx context.Context) error {
	if countRefusals(t.site.probed.listRecent(t.Server)) < maxRefusals {
		return nil
	}
	return t.judgeMailboxes(ctx, t.findReply)
}

// judgeMailboxes returns the error of run. It names no known mailbox, as its reader may have no right to see one.
func (t mailboxTest) judgeMailboxes(ctx context.Context, replyTo func(policy.Mailbox) probeReply) error {
	known := t.choose(ctx)
	if len(known) == 0 {
		return nil
	}
	var last probeReply
	for _, m := range known {
		last = replyTo(m)
		if last.Class() != 5 {
			return nil
		}
	}
	last.Text = wire.WithoutAddresses(last.Text)
	minutes := math.Ceil(time.Until(last.at.Add(refusalSpan)).Minutes())
	return fmt.Errorf("it refuses postmaster@%s and a known mailbox of %s. Fix either, and try again in %.0f min. It said: %s",
		t.postmaster.Domain, last.domain, minutes, quoteReply(last.Reply))
}

// offer asks the server for a mailbox, unless it has lately refused that. Tests that overlap share one probe.
func (t mailboxTest) offer(ctx context.Context, m policy.Mailbox) probeReply {
	reply, _, _ := t.site.probed.offers.Do(t.Server+" "+m.Local+"@"+m.Domain, func() (any, error) {
		if r := t.findReply(m); r.Class() == 5 {
			return r, nil
		}
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // a second click ends the first request
		defer cancel()
		defer time.AfterFunc(time.Until(t.until), cancel).Stop() // no deadline, as in limitProbes
		route := routeToTyped(t.state.Setup.Policy.Route(m.Domain), t.site.fileRoute(t.state, m.Domain), t.ServerTest)
		p := probe{server: t.Server, domain: m.Domain, local: m.Local, route: route}
		t.site.probed.takeSession(p)
		return probeReply{Reply: t.site.ask(ctx, p, nil), domain: m.Domain, at: time.Now()}, nil
	})
	return reply.(probeReply)
}

// findReply returns what the server has last said to a mailbox, or a zero reply.
func (t mailboxTest) findReply(m policy.Mailbox) probeReply {
	for _, r := range slices.Backward(t.site.probed.listRecent(t.Server)) {
		if r.local == m.Local && r.domain == m.Domain {
			return r
		}
	}
	return probeReply{}
}

// choose returns the mailboxes to offer. Those that the server was lately offered come first, so that new mail
// neither changes the result nor leads to more refusals.
func (t mailboxTest) choose(ctx context.Context) (chosen []policy.Mailbox) {
	// A list may be outdated, and the present server may accept any address. So each source gets a place.
	delivered, listed := t.findDelivered(ctx), t.findListed()
	known := slices.Concat(delivered[:min(1, len(delivered))], listed[:min(1, len(listed))], delivered, listed)
	var passed, refused []policy.Mailbox
	for _, r := range t.site.probed.listRecent(t.Server) {
		switch m := (policy.Mailbox{Local: r.local, Domain: r.domain}); {
		case !slices.Contains(known, m):
		case r.Class() == 5:
			refused = append(refused, m)
		default:
			passed = append(passed, m)
		}
	}
	for _, m := range slices.Concat(passed, refused, known) {
		if len(chosen) < maxKnown && !slices.Contains(chosen, m) {
			chosen = append(chosen, m)
		}
	}
	return chosen
}

// findListed returns the mailboxes of the tenant's list that can be offered. One of each domain comes first, as a
// server may refuse a single domain.
func (t mailboxTest) findListed() []policy.Mailbox {
	tenant, isTenant := strings.CutPrefix(t.Owner, policy.TenantOwner)
	if !isTenant {
		tenant = t.state.Setup.Policy.TenantOf(t.Owner)
	}
	list := mailboxes.List{Index: t.site.book.MailboxIndex(), Tenant: tenant, Owns: t.owns}
	var first, others []policy.Mailbox
	hasOne := map[string]bool{} // by domain
	for from := ""; ; {
		page, next := list.Page(from, "", knownPage)
		for _, entry := range page {
			switch m, ok := t.resolve(entry.Address); {
			case !ok:
			case hasOne[m.Domain]:
				others = append(others, m)
			default:
				first, hasOne[m.Domain] = append(first, m), true
			}
		}
		if next == "" || len(first) >= maxKnown {
			return append(first, others...)
		}
		from = next
	}
}

// findDelivered returns the recipients of the owner's latest delivered mail that can be offered. Those with the most
// mail come first, each under one address.
func (t mailboxTest) findDelivered(ctx context.Context) (people []policy.Mailbox) {
	var found []policy.Mailbox
	began := time.Now()
	query := tracking.Query{Owners: []string{t.Owner}, Verdict: string(tracking.Delivered), Since: began.Add(-knownFor), Limit: knownPage}
	for len(found) == 0 && time.Since(began) < pace.Limit(probeWait) { // outgoing mail can fill whole pages
		result, _ := t.site.Parts.SearchMail(ctx, query) // it fails only if the request has ended
		found = t.listRecipients(result.Mail)
		query.Next = result.Next
		if query.Next == "" {
			break
		}
	}
	personOf, messages := t.state.Setup.Policy.Person, map[policy.Mailbox]int{}
	for _, m := range found {
		if messages[personOf(m)] == 0 {
			people = append(people, m)
		}
		messages[personOf(m)]++
	}
	slices.SortStableFunc(people, func(a, b policy.Mailbox) int { return messages[personOf(b)] - messages[personOf(a)] })
	return people
}

// listRecipients returns a mailbox that can be offered for each delivery of incoming mail to it.
func (t mailboxTest) listRecipients(mail []tracking.Outcome) (found []policy.Mailbox) {
	for _, o := range mail {
		if o.IsOutgoing() || o.IsHashed() || o.Server == "" {
			continue
		}
		for _, to := range o.To {
			isDelivered := cmp.Or(to.Verdict, o.Verdict) == string(stream.Delivered)
			if m, ok := t.resolve(tracking.QuoteAddress(to.Address)); ok && isDelivered {
				found = append(found, m)
			}
		}
	}
	return found
}

// resolve returns an address as its server gets it, and whether it can be offered.
func (t mailboxTest) resolve(address string) (m policy.Mailbox, ok bool) {
	m, err := policy.ParseMailbox(address)
	if err != nil {
		return m, false
	}
	m, _ = t.state.Setup.Policy.Alias(m)
	needsUTF8 := wire.PathOf(m.Local, m.Domain).NeedsUTF8() // a probe does not ask for SMTPUTF8
	return m, !strings.EqualFold(m.Local, "postmaster") && !needsUTF8 && t.willUseServer(m.Domain)
}

// owns reports whether a domain is the owner, or a routed one of that tenant. It takes no lock.
func (t mailboxTest) owns(domain string) bool {
	in := t.state.Setup.Policy
	return in.Route(domain) != nil && (t.Owner == domain || t.Owner == policy.TenantOwner+in.TenantOf(domain))
}

// willUseServer reports whether a domain's mail goes to the server once the change is saved.
func (t mailboxTest) willUseServer(domain string) bool {
	keepsItsOwn := domain != t.Owner && len(t.site.book.Of(domain, settings.Servers)) > 0
	return t.owns(domain) && !keepsItsOwn && !slices.Contains(t.Leaving, domain)
}
