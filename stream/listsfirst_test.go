package stream_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/auth"
	"sluice/filter/connection"
	"sluice/filter/dnsbl"
	"sluice/filter/sender"
	"sluice/mail/dns"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/smtptest"
)

// A listSite is what the tests of lists first vary.
type listSite struct {
	records []string
	lists   []dnsbl.ListSettings
	rates   connection.Rates
	more    func(*policy.Settings)
	// atOnce has all look-ups begin at once.
	atOnce bool
	// wrap changes the resolver of the lists; it may be nil.
	wrap func(*dns.Resolver) dnsbl.Resolver
}

func (site listSite) start(t *testing.T) (*sluice, *smtptest.DNS) {
	t.Helper()
	names := smtptest.StartDNS(t, site.records...)
	resolver := dns.New(dns.Settings{Servers: []string{names.Addr}, Timeout: promiseGuard})
	settings := dnsbl.Settings{Lists: site.lists, Resolver: resolver, Timeout: promiseGuard}
	if site.wrap != nil {
		settings.Resolver = site.wrap(resolver)
	}
	lists := dnsbl.New(settings)
	t.Cleanup(lists.Retire)
	entry := lists.Entry()
	if site.atOnce {
		entry.Module = lists // which does not tell the chain that it asks lists
	}
	return startSluice(t, startServer(t, nil), withModules(t,
		filter.Entry{Module: sender.Module{}},
		connection.New(connection.Settings{Hostname: "mx.test", Resolver: resolver, Timeout: promiseGuard, PerAddress: site.rates}).Entry(),
		auth.Module{Resolver: resolver, Deadline: promiseGuard}.Entry(),
		entry,
	), func(c *config) {
		c.Listener.Proxy = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
		c.dns = resolver
		c.more = func(p *policy.Settings) {
			p.Level.Thresholds = policy.Thresholds{Tag: new(6.0), Reject: new(15.0)}
			if site.more != nil {
				site.more(p)
			}
		}
	}), names
}

func blockList(score float64) []dnsbl.ListSettings {
	return []dnsbl.ListSettings{{Name: "l", Zone: "list.test", Ask: []string{dnsbl.IP}, Score: &score}}
}

const listedRecord = "7.2.0.192.list.test. 60 IN A 127.0.0.2"

// A slowList is a resolver whose answers from lists wait until open is closed.
type slowList struct {
	*dns.Resolver
	open chan struct{}
}

func (r slowList) LookupList(ctx context.Context, name string) ([]netip.Addr, error) {
	if ctx.Err() == nil {
		<-r.open
	}
	return r.Resolver.LookupList(ctx, name)
}

// Only lists are asked about a client whom they reject. A recipient who takes its mail gets all look-ups.
func TestListedClientCostsNoOtherLookUp(t *testing.T) {
	smtptest.CheckLeaks(t)
	stream.SetListPatience(t, promiseGuard)
	s, names := listSite{records: append([]string{listedRecord, `x.test. 60 IN TXT "v=spf1 ip4:192.0.2.7 -all"`}, named...), lists: blockList(15)}.start(t)
	c := dialFrom(t, s, "192.0.2.7")
	c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<b@y.test>")
	c.Want("250 *", "550 5.7.1 [dnsbl.l] *")
	if others := slices.DeleteFunc(names.Asked(), func(q string) bool { return strings.Contains(q, ".list.test.") }); len(others) > 0 {
		t.Errorf("asked %q", others)
	}
	c.Send("RCPT TO:<postmaster@y.test>")
	c.Want("250 *")
	if got := c.Data("From: a@x.test\r\n\r\n"); !strings.HasPrefix(got, "250 ") {
		t.Fatal(got)
	}
	c.Quit()
	for _, want := range []string{"(mail.x.test [192.0.2.7])", "spf=pass"} {
		if m := s.messages(1)[0]; !strings.Contains(string(m.Content), want) {
			t.Errorf("no %s in %s", want, m.Content)
		}
	}
}

