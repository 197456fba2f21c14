package mtasts

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"
)

const enforcing = "version: STSv1\r\nmode: enforce\r\nmx: mx.y.test\r\nmx: *.Hosts.test\r\nmax_age: 86400\r\n"

func TestParse(t *testing.T) {
	changed := strings.NewReplacer
	for text, want := range map[string]string{
		enforcing: "2 24h0m0s",
		changed("\r\n", "\n", ": ", ":").Replace(enforcing):                     "2 24h0m0s",
		"\ufeff" + enforcing + "\r\nmode: none\r\nlater: field":                 "2 24h0m0s",
		changed("enforce", "testing", "86400", "9999999999").Replace(enforcing): "1 8766h0m0s",
		"version: STSv1\nmode: none\nmax_age: 0":                                "0 0s",
		"version: STSv1\nmode: enforce\nmax_age: 1":                             "mode enforce needs an mx",
		changed("STSv1", "STSv2").Replace(enforcing):                            "version is not STSv1",
		changed("enforce", "strict").Replace(enforcing):                         "mode is not enforce, testing or none",
		changed("86400", "-1").Replace(enforcing):                               "max_age is no number of seconds",
		"version: STSv1\nmode: enforce\nmax_age: 1\nmx: .y.test\nmx: *.*.test\nmx: a.test, b.test\nmx: a.test b.test\nmx: *\nmx: m*.test": "mode enforce needs an mx",
		"version: STSv1\nmode: enforce\nmax_age: 1\nmx: .y.test\nmx: *.y-1.test.":                                                         "2 1s",
		"<html>": "version is not STSv1",
	} {
		p, err := parse(text)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(p.Mode, p.maxAge)
		}
		if got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestNames(t *testing.T) {
	p, _ := parse(enforcing)
	for host, want := range map[string]bool{
		"mx.y.test": true, "MX.y.test.": true, "a.hosts.test": true,
		"hosts.test": false, ".hosts.test": false, "a.b.hosts.test": false, "ahosts.test": false, "a.mx.y.test": false, "": false,
	} {
		if p.Names(host) != want {
			t.Errorf("%q: want %v", host, want)
		}
	}
}

func TestAnnounced(t *testing.T) {
	for records, want := range map[string]string{
		"v=STSv1; id=20260101T00;": "20260101T00", "v=spf1 -all|v=STSv1;x=y;id=a": "a",
		"v=STSv1; id=a|v=STSv1; id=b": "", "v=STSv1": "", "id=a; v=STSv1": "", "v=STSv10; id=a": "", "v=STSv1; id=" + strings.Repeat("a", 33): "",
	} {
		if got := announced(strings.Split(records, "|")); got != want {
			t.Errorf("%q: %q, want %q", records, got, want)
		}
	}
}

// Whatever the order of its lines, a policy names exactly its hosts. Its register names no others,
// and all of them unless it says that it is partial.
func TestPolicyProperty(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		hosts, age := 1+random.IntN(60), random.IntN(1e6)
		lines := []string{"version: STSv1", "mode:\tenforce ", fmt.Sprint("max_age: ", age), "other: mx: h99.test"}
		for i := range hosts {
			lines = append(lines, fmt.Sprintf("mx: h%d.test", i))
		}
		random.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
		p, err := parse(strings.Join(lines, []string{"\n", "\r\n"}[random.IntN(2)]))
		if err != nil || p.Mode != Enforce || p.maxAge != time.Duration(age)*time.Second {
			t.Fatalf("%q: %+v, %v", lines, p, err)
		}
		p.id = strings.Repeat("a", 1+random.IntN(maxID))
		shared := checkRegister(t, p)
		for i := range 100 {
			host := fmt.Sprintf("h%d.test", i)
			if p.Names(host) != (i < hosts) || shared.Names(host) && i >= hosts || !shared.partial && shared.Names(host) != (i < hosts) {
				t.Fatalf("%s of %d hosts", host, hosts)
			}
		}
	}
}

func checkRegister(t *testing.T, p *Policy) *Policy {
	p.fetched = time.UnixMilli(1e12)
	value := p.encode()
	got := decode(value)
	if len(value) > registerOctets || got == nil || got.partial != (len(got.patterns) < len(p.patterns)) || !got.partial && !reflect.DeepEqual(got, p) {
		t.Fatalf("%+v became %+v in %d octets", p, got, len(value))
	}
	return got
}

func FuzzPolicy(f *testing.F) {
	f.Add(enforcing)
	f.Add("v=STSv1; id=1")
	f.Fuzz(func(t *testing.T, text string) {
		decode([]byte(text))
		if p, err := parse(text); err == nil {
			p.id = announced([]string{text})
			checkRegister(t, p)
		}
	})
}
