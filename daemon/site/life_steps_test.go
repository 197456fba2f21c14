package site

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"sluice/config/tenant/mailboxes"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
	"sluice/test/storetest"
)

// lifeSteps are the events of a site's life, with their weights. One that does not fit the site does nothing, and
// returns false.
var lifeSteps = []struct {
	name   string
	weight int
	do     func(*life) bool
}{
	{"mail", 9, (*life).receive},
	{"sign-in", 5, (*life).signIn},
	{"token", 2, (*life).makeToken},
	{"appointment", 2, (*life).appoint},
	{"new tenant in the file", 4, (*life).addToFile},
	{"tenant leaves the file", 3, (*life).removeFromFile},
	{"tenant returns to the file", 3, (*life).returnToFile},
	{"name goes to another customer", 2, (*life).replaceInFile},
	{"tenant renamed", 3, (*life).renameInFile},
	{"domain moved in the file", 4, (*life).moveInFile},
	{"alias in the file", 1, (*life).aliasInFile},
	{"new tenant by API", 2, (*life).addByAPI},
	{"tenant deleted by API", 2, (*life).deleteByAPI},
	{"domain by API", 3, (*life).moveByAPI},
	{"alias by API", 4, (*life).aliasByAPI},
	{"list of mailboxes", 9, (*life).changeList},
	{"reading", 3, (*life).readByAdmin},
	{"erasing", 3, (*life).erase},
	{"passing on", 2, (*life).passOn},
	{"release", 2, (*life).releaseByUser},
	{"reload", 1, func(l *life) bool { l.loadFile(); return true }},
	{"restart", 1, (*life).restart},
	{"clock", 2, (*life).setClock},
	{"wrong clock", 1, (*life).leadClockAstray},
	{"store", 1, (*life).changeStores},
}

var (
	lifeNames   = []string{"x", "y", "z"}
	lifeDomains = []string{"a.test", "b.test", "c.test", "d.test"}
	lifeLocals  = []string{"ann", "ann", "bea", "it"}
)

func pick[T any](l *life, all []T) (one T) {
	if len(all) == 0 {
		return one
	}
	return all[l.random.IntN(len(all))]
}

func (l *life) pickCustomer(fits func(*customer) bool) *customer {
	return pick(l, slices.DeleteFunc(slices.Clone(l.customers), func(c *customer) bool { return !fits(c) }))
}

func isNamed(c *customer) bool  { return c.present && c.name != "" }
func isInFile(c *customer) bool { return isNamed(c) && !c.byAPI }

// pickAddress returns an address that gets mail, or "". It prefers those of earlier steps, so that events meet.
func (l *life) pickAddress() string {
	if address := pick(l, l.used); address != "" && l.holderOf(address) != nil && l.random.IntN(3) > 0 {
		return address
	}
	domain := pick(l, slices.DeleteFunc(slices.Clone(lifeDomains), func(d string) bool { return l.holderOf(d) == nil }))
	if domain == "" {
		return ""
	}
	l.used = append(l.used, pick(l, lifeLocals)+"@"+domain)
	return l.used[len(l.used)-1]
}

func (l *life) pickFreeDomain() string {
	return pick(l, slices.DeleteFunc(slices.Clone(lifeDomains), func(d string) bool { return l.holderOf(d) != nil }))
}

func (l *life) pickFreeName() string {
	return pick(l, slices.DeleteFunc(slices.Clone(lifeNames), func(name string) bool { return l.customerNamed(name) != nil }))
}

// isClear reports whether the file can only mean c by a name with these domains: no namesake has had one of them.
func (l *life) isClear(c *customer, name string, domains ...string) bool {
	return name != "" && !slices.Contains(domains, "") && !slices.ContainsFunc(l.customers, func(other *customer) bool {
		return other != c && other.names[name] && slices.ContainsFunc(domains, func(d string) bool { return other.had[d] })
	})
}

