package site

import (
	"context"
	"time"

	"sluice/console/backend"
	"sluice/filter/abuse"
	"sluice/policy"
)

// A GuardSite implements abuse.Site and backend.Suspensions.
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

func (s GuardSite) Admins(tenant string) []string { return s.ListNotified(tenant) }

func (s GuardSite) Renew(ctx context.Context) error {
	err := s.Parts.Guard.Renew(ctx)
	if err == nil && len(s.Parts.Guard.List()) == 0 {
		err = s.Parts.CheckRead()
	}
	return err
}

func (s GuardSite) List() (all []backend.Suspension) {
	for _, one := range s.Parts.Guard.List() {
		all = append(all, backend.Suspension{
			Address: one.Address, Tenant: one.Tenant, Since: one.Since.Truncate(time.Second), Until: one.Until().Truncate(time.Second),
			Reason: one.Reason, Count: one.Count, Of: one.Of, Watched: one.Watched,
		})
	}
	return all
}

func (GuardSite) SenderOf(m policy.Mailbox) string { return abuse.Normalise(m) }

func (s GuardSite) Resume(ctx context.Context, one backend.Suspension) error {
	if err := s.Parts.Guard.Resume(ctx, one.Tenant, one.Address); err != abuse.ErrNotSuspended { // else somebody was faster
		return err
	}
	return nil
}
