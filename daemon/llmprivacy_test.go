package daemon

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/test/llmtest"
)

// isRead sends a message with a word of its own in place of WORD, and reports whether that has reached the model.
// rest has further fields, the empty line and the text.
func (s *modelSite) isRead(from, to, rest string) bool {
	s.t.Helper()
	return s.isReadFrom(farServer, from, to, rest)
}

func (s *modelSite) isReadFrom(client, from, to, rest string) bool {
	s.t.Helper()
	s.sent++
	word := fmt.Sprintf("zq%c%cz", 'a'+s.sent/26, 'a'+s.sent%26)
	message := fmt.Sprintf("From: %s\nTo: %s\nDate: %s\nSubject: WORD\nMessage-ID: <WORD@far.test>\n%s\n", from, to, consultDate, rest)
	if reply := s.sendFrom(client, "in", from, to, strings.NewReplacer("WORD", word, "\n", "\r\n").Replace(message)); reply[0] != '2' {
		s.t.Fatalf("from %s to %s: %s", from, to, reply)
	}
	return strings.Contains(strings.Join(s.model.Excerpts(), ""), word)
}

func TestAnExemptClientsMailNeverReachesTheModel(t *testing.T) {
	t.Parallel()
	s := startModelSite(t, "")
	for client, want := range map[string]bool{"127.0.2.9": false, farServer: true} {
		if got := s.isReadFrom(client, "scanner@unproven.test", bobAtSchool, "\nWORD"); got != want {
			t.Errorf("from %s: read is %t", client, got)
		}
	}
}

// Whatever happens to the site, and in whatever order, no word of protected mail reaches the server.
func TestProtectedMailNeverReachesTheModel(t *testing.T) {
	const off = "rules: {llm.spam: {off: true}, llm.fraud: {off: true}}"
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			r, s := rand.New(rand.NewPCG(seed, 8)), startModelSite(t, "learned: {known_after: 0s, online: false}")
			s.model.Follow(llmtest.Say("good"))
			s.file = strings.NewReplacer("[school.test", "[clinic.test, school.test", "model: tiny", "model: tiny, read: regulars",
				"listeners: [", `listeners: [{name: out, address: "127.0.0.2:0", relay: true}, `).Replace(s.file) + fmt.Sprintf(
				"relay: {clients: [{name: office, tenant: school, networks: [127.0.2.9]}], routes: [{domains: ['*'], servers: [{address: %q}], tls: none}]}\n", s.remote.Addr())
			s.edit("aliases: {", "domain_settings: {clinic.test: {"+off+"}}, mailboxes: {doc@school.test: {"+off+"}}, "+
				"groups: [{name: care, members: [nurse@school.test], "+off+"}], aliases: {tom@clinic.test: bob@school.test, ")

			type letter struct{ from, to, rest string }
			var protected []letter
			protect := func(addresses ...string) {
				for _, to := range addresses {
					protected = append(protected, letter{"a@unproven.test", to, "\nWORD"})
				}
			}
			protect("tom@clinic.test", "Doc+x@school.test", "nurse@school.test")
			mailboxes := []string{`{"address": "it@school.test"}`}
			list := func(entry string) {
				mailboxes = append(mailboxes, entry)
				s.operator().want(200, `PUT /mailboxes/tenant:school {"mailboxes": [`+strings.Join(mailboxes, ",")+`]}`)
			}
			rename := func(name string) {
				list(fmt.Sprintf(`{"address": "new.%s@school.test", "addresses": ["%[1]s@school.test"]}`, name))
			}
			write := func(partner string) {
				id := "<to." + partner + ">"
				message := fmt.Sprintf("From: %s\r\nTo: %s\r\nDate: %s\r\nSubject: Question\r\nMessage-ID: %s\r\n\r\nWell?\r\n", annAtSchool, partner, consultDate, id)
				if reply := s.sendFrom("127.0.2.9", "out", annAtSchool, partner, message); reply[0] != '2' {
					t.Fatal(reply)
				}
				protected = append(protected, letter{partner, "head@school.test", "\nWORD"}, letter{"deputy@unproven.test", bobAtSchool, "References: " + id + "\n\nWORD"})
			}
			steps := []func(){
				func() {
					s.edit("aliases: {", "aliases: {desk@school.test: tom@clinic.test, ")
					protect("desk@school.test", "desk+x@school.test")
				},
				func() { rename("doc"); protect("new.doc@school.test") },
				func() { rename("nurse"); protect("new.nurse@school.test") },
				func() { rename("ann") },
				func() { list(`{"address": "aide@school.test", "group": "care"}`); protect("aide@school.test") },
				func() { s.operator().want(200, `PATCH /settings/tenant:firm {"llm": "off"}`); protect(evaAtFirm) },
				func() { write("pat@far.test") },
				func() { write("pat@plain.test") },
				func() { s.move(s.want("", farNews, bobAtSchool, seed), "spam", bobAtSchool) },
				func() { s.dns.Set(t, ". SERVFAIL") },
			}
			order := r.Perm(len(steps))
			for n, step := range order {
				steps[step]()
				for i, l := range protected {
					if (n == len(order)-1 || i == len(protected)-1 || r.IntN(4) == 0) && s.isRead(l.from, l.to, l.rest) {
						t.Errorf("after the steps %v the model has read %q", order[:n+1], l)
					}
				}
				if !s.isRead("a@unproven.test", bobAtSchool, "\nWORD") {
					t.Fatalf("after the steps %v the model reads no stranger's mail", order[:n+1])
				}
			}
		})
	}
}

