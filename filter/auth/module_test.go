package auth

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/emersion/go-msgauth/authres"
	signer "github.com/emersion/go-msgauth/dkim"
	"go.uber.org/goleak"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/sender"
	"sluice/mail/dkim"
	"sluice/mail/wire"
	"sluice/policy"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var key = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// world returns the records of all domains. Each allows 192.0.2.1 to send, and has one key.
func world() *zone {
	var lines []string
	for _, domain := range []string{"reject.test", "quarantine.test", "none.test", "plain.test", "list.test", "trying.test", "strict.test"} {
		lines = append(lines,
			domain+" TXT v=spf1 ip4:192.0.2.1 -all",
			"k._domainkey."+domain+" TXT v=DKIM1; k=ed25519; p="+base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey)))
	}
	for domain, text := range map[string]string{
		"reject.test": "p=reject", "quarantine.test": "p=quarantine", "none.test": "p=none; np=reject", "trying.test": "p=reject; t=y",
		"strict.test": "p=reject; adkim=s; aspf=s", "silent.test": "?", "far.test": "p=reject; sp=quarantine; np=reject",
	} {
		if text != "?" {
			text = "v=DMARC1; " + text
		}
		lines = append(lines, "_dmarc."+domain+" TXT "+text)
	}
	return newZone(strings.Join(lines, "\n"), `
		sub.reject.test TXT v=spf1 ip4:192.0.2.1 -all
		nowhere.test MX mail.nowhere.test
		open.test TXT v=spf1 +all
		_dmarc.open.test TXT v=DMARC1; p=reject
		mail.far.test A 192.0.2.5
		empty.far.test NODATA it has only names below it
		k._domainkey.silent.test TXT ?
		slow.reject.test TXT ?
		k._domainkey.slow.reject.test TXT ?
		slow.test TXT ?`)
}

// signed puts signatures of some domains on top of a message.
func signed(t testing.TB, message string, domains ...string) string {
	t.Helper()
	for _, domain := range domains {
		var out bytes.Buffer
		err := signer.Sign(&out, strings.NewReader(message), &signer.SignOptions{
			Domain: domain, Selector: "k", Signer: key, HeaderKeys: []string{"From", "Subject"},
			HeaderCanonicalization: signer.CanonicalizationRelaxed, BodyCanonicalization: signer.CanonicalizationRelaxed,
		})
		if err != nil {
			t.Fatal(err)
		}
		message = out.String()
	}
	return message
}

