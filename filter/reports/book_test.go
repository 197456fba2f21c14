package reports

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/cluster"
	"sluice/filter/reports/origin"
	"sluice/filter/reports/reported"
	"sluice/fingerprint"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/test/smtptest"
)

// testSeed is that of all pods in these tests.
var testSeed = fingerprint.Seed{1, 2, 3}

// domainNames makes each domain a tenant of that name, whose addresses never change hands.
type domainNames struct{}

func (domainNames) TenantOf(domain string) (string, bool) { return domain, true }
func (domainNames) Mailbox(address string) string         { return address }
func (domainNames) Addresses(mailbox string) []string     { return []string{mailbox} }
func (domainNames) TenureOf(owner string) tenure.Tenure {
	return tenure.Whole(policy.DomainOf(strings.TrimPrefix(owner, policy.TenantOwner)))
}

// complete adds the records and the origins of a pod.
func complete(c Config) Config {
	alone := cluster.New(cluster.Config{})
	c.Records, c.Origins = &reported.Index{Names: domainNames{}, Counts: alone, Now: c.Now}, origin.New(alone, nil)
	return c
}

// newDesk returns the desk of a pod that knows what the others on the same memory know.
func newDesk(t testing.TB, memory *cluster.Peer, clock *testClock) *Desk {
	t.Helper()
	c, err := fingerprint.New(fingerprint.Config{Memory: 8 << 20, Seed: testSeed, Now: clock.now})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	d := New(complete(Config{Memory: memory, Catalogue: c, Seed: testSeed, Now: clock.now}))
	d.Renew()
	return d
}

// take is Take for an archive that does not fail.
func (d *Desk) take(r Report) (fingerprint.ID, fingerprint.State, Result) {
	taken, _ := d.Take(context.Background(), r)
	return taken.Campaign, taken.State, taken.Result
}

// message returns the sketch of a text of 80 words, a different one for each seed.
func (d *Desk) message(seed uint64) *fingerprint.Sketch {
	random := rand.New(rand.NewPCG(seed, 0))
	var words []string
	for range 80 {
		words = append(words, fmt.Sprintf("w%c%c%c", 'a'+random.IntN(26), 'a'+random.IntN(26), 'a'+random.IntN(26)))
	}
	return d.sketch(words)
}

func (d *Desk) sketch(words []string) *fingerprint.Sketch {
	b := d.config.Catalogue.Builder()
	defer b.Close()
	b.Text([]byte(strings.Join(words, " ")), false)
	return b.Finish()
}

// owner returns the hash of a domain, or 0 for none.
func (d *Desk) owner(domain string) fingerprint.Owner {
	if domain == "" {
		return 0
	}
	return d.config.Seed.Owner(domain)
}

// learnGood makes a pod know so much good mail that votes of others than operators count.
func (d *Desk) learnGood() {
	s := d.sketch([]string{"hello"}) // only the number of messages counts
	for !d.config.Catalogue.Good.Enough() {
		d.config.Catalogue.Good.Add(s, "good.test")
	}
}

// stateOf returns what follows for mail like s at a pod.
func (d *Desk) stateOf(s *fingerprint.Sketch) fingerprint.State {
	for _, m := range d.config.Catalogue.Lookup(s, nil) {
		if m.Kind == fingerprint.Campaign {
			return m.State
		}
	}
	return fingerprint.None
}

// TestOperator: what an operator says holds at once and for all, and one command undoes it.
func TestOperator(t *testing.T) {
	memory := cluster.New(cluster.Config{})
	here, there := newDesk(t, memory, noon()), newDesk(t, memory, noon())
	s := here.message(1)
	for _, c := range []struct {
		name   string
		report Report
		state  fingerprint.State
		result Result
	}{
		{"ham that nobody has reported", Report{Ham: true}, fingerprint.None, Unknown},
		{"undo what was never said", Report{Undo: true}, fingerprint.None, Unknown},
		{"spam", Report{}, fingerprint.Refuse, Counted},
		{"spam again", Report{}, fingerprint.Refuse, Counted},
		{"undone", Report{Undo: true}, fingerprint.None, Counted},
		{"spam after all", Report{}, fingerprint.Refuse, Counted},
		{"ham", Report{Ham: true}, fingerprint.Disputed, Counted},
		{"ham undone", Report{Ham: true, Undo: true}, fingerprint.None, Counted},
		{"a user's word", Report{User: "a@y.test", Tenant: "y.test"}, fingerprint.Score, Counted},
		{"the user again", Report{User: "a@y.test", Tenant: "y.test"}, fingerprint.Score, Repeated},
		{"the operator's weighs more", Report{Undo: true}, fingerprint.None, Counted},
		{"the user insists", Report{User: "a@y.test", Tenant: "y.test"}, fingerprint.None, Repeated},
	} {
		c.report.Sketch = s
		_, state, result := here.take(c.report)
		there.Renew()
		if state != c.state || result != c.result || there.stateOf(s) != c.state {
			t.Errorf("%s: %s, %s, at another pod %s; want %s, %s", c.name, state, result, there.stateOf(s), c.state, c.result)
		}
	}
	if _, _, result := here.take(Report{Sketch: here.sketch(nil)}); result != Empty {
		t.Errorf("an empty message: %s", result)
	}
}

