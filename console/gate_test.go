package console

import (
	"bytes"
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/factor"
	"sluice/config/tenant/ruleset"
	"sluice/console/backend"
	settingspages "sluice/console/internal/settings"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/banlist"
	"sluice/policy/routing"
	"sluice/quarantine"
	"sluice/test/smtptest"
)

// visitors have one letter each. All changes below are about the school, or about everybody.
var visitors = map[rune]string{
	'-': "",                      // not signed in
	'u': "ann@school.test",       // the mailbox's user
	't': "tom@school.test",       // another user
	'h': "help@school.test",      // the school's helpdesk
	'a': "it@school.test",        // its admin
	'c': "it@clinic.test",        // another tenant's admin
	'H': "desk@school.test",      // helpdesk at the top level of the file
	'A': "chief@clinic.test",     // admin there
	'p': "appointed@school.test", // appointed as admin of the top level in the console
	'o': "ops@school.test",
}

// A trial is one change, and the visitors who may make it.
type trial struct {
	owner, kind, name, value string
	may                      string // if may allows everything
	always                   string // if may allows nothing
}

const ann = "ann@school.test"

var springFair = policy.HoldKey("info@partner.test", "Offer for the spring fair")

var trials = []trial{
	{ann, settings.Allow, "info@partner.test", "yes", "uhaHAo", "hHo"},
	{ann, settings.Block, "info@partner.test", "yes", "uhaHAo", "hHo"},
	{"school.test", settings.Allow, "info@partner.test", "yes", "aAo", "o"},
	{"tenant:school", settings.Block, "info@partner.test", "yes", "aAo", "o"},
	{"tenant:", settings.Allow, "info@partner.test", "yes", "o", "o"},
	{ann, banlist.Setting, "word:gift cards", "yes", "aAo", "o"},
	{"tenant:", banlist.Setting, "word:gift cards", "yes", "o", "o"},
	{ann, banlist.PageRecords, "link:page:bit.ly/a", "yes", "aAo", "o"},
	{ann, ruleset.Rule, "clear", ruleset.Entry{When: "not tls", Score: new(2.0)}.Encode(), "aAo", "o"},
	{"tenant:", ruleset.Rule, "clear", ruleset.Entry{When: "not tls", Score: new(2.0)}.Encode(), "o", "o"},
	{"school.test", ruleset.Exception, "partner.test", ruleset.Entry{Rules: []string{web.FileTypeRule}}.Encode(), "aAo", "o"},
	{"tenant:school", ruleset.ProtectedName, "Ann Lee", ruleset.Entry{}.Encode(), "aAo", "o"},
	{"school.test", routing.TLS, "", "may", "aAo", "o"},
	{"school.test", routing.AliasOf, "", "pupils.test", "aAo", "o"},
	{"tenant:", routing.Domain, "new.test", "yes", "", ""}, // there are tenants
	{ann, settings.Threshold, "reject", "99", "aAo", "o"},
	{"school.test", settings.Threshold, "reject", "99", "aAo", "o"},
	{"tenant:", settings.Threshold, "reject", "99", "o", "o"},
	{ann, settings.Language, "", "de", "uaAo", "o"},
	{"tenant:school", settings.Brand, "name", "Northfield Mail", "aAo", "o"},
	{"tenant:", settings.Brand, "name", "Northfield Mail", "o", "o"},
	{ann, settings.Sensitivity, "", "strict", "uaAo", "o"},
	{"tenant:school", settings.SubjectMark, "", "[junk]", "aAo", "o"},
	{ann, settings.Digest, "", `{"at":["07:00"],"zone":"","to":"tom@school.test"}`, "uaAo", "o"},
	{ann, settings.Digest, "", `{"at":["07:00"],"zone":"","to":"it@clinic.test"}`, "", ""},
	{ann, settings.Digest, "", `{"at":["07:00"],"zone":"","to":"doctor@school.test"}`, "", ""}, // an alias into the clinic
	{"school.test", settings.Digest, "", `{"at":["07:00"],"zone":"","to":""}`, "aAo", "o"},
	{"school.test", settings.Alias, "office@school.test", "tom@school.test", "aAo", "o"},
	{"tenant:school", settings.Alias, "office@school.test", "dr@clinic.test", "Ao", "o"},
	{"tenant:school", settings.Alias, "help@school.test", "tom@school.test", "aAo", "o"},
	{"tenant:school", settings.Alias, "desk@school.test", "it@school.test", "Ao", "o"},
	{"tenant:school", settings.Alias, "appointed@school.test", "it@school.test", "Ao", "o"},
	{"school.test", settings.Alias, "ops@school.test", "it@school.test", "o", "o"},
	{"school.test", settings.Alias, "root@school.test", "it@school.test", "o", "o"}, // an operator, and an alias already
	{"school.test", settings.Alias, "boss@school.test", "it@school.test", "o", "o"}, // its mailbox
	{"tenant:school", settings.Alias, "dr@clinic.test", "it@school.test", "", ""},
	{ann, settings.Alias, "office@school.test", ann, "", ""},
	{"school.test", settings.Servers, "", "mx3.school.test:25", "aAo", "o"},
	{"school.test", settings.Servers, "", "inner.test:25", "o", "o"},
	{"tenant:school", settings.Servers, "", "mx1.school.test:25 inner.test:25", "o", "o"},
	{"school.test", settings.Servers, "", "dead.school.test:25", "", ""},
	{"tenant:school", settings.Admin, "tom@school.test", "yes", "aAo", "o"},
	{"tenant:school", settings.Helpdesk, "tom@school.test", "yes", "aAo", "o"},
	{"tenant:school", settings.Recipients, "", "listed", "aAo", "o"},
	{"tenant:school", factor.Setting, "", factor.Required, "aAo", "o"},
	{"tenant:", factor.Setting, "", factor.Required, "o", "o"},
	{"tenant:", settings.Admin, "tom@school.test", "yes", "o", "o"},
	{"tenant:", backend.ProtectionKind, "", "shadow", "o", "o"},
	{"tenant:", backend.ForwardingKind, "", "yes", "o", "o"},
	{"tenant:school", backend.SummaryKind, "", "yes", "aAo", "aAo"},
	{"tenant:school", backend.LLMKind, "", "off", "aAo", "o"},
	{"school.test", backend.AppealKind, "operators", wronglyRejected, "haHAo", "haHAo"},
	{"tenant:school", backend.OutageKind, "", "it@far.test", "aAo", "o"},
	{"tenant:", backend.LLMKind, "", "off", "o", "o"},
	{"tenant:", backend.ChecklistKind, "dns", "skipped", "o", "o"},
	{ann, settings.Release, springFair, "yes", "uhaHAo", "haHAo"},
	{ann, settings.Ask, springFair, "yes", "uhaHAo", "uhaHAo"},
	{ann, settings.Delete, springFair, "yes", "uaAo", "uaAo"},
}

