package unrouted

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
	"sluice/test/smtptest"
)

// A testSite is the MX of domains with "here" in their names. Its SPF record has 192.0.2.7, and includes 2001:db8::/32.
type testSite struct {
	policy  *policy.Snapshot
	lookUps int

	hasMoved, isDown bool // all MX records, and the DNS
}

func (s *testSite) Policy() *policy.Snapshot { return s.policy }

func (s *testSite) IsMXOf(_ context.Context, domain string) (is, isKnown bool) {
	s.lookUps++
	return strings.Contains(domain, "here") && !s.hasMoved && !s.isDown, !s.isDown
}

func (s *testSite) CheckSPF(_ context.Context, domain string, client netip.Addr) (passes, isIncluded bool) {
	s.lookUps++
	return domain == "y.test" && (client.Is6() || client.String() == "192.0.2.7"), client.Is6()
}

func newSite(t *testing.T) *testSite { return &testSite{policy: newPolicy(t)} }

func newPolicy(t *testing.T, more ...string) *policy.Snapshot {
	p, err := policy.New(policy.Settings{
		Routes: []policy.Route{{Domains: append([]string{"y.test"}, more...), Servers: []policy.Server{{Address: "127.0.0.1:9"}}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func attempt(w *Watch, client, domain string) { w.Record(refusal(client, domain)) }

func refusal(client, domain string) *stream.Record {
	return &stream.Record{
		Time: time.Now(), Peer: netip.AddrPortFrom(netip.MustParseAddr(client), 1), From: wire.PathOf("root", "localhost"), Verdict: stream.Deferred,
		Recipients: []stream.RecordRecipient{{To: wire.PathOf("a", domain), Code: 451}}, Rule: "smtp.relay",
	}
}

func lookUpAll(w *Watch) {
	for len(w.queue) > 0 {
		w.lookUp(context.Background(), <-w.queue)
	}
}

// listNames returns the names that the status of these pods has.
func listNames(clientIP string, now time.Time, pods ...*Watch) (names []string) {
	var all []problem.Problem
	for i, w := range pods {
		for _, p := range w.ListProblems(clientIP, now) {
			p.Pod = fmt.Sprint(i)
			all = append(all, p)
		}
	}
	for _, p := range problem.Present(problem.Merge(all), now) {
		_, list, _ := strings.Cut(p.What, ": ")
		names = append(names, strings.Split(list, ", ")...)
	}
	return names
}

func TestProbesCostLittle(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		site := newSite(t)
		w := New(site)
		for i := range 10_000 { // nobody looks anything up yet, and still no session waits
			attempt(w, fmt.Sprintf("11.%d.%d.1", i/256, i%256), fmt.Sprintf("far%d.test", i))
		}
		if len(w.queued) > mostQueued || w.asked.Len() > mostQueued {
			t.Errorf("%d networks and %d questions are kept", len(w.queued), w.asked.Len())
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute-pause/2)
		defer cancel()
		if w.Run(ctx); site.lookUps != 60 {
			t.Errorf("%d look-ups in a minute", site.lookUps)
		}
		if lookUpAll(w); len(w.queued)+len(w.entries) > 0 {
			t.Errorf("left: %v, %v", w.queued, w.entries)
		}
	})
}

func TestStrangersCrowdNobodyOut(t *testing.T) {
	for name, flood := range map[string][2]string{
		"many domains from one network": {"11.0.0.%d", "here%d.test"},
		"one domain from many networks": {"11.0.%d.1", "n%d.here.test"},
		"a provider's other customers":  {"2001:db8:%d::1", "far%d.test"},
	} {
		first, second := New(newSite(t)), New(newSite(t))
		for i := range 200 {
			if i == 100 {
				attempt(second, "198.51.100.1", "shop-here.test")
				attempt(second, "10.0.0.5", "far.test")
				attempt(second, "192.0.2.7", "far.test")
			}
			w := []*Watch{first, second}[i%2]
			attempt(w, fmt.Sprintf(flood[0], i), fmt.Sprintf(flood[1], i))
			lookUpAll(w)
		}
		names := listNames("full", time.Now(), first, second)
		for _, want := range []string{"shop-here.test", "10.0.0.5", "192.0.2.7"} {
			if len(names) != 20 || len(second.entries) != 20 || !strings.Contains(fmt.Sprint(names), want) {
				t.Errorf("%s: want %s among 20, got %v", name, want, names)
			}
		}
	}
}

func TestOneNetworkCannotFillTheQueue(t *testing.T) {
	w := New(newSite(t))
	for i := range 1000 {
		attempt(w, "11.0.0.1", fmt.Sprintf("far%d.test", i))
	}
	attempt(w, "198.51.100.1", "HERE.test")
	lookUpAll(w)
	if got := fmt.Sprint(listNames("full", time.Now(), w)); got != "[here.test]" {
		t.Error(got)
	}
}

func TestClientsArePrivateAndEnd(t *testing.T) {
	w := New(newSite(t))
	attempt(w, "10.0.0.5", "far.test")
	attempt(w, "::ffff:10.0.0.6", "far.test")
	for clientIP, want := range map[string]string{"full": "[10.0.0.5 10.0.0.6]", "net": "[10.0.0.0/24]", "none": "[hidden by privacy.client_ip]"} {
		if got := fmt.Sprint(listNames(clientIP, time.Now(), w)); got != want {
			t.Errorf("%s: %s, want %s", clientIP, got, want)
		}
	}
	all := problem.Merge(w.ListProblems("full", time.Now()))
	if all[0].Wait() != 0 || problem.CountFaults(all) > 0 || problem.OfTenant(all, w.site.Policy(), "") != nil {
		t.Errorf("more than advice for operators: %v", all)
	}
	if got := listNames("full", time.Now().Add(life), w); got != nil {
		t.Errorf("%v have not ended", got)
	}
}

func TestOtherRefusalsNameNobody(t *testing.T) {
	for name, change := range map[string]func(*stream.Record){
		"our own mail":   func(r *stream.Record) { r.Direction = policy.OwnMail },
		"outgoing mail":  func(r *stream.Record) { r.Direction = policy.Outgoing },
		"another rule":   func(r *stream.Record) { r.Rule = "smtp.syntax" },
		"a percent sign": func(r *stream.Record) { r.Recipients[0].To = wire.PathOf("a%far.test", "y.test") },
	} {
		w, r := New(newSite(t)), refusal("127.0.0.1", "here.test")
		change(r)
		if w.Record(r); len(w.entries)+len(w.queue) > 0 {
			t.Errorf("%s is noted", name)
		}
	}
}

func TestLostRouteIsAWarningForADay(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		site := newSite(t)
		w := New(site)
		route := func(domains ...string) {
			next := newPolicy(t, domains...)
			w.Follow(site.policy, next)
			site.policy = next
		}
		want := func(when string, after time.Duration, want string) {
			t.Helper()
			for i, domain := range []string{"here.test", "a.b.here.test", "b.here.test", "moved.test", "stranger-here.test"} {
				attempt(w, fmt.Sprintf("11.0.%d.1", i), domain)
			}
			ctx, cancel := context.WithTimeout(t.Context(), after)
			defer cancel()
			w.Run(ctx)
			var told []string
			for _, p := range w.ListProblems("full", time.Now()) {
				if p.Wait() > 0 {
					told = append(told, p.Subject)
				}
			}
			if slices.Sort(told); strings.Join(told, ", ") != want {
				t.Errorf("%s: %q, want %q", when, told, want)
			}
		}
		const both = "lost a.b.here.test, lost here.test"
		route("*")
		route()
		want("never named by a route", time.Minute, "")
		route("here.test")
		route()
		want("lost at once", time.Minute, "lost here.test")
		route("here.test", ".b.here.test", "moved.test")
		want("back", time.Minute, "")
		route()
		time.Sleep(7 * warnFor)
		want("the first mail comes late", time.Minute, both)
		site.isDown = true
		want("without the DNS", time.Hour, both)
		site.isDown = false
		want("after a day", warnFor, "")
		time.Sleep(life)
		want("at later mail", time.Minute, "")
		route("here.test")
		route()
		want("lost again", time.Minute, "lost here.test")
		site.hasMoved = true
		want("with another MX", 2*askAgain, "")
	})
}