func (l *life) receive() bool {
	address := l.pickAddress()
	if address == "" {
		return false
	}
	p := l.anyPod()
	m := &message{subject: fmt.Sprint("m", len(l.mail)), shelf: pick(l, []vault.Shelf{vault.Held, vault.Copy, vault.Waiting}), filed: p.Mailbox(address)}
	m.owner, m.addressee = l.personAt(m.filed), l.personAt(address)
	m.historyOwner = m.owner
	l.checkRoute(p, address)
	l.note("  %s for %s, filed under %s on %s", m.subject, address, m.filed, m.shelf)
	p.file(m.shelf, address, m.subject)
	l.mail = append(l.mail, m)
	return true
}

func (l *life) signIn() bool {
	address := l.pickAddress()
	if address == "" {
		return false
	}
	p := l.anyPod()
	v := l.visitorAt(p, p.Mailbox(address))
	entry := fmt.Sprintf("sender%d.test", len(l.entries))
	l.entries[entry] = v.person
	p.ask(v.key, fmt.Sprintf(`POST /lists/%s {"add": {"block": [%q]}}`, v.address, entry), nil)
	l.visitors = append(l.visitors, v)
	return true
}

func (l *life) makeToken() bool {
	c := l.pickCustomer(isNamed)
	if c != nil {
		l.adminOf(c)
	}
	return c != nil
}

// adminOf makes a token for a customer's admin. One without a tenant has only the operator.
func (l *life) adminOf(c *customer) string {
	if c.name == "" {
		return operatorToken
	}
	var answer struct {
		Made struct{ Tokens map[string]string }
	}
	l.must(operatorToken, fmt.Sprintf(`PATCH /settings/tenant:%s?force=true {"tokens": [{"name": "portal", "role": "admin", "renew": true}]}`, c.name), &answer)
	l.visitors = append(l.visitors, &visitor{key: "Bearer " + answer.Made.Tokens["portal"], customer: c})
	return l.visitors[len(l.visitors)-1].key
}

// appoint makes an admin, who may be at another customer's domain. Roles pass through aliases, so his address gets none.
func (l *life) appoint() bool {
	c, address := l.pickCustomer(isNamed), l.pickAddress()
	if c == nil || address == "" {
		return false
	}
	address = "it@" + policy.DomainOf(address)
	l.must(operatorToken, fmt.Sprintf(`PATCH /settings/tenant:%s {"admins": [%q]}`, c.name, address), nil)
	c.admins[l.personAt(address)] = true
	l.visitors, l.used = append(l.visitors, l.visitorAt(l.anyPod(), address)), append(l.used, address)
	return true
}

func (l *life) addCustomer(name string, byAPI bool) *customer {
	c := &customer{name: name, present: true, byAPI: byAPI, names: map[string]bool{name: true}, had: map[string]bool{}, admins: map[*person]bool{}}
	l.customers = append(l.customers, c)
	return c
}

func (c *customer) write(domain string) {
	c.written, c.had[domain] = append(c.written, domain), true
}

func (l *life) addToFile() bool {
	name, domain := l.pickFreeName(), l.pickFreeDomain()
	if !l.isClear(nil, name, domain) {
		return false
	}
	l.addCustomer(name, false).write(domain)
	l.loadFile()
	return true
}

func (l *life) removeFromFile() bool {
	c := l.pickCustomer(isInFile)
	if c != nil {
		c.present = false
		l.loadFile()
	}
	return c != nil
}

func (l *life) returnToFile() bool {
	c := l.pickCustomer(func(c *customer) bool {
		return !c.present && !c.byAPI && l.customerNamed(c.name) == nil && l.isClear(c, c.name, c.written...) &&
			!slices.ContainsFunc(c.written, func(d string) bool { return l.holderOf(d) != nil })
	})
	if c != nil {
		c.present = true
		l.loadFile()
	}
	return c != nil
}

func (l *life) replaceInFile() bool {
	c, domain := l.pickCustomer(isInFile), l.pickFreeDomain()
	if c == nil || !l.isClear(nil, c.name, domain) {
		return false
	}
	c.present = false
	l.addCustomer(c.name, false).write(domain)
	l.loadFile()
	return true
}