// The answer to a report must not promise a refusal that no copy will get.
func TestReportOfFewWords(t *testing.T) {
	d := newDesk(t, cluster.New(cluster.Config{}), noon())
	words := strings.Fields("buy cheap pills")
	if id, state, result := d.take(Report{Sketch: d.sketch(words)}); id != 0 || state != fingerprint.None || result != Empty {
		t.Errorf("words alone: %v, %s, %s", id, state, result)
	}
	linked := d.sketch(words)
	linked.Links = []uint64{7}
	if _, state, result := d.take(Report{Sketch: linked}); state != fingerprint.Score || result != Counted {
		t.Errorf("with a link: %s, %s", state, result)
	}
}

// TestUndoAll: what belongs to several campaigns is delivered once an operator wants it.
func TestUndoAll(t *testing.T) {
	d := newDesk(t, cluster.New(cluster.Config{}), noon())
	var both []string
	for _, start := range []string{"one", "two"} {
		var words []string
		for i := range 60 {
			words = append(words, fmt.Sprintf("%s%c%c", start, 'a'+i%26, 'a'+i/26))
		}
		both = append(both, words...)
		if _, state, _ := d.take(Report{Sketch: d.sketch(words)}); state != fingerprint.Refuse {
			t.Fatalf("reported: %s", state)
		}
	}
	s := d.sketch(both)
	for _, r := range []Report{{Undo: true}, {}, {Ham: true}} {
		r.Sketch = s
		_, state, _ := d.take(r)
		if now := d.stateOf(s); state != now || (now == fingerprint.Refuse) != (!r.Ham && !r.Undo) {
			t.Errorf("%+v: %s, and then it is %s", r, state, now)
		}
	}
}

// TestVotes judges campaigns by different sets of votes.
func TestVotes(t *testing.T) {
	user := func(name, tenant string) Report {
		return Report{User: name + "@" + tenant, Tenant: tenant}
	}
	signed := func(r Report, domain string) Report { r.Domain = domain; return r }
	from := func(network, domain string) evidence { return evidence{network: network, domain: domain} }
	for _, c := range []struct {
		name    string
		votes   []any // Report, evidence
		want    fingerprint.State
		tenants string // who refuse it anyway
		owner   string
	}{
		{"one user", []any{user("a", "y")}, fingerprint.Score, "", ""},
		{"three users of a tenant", []any{user("a", "y"), user("b", "y"), user("c", "y"), user("a", "z")}, fingerprint.Score, "y", ""},
		{"one user under three names", []any{user("a", "y"), user("A", "y"), user("a+x", "y")}, fingerprint.Score, "", ""},
		{"who takes it back", []any{user("a", "y"), user("b", "y"), user("c", "y"), Report{Ham: true, User: "a@y", Tenant: "y"}}, fingerprint.Disputed, "", ""},
		{"who was alone and takes it back", []any{user("a", "y"), Report{Ham: true, User: "a@y", Tenant: "y"}}, fingerprint.None, "", ""},
		{"one mail to a trap", []any{from("n1", "")}, fingerprint.Score, "", ""},
		{"two from one network", []any{from("n1", ""), from("n1", "")}, fingerprint.Score, "", ""},
		{"from two networks", []any{from("n1", ""), from("n2", "")}, fingerprint.Refuse, "", ""},
		{"all from one sender", []any{signed(user("a", "y"), "news.test"), signed(user("b", "y"), "news.test")}, fingerprint.Score, "", "news.test"},
		{"copies of what he writes", []any{from("n1", "news.test"), from("n2", "")}, fingerprint.Refuse, "", "news.test"},
		{"a report gives him no text", []any{signed(user("a", "y"), "news.test"), from("n1", ""), from("n2", "")}, fingerprint.Refuse, "", ""},
		{"two senders", []any{signed(user("a", "y"), "one.test"), signed(user("b", "y"), "two.test")}, fingerprint.Score, "", ""},
	} {
		d := newDesk(t, cluster.New(cluster.Config{}), noon())
		s := d.message(1)
		for _, v := range c.votes {
			switch v := v.(type) {
			case Report:
				v.Sketch = s
				d.take(v)
			case evidence:
				v.sketch = s
				d.learn(&v)
			}
		}
		d.Renew()
		got := d.standings[s.ID()]
		if got.state != c.want || got.facts.Owner != d.owner(c.owner) {
			t.Errorf("%s: %s, owner %d; want %s, %d", c.name, got.state, got.facts.Owner, c.want, d.owner(c.owner))
		}
		if want := c.tenants != ""; d.Refuses(s.ID(), "y") != want || d.Refuses(s.ID(), "z") {
			t.Errorf("%s: refused by y %t, by z %t", c.name, !want, d.Refuses(s.ID(), "z"))
		}
	}
}

