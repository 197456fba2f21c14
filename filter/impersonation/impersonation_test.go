package impersonation

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/policy"
)

func protect(name string, addresses ...string) policy.Level {
	return policy.Level{ProtectedNames: []policy.ProtectedName{{Name: name, Addresses: addresses}}}
}

func settings() policy.Settings {
	return policy.Settings{
		Level: protect("Help Desk", "operator.test"),
		Tenants: []policy.Tenant{
			{
				Name: "mill", Domains: []string{"millbrook.test", ".millbrook.example", "riverside.test"},
				Level:        protect("Ann Lee", "Ann@millbrook.test", "annlee@free.test"),
				DomainLevels: map[string]policy.Level{"riverside.test": protect("Ann Lee Roe", "roe@riverside.test")},
				Mailboxes:    map[string]policy.Level{"cy@millbrook.test": protect("Lee, Ann", "namesake@x.test")},
			},
			{Name: "other", Domains: []string{"other.test"}},
		},
	}
}

// scan returns the findings for each recipient. publish, unless nil, is called after the header.
func scan(t *testing.T, from, to string, publish func(*filter.Channel)) string {
	t.Helper()
	return scanUnder(t, New(), newSnapshot(t, settings()), from, to, publish)
}

func newSnapshot(t testing.TB, s policy.Settings) *policy.Snapshot {
	snapshot, err := policy.New(s)
	if err != nil {
		t.Fatal(err)
	}
	return snapshot
}

func scanUnder(t testing.TB, m *Module, snapshot *policy.Snapshot, from, to string, publish func(*filter.Channel)) string {
	var recipients []filter.Recipient
	for address := range strings.FieldsSeq(to) {
		local, domain, _ := strings.Cut(address, "@")
		recipients = append(recipients, filter.Recipient{To: wire.PathOf(local, domain), Scope: snapshot.Scope(policy.Mailbox{Local: local, Domain: domain})})
	}
	other := &neighbour{}
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, m.Entry(), filter.Entry{Module: other})
	if err != nil {
		t.Fatal(err)
	}
	run := chain.Visit().Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	run.Open(recipients)
	run.Write([]byte("From: " + from + "\r\n\r\nHello\r\n"))
	if publish != nil {
		publish(other.channel)
	}
	all := run.Finish(t.Context())
	var each []string
	for i := range recipients {
		found := slices.DeleteFunc(slices.Concat(all, run.AboutRecipients()[i]), func(f policy.Finding) bool { return f.Module != "protected" })
		each = append(each, strings.ReplaceAll(strings.Join(filtertest.Rules(found), "+"), "protected.", ""))
	}
	return strings.Join(each, ",")
}

// A neighbour lends its channel to a test.
type neighbour struct{ channel *filter.Channel }

func (*neighbour) Name() string { return "neighbour" }
func (n *neighbour) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	n.channel = ch
	return nil
}

const bo = "bo@millbrook.test"

func TestFindings(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{"Ann Lee <x@x.test>", bo, "name"},
		{"Lee, Ann <x@x.test>", bo, "name"},
		{"=?utf-8?b?w4Fubg==?=\r\n =?iso-8859-1?q?_L=E9e?= <x@x.test>", bo, "name"},
		{"<x@x.test> (Ann Lee)", bo, "name"},
		{"Ann Lee x@x.test", bo, "name"},
		{"Ann Lee: x@x.test;", bo, "name"},
		{"Ann Lee", bo, "name"},
		{"ann.lee@x.test", bo, "name"},
		{`"A\nn Lee" <x@x.test>`, bo, "name"},
		{"\u202eeeL nnA <x@x.test>", bo, "name"},
		{`"Ann Lee <ann@millbrook.test>" <x@x.test>`, bo, "name"},
		{"Ann Lee <ann@millbrook.test>, x@x.test", bo, "name"},
		{"x@x.test\r\nFrom: Ann Lee <x@x.test>\r\nFrom: Ann Lee <x@x.test>", bo, "name"},
		{"Ann Lee <bo@millbrook.test>", bo, "name"},
		{"Ann Lee <ANN+news@Millbrook.test>", bo, ""},
		{"Lee, Ann <annlee@free.test>", bo, ""},
		{"Ann Roe <ann@lee.test>", bo, ""},

		{"Help Desk <any@operator.test>", bo + " a@other.test", ","},
		{"Help Desk <any@x.test>", bo + " a@other.test a@nobodys.test", "name,name,name"},
		{"Ann Lee <x@x.test>", "a@other.test " + bo, ",name"},
		{"Ann Lee <namesake@x.test>", bo + " cy@millbrook.test", "name,"},
		{"Ann Lee Roe <roe@riverside.test>", bo + " a@riverside.test", "name,"},
		{"Ann Lee Roe <ann@millbrook.test>", "a@riverside.test", "name"},

		{"x@rnillbrook.test", bo + " a@riverside.test a@other.test", "domain,domain,"},
		{"Ann Lee <ann@milbrook.test>", bo, "name+domain"},
		{"x@millbrook.example", bo, ""}, // the tenant has both endings
		{"x@news.millbrook.test", bo, ""},
		{"x@nob0dys.test", "a@nobodys.test", "domain"},
	} {
		if got := scan(t, c.from, c.to, nil); got != c.want {
			t.Errorf("%q to %s: %q, want %q", c.from, c.to, got, c.want)
		}
	}
}

