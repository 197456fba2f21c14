package tenure

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// filed returns the Filing of an older version, by its time in microseconds.
func filed(tenant string, at int64) Filing { return Filing{Tenant: tenant, Time: time.UnixMicro(at)} }

// stamped returns a Filing whose time must not matter.
func stamped(tenant string, s Stamp) Filing {
	return Filing{Tenant: tenant, Time: time.UnixMicro(1), Stamp: &s}
}

func TestSpanHas(t *testing.T) {
	past, present := Span{Name: "a", Number: 1, Since: 100, Until: 200}, Span{Name: "a", Number: 2, Since: 200}
	for what, c := range map[string]struct {
		Span
		Filing
		want bool
	}{
		"no limits":                  {Span{Name: "a"}, filed("a", -5), true},
		"another tenant":             {Span{Name: "a"}, filed("b", 150), false},
		"before it":                  {past, filed("a", 99), false},
		"at its beginning":           {past, filed("a", 100), true},
		"just before its end":        {past, filed("a", 199), true},
		"at its end":                 {past, filed("a", 200), false},
		"its number":                 {past, stamped("a", Stamp{Tenant: 1}), true},
		"that of another name":       {past, stamped("b", Stamp{Tenant: 1}), false},
		"an earlier holder's":        {present, stamped("a", Stamp{Tenant: 1}), false},
		"a later holder's":           {past, stamped("a", Stamp{Tenant: 2}), false},
		"a number that records lack": {present, stamped("a", Stamp{Tenant: 3}), true},
	} {
		if got := c.Has(c.Filing); got != c.want {
			t.Errorf("%s: %t", what, got)
		}
	}
}

// school has the domain school.test. Addresses that it does not name have always been the same person's.
type school struct {
	aliases map[string]string
	tenures map[string]Tenure
}

func (school) TenantOf(domain string) (string, bool) { return "school", domain == "school.test" }

func (s school) Mailbox(address string) string { return cmp.Or(s.aliases[address], address) }

func (s school) Addresses(mailbox string) []string {
	all := []string{mailbox}
	for _, alias := range slices.Sorted(maps.Keys(s.aliases)) {
		if s.aliases[alias] == mailbox {
			all = append(all, alias)
		}
	}
	return all
}

func (s school) TenureOf(owner string) Tenure {
	t := s.tenures[owner]
	t.Spans = Whole("school").Spans
	return t
}

func TestPlace(t *testing.T) {
	const ann, bea, cem = "ann@school.test", "bea@school.test", "cem@school.test"
	names := school{
		aliases: map[string]string{
			"a@school.test": ann, "ann@formerly.test": ann, "left@school.test": ann, "info@school.test": bea, "b@school.test": bea,
			"away@school.test": "ann@other.test", cem: ann,
		},
		tenures: map[string]Tenure{
			bea: {Number: 1, Since: 100}, cem: {Number: 1, Since: 100}, "left@school.test": {Lent: 100, To: ann}, "info@school.test": {To: bea},
		},
	}
	early, late := filed("school", 99), filed("school", 100)
	for _, c := range []struct {
		what, address string
		Filing
		mailbox string
		want    Standing
	}{
		{"her own", ann, early, ann, Owned},
		{"of another tenant", ann, filed("shop", 99), ann, Stray},
		{"the domain has no route", "ann@other.test", early, "ann@other.test", Stray},
		{"since she has the address", bea, late, bea, Owned},
		{"before that", bea, early, bea, Former},
		{"with her number", bea, stamped("school", Stamp{Mailbox: 1}), bea, Owned},
		{"with a number that records lack", bea, stamped("school", Stamp{Mailbox: 2}), bea, Owned},
		{"with the number before hers", bea, stamped("school", Stamp{}), bea, Former},
		{"under another name of hers", "a@school.test", early, ann, Owned},
		{"the same, but of another tenant", "a@school.test", filed("shop", 99), "a@school.test", Stray},
		{"an alias needs no route", "ann@formerly.test", early, ann, Owned},
		{"a further address came with her", "b@school.test", early, bea, Owned},
		{"an alias that was somebody else's address", cem, early, cem, Former},
		{"an address that was made to lead to her", "left@school.test", early, "left@school.test", Lent},
		{"an alias of the file, since she has the mailbox", "info@school.test", late, bea, Owned},
		{"the same, before that", "info@school.test", early, "info@school.test", Lent},
		{"an alias that leads outside", "away@school.test", early, "away@school.test", Lent},
	} {
		if mailbox, got := Place(names, c.address, c.Filing); mailbox != c.mailbox || got != c.want {
			t.Errorf("%s: %s, %d; want %s, %d", c.what, mailbox, got, c.mailbox, c.want)
		}
	}
}

