package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/emersion/go-msgauth/dkim"
	"github.com/miekg/dns"
)

const (
	// foreignDomains is the number of domains that get outgoing mail, each with an MX of its own.
	foreignDomains = 5
	// mixedPlan makes the servers of one message answer its data differently now and then.
	mixedPlan = killPlan + ",end4:2"
)

func nameForeignDomain(n int) string { return fmt.Sprintf("far%d.test", n%foreignDomains) }

// outgoingScenario kills relay pods while a client with a queue sends signed mail for several
// domains through them.
func outgoingScenario(ctx context.Context, l *ledgerRun) error { return l.relay(ctx, false) }

// forwardingScenario is outgoingScenario for a client that has not written its mail.
func forwardingScenario(ctx context.Context, l *ledgerRun) error { return l.relay(ctx, true) }

func (l *ledgerRun) relay(ctx context.Context, forwards bool) error {
	names, err := startNameServer(ctx, "127.0.0.1")
	if err != nil {
		return err
	}
	key, err := l.makeSigningKey()
	if err != nil {
		return err
	}
	port, records, err := l.startExchangers(ctx)
	if err != nil {
		return err
	}
	records = append(records, key.record())
	config := podConfig{
		Server: nobody, DNS: names.address, Tenant: "x.test",
		Extra: key.relayYAML(`private_networks: [127.0.1.0/24], ports: {smtp: ` + port + `}`),
	}
	if forwards {
		records = append(records, &dns.TXT{Hdr: headRecord("bench._domainkey.firm.test", dns.TypeTXT), Txt: []string{key.text[:200], key.text[200:]}})
		config.Extra = strings.Replace(config.Extra, "outgoing: {", "outgoing: {rules: {outgoing.sender: {off: true}}, ", 1) +
			"tenants: [{name: firm, domains: [firm.test]}]\n"
	}
	names.zone.Store(&records)
	pods, err := makePods(l.folder, crewSize, config)
	if err != nil {
		return err
	}
	doors, err := lastingPorts(len(pods))
	if err != nil {
		return err
	}
	for i, d := range pods {
		d.config.Relay = doors[i]
	}
	c, err := l.startCrew(ctx, pods)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var stop atomic.Bool
	g := c.newGenerator()
	g.addresses = c.listReadyDoors // else all clients wait at the pod that starts, and the next kill hits none
	done := l.loadFrom(ctx, g, func(n int) (mail, bool) {
		if stop.Load() {
			return mail{}, false
		}
		m := l.post(n, kindOutgoing)
		if forwards {
			m = forwardMail(m, key)
		}
		return m, true
	})
	for err == nil && c.killed < l.kills {
		err = c.killNext(ctx, 1)
	}
	if stop.Store(true); err != nil {
		cancel()
	}
	l.drain(done, cancel)
	l.remark()
	b := l.book.close()
	l.extra = append(l.extra, fmt.Sprintf("%d attempts were killed after their end of data; %d times a server deferred the data",
		b.countKilledAttempts(), len(b.Refusals)))
	return err
}

// forwardMail returns m as a server forwards it. By its number it has a foreign reverse-path, one by SRS, or that
// of another tenant with his signature. The books ignore the fields above X-Ledger.
func forwardMail(m mail, key signingKey) mail {
	local, _, _ := strings.Cut(m.from, "@")
	passage := "(author=proven)"
	switch m.Number % 3 {
	case 0:
		m.from, passage = local+"@stranger.test", "(author=unproven)"
	case 1:
		m.from = "SRS0=ab12=QX=stranger=" + local + "@x.test"
	default:
		var signed bytes.Buffer
		options := &dkim.SignOptions{Domain: "firm.test", Selector: "bench", Signer: key.private}
		_ = dkim.Sign(&signed, bytes.NewReader(m.content), options) // else the audit finds the message refused
		m.from, m.content = local+"@firm.test", signed.Bytes()
	}
	m.content = append([]byte("Received: from a.test by mx.test (Sluice) with ESMTP id 1.1 "+passage+"; Thu, 01 Jan 2026 00:00:00 +0000\r\n"), m.content...)
	m.data = stuff(m.content)
	return m
}

// post makes message n for one to three recipients, and enters it in the book.
func (l *ledgerRun) post(n int, kind mailKind) mail {
	random := rand.New(rand.NewPCG(l.seed, uint64(n)+1<<32))
	m := makeMail(l.seed, n, l.sizes.pick(random.Float64()), kind, 1+random.IntN(3))
	l.book.send(m.sentMail)
	return m
}

// startExchangers starts a sink for each foreign domain, at 127.0.1.N. It returns their common
// port, and their MX and address records.
func (l *ledgerRun) startExchangers(ctx context.Context) (port string, records zone, err error) {
	free, err := lastingPorts(1)
	if err != nil {
		return "", nil, err
	}
	_, port, _ = net.SplitHostPort(free[0])
	for n := range foreignDomains {
		domain, host := nameForeignDomain(n), net.IPv4(127, 0, 1, byte(n+1))
		p, err := parsePlan(mixedPlan, l.seed*foreignDomains+uint64(n), 50*time.Millisecond)
		if err != nil {
			return "", nil, err
		}
		if _, err := serveSink(ctx, &sink{name: domain, plan: p, book: &l.book}, net.JoinHostPort(host.String(), port)); err != nil {
			return "", nil, err
		}
		records = append(records,
			&dns.MX{Hdr: headRecord(domain, dns.TypeMX), Mx: "mx." + domain + "."},
			&dns.A{Hdr: headRecord("mx."+domain, dns.TypeA), A: host})
	}
	return port, records, nil
}

func headRecord(name string, kind uint16) dns.RR_Header {
	return dns.RR_Header{Name: name + ".", Rrtype: kind, Class: dns.ClassINET, Ttl: 3600}
}
