package mailboxes

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sluice/policy"
)

func newList() List {
	return List{Index: new(Index), Tenant: "school", Owns: func(domain string) bool { return domain == "school.test" || domain == "annex.test" }}
}

// box returns the Mailbox of "ann a.smith admin". Addresses without a domain are at school.test.
func box(text string) (m Mailbox) {
	for i, word := range strings.Fields(text) {
		address := word
		if !strings.Contains(word, "@") {
			address += "@school.test"
		}
		switch {
		case i == 0:
			m.Address = address
		case word == Admin || word == Helpdesk:
			m.Role = word
		default:
			m.Addresses = append(m.Addresses, address)
		}
	}
	return m
}

func boxes(text string) (all []Mailbox) {
	for one := range strings.SplitSeq(text, ",") {
		if one != "" {
			all = append(all, box(one))
		}
	}
	return all
}

func pupils(n int) (all []Mailbox) {
	for i := range n {
		all = append(all, box(fmt.Sprint("u", i)))
	}
	return all
}

// show is the opposite of boxes, for the whole list.
func (l List) show() string {
	page, _ := l.Page("", "", MaxAddresses)
	var all []string
	for _, m := range page {
		all = append(all, strings.Join(strings.Fields(m.Address+" "+strings.Join(m.Addresses, " ")+" "+m.Role), " "))
	}
	return strings.ReplaceAll(strings.Join(all, ","), "@school.test", "")
}

// apply carries out a plan by way of the stored format.
func (l List) apply(p *Plan, err error) *Plan {
	if err != nil {
		panic(err)
	}
	l.Index.Update(func(u Update) {
		for _, c := range p.Changes {
			u.Set(Change{c.Address, c.Source, ParseEntry(c.Entry.Value())})
		}
	})
	return p
}

func TestEdit(t *testing.T) {
	const start = "ann a.smith,it admin,tom"
	for _, c := range []struct{ add, remove, want string }{
		{"Bea@School.Test b@annex.test helpdesk", "", "ann a.smith,bea b@annex.test helpdesk,it admin,tom"},
		{"ann annie", "", "ann annie,it admin,tom"},
		{"ann ann a.smith a.smith,tom,tom", "", start},
		{"", "ann@school.test", "it admin,tom"},
		{"", "a.smith@school.test nobody@school.test", "ann,it admin,tom"},
		{"ann a.smith tom", "", "ann a.smith tom,it admin"},
		{"ann,tom a.smith", "", "ann,it admin,tom a.smith"},
		{"a.smith ann", "ann@school.test", "a.smith ann,it admin,tom"},
		{"a.smith ann", "", "a.smith ann,it admin,tom"},
		{"anna ann a.smith", "", "anna a.smith ann,it admin,tom"},
		{"tom a.smith", "", "a.smith@school.test: This is an additional address of ann@school.test"},
		{"a.smith", "", "a.smith@school.test: This is an additional address"},
		{"tom ann", "", "ann@school.test: This is a mailbox with additional addresses"},
		{"bea x,tom x", "", "x@school.test: This address is given twice"},
		{"bea dr@clinic.test", "", "dr@clinic.test: This address is not in the domains"},
		{"", "dr@clinic.test", "dr@clinic.test: This address is not in the domains"},
		{"a:b", "", "a:b@school.test: This is not a mail address"},
		{"bea@annex.test，x", "", "bea@annex.test，x: This is not a mail address"},
	} {
		l := newList()
		l.apply(l.Replace(boxes(start)))
		plan, err := l.Edit(boxes(c.add), strings.Fields(c.remove))
		if wrong, ok := errors.AsType[*Invalid](err); ok {
			if got := wrong.Field + ": " + wrong.Reason; !strings.HasPrefix(got, c.want) {
				t.Errorf("%+v: %s", c, got)
			}
		} else if l.apply(plan, err); l.show() != c.want {
			t.Errorf("%+v: %s", c, l.show())
		}
	}
}