func (c trial) change() settings.Change {
	return settings.Change{Owner: c.owner, Kind: c.kind, Name: c.name, Value: c.value}
}

// isDecision reports whether c is about a held message.
func (c trial) isDecision() bool { return web.IsFinal(c.kind) && web.IsMailbox(c.owner) }

func (c trial) isEntry() bool { return c.kind == settings.Allow || c.kind == settings.Block }

// setting returns the key of a trial's setting in JSON, its value there, and the fields of its form.
func (c trial) setting() (key string, value any, fields []string) {
	key = settingspages.FieldOf(settings.Change{Kind: c.kind})
	switch c.kind {
	case settings.Threshold:
		return key, map[string]json.Number{c.name: json.Number(c.value)}, []string{c.name, c.value}
	case banlist.Setting:
		return key, banlist.Entries{Words: []string{"gift cards"}}, nil
	case banlist.PageRecords:
		return banlist.Setting, banlist.Entries{Links: []string{"page:bit.ly/a"}}, nil
	case settings.Brand:
		return key, map[string]string{c.name: c.value}, []string{key + "." + c.name, c.value}
	case settings.Digest:
		var d settings.Digests
		_ = json.Unmarshal([]byte(c.value), &d)
		return key, d, []string{key, d.At[0], "to", d.To}
	case settings.Alias:
		return key, map[string]string{c.name: c.value}, nil
	case settings.Servers:
		return key, strings.Fields(c.value), []string{key, c.value}
	case settings.Admin, settings.Helpdesk:
		return key, []string{c.name}, []string{key, c.name}
	}
	return key, c.value, []string{key, c.value}
}

