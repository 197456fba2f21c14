package settings

import (
	"cmp"
	"errors"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sluice/config/tenant/ruleset"
	"sluice/policy"
	"sluice/policy/banlist"
	"sluice/policy/mailaddr"
	"sluice/policy/routing"
)

// Policy returns a Snapshot of the file's settings with people's changes. Changes that the file no
// longer allows are left out, and reported by Problems. An error is always one of the file itself.
// A mailbox's own lists, sensitivity and digest are not in the Snapshot, which asks People for them.
//
// built is nil, or the Snapshot of the file, which saves building it again. file may since have got other values only
// for what policy.Snapshot.WithRuntime takes, and for Live.
func (b *Book) Policy(file policy.Settings, built *policy.Snapshot) (*policy.Snapshot, error) {
	b.applying.Lock()
	defer b.applying.Unlock()
	changes := b.changes.Load()
	dirty := b.takeDirty()
	f := newBaseline(file)
	f.built = built
	v, err := b.applyFew(f)
	if err != nil {
		v, err = b.applyAll(f)
	}
	if err != nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		for owner, routes := range dirty { // Renew has yet to apply them
			b.index.dirty[owner] = b.index.dirty[owner] || routes
		}
		return nil, err
	}
	b.view = v
	b.file.Store(v.file)
	return b.publish(changes), nil
}

// publish makes b.view the policy in force. changes is the value of b.changes that it includes.
func (b *Book) publish(changes int64) *policy.Snapshot {
	v, first := b.view, int64(0)
	for _, until := range v.expiring {
		first = min(cmp.Or(first, until), until)
	}
	refused := slices.SortedStableFunc(slices.Values(v.refused), func(x, y refusal) int { return x.compare(y.part) })
	told := false
	for i := range refused {
		x := &refused[i]
		general := x.reason == noTemplate // it holds for all domains
		if general && told || x.isGone(v.snapshot) {
			x.reason = ""
		}
		told = told || general
	}
	b.expires.Store(first)
	b.inForce.Store(v.snapshot)
	b.applied.Store(changes)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.refused = refused
	return v.snapshot
}

// settingsOf returns the settings of a file with what the Book adds to all of them.
func (b *Book) settingsOf(f *baseline) policy.Settings {
	s := f.Settings
	s.People = b.People()
	b.soften(&s)
	return s
}

// tenantsPerOwner is how many tenants the file must have for each owner with records, so that applyFew is
// worth trying: 4.
const tenantsPerOwner = 4

// applyFew is applyAll for a file with many tenants, of which few have records. It recomputes only those in the
// file's own Snapshot, as Renew would if the records arrived now. After an error, applyAll has to decide.
func (b *Book) applyFew(f *baseline) (*view, error) {
	b.mu.Lock()
	few := len(b.laid) > 0 && len(b.laid)*tenantsPerOwner <= len(f.tenants)
	b.mu.Unlock()
	if f.built == nil || !few {
		return nil, policy.ErrShared
	}
	settings := b.settingsOf(f)
	s, err := f.built.WithRuntime(&settings)
	if err != nil {
		return nil, err
	}
	v, dirty := &view{file: f, snapshot: s, expiring: map[string]int64{}, incomplete: settings.Incomplete}, map[string]bool{}
	for _, p := range b.parts(b.laidOwners(), nil, nil) {
		dirty[p.owner] = dirty[p.owner] || kindNumbered(p.kind).is(reroutes)
	}
	if len(dirty) == 0 {
		return v, nil
	}
	return v, b.applyDirty(v, dirty)
}

