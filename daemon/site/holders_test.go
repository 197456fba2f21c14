package site

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/cluster/store"
	"sluice/config/settings"
	"sluice/quarantine/vault"
	"sluice/test/smtptest"
)

// inSchool runs a test on one pod whose tenant x has a.test and b.test.
func inSchool(t *testing.T, f func(l *life, x *customer)) {
	smtptest.Bubble(t, func(t *testing.T) {
		l := newLife(t, 0)
		x := l.customers[0]
		x.name, l.pods, l.byDirectory = "x", l.pods[:1], false
		l.start(0)
		defer func() { l.pods[0].stop() }()
		f(l, x)
	})
}

func (l *life) want(status int, key, request string) {
	l.t.Helper()
	if got := l.anyPod().ask(key, request, nil); got != status {
		l.t.Errorf("%s: %d, want %d", request, got, status)
	}
}

// wantList checks the subjects in a list, or the ids in the history.
func (l *life) wantList(key, list, want string) {
	l.t.Helper()
	type rows []struct{ Subject, ID string }
	var page struct{ Held, Waiting, Copies, Mail rows }
	l.anyPod().ask(key, "GET "+list, &page)
	var got []string
	for _, row := range slices.Concat(page.Held, page.Waiting, page.Copies) {
		got = append(got, row.Subject)
	}
	for _, row := range page.Mail {
		got = append(got, row.ID)
	}
	if slices.Sort(got); strings.Join(got, " ") != want {
		l.t.Errorf("%s has %q, want %q", list, got, want)
	}
}

func (l *life) wantChange(key, want string) {
	l.t.Helper()
	var page changePage
	if l.must(key, "GET /changes", &page); !strings.Contains(fmt.Sprint(page), want) {
		l.t.Errorf("the changes lack %q: %v", want, page)
	}
}

// give files mail, and lets some time pass.
func (l *life) give(shelf vault.Shelf, address, subject string) {
	time.Sleep(time.Second)
	l.anyPod().file(shelf, address, subject)
	time.Sleep(time.Second)
}

func TestAnAliasPassesOnNoStoredMail(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.must(operatorToken, `PATCH /settings/tenant:x {"admins": ["it@a.test"]}`, nil)
		it := l.anyPod().signIn("it@a.test")
		l.give(vault.Copy, "ann@a.test", "anns")
		l.give(vault.Copy, "it@a.test", "his")
		l.must(operatorToken, `PATCH /settings/tenant:x {"aliases": {"ann@a.test": "it@a.test"}}`, nil)
		l.wantList(it, "/copies", "his")
		l.wantList(it, "/copies?rcpt=ann@a.test&holder=former", "anns")
		id := l.findEntries()["anns"].ID
		l.want(200, it, "GET /copies/"+id)
		l.must(operatorToken, `PATCH /settings/tenant:x {"aliases": {"ann@a.test": null}}`, nil)
		ann := l.anyPod().signIn("ann@a.test")
		l.wantChange(ann, "ann@a.test read "+id)
		l.wantList(ann, "/copies", "anns")
		l.want(404, ann, "GET /copies?rcpt=ann@a.test&holder=former")

		l.must(operatorToken, `PATCH /settings/tenant:x {"aliases": {"ann@a.test": "it@a.test"}}`, nil)
		l.want(200, it, "DELETE /vault/ann@a.test")
		if all := l.findEntries(); len(all) != 1 || all["his"].ID == "" {
			t.Errorf("after erasing: %v", all)
		}
	})
}

