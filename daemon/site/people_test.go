package site

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/factor"
	"sluice/config/tenant/mailboxes"
	"sluice/policy/tenure"
	"sluice/quarantine/vault"
	"sluice/test/smtptest"
)

var firms = flag.Int("firms", 60, "the number of histories in TestNobodyInherits")

// TestNobodyInherits lets people leave, return, lend their addresses, change them, and be followed by namesakes and
// successors. The list is kept by hand, or by a directory with or without ids. One with ids may miss any steps. Nobody
// gets another's mail, reports or lists, and second factors change only while a question is open. Once an admin has answered all that is asked, at
// times wrongly at first, each has all that is hers, and her own second factor.
//
// The long form is: go test ./daemon/site -run NobodyInherits -firms 3000
func TestNobodyInherits(t *testing.T) {
	smtptest.Slow(t)
	smtptest.NeedVirtualTime(t)
	done := map[string]int{}
	for seed, failed := *firstLife, 0; seed < *firstLife+*firms && failed < 6; seed++ {
		if !t.Run(fmt.Sprint(seed), func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) { (&firm{life: newLife(t, seed), done: done}).work() })
		}) {
			failed++
		}
	}
	for _, what := range []string{"leave", "lend", "return", "rename", "namesake", "successor", "drop", "same", "other", "correction"} {
		if done[what] == 0 && *firms >= 60 && !t.Failed() {
			t.Errorf("no history has %q", what)
		}
	}
	t.Log(done)
}

// A firm is one tenant whose people come and go.
type firm struct {
	*life
	done    map[string]int
	withIDs bool
	staff   []*employee
	further map[string]*employee // by address: whose further one it is
	listed  map[string]*employee // the mailboxes after the last sync
	had     map[string]*employee // by address: who has last had it as her mailbox, while she has not been renamed
	syncs   []pastSync
	things  []thing
}

type employee struct {
	id      uint64
	address string
	present bool
	factor  string // the ID of her authenticator
	// displaced is true once somebody else has had her address while she was away. Questions are about the last holder.
	displaced bool
}

type pastSync struct {
	at  time.Time
	had map[string]*employee // before it
}

// A thing is a message, an entry of a block list and a report, all of one person.
type thing struct {
	name, filed string
	owner       *employee
	report      tenure.Filing // it has only a time
}

func (f *firm) work() {
	f.customers[0].name, f.byDirectory, f.withIDs = "x", f.seed%3 > 0, f.seed%3 == 2
	f.further, f.listed, f.had = map[string]*employee{}, map[string]*employee{}, map[string]*employee{}
	defer func() {
		for _, p := range f.running() {
			p.stop()
		}
	}()
	for i := range f.pods {
		f.start(i)
	}
	for range 3 {
		f.hire(f.pickFree())
	}
	f.sync()
	steps := map[string]func(*employee) bool{
		"leave": f.leave, "lend": f.lend, "return": f.comeBack, "rename": f.rename, "namesake": f.replace, "successor": f.succeed, "drop": f.drop,
	}
	for n := 0; n < 16; {
		name := pick(f.life, slices.Sorted(maps.Keys(steps)))
		if e := pick(f.life, f.staff); steps[name](e) {
			f.note("%s %d", name, e.id)
			if n, f.done[name] = n+1, f.done[name]+1; !f.withIDs || f.random.IntN(3) > 0 {
				f.sync()
			}
		}
	}
	f.sync()
	f.restart()
	f.answerAll()
}

func (f *firm) isFree(address string) bool {
	return f.further[address] == nil && !slices.ContainsFunc(f.staff, func(e *employee) bool { return e.present && e.address == address })
}

// pickFree returns an address that gets no mail. Few are tried, so most have been somebody's.
func (f *firm) pickFree() string {
	for n := 5; ; n++ {
		if address := fmt.Sprintf("p%d@a.test", f.random.IntN(n)); f.isFree(address) {
			return address
		}
	}
}

func (f *firm) pickNew() string { return fmt.Sprintf("n%d@a.test", len(f.story)) }

func (f *firm) hire(address string) *employee {
	f.staff = append(f.staff, &employee{id: uint64(len(f.staff) + 1), address: address, present: true})
	return f.staff[len(f.staff)-1]
}

