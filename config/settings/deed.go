package settings

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"sluice/policy"
	"sluice/policy/tenure"
)

// A deed says who has a name, and who had it. It is the value of a record without a name, whose owner is a tenant, a
// domain, a pattern of the file or an address. That of policy.Everybody says when deeds began. A name without a deed
// has its first holder. The kind is not in kinds: nobody can set it, no list of changes has it, and it outlasts the
// removal of its owner.
type deed struct {
	Version int   `json:"version"`
	Eras    []era `json:"eras"` // the last is the present one
	// Also has further names under which the mail of a holder is filed.
	Also []formerName `json:"also,omitempty"`
	// Left is true if nobody has the name at present.
	Left bool `json:"left,omitempty"`
	// Bound is true for a tenant that is known by its domains: with none of them, it is another.
	Bound bool `json:"bound,omitempty"`
	// Further is true if the address has Left as a further one, which says nothing about its recipient.
	Further bool `json:"further,omitempty"`
	// Apart is true if the address has Left as a mailbox, and so is not joined. Versions up to 0.10.0 did not note it.
	Apart bool `json:"apart,omitempty"`
	// WithList is true if the address has Left as its whole list was given up, which does not say that its holder has gone.
	WithList bool `json:"with_list,omitempty"`
	// Renamed is for a further address that was a mailbox. Versions up to 0.4.0 did not note it.
	Renamed *newName `json:"renamed,omitempty"`
	// Away is true if the address was a mailbox, and leads or led to a colleague since.
	Away bool `json:"away,omitempty"`
	// Doubts are those of an address, the oldest first.
	Doubts []doubt `json:"doubts,omitempty"`
	// The rest are those of a tenure.Tenure.
	Lent     int64           `json:"lent,omitempty"`
	To       string          `json:"to,omitempty"`
	Kept     *tenure.Start   `json:"kept,omitempty"`
	Renames  []tenure.Rename `json:"renames,omitempty"`
	Formerly []string        `json:"formerly,omitempty"`
}

// A newName is the mailbox to which one was renamed, with the number of its holder then. Zero: it was no rename.
type newName struct {
	To     string `json:"to,omitempty"`
	Number int    `json:"number,omitempty"`
}

// An era is the time of one holder of a name. Times are in microseconds.
type era struct {
	// Holder stands for a tenant, whatever it is called by now: see holderFor.
	Holder string `json:"holder"`
	Number int    `json:"number,omitempty"`
	Since  int64  `json:"since,omitempty"` // earlier mail is not his
	Cut    int64  `json:"cut,omitempty"`   // nor are earlier records
}

// A formerName is a name that a holder has had.
type formerName struct {
	Name   string `json:"name"`
	Holder string `json:"holder"`
	// Heir is the Holder to whom a domain has taken this mail along. The deed of a tenant has none.
	Heir string `json:"heir,omitempty"`
}

const (
	deedNumber  = 60
	deedVersion = 1
	// atOnce stands for the time of the deed's own record, which is not known before it is saved. That time is later than
	// all that the same change removes, whatever the clock says.
	atOnce = -1
	// maxEras is how many holders of a name are remembered: 20. The mail of earlier ones is for operators alone.
	maxEras = 20
)

var deedKind = &kind{number: deedNumber}

// holderFor returns the Holder of a tenant that begins under a name. It is the same on two pods that reload at once.
func holderFor(name string, number int) string {
	if number == 0 {
		return name
	}
	return fmt.Sprint(name, "\t", number)
}

func (d *deed) now() era { return d.Eras[len(d.Eras)-1] }

// edit returns a copy of d that can be changed.
func (d *deed) edit() *deed {
	c := *d
	c.Eras, c.Also, c.Doubts = slices.Clone(d.Eras), slices.Clone(d.Also), slices.Clone(d.Doubts)
	return &c
}

