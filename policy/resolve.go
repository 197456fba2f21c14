package policy

import (
	"cmp"
	"iter"
	"strings"
)

// Values are the settings that people can see and change, with all levels merged. They are made in
// the same step as the Scope by which mail is judged. Nil or empty: no level sets it. Do not change
// what they point to.
type Values struct {
	Thresholds  Thresholds
	SubjectMark *string
	Quarantine  string
	Sensitivity Sensitivity
	Digest      Digest
}

// lay lays a more specific level over v.
func (v *Values) lay(level *Level) {
	t, own := &v.Thresholds, level.Thresholds
	*t = Thresholds{cmp.Or(own.Tag, t.Tag), cmp.Or(own.Quarantine, t.Quarantine), cmp.Or(own.Reject, t.Reject), cmp.Or(own.Greylist, t.Greylist)}
	v.SubjectMark = cmp.Or(level.SubjectMark, v.SubjectMark)
	v.Quarantine = cmp.Or(level.Quarantine, v.Quarantine)
	v.Sensitivity = cmp.Or(level.Sensitivity, v.Sensitivity)
	v.Digest.lay(level.Digest)
}

// A Digest says when people get a list of their held mail.
type Digest struct {
	At   []string // "08:00"; nil: not set; empty: never
	Zone string   // "Europe/Berlin"; "": not set
	To   string   // another address that gets it; it is not passed on to more specific levels
	Full *bool    // each message has a row, also sure spam; nil: not set
}

// defaultDigest is when digests are sent if no level sets a time.
var defaultDigest = []string{"08:00"}

// lay lays the setting of a more specific level over d. own may be nil.
func (d *Digest) lay(own *Digest) {
	d.To = ""
	if own == nil {
		return
	}
	if own.At != nil {
		d.At = own.At
	}
	d.Zone, d.To, d.Full = cmp.Or(own.Zone, d.Zone), own.To, cmp.Or(own.Full, d.Full)
}

// A Source says where in Settings the Level of a domain or a mailbox stands.
type Source struct {
	Tenant string // whose DomainLevels or Mailboxes have it; "": those of Settings
	Key    string // as written there; for a domain it may be a pattern; "": there are only Edits
}

// A place is what a Snapshot knows of the settings of a tenant, a domain pattern or a mailbox.
type place struct {
	own    *Level // nil: it has no settings of its own
	source Source
	values Values
}

// placeOf returns the place of an owner, and true. For an owner without one it returns the nearest
// place above it, and false.
func (s *Snapshot) placeOf(owner string) (p *place, own bool) {
	if tenant, name, isGroup := ParseGroupOwner(owner); isGroup {
		return s.groupPlace(tenant, name)
	}
	name, isTenant := strings.CutPrefix(owner, TenantOwner)
	domain := DomainOf(owner)
	var z *zone
	switch {
	case owner == Everybody && s.topPlace != nil:
		return s.topPlace, true
	case isTenant:
		if o := s.tenants.get(name); o != nil {
			return &o.place, true
		}
	case domain != owner:
		if m, err := ParseMailbox(owner); err == nil {
			p = find(s.mailboxPlaces, m)
		}
		if p != nil {
			return p, true
		}
		p, _ = s.placeOf(domain)
		return p, false
	case IsPattern(domain):
		z = s.zones.findPattern(domain)
	default:
		z = s.zones.find(domain)
	}
	switch {
	case z == nil:
		return cmp.Or(s.topPlace, &place{}), false
	case z.place == nil:
		return &z.owner.place, false
	}
	return z.place, true
}

// Own returns what is set for an owner itself, without the levels above, and where it stands in
// Settings. For a domain that may be the Level of a pattern. It returns nil if nothing is set. The
// Level must not be changed.
func (s *Snapshot) Own(owner string) (*Level, Source) {
	if p, own := s.placeOf(owner); own {
		return p.own, p.source
	}
	return nil, Source{}
}

// InForce returns the settings in force for an owner, or for the domains of a pattern. An address
// is taken as it is: see Person.
func (s *Snapshot) InForce(owner string) Values {
	p, own := s.placeOf(owner)
	v := p.values
	m, err := ParseMailbox(owner)
	member, above, isMember := Values{}, Values{}, false
	if err == nil {
		member, above, isMember = s.memberValues(m)
		if isMember {
			v = member
		}
	}
	if !own {
		v.Digest.lay(nil)
	}
	if err == nil && !strings.HasPrefix(owner, TenantOwner) {
		sensitivity, digest := s.ask().Chosen(m)
		v.Sensitivity = cmp.Or(sensitivity, v.Sensitivity)
		if digest != nil { // it replaces that of the mailbox's Level, like an edit
			if !isMember {
				domain, _ := s.placeOf(m.Domain)
				above = domain.values
			}
			v.Digest = above.Digest
			v.Digest.lay(digest)
		}
	}
	if v.Digest.At == nil {
		v.Digest.At = defaultDigest
	}
	return v
}

// TenantOf returns the tenant of a domain, or "". No alias and no mailbox changes it.
func (s *Snapshot) TenantOf(domain string) string {
	if z := s.zones.find(domain); z != nil && z.owner != nil {
		return z.owner.name
	}
	return ""
}

// Owners yields, in any order, Everybody, each tenant, and each group, domain, pattern and mailbox for
// which InForce may differ from the level above. Mailboxes that only People knows are missing.
func (s *Snapshot) Owners() iter.Seq[string] {
	return func(yield func(string) bool) {
		withGroups := func(tenant string) bool {
			if set := s.groupsOf(tenant); set != nil {
				for name := range set.byName {
					if !yield(GroupOwner(tenant, name)) {
						return false
					}
				}
			}
			return yield(TenantOwner + tenant)
		}
		if s.topPlace != nil && !withGroups("") {
			return
		}
		for _, name := range s.Tenants() {
			if !withGroups(name) {
				return
			}
		}
		for pattern := range s.zones.all() {
			if !yield(pattern) {
				return
			}
		}
		for key := range s.mailboxPlaces.all() {
			domain := DomainOf(key)
			if !yield(string(Mailbox{key[:len(key)-len(domain)-1], domain}.AppendAddress(nil))) {
				return
			}
		}
	}
}

// AliasesThrough returns the aliases whose mail goes to m, or passes m on its way to another
// mailbox, in any order.
func (s *Snapshot) AliasesThrough(m Mailbox) (all []Mailbox) {
	seen := map[string]bool{string(m.AppendTo(nil)): true}
	for next := []Mailbox{m}; len(next) > 0; {
		last := len(next) - 1
		before := s.aliasesTo(string(next[last].AppendTo(nil)))
		before, next = s.withFurther(before, next[last]), next[:last]
		for _, a := range before {
			if key := string(a.from.AppendTo(nil)); !seen[key] { // a@ may stand for a+shop@
				seen[key] = true
				all, next = append(all, a.from), append(next, a.from)
			}
		}
	}
	return all
}