func (f *firm) handOver(from, to *employee) {
	for address, e := range f.further {
		if e == from && to == nil {
			delete(f.further, address)
		} else if e == from {
			f.further[address] = to
		}
	}
}

func (f *firm) leave(e *employee) bool {
	if !e.present || !slices.ContainsFunc(f.staff, func(other *employee) bool { return other.present && other != e }) {
		return false
	}
	e.present = false
	f.handOver(e, nil)
	return true
}

// lend gives her address to a colleague, whether she is away or has left.
func (f *firm) lend(e *employee) bool {
	to := pick(f.life, f.staff)
	if to == e || !to.present || !e.present && !f.isFree(e.address) {
		return false
	}
	e.present, f.further[e.address] = false, to
	f.handOver(e, to)
	return true
}

func (f *firm) comeBack(e *employee) bool {
	if e.present || f.further[e.address] == nil && !f.isFree(e.address) {
		return false
	}
	delete(f.further, e.address)
	e.present = true
	return true
}

// rename keeps her old address, as only ids can do without it.
func (f *firm) rename(e *employee) bool {
	to := pick(f.life, []string{f.pickNew(), f.pickFree(), pick(f.life, slices.Sorted(maps.Keys(f.further)))})
	if !e.present || to == "" || !f.isFree(to) && f.further[to] != e {
		return false
	}
	if delete(f.further, to); !f.withIDs || f.random.IntN(2) == 0 {
		f.further[e.address] = e
	}
	e.address = to
	return true
}

// replace gives her address to a new person. Only ids show that if she is there until then.
func (f *firm) replace(e *employee) bool {
	if e.present && !f.withIDs || !e.present && f.further[e.address] == nil && !f.isFree(e.address) {
		return false
	}
	delete(f.further, e.address)
	e.present = false
	f.handOver(e, f.hire(e.address))
	return true
}

// succeed has her leave, and makes her successor with her address as a further one.
func (f *firm) succeed(e *employee) bool {
	if !e.present {
		return false
	}
	next := f.hire(pick(f.life, []string{f.pickNew(), f.pickFree()}))
	e.present, f.further[e.address] = false, next
	f.handOver(e, next)
	return true
}

// drop removes a further address, or gives it to a new person.
func (f *firm) drop(*employee) bool {
	address := pick(f.life, slices.Sorted(maps.Keys(f.further)))
	if delete(f.further, address); address != "" && f.random.IntN(2) == 0 {
		f.hire(address)
	}
	return address != ""
}

// sync saves the list, checks what each has, and lets each make something more.
func (f *firm) sync() {
	var all []mailboxes.Mailbox
	list, listed := map[string]string{}, map[string]*employee{}
	for _, e := range f.staff {
		if !e.present {
			continue
		}
		m := mailboxes.Mailbox{Address: e.address}
		for _, address := range slices.Sorted(maps.Keys(f.further)) {
			if f.further[address] == e {
				m.Addresses, list[address] = append(m.Addresses, address), e.address
			}
		}
		if f.withIDs {
			m.ID = e.id
		}
		all, list[e.address], listed[e.address] = append(all, m), e.address, e
	}
	time.Sleep(time.Second)
	f.syncs = append(f.syncs, pastSync{time.Now(), maps.Clone(f.had)})
	if f.byDirectory {
		f.follow(f.anyPod(), f.customers[0], all)
	} else {
		f.writeList(f.anyPod(), f.customers[0], list)
	}
	time.Sleep(time.Second)
	maps.DeleteFunc(f.had, func(address string, e *employee) bool { return e.present && e.address != address })
	for address, e := range listed {
		if before := f.had[address]; before != nil && before != e {
			before.displaced = true
		}
		f.had[address] = e
	}
	f.listed = listed
	for !f.byDirectory { // he may have made what looks like a rename
		all := f.anyPod().ListQuestions(true)
		i := slices.IndexFunc(all, func(q tenure.Question) bool { return q.Answer != "" && q.Answer != f.findTruth(q) })
		if i < 0 {
			break
		}
		f.answer(all[i], f.findTruth(all[i]))
	}
	if f.check(false); f.random.IntN(2) == 0 {
		f.answerAll()
	}
	if e := pick(f.life, f.staff); e.present {
		f.use(e)
	}
}

