package policy

// listedMailbox returns the mailbox of an address that is no alias, and whether its tenant's list has the
// address. A further address stands alone if its mailbox is an alias, or is no longer in the tenant.
func (s *Snapshot) listedMailbox(m Mailbox) (mailbox Mailbox, listed bool) {
	lists := s.ask()
	if !lists.HasMailboxes() {
		return m, false
	}
	tenant := s.TenantOf(m.Domain)
	mailbox, listed = lists.MailboxOf(tenant, m)
	if mailbox != m && (s.TenantOf(mailbox.Domain) != tenant || s.Route(mailbox.Domain) == nil || find(s.aliases, mailbox) != nil) {
		return m, true
	}
	return mailbox, listed
}

// sharedScope returns the Scope of an address that is no alias, and would have own. A further address
// has that of its mailbox, unless it is a postmaster.
func (s *Snapshot) sharedScope(m Mailbox, own *Scope) *Scope {
	if !s.ask().HasMailboxes() || own.postmaster {
		return own
	}
	mailbox, listed := s.listedMailbox(m)
	if person, ok := withoutDetail(m); ok && !listed && find(s.mailboxes, m) == nil && find(s.aliases, person) == nil {
		m = person
		mailbox, _ = s.listedMailbox(m)
	}
	if mailbox == m {
		return own
	}
	return s.ofAddress(mailbox)
}

// withFurther returns some aliases, followed by the joined and the further addresses of m as if they were aliases.
func (s *Snapshot) withFurther(some []*alias, m Mailbox) []*alias {
	all := some[:len(some):len(some)]
	for _, joined := range s.JoinedAddresses(m) {
		all = append(all, &alias{from: joined, to: m})
	}
	lists := s.ask()
	if !lists.HasMailboxes() {
		return all
	}
	for _, further := range lists.FurtherAddresses(s.TenantOf(m.Domain), m) {
		if mailbox, _ := s.listedMailbox(further); mailbox != further && s.TenantOf(further.Domain) == s.TenantOf(m.Domain) && find(s.aliases, further) == nil {
			all = append(all, &alias{from: further, to: m})
		}
	}
	return all
}

// HasMailbox reports whether its tenant's list of mailboxes has a recipient, or the mailbox for which it
// stands. ann+shop@ counts as ann@.
func (s *Snapshot) HasMailbox(to Mailbox) bool {
	_, listed := s.listedMailbox(s.Person(to))
	return listed
}

// LacksMailbox reports whether a recipient, as named in RCPT, is known not to exist: its tenant has
// "recipients: listed", and a complete list without it. Aliases and postmasters always exist. So does an address at an
// alias domain if the same name at the main domain does, also if a role keeps the two apart, but not once it has been
// removed from the list.
func (s *Snapshot) LacksMailbox(to Mailbox) bool {
	person, _ := withoutDetail(to)
	if main := s.MainDomain(to.Domain); main != "" && !s.staysApart(person) && !s.LacksMailbox(Mailbox{to.Local, main}) {
		return false
	}
	lists := s.ask()
	if !lists.HasMailboxes() || s.incomplete {
		return false
	}
	for _, m := range [...]Mailbox{to, person} {
		if _, listed := s.listedMailbox(m); listed || find(s.aliases, m) != nil || isPostmaster(m) {
			return false
		}
	}
	var space [keySpace]byte
	key, domain := to.appendKey(space[:0])
	return !s.Scope(to).postmaster && lists.Decides(s.TenantOf(to.Domain), string(key[domain:]), s.TenantOf)
}
