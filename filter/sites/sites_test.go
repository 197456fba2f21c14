package sites

import (
	"errors"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"

	"sluice/internal/textfile"
	"sluice/policy"
)

func TestClaimed(t *testing.T) {
	for _, c := range []struct{ name, domain, want string }{
		{"Netflix", "x7.test", "netflix"},
		{"Your NETFLIX-Team", "netflix.x7.test", "netflix"},
		{"Wells  Fargo Alerts", "wells-fargo.test", "wells fargo"},
		{"Microsoft account team", "gmail.com", "microsoft"},
		{"(1) Netflix", "", "netflix"},
		{"AT&T Support", "x7.test", "at&t"},
		{"Google", "sites.google.com", "google"},
		{"Comcast", "comcast.net", "comcast"},
		{"Netflix", "netflix.com", ""},
		{"Netflix", "Mailer.Netflix.COM", ""},
		{"Amazon.co.jp", "amazon.co.jp", ""},
		{"Facebook", "facebookmail.com", ""},
		// A company may name another one, and its users themselves.
		{"Google is hiring", "linkedin.com", ""},
		{"microsoft-policy-service[bot]", "github.com", ""},
		// Endings.
		{"Microsoft Teams", "teams.mail.microsoft", ""},
		{"Amazon Web Services", "signin.aws", ""},
		{"ING Bank", "bank.ing", "ing bank"},
		{"OVH", "client.ovh", "ovh"},
		{"PayPal", "paypal.top", "paypal"},
		{"PayPal", "paypal.github.io", "paypal"},
		{"Microsoft", "nhk.lol", "microsoft"},
		{"Microsoft", "nhk.info", "microsoft"},
		{"Amazon", "amazon.jobs", ""},
		{"マネックス証券", "monex.test", "マネックス証券"},
		{"ＳＭＢＣ日興証券", "mail.smbcnikko.co.jp", ""},
		// Names of people.
		{"Fiona Apple", "x.test", ""},
		{"Wells and Fargo", "x.test", ""},
		{"Dhlamini", "x.test", ""},
		{"", "x.test", ""},
	} {
		if got := Default().Claimed(c.name, c.domain); got != c.want {
			t.Errorf("%s at %s: %q, want %q", c.name, c.domain, got, c.want)
		}
	}
}

func TestOf(t *testing.T) {
	for host, want := range map[string]Kind{
		"gmail.com": Mailbox, "x7.web.app": Hosting, "web.app": Hosting, "a.b.t.co": Short, "x7.icu": Cheap, "icu": Cheap,
		"notgmail.com": 0, "example.com": 0, "": 0, "192.0.2.1": 0, "icu.example.com": 0,
	} {
		if got := Default().Of(host); got != want {
			t.Errorf("%s: %b, want %b", host, got, want)
		}
	}
}

// Each built-in brand can be found, and none owns a domain at which anybody gets a name.
func TestBuiltIn(t *testing.T) {
	l := Default()
	for _, brands := range l.brands {
		for _, words := range brands {
			if name := strings.Join(words, " "); l.Claimed(name, "x.test") == "" {
				t.Errorf("%q is never found", name)
			}
		}
	}
	for domain := range l.owners {
		if l.kinds[domain] != 0 {
			t.Errorf("anybody can have an address at %s", domain)
		}
	}
}

func TestAdd(t *testing.T) {
	b := NewBuilder()
	for entry, want := range map[string]error{
		"brand Example Bank = examplebank.test examplebank": nil,
		"hosting pages.example.test other.test":             nil,
		"cheap example":                                     nil,
		"":                                                  ErrEntry, "brand": ErrEntry, "brand x": ErrEntry, "brand x =": ErrEntry, "bank x = y": ErrEntry, "short": ErrEntry,
		"brand ! = x.test": ErrBrand, "brand x = http://x.test/": ErrDomain, "hosting com": ErrDomain, "short x..test": ErrDomain,
		"cheap .example": ErrEnding, "cheap x.test": ErrEnding,
	} {
		if err := b.Add(entry); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", entry, err, want)
		}
	}
	l := b.List()
	if l.Claimed("Your example bank", "x.test") == "" || l.Claimed("Example Bank", "mail.examplebank.com") != "" || l.Of("a.pages.example.test") != Hosting {
		t.Error("entries have no effect")
	}
	if Default().Claimed("Example Bank", "x.test") != "" || Default().Of("other.test") != 0 {
		t.Error("what is built in has changed")
	}
}

func TestRead(t *testing.T) {
	err := policy.ReadEntries(strings.NewReader("# ours\nshort go.example.test\n\nshorts x.test # no such word\n"), NewBuilder().Add)
	if line, ok := errors.AsType[*policy.LineError](err); !ok || line.Line != 4 {
		t.Errorf("%v, want line 4", err)
	}
}