// newHoster returns a policy with one tenant of n domains.
func newHoster(t testing.TB, n int) *policy.Snapshot {
	domains := []string{"millbrook.test", "millbrook.example"}
	for len(domains) < n {
		domains = append(domains, fmt.Sprintf("customer-%d.test", len(domains)))
	}
	return newSnapshot(t, policy.Settings{Tenants: []policy.Tenant{{Name: "hoster", Domains: domains}}})
}

func TestManyDomains(t *testing.T) {
	const to = bo + " a@customer-2.test"
	for _, c := range []struct {
		domains    int
		from, want string
	}{
		{mostCompared, "x@rnillbrook.test", "domain,domain"},
		{mostCompared + 1, "x@rnillbrook.test", "domain,"},
		{mostCompared + 1, "x@news.millbrook.example", ","}, // it is one of them
	} {
		if got := scanUnder(t, New(), newHoster(t, c.domains), c.from, to, nil); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func BenchmarkDomains(b *testing.B) {
	for _, n := range []int{10, mostCompared, 100_000} {
		m, snapshot := New(), newHoster(b, n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				scanUnder(b, m, snapshot, "kim@supplier.test", bo, nil)
			}
		})
	}
}

func TestForgedOwner(t *testing.T) {
	const author = "annlee@free.test"
	for name, c := range map[string]struct {
		who  sender.Sender
		id   filter.Identity
		want string
	}{
		"proven":             {sender.Sender{Name: author}, filter.Identity{Method: "spf", Result: "fail", Domain: "free.test"}, ","},
		"nothing is known":   {sender.Sender{}, filter.Identity{Method: "dmarc", Result: "none"}, ","},
		"forged":             {sender.Sender{Forged: true}, filter.Identity{}, "name,"},
		"forged, by DMARC":   {sender.Sender{Forged: true}, filter.Identity{Method: "dmarc", Result: "fail"}, "name,"},
		"p=none":             {sender.Sender{}, filter.Identity{Method: "dmarc", Result: "fail", Policy: "none"}, "name,"},
		"only SPF":           {sender.Sender{}, filter.Identity{Method: "spf", Result: "softfail", Domain: "free.test"}, "name,"},
		"an automatic reply": {sender.Sender{}, filter.Identity{Method: "dmarc", Result: "fail", Reason: "harmless"}, ","},
	} {
		c.who.Author = author
		got := scan(t, "Ann Lee <"+author+">", bo+" a@other.test", func(ch *filter.Channel) {
			filter.Identities.Publish(ch, c.id)
			sender.Found.Publish(ch, c.who)
		})
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func FuzzFrom(f *testing.F) {
	f.Add("Lee, \"A\\nn\" (x) <a@b.test>, g: \u202ec@d;")
	f.Fuzz(func(t *testing.T, value string) {
		read := sender.ReadFrom([][]byte{[]byte(value)})
		if from := newFrom(&read.Fields[0], read.IsLong()); len(from.readWords()) > mostWords || len(from.addresses) > sender.MostPlain+1 {
			t.Errorf("%q is not bounded", value)
		}
	})
}

func TestServices(t *testing.T) {
	const docs, own = `"Ann Lee (via Docs)" <shares@google.com>`, "\r\nReply-To: Ann Lee <Ann@millbrook.test>"
	for _, c := range []struct{ from, proven, want string }{
		{docs + own, "google.com", ""},
		{docs + own, "", "name"},
		{docs, "google.com", "name"},
		{docs + own + ", ann@x.test", "google.com", "name"},
		{docs + "\r\nReply-To: ann@x.test" + own, "google.com", "name"},
		{"Ann Lee <a@gmail.com>" + own, "a@gmail.com", "name"},
		{"Ann Lee <a@google.top>" + own, "google.top", "name"},
	} {
		if got := scan(t, c.from, bo, func(ch *filter.Channel) { sender.Found.Publish(ch, sender.Sender{Name: c.proven}) }); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
