package auth

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/sender"
	"sluice/mail/dkim"
	"sluice/mail/wire"
)

// The hosts of town: the bank's, a stranger's, a host without a name, and a relay that is exempt.
const bank, stranger, nameless, relay = "192.0.2.1", "198.51.100.7", "198.51.100.8", "203.0.113.25"

func town() Module {
	z := world()
	for name, records := range newZone(`
		other.test TXT v=spf1 ip4:198.51.100.7 -all
		198.51.100.7 PTR out.other.test.
		relay.test TXT v=spf1 ip4:203.0.113.25 -all
		shared.test TXT v=spf1 ip4:203.0.113.25 -all
		slip.test TXT v=spf1 ip:192.0.2.9 ip4:192.0.2.1 -all
		twice.test TXT v=spf1 ip4:192.0.2.1 -all
		twice.test TXT v=spf1 -all
		_dmarc.shared.test TXT v=DMARC1; p=reject
		_dmarc.slip.test TXT v=DMARC1; p=reject
		_dmarc.twice.test TXT v=DMARC1; p=reject
		parked.test MX .
		mute.test MX ?`).records {
		z.records[name] = records
	}
	return Module{Resolver: z, Exempt: []netip.Prefix{netip.MustParsePrefix(relay + "/32")}}
}

// by returns the field that the relay writes about a client.
func by(client string) string {
	return "Received: from out.test (out.test [" + client + "]) by mx2.test with ESMTP; date\r\n"
}

func envelopeFrom(path string) filter.Envelope {
	local, domain, _ := strings.Cut(path, "@")
	if path == "" {
		return filter.Envelope{}
	}
	return filter.Envelope{From: wire.PathOf(local, domain)}
}