// FuzzAdd checks that every accepted entry can be found.
func FuzzAdd(f *testing.F) {
	for _, entry := range []string{"brand a b = x.test", "hosting x.test", "cheap icu", "brand Ünal = y", "short \x00",
		"brand a\x14b = x.test", "Brand\tSu\u0308d ＝ x.test", "Short @bücher.test;x.test"} {
		f.Add(entry)
	}
	f.Fuzz(func(t *testing.T, entry string) {
		b := NewBuilder()
		if b.Add(entry) != nil {
			return
		}
		l := b.List()
		// An entry means what its author sees, so invisible characters are no part of it.
		word, rest, _ := strings.Cut(strings.ReplaceAll(textfile.Clean(entry), "\t", " "), " ")
		if strings.ToLower(word) == "brand" {
			name, _, ok := strings.Cut(rest, "=")
			if !ok {
				name, _, _ = strings.Cut(rest, "＝")
			}
			name = norm.NFC.String(name)
			if l.Claimed(name, "example.com") == "" && !l.IsBrand("example.com") {
				t.Errorf("%q is never found", name)
			}
			return
		}
		for _, domain := range splitDomains(rest) {
			if l.Of(domain)&kinds[strings.ToLower(word)] == 0 {
				t.Errorf("%q is not of the kind %q", domain, word)
			}
		}
	})
}

func TestTypedBrands(t *testing.T) {
	for _, entry := range []string{
		"brand Bank Südtal = bank.test, bücher.test", "Brand\tBank Su\u0308dtal\t=\tbank.test;xn--bcher-kva.test;",
		"brand\u00a0“Bank Südtal” ＝ www.bank.test，www.bücher.test", `brand Bank Süd` + "\u00ad" + `tal = "@bank.test" *@bücher.test`,
	} {
		b := NewBuilder()
		err := b.Add(entry)
		if l := b.List(); err != nil || l.Claimed("Bank Südtal", "x.test") == "" || l.Claimed("Bank Südtal", "bank.test")+l.Claimed("Bank Südtal", "xn--bcher-kva.test") != "" {
			t.Errorf("%q is misread: %v", entry, err)
		}
	}
}

// Japanese and Chinese have no blanks, so a name may stand inside a longer word.
func TestClaimedWithoutBlanks(t *testing.T) {
	b := NewBuilder()
	if err := b.Add("brand ABC銀行 = abc.test"); err != nil {
		t.Fatal(err)
	}
	list := b.List()
	for _, c := range []struct{ name, domain, want string }{
		{"株式会社ＡＢＣ銀行サポート", "x.test", "abc銀行"},
		{"ABC 銀行", "x.test", "abc銀行"},
		{"ABC銀行", "mail.abc.test", ""},
		{"ABC商事", "x.test", ""},
	} {
		if got := list.Claimed(c.name, c.domain); got != c.want {
			t.Errorf("%s at %s: %q, want %q", c.name, c.domain, got, c.want)
		}
	}
}

func TestSharing(t *testing.T) {
	b := NewBuilder()
	for _, entry := range []string{"groups lists.test", "customers desk.test", "service sign.test, Pay@bank.test"} {
		if err := b.Add(entry); err != nil {
			t.Fatal(entry, err)
		}
	}
	for _, entry := range []string{"groups a@lists.test", "customers test", "service https://sign.test/", "service a@b@c.test", "service"} {
		if b.Add(entry) == nil {
			t.Errorf("%q is accepted", entry)
		}
	}
	l := b.List()
	if !l.IsShared("lists.test") || l.Of("lists.test") != 0 || l.IsShared("desk.test") || Default().IsShared("lists.test") {
		t.Error("groups are not shared, or others are")
	}
	for host, want := range map[string]string{"a.b.desk.test": "b.desk.test", "desk.test": "", "a.mydesk.test": "", "a.myshopify.com": "a.myshopify.com"} {
		if got := l.CustomerOf(host); got != want {
			t.Errorf("the customer of %s is %q, want %q", host, got, want)
		}
	}
	for name, want := range map[string]bool{"eu.sign.test": true, "a@sign.test": false, "pay@bank.test": true, "news@bank.test": false, "bank.test": false} {
		if l.IsService(name) != want {
			t.Errorf("%s is a service: %t", name, !want)
		}
	}
}

func TestCustomersBelowAnyLabel(t *testing.T) {
	for host, want := range map[string]string{"a.firm-test.20280301.gappssmtp.com": "firm-test.20280301.gappssmtp.com", "20280301.gappssmtp.com": ""} {
		if got := Default().CustomerOf(host); got != want {
			t.Errorf("%s: %q, want %q", host, got, want)
		}
	}
}
