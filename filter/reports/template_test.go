package reports

import (
	"strings"
	"testing"

	"sluice/cluster"
	"sluice/filter"
	"sluice/fingerprint"
)

// TestScamThroughService: however a scam is reported, no pod holds it against the service's other requests.
func TestScamThroughService(t *testing.T) {
	request := func(name string, n int) string {
		return name + " has sent you a document https://sign.test/open " + textOf(n) + textOf(1)
	}
	for _, c := range []struct{ way, want string }{
		{"id", "campaign"}, {"file", "campaign"}, {"file after a restart", "campaign"}, {"receipt", "similar"}, {"trap", "similar"},
	} {
		t.Run(c.way, func(t *testing.T) {
			memory := cluster.New(cluster.Config{})
			s, fresh := site{newDesk(t, memory, noon()), t}, site{newDesk(t, memory, noon()), t}
			for n := range 5 {
				s.send("sign.test", request("Ann", 2+n))
			}
			scam := request("Billing", 10)
			sent := pass(t, s.Desk, []string{"trap@y.test"}, passage{
				client: "192.0.2.1", from: "a@sign.test", author: "a@sign.test", to: []string{strings.Fields(c.way)[0] + "@y.test"}, text: scam,
				identities: witness{{Method: "dkim", Domain: "sign.test", Result: "pass", Authenticates: true}}, outcome: filter.Outcome{Verdict: "delivered"},
			})
			field := strings.Join(strings.Fields(sent.fields[0]), " ")
			file := "From: a@sign.test\r\n\r\n" + scam
			switch c.way {
			case "id":
				var r Report
				if err := s.Recall(t.Context(), &r, "abc.1"); err != nil {
					t.Fatal(err)
				}
				s.take(r)
			case "file":
				s.report([]byte(file), "")
			case "file after a restart":
				fresh.report([]byte("X-Sluice-Id: abc.1\r\n"+field+"\r\n"+file), "")
			case "receipt":
				r, err := fresh.receipts.open("abc.1", strings.TrimPrefix(field, ReceiptField+":"))
				if err != nil {
					t.Fatal(err)
				}
				sketch, err := fingerprint.ParseSketch(r.Sketch)
				if err != nil {
					t.Fatal(err)
				}
				fresh.take(Report{Sketch: sketch, User: "a@y.test", Tenant: "y.test", Domain: r.Domain})
			}
			for i, pod := range []site{s, fresh} {
				pod.Renew()
				for n, from := range []string{"sign.test", "other.test"} {
					if got, _ := pod.send(from, request("Bob", 11+n)); got != "" {
						t.Errorf("pod %d, another request from %s: %q", i, from, got)
					}
					want := c.want
					if want == "similar" && from == "sign.test" {
						want = "" // it may as well be an issue of a newsletter, which colleagues want
					}
					if got, _ := pod.send(from, request("Accounts", 10)); got != want {
						t.Errorf("pod %d, a copy from %s: %q, want %q", i, from, got, want)
					}
				}
			}
		})
	}
}