// passTo returns d with a new era.
func (d *deed) passTo(holder string) *deed {
	c := d.edit()
	c.Eras, c.Left = append(c.Eras[max(0, len(c.Eras)+1-maxEras):], era{holder, d.now().Number + 1, atOnce, atOnce}), false
	return c
}

// findStart is tenure.Tenure.FindStart.
func (d *deed) findStart() tenure.Start {
	return tenure.Tenure{Number: d.now().Number, Since: d.now().Since, Kept: d.Kept}.FindStart()
}

// findEra returns the beginning of the present era.
func (d *deed) findEra() tenure.Start {
	return tenure.Start{Number: d.now().Number, Since: d.now().Since}
}

// leave returns d without a holder.
func (d *deed) leave() *deed {
	c := d.edit()
	c.Left = true
	return c
}

// broughtAlong returns the names whose mail a domain has taken along to its present holder.
func (d *deed) broughtAlong() []formerName {
	return slices.DeleteFunc(slices.Clone(d.Also), func(n formerName) bool { return n.Heir != d.now().Holder })
}

// A deedIndex has the deeds in force, parsed, as each row of a list needs some. They never change.
type deedIndex struct {
	mu      sync.RWMutex // guards the rest
	byOwner map[string]*deed
	// doubted has those of them with doubts, and open those with an open one.
	doubted, open map[string]*deed
	// last is the deed that was parsed from lastValue. One change can give 250,000 mailboxes the same.
	last      *deed
	lastValue string
}

func (x *deedIndex) of(owner string) *deed {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.byOwner[owner]
}

func (x *deedIndex) all() map[string]*deed {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return maps.Clone(x.byOwner)
}

// inDoubt returns the deeds with an open doubt, or with any.
func (x *deedIndex) inDoubt(answered bool) map[string]*deed {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if answered {
		return maps.Clone(x.doubted)
	}
	return maps.Clone(x.open)
}

// put sets the deed of an owner. The caller has the lock.
func (x *deedIndex) put(owner string, d *deed) {
	if x.byOwner == nil {
		x.byOwner, x.doubted, x.open = map[string]*deed{}, map[string]*deed{}, map[string]*deed{}
	}
	x.byOwner[owner] = d
	if len(d.Doubts) > 0 {
		x.doubted[owner] = d
	}
	if slices.ContainsFunc(d.Doubts, doubt.isOpen) {
		x.open[owner] = d
	}
}

// indexDeed brings the index up to date with an owner's new records.
func (b *Book) indexDeed(owner string, p packed) {
	if len(p.ofKind(deedNumber)) == 0 {
		return
	}
	x := &b.deeds
	x.mu.Lock() // memory is read under the lock, so the later call has the later record
	defer x.mu.Unlock()
	r, _ := b.single(owner, deedNumber)
	delete(x.doubted, owner)
	delete(x.open, owner)
	if x.last != nil && string(r.value) == x.lastValue {
		x.put(owner, x.last)
		return
	}
	d := new(deed)
	if json.Unmarshal(r.value, d) != nil || d.Version != deedVersion || len(d.Eras) == 0 {
		delete(x.byOwner, owner)
		return
	}
	x.last, x.lastValue = d, string(r.value)
	times := []*int64{&d.Eras[len(d.Eras)-1].Since, &d.Eras[len(d.Eras)-1].Cut, &d.Lent}
	for i := range d.Renames {
		times = append(times, &d.Renames[i].End.Since)
	}
	for i := range d.Doubts {
		times = append(times, &d.Doubts[i].End.Since)
	}
	for _, at := range times {
		if *at == atOnce {
			*at, x.last = r.version.time, nil // the time is this record's alone
		}
	}
	x.put(owner, d)
}

// deedsBegan returns the time before which a name may have had holders of whom no deed knows.
func (b *Book) deedsBegan() (at int64, ok bool) {
	if d := b.deeds.of(policy.Everybody); d != nil {
		return d.now().Since, true
	}
	return 0, false
}

