package audit

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/mail/wire"
)

func privacyAt(level string) Privacy {
	return Privacy{Level: level, ClientIP: "net", AppendAddress: func(b []byte, p wire.Path) []byte { return fmt.Append(b, "#", len(p.Local())) }}
}

func newTrail(format string) (*Trail, *strings.Builder, *time.Time) {
	out, now := &strings.Builder{}, time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	return New(Config{Out: out, Format: format, Program: "sluice", Now: func() time.Time { return now }, Privacy: func() Privacy { return privacyAt("pseudonym") }}), out, &now
}

func TestFormats(t *testing.T) {
	const fields = `who=#3 tenant=school owner=#3 kind=subject_mark name="" before="" after="a\\nb" ok=true peer=192.0.2.0/24 pod=\S+\n$`
	for format, want := range map[string]string{
		"json":    `^{"time":"2026-03-04T05:06:07Z","level":"INFO","msg":"change","who":"#3",.*"after":"a\\nb","ok":true,"peer":"192.0.2.0/24","pod":"\S+"}\n$`,
		"logfmt":  `^time=2026-03-04T05:06:07.000Z level=INFO msg=change ` + fields,
		"postfix": `^Mar  4 05:06:07 \S+ sluice/console\[\d+\]: msg=change ` + fields,
	} {
		trail, out, _ := newTrail(format)
		trail.Changed(Actor{Who: "ann@school.test", Peer: "192.0.2.7:4711"}, Change{Tenant: "school", Owner: "ann@school.test", Kind: "subject_mark", After: "a\nb"})
		if !regexp.MustCompile(want).MatchString(out.String()) {
			t.Errorf("%s: %s", format, out)
		}
	}
}

func TestAddressesFollowPrivacy(t *testing.T) {
	for text, want := range map[string]string{
		"school.test":                          "school.test",
		"o'brien@school.test":                  "#7",
		`"ann smith"@school.test`:              "#9",
		"ann@school.test 192.0.2.0/24":         "#3 192.0.2.0/24",
		`{"to":"ann\u0040school.test"}`:        `{"to":"#3"}`,
		`["a@x.test","bb@x.test"]`:             `["#1","#2"]`,
		`[{"when":"from == 'ann@x.test'"}]`:    `[{"when":"from == '#3'"}]`,
		`[{"when":"matches '^ann@x\\.test'"}]`: `[{"when":"matches '[address]'"}]`,
		"ann@":                                 "[address]",
	} {
		if got := privacyAt("pseudonym").clean(text); got != want {
			t.Errorf("%s is %s, want %s", text, got, want)
		}
		if got := privacyAt("none").clean(text); strings.ContainsAny(got, "#@") || privacyAt("full").clean(text) != text {
			t.Errorf("%s is %s at the level none, or changed at full", text, got)
		}
	}
	if got := privacyAt("full").clean(strings.Repeat("ä", 64<<10)); len(got) > maxText+len("…") {
		t.Errorf("a text has %d bytes", len(got))
	}
}

func checkHidden(t *testing.T, before, after string) {
	text := before + " canary@school.test" + after
	quoted, _ := json.Marshal([]string{text})
	for _, text := range []string{text, string(quoted)} {
		if got := privacyAt("pseudonym").clean(text); strings.Contains(got, "canary@") {
			t.Errorf("%q is %q", text, got)
		}
	}
}

func TestNoTextKeepsAnAddress(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	noise := func() (text string) {
		for range random.IntN(6) {
			text += string(`a@"'\[]{}:, .`[random.IntN(13)])
		}
		return text
	}
	for range 5000 {
		checkHidden(t, noise(), noise())
	}
}

func FuzzHide(f *testing.F) {
	f.Add(`"a`, `"@[`)
	f.Fuzz(checkHidden)
}

func TestRefusalsAreBounded(t *testing.T) {
	trail, out, now := newTrail("logfmt")
	for i := range 100 {
		trail.SignIn(Actor{Who: fmt.Sprint(i), Peer: fmt.Sprintf("192.0.2.%d:%d", i/2, i)}, SignIn{Way: "mail", Claimed: true})
		trail.Refused(Actor{Who: "ann"}, Change{Kind: "admin", Name: fmt.Sprint(i)})
	}
	trail.SignIn(Actor{Who: "ann"}, SignIn{Way: "issuer"})
	trail.SignIn(Actor{Who: "ann"}, SignIn{Way: "mail", OK: true})
	if n := strings.Count(out.String(), "\n"); n != maxRefusals+3 {
		t.Errorf("%d lines:\n%s", n, out)
	}
	*now = now.Add(time.Minute)
	if trail.Refused(Actor{Who: "ann"}, Change{Kind: "admin"}); !strings.Contains(out.String(), "ok=false skipped=99") {
		t.Errorf("the next line does not count the others:\n%s", out)
	}
}
