package console

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"sluice/console/backend"
)

// A question is a request by a program, made once about the school and once about the clinic.
type question struct {
	method, path string // as in endpoints
	own, foreign string // what stands for {…}, and the JSON behind a blank
	may          [4]int // the codes for a user, the helpdesk, an admin and an operator, about the school
}

const (
	annsMail  = "4F4HGT0NQ0Y68.1"
	clinicsID = "4F4HGT0NQ0Y7A.1"
)

func questions(w *world) []question {
	w.rejectWrongly()
	anns, theirs := w.heldID("spring", "ann@school.test"), w.heldID("results", "dr@clinic.test")
	all := [4]int{200, 200, 200, 200}
	return []question{
		{"GET", "/mail", "?rcpt=ann@school.test", "", all},
		{"POST", "/mail", ` {"rcpt":"ann@school.test"}`, "", all},
		{"GET", "/mail/{id}", annsMail, clinicsID, all},
		{"POST", "/mail/{id}/report", annsMail + `/report {"as":"ham","mailbox":"ann@school.test"}`, clinicsID + `/report {"as":"ham"}`, [4]int{200, 403, 403, 200}},
		{"POST", "/mail/{id}/appeal", wronglyRejected + "/appeal", clinicsID + "/appeal", [4]int{404, 200, 200, 200}},
		{"POST", "/mail/review", ` {"do":"allow","ids":["` + annsMail + `","` + clinicsID + `"]}`, "", all},
		{"POST", "/quarantine", ` {"do":"release","messages":[{"id":"` + anns + `","rcpt":"ann@school.test"}]}`, "", all},
		{"GET", "/quarantine", "?rcpt=ann@school.test", "", all},
		{"GET", "/quarantine/{id}", anns + "?rcpt=ann@school.test", theirs + "?rcpt=dr@clinic.test", all},
		{"POST", "/quarantine/{id}/{act}", anns + `/release {"rcpt":"ann@school.test"}`, theirs + `/release {"rcpt":"dr@clinic.test"}`, all},
		{"POST", "/quarantine/{id}/{act}", anns + `/ask {"rcpt":"ann@school.test"}`, theirs + `/ask {"rcpt":"dr@clinic.test"}`, all},
		{"POST", "/quarantine/{id}/{act}", anns + `/delete {"rcpt":"ann@school.test"}`, theirs + `/delete {"rcpt":"dr@clinic.test"}`, [4]int{200, 403, 200, 200}},
		{"GET", "/lists/{owner}", "ann@school.test", "dr@clinic.test", all},
		{"GET", "/lists/{owner}", "school.test", "clinic.test", [4]int{404, 200, 200, 200}},
		{"GET", "/lists/{owner}", "tenant:school", "tenant:clinic", [4]int{404, 200, 200, 200}},
		{"GET", "/lists/{owner}", "tenant:", "", [4]int{404, 404, 404, 200}},
		{"POST", "/lists/{owner}", `ann@school.test {"add":{"allow":["a.test"]}}`, `dr@clinic.test {"add":{"allow":["a.test"]}}`, all},
		{"POST", "/lists/{owner}", `school.test {"add":{"allow":["a.test"]}}`, `clinic.test {"add":{"allow":["a.test"]}}`, [4]int{404, 403, 200, 200}},
		{"POST", "/lists/{owner}", `tenant: {"add":{"allow":["a.test"]}}`, "", [4]int{404, 404, 404, 200}},
		{"GET", "/settings/{owner}", "ann@school.test", "dr@clinic.test", all},
		{"GET", "/settings/{owner}", "tenant:school", "tenant:clinic", [4]int{404, 200, 200, 200}},
		{"PATCH", "/settings/{owner}", `ann@school.test {"sensitivity":"strict"}`, `dr@clinic.test {"sensitivity":"strict"}`, [4]int{200, 403, 200, 200}},
		{"PATCH", "/settings/{owner}", `ann@school.test {"thresholds":{"reject":99}}`, `dr@clinic.test {"thresholds":{"reject":99}}`, [4]int{403, 403, 200, 200}},
		{"PATCH", "/settings/{owner}", `tenant:school {"admins":["ann@school.test"]}`, `tenant:clinic {"admins":["ann@school.test"]}`, [4]int{404, 403, 200, 200}},
		{"POST", "/settings/{owner}/aliases", "school.test/aliases lee: ann", "clinic.test/aliases lee: dr", [4]int{404, 404, 200, 200}},
		{"POST", "/what-if", ` {"owner":"tenant:school","thresholds":{"quarantine":8}}`, ` {"owner":"tenant:clinic","thresholds":{"quarantine":8}}`, [4]int{404, 403, 200, 200}},
		{"GET", "/reports", "", "", all},
		{"GET", "/reports/{id}", "anns", "theirs", all},
		{"DELETE", "/reports/{id}", "anns", "theirs", all},
		{"POST", "/reports/{id}/reject", "anns/reject", "theirs/reject", [4]int{404, 404, 404, 200}},
		{"POST", "/reports", ` {"as":"spam","message":"VG86IHgKCng=","mailbox":"ann@school.test"}`, ` {"as":"spam","message":"VG86IHgKCng=","mailbox":"dr@clinic.test"}`, [4]int{200, 403, 403, 200}},
		{"POST", "/learning", "?tenant=school " + anMbox, "?tenant=clinic " + anMbox, [4]int{404, 404, 200, 200}},
		{"GET", "/overview", "?tenant=school", "?tenant=clinic", [4]int{404, 404, 200, 200}},
		{"GET", "/usage", "?tenant=school", "?tenant=clinic", [4]int{404, 404, 200, 200}},
		{"GET", "/mailboxes/{owner}", "tenant:school", "tenant:clinic", [4]int{404, 200, 200, 200}},
		{"POST", "/mailboxes/{owner}", `tenant:school {"add":["ann@school.test"]}`, `tenant:clinic {"add":["dr@clinic.test"]}`, [4]int{404, 403, 200, 200}},
		{"PUT", "/mailboxes/{owner}", `tenant:school {"mailboxes":[]}`, `tenant:clinic {"mailboxes":[]}`, [4]int{404, 403, 200, 200}},
		{"GET", "/mailboxes/{owner}/questions", "tenant:school/questions", "tenant:clinic/questions", [4]int{404, 200, 200, 200}},
		{"POST", "/mailboxes/{owner}/questions", `tenant:school/questions {"answer":"same","until":"2026-01-01T00:00:00Z"}`, `tenant:clinic/questions {"answer":"same","ids":["1"]}`, [4]int{404, 403, 200, 200}},
		{"POST", "/mailboxes/{owner}/sync", "tenant:school/sync", "tenant:clinic/sync", [4]int{404, 403, 200, 200}},
		{"GET", "/changes", "", "", all},
		{"GET", "/suspensions", "", "", [4]int{404, 404, 200, 200}},
		{"DELETE", "/suspensions/{address}", "ann@school.test", "dr@clinic.test", [4]int{404, 404, 200, 200}},
		{"POST", "/sign-in-links", ` {"for":"ann@school.test"}`, ` {"for":"dr@clinic.test"}`, [4]int{404, 404, 404, 200}},
		{"POST", "/sign-outs", ` {"for":"tom@school.test"}`, ` {"for":"dr@clinic.test"}`, [4]int{404, 403, 200, 200}},
		{"GET", "/problems", "", "", [4]int{404, 200, 200, 200}},
		{"GET", "/status", "", "", [4]int{404, 404, 404, 200}},
		{"GET", "/checklist", "", "", [4]int{404, 404, 404, 200}},
		{"POST", "/checklist", ` {"do":"backup"}`, "", [4]int{404, 404, 404, 200}},
		{"POST", "/protection", ` {"on":true}`, "", [4]int{404, 404, 404, 200}},
		{"POST", "/summary/{owner}", `tenant:school {"on":true}`, `tenant:firm {"on":true}`, [4]int{404, 404, 200, 200}},
		{"POST", "/forwarding", ` {"on":true}`, "", [4]int{404, 404, 404, 200}},
		{"GET", "/openapi.json", "", "", all},
	}
}