func TestSlowListDelaysNoOtherLookUp(t *testing.T) {
	smtptest.CheckLeaks(t)
	open := make(chan struct{})
	answer := sync.OnceFunc(func() { close(open) })
	s, names := listSite{lists: blockList(15), wrap: func(r *dns.Resolver) dnsbl.Resolver { return slowList{r, open} }}.start(t)
	defer answer()
	c := dialFrom(t, s, "192.0.2.7")
	c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<b@y.test>")
	var asked []string
	smtptest.Await(t, promiseGuard, "look-up of the host name and of SPF", func() bool {
		asked = append(asked, names.Asked()...)
		return slices.Contains(asked, "7.2.0.192.in-addr.arpa. PTR") && slices.Contains(asked, "x.test. TXT")
	})
	answer()
	c.Want("250 *", "250 *")
	c.Quit()
}

// Clients that share a decoy are spared if the list began to list everybody while the one before was under way.
func TestListListsEverybodyUnderLoad(t *testing.T) {
	smtptest.CheckLeaks(t)
	s, names := listSite{records: []string{"*.113.0.203.list.test. 60 IN A 127.0.0.2"}, lists: blockList(15)}.start(t)
	ask := func(client string) string {
		c := dialFrom(t, s, client)
		defer c.Quit()
		c.Do("MAIL FROM:<a@x.test>")
		return c.Do("RCPT TO:<b@y.test>")
	}
	if got := ask("203.0.113.255"); !strings.HasPrefix(got, "550 ") {
		t.Fatalf("a listed client gets %q", got)
	}
	var clients sync.WaitGroup
	for i := range 10 {
		clients.Go(func() {
			for n := i * 20; n < i*20+20; n++ {
				if n == 10 {
					names.Set(t, "*.list.test. 60 IN A 127.0.0.2")
				}
				ask(fmt.Sprint("203.0.113.", n))
				if got := ask(fmt.Sprint("192.0.2.", n)); !strings.HasPrefix(got, "250 ") {
					t.Errorf("a good client gets %q", got)
				}
			}
		})
	}
	clients.Wait()
}

// makeListSite returns a site with random lists, names, DNS faults and settings, for the clients 192.0.2.1 to 4.
func makeListSite(t *testing.T, r *rand.Rand) listSite {
	pick := func(of ...string) string { return of[r.IntN(len(of))] }
	points := func(of ...float64) *float64 { return &of[r.IntN(len(of))] }
	seldom := func() bool { return r.IntN(6) == 0 }
	site := listSite{lists: []dnsbl.ListSettings{
		{Name: "l", Zone: "list.test", Ask: []string{dnsbl.IP}, Score: points(0, 8, 14, 15, 15, 15, 16, 20)},
		{Name: "allow", Zone: "allow.test", Ask: []string{pick(dnsbl.IP, dnsbl.PTR, dnsbl.From)}, Score: points(-1, -10)},
		{Name: "names", Zone: "names.test", Ask: []string{pick(dnsbl.Helo, dnsbl.From, dnsbl.PTR)}, Score: points(1, 7)},
	}[:1+r.IntN(3)]}
	add := func(lines ...string) {
		if line := pick(lines...); line != "" {
			site.records = append(site.records, line)
		}
	}
	for n := 1; n <= 4; n++ {
		listed, ptr := fmt.Sprint(n, ".2.0.192.list.test. 60 IN A 127.0.0.2"), fmt.Sprint(n, ".2.0.192.in-addr.arpa.")
		add(listed, listed, listed, "")
		add(ptr+" 60 IN PTR mail.x.test.", ptr+" SERVFAIL", "")
		add(fmt.Sprint("mail.x.test. 60 IN A 192.0.2.", n), "")
		add(fmt.Sprint(n, ".2.0.192.allow.test. 60 IN A 127.0.0.2"), "", "")
	}
	pass := `x.test. 60 IN TXT "v=spf1 ip4:192.0.2.0/24 -all"`
	add(pass, pass, pass, `x.test. 60 IN TXT "v=spf1 -all"`, "x.test. SERVFAIL", "")
	add(strings.Replace(pass, "x.test.", "author.test.", 1), "")
	add("x.test.allow.test. 60 IN A 127.0.0.2", "allow.test. SERVFAIL", "", "")
	add("x.test.names.test. 60 IN A 127.0.0.2", "names.test. REFUSED", "")
	if seldom() {
		site.rates[connection.Sessions] = connection.Rate{Most: 1, Per: time.Hour}
	}
	level := policy.Level{Thresholds: policy.Thresholds{Tag: new(6.0), Reject: points(10, 15, 15)}, Rules: map[string]policy.RuleSetting{}}
	for range r.IntN(3) {
		level.Rules[pick("connection.ptr_missing", "connection.helo_unknown", "auth.spf_fail", "auth.temperror", "dnsbl.l")] = []policy.RuleSetting{
			{Score: points(-10)}, {Score: points(-10, 9)}, {Action: new(policy.Reject)}, {Action: new(policy.Discard)}, {Soft: true}, {Shadow: true},
		}[r.IntN(6)]
	}
	if seldom() {
		level.UserRules = []policy.UserRule{{Name: "u", When: pick(`ptr == "mail.x.test"`, `has("connection.ptr_missing")`), Score: points(-10)}}
	}
	if r.IntN(3) == 0 {
		level.Allow = listOf(t, pick("x.test", "author.test", "author.test", "192.0.2.1"))
	}
	if seldom() {
		level.Forgive = []policy.Forgiveness{{Senders: listOf(t, pick("x.test", "author.test")), Rules: []string{"dnsbl.l"}}}
	}
	rarely := func() bool { first := seldom(); return first && seldom() }
	level.Soft, level.Shadow = rarely(), rarely()
	site.more = func(p *policy.Settings) { p.Level = level }
	return site
}