func TestListFiledUnder(t *testing.T) {
	const susan, sue, first, lent = "susan@school.test", "sue@school.test", "s@school.test", "ann@school.test"
	names := school{
		aliases: map[string]string{sue: susan, lent: susan},
		tenures: map[string]Tenure{
			sue: {Formerly: []string{first}}, lent: {Lent: 100},
			first: {Number: 1, Since: 100, Renames: []Rename{{End: Start{1, 100}, Tenant: "school", To: sue}}},
		},
	}
	if got := ListFiledUnder(names, susan); !slices.Equal(got, []string{susan, sue, first}) {
		t.Errorf("%v", got)
	}
	if mailbox, s := Place(names, first, filed("school", 99)); mailbox != susan || s != Owned {
		t.Errorf("what is filed under her first name is of %s, %d", mailbox, s)
	}
}

func TestIsWhole(t *testing.T) {
	if whole := Whole("a"); !whole.IsWhole() {
		t.Error("a name that has always been the tenant's is not whole")
	}
	for _, not := range []Tenure{
		{}, {Spans: []Span{{Name: "a"}}, Mark: "1"}, {Spans: []Span{{Name: "a"}, {Name: "b"}}},
		{Spans: []Span{{Name: "a", Since: 1}}}, {Spans: []Span{{Name: "a", Number: 1}}},
	} {
		if not.IsWhole() {
			t.Errorf("%+v is whole", not)
		}
	}
}

func TestJoinAndSplit(t *testing.T) {
	// Pods of other versions read these texts.
	for text, spans := range map[string][]Span{
		"a":                                   {{Name: "a"}},
		"a\x001" + `[{"name":"a","since":5}]`: {{Name: "a", Since: 5}},
		"a\x001" + `[{"name":"a"},{"name":"b","until":5}]`: {{Name: "a"}, {Name: "b", Until: 5}},
		"a\x001null": nil,
	} {
		if joined, split := Join("a", spans), Split(text); joined != text || !slices.Equal(split, spans) {
			t.Errorf("%q, %v; want %q, %v", joined, split, text, spans)
		}
	}
	if spans := Split("a\x001" + `[{"name":"a","since":"5"}]`); spans != nil {
		t.Errorf("a text that cannot be read gives the mail of %v", spans)
	}
}

func TestNoLimitIsTheZeroTime(t *testing.T) {
	if !Time(0).IsZero() || Time(5).UnixMicro() != 5 {
		t.Errorf("%v, %v", Time(0), Time(5))
	}
}

func TestPassagesNameWhoHasWhat(t *testing.T) {
	for want, p := range map[string]Passage{
		"The tenant a is called b now":                                {Event: Renamed, From: "a", To: "b"},
		"The tenant b has none of the domains":                        {Event: Reused, To: "b"},
		"The tenant b has its earlier domains again":                  {Event: Returned, To: "b"},
		"x.test has moved from the tenant a to the main organisation": {Event: Moved, Domain: "x.test", From: "a"},
		"x.test of the tenant a has no route":                         {Event: Dropped, Domain: "x.test", From: "a"},
	} {
		if !strings.Contains(p.String(), want) {
			t.Errorf("%q lacks %q", p, want)
		}
	}
}
