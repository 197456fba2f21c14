package site

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster/store"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultmail"
	"sluice/test/smtptest"
	"sluice/test/storetest"
	"sluice/tracking"
)

var (
	lives     = flag.Int("lives", 100, "the number of histories in TestLifeOfASite")
	firstLife = flag.Int("first-life", 0, "the seed of the first of them")
)

// stepsOfALife is the number of events in a history: 20.
const stepsOfALife = 20

// TestLifeOfASite lets names change hands at random, between deliveries. The model knows who is who, as it has chosen
// each event; the site has only the names. After each step nobody sees or has erased another's mail, and in the end all
// mail that had a 250 is delivered.
//
// The long form is: go test ./daemon/site -run LifeOfASite -lives 10000
func TestLifeOfASite(t *testing.T) {
	smtptest.Slow(t)
	smtptest.NeedVirtualTime(t)
	defer debug.SetGCPercent(debug.SetGCPercent(1000)) // or half of the time is the collector's
	done := map[string]int{}
	for seed, failed := *firstLife, 0; seed < *firstLife+*lives && failed < 5; seed++ {
		if !t.Run(fmt.Sprint(seed), func(t *testing.T) { smtptest.Bubble(t, func(t *testing.T) { newLife(t, seed).live(done) }) }) {
			failed++
		}
	}
	for _, s := range lifeSteps {
		if done[s.name] == 0 && *lives >= 100 && !t.Failed() {
			t.Errorf("no history has the step %q", s.name)
		}
	}
	t.Log(done)
}

// A customer is who a tenant's name stands for.
type customer struct {
	name           string
	present, byAPI bool
	written        []string // its domains in the file
	alias          string   // the domain at which the file makes bea an alias of ann; "": none

	names, had map[string]bool // all names and domains that it has ever had
	admins     map[*person]bool
}

// A person is who an address stands for.
type person struct {
	customer *customer
	renamed  bool // her mail is under several addresses
}

type personKey struct {
	customer   *customer
	address    string
	generation int
}

type message struct {
	subject string
	shelf   vault.Shelf
	filed   string
	owner   *person
	gone    bool // erased or deleted

	addressee, historyOwner *person // who had the address that its sender used, and who got it then
}

// An alias is one that the model has made, with who had its two ends.
type alias struct {
	to                   string
	customer, target     *customer
	remade, targetRemade int
}

// A visitor keeps a token of a customer, or the cookie of a person, whatever becomes of them.
type visitor struct {
	key      string
	customer *customer
	person   *person
	address  string
}

// A life is one history.
type life struct {
	t      *testing.T
	seed   int
	random *rand.Rand
	story  []string

	mu      sync.Mutex // guards the elements of pods against the pods' own goroutines
	pods    []*lifePod
	stores  []store.Store
	history *tracking.Ring
	shift   atomic.Int64 // of the clock
	taken   map[string]string

	byDirectory, clockWasWrong bool
	customers                  []*customer
	lastHolders                map[string]*customer // by domain, after the last step
	persons                    map[personKey]*person
	generation, remade         map[string]int       // by address: its holders, and those of them who came after a removal
	left                       map[string]*customer // by address: who has removed it from his list
	wasNamed, wasFurther, lent map[string]bool
	aliases                    map[string][]alias
	entries                    map[string]*person // of block lists
	mail                       []*message
	visitors                   []*visitor
	used                       []string
	cards                      map[string]vault.Card // by id
}

func newLife(t *testing.T, seed int) *life {
	l := &life{
		t: t, seed: seed, random: rand.New(rand.NewPCG(uint64(seed), 0)), stores: []store.Store{storetest.NewMemory("store0")},
		taken: map[string]string{}, lastHolders: map[string]*customer{}, persons: map[personKey]*person{}, generation: map[string]int{}, remade: map[string]int{},
		left: map[string]*customer{}, wasNamed: map[string]bool{}, wasFurther: map[string]bool{}, lent: map[string]bool{},
		aliases: map[string][]alias{}, entries: map[string]*person{}, cards: map[string]vault.Card{},
	}
	l.history = tracking.New(tracking.Config{Memory: 2 << 20, Pod: "pod", Now: l.now})
	l.pods, l.byDirectory = make([]*lifePod, 1+l.random.IntN(2)), l.random.IntN(2) == 0
	first := l.addCustomer(pick(l, []string{"", "x", "x"}), false)
	first.write("a.test")
	first.write("b.test")
	return l
}