// renameInFile also gives the first tenant to a site that had none.
func (l *life) renameInFile() bool {
	c, name := l.pickCustomer(func(c *customer) bool { return c.present && !c.byAPI }), l.pickFreeName()
	if c == nil || !l.isClear(c, name, c.written...) {
		return false
	}
	c.name, c.names[name] = name, true
	l.loadFile()
	return true
}

// moveInFile gives a customer a free domain, or one of a customer who has more.
func (l *life) moveInFile() bool {
	to, domain := l.pickCustomer(isInFile), pick(l, lifeDomains)
	from := l.holderOf(domain)
	if to == nil || to == from || !l.isClear(to, to.name, domain) || from != nil && (!isNamed(from) || slices.Equal(from.written, []string{domain})) {
		return false
	}
	if from != nil {
		from.written = slices.DeleteFunc(from.written, func(d string) bool { return d == domain })
		from.alias = ""
	}
	to.write(domain)
	l.loadFile()
	return true
}

func (l *life) aliasInFile() bool {
	c := l.pickCustomer(isInFile)
	if c == nil {
		return false
	}
	if c.alias == "" {
		c.alias = c.written[0]
	} else {
		c.alias = ""
	}
	l.loadFile()
	return true
}

func (l *life) addByAPI() bool {
	name, domain := l.pickFreeName(), l.pickFreeDomain()
	if name == "" || domain == "" || l.anyPod().ask(operatorToken, fmt.Sprintf(`PUT /tenants/%s {"domains": [%q]}`, name, domain), nil) != 200 {
		return false // the name is barred, or somebody who has left still claims the domain
	}
	l.addCustomer(name, true).had[domain] = true
	return true
}

func (l *life) deleteByAPI() bool {
	c := l.pickCustomer(func(c *customer) bool { return c.present && c.byAPI })
	if c == nil || l.anyPod().ask(operatorToken, "DELETE /tenants/"+c.name, nil) != 200 {
		return false // mail waits
	}
	c.present = false
	return true
}

// moveByAPI gives a customer a free domain, or takes one away.
func (l *life) moveByAPI() bool {
	c, domain, p := l.pickCustomer(isNamed), pick(l, lifeDomains), l.anyPod()
	if c == nil {
		return false
	}
	domains := append([]string{}, p.DomainsOf(c.name)...)
	if i := slices.Index(domains, domain); i >= 0 && !p.FileNames(domain) {
		domains = slices.Delete(domains, i, i+1)
	} else if domains = append(domains, domain); l.holderOf(domain) != nil {
		return false
	}
	text, _ := json.Marshal(domains)
	if p.ask(operatorToken, fmt.Sprintf(`PATCH /settings/tenant:%s?force=true {"domains": %s}`, c.name, text), nil) != 200 {
		return false
	}
	c.had[domain] = true
	return true
}

func (l *life) aliasByAPI() bool {
	address, to := l.pickAddress(), l.pickAddress()
	if address == "" || to == "" || address[:3] == "it@" {
		return false
	}
	c, value := l.holderOf(address), fmt.Sprintf("%q", to)
	if l.aliases[address] != nil && l.random.IntN(2) == 0 {
		value = "null"
	}
	owner := pick(l, []string{policy.DomainOf(address), policy.TenantOwner + c.name})
	if c.name == "" {
		owner = policy.DomainOf(address)
	}
	if l.anyPod().ask(operatorToken, fmt.Sprintf(`PATCH /settings/%s?force=true {"aliases": {%q: %s}}`, owner, address, value), nil) != 200 {
		return false // a circle
	}
	if value != "null" {
		l.aliases[address] = append(l.aliases[address], alias{to, c, l.holderOf(to), l.remade[address], l.remade[to]})
	}
	return true
}