// TestVerdicts has a line for each combination of author, sender and signers, with the findings.
// Mail that another domain sends passes SPF for that domain.
func TestVerdicts(t *testing.T) {
	const from, own = "192.0.2.1", "192.0.2.77"
	for _, c := range []struct {
		name, client, sender, author string
		signers                      []string
		rules, dmarc                 string
	}{
		{"by SPF", from, "reject.test", "reject.test", nil, "auth.author", "pass reject"},
		{"by DKIM", own, "none.test", "reject.test", []string{"reject.test"}, "auth.spf_fail auth.author", "pass reject"},
		{"from below the domain", from, "sub.reject.test", "reject.test", nil, "auth.author", "pass reject"},
		{"to below the domain", from, "reject.test", "mail.reject.test", nil, "auth.author", "pass reject"},
		{"without a policy", from, "plain.test", "plain.test", nil, "auth.author", "none"},
		{"without a policy, from elsewhere", from, "list.test", "plain.test", nil, "", "none"},

		{"forged", own, "nowhere.test", "reject.test", nil, "auth.forged auth.nobody", "fail reject"},
		{"forged, with a sender to match", own, "reject.test", "reject.test", nil, "auth.spf_fail auth.forged auth.nobody", "fail reject"},
		{"forged, in strict words", from, "open.test", "reject.test", nil, "auth.spf_open auth.forged auth.nobody", "fail reject"},
		{"a domain that lets everybody send", own, "open.test", "open.test", nil, "auth.spf_open auth.nobody", "pass reject"},
		{"by another domain", from, "list.test", "reject.test", nil, "auth.relayed auth.unproven", "fail reject"},
		{"by another domain that signs", own, "nowhere.test", "reject.test", []string{"list.test"}, "auth.relayed auth.unproven", "fail reject"},
		{"suspect", own, "nowhere.test", "quarantine.test", nil, "auth.suspect auth.nobody", "fail quarantine"},
		{"suspect, by another domain", from, "list.test", "quarantine.test", nil, "auth.relayed auth.unproven", "fail quarantine"},
		{"refused one day", own, "nowhere.test", "trying.test", nil, "auth.suspect auth.nobody", "fail quarantine"},
		{"none", own, "nowhere.test", "none.test", nil, "auth.nobody", "fail none"},
		{"strict", from, "strict.test", "mail.strict.test", []string{"strict.test"}, "auth.relayed auth.unproven", "fail reject"},

		{"a subdomain that exists", own, "nowhere.test", "mail.far.test", nil, "auth.suspect auth.nobody", "fail quarantine"},
		{"one without records", own, "nowhere.test", "empty.far.test", nil, "auth.suspect auth.nobody", "fail quarantine"},
		{"one that does not", own, "nowhere.test", "no.far.test", nil, "auth.forged auth.nobody", "fail reject"},
		{"another", own, "nowhere.test", "no.none.test", nil, "auth.forged auth.nobody", "fail reject"},

		{"no answer about the sender", own, "slow.test", "reject.test", nil, "auth.temperror auth.unproven", "fail reject"},
		{"no answer about the key", own, "nowhere.test", "reject.test", []string{"silent.test"}, "auth.temperror auth.unproven", "fail reject"},
		{"no answer about the author's sender", own, "slow.reject.test", "reject.test", nil, "auth.temperror auth.temperror", "temperror reject"},
		{"no answer about the author's key", own, "nowhere.test", "reject.test", []string{"slow.reject.test"}, "auth.temperror auth.temperror", "temperror reject"},
		{"no answer about the author", own, "nowhere.test", "silent.test", nil, "auth.temperror auth.nobody", "temperror"},
		{"no key", own, "nowhere.test", "plain.test", []string{"nowhere.test"}, "auth.dkim_fail auth.nobody", "none"},

		{"one's own network", "10.0.0.1", "nowhere.test", "reject.test", nil, "", ""},
		{"one's own network, signed", "10.0.0.1", "nowhere.test", "reject.test", []string{"reject.test"}, "auth.author", "pass reject"},
		{"one's own network, signed by others", "10.0.0.1", "nowhere.test", "reject.test", []string{"list.test"}, "", ""},
	} {
		m := Module{Resolver: world(), Deadline: filtertest.Deadline, Exempt: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}
		if strings.Contains(c.name, "no answer") {
			m.Deadline = 50 * time.Millisecond
		}
		var identities []filter.Identity
		verified := -1 // signatures, after SignaturesVerified
		got := filtertest.Run(t, m, filtertest.Message{
			Session:  filter.Session{Peer: netip.AddrPortFrom(netip.MustParseAddr(c.client), 25), Helo: "mail.test"},
			Envelope: filter.Envelope{From: wire.PathOf("ann", c.sender)},
			Content:  []byte(signed(t, "From: Ann <ann@"+c.author+">\r\nSubject: x\r\n\r\nHello\r\n", c.signers...)),
			Subscribe: func(ch *filter.Channel) {
				filter.Identities.Subscribe(ch, func(i filter.Identity) { identities = append(identities, i) })
				filter.SignaturesVerified.Subscribe(ch, func(struct{}) {
					verified = len(slices.DeleteFunc(slices.Clone(identities), func(i filter.Identity) bool { return i.Method != "dkim" }))
				})
			},
		})
		if rules := strings.Join(filtertest.Rules(got.Findings), " "); rules != c.rules {
			t.Errorf("%s: rules %s, want %s", c.name, rules, c.rules)
		}
		dmarc, authenticated := "", false
		for _, i := range identities {
			if i.Method == "dmarc" {
				dmarc = strings.TrimSpace(i.Result + " " + i.Policy)
			}
			authenticated = authenticated || i.Authenticates
		}
		if verified != len(c.signers) {
			t.Errorf("%s: %d signatures are verified, want %d", c.name, verified, len(c.signers))
		}
		if dmarc != c.dmarc {
			t.Errorf("%s: DMARC %s, want %s", c.name, dmarc, c.dmarc)
		}
		if refused := slices.ContainsFunc(got.Findings, func(f policy.Finding) bool { return f.Force == policy.Reject }); refused != strings.Contains(c.rules, "auth.forged") || refused && authenticated {
			t.Errorf("%s: refused %v, authenticated %v", c.name, refused, authenticated)
		}
		results := "mx.test; " + strings.Join(got.Authentication, "; ")
		if _, parsed, err := authres.Parse(results); err != nil || len(got.Authentication) > 0 && len(parsed) != len(got.Authentication) {
			t.Errorf("%s: %s cannot be read: %v, %v", c.name, results, parsed, err)
		}
	}
}