func (l *life) now() time.Time { return time.Now().Add(time.Duration(l.shift.Load())) }

func (l *life) note(format string, args ...any) {
	l.story = append(l.story, fmt.Sprintf(format, args...))
}

func (l *life) fail(format string, args ...any) {
	l.t.Helper()
	l.t.Fatalf("%s\nhistory %d (-first-life %[2]d -lives 1), on %d pods:\n%s", fmt.Sprintf(format, args...), l.seed, len(l.pods), strings.Join(l.story, "\n"))
}

func (l *life) setPod(i int, p *lifePod) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pods[i] = p
}

func (l *life) running() []*lifePod {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.pods), func(p *lifePod) bool { return p == nil })
}

func (l *life) anyPod() *lifePod {
	p := pick(l, l.pods)
	p.Refresh()
	return p
}

func (l *life) must(key, request string, v any) {
	l.t.Helper()
	if status := l.anyPod().ask(key, request, v); status != 200 {
		l.fail("%s: %d", request, status)
	}
}

const lifeBase = `hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
console: {secret: 0123456789abcdef0123456789abcdef}
stores: [{name: unused, url: "file:///unused"}]
provision: {route: customers}
routes:
  - {name: customers, servers: [{address: "127.0.0.1:9"}]}
`

func (l *life) writeFile() string {
	var routes, tenants []string
	for _, c := range l.customers {
		if !c.present || c.byAPI {
			continue
		}
		domains := strings.Join(slices.Sorted(slices.Values(c.written)), ", ")
		routes = append(routes, fmt.Sprintf("  - {domains: [%s], servers: [{address: \"127.0.0.1:9\"}]}\n", domains))
		if tenant := fmt.Sprintf("{name: %s, domains: [%s]", c.name, domains); c.alias != "" {
			tenants = append(tenants, fmt.Sprintf("%s, aliases: {bea@%s: ann@%[2]s}}", tenant, c.alias))
		} else if c.name != "" {
			tenants = append(tenants, tenant+"}")
		}
	}
	slices.Sort(routes)
	slices.Sort(tenants)
	return lifeBase + strings.Join(routes, "") + "tenants: [" + strings.Join(tenants, ", ") + "]"
}

func (l *life) customerNamed(name string) *customer {
	for _, c := range l.customers {
		if c.present && c.name == name {
			return c
		}
	}
	return nil
}

// holderOf returns the customer who has a domain or an address, or nil. Which claims are in force is the site's to
// say, but nobody may inherit one.
func (l *life) holderOf(owner string) *customer {
	l.pods[0].Refresh()
	tenant, ours := l.pods[0].TenantOf(policy.DomainOf(owner))
	if !ours {
		return nil
	}
	c := l.customerNamed(tenant)
	if c == nil || !c.had[policy.DomainOf(owner)] {
		l.fail("%q has inherited %s", tenant, policy.DomainOf(owner))
	}
	return c
}

func (l *life) personAt(address string) *person {
	key := personKey{l.holderOf(address), address, l.generation[address]}
	if l.persons[key] == nil {
		l.persons[key] = &person{customer: key.customer}
	}
	return l.persons[key]
}

func (l *life) visitorAt(p *lifePod, mailbox string) *visitor {
	l.note("  %s signs in", mailbox)
	return &visitor{key: p.signIn(mailbox), person: l.personAt(mailbox), address: mailbox}
}

