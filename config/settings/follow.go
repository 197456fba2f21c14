package settings

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	lists "sluice/config/tenant/mailboxes"
	"sluice/policy"
	"sluice/policy/tenure"
)

// The configuration file does not say who a tenant is. So each file is compared with the deeds, and a tenant is known
// by its domains:
//
//	a name that has one of its domains          is the same tenant, also if it was away
//	a name that has one of an earlier holder's  is that holder again
//	a name with all domains of one that leaves  is that tenant, renamed
//	any other name                              is a new customer
//
// A domain whose holder changes is cleared as if the API had moved it. Only between a tenant and none, if that tenant
// leaves or the domain had none, does it take its mail and its records along.
//
// A pod does this once for each file that it loads, so pods with different files do not undo each other's deeds.

// fileAuthor is the author of the changes that follow from the file.
const fileAuthor = "the configuration file"

// A following is the comparison of one file with the deeds.
type following struct {
	*clearing
	file   *baseline
	in     *policy.Snapshot
	before map[string]*deed // by owner
	first  bool             // there are no deeds yet

	names   map[string]string   // by Holder: the name that it had until now
	held    map[string][]string // by Holder: the domains that it had until now
	holders map[string]string   // by the name of a tenant of the file: its Holder
	renamed map[string]bool     // by Holder

	carried  map[recordKey]checked // what is saved after the removals
	chosen   map[string]bool       // by owner: operators chose its carried servers
	passages []tenure.Passage
}

// FollowFile implements tenure.Ledger.
func (p People) FollowFile(ctx context.Context) []tenure.Passage {
	f := &following{
		clearing: p.newClearing(), file: p.file.Load(), in: p.inForce.Load(), before: p.deeds.all(),
		names: map[string]string{}, held: map[string][]string{}, holders: map[string]string{}, renamed: map[string]bool{},
		carried: map[recordKey]checked{}, chosen: map[string]bool{},
	}
	f.first = f.before[policy.Everybody] == nil
	if f.first {
		f.begin()
	}
	for owner, d := range f.before {
		if name, is := strings.CutPrefix(owner, policy.TenantOwner); is && name != "" && !d.Left {
			f.names[d.now().Holder] = name
		} else if !is && !strings.Contains(owner, "@") && !d.Left {
			f.held[d.now().Holder] = append(f.held[d.now().Holder], owner)
		}
	}
	f.followTenants()
	f.followDomains()
	f.followAliases()
	f.save(context.WithoutCancel(ctx))
	return f.passages
}

// begin makes the first deeds. Names that have records and no holder have left the file earlier, who knows with what.
func (f *following) begin() {
	began := era{}
	if !f.book.memory.empty() {
		began.Since = atOnce
	}
	f.setDeed(policy.Everybody, &deed{Eras: []era{began}})
	for i := range f.book.memory {
		for owner, p := range f.book.memory.shard(i) {
			owner = tenantIfGroup(owner)
			name, isTenant := strings.CutPrefix(owner, policy.TenantOwner)
			switch domain := policy.DomainOf(owner); {
			case !p.hasSetting(f.now) || f.before[owner] != nil:
			case isTenant && name != "" && !f.exists(name):
				f.setDeed(owner, &deed{Eras: []era{{Holder: name}}, Left: true, Bound: true})
			case !isTenant && f.in.Route(domain) == nil && !f.book.WasClaimed(domain):
				f.setDeed(domain, &deed{Eras: []era{{}}, Left: true})
			}
		}
	}
}

// hasSetting reports whether there is anything to inherit.
func (p packed) hasSetting(now int64) bool {
	for r, rest := p.next(); r.raw != nil; r, rest = rest.next() {
		if r.isSetting(now) {
			return true
		}
	}
	return false
}

// exists reports whether the new file or the API has a tenant.
func (f *following) exists(name string) bool {
	_, inFile := f.file.tenants[name]
	return inFile || f.book.HasTenant(name)
}

// leaves returns the name of a Holder that the new file lacks.
func (f *following) leaves(holder string) (name string, is bool) {
	name, had := f.names[holder]
	return name, had && !f.exists(name)
}