// applyAll returns a view of a file and all records.
func (b *Book) applyAll(f *baseline) (*view, error) {
	settings := b.settingsOf(f)
	v := &view{file: f, expiring: map[string]int64{}, incomplete: settings.Incomplete}
	parts := b.parts(b.laidOwners(), nil, v.expiring)
	build := func(parts []part) (*policy.Snapshot, error) {
		if len(parts) == 0 && f.built != nil {
			if s, err := f.built.WithRuntime(&settings); err == nil {
				return s, nil
			}
		}
		laid := f.lay(settings, parts)
		plain := laid
		plain.Soft = f.Soft // so that catchUp can end the softness without a new build
		s, err := policy.New(plain)
		if err != nil {
			return nil, err
		}
		return s.WithRuntime(&laid)
	}
	var err error
	v.refused = f.voidClaims(parts)
	if v.snapshot, err = build(parts); err == nil {
		return v, nil
	}
	fit, doubtful := partition(parts, part.isDoubtful)
	if v.snapshot, err = build(fit); err != nil {
		if v.snapshot, err = build(nil); err != nil {
			return nil, err
		}
		firm := fit
		fit = nil
		tryParts(build, firm, &fit, &v.refused, &v.snapshot)
	}
	// Each attempt with build takes time for all tenants. So those that stand alone are tried alone.
	doubtful, gone := routed(doubtful, v.snapshot)
	own, shared := partition(doubtful, func(p part) bool { return v.isShared(v.tenantOf(p)) })
	v.refused = append(v.refused, gone...)
	tryParts(build, shared, &fit, &v.refused, &v.snapshot)
	names := map[string]bool{}
	for _, p := range own {
		names[v.tenantOf(p)] = true
	}
	if refined := *v; b.refine(&refined, slices.Sorted(maps.Keys(names))) == nil {
		return &refined, nil
	}
	tryParts(build, own, &fit, &v.refused, &v.snapshot)
	return v, nil
}

// partition returns the parts for which is returns false, and the others.
func partition(parts []part, is func(part) bool) (others, matching []part) {
	for _, p := range parts {
		if is(p) {
			matching = append(matching, p)
		} else {
			others = append(others, p)
		}
	}
	return others, matching
}

// isDoubtful reports whether policy may refuse p although no route depends on it.
func (p part) isDoubtful() bool {
	k := kindNumbered(p.kind)
	return k.is(refusable) && !k.is(reroutes)
}

// domain returns the domain of an alias, or else of p's owner.
func (p part) domain() string {
	if p.kind == aliasNumber {
		return policy.DomainOf(string(p.records[0].name))
	}
	return policy.DomainOf(p.owner)
}

// target returns the domain of what an alias stands for.
func (p part) target() string { return policy.DomainOf(string(p.records[0].value)) }

// IsCurrent reports whether s is the last result of Policy or Renew, and nothing has arrived since then for
// which Changed is called.
func (b *Book) IsCurrent(s *policy.Snapshot) bool {
	return b.applied.Load() == b.changes.Load() && b.inForce.Load() == s
}

// A refusal is a part that the file does not allow.
type refusal struct {
	part
	reason string // "": not worth reporting, as the owner gets no mail any more
}

// routed returns the aliases that lead to no route (refused), and the other parts (left). Former
// customers can have many of the first, too many to try each.
func routed(parts []part, s *policy.Snapshot) (left []part, refused []refusal) {
	aliases := map[string]bool{}
	for _, p := range parts {
		if p.kind == aliasNumber {
			aliases[string(p.records[0].name)] = true
		}
	}
	leadsOn := func(address string) bool {
		m, _ := policy.ParseMailbox(address)
		_, isAlias := s.Alias(m)
		return isAlias || aliases[address] || s.Route(m.Domain) != nil
	}
	for _, p := range parts {
		if p.kind == aliasNumber && !leadsOn(string(p.records[0].value)) {
			refused = append(refused, refusal{p, "no route takes mail for what an alias stands for"})
		} else {
			left = append(left, p)
		}
	}
	return left, refused
}

// isGone reports whether p is about a domain that gets no mail any more.
func (p part) isGone(s *policy.Snapshot) bool {
	return p.kind != domainNumber && !policy.IsGroupOwner(p.owner) && (p.whose != tenants || p.kind == aliasNumber) && s.Route(p.domain()) == nil
}

func (p part) same(q part) bool {
	return p.owner == q.owner && p.kind == q.kind && (p.kind != aliasNumber || string(p.records[0].name) == string(q.records[0].name))
}

