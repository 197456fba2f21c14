package site

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"sluice/internal/mail/mailaddr"
	"sluice/internal/tenant/mailboxes"
	"sluice/policy"
	"sluice/settings"
	"sluice/stream"
	"sluice/stream/wire"
	"sluice/tracking"
)

const (
	// maxKnown is how many known mailboxes a server is offered: 2, as one may have been closed.
	maxKnown = 2
	// knownFor is how long a delivery shows that a mailbox exists: a week.
	knownFor = 7 * 24 * time.Hour
)

// A mailboxTest tells a typed server that lacks only postmaster@ from one that refuses everybody, by mailboxes that are
// known to exist.
type mailboxTest struct {
	site    *Site
	state   *State
	owner   string   // the domain or tenant that gets the server
	leaving []string // domains that the same change removes
	server  string
	inside  bool // as in Site.Test
}

// run offers the mailboxes, and returns an error if there are some, and all get 5xx.
func (t mailboxTest) run(ctx context.Context) error {
	refusals := t.listRefusals()
	untried := t.chooseUntried(ctx, refusals)
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	for _, m := range untried {
		route := routeToTyped(ctx, t.state.Setup.Policy.Route(m.Domain), t.site.fileRoute(t.state, m.Domain), t.server, t.inside)
		p := probe{server: t.server, domain: m.Domain, local: m.Local, route: route}
		t.site.probed.takeSession(p)
		r := t.site.ask(ctx, p)
		if r.Class() != 5 {
			return nil
		}
		refusals = append(refusals, probeReply{Reply: r, domain: m.Domain, at: time.Now()})
	}
	return explainRefusals(refusals)
}

// recall returns the error of run if that follows from remembered refusals alone. It does not contact the server.
func (t mailboxTest) recall(ctx context.Context) error {
	refusals := t.listRefusals()
	if len(refusals) == 0 || len(t.chooseUntried(ctx, refusals)) > 0 {
		return nil
	}
	return explainRefusals(refusals)
}

// explainRefusals returns nil if there are none. It names no mailbox, as its reader may have no right to see one.
func explainRefusals(refusals []probeReply) error {
	if len(refusals) == 0 {
		return nil
	}
	last := refusals[len(refusals)-1]
	last.Text = wire.WithoutAddresses(last.Text)
	minutes := math.Ceil(time.Until(last.at.Add(refusalSpan)).Minutes())
	return fmt.Errorf("it refuses a known mailbox of %s. Fix that and try again in %.0f min; until then Sluice remembers its reply: %s",
		last.domain, minutes, quoteReply(last.Reply))
}

// listRefusals returns the server's recent refusals of mailboxes that will use it.
func (t mailboxTest) listRefusals() []probeReply {
	return slices.DeleteFunc(t.site.probed.listRecent(t.server), func(r probeReply) bool {
		return r.local == "" || r.Class() != 5 || !t.willUseServer(r.domain)
	})
}

// chooseUntried returns the mailboxes to offer. Those that were refused count towards maxKnown, so that new mail does
// not lead to more refusals.
func (t mailboxTest) chooseUntried(ctx context.Context, refusals []probeReply) (untried []policy.Mailbox) {
	room := maxKnown - len(refusals)
	if room <= 0 {
		return nil
	}
	// A list may be outdated, and the present server may accept any address. So each source gets a place.
	listed := t.findListed()
	first := listed[:min(1, len(listed))]
	for _, m := range slices.Concat(first, t.findDelivered(ctx), listed) {
		wasRefused := slices.ContainsFunc(refusals, func(r probeReply) bool { return r.local == m.Local && r.domain == m.Domain })
		if len(untried) < room && !wasRefused && !slices.Contains(untried, m) {
			untried = append(untried, m)
		}
	}
	return untried
}

// findListed returns the first mailboxes of the tenant's list that can be offered.
func (t mailboxTest) findListed() (found []policy.Mailbox) {
	tenant, isTenant := strings.CutPrefix(t.owner, policy.TenantOwner)
	if !isTenant {
		tenant = t.state.Setup.Policy.TenantOf(t.owner)
	}
	list := mailboxes.List{Index: t.site.book.MailboxIndex(), Tenant: tenant, Owns: t.owns}
	for from := ""; ; {
		page, next := list.Page(from, "", maxKnown)
		for _, entry := range page {
			if m, ok := t.resolve(entry.Address); ok {
				found = append(found, m)
			}
		}
		if next == "" || len(found) >= maxKnown {
			return found
		}
		from = next
	}
}

// findDelivered returns the recipients of the owner's latest delivered mail that can be offered.
func (t mailboxTest) findDelivered(ctx context.Context) (found []policy.Mailbox) {
	query := tracking.Query{Owners: []string{t.owner}, Verdict: string(tracking.Delivered), Since: time.Now().Add(-knownFor)}
	result, _ := t.site.Parts.SearchMail(ctx, query) // it fails only if the request has ended
	for _, o := range result.Mail {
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

// resolve returns the mailbox behind an address, and whether it can be offered.
func (t mailboxTest) resolve(address string) (m policy.Mailbox, ok bool) {
	m, err := policy.ParseMailbox(mailaddr.Lower(address))
	if err != nil {
		return m, false
	}
	in := t.state.Setup.Policy
	m, _ = in.Alias(m)
	if person := in.Person(m); t.willUseServer(person.Domain) {
		m = person
	}
	needsUTF8 := wire.PathOf(m.Local, m.Domain).NeedsUTF8() // a probe does not ask for SMTPUTF8
	return m, m.Local != "postmaster" && !needsUTF8 && t.willUseServer(m.Domain)
}

// owns reports whether a domain is the owner, or a routed one of that tenant. It takes no lock.
func (t mailboxTest) owns(domain string) bool {
	in := t.state.Setup.Policy
	return in.Route(domain) != nil && (t.owner == domain || t.owner == policy.TenantOwner+in.TenantOf(domain))
}

// willUseServer reports whether a domain's mail goes to the server once the change is saved.
func (t mailboxTest) willUseServer(domain string) bool {
	keepsItsOwn := domain != t.owner && len(t.site.book.Of(domain, settings.Servers)) > 0
	return t.owns(domain) && !keepsItsOwn && !slices.Contains(t.leaving, domain)
}