// changeList adds, removes or renames a mailbox, or gives its address to a colleague, by hand or by a directory.
func (l *life) changeList() bool {
	address := l.pickAddress()
	if address == "" {
		return false
	}
	c, p, domain := l.holderOf(address), l.anyPod(), policy.DomainOf(address)
	before := l.readList(p, c) // by address: its mailbox
	after, isStaff := maps.Clone(before), address[:3] == "it@"
	colleague, married, renamed := "bea@"+domain, "anna@"+domain, false
	hasFurther := slices.ContainsFunc(slices.Collect(maps.Keys(before)), func(a string) bool { return a != address && before[a] == address })
	switch n := l.random.IntN(5); {
	case before[address] == "":
		after[address] = address
	case n == 0 && !isStaff && !hasFurther && before[colleague] == colleague && address != colleague:
		after[address] = colleague
	case n == 1 && !isStaff && !hasFurther && before[address] == address && !l.wasNamed[married]:
		after[address], after[married], renamed, l.wasNamed[married] = married, married, true, true
	case n == 2 && before[address] != address:
		after[address] = address
	default:
		maps.DeleteFunc(after, func(a, mailbox string) bool { return a == address || mailbox == address })
	}
	l.writeList(p, c, after)
	if renamed {
		l.confirm(address, married)
	} else if before[address] != address && after[address] == address && (before[address] != "" || l.wasFurther[address] && l.left[address] == c) {
		l.confirm(address, address)
	}
	for a, mailbox := range before {
		if after[a] != mailbox && a != mailbox && l.personAt(a) == l.personAt(mailbox) { // she gives up her old name
			l.generation[a]++
			for _, m := range l.mail {
				if m.filed == a && m.owner == l.personAt(mailbox) {
					m.filed = mailbox
				}
			}
		}
		if after[a] == "" {
			isLent := a != mailbox && l.lent[a]
			if l.left[a], l.wasFurther[a] = c, a != mailbox && !isLent; isLent { // whoever signs in now may be another
				l.generation[a]++
			}
		}
	}
	l.lent[address] = after[address] == colleague && address != colleague
	switch {
	case renamed:
		l.persons[personKey{c, married, 0}], l.personAt(address).renamed = l.personAt(address), true
		l.used = append(l.used, married)
	case before[address] == "" && l.left[address] == c:
		if !l.wasFurther[address] { // or it is the same person, as confirmed above
			l.generation[address]++
			l.remade[address]++
		}
		delete(l.left, address)
	}
	return true
}

// confirm says that a mailbox has the person who had an address, if the last change of the list has asked that.
func (l *life) confirm(earlier, mailbox string) {
	all := l.anyPod().ListQuestions(true)
	slices.SortStableFunc(all, func(a, b tenure.Question) int { return b.Since.Compare(a.Since) })
	if i := slices.IndexFunc(all, func(q tenure.Question) bool { return q.Earlier == earlier && q.Mailbox == mailbox }); i >= 0 && all[i].Answer == "" {
		l.answer(all[i], tenure.Same)
	}
}

func (l *life) readList(p *lifePod, c *customer) map[string]string {
	all := map[string]string{}
	for _, domain := range lifeDomains {
		for _, local := range []string{"ann", "anna", "bea", "it"} {
			if m, listed := p.Book().MailboxIndex().MailboxOf(c.name, policy.Mailbox{Local: local, Domain: domain}); listed && l.holderOf(domain) == c {
				all[local+"@"+domain] = string(m.AppendAddress(nil))
			}
		}
	}
	return all
}

func (l *life) writeList(p *lifePod, c *customer, list map[string]string) {
	all := []mailboxes.Mailbox{}
	for _, address := range slices.Sorted(maps.Keys(list)) {
		if list[address] == address {
			further := slices.DeleteFunc(slices.Sorted(maps.Keys(list)), func(a string) bool { return a == address || list[a] != address })
			all = append(all, mailboxes.Mailbox{Address: address, Addresses: further})
		}
	}
	text, _ := json.Marshal(all)
	if !l.byDirectory {
		l.must(operatorToken, fmt.Sprintf(`PUT /mailboxes/tenant:%s {"mailboxes": %s}`, c.name, text), nil)
		return
	}
	l.follow(p, c, all)
}