func (f *following) followTenants() {
	for _, name := range slices.Sorted(maps.Keys(f.file.tenants)) {
		domains := slices.DeleteFunc(slices.Clone(f.in.DomainsOf(name)), func(domain string) bool {
			_, inFile := f.file.patterns[domain]
			return !inFile
		})
		d := f.followTenant(name, domains)
		f.holders[name] = d.now().Holder
		if bound := len(domains) > 0 && !d.Bound; bound || d != f.before[policy.TenantOwner+name] {
			d = d.edit()
			d.Bound = d.Bound || bound
			f.setDeed(policy.TenantOwner+name, d)
		}
	}
	for holder := range f.names {
		if name, is := f.leaves(holder); is {
			f.setDeed(policy.TenantOwner+name, f.before[policy.TenantOwner+name].leave())
		}
	}
}

// gatherEvidence returns what is known of a name that the file has with these domains.
func (f *following) gatherEvidence(name string, domains []string) evidence {
	e := evidence{isFirst: f.first && f.before[policy.TenantOwner+name] == nil, isProvided: f.book.HasTenant(name), hasDomains: len(domains) > 0}
	e.deed, e.isKnown = f.book.tenantDeed(name)
	e.predecessor, e.hasPredecessor = f.findPredecessor(domains)
	for _, domain := range domains {
		if d := f.book.domainDeed(domain); d != nil {
			e.domains = append(e.domains, d)
		}
	}
	for _, one := range e.deed.Eras {
		if other, is := f.names[one.Holder]; is && other != name && f.exists(other) || f.renamed[one.Holder] {
			e.elsewhere = append(e.elsewhere, one.Holder)
		}
	}
	e.isHolderNamed = f.names[e.deed.now().Holder] != ""
	return e
}

// followTenant returns the deed of a name that the file has with these domains, and moves its records.
func (f *following) followTenant(name string, domains []string) *deed {
	e, owner := f.gatherEvidence(name, domains), policy.TenantOwner+name
	switch d := e.deed; identify(e) {
	case firstHolder:
		return &deed{Eras: []era{{Holder: name}}}
	case sameHolder:
		return d
	case renamedHolder:
		return f.rename(name, e.predecessor)
	case unusedName:
		began, _ := f.book.deedsBegan()
		return &deed{Eras: []era{{Holder: name, Since: began}}}
	case lastHolder:
		d = d.edit()
		d.Left = false
		return d
	case earlierHolder:
		return f.giveBack(name, d, e.findEra())
	default:
		f.clearTenant(owner)
		f.passages = append(f.passages, tenure.Passage{Event: tenure.Reused, To: name})
		d = d.passTo(holderFor(name, d.now().Number+1))
		d.Bound = false
		return d
	}
}

// giveBack gives a name to the holder of an earlier era, with his records, and returns its deed.
func (f *following) giveBack(name string, d *deed, back int) *deed {
	owner := policy.TenantOwner + name
	f.clearTenant(owner)
	f.passages = append(f.passages, tenure.Passage{Event: tenure.Returned, To: name})
	for _, one := range append(f.book.below.of(groupsPrefix+name), owner) {
		f.bringBack(one, d.Eras[back:])
	}
	for _, domain := range f.book.below.of(owner) {
		if _, _, claimed := f.book.Claim(domain); !claimed && f.wasClaimedBy(domain, name, d.Eras[back+1].Cut) {
			f.bringBackDomain(domain, d.Eras[back:])
		}
	}
	return d.passTo(d.Eras[back].Holder)
}

// wasClaimedBy reports whether the file has ended a tenant's claim of a domain, just before a time.
func (f *following) wasClaimedBy(domain, tenant string, cut int64) bool {
	latest, before := f.book.single(domain, domainNumber)
	return string(latest.who) == fileAuthor && latest.version.time < cut && string(before.value) == tenant
}

// findPredecessor returns the Holder that leaves the file, and all of whose domains are among these.
func (f *following) findPredecessor(domains []string) (holder string, ok bool) {
	for _, domain := range domains {
		d := f.before[domain]
		if d == nil || d.Left {
			continue
		}
		lacks := func(other string) bool { return !slices.Contains(domains, other) && !f.isClaimed(other) }
		if _, leaves := f.leaves(d.now().Holder); leaves && !slices.ContainsFunc(f.held[d.now().Holder], lacks) {
			return d.now().Holder, true
		}
	}
	return "", false
}

func (f *following) isClaimed(domain string) bool {
	_, _, is := f.book.Claim(domain)
	return is && !f.file.has(domain)
}