func TestLimits(t *testing.T) {
	var many []string
	for _, m := range pupils(MaxFurther + 1) {
		many = append(many, m.Address)
	}
	for want, all := range map[string][]Mailbox{
		"role must be":    {{Address: "a@school.test", Role: "operator"}},
		"1000 additional": {{Address: "a@school.test", Addresses: many}},
		"100 members":     {{Address: "a@school.test", Members: many[:MaxMembers+1]}},
		"not in the":      {{Address: "a@school.test", Members: []string{"dr@clinic.test"}}},
		"not a mail add":  {box(strings.Repeat("a", MaxAddress))},
	} {
		if _, err := newList().Replace(all); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	full := newList()
	full.apply(full.Replace(pupils(10)))
	for sorted := full.Index.tenants["school"].sorted; sorted.Len() < MaxAddresses; { // quicker than real entries
		sorted.ReplaceOrInsert(strconv.Itoa(1e6 + sorted.Len()))
	}
	if _, err := full.Edit(boxes("ann"), nil); err == nil {
		t.Error("a full list takes another mailbox")
	}
	if p, err := full.Edit(boxes("ann"), []string{"u7@school.test"}); err != nil || len(p.Changes) != 2 {
		t.Errorf("one for another: %v", err)
	}
}

func TestTooMany(t *testing.T) {
	for _, c := range []struct {
		before, after int
		want          bool
	}{{11, 1, false}, {12, 1, true}, {55, 44, false}, {54, 43, true}, {1000, 800, false}, {1000, 799, true}} {
		hand, read := newList(), newList()
		hand.apply(hand.Replace(pupils(c.before)))
		read.apply(read.Follow(pupils(c.before), false))
		byHand, byReading := hand.apply(hand.Replace(pupils(c.after))), read.apply(read.Follow(pupils(c.after), false))
		if byHand.TooMany != c.want || byReading.TooMany != c.want || (read.Size() == c.before) != c.want {
			t.Errorf("%+v: by hand %t, by a reading %t, which leaves %d", c, byHand.TooMany, byReading.TooMany, read.Size())
		}
	}
	l, rich := newList(), pupils(20)
	for i := range rich {
		rich[i].Addresses = []string{"x" + rich[i].Address}
	}
	l.apply(l.Follow(rich, false))
	if p := l.apply(l.Follow(pupils(20), false)); !p.TooMany || l.Size() != 40 {
		t.Errorf("a reading without any further address leaves %d", l.Size())
	}
}

func TestFollow(t *testing.T) {
	l := newList()
	l.apply(l.Edit(boxes("ann annie helpdesk,guest"), nil))
	reading := boxes("ann a.smith,bea b admin,it admin,tom t")
	l.apply(l.Follow(append(pupils(20), reading...), false))
	if p := l.apply(l.Follow(append(pupils(20), reading...), false)); len(p.Changes) > 0 {
		t.Errorf("the same again: %v", p.Changes)
	}
	withoutPupils := func() string { got, _, _ := strings.Cut(l.show(), ",u0"); return got }
	if got := withoutPupils(); got != "ann a.smith annie helpdesk,bea b admin,guest,it admin,tom t" {
		t.Errorf("both sources: %s", got)
	}
	// Bea and the pupils are missing, Tom has become admin and has taken an address.
	short := boxes("ann a.smith,it,new n admin,tom t b admin")
	l.apply(l.Follow(short, false))
	if got := withoutPupils(); got != "ann a.smith annie helpdesk,b,bea,guest,it,new n,tom t" || !l.Has("u7@school.test") {
		t.Errorf("a doubted reading: %s", got)
	}
	if p := l.apply(l.Follow(short, false)); len(p.Changes) > 0 || !p.TooMany {
		t.Errorf("the same doubted reading again: %+v", p)
	}
	if l.apply(l.Follow(short, true)); l.show() != "ann a.smith annie helpdesk,guest,it,new n admin,tom b t admin" {
		t.Errorf("with force: %s", l.show())
	}
	if p := l.apply(l.Follow(nil, false)); !p.TooMany || l.show() != "ann a.smith annie helpdesk,guest,it,new n,tom b t" {
		t.Errorf("an empty reading of a small directory: %s", l.show())
	}
	if l.apply(l.Follow(nil, true)); l.show() != "ann annie helpdesk,guest" {
		t.Errorf("an empty reading with force: %s", l.show())
	}
}

func TestPage(t *testing.T) {
	l := newList()
	l.apply(l.Replace(boxes("ann a.smith,bea b@annex.test,it admin,x@annex.test y,zoe")))
	for _, c := range []struct {
		from, search string
		want         string
	}{
		{"", "", "ann bea, it"}, {"it@school.test", "", "it x, zoe"}, {"zoe@school.test", "", "zoe, "},
		{"", "SMITH", "ann, "}, {"", "admin", "it, "}, {"", "annex", "bea x, "}, {"", "nobody", ", "},
	} {
		page, next := l.Page(c.from, c.search, 2)
		var names []string
		for _, m := range page {
			names = append(names, split(m.Address).Local)
		}
		if got := strings.Join(names, " ") + ", " + split(next).Local; got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
	if l.Count() != 5 {
		t.Errorf("%d mailboxes", l.Count())
	}
	l.Owns = func(domain string) bool { return domain == "school.test" }
	if l.show() != "ann a.smith,bea,it admin,y,zoe" || l.Count() != 5 {
		t.Errorf("without a domain: %s", l.show())
	}
	if l.Tenant = "heir"; l.show() != "" || l.Index.Role("heir", "it@school.test") != "" {
		t.Errorf("the domain's next owner has %s", l.show())
	}
}

func TestDecides(t *testing.T) {
	l := newList()
	file, has, current := Server, false, false
	l.Index.SetRules(Rules{func(string) string { return file }, func(string, uint64) (bool, bool) { return has, current }})
	tenants := map[string]string{"school.test": "school", "annex.test": "school"}
	want := func(when, domain string, want bool) {
		t.Helper()
		if got := l.Index.Decides("school", domain, func(d string) string { return tenants[d] }); got != want {
			t.Errorf("%s: %t", when, got)
		}
	}
	set := func(value string) { l.Index.Update(func(u Update) { u.SetTenant("school", value, "") }) }
	set(Listed)
	want("an empty list", "school.test", false)
	l.apply(l.Follow(boxes("ann"), false))
	want("listed", "school.test", true)
	want("a domain without mailboxes", "annex.test", true)
	set("")
	want("the default", "school.test", false)
	file = Listed
	want("listed in the file", "school.test", true)
	set(Server)
	want("changed back by a person", "school.test", false)
	set("")
	has = true
	want("a directory that fails", "school.test", false)
	current = true
	want("a directory that works", "school.test", true)
	want("a domain that the reading lacks", "annex.test", false)
	has, tenants["school.test"] = false, "heir"
	want("only mailboxes of a former domain", "annex.test", false)
}

// Whatever entries arrive in whatever order, the Index depends only on the last ones, and each address has one place.
func TestIndexFollowsAnyChanges(t *testing.T) {
	address := rapid.SampledFrom([]string{"a@school.test", "b@school.test", `"c d"@annex.test`, "d@annex.test"})
	rapid.Check(t, func(t *rapid.T) {
		l, fresh := newList(), newList()
		for range rapid.IntRange(0, 30).Draw(t, "changes") {
			c := Change{Address: address.Draw(t, "address"), Source: Source(rapid.IntRange(0, 1).Draw(t, "source"))}
			if tenant := rapid.SampledFrom([]string{"school", "school", "heir", "-"}).Draw(t, "tenant"); tenant != "-" {
				c.Entry = Entry{listed: true, tenant: tenant, of: rapid.OneOf(rapid.Just(""), address).Draw(t, "of")}
			}
			l.apply(&Plan{Changes: []Change{c}}, nil)
		}
		listed := map[string]int{}
		for a, p := range l.Index.addresses {
			fresh.apply(&Plan{Changes: []Change{{a, Hand, p[Hand]}, {a, Directory, p[Directory]}}}, nil)
			if l.Has(a) {
				listed[a] = 1
			}
		}
		places := map[string]int{}
		page, _ := l.Page("", "", 10)
		for _, m := range page {
			for _, a := range append(m.Addresses, m.Address) {
				places[a]++
				if got, _ := l.Index.MailboxOf("school", split(a)); got != split(m.Address) {
					t.Fatalf("%s is listed under %s, but belongs to %s", a, m.Address, got.Local)
				}
			}
		}
		if l.show() != fresh.show() || l.Size() != fresh.Size() || l.Index.Sum("school") != fresh.Index.Sum("school") || !reflect.DeepEqual(places, listed) {
			t.Fatalf("%s, want %s; places %v", l.show(), fresh.show(), places)
		}
	})
}

func TestLookUpAllocatesNothing(t *testing.T) {
	l := newList()
	l.apply(l.Replace(boxes("ann a.smith")))
	if n := testing.AllocsPerRun(10, func() { l.Index.MailboxOf("school", policy.Mailbox{Local: "A.Smith", Domain: "school.test"}) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkOneChange(b *testing.B) {
	for _, n := range []int{500, 50_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			l := newList()
			l.apply(l.Replace(pupils(n)))
			for i := 0; b.Loop(); i++ {
				l.apply(l.Edit(boxes(fmt.Sprint("ann a", i%2)), nil))
			}
		})
	}
}

// What a list shows must be accepted again, by a program and by the form Edit.
func TestMembersLeaveWithTheirDomain(t *testing.T) {
	l := newList()
	l.apply(l.Replace([]Mailbox{{Address: "team@school.test", Members: []string{"ann@annex.test", "tom@school.test"}}}))
	l.Owns = func(domain string) bool { return domain == "school.test" }
	page, _ := l.Page("", "", 1)
	if _, err := l.Replace(page); err != nil || !reflect.DeepEqual(page[0].Members, []string{"tom@school.test"}) {
		t.Errorf("%v: %v", page, err)
	}
}
