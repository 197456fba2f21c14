package main

import (
	"cmp"
	"context"
	"iter"

	"sluice/console"
	"sluice/internal/tenant/directory"
	"sluice/internal/tenant/mailboxes"
	"sluice/policy"
	"sluice/stream/wire"
)

// directoryAuthor is the author of what was read from a directory, as the list of changes shows it.
const directoryAuthor = "ldap"

// openDirectories makes the part that reads directories. Call it when there is a book.
func (p *program) openDirectories() {
	s, index := site{p}, p.book.MailboxIndex()
	p.follower = directory.NewFollower(directory.Config{
		Sources: s.directorySources, Source: s.directorySource, Dial: directory.DialBy(p.dns.LookupServer), Pods: p.pod, Log: p.log,
		List: func(tenant string) (mailboxes.List, func(string) bool) {
			s.Refresh()
			owns := func(domain string) bool { name, ok := s.TenantOf(domain); return ok && name == tenant }
			return mailboxes.List{Index: index, Tenant: tenant, Owns: owns}, p.console.ReservedIn(tenant)
		},
		Save: func(ctx context.Context, plan *mailboxes.Plan) error {
			return p.book.PutMailboxes(ctx, directoryAuthor, plan)
		},
		Ready: func() bool { return p.unready.Load() == nil && !s.Incomplete() },
	})
	index.SetRules(mailboxes.Rules{Recipients: s.FileRecipients, Reading: p.follower.Reading})
}

// directorySource returns the settings of a tenant's directory, or "". An operator's replace the file's.
func (s site) directorySource(tenant string) string {
	return cmp.Or(s.book.MailboxIndex().Directory(tenant), s.conf().Directories.Sources[tenant])
}

// directorySources yields each tenant that has a directory, with directorySource.
func (s site) directorySources() iter.Seq2[string, string] {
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
func (s site) FileRecipients(tenant string) string {
	if s.conf().Directories.Listed[tenant] {
		return mailboxes.Listed
	}
	return mailboxes.Server
}

// SyncDirectory reads a tenant's directory now, for the console.
func (s site) SyncDirectory(ctx context.Context, tenant string, force bool) (directory.Outcome, error) {
	return s.follower.Sync(ctx, tenant, force)
}

// LastReading returns how a tenant's directory was last read, for the console. The Outcome is zero if that
// is not known.
func (s site) LastReading(tenant string) (o directory.Outcome, hasDirectory bool) {
	if last, known := s.follower.Last(tenant); known {
		o = last
	}
	return o, s.directorySource(tenant) != ""
}

// directoryProblems returns the lines about directories for the status page.
func (p *program) directoryProblems() (all []console.Problem) {
	for _, one := range p.follower.Problems() {
		all = append(all, console.Problem{What: one.What, Remedy: one.Remedy, Soon: true})
	}
	return all
}

// digestMembers returns those who get the digest of a group in place of its address.
func (s site) digestMembers(group string) (all []string) {
	index := s.book.MailboxIndex()
	if !index.Used() {
		return nil
	}
	tenantOf := func(address string) string { return s.inForce().TenantOf(policy.DomainOf(address)) }
	for _, member := range index.Members(tenantOf(group), group) {
		if tenant, ours := s.TenantOf(policy.DomainOf(member)); ours && tenant == tenantOf(group) && !s.leavesTenant(group, member) {
			all = append(all, member)
		}
	}
	return all
}

// isListed implements spool.Config.Listed.
func (s site) isListed(tenant string, to wire.Path) bool {
	in := s.inForce()
	return in.TenantOf(to.Domain()) == tenant && in.HasMailbox(policy.Mailbox{Local: to.Local(), Domain: to.Domain()})
}
