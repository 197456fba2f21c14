package policy

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"sluice/policy/banlist"
)

// intern lists the settings by hand. If it forgets one, mailboxes that differ only in it share a
// Scope, and so one of them has the other's setting.
func TestEachSettingChangesTheID(t *testing.T) {
	list, reject := listOf(t, "a.test"), Reject
	other := map[string]Level{ // by the path of the one field that it sets
		"Thresholds.Tag":        {Thresholds: Thresholds{Tag: points(4)}},
		"Thresholds.Quarantine": {Thresholds: Thresholds{Quarantine: points(9)}},
		"Thresholds.Reject":     {Thresholds: Thresholds{Reject: points(14)}},
		"Thresholds.Greylist":   {Thresholds: Thresholds{Greylist: points(2)}},
		"Sensitivity":           {Sensitivity: "strict"},
		"Digest.At":             {Digest: &Digest{At: []string{}}},
		"Digest.Zone":           {Digest: &Digest{Zone: "Europe/Berlin"}},
		"Digest.Full":           {Digest: &Digest{Full: new(true)}},
		"Digest.To":             {Digest: &Digest{To: "a@y.test"}},
		"Greylist.Mode":         {Greylist: Greylist{Mode: GreylistAll}},
		"Greylist.Delay":        {Greylist: Greylist{Delay: time.Hour}},
		"SubjectMark":           {SubjectMark: new("[x]")},
		"Contact":               {Contact: "https://y.test/help"},
		"Quarantine":            {Quarantine: "q"},
		"Copies":                {Copies: new(true)},
		"Rules":                 {Rules: map[string]RuleSetting{"a.b": {Score: points(1)}}},
		"UserRules":             {UserRules: []UserRule{{Name: "a", When: "size > 1", Action: &reject}}},
		"Allow":                 {Allow: list},
		"Block":                 {Block: list},
		"AllowFirst":            {AllowFirst: list},
		"BlockFirst":            {BlockFirst: list},
		"Forgive":               {Forgive: []Forgiveness{{list, []string{"a.b"}}}},
		"ProtectedNames":        {ProtectedNames: []ProtectedName{{Name: "Ann"}}},
		"Banned.Words":          {Banned: banlist.Entries{Words: []string{"ab"}}},
		"Banned.Links":          {Banned: banlist.Entries{Links: []string{"a.test"}}},
		"Groups":                {Groups: []Group{{Name: "a", Members: []string{"other@y.test"}, Level: Level{Soft: true}}}},
		"Ambiguity":             {Ambiguity: RejectAmbiguous},
		"OverLimit":             {OverLimit: TagOver},
		"Unscannable":           {Unscannable: Open},
		"Attachments":           {Attachments: &Opaque{Name: "other"}},
		"Outgoing":              {Outgoing: &OutgoingLevel{LeakCards: new(1)}},
		"Soft":                  {Soft: true},
		"Shadow":                {Shadow: true},
	}
	check := func(path string, index ...int) {
		level, ok := other[path]
		if !ok || reflect.ValueOf(level).FieldByIndex(index).IsZero() {
			t.Errorf("Level.%s needs a row in this test", path)
			return
		}
		s := mustNew(t, Settings{
			Routes:    []Route{relay("main", "y.test"), relay("q")},
			Level:     Level{Thresholds: Thresholds{Tag: points(5), Reject: points(15)}, Greylist: Greylist{Mode: GreylistDoubt}, Quarantine: AtSender, Groups: level.Groups},
			Mailboxes: map[string]Level{"plain@y.test": {}, "other@y.test": level},
		})
		if s.Scope(Mailbox{"plain", "y.test"}).ID() == s.Scope(Mailbox{"other", "y.test"}).ID() {
			t.Errorf("Level.%s does not change the ID", path)
		}
	}
	for i, f := range reflect.VisibleFields(reflect.TypeFor[Level]()) {
		if f.Name == "AliasOf" { // it chooses the Scope of another address: see TestAliasDomainJoinsAddresses
			continue
		}
		inner := f.Type
		if inner == reflect.TypeFor[*Digest]() {
			inner = inner.Elem()
		}
		if inner.Kind() != reflect.Struct {
			check(f.Name, i)
			continue
		}
		for j, g := range reflect.VisibleFields(inner) {
			check(f.Name+"."+g.Name, i, j)
		}
	}
}