func TestAnAliasThatComesBackPassesOnNoHistory(t *testing.T) {
	for name, end := range map[string]func(*life, *customer){
		"removed": func(l *life, _ *customer) {
			l.must(operatorToken, `PATCH /settings/tenant:x {"aliases": {"bea@a.test": null}}`, nil)
		},
		"its mailbox is made again": func(l *life, x *customer) {
			for _, list := range []map[string]string{{"bea@a.test": "bea@a.test"}, {"it@a.test": "it@a.test"}, {"bea@a.test": "bea@a.test"}} {
				l.writeList(l.anyPod(), x, list)
			}
		},
	} {
		inSchool(t, func(l *life, x *customer) {
			l.must(operatorToken, `PATCH /settings/tenant:x {"aliases": {"bea@a.test": "ann@a.test"}}`, nil)
			end(l, x)
			l.give(vault.Copy, "bea@a.test", "beas")
			x.alias = "a.test"
			l.loadFile()
			l.give(vault.Copy, "bea@a.test", "anns")
			var history struct{ Mail []struct{ ID string } }
			if l.must(l.anyPod().signIn("ann@a.test"), "GET /mail", &history); len(history.Mail) != 1 || history.Mail[0].ID != "anns" {
				t.Errorf("%s: Ann's history has %v", name, history.Mail)
			}
		})
	}
}

func TestTheEndOfAChainOfAliasesPassesOnNoHistory(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.must(operatorToken, `PATCH /settings/a.test {"aliases": {"info@a.test": "bea@a.test"}}`, nil)
		l.give(vault.Copy, "info@a.test", "beas")
		for _, x.present = range []bool{false, true} {
			l.loadFile()
		}
		x.alias = "a.test"
		l.loadFile()
		l.give(vault.Copy, "info@a.test", "anns")
		var history struct{ Mail []struct{ ID string } }
		if l.must(l.anyPod().signIn("ann@a.test"), "GET /mail", &history); len(history.Mail) != 1 || history.Mail[0].ID != "anns" {
			t.Errorf("Ann's history has %v", history.Mail)
		}
	})
}

// A tenant's token may be that of a portal, which shows the list to the person.
func TestOnlyOperatorsFindEarlierHoldersByTheAddress(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		listed := map[string]string{"ann@a.test": "ann@a.test"}
		l.writeList(l.anyPod(), x, listed)
		l.give(vault.Copy, "ann@a.test", "former")
		l.writeList(l.anyPod(), x, nil)
		l.writeList(l.anyPod(), x, listed)
		l.give(vault.Copy, "ann@a.test", "present")
		var page struct {
			Copies []struct{ Subject, Holder string }
		}
		if l.must(operatorToken, "GET /copies?rcpt=ann@a.test", &page); fmt.Sprint(page.Copies) != "[{present } {former former}]" {
			t.Errorf("an operator finds %v", page.Copies)
		}
		l.wantList(operatorToken, "/copies?rcpt=ann@a.test&holder=present", "present")
		l.wantList(operatorToken, "/copies?rcpt=ann@a.test&holder=former", "former")
		l.wantList(l.adminOf(x), "/copies?rcpt=ann@a.test", "present")
		l.wantList(l.anyPod().signIn("ann@a.test"), "/copies?rcpt=ann@a.test", "present")
	})
}

func TestAReleaseGoesToTheMailboxOfTheMessage(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		p := l.anyPod()
		list := map[string]string{"ann@a.test": "ann@a.test", "bea@a.test": "bea@a.test", "head@a.test": "ann@a.test"}
		l.writeList(p, x, list)
		l.give(vault.Held, "head@a.test", "first")
		l.give(vault.Held, "head@a.test", "second")
		ann := p.signIn("ann@a.test")
		l.want(200, ann, "POST /quarantine/"+l.findEntries()["first"].ID+"/release")
		list["head@a.test"] = "bea@a.test"
		l.writeList(p, x, list)
		l.want(200, ann, "POST /quarantine/"+l.findEntries()["second"].ID+"/release")
		if got := fmt.Sprint(l.taken); got != "map[first:head@a.test second:ann@a.test]" {
			t.Error(got)
		}
		l.wantList(p.signIn("bea@a.test"), "/mail", "")
	})
}

