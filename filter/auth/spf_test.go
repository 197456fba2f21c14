package auth

import (
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/mail/wire"
)

// others has the domains that the records below refer to.
const others = `
	a.test A 192.0.2.1
	a.test A 2001:db8::1
	b.test A 192.0.2.2
	mx.test MX a.test
	mx.test MX b.test
	pass.test TXT v=spf1 ip4:192.0.2.1 -all
	fail.test TXT v=spf1 -all
	soft.test TXT v=spf1 ~all
	neutral.test TXT v=spf1 ?all
	broken.test TXT v=spf1 nonsense
	silent.test TXT ?
	silent.test A ?
	silent.test MX ?
	asks.test TXT v=spf1 exists:%{ir}.in-addr.%{d} -all
	1.2.0.192.in-addr.asks.test A 127.0.0.2
	mine.test TXT v=spf1 mx:%{o} ?all
	six.test A 2001:db8::6
	4a.test A 192.0.2.3
	4b.test A 192.0.2.4
	4c.test A 192.0.2.5
	mixed.test MX 4a.test
	mixed.test MX 4b.test
	mixed.test MX 4c.test
	mixed.test MX six.test
	loop.test TXT v=spf1 include:loop.test -all
	192.0.2.1 PTR a.test.
	192.0.2.1 PTR liar.test.
	liar.test A 192.0.2.9
	ann.at.x.test.example.test A 127.0.0.1
	1.2.0.192.in-addr.example.test A 127.0.0.2
	mail.example.test A 127.0.0.2
	1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.example.test A 127.0.0.2`