func (l *life) live(done map[string]int) {
	defer func() {
		for _, p := range l.running() {
			p.stop()
		}
	}()
	l.note("%s", l.writeFile()[len(lifeBase):])
	for i := range l.pods {
		l.start(i)
	}
	var choices []int
	for i, s := range lifeSteps {
		choices = append(choices, slices.Repeat([]int{i}, s.weight)...)
	}
	for n := 0; n < stepsOfALife; {
		for _, domain := range lifeDomains {
			l.lastHolders[domain] = l.holderOf(domain)
		}
		s, told := lifeSteps[pick(l, choices)], len(l.story)
		if l.note("%s", s.name); !s.do(l) {
			l.story = slices.Delete(l.story, told, told+1)
			continue
		}
		n, done[s.name] = n+1, done[s.name]+1
		time.Sleep(10 * time.Millisecond)
		synctest.Wait()
		l.checkNothingIsLost()
		if address := l.pickAddress(); address != "" {
			l.checkHolder(address)
		}
		if v := pick(l, l.visitors); v != nil {
			l.checkVisitor(v, l.pickAddress())
		}
	}
	for _, v := range l.visitors {
		l.checkVisitor(v, l.pickAddress())
	}
	l.deliverAll()
}

// findEntries returns what the vault has, by subject.
func (l *life) findEntries() map[string]vault.Entry {
	all, v := map[string]vault.Entry{}, l.pods[0].vault
	for shelf := range shelfPaths {
		for e, err := range v.Walk(context.Background(), vault.Query{Shelf: shelf, Scope: vault.OfAll()}) {
			if e.Card = l.cards[e.ID]; err == nil && e.Card.Subject == "" {
				e, err = v.Load(context.Background(), e)
			}
			if err != nil {
				l.fail("%v", err)
			}
			l.cards[e.ID], all[e.Card.Subject] = e.Card, e
		}
	}
	return all
}

func (l *life) checkNothingIsLost() {
	entries := l.findEntries()
	for _, m := range l.mail {
		if _, is := entries[m.subject]; is == m.gone {
			l.fail("%s: in the vault %v, erased for its owner %v", m.subject, is, m.gone)
		}
	}
}

// checkRoute fails if an address is an alias that somebody before its present holders has made.
func (l *life) checkRoute(p *lifePod, address string) {
	m, _ := policy.ParseMailbox(address)
	c := l.holderOf(address)
	if _, is := p.Policy().Alias(m); is && "bea@"+c.alias != address && !slices.ContainsFunc(l.aliases[address], func(a alias) bool {
		return a.customer == c && a.remade == l.remade[address] && (a.target == l.holderOf(a.to) || l.holderOf(a.to) == nil) && a.targetRemade == l.remade[a.to]
	}) {
		l.fail("%s is an alias of an earlier holder", address)
	}
}

type changePage struct {
	Changes []struct{ Owner, Kind, Name string }
}

func (v *visitor) may(p *person) bool {
	return v.person == p || v.customer == p.customer || p.customer.admins[v.person]
}

// checkVisitor looks at all that a visitor is shown, of all mail and of one address. It returns the subjects.
func (l *life) checkVisitor(v *visitor, address string) map[string]bool {
	p, seen := l.anyPod(), map[string]bool{}
	who := fmt.Sprintf("the visitor %d (%s)", slices.Index(l.visitors, v), v.address)
	var changes changePage
	if p.ask(v.key, "GET /changes", &changes) == 401 {
		return nil
	}
	var shown []string
	for _, c := range changes.Changes {
		shown = append(shown, c.Name)
	}
	for _, owner := range []string{address, policy.DomainOf(address)} {
		var lists struct{ Block []struct{ Entry string } }
		if p.ask(v.key, "GET /lists/"+owner, &lists) == 200 {
			for _, e := range lists.Block {
				shown = append(shown, e.Entry)
			}
		}
	}
	for _, entry := range shown {
		if author := l.entries[entry]; author != nil && !v.may(author) {
			l.fail("%s sees the entry %s of another's list", who, entry)
		}
	}
	for _, list := range []string{"/quarantine", "/waiting", "/copies?rcpt=" + address, "/copies?holder=former&rcpt=" + address} {
		var page struct{ Held, Waiting, Copies []struct{ Subject string } }
		p.ask(v.key, "GET "+list, &page)
		for _, row := range slices.Concat(page.Held, page.Waiting, page.Copies) {
			if seen[row.Subject] = true; !v.may(l.find(row.Subject).owner) {
				l.fail("%s sees %s in %s", who, row.Subject, list)
			}
		}
	}
	var history struct{ Mail []struct{ ID string } }
	if !l.clockWasWrong && l.random.IntN(2) == 0 { // it goes by time alone, so a wrong clock can show some of it to the next holder
		p.ask(v.key, "GET /mail", &history)
	}
	for _, row := range history.Mail {
		if m := l.find(row.ID); !v.may(m.historyOwner) && v.person != m.addressee {
			l.fail("%s sees %s in the history", who, row.ID)
		}
	}
	return seen
}

