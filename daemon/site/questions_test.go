package site

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/mailboxes"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
)

const annAt, beaAt = "ann@a.test", "bea@a.test"

// wantOpen returns the only open question, which must be this one; "" means none.
func (l *life) wantOpen(want string) (q tenure.Question) {
	l.t.Helper()
	var got []string
	for _, q = range l.anyPod().ListQuestions(false) {
		got = append(got, q.Earlier+" "+q.Mailbox)
	}
	if strings.Join(got, ", ") != want {
		l.t.Fatalf("open: %q, want %q", got, want)
	}
	return q
}

func (l *life) wantFactor(mailbox, want string) {
	l.t.Helper()
	got := ""
	if a, _ := l.anyPod().Factors().Find(mailbox); a != nil {
		got = a.ID
	}
	if got != want {
		l.t.Errorf("%s has the second factor %q, want %q", mailbox, got, want)
	}
}

func TestAnAnswerBringsBackRolesAndAliases(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		it, listed := l.adminOf(x), map[string]string{annAt: annAt, beaAt: beaAt}
		l.writeList(l.anyPod(), x, listed)
		l.must(operatorToken, `PATCH /settings/tenant:x {"helpdesk": ["ann@a.test"], "aliases": {"sales@a.test": "ann@a.test"}}`, nil)
		l.enrol(annAt, "hers")
		l.give(vault.Held, annAt, "hers")
		l.writeList(l.anyPod(), x, map[string]string{beaAt: beaAt})
		l.writeList(l.anyPod(), x, listed)
		q := l.wantOpen(annAt + " " + annAt)
		if all := l.anyPod().QuestionProblems(); len(all) != 1 || all[0].Tenant != "x" || strings.Contains(fmt.Sprint(all), "@") {
			t.Errorf("the problems: %v", all)
		}
		l.wantFactor(annAt, "hers")
		request := `POST /mailboxes/tenant:x/questions {"ids": [%q], "answer": %q}`
		l.want(404, l.anyPod().signIn(annAt), fmt.Sprintf(request, q.ID, tenure.Same))
		l.want(400, it, fmt.Sprintf(request, q.ID, "yes"))
		l.want(409, it, fmt.Sprintf(request, "1:"+annAt, tenure.Same))
		l.want(400, it, `POST /mailboxes/tenant:x/questions {"answer": "same"}`)
		for _, answer := range []string{tenure.Same, tenure.Other, tenure.Same} {
			l.answer(q, answer)
			p, want := l.anyPod(), map[string]string{tenure.Same: "hers"}[answer]
			l.wantList(p.signIn(annAt), "/quarantine", want)
			l.wantFactor(annAt, want)
			l.wantChange(it, q.Say(answer))
			if alias, roles := p.Mailbox("sales@a.test"), p.Book().Of("tenant:x", settings.Helpdesk); (alias == annAt) != (want != "") || (len(roles) == 1) != (want != "") {
				t.Errorf("after %s the alias leads to %s, and the helpdesk is %v", answer, alias, roles)
			}
		}
		l.wantOpen("")
	})
}

func TestASyncThatLacksHerTakesOnlyHerSessions(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		all := []mailboxes.Mailbox{{Address: annAt, ID: 1}, {Address: beaAt, ID: 2}}
		l.follow(l.anyPod(), x, []mailboxes.Mailbox{{Address: annAt}, {Address: beaAt}}) // as an earlier version has left it
		l.must(operatorToken, `PATCH /settings/tenant:x {"aliases": {"sales@a.test": "ann@a.test"}}`, nil)
		l.enrol(annAt, "hers")
		l.give(vault.Held, annAt, "hers")
		ann, bea := l.anyPod().signIn(annAt), l.anyPod().signIn(beaAt)
		for _, reading := range [][]mailboxes.Mailbox{all, all[1:], all, {{Address: annAt}, all[1]}, all} {
			l.follow(l.anyPod(), x, reading)
		}
		l.wantOpen("")
		l.want(401, ann, "GET /mail")
		l.want(200, bea, "GET /mail")
		ann = l.anyPod().signIn(annAt)
		l.wantList(ann, "/quarantine", "hers")
		l.wantList(ann, "/mail", "hers")
		l.wantFactor(annAt, "hers")
		if to := l.anyPod().Mailbox("sales@a.test"); to != annAt {
			t.Errorf("the alias leads to %s", to)
		}
	})
}

func TestADirectoryMovesToAnotherServer(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		read := func(firstID uint64) (all []mailboxes.Mailbox) {
			for i := range uint64(30) {
				all = append(all, mailboxes.Mailbox{Address: fmt.Sprintf("u%d@a.test", i), ID: firstID + i})
			}
			return all
		}
		l.follow(l.anyPod(), x, read(100))
		l.give(vault.Held, "u7@a.test", "hers")
		list := mailboxes.List{Index: l.anyPod().Book().MailboxIndex(), Tenant: "x", Owns: func(string) bool { return true }}
		if plan, err := list.Follow(read(200), false); err != nil || !plan.TooMany || len(plan.Changes) > 0 {
			t.Fatalf("without force: %+v, %v", plan, err)
		}
		before := time.Now().Add(-time.Second)
		l.follow(l.anyPod(), x, read(200))
		l.wantList(l.anyPod().signIn("u7@a.test"), "/quarantine", "")
		for i, until := range []time.Time{before, time.Now()} {
			var done struct{ Answered int }
			l.must(operatorToken, fmt.Sprintf(`POST /mailboxes/tenant:x/questions {"until": %q, "answer": "same"}`, until.Format(time.RFC3339Nano)), &done)
			if done.Answered != 30*i {
				t.Errorf("%d are answered until %v", done.Answered, until)
			}
		}
		l.wantList(l.anyPod().signIn("u7@a.test"), "/quarantine", "hers")
	})
}

