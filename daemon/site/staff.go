package site

import (
	"slices"

	"sluice/config/settings"
	"sluice/config/tenant/audit"
	"sluice/config/tenant/factor"
	"sluice/daemon/assemble"
	"sluice/policy"
)

// Trail implements backend.Site.
func (s *Site) Trail() *audit.Trail { return s.Parts.Trail }

// Factors implements backend.SecondFactors, as the next two methods do.
func (s *Site) Factors() *factor.Verifier {
	if !s.Durable() {
		return nil
	}
	return &s.factors
}

func (s *Site) FileRequiresFactor(tenant string) bool { return s.conf().RequiresFactor[tenant] }

func (s *Site) RequiresFactor(tenant string) bool {
	return s.FileRequiresFactor(tenant) || len(s.book.Of(policy.TenantOwner+tenant, factor.Setting)) > 0 || tenant != "" && s.RequiresFactor("")
}

// FindStaffByMail returns the first tenant with staff who may sign in by mail alone. "" is the top level.
func (s *Site) FindStaffByMail() (tenant string, found bool) {
	for _, name := range slices.Concat([]string{""}, s.Policy().Tenants()) {
		if s.hasStaff(name) && !s.Issuers().Required(name).CoversStaff() && !s.RequiresFactor(name) {
			return name, true
		}
	}
	return "", false
}

func (s *Site) hasStaff(tenant string) bool {
	t, owner := s.tenantIndex().written(tenant), policy.TenantOwner+tenant
	return t != nil && len(t.Admins)+len(t.Helpdesk) > 0 || tenant == "" && len(s.conf().Console.Operators) > 0 ||
		len(s.book.Of(owner, settings.Admin))+len(s.book.Of(owner, settings.Helpdesk)) > 0 || s.book.MailboxIndex().HasRoles(tenant)
}

// ListLockedOut returns the operators who cannot sign in with their rights, because of oidc.required.
func (s *Site) ListLockedOut() []string {
	return slices.DeleteFunc(s.Operators(), func(address string) bool {
		_, found := assemble.FindLockOut(s.Policy(), address, s.Issuers().Required)
		return !found
	})
}

// ListNotified returns who is mailed about a tenant's users: its admins, or else those of all tenants, or else the operators.
func (s *Site) ListNotified(tenant string) []string {
	if t, exists := s.Tenant(tenant); exists {
		if own := s.listAdmins(t); len(own) > 0 {
			return own
		}
	}
	if top, _ := s.Tenant(""); len(top.Admins) > 0 { // only the file gives a role in all tenants
		return slices.Compact(slices.Sorted(slices.Values(top.Admins)))
	}
	return s.Operators()
}
