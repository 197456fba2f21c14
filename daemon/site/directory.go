package site

import (
	"cmp"
	"context"
	"iter"

	"sluice/config/tenant/directory"
	"sluice/config/tenant/mailboxes"
	"sluice/mail/wire"
	"sluice/policy"
)

// DirectorySource returns the settings of a tenant's directory, or "". An operator's replace the file's.
func (s *Site) DirectorySource(tenant string) string {
	return cmp.Or(s.book.MailboxIndex().Directory(tenant), s.conf().Directories.Sources[tenant])
}

// DirectorySources yields each tenant that has a directory, with DirectorySource.
func (s *Site) DirectorySources() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		index := s.book.MailboxIndex()
		for tenant, source := range s.conf().Directories.Sources {
			if index.Directory(tenant) == "" && !yield(tenant, source) {
				return
			}
		}
		for tenant, source := range index.Directories() {
			if _, exists := s.Tenant(tenant); exists && !yield(tenant, source) { // it may have left the file
				return
			}
		}
	}
}

// FileRecipients returns the configuration file's setting recipients for a tenant.
func (s *Site) FileRecipients(tenant string) string {
	if s.conf().Directories.Listed[tenant] {
		return mailboxes.Listed
	}
	return mailboxes.Server
}

// SyncDirectory reads a tenant's directory now, for the console.
func (s *Site) SyncDirectory(ctx context.Context, tenant string, force bool) (directory.Outcome, error) {
	return s.Parts.Directories.Sync(ctx, tenant, force)
}

// LastReading returns how a tenant's directory was last read, for the console. The Outcome is zero if that
// is not known.
func (s *Site) LastReading(tenant string) (o directory.Outcome, hasDirectory bool) {
	if last, known := s.Parts.Directories.Last(tenant); known {
		o = last
	}
	return o, s.DirectorySource(tenant) != ""
}

// digestMembers returns those who get the digest of a group in place of its address.
func (s *Site) digestMembers(group string) (all []string) {
	index := s.book.MailboxIndex()
	if !index.Used() {
		return nil
	}
	tenantOf := func(address string) string { return s.Policy().TenantOf(policy.DomainOf(address)) }
	for _, member := range index.Members(tenantOf(group), group) {
		if tenant, ours := s.TenantOf(policy.DomainOf(member)); ours && tenant == tenantOf(group) && !s.leavesTenant(group, member) {
			all = append(all, member)
		}
	}
	return all
}

// IsListed implements spool.Config.Listed.
func (s *Site) IsListed(tenant string, to wire.Path) bool {
	in := s.Policy()
	return in.TenantOf(to.Domain()) == tenant && in.HasMailbox(policy.Mailbox{Local: to.Local(), Domain: to.Domain()})
}