// What people are shown is what mail is judged by, and Own says where it comes from.
func TestInForce(t *testing.T) {
	settings := estate()
	settings.Routes = append(settings.Routes, relay("books", "Bücher.test"))
	settings.DomainLevels["BÜCHER.test."] = Level{Thresholds: Thresholds{Tag: points(7)}}
	settings.Mailboxes["Ann@bücher.test"] = Level{Thresholds: Thresholds{Tag: points(8)}}
	tag := func(n float64) func(*Level) { return func(l *Level) { l.Thresholds.Tag = &n } }
	mark := func(l *Level) { l.SubjectMark = new("[x]") }
	settings.Edits = map[string]func(*Level){
		"tenant:two": tag(9), "tenant:gone": tag(99), "e.y.test": mark, "z.test": tag(10), "new@q.test": tag(11), "m@y.test": mark,
	}
	s := mustNew(t, settings)
	for _, c := range []struct {
		owner  string
		tag    float64
		own    bool
		source Source
	}{
		{"tenant:", 5, true, Source{}},
		{"tenant:one", 4, true, Source{}},
		{"tenant:two", 9, true, Source{}}, // only a route names it
		{"tenant:gone", 5, false, Source{}},
		{"y.test", 3, true, Source{"one", "y.test"}},
		{"sub.y.test", 2, true, Source{"one", ".y.test"}},
		{"e.y.test", 2, true, Source{"one", ".y.test"}}, // an edit keeps the pattern's settings
		{"x.y.test", 4, true, Source{"one", "x.y.test"}},
		{"z.test", 10, true, Source{"", "z.test"}},
		{"q.test", 5, false, Source{}},
		{"b.r.test", 9, false, Source{}},
		{"xn--bcher-kva.test", 7, true, Source{"", "BÜCHER.test."}},
		{"ann@xn--bcher-kva.test", 8, true, Source{"", "Ann@bücher.test"}},
		{"bob@xn--bcher-kva.test", 7, false, Source{}},
		{"m@y.test", 1, true, Source{"one", "M@y.test"}},
		{"new@q.test", 11, true, Source{}},
	} {
		if got := *s.InForce(c.owner).Thresholds.Tag; got != c.tag {
			t.Errorf("%s: tag %v, want %v", c.owner, got, c.tag)
		}
		if level, source := s.Own(c.owner); (level != nil) != c.own || source != c.source {
			t.Errorf("%s: its own level is %v, at %+v", c.owner, level, source)
		}
		m, err := ParseMailbox(c.owner)
		if err != nil {
			m, err = ParseMailbox("somebody@" + c.owner)
		}
		if judged, _, _ := s.ThresholdsFor(&Case{Scope: s.Scope(m)}); err == nil && judged != c.tag {
			t.Errorf("%s: mail is tagged from %v", c.owner, judged)
		}
	}
	if s.InForce("e.y.test").SubjectMark == nil || s.InForce("sub.y.test").SubjectMark != nil || settings.Tenants[0].DomainLevels[".y.test"].SubjectMark != nil {
		t.Error("an edit is not in force, or not for its owner alone")
	}
}

// chooser is People where only Ann has chosen something.
type chooser struct{ NoPeople }

func (chooser) Chosen(m Mailbox) (Sensitivity, *Digest) {
	if m.Local != "ann" {
		return "", nil
	}
	return "relaxed", &Digest{At: []string{"12:00"}}
}

func TestDigestsAndSensitivity(t *testing.T) {
	settings := Settings{
		Routes:       []Route{relay("main", "y.test", "z.test")},
		Level:        Level{Digest: &Digest{Zone: "Europe/Berlin", To: "top@y.test"}},
		DomainLevels: map[string]Level{"z.test": {Digest: &Digest{At: []string{}}, Sensitivity: "strict"}},
		Mailboxes: map[string]Level{
			"ann@z.test": {Digest: &Digest{Zone: "Asia/Tokyo", To: "bob@z.test"}}, "office@y.test": {Digest: &Digest{To: "bob@y.test"}},
		},
	}
	if got := mustNew(t, settings).Personal(Mailbox{"bob", "z.test"}, Origin{}).Sensitivity; got != 0.7 {
		t.Errorf("mail for a strict domain is judged with the factor %v", got)
	}
	settings.People = chooser{}
	s := mustNew(t, settings)
	for owner, want := range map[string]Values{
		"bob@y.test":    {Digest: Digest{[]string{"08:00"}, "Europe/Berlin", "", nil}},
		"office@y.test": {Digest: Digest{[]string{"08:00"}, "Europe/Berlin", "bob@y.test", nil}},
		"bob@z.test":    {Digest: Digest{[]string{}, "Europe/Berlin", "", nil}, Sensitivity: "strict"},
		"ann@z.test":    {Digest: Digest{[]string{"12:00"}, "Europe/Berlin", "", nil}, Sensitivity: "relaxed"},
	} {
		if got := s.InForce(owner); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", owner, got, want)
		}
	}
	want := []string{"ann@z.test", "office@y.test", "tenant:", "z.test"}
	if got := slices.Sorted(s.Owners()); !slices.Equal(got, want) {
		t.Errorf("owners: %v", got)
	}
}

func TestAliasesThrough(t *testing.T) {
	settings := estate() // d@z -> a@y -> b@y -> c@z
	settings.Aliases["shop@z.test"], settings.Aliases["self@z.test"] = "c+shop@z.test", "self+1@z.test"
	s := mustNew(t, settings)
	for m, want := range map[Mailbox][]string{
		{"C", "z.test"}:    {"a@y.test", "b@y.test", "d@z.test", "shop@z.test"},
		{"a", "y.test"}:    {"d@z.test"},
		{"d", "z.test"}:    nil,
		{"self", "z.test"}: nil,
	} {
		var got []string
		for _, alias := range s.AliasesThrough(m) {
			got = append(got, string(alias.AppendAddress(nil)))
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("%s@%s: %v, want %v", m.Local, m.Domain, got, want)
		}
	}
	if got := s.TenantOf("y.test"); got != "one" {
		t.Errorf("y.test belongs to %q", got)
	}
}