// fill puts a question's data into its path.
func (q *question) fill(data string) (path, body string) {
	data, body, _ = strings.Cut(data, " ")
	if open := strings.IndexByte(q.path, '{'); open >= 0 {
		return q.path[:open] + data, body
	}
	return q.path + data, body
}

func TestEveryRoleAndRoute(t *testing.T) {
	w := newWorld(t)
	w.fill()
	people := []*visitor{w.as("user", "ann@school.test"), w.as("user", "help@school.test"), w.as("user", "it@school.test"), w.as("user", "ops@school.test")}
	program := w.stranger()
	program.token = "t0ken"
	names := []string{"user", "helpdesk", "admin", "operator"}
	asked := map[string]bool{}
	for _, q := range questions(w) {
		asked[q.method+" "+q.path] = true
		ask := func(who string, v *visitor, data string, want int) string {
			t.Helper()
			w.reset()
			path, body := q.fill(data)
			r := v.send(q.method, path, body)
			answer := text(r)
			if r.Code != want {
				t.Errorf("%s: %s %s %s: %d, want %d: %s", who, q.method, path, body, r.Code, want, answer)
			}
			return answer
		}
		for i, v := range people {
			if answer := ask(names[i], v, q.own, q.may[i]); i < 3 && strings.Contains(answer, "clinic") {
				t.Errorf("%s: %s %s tells of the clinic: %s", names[i], q.method, q.path, answer)
			}
			if q.foreign != "" && i < 3 {
				ask(names[i], v, q.foreign, http.StatusNotFound)
			}
		}
		ask("a program of the helpdesk", program, q.own, q.may[1])
		if q.foreign != "" {
			ask("a program of the helpdesk", program, q.foreign, http.StatusNotFound)
		}
		if q.path != "/openapi.json" {
			ask("a stranger", w.stranger(), q.own, http.StatusUnauthorized)
		}
	}
	for _, q := range slices.Concat(vaultQuestions, tenantQuestions, []question{factorQuestion}) {
		asked[q.method+" "+q.path] = true
	}
	for _, e := range endpoints {
		if e.API && !asked[e.Method+" "+e.Path] {
			t.Errorf("nobody has asked %s %s", e.Method, e.Path)
		}
	}
}

