package daemon

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"sluice/config"
	"sluice/config/settings"
	"sluice/config/tenant/factor"
	"sluice/config/tenant/ruleset"
	"sluice/console/backend"
	"sluice/daemon/assemble"
	"sluice/daemon/site"
	"sluice/policy"
	"sluice/policy/banlist"
	"sluice/policy/routing"
)

// The output of export can be pasted into the configuration file.
func TestExportFitsTheFile(t *testing.T) {
	const tenant = "aliases: {old@y.test: ann@y.test}\n"
	p := newTestProgram(t, goodConfig(t, "quarantine: sender\n"+tenant))
	err := p.site.Book().Put(t.Context(), settings.Author{Name: "it@y.test"},
		settings.Change{Owner: "y.test", Kind: settings.Alias, Name: "info@y.test", Value: "ann@y.test"},
		settings.Change{Owner: "tenant:", Kind: settings.Threshold, Name: "quarantine", Value: "8"},
		settings.Change{Owner: "y.test", Kind: settings.Digest, Value: `{"at":["08:00"]}`},
		settings.Change{Owner: "y.test", Kind: settings.SubjectMark, Value: "[maybe spam]"},
		settings.Change{Owner: "ann@y.test", Kind: settings.Allow, Name: "friend@x.test", Value: "yes"},
		settings.Change{Owner: "ann@y.test", Kind: settings.Digest, Value: `{"at":[]}`},
		settings.Change{Owner: "tenant:", Kind: settings.Admin, Name: "it@y.test", Value: "yes"})
	if err != nil {
		t.Fatal(err)
	}
	text, err := p.site.Export("", p.console.At)
	if err != nil {
		t.Fatal(err)
	}
	l, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(baseConfig + "quarantine: sender\n" + text)})
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatalf("%v in\n%s", errs, text)
	}
	if l.Aliases["info@y.test"] != "ann@y.test" || l.Aliases["old@y.test"] != "ann@y.test" {
		t.Errorf("aliases are missing in\n%s", text)
	}
}

