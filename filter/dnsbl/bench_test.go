package dnsbl

import (
	"fmt"
	"net/netip"
	"testing"

	"sluice/filter"
	"sluice/mail/dns"
	"sluice/mail/wire"
	"sluice/test/smtptest"
)

// BenchmarkKnown measures the cost of 40 lists for a client whose answers are cached.
func BenchmarkKnown(b *testing.B) {
	server := smtptest.StartDNS(b)
	resolver := dns.New(dns.Settings{Servers: []string{server.Addr}})
	defer resolver.Close()
	var lists []ListSettings
	for i := range 40 {
		lists = append(lists, ListSettings{Name: fmt.Sprintf("l%d", i), Zone: fmt.Sprintf("l%d.test", i), Ask: []string{IP, Helo, From}, Score: score(5)})
	}
	chain, err := filter.New(New(Settings{Lists: lists, Resolver: resolver}).Entry())
	if err != nil {
		b.Fatal(err)
	}
	from, _ := wire.ParsePath("a@news.x.test")
	session := filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:25")}
	b.ReportAllocs()
	for b.Loop() {
		visit := chain.Visit()
		visit.Connect(b.Context(), session)
		session.Helo = "mail.x.test"
		visit.Helo(b.Context(), session)
		run := visit.Begin(b.Context(), filter.Envelope{From: from})
		run.Recipients(b.Context(), []filter.Recipient{{}})
		run.Close()
		visit.Close()
	}
}