func TestForgedAndHonest(t *testing.T) {
	const from, forged, unproven = "From: a@reject.test", "forged nobody", "relayed unproven"
	for _, c := range []struct {
		name, client, path, header, rules string
		forged                            bool
	}{
		{"the forger's own reverse-path", stranger, "x@other.test", from, unproven, true},
		{"bulk mail is no list", stranger, "x@other.test", from + "\r\nList-Unsubscribe: <mailto:x@other.test>", unproven, true},
		{"a list", stranger, "x@other.test", from + "\r\nList-Id: <club.other.test>", "relayed", true},
		{"a list that nothing proves", stranger, "x@nowhere.test", from + "\r\nList-Id: <club.other.test>", forged, true},
		{"SRS", stranger, "SRS0=k=UC=reject.test=a@other.test", from, "relayed", true},
		{"a forwarder that was written to", stranger, "x@other.test", from + "\r\nTo: b@y.test, Ann <ann@other.test>", "relayed", true},
		{"a proven Sender", stranger, "x@other.test", from + "\r\nSender: x@other.test", "relayed", true},
		{"another Sender", stranger, "x@other.test", from + "\r\nSender: x@plain.test", unproven, true},
		{"a list whose DNS is silent", stranger, "x@slow.test", from + "\r\nList-Id: <slow.test>", "temperror relayed", true},

		{"a comma", stranger, "x@nowhere.test", "From: Bank, Desk <a@reject.test>", forged, true},
		{"a comma, honestly", bank, "a@reject.test", "From: Bank, Desk <a@reject.test>", "author", false},
		{"two addresses", stranger, "x@nowhere.test", "From: x@plain.test, a@reject.test", forged, true},
		{"two addresses, one proven", stranger, "x@other.test", "From: a@reject.test, x@other.test", unproven, true},
		{"two addresses, honestly", bank, "a@reject.test", "From: a@reject.test, x@plain.test", "", false},
		{"two fields", stranger, "x@nowhere.test", "From: x@plain.test\r\n" + from, forged, true},
		{"two in brackets", stranger, "x@nowhere.test", "From: Bank <a@reject.test> <x@plain.test>", forged, true},
		{"an address as a name", stranger, "x@other.test", `From: "<a@reject.test>" <x@other.test>`, "author", false},
		{"a word after the domain", stranger, "x@nowhere.test", "From: <a@(x)reject.test y>", forged, true},
		{"all encoded", stranger, "x@nowhere.test", "From: =?utf-8?q?Bank_=3Ca=40reject.test=3E?=", forged, true},
		{"hidden among many", stranger, "x@other.test", "From: a@a.test, a@b.test, a@c.test, a@d.test, a@reject.test", "unproven", true},

		{"no domain", stranger, "x@gone.test", "From: x@gone.test", "nobody no_domain", false},
		{"no domain, no name", nameless, "x@gone.test", "From: x@gone.test", "nobody no_domain no_origin", false},
		{"no domain, null path", nameless, "", "From: x@gone.test", "nobody no_domain no_origin", false},
		{"null MX", stranger, "x@parked.test", "From: x@parked.test", "nobody no_domain", false},
		{"SPF, but no MX", nameless, "x@plain.test", "From: x@plain.test", "spf_fail nobody", false},
		{"no answer about MX", nameless, "x@mute.test", "From: x@plain.test", "nobody", false},

		{"a bounce", bank, "", "From: MAILER-DAEMON@out.reject.test", "nobody", false},
		{"an automatic reply", bank, "", from, "nobody", false},
		{"a stranger's bounce", stranger, "", from, forged, true},
		{"a bounce of a domain with a slip", bank, "", "From: a@slip.test", "unproven nobody", true},
		{"a slip", bank, "a@slip.test", "From: a@slip.test", "spf_error unproven nobody", true},
		{"two records", bank, "a@twice.test", "From: a@twice.test", "spf_error unproven nobody", true},
		{"a slip of another domain", stranger, "a@slip.test", from, "spf_error " + forged, true},

		{"relayed", relay, "a@reject.test", by(bank) + from, "author", false},
		{"relayed twice", relay, "a@reject.test", by(relay) + by(bank) + from, "author", false},
		{"relayed, forged", relay, "a@reject.test", by(stranger) + from, "spf_fail unproven nobody", true},
		{"relayed, with a forged field", relay, "a@reject.test", by(stranger) + by(bank) + from, "spf_fail unproven nobody", true},
		{"relayed with SRS", relay, "SRS0=k=UC=reject.test=a@relay.test", by(bank) + from, "author", false},
		{"relayed with SRS, forged", relay, "SRS0=k=UC=reject.test=a@relay.test", by(stranger) + from, "spf_fail unproven nobody", true},
		{"relayed with the relay's path", relay, "ann@relay.test", by(bank) + from, "", false},
		{"relayed with the relay's path, forged", relay, "ann@relay.test", by(stranger) + from, unproven, true},
		{"SPF names the relay", relay, "a@shared.test", by(stranger) + "From: a@shared.test", "spf_fail unproven nobody", true},
		{"a relayed bounce", relay, "", by(bank) + from, "nobody", false},
		{"the relay's own", relay, "a@reject.test", from, "", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var who sender.Sender
			got := filtertest.Run(t, town(), filtertest.Message{
				Session:   filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(c.client), 25), Helo: "out.test"},
				Envelope:  envelopeFrom(c.path),
				Content:   []byte(c.header + "\r\n\r\nHello\r\n"),
				Subscribe: func(ch *filter.Channel) { sender.Found.Subscribe(ch, func(s sender.Sender) { who = s }) },
			})
			if rules := shortRules(filtertest.Rules(got.Findings)); rules != c.rules || who.Forged != c.forged {
				t.Errorf("%s: %q, forged %v; want %q, %v", c.name, rules, who.Forged, c.rules, c.forged)
			}
		})
	}
}

func shortRules(rules []string) string {
	return strings.ReplaceAll(strings.Join(rules, " "), "auth.", "")
}