func TestWhoIsWorthAskingAbout(t *testing.T) {
	s := startModelSite(t, "learned: {known_after: 0s, online: false}")
	s.model.Follow(llmtest.Say("good"))
	want := func(read bool, what, to, fields string) {
		t.Helper()
		before := len(s.model.Excerpts())
		s.sent++
		if s.want("", farNews, to, s.sent, fields); len(s.model.Excerpts()) > before != read {
			t.Errorf("%s: read is %t", what, !read)
		}
	}
	want(true, "a stranger", evaAtFirm, "")
	want(true, "known to another tenant", annAtSchool, "")
	want(false, "known here", annAtSchool, "")
	want(true, "a customer", annAtSchool, "Reply-To: a@choir.test\r\n")
	want(false, "that customer again", annAtSchool, "Reply-To: a@choir.test\r\n")
	want(true, "another customer", annAtSchool, "Reply-To: a@lure.test\r\n")
	s.edit("model: tiny", "model: tiny, read: regulars")
	s.admin().see("GET /settings/tenant:school", "and regular senders")
	want(true, "known by time, with the key", annAtSchool, "")
	s.move(sentMail{delivered: string(s.last())}, "ham", annAtSchool)
	want(false, "known by a colleague's word", bobAtSchool, "")
}

func TestNotSpamEndsTheModelsTagForHer(t *testing.T) {
	s := startModelSite(t, "learned: {online: false}")
	s.operator().see("GET /status", "The stores were empty")
	s.move(s.want("llm.spam", "news@club.test", annAtSchool, 1), "ham", annAtSchool)
	s.want("", "news@club.test", "head@school.test", 2)
	s.want("llm.spam", "news@club.test", bobAtSchool, 1)
	other := s.want("llm.spam", "news@choir.test", annAtSchool, 3)
	signIn(t, s.Proxy, "user", annAtSchool).want(200, "POST /mail/"+other.id+`/report {"as": "ham"}`)
	s.want("", "news@choir.test", annAtSchool, 3)

	s.move(s.want("llm.spam", farNews, annAtSchool, 4), "ham", annAtSchool)
	s.dns.Set(t, `far.test. IN TXT "v=spf1 ?all"`)
	s.stop()
	if err := os.WriteFile(filepath.Join(s.disk, "mark.restored"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.restart()
	s.want("", "a@unproven.test", annAtSchool, 5) // the backup may lack an off switch
	if err := s.stores.marks.ConfirmStores(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.want("llm.spam", farNews, annAtSchool, 4) // her word was about the proven sender
}
