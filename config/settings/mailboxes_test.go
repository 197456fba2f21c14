package settings

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	lists "sluice/config/tenant/mailboxes"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/test/smtptest"
)

func schoolList(b *Book) lists.List {
	return lists.List{Index: b.MailboxIndex(), Tenant: "school", Owns: func(string) bool { return true }}
}

func putMailboxes(t testing.TB, b *Book, add ...lists.Mailbox) error {
	t.Helper()
	plan, err := schoolList(b).Edit(add, nil)
	if err != nil {
		t.Fatal(err)
	}
	return b.PutMailboxes(t.Context(), "it", plan)
}

func mailbox(address string, further ...string) lists.Mailbox {
	return lists.Mailbox{Address: address, Addresses: further}
}

func TestMailboxesInPolicy(t *testing.T) {
	b, reject := Open(Config{}), 33.0
	s, err := b.Policy(policy.Settings{
		Routes:    []policy.Route{{Name: "r", Domains: []string{"school.test", "annex.test", "firm.test"}, Servers: []policy.Server{{Address: "mx.test:25"}}}},
		Tenants:   []policy.Tenant{{Name: "school", Domains: []string{"school.test", "annex.test"}, Level: policy.Level{Contact: "help@school.test"}}},
		Mailboxes: map[string]policy.Level{"ann@school.test": {Thresholds: policy.Thresholds{Reject: &reject}}},
		Aliases:   map[string]string{"info@school.test": "a.smith@annex.test", "old@school.test": "tom@firm.test"},
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	at := func(address string) policy.Mailbox { m, _ := policy.ParseMailbox(address); return m }
	if err := b.Put(t.Context(), Author{Name: "it"}, Change{Owner: "tenant:school", Kind: Recipients, Value: "listed"}); err != nil || s.LacksMailbox(at("x@school.test")) {
		t.Fatalf("an empty list refuses, or %v", err)
	}
	// The last is left from the time when firm.test was the school's.
	if err := putMailboxes(t, b, mailbox("ann@school.test", "a.smith@annex.test", "postmaster@annex.test", "x@firm.test"), mailbox("old@school.test", "older@school.test"),
		mailbox("tom@firm.test", "tom@school.test")); err != nil {
		t.Fatal(err)
	}
	if !b.IsCurrent(s) {
		t.Error("mailboxes need a new Snapshot")
	}
	ann := at("ann@school.test")
	for address, want := range map[string]string{
		"a.smith@annex.test": "ann@school.test", "A.Smith+shop@annex.test": "ann@school.test", "info@school.test": "ann@school.test",
		"x@firm.test": "x@firm.test", "tom@school.test": "tom@school.test", "older@school.test": "older@school.test",
	} {
		if got := string(s.Person(at(address)).AppendAddress(nil)); got != want || (s.Scope(at(address)) == s.Scope(ann)) != (want == "ann@school.test") {
			t.Errorf("%s belongs to %s, or has other settings than that", address, got)
		}
	}
	if _, rewritten := s.Alias(at("a.smith@annex.test")); rewritten || !s.Scope(at("postmaster@annex.test")).Postmaster() || len(s.AliasesThrough(ann)) != 3 {
		t.Errorf("rewritten: %t, or no postmaster, or not 3 addresses: %d", rewritten, len(s.AliasesThrough(ann)))
	}
	if err := b.Put(t.Context(), Author{Name: "ann"}, Change{Owner: "a.smith@annex.test", Kind: Block, Name: "rival.test", Value: yes}); err != nil || len(b.Of("ann@school.test", Block)) != 1 {
		t.Errorf("the lists are not shared: %v", err)
	}
	for address, want := range map[string]bool{
		"nobody@school.test": true, "ann@annex.test": true, "nobody+ann@school.test": true,
		"ANN+x@school.test": false, "info@school.test": false, "info+x@school.test": false, "PostMaster@school.test": false, "help@school.test": false, "nobody@firm.test": false,
	} {
		if s.LacksMailbox(at(address)) != want {
			t.Errorf("%s is refused: %t", address, !want)
		}
	}
	if !s.HasMailbox(at("a.smith+x@annex.test")) || s.HasMailbox(at("nobody@school.test")) || s.HasMailbox(at("x@firm.test")) {
		t.Error("HasMailbox is wrong")
	}
}

func TestMailboxesReachAllPodsAndLast(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		store := newFaulty("s")
		w := newWorld(t, store)
		pods := w.grow(2)
		var many []lists.Mailbox
		for i := range 30 {
			many = append(many, mailbox(fmt.Sprintf("u%d@school.test", i)))
		}
		many[7].Role = lists.Admin
		source := `{"password":"` + strings.Repeat("ä", 5000) + `"}`
		if err := errors.Join(putMailboxes(t, pods[0].Book, many...), pods[0].Put(t.Context(), Author{Name: "ops"}, LDAPChanges("tenant:school", source)...)); err != nil {
			t.Fatal(err)
		}
		changes := fmt.Sprint(pods[1].Changes(Filter{}))
		if schoolList(pods[1].Book).Size() != 30 || !strings.Contains(changes, "30 addresses added") || !strings.Contains(changes, "u7@school.test added, with the role admin") ||
			strings.Contains(changes, "u8@") || strings.Contains(changes, "ä") {
			t.Errorf("the other pod has %d addresses, and the changes %.600s", schoolList(pods[1].Book).Size(), changes)
		}
		pods[0].kill()
		pods[1].kill()
		b := w.grow(1)[0].Book
		time.Sleep(time.Minute)
		if b.MailboxIndex().Role("school", "u7@school.test") != lists.Admin || b.MailboxIndex().Directory("school") != source {
			t.Error("lost in a restart")
		}
		store.down()
		if err := putMailboxes(t, b, mailbox("new@school.test")); !errors.Is(err, ErrNotSaved) || schoolList(b).Size() != 30 {
			t.Errorf("without a store: %v", err)
		}
	})
}