// playListSite returns what random sessions get at a site: the code of each reply, and the verdicts.
func playListSite(t *testing.T, site listSite, r *rand.Rand) (got []string, questions int) {
	s, names := site.start(t)
	defer s.stop()
	transactions := 0
	for _, n := range []int{1, 2, 3, 4, 1} {
		c := dialFrom(t, s, fmt.Sprint("192.0.2.", n))
		for range 1 + r.IntN(2) {
			if r.IntN(2) == 0 {
				c.Do("EHLO " + []string{"mail.x.test", "mx.test", "pc"}[r.IntN(3)])
			}
			c.Do("MAIL FROM:<a@x.test>")
			accepted := false
			for _, to := range [][]string{{"b"}, {"b"}, {"b"}, {"b", "c"}, {"b", "postmaster"}}[r.IntN(5)] {
				reply := c.Do("RCPT TO:<" + to + "@y.test>")
				got, accepted = append(got, reply[:3]), accepted || reply[0] == '2'
			}
			if accepted {
				got = append(got, c.Data("From: a@author.test\r\n\r\n")[:3])
			}
			c.Do("RSET")
			transactions++
			record := s.records(transactions)[transactions-1]
			if got = append(got, fmt.Sprint(record.Verdict, record.Tagged, record.Shadow)); accepted {
				got = append(got, fmt.Sprint(record.Score))
			}
		}
		c.Quit()
	}
	return got, len(names.Asked())
}

func TestListsFirstChangesNoVerdict(t *testing.T) {
	smtptest.Slow(t)
	compareListSites(t, 150)
}

func TestListsFirstAtSomeSites(t *testing.T) { compareListSites(t, 20) }

// compareListSites plays random sites with lists first, and with all look-ups at once.
func compareListSites(t *testing.T, seeds uint64) {
	smtptest.CheckLeaks(t)
	stream.SetListPatience(t, promiseGuard)
	saved := 0
	for seed := range seeds {
		site := makeListSite(t, rand.New(rand.NewPCG(seed, 1)))
		first, fewer := playListSite(t, site, rand.New(rand.NewPCG(seed, 2)))
		site.atOnce = true
		atOnce, all := playListSite(t, site, rand.New(rand.NewPCG(seed, 2)))
		if !slices.Equal(first, atOnce) {
			t.Errorf("seed %d:\nlists first %q\n    at once %q", seed, first, atOnce)
		}
		saved += all - fewer
	}
	if saved <= 0 {
		t.Errorf("%d questions were saved", saved)
	}
}