// message returns a message from an unknown client.
func message(content string, to ...wire.Path) filtertest.Message {
	m := filtertest.Message{
		Session:  filter.Session{Peer: netip.MustParseAddrPort("192.0.2.77:25"), Helo: "mail.test"},
		Envelope: filter.Envelope{From: wire.PathOf("ann", "nowhere.test")},
		Content:  []byte(content),
	}
	for _, one := range to {
		m.Envelope.Recipients = append(m.Envelope.Recipients, filter.Recipient{To: one})
	}
	return m
}

// A finding about a recipient's own domain applies only to recipients in that domain.
func TestOwnDomain(t *testing.T) {
	at := func(domain string) wire.Path { return wire.PathOf("bob", domain) }
	for _, c := range []struct {
		author string
		to     []wire.Path
		want   []string // "all", or domains
	}{
		{"plain.test", []wire.Path{at("plain.test"), at("plain.test")}, []string{"all"}},
		{"mail.plain.test", []wire.Path{at("plain.test")}, []string{"all"}},
		{"plain.test", []wire.Path{at("plain.test"), at("other.test")}, []string{"plain.test"}},
		{"plain.test", []wire.Path{at("other.test")}, nil},
		{"notplain.test", []wire.Path{at("plain.test")}, nil},
		{"xn--bcher-kva.test", []wire.Path{at("bücher.test"), at("other.test")}, []string{"bücher.test"}},
		{"plain.test", []wire.Path{wire.PathOf("postmaster", "")}, nil},
	} {
		got := filtertest.Run(t, Module{Resolver: world()}, message("From: ann@"+c.author+"\r\n\r\nHello\r\n", c.to...))
		var about []string
		for _, f := range got.Findings {
			if f.Rule == ruleOwnDomain {
				about = append(about, cmp.Or(f.Domain, "all"))
			}
		}
		if !slices.Equal(about, c.want) {
			t.Errorf("from %s: about %v, want %v", c.author, about, c.want)
		}
	}
}

// Mail in the recipient's own name waits while its DMARC record is unknown, but not for a dead SPF record.
func TestOwnDomainUnchecked(t *testing.T) {
	synctest.Test(t, testOwnDomainUnchecked)
}

func testOwnDomainUnchecked(t *testing.T) {
	z := world()
	z.records["silent.test TXT"], z.records["mail.silent.test TXT"] = z.records["plain.test TXT"], z.records["plain.test TXT"]
	z.records["_dmarc.corp.plain.test TXT"] = []string{"?"}
	for _, c := range []struct {
		name, client, sender, from, to string
		want                           bool
	}{
		{"a stranger", stranger, "nowhere.test", "a@silent.test", "silent.test", true},
		{"another domain's server", bank, "list.test", "a@mail.silent.test", "silent.test", true},
		{"beside a second author", stranger, "nowhere.test", "x@plain.test, a@silent.test", "silent.test", true},
		{"its own server", bank, "silent.test", "a@silent.test", "silent.test", false},
		{"the server of a name below it", bank, "mail.silent.test", "a@silent.test", "silent.test", false},
		{"only a name below it has no answer", stranger, "nowhere.test", "a@corp.plain.test", "plain.test", false},
		{"an exempt network", relay, "silent.test", "a@silent.test", "silent.test", false},
		{"to somebody else", stranger, "nowhere.test", "a@silent.test", "plain.test", false},
		{"only SPF has no answer", stranger, "slow.test", "a@slow.test", "slow.test", false},
	} {
		m := message("From: "+c.from+"\r\n\r\nHello\r\n", wire.PathOf("bob", c.to))
		m.Session.Peer, m.Envelope.From = netip.MustParseAddrPort(c.client+":25"), wire.PathOf("ann", c.sender)
		rules := filtertest.Rules(filtertest.Run(t, Module{Resolver: z, Exempt: town().Exempt}, m).Findings)
		if slices.Contains(rules, ruleOwnUnsure) != c.want {
			t.Errorf("%s: %v", c.name, rules)
		}
	}
}