func (f *firm) use(e *employee) {
	p, name := f.anyPod(), fmt.Sprintf("t%d.test", len(f.things))
	f.note("  %s for %d at %s", name, e.id, e.address)
	p.file(vault.Copy, e.address, name)
	f.must(p.signIn(e.address), fmt.Sprintf(`POST /lists/%s {"add": {"block": [%q]}}`, e.address, name), nil)
	f.things = append(f.things, thing{name, e.address, e, tenure.Filing{Tenant: "x", Time: time.Now()}})
	if a, _ := p.Factors().Find(e.address); a == nil && e.factor == "" {
		e.factor = name
		f.enrol(e.address, name)
	}
}

func (l *life) enrol(mailbox, id string) {
	a := factor.Authenticator{Version: 1, ID: id, Mailbox: mailbox}
	if err := l.anyPod().Book().Put(context.Background(), settings.Author{Name: mailbox}, settings.Change{Owner: mailbox, Kind: factor.Kind, Value: a.Text()}); err != nil {
		l.fail("%v", err)
	}
}

func (f *firm) findTruth(q tenure.Question) string {
	for _, s := range slices.Backward(f.syncs) {
		if s.at.After(q.Since) {
			continue
		} else if s.had[q.Earlier] == f.listed[q.Mailbox] {
			return tenure.Same
		}
		break
	}
	return tenure.Other
}

func (l *life) answer(q tenure.Question, answer string) {
	l.t.Helper()
	l.note("  %s", q.Say(answer))
	l.must(operatorToken, fmt.Sprintf(`POST /mailboxes/tenant:%s/questions {"ids": [%q], "answer": %q}`, q.Tenant, q.ID, answer), nil)
	time.Sleep(10 * time.Millisecond)
}

// answerAll answers until nothing is open. An answer can bring up an earlier question.
func (f *firm) answerAll() {
	for open := f.anyPod().ListQuestions(false); len(open) > 0; open = f.anyPod().ListQuestions(false) {
		q := pick(f.life, open)
		truth := f.findTruth(q)
		if f.random.IntN(3) == 0 {
			f.done["correction"]++
			f.answer(q, map[string]string{tenure.Same: tenure.Other, tenure.Other: tenure.Same}[truth])
		}
		f.done[truth]++
		f.answer(q, truth)
	}
	f.check(true)
}

// check fails if somebody has another's things. With isSettled she must have all her own. Her second factor is her
// own unless a question about her is open.
func (f *firm) check(isSettled bool) {
	for _, address := range slices.Sorted(maps.Keys(f.listed)) {
		e, p := f.listed[address], f.anyPod()
		key, filedUnder := p.signIn(address), tenure.ListFiledUnder(p, address)
		var page struct {
			Copies []struct{ Subject string }
			Block  []struct{ Entry string }
		}
		f.must(key, "GET /copies", &page)
		f.must(key, "GET /lists/"+address, &page)
		for _, t := range f.things {
			mailbox, standing := tenure.Place(p, t.filed, t.report)
			for what, has := range map[string]bool{
				"mail":   slices.Contains(page.Copies, struct{ Subject string }{t.name}),
				"entry":  slices.Contains(page.Block, struct{ Entry string }{t.name}),
				"report": standing == tenure.Owned && mailbox == address && slices.Contains(filedUnder, t.filed),
			} {
				if isHers := t.owner == e; has && !isHers || !has && isHers && isSettled && !e.displaced {
					f.fail("%d at %s has the %s %s of %d: %t", e.id, address, what, t.name, t.owner.id, has)
				}
			}
		}
		id := ""
		if a, _ := p.Factors().Find(address); a != nil {
			id = a.ID
		}
		isAsked := slices.ContainsFunc(p.ListQuestions(false), func(q tenure.Question) bool { return q.Mailbox == address })
		if !e.displaced && id != e.factor && (isSettled || !isAsked) {
			f.fail("%d at %s has the second factor %q, and hers is %q", e.id, address, id, e.factor)
		}
	}
}
