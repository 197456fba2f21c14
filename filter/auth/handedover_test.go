package auth

import (
	"net/netip"
	"testing"
	"testing/synctest"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/sender"
	"sluice/policy"
)

func TestHandedOver(t *testing.T) {
	p, err := policy.New(policy.Settings{Tenants: []policy.Tenant{
		{Name: "one", Domains: []string{"sub.reject.test", "plain.test", "strict.test"}}, {Name: "two", Domains: []string{"reject.test"}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, path, header string
		unproven           bool
		proven, forged     bool
	}{
		{name: "its own domain", path: "a@plain.test", header: "From: a@plain.test", proven: true},
		{name: "another of its own", path: "a@plain.test", header: "From: a@strict.test", proven: true},
		{name: "a bounce", header: "From: a@strict.test", proven: true},
		{name: "another tenant's", path: "a@plain.test", header: "From: a@reject.test", forged: true},
		{name: "a related domain", path: "a@sub.reject.test", header: "From: a@reject.test", forged: true},
		{name: "a forged hop", path: "a@quarantine.test", header: by(bank) + "From: a@quarantine.test", forged: true},
		{name: "before the proof", path: "a@strict.test", header: "From: a@strict.test", unproven: true, forged: true},
	} {
		for _, client := range []string{relay /* exempt */, bank /* named by SPF */} {
			synctest.Test(t, func(t *testing.T) {
				s := filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(client), 25), Provenance: p.ProvenanceOf(&policy.RelayClient{Name: "c", Tenant: "one"})}
				s.Provenance.Direction, s.Provenance.Unproven = policy.Incoming, c.unproven
				var who sender.Sender
				filtertest.Run(t, town(), filtertest.Message{
					Session: s, Envelope: envelopeFrom(c.path), Content: []byte(c.header + "\r\n\r\nHello\r\n"),
					Subscribe: func(ch *filter.Channel) { sender.Found.Subscribe(ch, func(s sender.Sender) { who = s }) },
				})
				if (who.Name != "") != c.proven || who.Forged != c.forged {
					t.Errorf("%s from %s: %+v", c.name, client, who)
				}
			})
		}
	}
}