func TestRemovalsTakeMailboxes(t *testing.T) {
	b := Open(Config{})
	put := func(changes ...Change) {
		t.Helper()
		if err := b.Put(t.Context(), Author{Name: "ops"}, changes...); err != nil {
			t.Fatal(err)
		}
	}
	put(Change{Owner: "tenant:school", Kind: Tenant, Value: yes}, Change{Owner: "school.test", Kind: Domain, Value: "school"}, Change{Owner: "annex.test", Kind: Domain, Value: "school"})
	put(LDAPChanges("tenant:school", "{}")...)
	if err := putMailboxes(t, b, mailbox("ann@school.test", "ann@annex.test"), mailbox("tom@annex.test", "tom@school.test")); err != nil {
		t.Fatal(err)
	}
	put(Change{Owner: "annex.test", Kind: Domain})
	if page, _ := schoolList(b).Page("", "", 10); fmt.Sprint(page) != "[{ann@school.test []  []   0} {tom@school.test []  []   0}]" {
		t.Errorf("without a domain: %v", page)
	}
	if put(Change{Owner: "tenant:school", Kind: Tenant}); schoolList(b).Size() > 0 || b.MailboxIndex().Directory("school") != "" {
		t.Error("mailboxes or the directory outlive their tenant")
	}
}

func BenchmarkPutMailbox(b *testing.B) {
	for _, n := range []int{500, 50_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			book, all := Open(Config{}), make([]lists.Mailbox, n)
			for i := range all {
				all[i] = mailbox(fmt.Sprintf("u%d@school.test", i))
			}
			_ = putMailboxes(b, book, all...)
			for i := 0; b.Loop(); i++ {
				_ = putMailboxes(b, book, mailbox(fmt.Sprintf("new%d@school.test", i%100_000)))
			}
		})
	}
}

func TestALoanOfAnyLengthEndsWithAQuestion(t *testing.T) {
	const ann, bob = "ann@school.test", "bob@school.test"
	for _, loan := range []time.Duration{time.Minute, 400 * day} {
		now := time.Now()
		b := Open(Config{Now: func() time.Time { return now }})
		saveAll(t, b, Change{Owner: ann, Kind: Block, Name: "rival.test", Value: yes})
		wait := func(d time.Duration) {
			now = now.Add(d)
			b.memory.forget(horizon(now))
		}
		for i, list := range [][]lists.Mailbox{{mailbox(ann), mailbox(bob)}, {mailbox(bob, ann)}, {mailbox(ann), mailbox(bob)}} {
			plan, err := schoolList(b).Edit(list, []string{ann, bob})
			if err != nil || b.PutMailboxes(t.Context(), "it", plan) != nil {
				t.Fatal(i, err)
			}
			wait(loan)
		}
		for _, answer := range []string{"", tenure.Same, tenure.Other} {
			if answer != "" {
				q := tenure.Question{ID: b.deeds.of(ann).Doubts[0].id(ann), Mailbox: ann, Earlier: ann}
				if err := b.PutMailboxes(t.Context(), "it", &lists.Plan{Tenant: "school", Answers: []lists.Answer{{Question: q, Given: answer}}}); err != nil {
					t.Fatal(err)
				}
			}
			start, entries := b.People().TenureOf("school", ann).FindStart(), b.Of(ann, Block)
			if isSame := answer == tenure.Same; (start.Number == 0) != isSame || (len(entries) == 1) != isSame {
				t.Errorf("after %v and the answer %q her mail begins at %+v, and she has %v", loan, answer, start, entries)
			}
		}
	}
}

func TestSignOutIsForgottenInTheEnd(t *testing.T) {
	const ann = "ann@school.test"
	now := time.Now()
	b := Open(Config{Now: func() time.Time { return now }})
	saveAll(t, b, Change{Owner: ann, Kind: tenure.SignedOut, Name: ann, Value: yes})
	if b.memory.forget(horizon(now.Add(tenure.SignOutLife))); b.findSessionsEnd(ann) == 0 {
		t.Error("it is forgotten while links may be valid")
	}
	if b.memory.forget(horizon(now.Add(tenure.SignOutLife + auditTime + 2*day))); !b.memory.empty() {
		t.Error("the address stays")
	}
}