// sectionOf has the section of Settings with the field for a kind, unless that is the first.
var sectionOf = map[string]string{
	settings.Digest: "digest", settings.Language: "digest", settings.Brand: "digest",
	settings.Servers: "domains", routing.TLS: "domains", settings.Recipients: "domains", backend.OutageKind: "domains",
	settings.Admin: "staff", settings.Helpdesk: "staff", factor.Setting: "staff",
}

// ways are all ways in. Each tries to make a change and returns the answer, or nil if there is no
// such way to make it.
var ways = map[string]func(v *visitor, c trial, link string) *httptest.ResponseRecorder{
	"JSON": func(v *visitor, c trial, _ string) *httptest.ResponseRecorder {
		switch {
		case c.isEntry():
			return v.send("POST", "/lists/"+c.owner, `{"add":{"`+c.kind+`":["`+c.name+`"]}}`)
		case c.kind == backend.ProtectionKind:
			return v.send("POST", web.ProtectionPath, `{"on":true}`)
		case c.kind == backend.ForwardingKind:
			return v.send("POST", "/forwarding", `{"on":true}`)
		case c.kind == backend.AppealKind:
			return v.send("POST", "/mail/"+c.value+"/appeal", "")
		case c.kind == backend.SummaryKind:
			return v.send("POST", "/summary/"+c.owner, `{"on":true}`)
		case c.kind == backend.ChecklistKind:
			return v.send("POST", web.ChecklistPath, `{"do":"skip","step":"`+c.name+`"}`)
		case c.isDecision():
			return v.send("POST", "/quarantine/"+c.name+"/"+c.kind, `{"rcpt":"`+c.owner+`"}`)
		}
		if ruleset.IsKind(c.kind) || c.kind == routing.Domain {
			return nil // they have only forms
		}
		key, value, _ := c.setting()
		body, _ := json.Marshal(map[string]any{key: value})
		return v.send("PATCH", "/settings/"+c.owner, string(body))
	},
	"form": func(v *visitor, c trial, _ string) *httptest.ResponseRecorder {
		switch {
		case c.isEntry():
			return v.press("/lists/"+c.owner, "entries", c.name, "to", c.kind)
		case ruleset.IsKind(c.kind):
			return v.press("/rules/"+c.owner, "setting", c.kind, "name", c.name, "test", "no_tls", "value", "", "score", "2", "rules", web.FileTypeRule)
		case c.kind == routing.AliasOf:
			return v.press("/domains/"+c.owner+"/alias", "of", c.value)
		case c.kind == routing.Domain:
			return v.press("/domains/" + c.name)
		case c.kind == backend.ProtectionKind:
			return v.press(web.ProtectionPath, "on", "true")
		case c.kind == backend.ForwardingKind:
			return v.press("/forwarding", "on", "true", "id", annsMail)
		case c.kind == backend.AppealKind:
			return v.press("/mail/" + c.value + "/appeal")
		case c.kind == backend.SummaryKind:
			return v.press("/summary/"+c.owner, "on", "true")
		case c.kind == backend.ChecklistKind:
			return v.press(web.ChecklistPath, "do", "skip", "step", c.name)
		case c.kind == banlist.Setting:
			return v.press("/lists/"+c.owner, "banned", "words", "add", "gift cards")
		case c.kind == banlist.PageRecords:
			return v.press("/lists/"+c.owner, "banned", "links", "add", "page:bit.ly/a")
		case c.isDecision():
			return v.press("/quarantine/"+c.name+"/"+c.kind, "rcpt", c.owner)
		case c.kind == settings.Alias:
			s := v.saveAliases(c.owner, c.name+" "+c.value)
			return &httptest.ResponseRecorder{Code: s.status, Body: bytes.NewBufferString(s.page)}
		}
		_, _, fields := c.setting()
		return v.fillIn("/settings/"+c.owner+"?section="+sectionOf[c.kind], fields...)
	},
	"list of held mail": func(v *visitor, c trial, _ string) *httptest.ResponseRecorder {
		switch {
		case c.kind == settings.Block && c.owner == ann:
			return v.press("/quarantine", "id", springFair+" "+ann, "do", "block")
		case c.isDecision():
			return v.press("/quarantine", "id", c.name+" "+c.owner, "do", c.kind)
		}
		return nil
	},
	"Undo of a list": func(v *visitor, c trial, _ string) *httptest.ResponseRecorder {
		if !c.isEntry() {
			return nil
		}
		removed := c.change()
		removed.Value = ""
		v.w.save("somebody", c.change())
		return v.press("/lists/"+c.owner, "undo", v.w.save("somebody", removed))
	},
	"Undo": func(v *visitor, c trial, _ string) *httptest.ResponseRecorder {
		set, removed := c.change(), c.change()
		removed.Value = ""
		for _, change := range []settings.Change{set, removed} { // past the gate, as a value of long ago may be any
			if err := v.w.book.Book.Put(v.w.t.Context(), settings.Author{Name: "somebody"}, change); err != nil {
				v.w.t.Fatal(err)
			}
		}
		return v.press("/changes", "time", v.w.book.all()[0].Time.Format(time.RFC3339Nano))
	},
	"remedy": func(v *visitor, c trial, _ string) *httptest.ResponseRecorder {
		if c.kind != settings.Allow || strings.HasPrefix(c.owner, policy.TenantOwner) {
			return nil
		}
		return v.press("/mail/"+annsMail, "owner", c.owner)
	},
	"digest link": func(v *visitor, c trial, link string) *httptest.ResponseRecorder {
		switch {
		case c.owner == ann && c.isEntry():
			return v.press(linkTo(map[string]quarantine.LinkAction{settings.Allow: quarantine.AllowAndDeliver, settings.Block: quarantine.Block}[c.kind], link))
		case c.kind == settings.Release:
			return v.press(link)
		}
		return nil
	},
}

