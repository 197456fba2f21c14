package lab

import (
	"testing"
	"time"

	"github.com/miekg/dns"
)

func TestMXListsHaveOnlyListedClients(t *testing.T) {
	e := &Env{MX: &MXSite{resolved: map[dns.Question]time.Time{}}}
	if err := e.ServeMXNames(t.Context(), 0, false); err != nil {
		t.Fatal(err)
	}
	cases := map[string]string{
		"1.9.0.240." + ListZone: "127.0.0.2", "1.0.0.243." + ListZone: "127.0.0.2", "2.0.0.127." + ListZone: "127.0.0.2",
		"1.0.0.127." + ListZone: "", "1.9.0.244." + ListZone: "", "1.0.18.198." + ListZone: "", "word." + ListZone: "",
		"1.8.0.240." + zenZone: "127.0.0.4", "1.9.0.240." + zenZone: "127.0.0.11", "2.0.0.127." + zenZone: "127.0.0.2", "1.9.0.244." + zenZone: "",
		"test." + dblZone: "127.0.1.2", "stranger1.test." + dblZone: "", "2.0.0.127." + dnswlZone: "127.0.10.0", "1.9.0.240." + dnswlZone: "",
	}
	for name, want := range cases {
		m, err := dns.Exchange(new(dns.Msg).SetQuestion(name+".", dns.TypeA), e.names)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, rr := range m.Answer {
			got += rr.(*dns.A).A.String()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	if n := e.MX.Questions.Load(); n != int64(len(cases)) {
		t.Errorf("counted %d questions of %d", n, len(cases))
	}
}