// withStaff reloads the file with an operator, and an admin and a helpdesk of x.
func (l *life) withStaff() {
	text := strings.Replace(l.writeFile(), "console: {", "console: {operators: [ops@a.test], ", 1)
	staff := "{name: x, admins: [it@a.test, boss@a.test], helpdesk: [help@a.test], may: {admins: [mailboxes, people, domains]}, "
	l.pods[0].reload(l.load(strings.Replace(text, "{name: x, ", staff, 1)))
}

func (l *life) isStaff(mailbox string) bool {
	if l.anyPod().TenureOf(mailbox).Left != 0 { // it gets no link
		return false
	}
	return l.anyPod().ask(l.anyPod().signInByMail(mailbox), "GET /lists/tenant:x", nil) == 200
}

func TestOnlyHigherRolesRemoveAFactorByAnAnswer(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.withStaff()
		it := l.anyPod().signIn("it@a.test")
		for mailbox, stays := range map[string]bool{"ops@a.test": true, "boss@a.test": true, "help@a.test": false} {
			l.enrol(mailbox, "his")
			for _, do := range []string{"add", "remove", "add"} {
				l.must(it, fmt.Sprintf(`POST /mailboxes/tenant:x {%q: [%q]}`, do, mailbox), nil)
			}
			l.wantFactor(mailbox, "his")
			var done struct{ Factors []string }
			l.must(it, fmt.Sprintf(`POST /mailboxes/tenant:x/questions {"ids": [%q], "answer": "other"}`, l.wantOpen(mailbox+" "+mailbox).ID), &done)
			if l.wantFactor(mailbox, map[bool]string{true: "his"}[stays]); slices.Contains(done.Factors, mailbox) != stays {
				t.Errorf("for %s the answer names %v", mailbox, done.Factors)
			}
		}
	})
}

func TestNoListLeadsAroundTheFactorOfAFileRole(t *testing.T) {
	const boss = "boss@a.test"
	for name, lists := range map[string][]map[string]string{
		"renamed, and listed again": {{boss: boss}, {boss: "new@a.test", "new@a.test": "new@a.test"}, {boss: boss, "new@a.test": "new@a.test"}},
		"lent":                      {{boss: boss, beaAt: beaAt}, {boss: beaAt, beaAt: beaAt}},
		"lent and back":             {{boss: boss, beaAt: beaAt}, {boss: beaAt, beaAt: beaAt}, {beaAt: beaAt}, {boss: boss}},
		"listed with another":       {{boss: beaAt, beaAt: beaAt}},
		"renamed":                   {{boss: boss}, {boss: beaAt, beaAt: beaAt}},
	} {
		for _, byDirectory := range []bool{false, true} {
			inSchool(t, func(l *life, x *customer) {
				l.withStaff()
				if l.byDirectory = byDirectory; !l.isStaff(boss) {
					t.Fatal("he is no admin to begin with")
				}
				l.enrol(boss, "his")
				for _, list := range lists {
					l.writeList(l.anyPod(), x, list)
					if mailbox := l.anyPod().Mailbox(boss); l.isStaff(mailbox) {
						t.Errorf("%s, by a directory %t: a link for %s is enough", name, byDirectory, mailbox)
					}
				}
				l.wantFactor(boss, "his")
			})
		}
	}
}

func TestARoleFromTheDirectoryWaitsForItsFactor(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.withStaff()
		l.follow(l.anyPod(), x, []mailboxes.Mailbox{{Address: annAt, Role: mailboxes.Admin}})
		l.enrol(annAt, "hers")
		l.follow(l.anyPod(), x, []mailboxes.Mailbox{{Address: beaAt, Addresses: []string{annAt}, Role: mailboxes.Admin}})
		q := l.wantOpen(annAt + " " + beaAt)
		l.want(403, l.anyPod().signIn("it@a.test"), fmt.Sprintf(`POST /mailboxes/tenant:x/questions {"ids": [%q], "answer": "other"}`, q.ID))
		if l.wantFactor(beaAt, ""); l.isStaff(beaAt) {
			t.Error("a link is enough while the question is open")
		}
		if l.answer(q, tenure.Other); !l.isStaff(beaAt) {
			t.Error("the successor has no role")
		}
		l.answer(q, tenure.Same)
		l.wantFactor(beaAt, "hers")
	})
}

func TestATenantRemovesNoFactorWithItsDomain(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.withStaff()
		l.must(operatorToken, `PATCH /settings/tenant:x {"domains": ["c.test"]}`, nil)
		l.enrol("kim@c.test", "hers")
		l.must(l.anyPod().signIn("it@a.test"), `PATCH /settings/tenant:x?force=true {"domains": []}`, nil)
		l.wantFactor("kim@c.test", "hers")
	})
}
