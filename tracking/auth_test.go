package tracking

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/policy"
)

func TestAuthIsKept(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	for _, hashed := range []bool{false, true} {
		l := one(Config{Hashed: hashed})
		var want []Auth
		for n := range 500 {
			o := ordinary(n, minutesAgo(n))
			o.From, o.Subject = "bill@power.test", pick("", "Hello")
			o.Author = pick("", o.From, "Bo@Power.test", "bo@xn--bcher-kva.test", "bo@bücher.test", strings.Repeat("b", maxText)+"@power.test")
			if n%3 > 0 {
				o.Auth = Auth{pick(authResults[:]...), pick(authResults[:]...), pick(authResults[:]...), pick("", "power.test", "xn--bcher-kva.test")}
			}
			want = append(want, o.Auth)
			l.ring.Add(o)
		}
		found := mustSearch(t, l, Query{Owners: everybody, Limit: maxLimit}).Mail
		for n := range want {
			if o := found[n]; o.Auth != want[n] || len(o.Findings) != 3 {
				t.Fatalf("hashed %t: got %+v, want %+v", hashed, o, want[n])
			}
		}
	}
}

func TestAuthIsStoredWithTheAuthor(t *testing.T) {
	o, earlier := byService("bill@power.test", policy.Proven), byService("", policy.Unproven)
	o.Auth = Auth{"softfail", "pass", "none", "power.test"}
	earlier.Findings = append(earlier.Findings, Finding{Module: "author.1", Rule: "author.proven", Detail: o.Author, File: "1421="})
	if !bytes.Equal(segmentOf(o).octets[headerSize:], segmentOf(earlier).octets[headerSize:]) {
		t.Error("it is stored in another way")
	}
	for text, want := range map[string]Auth{"2421=": {}, "14": {}, "1z2\x00": {DKIM: "pass"}} {
		if got := readAuth(text, o.Author); got != want {
			t.Errorf("%q: %+v", text, got)
		}
	}
}

func TestAuthIsHiddenFromAnotherTenant(t *testing.T) {
	o := ordinary(1, noon)
	o.Auth, o.To = Auth{DKIM: "pass", DKIMDomain: "power.test"}, append(o.To, Recipient{Address: "bo@firm.test", Tenant: "firm", Code: 452})
	if got, _ := one(Config{}, o).Get(t.Context(), o.ID, "tenant:firm"); got.Auth != (Auth{}) {
		t.Errorf("%+v", got.Auth)
	}
}
