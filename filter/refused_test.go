package filter_test

import (
	"fmt"
	"math"
	"net/netip"
	"runtime/metrics"
	"slices"
	"testing"

	"sluice/filter"
	"sluice/filter/auth"
	"sluice/filter/connection"
	"sluice/filter/dnsbl"
	"sluice/filter/reputation"
	"sluice/mail/dns"
	"sluice/mail/wire"
	"sluice/test/smtptest"
)

// noPast is a reputation.Memory in this process that knows nobody.
type noPast struct{ reputation.Memory }

func (noPast) Reputation([]byte) (good, bad, unknown float32) { return 0, 0, 0 }
func (noPast) IsRemote() bool                                 { return false }
func (noPast) ReputationEach([][]byte) [][3]float32           { return nil }

func countGoroutines() int {
	created := []metrics.Sample{{Name: "/sched/goroutines-created:goroutines"}}
	metrics.Read(created)
	return int(created[0].Value.Uint64())
}

// Most connections of an MX are of listed clients. Only a check that waits for DNS may cost a goroutine, and a
// question one more.
func TestCostOfListedClient(t *testing.T) {
	server := smtptest.StartDNS(t, "*.240.list.test. 60 IN A 127.0.0.2")
	resolver := dns.New(dns.Settings{Servers: []string{server.Addr}})
	defer resolver.Close()
	score := 15.0
	lists := dnsbl.New(dnsbl.Settings{Resolver: resolver, Lists: []dnsbl.ListSettings{{Name: "list", Zone: "list.test", Ask: []string{dnsbl.IP}, Score: &score}}})
	defer lists.Retire()
	chain, err := filter.New(connection.New(connection.Settings{Resolver: resolver}).Entry(), auth.Module{Resolver: resolver}.Entry(),
		reputation.Module{Memory: noPast{}}.Entry(), lists.Entry())
	if err != nil {
		t.Fatal(err)
	}
	goroutines, questions := math.MaxInt, math.MaxInt // the least, as the first client and the collector cost more
	for n := range byte(20) {
		before, domain := countGoroutines(), fmt.Sprintf("stranger%d.test", n)
		visit, s := chain.Visit(), filter.Session{Peer: netip.AddrPortFrom(netip.AddrFrom4([4]byte{240, 0, n, 1}), 40000)}
		visit.Connect(t.Context(), s)
		s.Helo = "pc." + domain
		visit.Helo(t.Context(), s)
		run := visit.Begin(t.Context(), filter.Envelope{From: wire.PathOf("offer", domain)})
		run.Recipients(t.Context(), []filter.Recipient{{To: wire.PathOf("b", "y.test")}})
		var rules []string
		for _, f := range run.Early() {
			rules = append(rules, f.Rule)
		}
		if want := []string{"connection.ptr_missing", "dnsbl.list", "connection.helo_unknown"}; !slices.Equal(rules, want) {
			t.Fatalf("found %v, want %v", rules, want)
		}
		run.Close()
		visit.Close()
		asked := len(server.Asked()) // the server has a goroutine for each
		goroutines, questions = min(goroutines, countGoroutines()-before-asked), min(questions, asked)
	}
	// The address, a decoy and the reason at the list; the host name; the HELO name; SPF.
	if questions != 6 || goroutines > 4+questions {
		t.Errorf("%d questions and %d goroutines, want 6 and 10", questions, goroutines)
	}
}
