package sender

import (
	"net/netip"
	"testing"

	"sluice/filter"
	"sluice/mail/wire"
)

func passes(method, domain string) filter.Identity {
	return filter.Identity{Method: method, Result: "pass", Domain: domain, Authenticates: true}
}

func path(t *testing.T, address string) wire.Path {
	t.Helper()
	p, err := wire.ParsePath(address)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestIdentify(t *testing.T) {
	type ids = []filter.Identity
	failed := func(domain, policy string) filter.Identity {
		return filter.Identity{Method: "dmarc", Result: "fail", Domain: domain, Policy: policy}
	}
	e := &filter.Envelope{From: path(t, "Ann+fwd@gmail.com"), Recipients: []filter.Recipient{{To: path(t, "ann@y.test")}}}
	for _, c := range []struct {
		from string
		ids  ids
		want Sender
	}{
		{"Bo <Bo@News.Shop.test>", ids{passes("spf", "bulk.test"), passes("dkim", "shop.test")}, Sender{Author: "bo@news.shop.test", Name: "shop.test", Proof: "dkim"}},
		{"Doe, Bo <bo@shop.test>", ids{passes("spf", "out.shop.test")}, Sender{Author: "bo@shop.test", Name: "shop.test", Proof: "spf"}},
		{"bo@shop.test", nil, Sender{Author: "bo@shop.test"}},
		{"bo@shop.test, cy@shop.test", ids{passes("dkim", "shop.test")}, Sender{Other: "shop.test"}},
		// At a shared provider the sender is the address in From, not the reverse-path.
		{"Pest+1@gmail.com", ids{passes("dkim", "gmail.com")}, Sender{Author: "pest+1@gmail.com", Name: "pest@gmail.com", Proof: "dkim", Freemail: true}},
		{"Choir+x@googlegroups.com", ids{passes("dkim", "googlegroups.com")}, Sender{Author: "choir+x@googlegroups.com", Name: "choir@googlegroups.com", Proof: "dkim"}},
		// Below a provider it is the customer's name, which the provider proves too, but no neighbour.
		{"help@eu.acme.freshdesk.com", ids{passes("dkim", "freshdesk.com")}, Sender{Author: "help@eu.acme.freshdesk.com", Name: "acme.freshdesk.com", Proof: "dkim"}},
		{"bo@firm.onmicrosoft.com", ids{passes("dkim", "pest.onmicrosoft.com"), passes("dmarc", "firm.onmicrosoft.com")}, Sender{Author: "bo@firm.onmicrosoft.com", Other: "pest.onmicrosoft.com"}},
		{"bo@firm.onmicrosoft.com", ids{passes("dkim", "pest.onmicrosoft.com"), passes("spf", "firm.onmicrosoft.com")}, Sender{Author: "bo@firm.onmicrosoft.com", Name: "firm.onmicrosoft.com", Proof: "spf"}},
		{"news@zendesk.com", ids{passes("dkim", "zendesk.com")}, Sender{Author: "news@zendesk.com", Name: "zendesk.com", Proof: "dkim"}},
		{"bo@shop.test", ids{passes("spf", "gmail.com")}, Sender{Author: "bo@shop.test", Other: "ann@gmail.com"}},
		{"bo@shop.test", ids{passes("dkim", "gmail.com")}, Sender{Author: "bo@shop.test"}},
		{"bo@bank.test", ids{passes("spf", "evil.test"), failed("bank.test", "reject")}, Sender{Author: "bo@bank.test", Other: "evil.test", Forged: true}},
		{"bo@bank.test", ids{passes("spf", "evil.test"), failed("bank.test", "none")}, Sender{Author: "bo@bank.test", Other: "evil.test"}},
		// Strict alignment.
		{"bo@bank.test", ids{passes("dkim", "x.bank.test"), failed("bank.test", "reject")}, Sender{Author: "bo@bank.test", Other: "bank.test", Forged: true}},
		{"boss@y.test", ids{passes("spf", "evil.test")}, Sender{Author: "boss@y.test", Other: "evil.test", Forged: true}},
		{"boss@y.test", ids{{Method: "spf", Result: "temperror", Domain: "y.test"}}, Sender{Author: "boss@y.test"}},
		{"boss@y.test", nil, Sender{Author: "boss@y.test"}}, // from an exempt network
	} {
		if got := Identify(Facts{From: [][]byte{[]byte(c.from)}, Envelope: e, Identities: c.ids}); got != c.want {
			t.Errorf("%s with %v: %+v, want %+v", c.from, c.ids, got, c.want)
		}
	}
}

var relays = []netip.Prefix{netip.MustParsePrefix("198.51.100.0/24")}

func TestFirstHop(t *testing.T) {
	const outer = " from x.test (x.test [192.0.2.1]) by in"
	const forged = " from good.test (good.test [203.0.113.9]) by x"
	for _, c := range []struct {
		fields     []string
		addr, helo string
	}{
		{[]string{" from Out.x.test (ptr.test [192.0.2.1])\r\n\tby mx2 (Postfix) with ESMTPS", forged}, "192.0.2.1", "out.x.test"},
		{[]string{" from x.test (unknown [IPv6:2001:db8::1]) by mx2"}, "2001:db8::1", "x.test"},
		{[]string{" from x.test (192.0.2.1) by mx2 (10.0.0.1) with Microsoft SMTP Server"}, "192.0.2.1", "x.test"},
		{[]string{" from ptr.test ([192.0.2.1]:4711 helo=x.test) by mx2"}, "192.0.2.1", "x.test"},
		{[]string{" from unknown (HELO x.test) (192.0.2.1) by mx2"}, "192.0.2.1", "x.test"},
		// The client gives a trusted address, or a keyword, as its HELO.
		{[]string{" from [198.51.100.1] (unknown [192.0.2.1]) by mx2", forged}, "192.0.2.1", ""},
		{[]string{" from [192.0.2.1] (helo=[198.51.100.1]) by mx2", forged}, "192.0.2.1", ""},
		{[]string{" from unknown (HELO [198.51.100.1]) (192.0.2.1) by mx2", forged}, "192.0.2.1", ""},
		{[]string{" from [192.0.2.1] (helo=x.test [198.51.100.1]) by mx2", forged}, "192.0.2.1", "x.test"},
		{[]string{" from ptr.test ([192.0.2.1]\r\n helo=x.test ident=bo) by mx2"}, "192.0.2.1", "x.test"},
		{[]string{" from ?IPv6:::ffff:10.0.0.1? (ptr.test. [192.0.2.1]) by mx2"}, "192.0.2.1", ""},
		{[]string{" from by (unknown [192.0.2.1]) by mx2", forged}, "192.0.2.1", "by"},
		// Steps inside and between relays.
		{[]string{" by mx2 id 1", " from localhost (localhost [127.0.0.1]) by mx2", " from mx3 (mx3 [198.51.100.3]) by mx2", forged}, "203.0.113.9", "good.test"},
		{[]string{" from somewhere by mx2 ([192.0.2.1])", forged}, "", ""},
		{[]string{" from pc (pc [10.1.2.3]) by mx2"}, "", ""},
		{[]string{" from in (in [172.20.1.5]) by mx2", outer, forged}, "192.0.2.1", "x.test"},
		{[]string{" from in (100.64.0.9) by mx2 with Microsoft SMTP Server id 15.1.225.42 via Frontend", outer, forged}, "192.0.2.1", "x.test"},
		{[]string{" from scan1 by mx2 with ESMTP id 1", outer, forged}, "192.0.2.1", "x.test"},
		{[]string{" from imap.test [192.0.2.33] by mx2 with IMAP (fetchmail-6.4.37)", outer, forged}, "192.0.2.1", "x.test"},
		{[]string{" from pop.test (192.0.2.33) by mx2 with POP3-SSL;", outer, forged}, "192.0.2.1", "x.test"},
		{[]string{" from in ([192.0.2.34]) by store with LMTP id 1", outer, forged}, "192.0.2.1", "x.test"},
		// A client poses as such a step.
		{[]string{" from x.test with imap (x.test [192.0.2.1]) by mx2", forged}, "192.0.2.1", "x.test"},
		{[]string{" from x by y with imap (x.test [192.0.2.1]) by mx2", forged}, "", ""},
		{[]string{" from x (10.0.0.1) (x.test [192.0.2.1]) by mx2", forged}, "", ""},
		{[]string{" from www by mx2 with local (Exim 4.96)", forged}, "", ""},
		{[]string{" from pc (home [192.0.2.1]) by mx2 (Postfix) with ESMTPSA id 1"}, "", ""},
		{nil, "", ""},
	} {
		var fields [][]byte
		for _, f := range c.fields {
			fields = append(fields, []byte(f))
		}
		want := Hop{Helo: c.helo}
		want.Addr, _ = netip.ParseAddr(c.addr)
		if got, ok := FirstHop(netip.MustParseAddr("198.51.100.2"), relays, fields); got != want || ok != (c.addr != "") {
			t.Errorf("%q: %v, %v, want %v", c.fields, got, ok, want)
		}
		if got, ok := FirstHop(netip.MustParseAddr("192.0.2.200"), relays, fields); ok {
			t.Errorf("%q from a stranger: %v", c.fields, got)
		}
	}
}