// newGateWorld returns a world with all visitors, and the link in Ann's digest.
func newGateWorld(t *testing.T) (w *world, browsers map[rune]*visitor, link string) {
	w = newWorld(t)
	w.fill()
	w.rejectWrongly()
	w.site.shadow = []string{"shadow"}
	w.site.hasModel = true
	w.site.tenants[2].Domains = []string{"pupils.test", "school.test"}
	w.site.tenants[0].Helpdesk, w.site.tenants[0].Admins = []string{visitors['H']}, []string{visitors['A']}
	for i := range w.site.tenants {
		w.site.tenants[i].May.Admins = append(slices.Clone(w.site.tenants[i].May.Admins), "rules")
	}
	w.site.aliases["doctor@school.test"], w.site.aliases["root@school.test"] = "dr@clinic.test", "boss@school.test"
	w.Operators = func() []string { return []string{"ops@school.test", "Root@School.test"} }
	addFactors(w.Console, w.book.Book)
	browsers = map[rune]*visitor{'-': w.stranger()}
	for letter, address := range visitors {
		if address != "" {
			browsers[letter] = w.as("user", address)
		}
	}
	return w, browsers, w.link("Offer for the spring fair")
}

// begin begins with a book in which only one visitor was appointed.
func (w *world) begin() {
	w.book.Book = settings.Open(settings.Config{Now: w.now})
	if err := w.book.Book.Put(w.t.Context(), settings.Author{Name: "ops"}, settings.Change{Owner: "tenant:", Kind: settings.Admin, Name: visitors['p'], Value: "yes"}); err != nil {
		w.t.Fatal(err)
	}
}