// withExport returns a configuration whose keys were replaced by those of an export, as an operator would.
func withExport(t *testing.T, file, export string) string {
	t.Helper()
	var replace func(to, from map[string]any)
	replace = func(to, from map[string]any) {
		for key, value := range from {
			switch old, _ := to[key].(map[string]any); {
			case key == "tenants":
				tenants, _ := to[key].([]any)
				for _, tenant := range value.([]any) {
					name := tenant.(map[string]any)["name"]
					if i := slices.IndexFunc(tenants, func(t any) bool { return t.(map[string]any)["name"] == name }); i >= 0 {
						replace(tenants[i].(map[string]any), tenant.(map[string]any))
					} else {
						tenants = append(tenants, tenant)
					}
				}
				to[key] = tenants
			case old != nil && (key == "domain_settings" || key == "mailboxes" || strings.Contains(key, ".")):
				replace(old, value.(map[string]any))
			default:
				to[key] = value
			}
		}
	}
	var both [2]map[string]any
	for i, text := range []string{file, export} {
		if err := yaml.Unmarshal([]byte(text), &both[i]); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
	}
	replace(both[0], both[1])
	text, err := json.MarshalIndent(both[0], "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// A file with the export in it, and no changes, does what the file with people's changes did.
func TestExportRoundTrip(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	writeFile(t, secret, "spam.test")
	file := twoTenants + `quarantine: sender
aliases: {Old@school.test: ann@school.test}
domain_settings:
  BÜCHER.test: {thresholds: {reject: 10}, banned: {words: [old word]}, block: [a.test, "file:` + secret + `"], allow: [{sender: b.test, rules: [headers.no_date]}]}
  .sub.test: {thresholds: {reject: 20}, contact: "https://sub.test/help", block: ["${file:` + secret + `}"]}
`
	p := newTestProgram(t, goodConfig(t, file))
	changes := []settings.Change{
		{Owner: "tenant:", Kind: settings.Threshold, Name: "quarantine", Value: "8.5"},
		{Owner: "tenant:", Kind: backend.ProtectionKind, Value: "shadow outgoing.shadow"},
		{Owner: "tenant:", Kind: backend.ForwardingKind, Value: "yes"},
		{Owner: "tenant:school", Kind: backend.LLMKind, Value: "off"},
		{Owner: "tenant:school", Kind: backend.OutageKind, Value: `"${file:x}"@far.test`},
		{Owner: "tenant:routed", Kind: settings.Digest, Value: `{"zone":"Asia/Tokyo"}`},
		{Owner: "tenant:school", Kind: settings.SubjectMark, Value: "${file:" + secret + "}"},
		{Owner: "tenant:school", Kind: settings.Admin, Name: `"${file:x}"@school.test`, Value: "yes"},
		{Owner: "tenant:school", Kind: settings.Helpdesk, Name: "tom@school.test", Value: "yes"},
		{Owner: "tenant:school", Kind: settings.Recipients, Value: "listed"},
		{Owner: "tenant:school", Kind: settings.Alias, Name: "old@school.test", Value: `"${file:x}"@school.test`},
		{Owner: "school.test", Kind: settings.Alias, Name: `"a: b #${file:x}"@school.test`, Value: "ann@school.test"},
		{Owner: "bücher.test", Kind: settings.Allow, Name: "a.test", Value: "yes"},
		{Owner: "bücher.test", Kind: settings.Block, Name: `"file:x ${file:x}"@c.test`, Value: "yes"},
		{Owner: "bücher.test", Kind: banlist.Setting, Name: "word:file:" + secret, Value: "yes"},
		{Owner: "bücher.test", Kind: banlist.Setting, Name: "link:evil.test", Value: "yes"},
		{Owner: "bücher.test", Kind: banlist.PageRecords, Name: "link:page:bit.ly/a?b=%23", Value: "yes"},
		{Owner: "tenant:school", Kind: ruleset.Rule, Name: "a", Value: ruleset.Entry{When: `helo == "${file:x}"`, Score: new(2.0)}.Encode()},
		{Owner: "tenant:school", Kind: ruleset.ProtectedName, Name: "=A: #${file:x}", Value: ruleset.Entry{Addresses: []string{"a.test"}}.Encode()},
		{Owner: "school.test", Kind: ruleset.Exception, Name: "d.test", Value: ruleset.Entry{Rules: []string{"attachment.banned"}}.Encode()},
		{Owner: "firm.test", Kind: routing.TLS, Value: "may"},
		{Owner: "b.sub.test", Kind: routing.AliasOf, Value: "c.sub.test"},
		{Owner: "tenant:", Kind: routing.Domain, Name: "added.test", Value: "yes"},
		{Owner: "a.sub.test", Kind: settings.Threshold, Name: "tag", Value: "3"},
		{Owner: "ann@school.test", Kind: settings.Sensitivity, Value: "strict"},
		{Owner: "ann@school.test", Kind: settings.Digest, Value: `{"at":["07:00"],"to":"\"${file:x}\"@school.test"}`},
		{Owner: "ann@school.test", Kind: settings.Language, Value: "de"},
		{Owner: "tenant:school", Kind: settings.Brand, Name: "name", Value: "${file:" + secret + "}"},
		{Owner: "tenant:school", Kind: settings.Brand, Name: "colour", Value: "#123456"},
		{Owner: "tenant:school", Kind: settings.Brand, Name: "logo", Value: `data:,<svg xmlns="http://www.w3.org/2000/svg"/>`},
		{Owner: "firm.test", Kind: settings.Servers, Value: "127.0.0.1:9"},
		{Owner: "tenant:school", Kind: settings.Key, Name: "contact", Value: `"https://school.test/help"`},
		{Owner: "tenant:school", Kind: settings.Key, Name: "outgoing", Value: `{"suspend":{"unknown":3},"thresholds":{"reject":7.5}}`},
		{Owner: "tenant:school", Kind: settings.Spool, Value: "false"},
		{Owner: "tenant:school", Kind: settings.Token, Name: "portal", Value: `"spam.test"`},
		{Owner: "tenant:school", Kind: settings.Client, Name: "mail", Value: `"spam.test"`},
		{Owner: "school.test", Kind: settings.DKIM, Name: "s1", Value: `"spam.test"`},
	}
	owners := []string{"ann@y.test", "ann@routed.test", "ann@school.test", "ann@xn--bcher-kva.test", "ann@a.sub.test", "ann@b.sub.test"}
	for i, mark := range []string{" ", "true", "no", "null", "~", "12", "1e3", "0x1f", "08:00", "- a", "? a", "a: b", "a #b", "*a", "&a", "!a", "<<", "|", "'", `"\`, " a ", "é\u2028", "${file:", "${file::a}", "$${file:a}", "a-", "inf"} {
		owners = append(owners, fmt.Sprintf("m%d@firm.test", i))
		changes = append(changes, settings.Change{Owner: owners[len(owners)-1], Kind: settings.SubjectMark, Value: mark})
	}
	for _, kind := range settings.Kinds() {
		provisions := kind == settings.Tenant || kind == settings.Domain // see TestProvisionedTenant
		needsStore := kind == factor.Setting                             // see TestSecondFactorFollowsThePerson
		if site.IsExported(kind) && !provisions && !needsStore && !slices.ContainsFunc(changes, func(c settings.Change) bool { return c.Kind == kind }) {
			t.Errorf("the kind %s needs a row here", kind)
		}
	}
	if err := p.site.Book().Put(t.Context(), settings.Author{Name: "it"}, changes...); err != nil {
		t.Fatal(err)
	}
	for _, entry := range []string{"file:" + secret, "file:a@b.test", "file:b.test 192.0.2.1"} {
		if settings.Validate(settings.Change{Owner: "y.test", Kind: settings.Block, Name: entry, Value: "yes"}) == nil {
			t.Errorf("people can list %q, which in the file names a file", entry)
		}
	}
	text, err := p.site.Export("", p.console.At)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(text, "spam.test") || !strings.Contains(text, `# Left out: the servers "127.0.0.1:9" of "firm.test"`) {
		t.Errorf("the export has the content of a file, or no word of servers:\n%s", text)
	}
	src := goodConfig(t, "")
	writeFile(t, src.File, withExport(t, baseConfig+file, text))
	again := newTestProgram(t, src)
	describe := func(p *Proxy, owner string) string {
		s := p.site
		to, _ := policy.ParseMailbox(owner)
		in, tenant := s.Policy(), p.console.At("tenant:school")
		values, _ := json.Marshal(s.InForce(owner))
		out := fmt.Sprint(string(values), in.Personal(to, policy.Origin{}), in.Contact(nil, in.Scope(to)), s.Addresses(owner), s.Mailbox("old@school.test"), tenant.Admins, tenant.Helpdesk)
		for _, sender := range []string{"x@a.test", "x@spam.test", `"file:x ${file:x}"@c.test`} {
			from, _ := policy.ParseMailbox(sender)
			out += fmt.Sprint(" ", s.ListedFor(owner, policy.Origin{Sender: from}))
		}
		out += fmt.Sprint(in.Scope(to).ProtectedNames(), len(s.OwnLevel("tenant:school").UserRules), len(s.OwnLevel("school.test").Forgive))
		for _, l := range in.Scope(to).Banned() {
			out += fmt.Sprintf(" %q", l.Entries)
		}
		return out
	}
	for _, owner := range owners {
		if before, after := describe(p, owner), describe(again, owner); before != after {
			t.Errorf("%s:\nbefore %s\nafter  %s", owner, before, after)
		}
	}
	if own, _ := again.site.Policy().Own("xn--bcher-kva.test"); len(own.Forgive) != 1 {
		t.Errorf("the file's entry with rules is lost in\n%s", text)
	}
	if l, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(again.site.Config().Dump(false))}); l.Policy == nil || *l.Policy.InForce("school.test").SubjectMark != "${file:"+secret+"}" {
		t.Errorf("a dump of it: %v", found)
	}
}