// tryParts adds to fit the parts that policy accepts, and to refused the others. It sets snapshot
// to the result for fit. It tries all parts at once, then each half: usually few are refused.
func tryParts(build func([]part) (*policy.Snapshot, error), parts []part, fit *[]part, refused *[]refusal, snapshot **policy.Snapshot) {
	if len(parts) == 0 {
		return
	}
	more := slices.Concat(*fit, parts)
	slices.SortStableFunc(more, part.compare)
	made, err := build(more)
	switch {
	case err == nil:
		*fit, *snapshot = more, made
	case len(parts) == 1:
		*refused = append(*refused, refusal{parts[0], reasonOf(err)})
	default:
		parts = keysFirst(parts)
		tryParts(build, parts[:len(parts)/2], fit, refused, snapshot)
		tryParts(build, parts[len(parts)/2:], fit, refused, snapshot)
	}
}

// reasonOf returns a policy error without its path, which refers to the file.
func reasonOf(err error) string {
	if all, ok := err.(policy.Errors); ok && len(all) > 0 {
		return all[0].Problem
	}
	return err.Error()
}

// agrees returns an *Invalid if the file does not allow a change. Without a file, it returns nil.
func (b *Book) agrees(changes []checked) error {
	first := slices.IndexFunc(changes, func(c checked) bool { return c.kind.is(refusable) })
	if b.file.Load() == nil || first < 0 {
		return nil
	}
	if _, err := b.tryChanges(changes); err != nil {
		return at(changes[first].index, invalid("value", reasonOf(err)+nameLowerLevel(err, changes[first].Owner)))
	}
	return nil
}

// levelInPath matches the last level in the path of a policy.Error about a threshold.
var levelInPath = regexp.MustCompile(`^(?:tenants\[\d+]\.)?(tenants|groups|domain_settings|mailboxes)\[(.+)]\.thresholds\.\w+$`)

// nameLowerLevel returns the end of a reason, if the thresholds of a level below an owner are in the way. A path has
// only the index of a tenant or a group.
func nameLowerLevel(err error, owner string) string {
	first, is := errors.AsType[*policy.Error](err)
	if !is {
		return ""
	}
	const words = ", together with the own thresholds of "
	switch m := levelInPath.FindStringSubmatch(first.Path); {
	case m == nil, m[2] == owner, m[1] == "tenants" && owner != policy.Everybody, m[1] == "groups" && policy.IsGroupOwner(owner):
		return ""
	case m[1] == "tenants":
		return words + "a tenant"
	case m[1] == "groups":
		return words + "a group"
	default:
		return words + m[2]
	}
}

// tryChanges returns the policy that would follow from some sorted changes, and does not put it in force.
func (b *Book) tryChanges(changes []checked) (s *policy.Snapshot, err error) {
	b.applying.Lock()
	defer b.applying.Unlock()
	b.catchUp()
	v, refused := b.view, b.view.refused
	inForce := func(p part) bool {
		return !slices.ContainsFunc(refused, func(r refusal) bool { return r.same(p) })
	}
	changed := func(p part) bool {
		return slices.ContainsFunc(changes, func(c checked) bool {
			return c.Owner == p.owner && c.kind.number == p.kind && (p.kind != aliasNumber || c.Name == string(p.records[0].name))
		})
	}
	leftOut := func(p part) bool { return !inForce(p) && !changed(p) }
	dirty := map[string]bool{}
	for _, c := range changes {
		if _, whose, _ := normalOwner(c.Owner); c.kind.appliesTo(whose) && !c.kind.is(role) {
			dirty[c.Owner] = dirty[c.Owner] || c.kind.is(reroutes)
		}
	}
	if len(dirty) == 0 {
		return v.snapshot, nil
	}
	err = policy.ErrShared
	if r := b.regionOf(v, dirty, changes); r != nil {
		s, err = v.replace(r, slices.DeleteFunc(b.partsIn(r, changes, nil), leftOut))
	}
	if errors.Is(err, policy.ErrShared) {
		return policy.New(v.file.lay(v.file.Settings, slices.DeleteFunc(b.parts(b.laidOwners(), changes, nil), leftOut)))
	}
	return s, err
}

// A part has records that are laid over the file's settings together: those of one owner and kind,
// or one alias.
type part struct {
	owner   string
	whose   owners
	kind    byte
	records []record
	chosen  []string // the servers that operators chose

	edits []func(*policy.Level) // of the kind Key
	spool *policy.Spool         // of the kind Spool
}

// laidOwners yields the owners that may have changes for Policy.
func (b *Book) laidOwners() iter.Seq[string] {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Values(slices.AppendSeq(make([]string, 0, len(b.laid)), maps.Keys(b.laid)))
}

