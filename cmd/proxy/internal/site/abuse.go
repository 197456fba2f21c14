package site

import (
	"context"
	"slices"
	"time"

	"sluice/console"
	"sluice/internal/filter/abuse"
	"sluice/policy"
	"sluice/settings"
)

// A GuardSite implements abuse.Site and console.Suspensions.
type GuardSite struct{ *Site }

func (s GuardSite) Effect(scope *policy.Scope, f *policy.Finding) abuse.Effect {
	in := s.Policy()
	switch e := in.Effect(&policy.Case{Scope: scope}, f); {
	case e.Off:
		return abuse.Off
	case e.Shadow || e.Action == policy.Deliver || in.Shadow(nil, scope):
		return abuse.Watched
	}
	return abuse.Stops
}

// Admins returns those of the tenant. If it has none, it returns those of all tenants, or else the operators.
func (s GuardSite) Admins(tenant string) []string {
	for _, name := range []string{tenant, ""} {
		t, _ := s.Tenant(name)
		all := slices.Clone(t.Admins)
		if name == tenant { // who is appointed at the top level has no role in other tenants
			for _, r := range s.book.Of(policy.TenantOwner+name, settings.Admin) {
				all = append(all, r.Name)
			}
		}
		if len(all) > 0 {
			return slices.Compact(slices.Sorted(slices.Values(all)))
		}
	}
	return s.Operators()
}

func (s GuardSite) Renew(ctx context.Context) error {
	err := s.Parts.Guard.Renew(ctx)
	if err == nil && len(s.Parts.Guard.List()) == 0 {
		err = s.Parts.CheckRead()
	}
	return err
}

func (s GuardSite) List() (all []console.Suspension) {
	for _, one := range s.Parts.Guard.List() {
		all = append(all, console.Suspension{
			Address: one.Address, Tenant: one.Tenant, Since: one.Since.Truncate(time.Second), Until: one.Until().Truncate(time.Second),
			Reason: one.Reason, Count: one.Count, Of: one.Of, Watched: one.Watched,
		})
	}
	return all
}

func (GuardSite) SenderOf(m policy.Mailbox) string { return abuse.Normalise(m) }

func (s GuardSite) Resume(ctx context.Context, one console.Suspension) error {
	if err := s.Parts.Guard.Resume(ctx, one.Tenant, one.Address); err != abuse.ErrNotSuspended { // else somebody was faster
		return err
	}
	return nil
}