// tenantDeed returns the deed of a tenant, or the one that goes without saying. known is false for a name that no
// record mentions.
func (b *Book) tenantDeed(name string) (d *deed, known bool) {
	d = b.deeds.of(policy.TenantOwner + name)
	if d != nil && name != "" {
		return d, true
	}
	r, _ := b.single(policy.TenantOwner+name, tenantNumber)
	d = &deed{Eras: []era{{Holder: name}}}
	switch began, ok := b.deedsBegan(); {
	case r.raw == nil:
	case len(r.value) == 0:
		d.Left, d.Bound = true, true
	case ok:
		d.Eras[0].Since = min(began, r.version.time-slack.Microseconds())
	default:
		d.Eras[0].Since = r.version.time - slack.Microseconds()
	}
	return d, r.raw != nil
}

// holderOf returns the Holder of the tenant that has a name.
func (b *Book) holderOf(name string) string {
	d, _ := b.tenantDeed(name)
	return d.now().Holder
}

// domainDeed returns the deed that holds for a domain or a pattern: its own, one for its claim, or that of the nearest
// pattern above it. It may be nil.
func (b *Book) domainDeed(domain string) *deed {
	if d := b.deeds.of(domain); d != nil {
		return d
	}
	if tenant, _, ok := b.Claim(domain); ok {
		return &deed{Eras: []era{{Holder: b.holderOf(tenant)}}}
	}
	for i := 1; i < len(domain); i++ {
		if domain[i] == '.' {
			if d := b.deeds.of(domain[i:]); d != nil {
				return d
			}
		}
	}
	return b.deeds.of("*")
}

// mailboxDeed returns the deed of an address, or the one that goes without saying.
func (b *Book) mailboxDeed(address string) *deed {
	if d := b.deeds.of(address); d != nil {
		return d
	}
	return &deed{Eras: []era{{}}}
}

// cutOf returns the time before which an owner's records are those of an earlier holder.
func (b *Book) cutOf(owner string) (cut int64) {
	if d := b.deeds.of(owner); d != nil {
		cut = d.now().Cut
	}
	if !strings.HasPrefix(owner, policy.TenantOwner) {
		if d := b.domainDeed(policy.DomainOf(owner)); d != nil {
			cut = max(cut, d.now().Cut)
		}
	}
	return cut
}

// addSpans adds the periods in which a holder had a name.
func (b *Book) addSpans(t *tenure.Tenure, n formerName) {
	d, _ := b.tenantDeed(n.Name)
	for i, e := range d.Eras {
		s := tenure.Span{Name: n.Name, Number: e.Number, Since: e.Since}
		if i+1 < len(d.Eras) {
			s.Until = d.Eras[i+1].Since
		}
		if e.Holder == n.Holder && !slices.Contains(t.Spans, s) {
			t.Spans = append(t.Spans, s)
		}
	}
	addName(t, n.Name)
}

func addName(t *tenure.Tenure, name string) {
	if !slices.Contains(t.Names, name) {
		t.Names = append(t.Names, name)
	}
}

// namesOf returns the name of a tenant, and those that it has had.
func namesOf(name string, d *deed) []formerName {
	all := []formerName{{Name: name, Holder: d.now().Holder}}
	for _, n := range d.Also {
		if n.Holder == all[0].Holder && n != all[0] {
			all = append(all, n)
		}
	}
	return all
}