// rename gives a Holder another name, and returns its deed. Tokens and clients do not go along: they would be a
// stranger's way in if the file has only given all domains to a new customer.
func (f *following) rename(name, holder string) *deed {
	from := f.names[holder]
	owner, old := policy.TenantOwner+name, policy.TenantOwner+from
	f.passages, f.renamed[holder] = append(f.passages, tenure.Passage{Event: tenure.Renamed, From: from, To: name}), true
	isSecret := func(number byte) bool { return number == tokenNumber || number == clientNumber }
	d, known := f.book.tenantDeed(name)
	f.clearTenant(owner)
	switch began, _ := f.book.deedsBegan(); {
	case !known:
		d = &deed{Eras: []era{{Holder: holder, Since: began}}}
	case d.now().Holder != holder:
		d = d.passTo(holder)
	default: // it has had this name last, with these secrets
		d = d.edit()
		d.Left = false
		maps.DeleteFunc(f.changes, func(k recordKey, _ checked) bool { return k.owner == owner && isSecret(k.kind) })
	}
	d.Also = addNames(d.Also, namesOf(from, f.before[old]))
	for r, rest := recordsOf(&f.book.memory, old).next(); r.raw != nil; r, rest = rest.next() {
		if r.isSetting(f.now) && !isSecret(r.kind) {
			f.carry(old, owner, r, string(r.value))
		}
	}
	for _, g := range f.book.below.of(groupsPrefix + from) {
		_, own, _ := policy.ParseGroupOwner(g)
		for r, rest := recordsOf(&f.book.memory, g).next(); r.raw != nil; r, rest = rest.next() {
			if r.isSetting(f.now) {
				f.carry(g, policy.GroupOwner(name, own), r, string(r.value))
			}
		}
	}
	for _, domain := range f.book.DomainsOf(from) {
		r, _ := f.book.single(domain, domainNumber)
		f.carry(domain, domain, r, name)
		f.retag(domain, from, name)
	}
	return d
}

func addNames(all, more []formerName) []formerName {
	for _, n := range more {
		if !slices.Contains(all, n) {
			all = append(all, n)
		}
	}
	return all[max(0, len(all)-maxEras):]
}

// probeOf returns a domain for which policy answers as for a pattern.
func probeOf(pattern string) string {
	if policy.IsPattern(pattern) {
		return "sluice-any" + strings.TrimPrefix(pattern, "*")
	}
	return pattern
}

func (f *following) followDomains() {
	domains := map[string]bool{}
	for pattern := range f.file.patterns {
		domains[pattern] = true
	}
	for owner := range f.before {
		if !strings.HasPrefix(owner, policy.TenantOwner) && !strings.Contains(owner, "@") {
			domains[owner] = true
		}
	}
	patterns := false // have changed
	for _, domain := range slices.Sorted(maps.Keys(domains)) {
		f.followDomain(domain, true)
		patterns = patterns || policy.IsPattern(domain) && f.deeds[domain] != nil
	}
	if patterns && !f.first {
		for _, domain := range f.book.findDomains() {
			if !domains[domain] {
				f.followDomain(domain, false)
			}
		}
	}
}