// compare puts tenants first, as domains and mailboxes may belong to them.
func (p part) compare(q part) int {
	return cmp.Or(int(q.whose)-int(p.whose), strings.Compare(p.owner, q.owner), int(p.kind)-int(q.kind))
}

// parts returns the changes of some owners that are in force once the given ones are made, sorted.
// It updates the owners' entries in expiring, which may be nil.
func (b *Book) parts(of iter.Seq[string], changes []checked, expiring map[string]int64) []part {
	names, changed := slices.Collect(of), map[string]packed{}
	for owner, p := range encode(changes, "", version{time: 1<<62 - 1}).all() {
		changed[owner], names = p, append(names, owner)
	}
	all := make([]part, 0, 2*len(names)) // a provisioned tenant has three parts and two owners
	now := b.now().UnixMicro()
	for owner, whose := range sortOwners(names) {
		delete(expiring, owner)
		records := recordsOf(&b.memory, owner)
		if p := changed[owner]; p != nil {
			records = merge(records, p, 0)
		}
		for r, rest := records.next(); r.raw != nil; r, rest = rest.next() {
			k := kindNumbered(r.kind)
			if k == nil || !k.appliesTo(whose) || k.is(role) || !r.holds(now) {
				continue
			}
			if r.until != 0 && expiring != nil {
				expiring[owner] = min(cmp.Or(expiring[owner], r.until), r.until)
			}
			if last := len(all) - 1; last >= 0 && all[last].owner == owner && all[last].kind == r.kind && r.kind != aliasNumber {
				all[last].records = append(all[last].records, r)
				continue
			}
			p := part{owner: owner, whose: whose, kind: r.kind, records: []record{r}}
			if k.name == Servers {
				p.chosen = b.chosenByOperators(owner, r)
			}
			all = append(all, p)
		}
	}
	for i := range all {
		b.readKeys(&all[i])
	}
	return all
}

// sortOwners yields each valid owner once with its type, in the order of part.compare.
func sortOwners(names []string) iter.Seq2[string, owners] {
	slices.Sort(names)
	names = slices.Compact(names)
	types := make([]owners, len(names))
	for i, owner := range names {
		_, types[i], _ = normalOwner(owner)
	}
	return func(yield func(string, owners) bool) {
		for _, whose := range [...]owners{tenants, domains, mailboxes} {
			for i, owner := range names {
				if types[i] == whose && !yield(owner, whose) {
					return
				}
			}
		}
	}
}

// A layer is a copy of the file's settings, over which parts are laid. Its keys are canonical.
type layer struct {
	policy.Settings
	tenants map[string]int               // by name: the index in Tenants
	aliases map[string]map[string]string // by alias: the map with its address
	layerRoutes
}

// lay returns s, which is the file's settings or an excerpt, with parts laid over it.
func (f *baseline) lay(s policy.Settings, parts []part) policy.Settings {
	if len(parts) == 0 {
		return s
	}
	s, made := f.provide(f.addRouted(s, parts), parts)
	l := &layer{Settings: s, tenants: make(map[string]int, len(s.Tenants)), aliases: map[string]map[string]string{}}
	l.layerRoutes = layerRoutes{originals: s.Routes, fileNames: f.names}
	l.Edits = map[string]func(*policy.Level){}
	l.Tenants = slices.Clip(l.Tenants)
	for i := range l.Tenants {
		l.tenants[l.Tenants[i].Name] = i
	}
	routed := make(map[string]bool, len(s.Routes)) // tenants that need no entry in Tenants
	for i := range s.Routes {
		routed[s.Routes[i].Tenant] = true
	}
	isFormer := func(p part) bool { // of a former tenant
		name, is := strings.CutPrefix(p.owner, policy.TenantOwner)
		_, inFile := f.tenants[name]
		return is && name != "" && !inFile && !made[name]
	}
	if slices.ContainsFunc(parts, isFormer) {
		parts = slices.DeleteFunc(slices.Clone(parts), isFormer)
	}
	for _, p := range parts {
		name, is := strings.CutPrefix(p.owner, policy.TenantOwner)
		if is && name != "" && l.tenant(name) == nil && (!routed[name] || p.kind == aliasNumber) {
			l.tenants[name] = len(l.Tenants)
			l.Tenants = append(l.Tenants, policy.Tenant{Name: name})
		}
	}
	if slices.ContainsFunc(parts, func(p part) bool { return p.kind == aliasNumber }) {
		l.Aliases, l.Tenants = l.copyAliases(l.Aliases), slices.Clone(l.Tenants)
		for i := range l.Tenants {
			l.Tenants[i].Aliases = l.copyAliases(l.Tenants[i].Aliases)
		}
	}
	for _, p := range parts {
		switch kindNumbered(p.kind).name {
		case Tenant, Domain, Spool, routing.Domain: // see provide
		case Alias:
			l.setAlias(p)
		case Servers:
			l.setServers(p)
		case routing.TLS:
			l.setTLS(p)
		default:
			l.edit(p)
		}
	}
	return l.Settings
}