// TestSPF has a line for each rule of RFC 7208, with its section: the record of x.test, the client,
// and the result.
func TestSPF(t *testing.T) {
	many := func(term string, n int) (text string) {
		for i := range n {
			text += " " + strings.Replace(term, "#", strconv.Itoa(i), 1)
		}
		return text
	}
	const us, them = "192.0.2.1", "192.0.2.77"
	for _, c := range []struct {
		section, record, client, want string
	}{
		{"3.2 several records", "v=spf1 +all\nx.test TXT v=spf1 -all", us, "permerror"},
		{"3.2 other records are none", "v=spf2 -all\nx.test TXT v=spf1 -all", us, "fail"},
		{"3.3 the parts of a record are one", "v=spf1 ip4:192.0.2.1 -all", us, "pass"},
		{"4.4 no answer", "?", us, "temperror"},
		{"4.5 no record", "hello", us, "none"},
		{"4.5 the version ends with a blank", "v=spf10 -all", us, "none"},
		{"4.5 an empty record", "v=spf1", us, "neutral"},
		{"4.5 case does not matter", "V=sPf1 IP4:192.0.2.1 -ALL", us, "pass"},
		{"4.6 an unknown mechanism", "v=spf1 moo -all", us, "permerror"},
		{"4.6.1 several blanks", "v=spf1   ip4:192.0.2.1   -all  ", us, "pass"},
		{"4.6.2 qualifiers", "v=spf1 ~ip4:192.0.2.1 -all", us, "softfail"},
		{"4.6.2 qualifiers", "v=spf1 ?ip4:192.0.2.1 -all", us, "neutral"},
		{"4.6.2 the first match counts", "v=spf1 -ip4:192.0.2.1 +ip4:192.0.2.0/24", us, "fail"},
		{"4.6.4 ten look-ups", "v=spf1" + many("a:a.test", 10) + " -all", them, "fail"},
		{"4.6.4 eleven look-ups", "v=spf1" + many("a:a.test", 11) + " -all", them, "permerror"},
		{"4.6.4 two in vain", "v=spf1" + many("a:none#.test", 2) + " -all", us, "fail"},
		{"4.6.4 three in vain", "v=spf1" + many("a:none#.test", 3) + " -all", us, "permerror"},
		{"4.6.4 a loop", "v=spf1 include:loop.test -all", them, "permerror"},
		{"4.7 nothing matches", "v=spf1 ip4:192.0.2.2", us, "neutral"},
		{"5.1 all has no value", "v=spf1 -all:x", us, "permerror"},
		{"5.2 include passes", "v=spf1 include:pass.test -all", us, "pass"},
		{"5.2 include fails: no match", "v=spf1 include:fail.test ~all", us, "softfail"},
		{"5.2 include is neutral: no match", "v=spf1 include:neutral.test -all", us, "fail"},
		{"5.2 include says no more than that", "v=spf1 -include:pass.test +all", us, "fail"},
		{"5.2 include without a record", "v=spf1 include:none.test +all", us, "permerror"},
		{"5.2 include of a broken record", "v=spf1 include:broken.test +all", us, "permerror"},
		{"5.2 include does not answer", "v=spf1 include:silent.test +all", us, "temperror"},
		{"5.3 a", "v=spf1 a:a.test -all", us, "pass"},
		{"5.3 a of IPv6", "v=spf1 a:a.test -all", "2001:db8::1", "pass"},
		{"5.3 a with a prefix", "v=spf1 a:b.test/24 -all", them, "pass"},
		{"5.3 a with both prefixes", "v=spf1 a:a.test/32//32 -all", "2001:db8:1::", "pass"},
		{"5.3 a of the domain itself", "v=spf1 a -all\nx.test A 192.0.2.1", us, "pass"},
		{"5.3 a does not answer", "v=spf1 a:silent.test -all", us, "temperror"},
		{"5.3 a prefix too long", "v=spf1 a:a.test/33 -all", us, "permerror"},
		{"5.4 mx", "v=spf1 mx:mx.test -all", "192.0.2.2", "pass"},
		{"5.4 mx that have no address of this kind", "v=spf1 mx:mixed.test -all", "2001:db8::6", "pass"},
		{"4.6.4 addresses of mx are no terms", "v=spf1" + many("mx:mixed.test", 10) + " -all", them, "fail"},
		{"5.4 no mx", "v=spf1 mx:a.test -all", us, "fail"},
		{"5.5 ptr, confirmed", "v=spf1 ptr:a.test -all", us, "pass"},
		{"5.5 ptr, no answer for the name", "v=spf1 ptr -all\n192.0.2.77 PTR ?", them, "temperror"},
		{"5.5 ptr, no answer for its address", "v=spf1 ptr:silent.test -all\n192.0.2.77 PTR silent.test.", them, "temperror"},
		{"5.5 ptr, a lie", "v=spf1 ptr:liar.test -all", us, "fail"},
		{"5.6 ip4", "v=spf1 ip4:192.0.2.0/28 -all", us, "pass"},
		{"5.6 ip4, outside", "v=spf1 ip4:192.0.2.0/28 -all", them, "fail"},
		{"5.6 ip4 that is none", "v=spf1 ip4:192.0.2 -all", us, "permerror"},
		{"5.6 ip6", "v=spf1 ip6:2001:db8::/48 -all", "2001:db8::7", "pass"},
		{"5.7 exists", "v=spf1 exists:%{ir}.%{v}.example.test -all", us, "pass"},
		{"5.7 exists not", "v=spf1 exists:%{ir}.%{v}.example.test -all", them, "fail"},
		{"6 an unknown modifier", "v=spf1 moo=%{cow} ip4:192.0.2.1 -all", us, "pass"},
		{"6.1 redirect", "v=spf1 redirect=pass.test", us, "pass"},
		{"6.1 redirect comes last", "v=spf1 redirect=fail.test ip4:192.0.2.1", us, "pass"},
		{"6.1 redirect without a record", "v=spf1 redirect=none.test", us, "permerror"},
		{"6.1 two of them", "v=spf1 redirect=pass.test redirect=fail.test", us, "permerror"},
		{"7.3 sender", "v=spf1 exists:%{l}.at.%{o}.example.test -all", us, "pass"},
		{"7.3 the domain whose record it is", "v=spf1 include:asks.test -all", us, "pass"},
		{"7.3 the sender's domain, also there", "v=spf1 include:mine.test -all\nx.test MX a.test", us, "pass"},
		{"7.3 HELO, the last label but one", "v=spf1 exists:%{h1r}.example.test -all", us, "pass"},
		{"7.3 IPv6 by nibbles", "v=spf1 exists:%{ir}.%{v}.example.test -all", "2001:db8::1", "pass"},
		{"7.1 an unknown letter", "v=spf1 exists:%{z}.example.test -all", us, "permerror"},
		{"7.1 a macro that does not end", "v=spf1 exists:%{i.example.test -all", us, "permerror"},
	} {
		m := Module{Resolver: newZone(others, "x.test TXT "+c.record), Deadline: filtertest.Deadline}
		if c.want == temperror {
			m.Deadline = time.Millisecond // there will be no answer
		}
		got := say(t, m, c.client, "mail.x.test", "ann@x.test")
		if want := "spf=" + c.want; got.Authentication[0] != want+" smtp.mailfrom=x.test" &&
			!(strings.HasPrefix(got.Authentication[0], want+` reason="`) && c.want == "permerror") {
			t.Errorf("%s: %s from %s: %q, want %s", c.section, c.record, c.client, got.Authentication, c.want)
		}
	}
}