// TestUnheard: the votes of a user who was wrong twice are ignored, on all pods, until that is
// forgotten.
func TestUnheard(t *testing.T) {
	clock := noon()
	memory := cluster.New(cluster.Config{Now: clock.now})
	d := newDesk(t, memory, clock)
	say := func(n uint64, user string) Result {
		_, _, result := d.take(Report{Sketch: d.message(n), User: user, Tenant: "y.test"})
		return result
	}
	for n := range uint64(3) {
		say(n, "eve@y.test")
	}
	for n := range uint64(2) {
		d.take(Report{Sketch: d.message(n), Ham: true})
	}
	if result := say(9, "eve@y.test"); result != Unheard {
		t.Errorf("wrong twice: %s", result)
	}
	d.Renew()
	if state := d.stateOf(d.message(2)); state != fingerprint.None {
		t.Errorf("what she said before: %s", state)
	}
	if result := say(9, "bob@y.test"); result != Counted {
		t.Errorf("somebody else: %s", result)
	}
	clock.Time = clock.Add(voteLife + 2*expireEvery)
	d.Renew()
	if result := say(10, "eve@y.test"); result != Counted {
		t.Errorf("a month later: %s", result)
	}
}

// TestHostileReporters: one user in five reports every message. Of 1,000 good messages, only the
// reporters' tenant refuses any, and nobody refuses one that its sender has signed.
func TestHostileReporters(t *testing.T) {
	smtptest.Slow(t)
	const trials, tenants, users = 1000, 10, 10
	random := rand.New(rand.NewPCG(1, 2))
	var d *Desk
	own := 0
	for trial := range uint64(trials) {
		if trial%200 == 0 { // or there would be no more room
			d = newDesk(t, cluster.New(cluster.Config{}), noon())
			d.learnGood()
		}
		s, hostile := d.message(trial), map[string]int{}
		domain := ""
		if trial%2 == 0 {
			domain = fmt.Sprintf("sender%d.test", trial)
		}
		for i := range tenants * users {
			if random.IntN(5) != 0 {
				continue
			}
			tenant := fmt.Sprintf("tenant%d.test", i%tenants)
			hostile[tenant]++
			// Each trial has users of its own, since a user's votes are limited.
			_, _, result := d.take(Report{Sketch: s, User: fmt.Sprintf("u%d-%d@%s", i, trial, tenant), Tenant: tenant, Domain: domain})
			if result != Counted {
				t.Fatal(result)
			}
		}
		if state := d.stateOf(s); state == fingerprint.Refuse {
			t.Fatalf("message %d is refused to all; reporters: %v", trial, hostile)
		}
		for i := range tenants {
			tenant := fmt.Sprintf("tenant%d.test", i)
			if d.Refuses(s.ID(), tenant) {
				own++
				if hostile[tenant] < enoughUsers {
					t.Fatalf("message %d is refused to %s, whose users have not asked for it", trial, tenant)
				}
			}
		}
		for _, m := range d.config.Catalogue.Lookup(s, nil) {
			if domain != "" && !m.OwnedBy(domain) {
				t.Fatalf("message %d is not its sender's own", trial)
			}
		}
	}
	if own == 0 {
		t.Error("the reports had no effect at all: the test shows nothing")
	}
}

// TestFlood: a flood of new spam to traps leaves room for people's reports.
func TestFlood(t *testing.T) {
	smtptest.Slow(t)
	d := newDesk(t, cluster.New(cluster.Config{}), noon())
	for n := range uint64(mostEvidence + 100) {
		d.learn(&evidence{network: fmt.Sprint(n % 1000), sketch: d.message(n)})
	}
	if d.evidence != mostEvidence {
		t.Errorf("%d votes by evidence", d.evidence)
	}
	for n := range uint64(500) {
		if _, _, result := d.take(Report{Sketch: d.message(1<<20 + n)}); result != Counted {
			t.Fatalf("report %d: %s", n, result)
		}
	}
	before := len(d.all)
	d.Renew()
	if len(d.all) != before {
		t.Errorf("%d votes, of which all pods have %d", before, len(d.all))
	}
}