func TestEveryChangeByEveryRoleAndWay(t *testing.T) {
	smtptest.Unraced(t, "TestEveryChangeByEveryWayIsOneLine makes the same changes")
	provisioned := []string{settings.Tenant, settings.Domain, settings.Key, settings.Spool, settings.Token, settings.Client, settings.DKIM} // they have tests of their own
	for _, kind := range settings.Kinds() {
		if !web.IsAccess(kind) && !settings.IsSecret(kind) && !slices.Contains(provisioned, kind) && !slices.ContainsFunc(trials, func(c trial) bool { return c.kind == kind }) {
			t.Errorf("the kind %s needs a row in trials", kind)
		}
	}
	w, browsers, link := newGateWorld(t)
	for _, nothing := range []bool{false, true} {
		for i := range w.site.tenants {
			if nothing {
				w.site.tenants[i].May = backend.May{}
			}
		}
		for _, c := range trials {
			may := map[bool]string{false: c.may, true: c.always}[nothing]
			for way, try := range ways {
				for letter, v := range browsers {
					want := strings.ContainsRune(may, letter)
					switch {
					case way == "digest link": // whoever has it is Ann, and no more
						want = strings.ContainsRune(may, 'u')
					case way == "Undo" && web.IsFinal(c.kind):
						want = false
					}
					w.begin()
					r := try(v, c, link)
					if r == nil {
						break
					}
					record, _ := w.book.Get(c.owner, c.kind, c.name)
					if made := record.Value == c.value; made != want || r.Code >= 500 || made && r.Code != http.StatusOK {
						t.Errorf("%c by %s, may nothing: %t: %v: made %t, want %t; status %d", letter, way, nothing, c.change(), made, want, r.Code)
					}
				}
			}
		}
	}
}

// Whatever way a change comes by: if it is not saved, the answer says so.
func TestEveryWaySaysNotSaved(t *testing.T) {
	w, browsers, link := newGateWorld(t)
	for _, fault := range []error{settings.ErrNotSaved, errors.New("unknown")} {
		w.book.fails = fault
		for _, c := range trials {
			for way, try := range ways {
				if !strings.Contains(c.may, "o") || way == "Undo" && web.IsFinal(c.kind) {
					continue
				}
				w.begin()
				r := try(browsers['o'], c, link)
				if r == nil {
					continue
				}
				if page := text(r); r.Code != http.StatusServiceUnavailable || !strings.Contains(page, "Not saved") || strings.Contains(page, "Saved") {
					t.Errorf("%s: %v: %d\n%s", way, c.change(), r.Code, page)
				}
			}
		}
	}
}

func TestGateRefuses(t *testing.T) {
	w, _, _ := newGateWorld(t)
	save := func(address string, changes ...settings.Change) error {
		return w.core.Gate.Save(&web.Call{Request: httptest.NewRequest("POST", "/", nil), Who: w.core.Rights.PersonAt(address)}, changes)
	}
	entry := func(owner string) settings.Change {
		return settings.Change{Owner: owner, Kind: settings.Allow, Name: "a.test", Value: "yes"}
	}
	unalias := settings.Change{Owner: "school.test", Kind: settings.Alias, Name: "ops@school.test"}
	for name, err := range map[string]error{
		"an unknown kind":               save(visitors['o'], settings.Change{Owner: "school.test", Kind: "colour", Value: "blue"}),
		"mailboxes without a plan":      save(visitors['o'], settings.Change{Owner: "tenant:school", Kind: settings.Mailboxes, Name: "x", Value: "yes"}),
		"one of two":                    save(ann, entry(ann), entry("tom@school.test")),
		"an alias of another tenant":    save(visitors['a'], entry("doctor@school.test")),
		"the same, with a detail":       save(visitors['a'], entry("doctor+x@school.test")),
		"removing an operator's alias":  save(visitors['a'], unalias),
		"the helpdesk undoes a release": save(visitors['h'], settings.Change{Owner: ann, Kind: settings.Release, Name: springFair}),
	} {
		if f, ok := errors.AsType[*web.Failure](err); !ok || f.Status >= 500 || name == "an unknown kind" && f != web.ErrForbidden {
			t.Errorf("%s: %v", name, err)
		}
	}
	w.site.tenants[2].May.Admins = []string{"aliases"}
	if save(visitors['a'], settings.Change{Owner: "school.test", Kind: settings.Alias, Name: "help@school.test", Value: ann}) == nil {
		t.Error("an admin who may appoint nobody has given Ann the helpdesk's address")
	}
	if all := w.book.all(); len(all) > 0 {
		t.Errorf("saved: %v", all)
	}
}