func (l *layer) tenant(name string) *policy.Tenant {
	if i, ok := l.tenants[name]; ok {
		return &l.Tenants[i]
	}
	return nil
}

// copyAliases returns a copy of the aliases of the installation or of a tenant, with canonical keys.
func (l *layer) copyAliases(aliases map[string]string) map[string]string {
	all := make(map[string]string, len(aliases))
	for alias, to := range aliases {
		alias = normalMailbox(alias)
		all[alias], l.aliases[alias] = to, all
	}
	return all
}

// normalMailbox returns an address in its canonical form, and other texts as they are.
func normalMailbox(text string) string {
	if address, err := mailaddr.Normal(text); err == nil {
		return address
	}
	return text
}

// normalPattern returns a domain, ".y.test" or "*" in canonical form, and other texts unchanged.
func normalPattern(text string) string {
	if text == "*." {
		return "*"
	}
	domain, below := strings.CutPrefix(text, ".")
	normal, err := policy.NormalDomain(domain)
	switch {
	case err != nil:
		return text
	case below:
		return "." + normal
	}
	return normal
}

// edit has policy apply a part to its owner's level, which only policy finds.
func (l *layer) edit(p part) {
	before := l.Edits[p.owner]
	l.Edits[p.owner] = func(level *policy.Level) {
		if before != nil {
			before(level)
		}
		set(level, kindNumbered(p.kind).name, p.records)
		for _, edit := range p.edits {
			edit(level)
		}
	}
}

func set(level *policy.Level, kind string, records []record) {
	switch kind {
	case Allow:
		level.AllowFirst = list(records)
	case Block:
		level.BlockFirst = list(records)
	case banlist.Setting, banlist.PageRecords:
		addBanned(level, records)
	case ruleset.Rule, ruleset.ProtectedName, ruleset.Exception:
		addRuleset(level, kind, records)
	case protectionKind:
		endShadow(level, records[0])
	case forwardingKind:
		allowForwarding(level)
	case routing.AliasOf:
		level.AliasOf = string(records[0].value)
	case llmKind:
		turnLLMOff(level)
	case SubjectMark:
		mark := string(records[0].value)
		if strings.TrimSpace(mark) == "" {
			mark = "" // blanks alone mean no mark
		}
		level.SubjectMark = &mark
	case Digest:
		level.Digest = cmp.Or(digestIn(records[0]), level.Digest)
	case Threshold:
		for _, r := range records {
			points, err := strconv.ParseFloat(string(r.value), 64)
			if err != nil {
				continue // written by another version of this program
			}
			if t := level.Thresholds.Named(string(r.name)); t != nil {
				*t = &points
			}
		}
	}
}

func list(records []record) *policy.List {
	l := &policy.List{}
	for _, r := range records {
		_ = l.Add(string(r.name)) // Put has checked it
	}
	return l
}

func (l *layer) setAlias(p part) {
	alias, to := string(p.records[0].name), string(p.records[0].value)
	at := l.aliases[alias]
	if name := strings.TrimPrefix(p.owner, policy.TenantOwner); p.whose == tenants && name != "" {
		delete(at, alias)
		at = l.tenant(name).Aliases // policy checks that the address is the tenant's
	} else if at == nil {
		at = l.Aliases
	}
	l.aliases[alias], at[alias] = at, to
}