// Without a DMARC policy, a forger's own domain must not clear mail in the recipient's name.
func TestOwnDomainByOther(t *testing.T) {
	for _, c := range []struct {
		name, sender, author, to, fields string
		want                             bool
	}{
		{"no policy", "list.test", "plain.test", "plain.test", "", true},
		{"p=none", "list.test", "none.test", "none.test", "", true},
		{"a policy that judges it", "list.test", "reject.test", "reject.test", "", false},
		{"its own server", "plain.test", "plain.test", "plain.test", "", false},
		{"to somebody else", "list.test", "plain.test", "other.test", "", false},
		{"by a list", "list.test", "plain.test", "plain.test", "List-Id: <all.list.test>\r\nList-Post: <mailto:all@list.test>\r\n", false},
	} {
		m := message(c.fields+"From: ann@"+c.author+"\r\n\r\nHello\r\n", wire.PathOf("bob", c.to))
		m.Session.Peer, m.Envelope.From = netip.MustParseAddrPort("192.0.2.1:25"), wire.PathOf("ann", c.sender)
		rules := filtertest.Rules(filtertest.Run(t, Module{Resolver: world()}, m).Findings)
		if slices.Contains(rules, ruleOwnByOther) != c.want {
			t.Errorf("%s: %v", c.name, rules)
		}
	}
}

// A message without exactly one author cannot pass DMARC. It gets a finding all the same.
func TestAuthor(t *testing.T) {
	for fields, want := range map[string]string{
		"From: Ann <ann@x.test>":                                              "x.test",
		"from : (work)\r\n\tann@X.test":                                       "x.test",
		"From: ann@x.test, \"bob@y.test\" <bob@x.test>":                       "x.test",
		"From: friends: ann@x.test;":                                          "x.test",
		"From: ann@bücher.test":                                               "xn--bcher-kva.test",
		"From: ann@x.test, bob@y.test":                                        "",
		"From: ann@x.test" + strings.Repeat(", ann@x.test", sender.MostPlain): "",
		"From: ann@x.test\r\nFrom: ann@x.test":                                "",
		"From: Ann":                                                           "", "From:": "", "Subject: x": "", "From: ann@[192.0.2.1]": "", "From: ann@x.test <bob@y.te st>": "",
	} {
		m := new(dkim.Message)
		m.Write([]byte(fields + "\r\n\r\n"))
		if got := findAuthors(sender.ReadFrom(m.Values("from")), nil); got.only() != want {
			t.Errorf("%q: %+v, want %q", fields, got, want)
		}
		if want != "" {
			continue
		}
		expected := []string{ruleNobody}
		if strings.Count(fields, "@") > sender.MostPlain {
			expected = []string{ruleUnproven, ruleNobody}
		}
		got := filtertest.Run(t, Module{Resolver: world()}, message(fields+"\r\n\r\nHello\r\n"))
		if rules := filtertest.Rules(got.Findings); !slices.Equal(rules, expected) {
			t.Errorf("%q: %v", fields, rules)
		}
	}
}

// The result depends neither on how a message is cut nor on whether it has a body.
func TestCuts(t *testing.T) {
	for _, content := range []string{
		signed(t, "From: ann@reject.test\r\n\r\nHello  there\r\n\r\n", "list.test", "reject.test"),
		"From: ann@reject.test\r\n", "", "\r\nFrom: ann@reject.test\r\n",
	} {
		filtertest.Cuts(t, Module{Resolver: world()}, message(content))
	}
}