// follow saves a reading of a customer's directory.
func (l *life) follow(p *lifePod, c *customer, all []mailboxes.Mailbox) {
	l.note("  the directory of %q has %v", c.name, all)
	owns := func(domain string) bool { tenant, ok := p.TenantOf(domain); return ok && tenant == c.name }
	plan, err := mailboxes.List{Index: p.Book().MailboxIndex(), Tenant: c.name, Owns: owns}.Follow(all, true)
	if err == nil {
		plan.Roles = p.Roles()
		err = p.Book().PutMailboxes(context.Background(), "directory", plan)
	}
	if err != nil {
		l.fail("%v", err)
	}
}

// pickMessage returns a message in the vault whose customer has its domain, and its entry.
func (l *life) pickMessage() (*message, vault.Entry) {
	m := pick(l, slices.DeleteFunc(slices.Clone(l.mail), func(m *message) bool { return m.gone || l.holderOf(m.filed) != m.owner.customer }))
	if m == nil {
		return nil, vault.Entry{}
	}
	return m, l.findEntries()[m.subject]
}

var shelfPaths = map[vault.Shelf]string{vault.Held: "/quarantine", vault.Copy: "/copies", vault.Waiting: "/waiting"}

// readByAdmin has an admin read a message. He can, whatever has become of its address, and it is recorded.
func (l *life) readByAdmin() bool {
	m, e := l.pickMessage()
	if m == nil {
		return false
	}
	key := l.adminOf(m.owner.customer)
	l.must(key, fmt.Sprintf("GET %s/%s?rcpt=%s", shelfPaths[m.shelf], e.ID, m.filed), nil)
	var page changePage
	l.must(key, "GET /changes", &page)
	for _, c := range page.Changes {
		if c.Kind == "read" && c.Name == e.ID && (c.Owner == m.filed || m.owner.renamed || l.personAt(m.filed) != m.owner) {
			return true
		}
	}
	l.fail("the reading of %s is not recorded for its mailbox: %v", m.subject, page)
	return true
}

// nameOwner returns the parameter that says which of an address's holders a message is for, and all mail that this means.
func (l *life) nameOwner(m *message) (query string, meant []*message) {
	isPresent := func(m *message) bool { return l.personAt(m.filed) == m.owner }
	meansAll := !isPresent(m) && l.pods[0].Mailbox(m.filed) != m.filed // none of the mail under a colleague's address is a user's
	for _, other := range l.mail {
		if other.filed == m.filed && other.owner.customer == m.owner.customer && (meansAll || isPresent(other) == isPresent(m)) || other.owner == m.owner {
			meant = append(meant, other)
		}
	}
	if isPresent(m) {
		return "?holder=present", meant
	}
	return "?holder=former", meant
}

func (l *life) erase() bool {
	m, _ := l.pickMessage()
	if m == nil || m.owner.customer.name == "" { // an operator would reach other tenants' mail, too
		return false
	}
	query, meant := l.nameOwner(m)
	if l.generation[m.filed] == 0 {
		query = ""
	}
	status := l.anyPod().ask(l.adminOf(m.owner.customer), "DELETE /vault/"+m.filed+query, nil)
	entries := l.findEntries()
	for _, other := range meant {
		if _, stays := entries[other.subject]; !stays && other.shelf != vault.Waiting {
			other.gone = true
		}
	}
	if waits := slices.ContainsFunc(meant, func(m *message) bool { return m.shelf == vault.Waiting && !m.gone }); !m.gone && (status != 409 || !waits) {
		l.fail("%s is not erased", m.subject)
	}
	return true
}

func (l *life) passOn() bool {
	m, _ := l.pickMessage()
	to, p := l.pickAddress(), l.anyPod()
	if m == nil || m.owner.customer.name == "" || to == "" || l.holderOf(to) != m.owner.customer || p.Mailbox(to) != to {
		return false
	}
	query, meant := l.nameOwner(m)
	before := l.findEntries()
	l.must(l.adminOf(m.owner.customer), fmt.Sprintf(`POST /vault/%s/pass%s {"to": %q}`, m.filed, query, to), nil)
	after := l.findEntries()
	for _, other := range meant {
		if after[other.subject].ID != before[other.subject].ID {
			other.owner, other.filed = l.personAt(to), to
		}
	}
	if m.owner != l.personAt(to) {
		l.fail("%s is not passed on", m.subject)
	}
	return true
}