func TestExportCostsWhatItsChangesCost(t *testing.T) {
	allocations := func(n int) float64 {
		var tenants, aliases, mailboxes strings.Builder
		for i := range n {
			fmt.Fprintf(&tenants, "  - {name: t%d, domains: [d%[1]d.test], block: [old%[1]d.test]}\n", i)
			fmt.Fprintf(&aliases, "      a%d@y.test: u%[1]d@y.test\n", i)
			fmt.Fprintf(&mailboxes, "      u%d@y.test: {block: [pest%[1]d.test]}\n", i)
		}
		p := newTestProgram(t, goodConfig(t, "tenants:\n"+tenants.String()+
			"  - name: large\n    domains: [y.test]\n    aliases:\n"+aliases.String()+"    mailboxes:\n"+mailboxes.String()))
		for _, owner := range []string{"tenant:t7", "tenant:large", "u7@y.test"} {
			if err := p.site.Book().Put(t.Context(), settings.Author{Name: "it"}, settings.Change{Owner: owner, Kind: settings.Block, Name: "new.test", Value: "yes"}); err != nil {
				t.Fatal(err)
			}
		}
		return testing.AllocsPerRun(2, func() {
			text, err := p.site.Export("", p.console.At)
			if err != nil || strings.Count(text, "new.test") != 3 || !strings.Contains(text, "old7.test") || !strings.Contains(text, "pest7.test") {
				t.Fatalf("%v\n%s", err, text)
			}
		})
	}
	if few, many := allocations(30), allocations(300); many > 2*few {
		t.Errorf("%v allocations, and %v with ten times the tenants, aliases and mailboxes", few, many)
	}
}

// Each domain gets its own copy of the pattern's keys, and an alias keeps the name of its file.
func TestExportKeepsWhatTheFileHasWritten(t *testing.T) {
	mailbox := filepath.Join(t.TempDir(), "mailbox")
	writeFile(t, mailbox, "hidden@y.test")
	p := newTestProgram(t, goodConfig(t, `aliases: {old@y.test: "${file:`+mailbox+`}"}
domain_settings: {.sub.test: {rules: {headers.no_date: {score: 3}}}}
`))
	err := p.site.Book().Put(t.Context(), settings.Author{Name: "it"},
		settings.Change{Owner: "y.test", Kind: settings.Alias, Name: "info@y.test", Value: "ann@y.test"},
		settings.Change{Owner: "a.sub.test", Kind: settings.Key, Name: "rules.literal.gtube.score", Value: "2"},
		settings.Change{Owner: "b.sub.test", Kind: settings.SubjectMark, Value: "b"})
	if err != nil {
		t.Fatal(err)
	}
	text, err := p.site.Export("", p.console.At)
	if err != nil || !strings.Contains(text, "${file:"+mailbox) || strings.Count(text, "headers.no_date") != 2 || strings.Count(text, "literal.gtube") != 1 {
		t.Errorf("%v\n%s", err, text)
	}
}
