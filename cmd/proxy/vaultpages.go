package main

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"sluice/internal/filter/sender"
	"sluice/internal/vault"
	"sluice/internal/vault/vaultaccess"
	"sluice/internal/vault/vaultmail"
	"sluice/policy"
	"sluice/reports"
	"sluice/settings"
	"sluice/stream/wire"
)

// deskVault returns the vault as the quarantine and the console need it, or nil if there is none.
func (p *program) deskVault() *vaultaccess.Handle {
	if p.shelving == nil {
		return nil
	}
	courier := p.shelving.courier
	return vaultaccess.Wrap(&vaultaccess.Access{
		Shelves: p.shelving.vault, TenantOf: site{p}.TenantOf, Learn: p.learnFromRelease,
		Release: func(ctx context.Context, e vault.Entry) (wire.Reply, error) {
			return replyToPerson(courier.Release(ctx, e))
		},
		Restore: func(ctx context.Context, e vault.Entry, attached bool) (wire.Reply, error) {
			return replyToPerson(courier.Restore(ctx, e, attached))
		},
	})
}

// replyToPerson turns the courier's own error into a refusal, as the quarantine knows only those of the vault.
func replyToPerson(r wire.Reply, err error) (wire.Reply, error) {
	if errors.Is(err, vaultmail.ErrOtherTenant) {
		return wire.Reply{Code: 550, Enhanced: "5.1.2", Text: "The recipient's domain has been moved or removed"}, nil
	}
	return r, err
}

// lessonTime is how long the answer to a release waits for what is learned from it: 5 s.
const lessonTime = 5 * time.Second

// learnFromRelease does for a message from the vault what modules do when released mail passes them: it vouches for
// its sender, and enters its recipient's report of ham.
func (p *program) learnFromRelease(ctx context.Context, e vault.Entry) {
	ctx, cancel := context.WithTimeout(ctx, lessonTime)
	defer cancel()
	report, conf, name := reports.Report{Ham: true, Implied: true}, p.state.Load().conf, ""
	if p.setReporter(&report, e.Card.Mailbox) != nil {
		return // not reached: the mailbox was a recipient
	}
	if e.Card.Proof == "proven" {
		name = sender.NameOf(e.Card.Author, conf.KnownSites)
	}
	if name != "" {
		conf.knownSenders().Vouch(report.Tenant, name)
	}
	if p.campaigns == nil {
		return
	}
	var err error
	if p.desk.Recall(ctx, &report, e.Card.Tracking) != nil { // the pod that judged it has forgotten it
		err = p.readStored(ctx, &report, e, name)
	}
	if err == nil {
		_, _, _, err = p.desk.Submit(ctx, report)
	}
	if err != nil {
		p.log.Info("nothing learned from a release", "id", e.Card.Tracking)
	}
}

// readStored adds an entry's message to a report. name is that of its authenticated sender, or "".
func (p *program) readStored(ctx context.Context, report *reports.Report, e vault.Entry, name string) error {
	message, err := p.shelving.vault.Open(ctx, e)
	if err != nil {
		return err
	}
	traced, err := p.readReport(ctx, report, message)
	if !traced {
		report.ID, report.Domain = e.Card.Tracking, name
	}
	return err
}

// KeepsCopies reports whether a mailbox's mail gets copies, or that of any mailbox of another owner.
func (s site) KeepsCopies(owner string) bool {
	in := s.inForce()
	name, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if !isTenant {
		return in.Scope(someMailboxOf(owner)).Copies()
	}
	setting := func(owner string) *bool {
		if level, _ := in.Own(owner); level != nil {
			return level.Copies
		}
		return nil
	}
	if top := setting(policy.Everybody); top != nil && *top && (name == "" || setting(owner) == nil) {
		return true
	}
	candidates, terms := []iter.Seq[string]{slices.Values([]string{owner}), slices.Values(s.tenantIndex().copying)}, []string{"copies"}
	if name != "" {
		terms = nil
		for _, domain := range in.DomainsOf(name) {
			terms = append(terms, "copies "+domain)
		}
	}
	for _, term := range terms {
		candidates = append(candidates, s.book.Find(term))
	}
	for _, owners := range candidates {
		for other := range owners {
			if on := setting(other); on != nil && *on {
				if name == "" || other == owner || !strings.HasPrefix(other, policy.TenantOwner) && in.TenantOf(policy.DomainOf(other)) == name {
					return true
				}
			}
		}
	}
	return false
}

// Spools reports whether mail for any mailbox of an owner is taken while its server is down.
func (s site) Spools(owner string) bool {
	in := s.inForce()
	spools := func(rt *policy.Route) bool { return rt != nil && rt.Spool != nil }
	name, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
	if !isTenant {
		return spools(in.Route(policy.DomainOf(owner)))
	}
	if name == "" {
		for other := range s.book.Find(settings.Spool) {
			if spools(in.RouteNamed(other)) { // a provisioned route has its owner's name
				return true
			}
		}
	}
	tenant, _ := s.Tenant(name)
	return s.tenantIndex().spooling[name] || slices.ContainsFunc(tenant.Domains, func(domain string) bool { return spools(in.Route(domain)) })
}

// someMailboxOf returns the mailbox that an owner is, or one of a domain that has no settings of its own.
func someMailboxOf(owner string) policy.Mailbox {
	if m, err := policy.ParseMailbox(owner); err == nil {
		return m
	}
	return policy.Mailbox{Domain: owner}
}
