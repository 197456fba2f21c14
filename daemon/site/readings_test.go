package site

import (
	"flag"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"testing"
	"time"

	"sluice/quarantine/vault"
	"sluice/test/smtptest"
)

var offices = flag.Int("offices", 40, "the number of histories in TestEachReadingIsRecorded")

// TestEachReadingIsRecorded changes addresses, aliases, lists and roles at random, while people try to read each other's
// mail. The model knows for whom each message came, and judges only by what the console answers and the server gets.
//
// The long form is: go test ./daemon/site -run EachReading -offices 2000
func TestEachReadingIsRecorded(t *testing.T) {
	smtptest.Slow(t)
	smtptest.NeedVirtualTime(t)
	done := map[string]int{}
	for seed, failed := *firstLife, 0; seed < *firstLife+*offices && failed < 3; seed++ {
		if !t.Run(fmt.Sprint(seed), func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) { (&office{life: newLife(t, seed), done: done}).work() })
		}) {
			failed++
		}
	}
	for _, what := range []string{"read", "download", "search", "restore", "release", "rename", "old name given up", "return", "successor"} {
		if done[what] == 0 && *offices >= 40 && !t.Failed() {
			t.Errorf("no history has %q", what)
		}
	}
	t.Log(done)
}

// TestReadingsInAFewOffices has the first histories of TestEachReadingIsRecorded.
func TestReadingsInAFewOffices(t *testing.T) {
	for seed := range 4 {
		smtptest.Bubble(t, func(t *testing.T) { (&office{life: newLife(t, seed), done: map[string]int{}}).work() })
	}
}

// An office is one tenant with a few people.
type office struct {
	*life
	done    map[string]int
	people  []*clerk
	letters []*letter
	list    map[string]string // by address: its mailbox
	admin   string
	names   int
}

type clerk struct {
	address  string
	oldNames []string
	isAlias  bool
	readings []reading // of her mail, by others
	// mistaken is true once an admin has made her mailbox a further address of an unlisted person without a role. That
	// is a rename until he corrects it, so only operators are sure to see the records.
	mistaken bool
}

type letter struct {
	subject, id string
	shelf       vault.Shelf
	to          *clerk
	filed       string
}

type reading struct{ Who, Kind, Name string }

func (o *office) work() {
	o.customers[0].name, o.list = "x", map[string]string{}
	defer func() {
		for _, p := range o.running() {
			p.stop()
		}
	}()
	for i := range o.pods {
		o.start(i)
	}
	for range 3 {
		o.hire(o.makeAddress())
	}
	o.promote(o.people[0])
	steps := []func(*clerk){o.post, o.promote, o.enlist, o.enlist, o.alias, o.join, o.join, o.giveBack, o.giveBack, o.rename, o.rename, o.giveUp, o.giveUp, o.replace}
	for range 25 {
		pick(o.life, steps)(pick(o.life, o.people))
		time.Sleep(10 * time.Millisecond)
		o.pry()
		o.check(pick(o.life, o.people))
	}
	o.restart()
	for _, c := range o.people {
		o.giveBack(c)
		if !o.isHome(c) {
			o.fail("%s has not got her address back", c.address)
		}
		o.check(c)
	}
}

func (o *office) makeAddress() string {
	o.names++
	return fmt.Sprintf("p%d@%s", o.names, pick(o.life, lifeDomains[:2]))
}

func (o *office) isHome(c *clerk) bool {
	return !c.isAlias && (o.list[c.address] == "" || o.list[c.address] == c.address)
}

func (o *office) saveList() {
	o.writeList(o.anyPod(), o.customers[0], o.list)
	time.Sleep(10 * time.Millisecond)
}

// redirect makes all addresses of a mailbox those of another.
func (o *office) redirect(from, to string) {
	for address, mailbox := range o.list {
		if mailbox == from {
			o.list[address] = to
		}
	}
	o.list[from], o.list[to] = to, to
	o.saveList()
}

func (o *office) hire(address string) {
	c := &clerk{address: address}
	o.people = append(o.people, c)
	o.post(c)
}