// findDomains returns the domains that records are about, or mention, sorted.
func (b *Book) findDomains() []string {
	all := map[string]bool{}
	for i := range b.memory {
		for owner, p := range b.memory.shard(i) {
			if !strings.HasPrefix(tenantIfGroup(owner), policy.TenantOwner) {
				all[policy.DomainOf(owner)] = true
			}
			for r, rest := p.next(); r.raw != nil; r, rest = rest.next() {
				for _, domain := range r.mentioned() {
					all[domain] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// followDomain compares a domain or a pattern with its deed. named is false if only a pattern has it.
func (f *following) followDomain(domain string, named bool) {
	old, own := f.book.domainDeed(domain), f.before[domain]
	tenant := f.in.TenantOf(probeOf(domain))
	holder, inFile := f.holders[tenant]
	if claimant, _, _ := f.book.Claim(domain); f.isClaimed(domain) && (f.renamed[f.book.holderOf(claimant)] || slices.Contains(f.removed, domain)) {
		return // the policy does not know yet what has become of its claim
	} else if !inFile {
		holder = f.book.holderOf(tenant)
	}
	_, written := f.file.patterns[domain]
	if claim, before := f.book.single(domain, domainNumber); written && own == nil && !f.first && claim.raw != nil && len(claim.value) == 0 {
		old = &deed{Eras: []era{{Holder: string(before.value) + "\t"}}, Left: true} // the API has removed it from whoever had that name
	}
	switch {
	case tenant == "" && !written && !f.file.has(probeOf(domain)): // "*" alone gives it to nobody
		if own != nil && !own.Left {
			f.setDeed(domain, own.leave())
			f.suspendSessions(domain, own.now().Holder)
			f.passages = append(f.passages, tenure.Passage{Event: tenure.Dropped, Domain: domain, From: f.nameOf(own.now().Holder)})
		}
		return
	case old == nil || f.first && own == nil:
		if named {
			f.setDeed(domain, &deed{Eras: []era{{Holder: holder}}})
		}
		return
	}
	d := old.edit()
	was := old.now().Holder
	_, leaves := f.leaves(was)
	switch from := f.nameOf(was); {
	case was == holder:
		if f.renamed[holder] || old.Left {
			f.retag(domain, from, tenant)
		}
		if !named || own != nil && !own.Left {
			return
		}
		f.resumeSessions(domain, holder)
	case !old.Left && (was == "" || tenant == "" && leaves):
		theirs, _ := f.book.tenantDeed(from)
		along := append(d.broughtAlong(), namesOf(from, theirs)...)
		for i := range along {
			along[i].Heir = holder
		}
		d.Also, d.Eras[len(d.Eras)-1].Holder = addNames(d.Also, along), holder
		f.retag(domain, from, tenant)
		f.resumeSessions(domain, holder)
	default:
		if from != tenant || !old.Left {
			f.passages = append(f.passages, tenure.Passage{Event: tenure.Moved, Domain: domain, From: from, To: tenant})
		}
		f.move(domain, d, holder)
		if tenant == "" { // only the tenant's list may have it misspelt
			f.suspendSessions(domain, was)
		} else {
			f.endSessions(domain)
		}
		d = d.passTo(holder)
	}
	d.Left = false
	f.setDeed(domain, d)
}

// nameOf returns the name that a Holder has had last.
func (f *following) nameOf(holder string) string {
	if name, is := f.names[holder]; is {
		return name
	}
	name, _, _ := strings.Cut(holder, "\t")
	return name
}

// move removes the records of a domain, and brings back those that its new holder has had. A claim stays: the file may
// give the domain up again.
func (f *following) move(domain string, d *deed, holder string) {
	claim := recordKey{domain, domainNumber, ""}
	_, ended := f.changes[claim]
	f.removeDomain(domain)
	if !ended {
		delete(f.changes, claim)
	}
	for i, e := range slices.Backward(d.Eras[:len(d.Eras)-1]) {
		if e.Holder == holder {
			f.bringBackDomain(domain, d.Eras[i:])
			return
		}
	}
}

func (f *following) bringBackDomain(domain string, eras []era) {
	for _, owner := range append(f.book.below.of(domain), domain) {
		if !strings.HasPrefix(owner, policy.TenantOwner) && policy.DomainOf(owner) == domain {
			f.bringBack(owner, eras)
		}
	}
}

// bringBack saves again the records that the file has removed at the end of the first of these eras, so that a slip of
// the pen can be undone. They are remembered for 90 days.
func (f *following) bringBack(owner string, eras []era) {
	var key record // of the setting that is dealt with
	removed := false
	for r, rest := recordsOf(&f.book.memory, owner).next(); r.raw != nil; r, rest = rest.next() {
		switch {
		case r.version.time >= eras[1].Cut, key.raw != nil && key.compareKey(r) == 0 && !removed:
		case string(r.who) == fileAuthor && len(r.value) == 0 && r.version.time >= eras[0].Cut:
			key, removed = r, true
		default:
			wanted := removed && key.compareKey(r) == 0
			key, removed, r.flags = r, false, r.flags&^replaced
			if wanted && r.isSetting(f.now) && !f.isOvertaken(owner, r) {
				f.carry(owner, owner, r, string(r.value))
			}
		}
	}
}

// isOvertaken reports whether a record mentions an address that has changed hands since, other than with its owner.
func (f *following) isOvertaken(owner string, r record) bool {
	return slices.ContainsFunc(r.addresses(), func(address string) bool {
		if policy.DomainOf(address) == policy.DomainOf(owner) {
			return f.book.mailboxDeed(address).now().Cut > r.version.time
		}
		return f.book.heldSince(address) > r.version.time
	})
}

// retag gives another name of a tenant to the records below a domain that have it in their values.
func (f *following) retag(domain, from, to string) {
	if from == to {
		return
	}
	for _, owner := range append(f.book.below.of(domain), domain) {
		if strings.HasPrefix(owner, policy.TenantOwner) || policy.DomainOf(owner) != domain {
			continue
		}
		for r, rest := recordsOf(&f.book.memory, owner).next(); r.raw != nil; r, rest = rest.next() {
			if value := retagged(r, from, to); r.holds(f.now) && value != "" {
				f.carry(owner, owner, r, value)
			}
		}
	}
}

// retagged returns the value of a mailbox's entry or a DKIM key for another tenant, or "" if it is not one of from.
func retagged(r record, from, to string) string {
	if slices.Contains(entryNumbers[:], r.kind) {
		return lists.ParseEntry(string(r.value)).Retag(from, to).Value()
	}
	var key map[string]any
	if r.kind != kindOf(DKIM).number || json.Unmarshal(r.value, &key) != nil || key["tenant"] != from {
		return ""
	}
	key["tenant"] = to
	value, _ := json.Marshal(key) // it was JSON
	return string(value)
}

// carry saves a record of one owner with a value for an owner, who may be the same.
func (f *following) carry(from, to string, r record, value string) {
	c := f.replacing(to, r, value)
	for _, there := range recordsOf(&f.book.memory, to).ofKind(r.kind) {
		if there.compareKey(r) == 0 {
			c.replaces = max(c.replaces, there.version.time)
			break
		}
	}
	if r.until != 0 {
		c.Until = r.export(from, nil).Until
	}
	if c.Kind == Servers {
		f.chosen[to] = len(f.book.chosenByOperators(from, r)) == len(strings.Fields(value))
	}
	f.carried[recordKey{to, r.kind, c.Name}] = c
}

// followAliases notes the aliases of the file that are new, or lead elsewhere.
func (f *following) followAliases() {
	follow := func(aliases map[string]string) {
		for alias, to := range aliases {
			alias, to = normalMailbox(alias), normalMailbox(to)
			switch d := f.before[alias]; {
			case f.first && d == nil: // it keeps the mail that it has
				f.setDeed(alias, &deed{Eras: []era{{}}, To: to})
			case d == nil || d.To != to && !f.hasAlias(alias):
				f.lend(alias, to)
			}
		}
	}
	follow(f.file.Aliases)
	for i := range f.file.Tenants {
		follow(f.file.Tenants[i].Aliases)
	}
	for address, d := range f.before {
		if d.To != "" && !f.book.isAlias(address) && f.deeds[address] == nil {
			d = d.edit()
			d.To = ""
			f.setDeed(address, d)
		}
	}
}

// hasAlias reports whether people have made an address an alias, whatever the file says.
func (f *following) hasAlias(address string) bool {
	m, _ := policy.ParseMailbox(address)
	to, is := f.in.Alias(m)
	return is && string(to.AppendAddress(nil)) != f.book.fileAlias(address)
}

// save puts the changes in force. If no store takes them, they hold all the same: a checkpoint has them later, or the
// next start finds them anew.
func (f *following) save(ctx context.Context) {
	b, first, second := f.book, f.sorted(), slices.SortedFunc(maps.Values(f.carried), checked.compare)
	if len(first)+len(second) == 0 {
		return
	}
	// The first deeds are older than any: if the stores only seemed to have none, the real ones win when they are back.
	isWeak := func(c checked) bool {
		return f.first && c.kind == deedKind && c.replaces == 0 && c.Owner != policy.Everybody
	}
	weak := slices.DeleteFunc(slices.Clone(first), func(c checked) bool { return !isWeak(c) })
	first = slices.DeleteFunc(first, isWeak)
	v := b.newVersion(first, second)
	records := append(encode(weak, fileAuthor, version{1, v.origin}), b.addChoices(encode(first, fileAuthor, v), false)...)
	for owner, p := range encode(second, fileAuthor, version{v.time + int64(len(first)), v.origin}).all() {
		records = append(records, b.addChoices(batch(nil).add(owner, p), f.chosen[owner])...)
	}
	_ = b.save(ctx, v, records, 1) // Problems names the stores
	b.takeWhole(records)
	b.tellPods(records)
}