// A large message flows with what is known or presumed at its window. At its end it has the findings of a small one.
func TestPreview(t *testing.T) {
	const content = "From: a@reject.test\r\n\r\nHello\r\n"
	broken := func(content, domain string) string {
		return strings.Replace(signed(t, content, domain), "Hello", "Jello", 1)
	}
	for _, c := range []struct{ name, client, path, content, early, final string }{
		{"unsigned", stranger, "x@other.test", content, "relayed unproven sender.unproven", "sender.unproven relayed unproven"},
		{"unsigned, honest", bank, "a@reject.test", content, "author sender.first", "sender.first author"},
		{"signed by another", stranger, "x@other.test", signed(t, content, "list.test"), "unproven sender.unproven", "sender.unproven relayed unproven"},
		{"signed by the author", stranger, "x@other.test", signed(t, content, "reject.test"), "sender.first", "sender.first author"},
		{"the author's signature fails", stranger, "x@other.test", broken(content, "reject.test"), "sender.first", "sender.unproven dkim_fail relayed unproven"},
		{"a signature without a key", stranger, "x@nowhere.test", strings.Replace(signed(t, content, "reject.test"), "s=k;", "s=gone;", 1),
			"unproven sender.unproven", "sender.unproven dkim_fail forged nobody"},
		{"a useless signature", stranger, "x@nowhere.test", broken(strings.Replace(content, "reject", "quarantine", 1), "list.test"),
			"unproven sender.unproven", "sender.unproven dkim_fail suspect nobody"},
		{"relayed", relay, "a@reject.test", by(stranger) + signed(t, content, "list.test"),
			"spf_fail unproven sender.unproven", "sender.unproven spf_fail relayed unproven"},
		{"the relay's own", relay, "a@reject.test", content, "", ""},
		{"the relay's own, signed", relay, "a@reject.test", signed(t, content, "reject.test"), "", "author"},
	} {
		chain, err := filter.New(sender.Module{Known: &sender.Known{Memory: cluster.New(cluster.Config{})}}.Entry(), town().Entry())
		if err != nil {
			t.Fatal(err)
		}
		for _, large := range []bool{false, true} {
			v := chain.Visit()
			v.Connect(t.Context(), filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(c.client), 25)})
			run := v.Begin(t.Context(), envelopeFrom(c.path))
			run.Recipients(t.Context(), nil)
			run.Open([]filter.Recipient{{To: wire.PathOf("b", "y.test")}})
			run.Write([]byte(strings.TrimSuffix(c.content, "lo\r\n")))
			if large {
				run.Preview(t.Context())
				if early := shortRules(filtertest.Rules(append(run.Findings(), sender.ProvisionalFindings(run)...))); early != c.early {
					t.Errorf("%s: %q at the window", c.name, early)
				}
			}
			run.Write([]byte("lo\r\n"))
			if final := shortRules(filtertest.Rules(run.Finish(t.Context()))); final != c.final {
				t.Errorf("%s, large %t: %q at the end", c.name, large, final)
			}
			run.Close()
			v.Close()
		}
	}
}

// The author is known at the end, although a large header is not kept.
func TestSenderOfLargeHeader(t *testing.T) {
	m := message(strings.Repeat("X: 1\r\n", 10_000) + "From: a@reject.test\r\n\r\nHello\r\n")
	var who sender.Sender
	m.Subscribe = func(ch *filter.Channel) { sender.Found.Subscribe(ch, func(s sender.Sender) { who = s }) }
	if filtertest.Run(t, town(), m, len(m.Content)-3); who.Author != "a@reject.test" {
		t.Errorf("author %q", who.Author)
	}
}

func checkAuthors(t *testing.T, from string) {
	a := findAuthors(sender.ReadFrom([][]byte{[]byte(from)}), nil)
	if len(a.domains) > mostDomains || slices.ContainsFunc(a.domains, func(d string) bool { return d == "" || dkim.Domain(d) != d }) {
		t.Errorf("%q: %+v", from, a)
	}
	// Nothing that follows a complete address hides it.
	if a = findAuthors(sender.ReadFrom([][]byte{[]byte("Bank <a@reject.test> " + from)}), nil); !slices.Contains(a.domains, "reject.test") {
		t.Errorf("%q hides the author: %+v", from, a)
	}
}

func TestAuthorsOfNoise(t *testing.T) {
	pieces := []string{"<", ">", "(", ")", `"`, ",", ";", ":", "@", " ", `\`, "x", "x@b.test", "<x@c.test>", "\r\n\t", "ü", "["}
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		var from strings.Builder
		for range r.IntN(10) {
			from.WriteString(pieces[r.IntN(len(pieces))])
		}
		checkAuthors(t, from.String())
	}
}

func FuzzAuthors(f *testing.F) {
	f.Add(`Doe, "J" <j@(x)y.test> <k@z.test>`)
	f.Fuzz(checkAuthors)
}