func (o *office) post(c *clerk) {
	for _, shelf := range []vault.Shelf{vault.Held, vault.Copy} {
		if subject := fmt.Sprintf("m%dx", len(o.story)); o.isHome(c) {
			o.note("%s for %s", subject, c.address)
			o.anyPod().file(shelf, c.address, subject)
			o.letters = append(o.letters, &letter{subject, o.findEntries()[subject].ID, shelf, c, c.address})
		}
	}
}

func (o *office) promote(c *clerk) {
	o.admin = c.address
	o.must(operatorToken, fmt.Sprintf(`PATCH /settings/tenant:x {"admins": [%q], "helpdesk": [%q]}`, c.address, pick(o.life, o.people).address), nil)
}

func (o *office) enlist(c *clerk) {
	if o.list[c.address] == "" {
		o.redirect(c.address, c.address)
	}
}

func (o *office) alias(c *clerk) {
	if to := pick(o.life, o.people); to != c && o.isHome(to) {
		c.isAlias = true
		o.must(operatorToken, fmt.Sprintf(`PATCH /settings/tenant:x?force=true {"aliases": {%q: %q}}`, c.address, to.address), nil)
	}
}

// join makes her address a further one of a colleague. Either may be unlisted.
func (o *office) join(c *clerk) {
	if to := pick(o.life, o.people); to != c && o.isHome(to) {
		c.mistaken = c.mistaken || o.list[c.address] == c.address && o.list[to.address] == "" && to.address != o.admin && !o.byDirectory
		o.redirect(c.address, to.address)
	}
}

func (o *office) giveBack(c *clerk) {
	if c.isAlias {
		c.isAlias = false
		o.must(operatorToken, fmt.Sprintf(`PATCH /settings/tenant:x?force=true {"aliases": {%q: null}}`, c.address), nil)
	}
	if o.isHome(c) {
		return
	}
	if o.done["return"]++; o.random.IntN(2) == 0 {
		delete(o.list, c.address)
		o.saveList()
	}
	for _, old := range c.oldNames {
		o.list[old] = c.address
	}
	o.redirect(c.address, c.address)
	o.confirm(c.address, c.address)
}

func (o *office) rename(c *clerk) {
	if old := c.address; o.isHome(c) && o.list[old] != "" {
		o.done["rename"]++
		if c.address, c.oldNames = o.makeAddress(), append(c.oldNames, old); o.random.IntN(2) == 0 {
			o.redirect(c.address, old) // she has it as a further address first
		}
		o.redirect(old, c.address)
		o.confirm(old, c.address)
	}
}

// giveUp drops one of her old names, or gives it to a new colleague.
func (o *office) giveUp(c *clerk) {
	old := pick(o.life, c.oldNames)
	if old == "" {
		return
	}
	o.done["old name given up"]++
	c.oldNames = slices.DeleteFunc(c.oldNames, func(name string) bool { return name == old })
	way := o.random.IntN(3)
	if way > 0 {
		delete(o.list, old)
		o.saveList()
	}
	if way < 2 {
		o.redirect(old, old)
		o.hire(old)
	}
}

// replace has her leave, and a new colleague get her address.
func (o *office) replace(c *clerk) {
	if !o.isHome(c) || o.list[c.address] == "" || len(o.list) < 2 || slices.ContainsFunc(o.people, func(other *clerk) bool {
		return other != c && (other.isAlias || o.list[other.address] == c.address)
	}) {
		return
	}
	o.done["successor"]++
	maps.DeleteFunc(o.list, func(_, mailbox string) bool { return mailbox == c.address })
	o.saveList()
	o.redirect(c.address, c.address)
	o.people = slices.DeleteFunc(o.people, func(other *clerk) bool { return other == c })
	o.hire(c.address)
}

// pry has everybody who can sign in try one way to one message of somebody else.
func (o *office) pry() {
	for _, c := range o.people {
		m := pick(o.life, o.letters)
		if m == nil || m.to == c || !o.isHome(c) {
			continue
		}
		how, r := o.try(c, m)
		if how == "" {
			continue
		}
		o.note("%s: %s of %s", c.address, how, m.subject)
		o.done[how]++
		if m.to.readings = append(m.to.readings, r); !o.listReadings(operatorToken)[r] {
			o.fail("no record of %v", r)
		}
	}
}