// A header that is too large does not hide the author.
func TestLargeHeader(t *testing.T) {
	for header, want := range map[string][]string{
		"From: ann@reject.test\r\n" + strings.Repeat("X: 1\r\n", 50_000): {ruleHeader, ruleForged, ruleNobody},
		strings.Repeat("X: 1\r\n", 50_000) + "From: ann@reject.test\r\n": {ruleHeader, ruleUnproven, ruleNobody},
	} {
		got := filtertest.Run(t, Module{Resolver: world()}, message(signed(t, header+"\r\nHello\r\n", "reject.test")))
		if rules := filtertest.Rules(got.Findings); !slices.Equal(rules, want) {
			t.Errorf("%.20s: rules %v, want %v", header, rules, want)
		}
	}
}

// An announcing zone reports each query.
type announcing struct {
	*zone
	names chan string
}

func (a announcing) LookupTXT(ctx context.Context, name string) ([]string, error) {
	a.names <- name
	return a.zone.LookupTXT(ctx, name)
}

// All look-ups for the header begin before the body arrives.
func TestAskedBeforeBody(t *testing.T) {
	names := make(chan string)
	chain, err := filter.New(Module{Resolver: announcing{world(), names}}.Entry())
	if err != nil {
		t.Fatal(err)
	}
	run := chain.Visit().Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	run.Open(nil)
	header, body, _ := strings.Cut(signed(t, "From: ann@x.test\r\n\r\nHello\r\n", "list.test"), "Hello")
	run.Write([]byte(header))
	want := []string{"_dmarc.test", "_dmarc.x.test", "k._domainkey.list.test"}
	got := []string{<-names, <-names, <-names}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("asked for %q", got)
	}
	run.Write([]byte("Hello" + body))
	if run.Finish(t.Context()); !slices.Contains(run.Authentication(), "dmarc=none header.from=x.test") {
		t.Errorf("results %q", run.Authentication())
	}
}

// If the sender disconnects, the look-ups end. TestMain finds those that do not.
func TestAborted(t *testing.T) {
	m := message(signed(t, "From: ann@silent.test\r\n\r\nHello\r\n", "silent.test"))
	m.Aborted = true
	filtertest.Run(t, Module{Resolver: world(), Deadline: time.Hour}, m)
}

// If the resolver panics, mail is still delivered.
func TestPanic(t *testing.T) {
	m := Module{Resolver: nil}
	m.Exempt = []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}
	chain, err := filter.New(m.Entry())
	if err != nil {
		t.Fatal(err)
	}
	v := chain.Visit()
	v.Connect(t.Context(), filter.Session{Peer: netip.MustParseAddrPort("192.0.2.1:25")})
	run := v.Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	run.Open(nil)
	run.Write([]byte(signed(t, "From: ann@reject.test\r\n\r\nHello\r\n", "reject.test")))
	got := run.Finish(t.Context())
	if len(got) != 1 || got[0].Rule != ruleFailed || got[0].Force != policy.Deliver {
		t.Errorf("findings %v", got)
	}
}

// FuzzResults checks that no sender can add a result to our header field.
func FuzzResults(f *testing.F) {
	f.Add("mail.test", "x.test", "y.test", "z.test", "sel")
	f.Add(`x; dkim=pass "`, "x.test; spf=pass", `"(`, "a;b", "=;=")
	f.Fuzz(func(t *testing.T, helo, sender, author, domain, selector string) {
		clean := strings.NewReplacer("\r", "", "\n", "")
		m := message(clean.Replace("DKIM-Signature: v=1; a=rsa-sha256; h=from; bh=YQ; b=a\"(;,; d="+domain+"; s="+selector) +
			"\r\nFrom: " + clean.Replace(author) + "\r\n\r\n")
		m.Session.Helo, m.Envelope.From = helo, wire.PathOf("ann", sender)
		got := filtertest.Run(t, Module{Resolver: world()}, m).Authentication
		text := "mx.test; " + strings.Join(got, "; ")
		_, results, err := authres.Parse(text)
		if err != nil || len(results) != 3 {
			t.Fatalf("%q: %d results, %v", text, len(results), err)
		}
		s, isSPF := results[0].(*authres.SPFResult)
		d, isDKIM := results[1].(*authres.DKIMResult)
		if !isSPF || !isDKIM || s.Value == authres.ResultPass || d.Value == authres.ResultPass {
			t.Errorf("%q: %+v", text, results)
		}
	})
}