// Stored changes and JSON keep the former name of the program.
func TestPagesCallTheLinksAuthorSluice(t *testing.T) {
	w, _, _ := newGateWorld(t)
	ops := w.as("operator", "")
	ops.press("/lists/school.test", "entries", "a.test", "to", settings.Allow)
	for _, path := range []string{"/changes", "/lists/school.test"} {
		if page := text(ops.get(path)); strings.Count(page, "sluice console") != 2 || strings.Contains(page, web.LinkAuthor) {
			t.Errorf("%s: %s", path, page)
		}
		if data := text(ops.send("GET", path, "")); !strings.Contains(data, web.LinkAuthor) {
			t.Errorf("%s as JSON: %s", path, data)
		}
	}
}

// An admin can change other aliases beside one that only operators may change.
func TestOperatorsAliasStays(t *testing.T) {
	w, browsers, _ := newGateWorld(t)
	browsers['o'].send("PATCH", "/settings/school.test", `{"aliases":{"ops@school.test":"tom@school.test"}}`)
	r := browsers['a'].saveAliases("school.test", "Ops@school.test Tom@school.test\noffice@school.test "+ann)
	if got := w.book.Of("school.test", settings.Alias); r.status != http.StatusOK || len(got) != 2 {
		t.Errorf("%d: %v", r.status, got)
	}
}

// Once an address is an alias into another tenant, neither its old session nor its admin reaches
// what is held for that mailbox.
func TestHeldMailBehindAnAlias(t *testing.T) {
	w, browsers, _ := newGateWorld(t)
	theirs := w.heldID("results", "dr@clinic.test")
	w.site.aliases[ann] = "dr@clinic.test"
	for _, letter := range "ua" {
		v := browsers[letter]
		if list := text(v.send("GET", "/quarantine", "")); strings.Contains(list, "clinic") {
			t.Errorf("%c sees %s", letter, list)
		}
		for _, rcpt := range []string{"", ann} {
			read, deleted := v.send("GET", "/quarantine/"+theirs+"?rcpt="+rcpt, ""), v.send("POST", "/quarantine/"+theirs+"/delete", `{"rcpt":"`+rcpt+`"}`)
			if read.Code != http.StatusNotFound || deleted.Code != http.StatusNotFound {
				t.Errorf("%c, for %q: %d and %d", letter, rcpt, read.Code, deleted.Code)
			}
		}
	}
	if list := text(browsers['H'].send("GET", "/quarantine", "")); !strings.Contains(list, "Your results") || !strings.Contains(list, "Your repair") {
		t.Errorf("the helpdesk of all tenants sees %s", list)
	}
}

// A new handler cannot forget the rights: there is no other way to the book, or to held mail.
func TestOnlyOneWay(t *testing.T) {
	files, _ := filepath.Glob("*.go")
	below, _ := filepath.Glob("internal/*/*.go")
	found := map[string][]string{}
	for _, name := range slices.DeleteFunc(append(files, below...), func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok {
				if from, ok := s.X.(*ast.Ident); !ok || from.Name != "quarantine" { // not its types
					found[s.Sel.Name] = append(found[s.Sel.Name], name)
				}
			}
			return true
		})
	}
	for name, want := range map[string][]string{"Put": {"internal/web/gate.go"}, "PutMailboxes": {"internal/web/gate.go"}, "Decide": nil} {
		if !slices.Equal(found[name], want) {
			t.Errorf("%s is used in %v", name, found[name])
		}
	}
	// The Desk is handed to held mail, and HasVault looks whether it has a vault.
	if in := found["Desk"]; !slices.Equal(in, []string{"internal/heldmail/pages.go", "internal/web/setup.go", "internal/web/setup.go"}) {
		t.Errorf("Desk is used in %v", in)
	}
	if in := slices.Compact(found["desk"]); !slices.Equal(in, []string{"internal/heldmail/heldmail.go"}) {
		t.Errorf("desk is used in %v", in)
	}
}
