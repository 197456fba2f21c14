package dns

import (
	"testing"
	"time"

	"github.com/miekg/dns"
)

// Any response of a server is read without a panic, and gives only records of the requested type.
func FuzzAnswer(f *testing.F) {
	for _, records := range [][]string{
		{"x.test. 60 IN TXT hello"}, {"x.test. 60 IN CNAME y.test.", "y.test. 60 IN TXT hello"}, {"x.test. 60 IN CNAME x.test."}, nil,
	} {
		m := new(dns.Msg).SetQuestion("x.test.", dns.TypeTXT)
		for _, text := range records {
			rr, err := dns.NewRR(text)
			if err != nil {
				f.Fatal(err)
			}
			m.Answer = append(m.Answer, rr)
		}
		octets, err := m.Pack()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(octets)
	}
	r := New(Settings{})
	f.Cleanup(r.Close)
	f.Fuzz(func(t *testing.T, octets []byte) {
		m := new(dns.Msg)
		if m.Unpack(octets) != nil {
			return
		}
		for _, kind := range []uint16{dns.TypeA, dns.TypeAAAA, dns.TypeMX, dns.TypeTXT, dns.TypePTR, dns.TypeTLSA} {
			q, hops := question{name: "x.test.", kind: kind}, maxAliases
			a := &answer{life: longestLife}
			alias := a.read(m, q, &hops)
			if a.life < 0 || a.life > longestLife || alias != "" && len(a.records) > 0 {
				t.Errorf("%q for %v: %+v", alias, q, a)
			}
			a.expires = time.Now().Add(time.Hour)
			r.cache.put(q, a)
		}
		_, _ = r.LookupTXT(t.Context(), "x.test")
		_, _ = r.LookupMX(t.Context(), "x.test")
		_, _ = r.LookupIPAddr(t.Context(), "x.test")
	})
}

// Every accepted name can be queried, and all spellings of a name give the same question.
func FuzzName(f *testing.F) {
	for _, name := range []string{"x.test", "X.Test.", "bücher.test", `a\.b.test`, "a..b", ".", "..", "0..", "_25._tcp.x.test", "*.x.test", `a"'(;)@.test`} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		q, ok := newQuestion(name, dns.TypeA)
		if !ok {
			return
		}
		octets, err := new(dns.Msg).SetQuestion(q.name, q.kind).Pack()
		if err != nil {
			t.Fatalf("%q as %q: %v", name, q.name, err)
		}
		m := new(dns.Msg)
		if err := m.Unpack(octets); err != nil {
			t.Fatal(err)
		}
		if m.Question[0].Name != q.name {
			t.Errorf("%q is asked as %q, but answered as %q", name, q.name, m.Question[0].Name)
		}
		if again, ok := newQuestion(m.Question[0].Name, dns.TypeA); isName(m.Question[0].Name) && (!ok || again != q) {
			t.Errorf("%q became %q, and that %q", name, q.name, again.name)
		}
	})
}
