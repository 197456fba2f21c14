package indicator

import (
	"encoding/hex"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	sum := strings.Repeat("ab", 32)
	for text, want := range map[string]string{
		"Evil.test.":                     "evil.test plain",
		"pages.dev":                      "pages.dev plain",
		"hxxps://evil[.]test/x":          "evil.test",
		"evil(.)test":                    "evil.test",
		"evil[dot]test":                  "evil.test",
		"evil [DOT] test":                "evil.test",
		"URL: <http://192.0.2[.]1:81/a>": "192.0.2.1",
		"https://bank.test@bücher.test/?e=ann@school.test":                                       "xn--bcher-kva.test",
		"https://eur01.safelinks.protection.outlook.com/?url=https%3A%2F%2Fevil.test%2Fa&data=1": "evil.test",
		"SHA256: " + strings.ToUpper(sum):                                                        sum,
		"SHA-256 hash=" + sum:                                                                    sum,
		"a[.]test,\r\nMD5:" + sum[:32]:                                                           "a.test " + sum[:32],
		// Other words are left out.
		sum + "  order.dat":                                             sum,
		"SHA256 (order.dat) = " + sum:                                   sum,
		"URLs:hxxps://evil[.]test/a":                                    "evil.test",
		"evil[.]test\tDomain\tPhishing page":                            "evil.test",
		"evil[.]test,Domain,2027-01-02":                                 "evil.test",
		`{"url":"https://evil.test/a","sha":"` + sum + `"}`:             "evil.test " + sum,
		"Do not open [this](https://evil.test/a) from ann@school.test!": "evil.test",
		strings.Repeat("Beware. ", 2*Most) + "evil.test/a":              "evil.test",
		// These are other searches.
		"ann@evil[.]test": "", "from: evil.test": "", "- evil.test yesterday": "",
		"": "", "link": "", "invoice.pdf": "", "ann@school.test": "", "evil.test yesterday": "", "4F4HGT0NQ0Y68.1": "", sum[:62]: "",
		strings.Repeat("a.test ", Most+1): "",
	} {
		l, ok := Read(text)
		got := l.Hosts
		for _, hash := range l.Hashes {
			got = append(got, hex.EncodeToString(hash))
		}
		if l.IsPlain {
			got = append(got, "plain")
		}
		if strings.Join(got, " ") != want || ok != (want != "") {
			t.Errorf("%q: got %q, %v, want %q", text, got, ok, want)
		}
	}
}