func TestAMailboxThatIsMadeAgainIsANewPerson(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		p, it := l.anyPod(), l.adminOf(x)
		l.must(operatorToken, `PATCH /settings/tenant:x {"helpdesk": ["ann@a.test"], "aliases": {"sales@a.test": "ann@a.test"}}`, nil)
		l.writeList(p, x, map[string]string{"ann@a.test": "ann@a.test"})
		l.give(vault.Copy, "ann@a.test", "old")
		old := p.signIn("ann@a.test")
		l.writeList(p, x, nil)
		l.want(401, old, "GET /copies")
		old = p.signIn("ann@a.test")
		l.wantList(old, "/copies", "old")
		time.Sleep(time.Minute)
		l.writeList(p, x, map[string]string{"ann@a.test": "ann@a.test"})
		l.give(vault.Copy, "ann@a.test", "new")
		ann := p.signIn("ann@a.test")
		l.want(401, old, "GET /copies")
		l.wantList(ann, "/copies", "new")
		l.wantList(ann, "/mail", "new")
		l.want(404, ann, "GET /copies/"+l.findEntries()["old"].ID)
		l.want(404, ann, "GET /lists/bea@a.test")
		if to := p.Mailbox("sales@a.test"); to != "sales@a.test" {
			t.Errorf("she gets the mail of the alias: %s", to)
		}
		var restored struct{ Restored, Failed int }
		if l.must(ann, `POST /copies/restore {"since": "7d"}`, &restored); restored.Restored != 1 || restored.Failed != 0 || l.taken["old"] != "" {
			t.Errorf("a period: %+v, %v", restored, l.taken)
		}

		l.want(409, it, "DELETE /vault/ann@a.test")
		l.want(400, it, "DELETE /vault/ann@a.test?holder=all")
		l.want(400, it, `POST /vault/ann@a.test/pass?holder=former {"to": "pat@partner.test"}`)
		l.want(404, ann, `POST /vault/ann@a.test/pass?holder=former {"to": "ann@a.test"}`)
		l.want(200, it, `POST /vault/ann@a.test/pass?holder=former {"to": "bea@a.test"}`)
		bea := p.signIn("bea@a.test")
		l.wantList(bea, "/copies", "old")
		l.wantList(ann, "/copies", "new")
		l.wantChange(bea, "pass from the former ann@a.test to bea@a.test")
		l.wantChange(it, "tenant:x pass from")
	})
}

func TestARenamedTenantKeepsAllButItsSecrets(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		token := l.adminOf(x)
		l.must(operatorToken, `PATCH /settings/tenant:x {"admins": ["it@a.test"], "domains": ["c.test"], "aliases": {"sales@a.test": "ann@a.test"},
			"dkim": [{"domain": "a.test", "selector": "s1"}]}`, nil)
		x.had["c.test"] = true
		list := map[string]string{"ann@a.test": "ann@a.test", "head@a.test": "ann@a.test"}
		l.writeList(l.anyPod(), x, list)
		l.give(vault.Held, "ann@a.test", "held")
		l.give(vault.Waiting, "kim@c.test", "waits")
		ann, it := l.anyPod().signIn("ann@a.test"), l.anyPod().signIn("it@a.test")
		x.name = "y"
		l.loadFile()
		time.Sleep(5 * time.Second) // in which a contested claim would be settled
		p := l.anyPod()
		l.wantList(ann, "/quarantine", "held")
		l.wantList(ann, "/mail", "held")
		l.wantList(it, "/waiting", "waits")
		l.wantList(it, "/mail", "held waits")
		l.want(401, token, "GET /mail")
		if p.Mailbox("sales@a.test") != "ann@a.test" || p.Mailbox("head@a.test") != "ann@a.test" || len(p.AddedKeys("a.test")) != 1 {
			t.Error("an alias, a further address or the DKIM key is lost")
		}
		l.want(200, it, "DELETE /vault/ann@a.test")
		l.wantList(ann, "/quarantine", "")
	})
}

