package signing

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"sluice/mail/dns"
	"sluice/test/smtptest"
)

func TestCheckRecords(t *testing.T) {
	server := smtptest.StartDNS(t)
	old, next := must(ParseKey("x.test", "old", rsaFile())), must(ParseKey("x.test", "new", rsaFile()))
	check := func(source Source, zone ...string) (reports []Report, text string) {
		server.Set(t, zone...)
		resolver := dns.New(dns.Settings{Servers: []string{server.Addr}})
		defer resolver.Close()
		old.seen.Store(nil)
		next.seen.Store(nil)
		reports = NewKeyring([]*Key{old, next}, holderOf, nil).CheckRecords(t.Context(), resolver, []Sender{{"x.test", []Source{source}}})
		for _, r := range reports {
			text += fmt.Sprintln(r.Works, r)
		}
		return reports, text
	}
	host, source := "mx.test. IN A 192.0.2.1", Source{Name: "mx.test"}

	// Whoever publishes what is printed has records that fit.
	zone := []string{host, `x.test. IN TXT "other text"`}
	reports, _ := check(source, zone...)
	for _, r := range reports {
		zone = append(zone, r.Publish)
	}
	if _, text := check(source, zone...); strings.Count(text, ": fits\n") != 5 || strings.Contains(text, "false") {
		t.Errorf("with %q:\n%s", zone, text)
	}

	ptr := "1.2.0.192.in-addr.arpa. IN PTR "
	for _, c := range []struct {
		address string
		zone    []string
		want    string
	}{
		{"", nil, "false PTR of mx.test: this name has no address"},
		{"", []string{host, ptr + "other.test.", "other.test. IN A 192.0.2.1"}, "true PTR of 192.0.2.1: warning: it names other.test, but EHLO says mx.test"},
		{"", []string{host, ptr + "other.test."}, "false PTR of 192.0.2.1: it names other.test, which does not"},
		{"192.0.2.1", []string{ptr + "mx.test."}, "publish: mx.test. IN A 192.0.2.1"},
		{"10.0.0.1", []string{host, `x.test. IN TXT "v=spf1 a:mx.test -all"`}, "true SPF of x.test: fits"},
		{"192.0.2.9", []string{host, `x.test. IN TXT "v=spf1 a:mx.test -all"`}, `publish: x.test. IN TXT "v=spf1 ip4:192.0.2.9 a:mx.test -all"`},
		{"", []string{host, "mx.test. IN AAAA 2001:db8::1", `x.test. IN TXT "v=spf1 ip4:192.0.2.1 -all"`}, "false SPF of x.test: the record lacks ip6:2001:db8::1;"},
		{"", []string{host, `x.test. IN TXT "v=spf1 a -all"`, `x.test. IN TXT "v=spf1 mx -all"`}, "false SPF of x.test: receivers cannot use"},
		{"", []string{`_dmarc.x.test. IN TXT "v=DMARC1; p=none"`, `_dmarc.x.test. IN TXT "v=DMARC1; p=reject"`}, "has several records"},
		{"", []string{`_dmarc.x.test. IN TXT "v=DMARC1; sp=reject"`}, "needs p=none"},
		{"", nil, "false DKIM of old._domainkey.x.test: no key, so its signatures fail; publish: " + old.ZoneLine()},
		{"", []string{old.ZoneLine()}, "true DKIM of new._domainkey.x.test: warning: no key, so it does not sign yet"},
		{"", []string{next.ZoneLine()}, "true DKIM of old._domainkey.x.test: warning: no key; a later key has replaced"},
		{"", []string{old.ZoneLine() + ` "; t=y"`}, "with t=y"},
	} {
		source.Address, _ = netip.ParseAddr(c.address)
		if _, text := check(source, c.zone...); !strings.Contains(text, c.want) {
			t.Errorf("with %q, %q is not in\n%s", c.zone, c.want, text)
		}
	}

	// A failure is not taken for a missing record.
	reports, text := check(Source{"mx.test", netip.MustParseAddr("192.0.2.1")}, ". SERVFAIL")
	if len(reports) != 5 || slices.ContainsFunc(reports, func(r Report) bool { return r.Works || r.Problem != unanswered || r.Publish != "" }) {
		t.Error(text)
	}
}

func TestOnlyPublicAddressesAreAdvised(t *testing.T) {
	const inner = "mx.test. IN A 127.0.1.1\nmx.test. IN A 10.0.0.5\nmx.test. IN AAAA fe80::1\nmx.test. IN AAAA fd00::1\n"
	for _, c := range []struct{ bound, zone, want string }{
		{"", inner, "v=spf1 a:mx.test ~all"},
		{"0.0.0.0", "", "v=spf1 a:mx.test ~all"},
		{"10.0.0.5", "", "v=spf1 a:mx.test ~all"},
		{"", "mx.test. IN A 100.64.1.5", "v=spf1 a:mx.test ~all"},
		{"", inner + `x.test. IN TXT "v=spf1 -all"`, "v=spf1 a:mx.test -all"},
		{"", inner + `x.test. IN TXT "v=spf1 a:mx.test -all"`, ""},
		{"", inner + "mx.test. IN A 192.0.2.1", "1.2.0.192.in-addr.arpa. IN PTR mx.test. v=spf1 ip4:192.0.2.1 ~all"},
		{"0.0.0.0", "mx.test. IN A 192.0.2.1\nmx.test. IN AAAA 2001:db8::1", "1.2.0.192.in-addr.arpa. IN PTR mx.test. v=spf1 ip4:192.0.2.1 ~all"},
	} {
		server := smtptest.StartDNS(t, strings.FieldsFunc(c.zone, func(r rune) bool { return r == '\n' })...)
		resolver, source := dns.New(dns.Settings{Servers: []string{server.Addr}}), Source{Name: "mx.test"}
		source.Address, _ = netip.ParseAddr(c.bound)
		var advice []string
		for _, r := range NewKeyring(nil, holderOf, nil).CheckRecords(t.Context(), resolver, []Sender{{"x.test", []Source{source}}}) {
			if r.Record != "DMARC" && r.Publish != "" {
				advice = append(advice, strings.Trim(strings.TrimPrefix(r.Publish, "x.test. IN TXT "), `"`))
			}
		}
		if resolver.Close(); strings.Join(advice, " ") != c.want {
			t.Errorf("bound to %q, with %q: %q, want %q", c.bound, c.zone, advice, c.want)
		}
	}
}

func TestCheckHostNames(t *testing.T) {
	server := smtptest.StartDNS(t, "mx.test. IN A 192.0.2.1", "out.test. IN A 192.0.2.2", `out.test. IN TXT "v=spf1 a -all"`)
	resolver := dns.New(dns.Settings{Servers: []string{server.Addr}})
	defer resolver.Close()
	got := CheckHostNames(t.Context(), resolver, []Source{{Name: "mx.test"}, {Name: "out.test"}, {"MX.test", netip.MustParseAddr("192.0.2.3")}, {Name: "mx.test"}})
	if len(got) != 2 || !got[0].Works || !strings.Contains(got[0].Publish, "v=spf1 ip4:192.0.2.1 ip4:192.0.2.3 ") || got[1].String() != "SPF of out.test: fits" {
		t.Errorf("%q", got)
	}
}
