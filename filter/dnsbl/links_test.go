package dnsbl

import (
	"net/netip"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/tally"
)

// A letter is described by domains and hosts.
type letter struct {
	path, author, signer, to, links string
	direction                       policy.Direction
}

func (l letter) run(t *testing.T, m *Module) []policy.Finding {
	var e filter.Envelope
	e.From, _ = wire.ParsePath("kim@" + l.path) // the null path without a domain
	for domain := range strings.FieldsSeq(l.to) {
		to, _ := wire.ParsePath("ann@" + domain)
		e.Recipients = append(e.Recipients, filter.Recipient{To: to})
	}
	return filtertest.Run(t, m, filtertest.Message{
		Session:  filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:25"), Provenance: policy.Provenance{Direction: l.direction}},
		Envelope: e,
		Content:  []byte("From: kim@" + l.author + "\r\n\r\n"),
		Publish: func(ch *filter.Channel) {
			for host := range strings.FieldsSeq(l.links) {
				filter.Links.Publish(ch, filter.Link{URL: "https://" + host + "/", Host: host})
			}
			filter.Identities.Publish(ch, filter.Identity{Method: "dkim", Result: "pass", Domain: l.signer})
			filter.SignaturesVerified.Publish(ch, struct{}{})
		},
	}).Findings
}

func TestLinksToTheRecipientsOwnSite(t *testing.T) {
	table := []string{hashes["md5"]("www.y.test") + ".pages.test. 60 IN A 127.0.0.2"}
	for name := range strings.FieldsSeq("y.test my.test onmicrosoft.com gmail.com") {
		table = append(table, name+".dbl.test. 60 IN A 127.0.0.2")
	}
	m, _, _ := newModule(t, []ListSettings{
		{Name: "dbl", Zone: "dbl.test", Ask: []string{From, Links}, Score: score(7)},
		{Name: "pages", Zone: "pages.test", Ask: []string{URLs}, Hash: "md5", Score: score(7)},
	}, table...)
	for counts, letters := range map[bool][]letter{
		false: {
			{to: "Y.test", links: "y.test www.y.test"},
			{to: "mail.y.test y.test", links: "www.y.test"},
			{to: "acme.onmicrosoft.com", links: "www.acme.onmicrosoft.com"},
		},
		true: {
			{to: "y.test", links: "y.test my.test"},
			{to: "y.test z.test", links: "y.test"},
			{to: "z.test y.test", links: "y.test"},
			{to: "y.test", links: "y.test", direction: policy.Outgoing},
			{to: "y.test", author: "y.test"},
			{to: "acme.onmicrosoft.com", links: "lure.onmicrosoft.com"},
			{to: "acme.onmicrosoft.com", links: "onmicrosoft.com"},
			{to: "onmicrosoft.com", links: "onmicrosoft.com"},
			{to: "gmail.com", links: "gmail.com"},
		},
	} {
		for _, l := range letters {
			if found := l.run(t, m); len(found) > 0 != counts {
				t.Errorf("%+v: %q", l, shown(found))
			}
		}
	}
}

func TestKindsForTheTally(t *testing.T) {
	m, _, _ := newModule(t, []ListSettings{
		{Name: "white", Zone: "white.test", Ask: []string{IP}, Score: score(-1), PresetScores: []float64{-1}},
		{Name: "dbl", Zone: "dbl.test", Ask: []string{From, DKIM}, Score: score(7)},
		{Name: "multi", Zone: "multi.test", Ask: []string{Links}, Bits: map[string]float64{"2": 6, "4": 20}, PresetScores: []float64{6}},
	}, "1.2.0.192.white.test. 60 IN A 127.0.0.2", "bad.test.dbl.test. 60 IN A 127.0.0.2",
		"lure.test.multi.test. 60 IN A 127.0.0.2", "raised.test.multi.test. 60 IN A 127.0.0.4")
	for l, want := range map[letter]tally.Kind{
		{links: "lure.test", path: "x.test"}:             tally.ListedLink,
		{links: "raised.test"}:                           0,
		{links: "lure.test", path: "bad.test"}:           0,
		{links: "lure.test", author: "bad.test"}:         0,
		{links: "lure.test", signer: "bad.test"}:         0,
		{links: "lure.test", direction: policy.Outgoing}: 0,
	} {
		found := l.run(t, m)
		if last := found[len(found)-1]; found[0].Note.Kind != tally.TrustedServer || last.Rule != "dnsbl.multi" || last.Note.Kind != want {
			t.Errorf("%+v: %+v", l, found)
		}
	}
}