// TenureOf implements tenure.Ledger.
func (p People) TenureOf(tenant, owner string) (t tenure.Tenure) {
	own, _ := p.tenantDeed(tenant)
	for _, n := range namesOf(tenant, own) {
		p.addSpans(&t, n)
	}
	if strings.HasPrefix(owner, policy.TenantOwner) {
		if in := p.inForce.Load(); in != nil {
			for _, domain := range in.DomainsOf(tenant) {
				if d := p.deeds.of(domain); d != nil {
					for _, n := range d.broughtAlong() {
						addName(&t, n.Name)
					}
				}
			}
		}
		if n := own.now().Number; n > 0 {
			t.Mark = fmt.Sprint(n)
		}
		return t
	}
	number, disputed := 0, false
	if d := p.domainDeed(policy.DomainOf(owner)); d != nil {
		number, disputed = d.now().Number, d.now().Holder != own.now().Holder
		if !disputed {
			for _, n := range d.broughtAlong() {
				p.addSpans(&t, n)
			}
		}
	}
	if d := p.deeds.of(owner); d != nil && strings.Contains(owner, "@") {
		t.Number, t.Since, t.Lent, t.To = d.now().Number, d.now().Since, d.Lent, d.To
		t.IsRemoved, t.IsFurther = d.Left, d.Left && d.Further
		t.Kept, t.Renames, t.Formerly, t.IsOldName = d.Kept, d.Renames, d.Formerly, d.Renamed != nil && d.Renamed.To != ""
	}
	if strings.Contains(owner, "@") && p.lists.Used() {
		m := parseMailbox(owner)
		mailbox, _ := p.lists.MailboxOf(tenant, m)
		t.IsFurther = t.IsFurther || mailbox != m
		t.Left = p.findRemoval(tenant, m)
	}
	if number > 0 || t.Number > 0 || disputed {
		t.Mark = fmt.Sprint(number, t.Number, disputed)
	}
	if holder := own.now().Holder; holder != tenant && p.WasClaimed(policy.DomainOf(owner)) { // a claim has only the name
		t.Mark += " " + holder
	}
	p.followMainAddress(&t, owner)
	return t
}

// findRemoval returns tenure.Tenure.Left.
func (b *Book) findRemoval(tenant string, m policy.Mailbox) int64 {
	name, _, _ := strings.Cut(m.Local, "+")
	for _, local := range []string{m.Local, name} {
		m.Local = local
		if _, isListed := b.lists.MailboxOf(tenant, m); isListed || !b.lists.HasList(tenant) {
			break
		}
		address := string(m.AppendAddress(nil))
		if b.hasRemoved(tenant, address) && !b.deeds.of(address).WithList {
			removal, _ := b.single(address, deedNumber)
			return removal.version.time
		}
	}
	return 0
}

// hasRemoved reports whether a tenant has removed an address from its list.
func (b *Book) hasRemoved(tenant, address string) bool {
	d := b.deeds.of(address)
	return d != nil && d.Left && b.isHeldBy(tenant, d.now().Holder, address)
}

// Stamp implements tenure.Ledger.
func (p People) Stamp(tenant, mailbox string) (s tenure.Stamp) {
	if d := p.deeds.of(policy.TenantOwner + tenant); d != nil {
		s.Tenant = d.now().Number
	}
	if d := p.deeds.of(mailbox); d != nil {
		s.Mailbox = d.now().Number
	}
	return s
}

// setDeed has a deed saved with the changes of s.
func (s *clearing) setDeed(owner string, d *deed) {
	if s.deeds == nil {
		s.deeds = map[string]*deed{}
	}
	d.Version, s.deeds[owner] = deedVersion, d
}

// sorted returns the removals, and then the deeds.
func (s *clearing) sorted() []checked {
	for _, alias := range s.aliases {
		if d := s.deeds[alias]; d == nil || d.Lent != atOnce { // or the same change says where it leads
			s.followAlias(alias, "")
		}
	}
	all := slices.SortedFunc(maps.Values(s.changes), checked.compare)
	all = slices.Grow(all, len(s.deeds))
	var last *deed
	var value string
	for _, owner := range slices.Sorted(maps.Keys(s.deeds)) {
		if d := s.deeds[owner]; d != last {
			text, _ := json.Marshal(d) // texts and numbers always can be
			last, value = d, string(text)
		}
		r, _ := s.book.single(owner, deedNumber)
		all = append(all, checked{Change: Change{Owner: owner, Value: value}, kind: deedKind, replaces: r.version.time})
	}
	return all
}