// say begins a transaction and returns the findings.
func say(t testing.TB, m Module, client, helo, from string) filtertest.Result {
	t.Helper()
	message := filtertest.Message{Session: filter.Session{Helo: helo}, Aborted: true}
	if client != "" {
		message.Session.Peer = netip.AddrPortFrom(netip.MustParseAddr(client), 25)
	}
	if at := strings.LastIndexByte(from, '@'); at >= 0 {
		message.Envelope.From = wire.PathOf(from[:at], strings.ToLower(from[at+1:]))
	}
	return filtertest.Run(t, m, message)
}

// The reverse-path and HELO determine which domain is checked.
func TestWhoIsAsked(t *testing.T) {
	z := newZone(others)
	for _, c := range []struct{ client, helo, from, want string }{
		{"192.0.2.1", "fail.test", "a@pass.test", "spf=pass smtp.mailfrom=pass.test"},
		{"192.0.2.1", "fail.test", "a@PASS.test", "spf=pass smtp.mailfrom=pass.test"},
		{"::ffff:192.0.2.1", "fail.test", "a@pass.test", "spf=pass smtp.mailfrom=pass.test"},
		{"192.0.2.1", "fail.test", `"a@pass.test b"@soft.test`, "spf=softfail smtp.mailfrom=soft.test"},
		{"192.0.2.1", "pass.test", "", "spf=pass smtp.helo=pass.test"},
		{"192.0.2.1", "fail.test", "", "spf=fail smtp.helo=fail.test"},
		{"192.0.2.1", "[192.0.2.1]", "", "spf=none"},
		{"192.0.2.1", "localhost", "", "spf=none smtp.helo=localhost"},
		{"192.0.2.1", `x; spf=pass "(`, "", "spf=none"},
		{"192.0.2.1", "pass.test", "a@[192.0.2.1]", "spf=none"},
		{"192.0.2.1", "pass.test", "a@" + strings.Repeat("x", 64) + ".test", "spf=none"},
		{"10.1.2.3", "pass.test", "a@fail.test", ""},
		{"", "pass.test", "a@fail.test", ""},
	} {
		m := Module{Resolver: z, Exempt: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}
		got := say(t, m, c.client, c.helo, c.from)
		if strings.Join(got.Authentication, "; ") != c.want {
			t.Errorf("%+v: %q", c, got.Authentication)
		}
	}
}

// A pass proves nothing if the record allows everybody.
func TestForEverybody(t *testing.T) {
	for record, want := range map[string]bool{
		"v=spf1 +all": true, "v=spf1 a ALL": true, "v=spf1 -all": false, "v=spf1 ~all": false, "all": false,
		"v=spf1 ip4:0.0.0.0/0 -all": true, "v=spf1 ip4:64.0.0.0/2": true, "v=spf1 ip4:10.0.0.0/7": true, "v=spf1 ip4:10.0.0.0/8": false,
		"v=spf1 ip4:1.0.0.0/8 ip4:2.0.0.0/8 ip4:3.0.0.0/8": true, "v=spf1 -ip4:0.0.0.0/0 ip4:1.2.3.4": false,
		"v=spf1 a/0": true, "v=spf1 mx:x.test/3//64": true, "v=spf1 mx//8": true, "v=spf1 a:x.test/24//64": false,
		"v=spf1 ip6:2000::/3": true, "v=spf1 ip6:2001:db8::/32": false, "v=spf1 ip6:::/0": true,
		"v=spf1 exists:x.test": true, "v=spf1 exists:%{i}.x.test": false, "v=spf1 a/x ip4:1.2.3.4/-1 ip6:/": false,
		"v=spf1 include:all redirect=all": false,
	} {
		if got := forEverybody([]string{"hello", record}); got != want {
			t.Errorf("%q: %v", record, got)
		}
	}
}