// Pages use the code of the API, so only those without a counterpart there are tested here.
func TestPagesOfOthers(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.reset()
	theirs := w.heldID("results", "dr@clinic.test")
	for _, name := range []string{"ann@school.test", "help@school.test", "it@school.test"} {
		v := w.as("user", name)
		before := len(w.book.all())
		for _, r := range []struct {
			path   string
			fields []string // nil: it is only looked at
		}{
			{"/mail/" + clinicsID, nil}, {"/lists/clinic.test", nil}, {"/settings/tenant:clinic", nil}, {"/lists?owner=clinic.test", nil},
			{"/settings?owner=dr@clinic.test", nil}, {"/status", nil}, {"/quarantine/" + theirs + "?rcpt=dr@clinic.test", nil},
			{"/mail/" + clinicsID, []string{"owner", "dr@clinic.test"}},
			{"/settings/tenant:clinic?section=spam", []string{"was.reject", "15", "reject", "99"}},
			{"/quarantine/" + theirs + "/release", []string{"rcpt", "dr@clinic.test"}},
		} {
			answer := func() int {
				if r.fields == nil {
					return v.get(r.path).Code
				}
				return v.press(r.path, r.fields...).Code
			}()
			if answer != http.StatusNotFound {
				t.Errorf("%s: %s %v: %d", name, r.path, r.fields, answer)
			}
		}
		if r := text(v.press("/quarantine", "id", theirs+" dr@clinic.test", "do", "release")); !strings.Contains(r, "did not work") {
			t.Errorf("%s could release the clinic's mail", name)
		}
		if len(w.book.all()) != before {
			t.Errorf("%s has changed something: %v", name, w.book.all())
		}
	}
}

// Rights are looked up at each request, so a session does not preserve them.
func TestRightsEndAtOnce(t *testing.T) {
	w := newWorld(t)
	w.fill()
	it := w.as("user", "it@school.test")
	if r := it.send("GET", "/lists/school.test", ""); r.Code != http.StatusOK {
		t.Fatalf("an admin: %d", r.Code)
	}
	i := slices.IndexFunc(w.site.tenants, func(t backend.Tenant) bool { return t.Name == "school" })
	w.site.tenants[i].Admins = nil
	if r := it.send("GET", "/lists/school.test", ""); r.Code != http.StatusNotFound {
		t.Errorf("no admin any more: %d", r.Code)
	}
}

func TestSettingsThatNobodyMayChange(t *testing.T) {
	w := newWorld(t)
	for i := range w.site.tenants {
		w.site.tenants[i].May = backend.May{}
	}
	for _, r := range []struct{ who, path, body string }{
		{"ann@school.test", "/lists/ann@school.test", `{"add":{"allow":["a.test"]}}`},
		{"it@school.test", "/lists/school.test", `{"add":{"allow":["a.test"]}}`},
	} {
		if got := w.as("user", r.who).send("POST", r.path, r.body); got.Code != http.StatusForbidden {
			t.Errorf("%s: POST %s: %d", r.who, r.path, got.Code)
		}
	}
	if got := w.as("operator", "").send("POST", "/lists/school.test", `{"add":{"allow":["a.test"]}}`); got.Code != http.StatusOK {
		t.Errorf("an operator: %d: %s", got.Code, fmt.Sprint(text(got)))
	}
}

// Staff have a mailbox of their own, with all rights of a user.
func TestStaffHaveAMailboxToo(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.ring.Add(hold(outcome(0, "4F4HGT0NQ0Y8A.1", "held", "win@prize-centre.test", "help@school.test"), "Prize Centre", "Yet another prize", "learned.score", 12))
	help := w.as("user", "help@school.test")
	if r := help.send("PATCH", "/settings/help@school.test", `{"digest":{"at":[]},"sensitivity":"strict"}`); r.Code != http.StatusOK {
		t.Errorf("his settings: %d %s", r.Code, r.Body)
	}
	if r := help.send("POST", "/quarantine/"+w.heldID("another", "help@school.test")+"/delete", `{}`); r.Code != http.StatusOK {
		t.Errorf("his held mail: %d %s", r.Code, r.Body)
	}
}
