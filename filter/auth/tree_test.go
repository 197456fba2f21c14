package auth

import (
	"context"
	"slices"
	"strings"
	"testing"
)

// The names are those in the example of RFC 9989 section 4.10.
func TestNamesAbove(t *testing.T) {
	for domain, want := range map[string]string{
		"a.b.c.d.e.f.g.h.i.j.mail.example.com": "a.b.c.d.e.f.g.h.i.j.mail.example.com g.h.i.j.mail.example.com h.i.j.mail.example.com " +
			"i.j.mail.example.com j.mail.example.com mail.example.com example.com com",
		"a.mail.example.com": "a.mail.example.com mail.example.com example.com com",
		"1.2.3.4.5.6.7.8":    "1.2.3.4.5.6.7.8 2.3.4.5.6.7.8 3.4.5.6.7.8 4.5.6.7.8 5.6.7.8 6.7.8 7.8 8",
		"1.2.3.4.5.6.7.8.9":  "1.2.3.4.5.6.7.8.9 3.4.5.6.7.8.9 4.5.6.7.8.9 5.6.7.8.9 6.7.8.9 7.8.9 8.9 9",
		"com":                "com",
	} {
		if got := strings.Join(namesAbove(domain), " "); got != want {
			t.Errorf("%s: %s", domain, got)
		}
	}
}

// The organization of each domain, and the record that applies to it. The first lines are the
// examples of RFC 9989, sections 4.10.2 and B.4.
func TestTree(t *testing.T) {
	const some = "v=DMARC1; p=none"
	for _, c := range []struct{ zone, domain, organization, policy string }{
		{"mail.example.com: " + some + "|example.com: " + some, "a.mail.example.com", "example.com", "example.com"},
		{"mail.example.com: " + some + "; psd=n|example.com: " + some, "a.mail.example.com", "mail.example.com", "mail.example.com"},
		{"com: v=DMARC1; psd=y", "a.mail.example.com", "example.com", "com"},
		{"example.com: " + some + "|signing.example.com: " + some, "example.com", "example.com", "example.com"},
		{"example.com: " + some + "|signing.example.com: " + some, "signing.example.com", "example.com", "signing.example.com"},
		{"example.com: " + some, "a.b.c.d.e.f.g.h.i.j.k.example.com", "example.com", "example.com"},
		{"bank.example: v=DMARC1; psd=y|giant.bank.example: " + some, "giant.bank.example", "giant.bank.example", "giant.bank.example"},
		{"bank.example: v=DMARC1; psd=y|giant.bank.example: " + some, "mail.giant.bank.example", "giant.bank.example", "giant.bank.example"},
		{"bank.example: v=DMARC1; psd=y|giant.bank.example: " + some, "mail.mega.bank.example", "mega.bank.example", "bank.example"},

		{"", "a.x.test", "a.x.test", ""},
		{"bank.example: v=DMARC1; psd=y", "bank.example", "bank.example", "bank.example"},
		{"x.test: " + some + "|x.test: " + some, "x.test", "x.test", ""},                                // two records are invalid
		{"a.x.test: " + some + "|a.x.test: hello|x.test: v=DMARC2", "a.x.test", "a.x.test", "a.x.test"}, // other TXT records are ignored
		{"test: ?|x.test: " + some, "a.x.test", "x.test", "x.test"},
		{"x.test: ?|a.x.test: " + some, "a.x.test", "a.x.test", "a.x.test unsure"},
	} {
		z := newZone()
		for line := range strings.SplitSeq(c.zone, "|") {
			name, text, _ := strings.Cut(line, ": ")
			z.records["_dmarc."+name+" TXT"] = append(z.records["_dmarc."+name+" TXT"], text)
		}
		ctx, cancel := context.WithCancel(t.Context())
		if strings.Contains(c.zone, "?") {
			cancel() // so that the test need not wait for a missing answer
		}
		tree := Module{Resolver: z}.walk(ctx, c.domain)
		cancel()
		policy := ""
		if p := tree.policy(); p != nil {
			policy = p.name
		}
		if tree.isUnsure() {
			policy += " unsure"
		}
		if got := tree.organization(); got != c.organization || policy != c.policy {
			t.Errorf("%s in %s: organization %s, policy %s, want %s, %s", c.domain, c.zone, got, policy, c.organization, c.policy)
		}
		if n := len(z.asked); n > 8 {
			t.Errorf("%s: %d questions", c.domain, n)
		}
	}
}

func TestParseRecord(t *testing.T) {
	plain := record{boundary: 'u'}
	for text, want := range map[string]record{
		"v=DMARC1":                    plain,
		"v=DMARC1;":                   plain,
		"v=DMARC1; p=none; pct=50; x": plain,
		" v = DMARC1 ; P = Reject ":   {policy: reject, subdomains: reject, missing: reject, boundary: 'u'},
		"v=DMARC1; p=reject; sp=none": {policy: reject, boundary: 'u'},
		"v=DMARC1; p=none; np=reject": {missing: reject, boundary: 'u'},
		"v=DMARC1;p=quarantine;np=none;sp=reject;adkim=s;aspf=s;t=y;psd=y": {
			policy: quarantine, subdomains: reject, strictDKIM: true, strictSPF: true, testing: true, boundary: 'y'},
		"v=DMARC1; psd=n; adkim=r; t=n; aspf=x":              {boundary: 'n'},
		"v=DMARC1; p=refuse; rua=mailto:a@x.test":            plain,
		"v=DMARC1; p=refuse":                                 {boundary: 'u', broken: true},
		"v=DMARC1; p=reject; sp=refuse; rua=mailto:a@x.test": plain,
		"v=DMARC1; p=reject; sp=none; pct=0":                 {policy: reject, testing: true, boundary: 'u'},
		"v=DMARC1; p=reject; sp=none; pct=25":                {policy: quarantine, boundary: 'u'},
		"v=DMARC1; p=reject; sp=none; pct=100":               {policy: reject, boundary: 'u'},
		"v=DMARC1; p=reject; sp=none; pct=-1":                {policy: reject, boundary: 'u'},
		"v=DMARC1; p=none; p=reject":                         plain,
	} {
		if got, ok := parseRecord(text); !ok || got != want {
			t.Errorf("%q: %+v, %v", text, got, ok)
		}
	}
	for _, text := range []string{"", "v=DMARC2", "v=dmarc1; p=none", "p=none; v=DMARC1", "v=spf1 -all", "DMARC1"} {
		if _, ok := parseRecord(text); ok {
			t.Errorf("%q is a record", text)
		}
	}
}

func FuzzTree(f *testing.F) {
	f.Add("a.b.c.d.e.f.g.h.i.j", "v=DMARC1; p=reject; psd=y", uint8(2))
	f.Add("x.test", "v=DMARC1; psd=n", uint8(0))
	f.Fuzz(func(t *testing.T, domain, text string, at uint8) {
		names := namesAbove(domain)
		r, ok := parseRecord(text)
		if len(names) > mostNames || !ok {
			return
		}
		name := names[int(at)%len(names)]
		tree := tree{domain: domain, records: []published{{name, r}}}
		if top := tree.organization(); !strings.HasSuffix(domain, top) || !slices.Contains(names, top) && strings.Count(domain, ".") < mostNames {
			t.Errorf("%q with a record for %q: organization %q", domain, name, top)
		}
		if tree.policy() == nil {
			t.Errorf("%q with a record for %q has no policy", domain, name)
		}
	})
}