func (l *life) find(subject string) *message {
	return l.mail[slices.IndexFunc(l.mail, func(m *message) bool { return m.subject == subject })]
}

// checkHolder signs in whoever gets an address's mail now. She sees her own, and all of it.
func (l *life) checkHolder(address string) {
	p := l.anyPod()
	l.checkRoute(p, address)
	mailbox := p.Mailbox(address)
	v := &visitor{key: p.signIn(mailbox), person: l.personAt(mailbox), address: mailbox}
	seen := l.checkVisitor(v, mailbox)
	for _, m := range l.mail {
		if m.owner == v.person && !m.gone && !seen[m.subject] && (m.filed == mailbox || p.Mailbox(m.filed) == mailbox && len(l.aliases[m.filed]) == 0 && l.personAt(m.filed) == m.owner) {
			l.fail("%s does not see her %s, only %v", mailbox, m.subject, slices.Sorted(maps.Keys(seen)))
		}
	}
}

// deliverAll delivers all that had a 250: by itself if its person still has the address, and else by an operator.
func (l *life) deliverAll() {
	l.note("the end")
	l.addCustomer("last", false).write("last.test")
	l.loadFile()
	p := l.anyPod()
	entries := l.findEntries()
	for _, m := range l.mail {
		if m.gone || m.shelf != vault.Waiting {
			continue
		}
		_, err := p.courier.Drain(context.Background(), entries[m.subject])
		isHers := l.holderOf(m.filed) != nil && l.personAt(m.filed) == m.owner
		if refused := errors.Is(err, vaultmail.ErrOtherTenant); refused == isHers && !m.owner.renamed || err != nil && !refused {
			l.fail("%s: its address is its owner's: %v; draining: %v", m.subject, isHers, err)
		}
		if m.gone = err == nil; m.gone {
			l.checkRecipient(m, m.filed)
		}
	}
	for _, m := range l.mail {
		if m.gone || m.shelf == vault.Copy {
			continue
		}
		if m.shelf == vault.Held && l.holderOf(m.filed) != nil {
			l.releaseByOperator(m)
		} else {
			l.passToHeir(m)
			if e := l.findEntries()[m.subject]; m.shelf == vault.Held {
				l.releaseByOperator(m)
			} else if _, err := p.courier.Drain(context.Background(), e); err != nil {
				l.fail("%s: %v", m.subject, err)
			}
		}
		if l.taken[m.subject] == "" {
			l.fail("%s cannot be delivered", m.subject)
		}
	}
}

// passToHeir names a renamed person by her present address. Other mail is a former holder's of the address on its card.
func (l *life) passToHeir(m *message) {
	p, card := l.anyPod(), l.findEntries()[m.subject].Card
	address, holder := card.Mailbox, "former"
	_, standing := tenure.Place(p, address, card.Filing())
	if now := tenure.FindRecipient(p, address, card.Filing()); now != "" && now != address && standing != tenure.Stray {
		address, holder = now, "present"
	}
	l.must(operatorToken, fmt.Sprintf(`POST /vault/%s/pass?holder=%s {"to": "heir@last.test"}`, address, holder), nil)
}

func (l *life) releaseByOperator(m *message) {
	e := l.findEntries()[m.subject]
	rcpt, _ := tenure.Place(l.anyPod(), e.Card.Mailbox, e.Card.Filing()) // as his list has it
	if !m.owner.renamed {
		rcpt = e.Card.Mailbox
	}
	l.must(operatorToken, fmt.Sprintf(`POST /quarantine/%s/release {"rcpt": %q}`, e.ID, rcpt), nil)
	l.checkRecipient(m, rcpt)
}

// checkRecipient fails unless a message has gone to the mailbox under which it is filed.
func (l *life) checkRecipient(m *message, filed string) {
	if p, to := l.anyPod(), l.taken[m.subject]; p.Mailbox(to) != p.Mailbox(filed) {
		l.fail("%s of %s has gone to %q", m.subject, filed, to)
	}
}