func TestASlipInTheFileCanBeUndone(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		token := l.adminOf(x)
		l.must(operatorToken, `PATCH /settings/tenant:x {"domains": ["c.test"], "aliases": {"sales@a.test": "ann@a.test"}}`, nil)
		l.must(operatorToken, `POST /lists/kim@c.test {"add": {"block": ["spam.test"]}}`, nil)
		l.give(vault.Held, "ann@a.test", "held")
		x.written = []string{"a.tset"}
		l.loadFile()
		l.want(401, token, "GET /mail")
		x.written = []string{"a.test", "b.test"}
		l.loadFile()
		l.wantList(token, "/quarantine", "held")
		l.wantList(token, "/mail", "held")
		p := l.anyPod()
		if tenant, _ := p.TenantOf("c.test"); tenant != "x" || p.Mailbox("sales@a.test") != "ann@a.test" || len(p.Book().Of("kim@c.test", settings.Block)) != 1 {
			t.Error("the added domain, the alias or a list is lost")
		}
	})
}

func TestANamesakeFromTheAPIRepeatsAClaim(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		x.written = x.written[:1]
		l.loadFile()
		l.must(operatorToken, `PATCH /settings/tenant:x {"domains": ["b.test"]}`, nil)
		l.give(vault.Copy, "kim@b.test", "old")
		kim := l.anyPod().signIn("kim@b.test")
		x.present = false
		l.loadFile()
		l.must(operatorToken, `PUT /tenants/x {"domains": ["b.test"]}`, nil)
		l.wantList(l.adminOf(x), "/copies?rcpt=kim@b.test", "")
		l.want(401, kim, "GET /copies")
	})
}

func TestADomainOfAPatternMoves(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		x.written = []string{"a.test", ".sub.test"}
		y := l.addCustomer("y", false)
		y.write("d.test")
		l.loadFile()
		l.must(operatorToken, `PATCH /settings/tenant:x {"aliases": {"sales@one.sub.test": "ann@a.test"}}`, nil)
		l.give(vault.Copy, "kim@one.sub.test", "old")
		kim := l.anyPod().signIn("kim@one.sub.test")
		x.written, y.written = []string{"a.test"}, []string{"d.test", ".sub.test"}
		l.loadFile()
		l.want(401, kim, "GET /copies")
		l.wantList(l.anyPod().signIn("kim@one.sub.test"), "/mail", "")
		if left := l.anyPod().Book().Of("tenant:x", settings.Alias); len(left) > 0 {
			t.Errorf("%v", left)
		}
	})
}

// The first start finds mail without stamps, and aliases of which no deed knows.
func TestMailOfAnOlderVersionKeepsItsOwner(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		l := newLife(t, 0)
		x := l.customers[0]
		x.name, x.alias, l.pods = "x", "a.test", l.pods[:1]
		l.start(0)
		defer func() { l.pods[0].stop() }()
		older, err := vault.New(vault.Options{Stores: store.NewSet(l.stores...), Settings: vault.Settings{Keys: []string{lifeVaultKey}}})
		if err != nil {
			t.Fatal(err)
		}
		defer older.Close(context.Background())
		for _, mailbox := range []string{"bea@a.test", "kim@a.test"} {
			w := older.Begin(vault.Copy)
			io.WriteString(w, "\r\n")
			if _, err := w.Commit(context.Background(), vault.Card{Tenant: "x", Mailbox: mailbox, Subject: mailbox[:3]}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second)
		p := l.anyPod()
		l.wantList(p.signIn("ann@a.test"), "/copies", "bea")
		l.wantList(p.signIn("kim@a.test"), "/copies", "kim")
		for _, list := range []map[string]string{{"kim@a.test": "kim@a.test"}, nil, {"kim@a.test": "kim@a.test"}} {
			l.writeList(p, x, list)
		}
		l.wantList(p.signIn("kim@a.test"), "/copies", "")
	})
}

func TestATenantThatIsAddedWhileTheClockIsAheadSeesItsMail(t *testing.T) {
	inSchool(t, func(l *life, _ *customer) {
		l.shift.Add(int64(130 * time.Minute))
		l.must(operatorToken, `PUT /tenants/shop {"domains": ["c.test"]}`, nil)
		l.shift.Store(0)
		l.give(vault.Held, "sue@c.test", "held")
		sue := l.anyPod().signIn("sue@c.test")
		l.wantList(sue, "/quarantine", "held")
		l.wantList(sue, "/mail", "held")
	})
}