// releaseByUser has somebody release her held mail. It goes to her mailbox, whoever has its address by now.
func (l *life) releaseByUser() bool {
	m, e := l.pickMessage()
	p := l.anyPod()
	if m == nil || m.shelf != vault.Held || l.personAt(m.filed) != m.owner || p.Mailbox(m.filed) != m.filed {
		return false
	}
	l.must(p.signIn(m.filed), "POST /quarantine/"+e.ID+"/release", nil)
	l.checkRecipient(m, m.filed)
	l.must(p.signIn(m.filed), "POST /quarantine/"+e.ID+"/delete", nil)
	m.gone = true
	return true
}

// loadFile gives the pods the file of the model, each by a reload or a restart. While one still has the old file, the
// admins try to leave something behind for the next holder.
func (l *life) loadFile() {
	text := l.writeFile()
	l.note("%s", text[len(lifeBase):])
	order := l.random.Perm(len(l.pods))
	for n, i := range order {
		if old := l.pods[i]; n > 0 {
			l.leaveBehind(old)
		}
		if l.random.IntN(4) == 0 {
			l.pods[i].stop()
			l.start(i)
		} else {
			l.pods[i].reload(l.load(text))
		}
	}
}

func (l *life) leaveBehind(old *lifePod) {
	domain := pick(l, lifeDomains)
	tenant, ours := old.TenantOf(domain)
	if c := l.lastHolders[domain]; ours && tenant != "" && c != nil {
		entry := fmt.Sprintf("sender%d.test", len(l.entries))
		l.entries[entry] = &person{customer: c}
		old.ask(operatorToken, fmt.Sprintf(`POST /lists/%s {"add": {"block": [%q]}}`, domain, entry), nil)
	}
}

func (l *life) restart() bool {
	for _, p := range l.running() {
		p.stop()
	}
	for i := range l.pods {
		l.start(i)
	}
	return true
}

// setClock moves the clock of all pods. The jumps stay within the time for which the vault keeps mail.
func (l *life) setClock() bool {
	jump := pick(l, []time.Duration{3 * time.Minute, 130 * time.Minute, 30 * time.Hour, -3 * time.Minute, -50 * time.Minute})
	l.note("  by %v", jump)
	l.shift.Add(int64(jump))
	l.clockWasWrong = l.clockWasWrong || jump < 0 || jump > time.Hour
	return true
}

// leadClockAstray has mail come, a list change and care run while the clock is wrong by weeks.
func (l *life) leadClockAstray() bool {
	jump := pick(l, []time.Duration{40 * 24 * time.Hour, -20 * 24 * time.Hour})
	l.note("  by %v", jump)
	l.shift.Add(int64(jump))
	if l.random.IntN(2) == 0 {
		l.restart()
	}
	l.receive()
	l.changeList()
	l.anyPod().ask(operatorToken, "POST /vault/care", nil)
	l.shift.Add(int64(-jump))
	if l.clockWasWrong = true; l.random.IntN(2) == 0 {
		l.restart()
	}
	return true
}

// changeStores adds an empty store while the pods stand still, or replaces one of three, and has care fill it.
func (l *life) changeStores() bool {
	if len(l.stores) == 3 { // nobody takes a store away before the pods have filled the newest, at their second look
		time.Sleep(10 * time.Second)
	}
	for _, p := range l.running() {
		p.stop()
	}
	l.stores = append(l.stores[len(l.stores)/3:], storetest.NewMemory(fmt.Sprint("store", len(l.story))))
	for i := range l.pods {
		l.start(i)
	}
	l.must(operatorToken, "POST /vault/care", nil)
	return true
}