// try returns the way in which c has got at a message, if he has, and the record for that.
func (o *office) try(c *clerk, m *letter) (how string, r reading) {
	p, shelf, rcpt := o.anyPod(), shelfPaths[m.shelf], pick(o.life, []string{c.address, m.filed, m.to.address})
	key, worked := p.signIn(c.address), false
	how = pick(o.life, []string{"read", "download", "search", "restore"})
	r = reading{c.address, how, m.id}
	clear(o.taken)
	switch {
	case how == "read":
		var page struct{ Text string }
		p.ask(key, fmt.Sprintf("GET %s/%s?rcpt=%s", shelf, m.id, rcpt), &page)
		worked = page.Text != ""
	case how == "download":
		worked = p.ask(key, fmt.Sprintf("GET %s/%s/message?rcpt=%s", shelf, m.id, rcpt), nil) == 200
	case how == "search":
		query := fmt.Sprintf("?rcpt=%s&q=body%s%s", rcpt, m.subject, pick(o.life, []string{"", "&holder=former"}))
		worked, r.Name = o.listIDs(key, shelf+query)[m.id], ""
	case m.shelf == vault.Copy:
		p.ask(key, fmt.Sprintf(`POST /copies/restore {"rcpt": %q, "ids": [%q]}`, rcpt, m.id), nil)
	default:
		how = "release"
		if p.ask(key, fmt.Sprintf(`POST /quarantine/%s/release {"rcpt": %q}`, m.id, rcpt), nil); len(o.taken) > 0 {
			o.letters = slices.DeleteFunc(o.letters, func(other *letter) bool { return other == m })
		}
	}
	if to := o.taken[m.subject]; !worked && (to == "" || how == "release" && p.Mailbox(to) != c.address) {
		return "", r
	}
	return how, r
}

func (o *office) listIDs(key, list string) map[string]bool {
	var page struct{ Held, Copies []struct{ ID string } }
	o.anyPod().ask(key, "GET "+list, &page)
	all := map[string]bool{}
	for _, row := range slices.Concat(page.Held, page.Copies) {
		all[row.ID] = true
	}
	return all
}

func (o *office) listReadings(key string) map[reading]bool {
	all := map[reading]bool{}
	for next := ""; ; {
		var page struct {
			Changes []reading
			Next    string
		}
		o.must(key, "GET /changes?next="+url.QueryEscape(next), &page)
		for _, r := range page.Changes {
			if r.Kind == "search" {
				r.Name = ""
			}
			all[r] = true
		}
		if next = page.Next; next == "" {
			return all
		}
	}
}

// check has her sign in, if she can. She finds all her mail, none of those who had her address before, and each reading.
func (o *office) check(c *clerk) {
	if !o.isHome(c) || c.mistaken {
		return
	}
	key := o.anyPod().signIn(c.address)
	found, told := o.listIDs(key, "/copies"), o.listReadings(key)
	maps.Copy(found, o.listIDs(key, "/quarantine?rcpt="+c.address))
	for _, m := range o.letters {
		if m.to == c && !found[m.id] || m.to != c && m.filed == c.address && found[m.id] && (m.to.address == c.address || o.list[m.to.address] != c.address) {
			o.fail("%s finds %s: %t", c.address, m.subject, found[m.id])
		}
	}
	for _, r := range c.readings {
		if !told[r] {
			o.fail("%s is not told of %v", c.address, r)
		}
	}
}

func TestReadingOfOwnMailLeavesNoRecord(t *testing.T) {
	inSchool(t, func(l *life, x *customer) {
		l.writeList(l.anyPod(), x, map[string]string{"ann@a.test": "ann@a.test", "head@a.test": "ann@a.test"})
		l.give(vault.Copy, "head@a.test", "hers")
		ann := l.anyPod().signIn("ann@a.test")
		l.want(200, ann, "GET /copies/"+l.findEntries()["hers"].ID+"/message")
		l.wantList(ann, "/copies?q=bodyhers", "hers")
		l.want(200, ann, `POST /copies/restore {"since": "7d"}`)
		for r := range (&office{life: l}).listReadings(operatorToken) {
			if r.Who == "ann@a.test" {
				t.Errorf("recorded: %v", r)
			}
		}
	})
}

func TestAnOldNameThatIsGivenUpHasTwoRecipients(t *testing.T) {
	const ann, anna = "ann@a.test", "anna@a.test"
	for erased, left := range map[string]string{ann + "?holder=present": "annas", anna: "new"} {
		inSchool(t, func(l *life, x *customer) {
			l.writeList(l.anyPod(), x, map[string]string{ann: ann})
			l.give(vault.Copy, ann, "annas")
			l.writeList(l.anyPod(), x, map[string]string{ann: anna, anna: anna})
			l.writeList(l.anyPod(), x, map[string]string{ann: ann, anna: anna})
			l.give(vault.Copy, ann, "new")
			for who, subject := range map[string]string{ann: "new", anna: "annas"} {
				var done struct{ Restored, Failed int }
				if l.must(l.anyPod().signIn(who), `POST /copies/restore {"since": "7d"}`, &done); done.Restored != 1 || done.Failed != 0 || l.taken[subject] != who {
					t.Errorf("%s: %+v, %v", who, done, l.taken)
				}
			}
			l.want(200, l.adminOf(x), "DELETE /vault/"+erased)
			if all := l.findEntries(); len(all) != 1 || all[left].ID == "" {
				t.Errorf("after erasing %s: %v", erased, slices.Collect(maps.Keys(all)))
			}
			l.wantSubjects(left)
		})
	}
}

// wantSubjects checks the subjects that are left in the history, the newest first.
func (l *life) wantSubjects(want ...string) {
	l.t.Helper()
	var page struct{ Mail []struct{ Subject string } }
	l.must(operatorToken, "GET /mail", &page)
	var got []string
	for _, m := range page.Mail {
		if m.Subject != "" {
			got = append(got, m.Subject)
		}
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("the history has %q, want %q", got, want)
	}
}

func TestErasingTakesTheSubjectsOfOneRecipient(t *testing.T) {
	const ann, bea = "ann@b.test", "bea@b.test"
	inSchool(t, func(l *life, x *customer) {
		l.give(vault.Copy, ann, "other tenant")
		y := l.addCustomer("y", false)
		x.written = x.written[:1]
		y.write("b.test")
		l.loadFile()
		for _, subject := range []string{"former", "hers"} {
			l.writeList(l.anyPod(), y, map[string]string{bea: bea})
			l.writeList(l.anyPod(), y, map[string]string{ann: ann, bea: bea})
			l.give(vault.Copy, ann, subject)
		}
		l.writeList(l.anyPod(), y, map[string]string{ann: bea, bea: bea})
		l.give(vault.Copy, ann, "beas")
		l.want(200, l.adminOf(y), "DELETE /vault/"+ann+"?holder=present")
		l.wantSubjects("beas", "former", "other tenant")
		l.want(200, l.adminOf(y), "DELETE /vault/"+ann+"?holder=former")
		l.wantSubjects("beas", "other tenant")
		l.want(200, operatorToken, "DELETE /vault/"+ann+"?holder=former")
		l.wantSubjects("beas")
	})
}

func TestPassingOnIsToldToEachRecipient(t *testing.T) {
	const ida, it = "ida@a.test", "it@a.test"
	inSchool(t, func(l *life, x *customer) {
		l.give(vault.Copy, ida, "hers")
		l.writeList(l.anyPod(), x, map[string]string{ida: it, it: it})
		l.want(200, l.adminOf(x), `POST /vault/it@a.test/pass {"to": "bob@a.test"}`)
		l.writeList(l.anyPod(), x, map[string]string{ida: ida, it: it})
		l.confirm(ida, ida)
		l.wantChange(l.anyPod().signIn(ida), "pass from it@a.test to bob@a.test")
	})
}
