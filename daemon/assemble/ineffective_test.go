package assemble_test

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/policy"
	"sluice/test/smtptest"
)

const relayingConfig = `hostname: mx.test
listeners: [{address: "127.0.0.1:25"}, {name: out, address: "127.0.0.1:26", relay: true}]
relay: {clients: [{name: server, networks: [127.0.0.1/32]}]}
routes:
  - {name: aside, servers: [{address: "127.0.0.1:10"}], tls: none}
  - {name: other, servers: [{address: "127.0.0.1:11"}], tls: none}
  - {domains: [y.test, z.test, .y.test], servers: [{address: "127.0.0.1:9"}], tls: none}
`

// review loads some settings. The list has a line for each entry; l is nil if they are refused.
func review(text string) (l *assemble.Loaded, list string, found config.Problems) {
	l, found = assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(text + "\n")})
	if errs, _ := found.Split(); len(errs) > 0 {
		return nil, "", errs
	}
	for _, s := range l.Review(l.Policy).List() {
		list += s.Path + ": " + s.Reason + "\n"
	}
	return l, list, found
}

// eachLevelKey calls visit with the path and the type of each key below a section.
func eachLevelKey(t reflect.Type, path string, visit func(path string, t reflect.Type)) {
	inner := t
	if t.Kind() == reflect.Map || t.Kind() == reflect.Slice {
		inner = t.Elem()
	}
	if inner.Kind() != reflect.Struct || inner.Field(0).Tag.Get("key") == "" {
		visit(path[1:], t)
		return
	}
	for f := range inner.Fields() {
		eachLevelKey(f.Type, path+"."+f.Tag.Get("key"), visit)
	}
}

// keyExamples has for each key of a level its YAML, and two values for the …. A key of outgoing mail without an
// example takes that of incoming mail.
var keyExamples = map[string][3]string{
	"thresholds.tag":               {"thresholds: {tag: …}", "5", "7"},
	"thresholds.quarantine":        {"quarantine: aside\nthresholds: {quarantine: …}", "9", "11"},
	"thresholds.reject":            {"thresholds: {reject: …}", "20", "30"},
	"thresholds.greylist":          {"thresholds: {greylist: …}", "2", "3"},
	"sensitivity":                  {"sensitivity: …", "strict", "relaxed"},
	"greylist.mode":                {"greylist: …", "all", "off"},
	"greylist.delay":               {"greylist: {delay: …}", "1m", "2m"},
	"subject_mark":                 {"subject_mark: …", "spam", "''"},
	"contact":                      {"contact: …", "desk", "office"},
	"quarantine":                   {"quarantine: …", "aside", "other"},
	"copies":                       {"copies: …", "true", "false"},
	"ambiguity":                    {"ambiguity: …", "reject", "scan"},
	"over_limit":                   {"over_limit: …", "tag", "reject"},
	"unscannable":                  {"unscannable: …", "open", "closed"},
	"allow.sender":                 {"allow: […]", "a.test", "b.test"},
	"allow.rules":                  {"allow: [{sender: a.test, rules: […]}]", "pdf.script", "pdf.launch"},
	"block":                        {"block: […]", "a.test", "b.test"},
	"attachments.default":          {"attachments: {default: …}", "false", "true"},
	"attachments.ban.extensions":   {"attachments: {ban: {extensions: […]}}", "abc", "def"},
	"attachments.ban.types":        {"attachments: {ban: {types: […]}}", "image/png", "image/gif"},
	"attachments.allow.extensions": {"attachments: {allow: {extensions: […]}}", "exe", "js"},
	"attachments.allow.types":      {"attachments: {allow: {types: […]}}", "pe", "iso"},
	"rules.off":                    {"rules: {pdf.launch: {off: …}}", "true", "false"},
	"rules.action":                 {"rules: {pdf.launch: {action: …}}", "defer", "deliver"},
	"rules.score":                  {"rules: {pdf.script: {score: …}}", "9", "0"},
	"rules.route":                  {"rules: {pdf.launch: {action: divert, route: …}}", "aside", "other"},
	"rules.soft":                   {"rules: {pdf.launch: {soft: …}}", "true", "false"},
	"rules.shadow":                 {"rules: {pdf.launch: {shadow: …}}", "true", "false"},
	"rules.text":                   {"rules: {pdf.launch: {text: …}}", "Sorry", "Pardon"},
	"user_rules.name":              {"user_rules: [{name: …, when: tls, score: 1}]", "a", "b"},
	"user_rules.when":              {"user_rules: [{name: a, when: …, score: 1}]", "tls", "not tls"},
	"user_rules.score":             {"user_rules: [{name: a, when: tls, score: …}]", "1", "2"},
	"user_rules.action":            {"user_rules: [{name: a, when: tls, action: …}]", "reject", "defer"},
	"user_rules.route":             {"user_rules: [{name: a, when: tls, action: divert, route: …}]", "aside", "other"},
	"user_rules.text":              {"user_rules: [{name: a, when: tls, action: reject, text: …}]", "Sorry", "Pardon"},
	// No policy has the language. It follows the same levels as the mark, which stands in for it.
	"language":                  {"language: …\nsubject_mark: …", "de", "fr"},
	"digest.at":                 {"digest: {at: […]}", "'09:00'", "'10:00'"},
	"digest.zone":               {"digest: {zone: …}", "Europe/Berlin", "UTC"},
	"digest.to":                 {"digest: {to: …}", "a@z.test", "b@z.test"},
	"digest.full":               {"digest: {full: …}", "true", "false"},
	"shadow":                    {"shadow: …", "true", "false"},
	"soft":                      {"soft: …", "true", "false"},
	"protected_names.name":      {"protected_names: [{name: …}]", "Ann Smith", "Bo Jones"},
	"protected_names.addresses": {"protected_names: [{name: Ann Smith, addresses: […]}]", "a.test", "b.test"},
	"banned.words":              {"banned: {words: […]}", "lottery", "casino"},
	"banned.links":              {"banned: {links: […]}", "a.test", "b.test"},
	"outgoing.per_sender":       {"outgoing: {per_sender: …}", "5/1h", "0"},
	"outgoing.per_tenant":       {"outgoing: {per_tenant: …}", "5/1h", "0"},
	"outgoing.suspend.unknown":  {"outgoing: {suspend: {unknown: …}}", "3", "0"},
	"outgoing.suspend.refused":  {"outgoing: {suspend: {refused: …}}", "3", "0"},
	"outgoing.leak.cards":       {"outgoing: {leak: {cards: …}}", "3", "0"},
	"outgoing.leak.ibans":       {"outgoing: {leak: {ibans: …}}", "3", "0"},
	"outgoing.leak.words":       {"outgoing: {leak: {words: […]}}", "heron", "otter"},
}

// eachExample calls visit for each key of a level, with a function that writes the key with a value.
func eachExample(t *testing.T, visit func(key string, of reflect.Type, write func(value string) string, a, b string)) {
	smtptest.Unraced(t, "there is one goroutine")
	eachLevelKey(reflect.TypeFor[config.Level](), "", func(key string, of reflect.Type) {
		if key == "alias_of" { // no level inherits it, and all but a single domain refuse it
			return
		}
		e, ok := keyExamples[key]
		if !ok {
			e, ok = keyExamples[strings.TrimPrefix(key, "outgoing.")]
			e[0] = "outgoing: {" + e[0] + "}"
		}
		if !ok {
			t.Errorf("%s needs an example in keyExamples", key)
			return
		}
		visit(key, of, func(value string) string { return strings.ReplaceAll(e[0], "…", value) }, e[1], e[2])
	})
}

// describeAnn returns a text that changes with each setting in force for one mailbox.
func describeAnn(l *assemble.Loaded) string {
	ann := policy.Mailbox{Local: "ann", Domain: "sub.y.test"}
	scope := l.Policy.Scope(ann)
	if l.Digest.To != "" { // the ID has it also where no digest does
		return l.Policy.InForce(string(l.Policy.Person(ann).AppendAddress(nil))).Digest.To
	}
	return scope.ID() + l.Policy.Contact(nil, scope) + l.Policy.SenderScope(scope.Tenant, ann).ID()
}

func TestEveryKeyIsInForceRefusedOrListed(t *testing.T) {
	smtptest.Slow(t)
	levels := []struct{ path, yaml string }{
		{"tenants[0]", "tenants: [{name: t, domains: [sub.y.test], …}]"},
		{"tenants[0]", "tenants: [{name: t, …}]"},
		{"tenants[0].domain_settings", "tenants: [{name: t, domains: [sub.y.test], domain_settings: {sub.y.test: {…}}}]"},
		{"tenants[0].groups", "tenants: [{name: t, domains: [sub.y.test], groups: [{name: g, members: [ann@sub.y.test], …}]}]"},
		{"tenants[0].mailboxes", "tenants: [{name: t, domains: [sub.y.test], mailboxes: {Ann@sub.y.test: {…}}}]"},
		{"domain_settings", "domain_settings: {SUB.y.test: {…}}"},
		{"domain_settings", "domain_settings: {'*': {…}}"},
		{"domain_settings", "tenants: [{name: t, domains: [sub.y.test]}]\ndomain_settings: {.y.test: {…}}"},
		{"domain_settings", "domain_settings: {unrouted.test: {…}}"},
		{"groups", "groups: [{name: g, members: [ann@sub.y.test], …}]"},
		{"groups", "groups: [{name: g, members: ['*@sub.y.test'], …}]"},
		{"groups", "groups: [{name: first, members: [ann@sub.y.test]}, {name: g, members: [ann@sub.y.test], …}]"},
		{"mailboxes", "mailboxes: {ann@sub.y.test: {…}}"},
		{"mailboxes", "mailboxes: {'a*@sub.y.test': {…}}"},
		{"mailboxes", "aliases: {ann@sub.y.test: bo@y.test}\nmailboxes: {ann@sub.y.test: {…}}"},
	}
	refused := []string{"copies", "outgoing.per_tenant", "outgoing.rules.route", "outgoing.user_rules.route"} // at some levels, or without a vault
	eachExample(t, func(key string, _ reflect.Type, write func(string) string, a, b string) {
		compare := func(path, before, after string) {
			old, _, _ := review(relayingConfig + before)
			l, list, found := review(relayingConfig + after)
			if old == nil || l == nil {
				if !slices.Contains(refused, key) {
					t.Errorf("%s\nis refused: %v", after, found)
				}
				return
			}
			isListed := list != "" && strings.Contains("\n"+list, "\n"+path)
			if isInForce := describeAnn(l) != describeAnn(old); isInForce == isListed {
				t.Errorf("%s\nis in force: %t; the list has:\n%s", after, isInForce, list)
			}
		}
		for _, values := range [][2]string{{a, b}, {b, a}} {
			above, own := write(values[0]), write(values[1])
			compare("", above, own)
			for _, level := range levels {
				with := func(keys string) string { return above + "\n" + strings.Replace(level.yaml, "…", keys, 1) }
				compare(level.path, with("language: en"), with(strings.ReplaceAll(own, "\n", ", ")))
			}
		}
	})
}

func TestEveryListTakesStarsAndFilesOrSaysSo(t *testing.T) {
	file := filepath.Join(t.TempDir(), "entries.txt")
	eachExample(t, func(key string, of reflect.Type, write func(string) string, entry, _ string) {
		if of != reflect.TypeFor[[]string]() && key != "allow.sender" {
			return
		}
		entry = strings.Trim(entry, "'")
		writeFile(t, file, entry+"\n")
		plain, _, _ := review(relayingConfig + write("'"+entry+"'"))
		for _, text := range []string{"*@" + entry, "*" + entry, "file:" + file} {
			l, list, found := review(relayingConfig + write("'"+text+"'"))
			if l != nil && list == "" && len(found) == 0 && describeAnn(l) != describeAnn(plain) {
				t.Errorf("%s takes %s for something else, without a word", key, text)
			}
		}
	})
}

func TestIneffectiveSettingsAreListed(t *testing.T) {
	for _, c := range []struct{ yaml, wrong, right, want string }{
		{"contact: …\nmailboxes: {info@y.test: {block: [a.test]}}", "info@y.test", "it@y.test", "mailboxes[info@y.test].block: every sender"},
		{"domain_settings: {z.test: {block: [a.test], …}}", "alias_of: y.test", "allow: [b.test]", "domain_settings[z.test].block: joined addresses have the lists of the main domain; write these entries for y.test"},
		{"mailboxes: {postmaster@y.test: {thresholds: {reject: …}}}", "9", "0", "mailboxes[postmaster@y.test].thresholds: every sender"},
		{"  - {domains: [x.test], mx: true, soft: …}\nsoft: true", "false", "true", "routes[3].soft: a level above, or the route"},
		{"  - {domains: [x.test], mx: true, soft: …}\ndomain_settings: {x.test: {soft: false}}", "true", "false", "domain_settings[x.test].soft: a level above, or the route"},
		{"reports: {traps: ['…']}", "*@z.test", "trap@z.test", "reports.traps[0]: a star"},
		{"aliases: {'…': ann@y.test}", "sales*@y.test", "sales@y.test", "aliases[sales*@y.test]: a star"},
		{"domain_settings: {y.test: {greylist: {delay: 1m}}}\nmailboxes: {…: {greylist: all}}", "a@z.test", "a@y.test", "domain_settings[y.test].greylist.delay: has no effect"},
		{"tenants: [{name: t, domains: [.t.y.test], rules: {pdf.launch: {score: 9}}, domain_settings: {.t.y.test: {rules: {…: {action: tag}}}}}]", "pdf.script", "pdf.launch", "tenants[0].rules[pdf.launch].score: "},
		{"rules: {attachment.banned: {score: 0…}}", "", ", action: deliver", "rules[attachment.banned].score: the rule's action is reject"},
		{"rules: {protected.name: {score: …}}", "0", "9", "rules[protected.name].score: the rule's action is tag"},
		{"over_limit: …\nrules: {limit.parts: {score: 1}}", "reject", "accept", "rules[limit.parts].score: the rule's action is reject"},
		{"rules: {…: {action: deliver}}", "office.macro", "encrypted.archive", "rules[office.macro].action: deliver leaves"},
		{"rules: {…: {soft: true}}", "office.macro", "pdf.launch", "rules[office.macro].soft: it changes only"},
		{"rules: {pdf.script: {off: true}}\nmailboxes: {a@y.test: {rules: {pdf.script: {score: 9…}}}}", "", ", off: false", "mailboxes[a@y.test].rules[pdf.script]: a level above"},
		{"rules: {…: {off: true}}", "outgoing.sender", "auth.forged", "rules[outgoing.sender]: outgoing.sender sees only outgoing"},
		{"outgoing: {rules: {…: {off: true}}}", "auth.forged", "antivirus.infected", "outgoing.rules[auth.forged]: auth.forged sees only incoming"},
		{"rules: {antivirus.infected: {…}}", "action: defer", "off: true", "rules[antivirus.infected]: antivirus.infected finds nothing without antivirus.engines"},
		{"outgoing: {rules: {leak.card: {action: defer}}}\nmailboxes: {a@y.test: {outgoing: {leak: {…: 1}}}}", "ibans", "cards", "outgoing.rules[leak.card]: leak.card finds nothing"},
		{"mailboxes: {…: {rules: {user.a: {off: true}}}}\ndomain_settings: {y.test: {user_rules: [{name: a, when: tls, score: 1}]}}", "a@z.test", "a@y.test", "mailboxes[a@z.test].rules[user.a]: neither"},
		{"rules: {attachment.banned: {score: 8}}\nmailboxes: {a@y.test: {rules: {…: {action: deliver}}}}", "pdf.launch", "attachment.banned", "rules[attachment.banned].score: "},
		{"rules: {user.a: {score: 0}}\nuser_rules: [{name: a, when: tls, …}]", "action: reject", "score: 9", "rules[user.a].score: "},
		{"rules: {…: {off: true}}\nmailboxes: {a@y.test: {banned: {words: [lottery]}}}", "banned.word", "banned.link", "mailboxes[a@y.test].banned.words: its rule is off"},
		{"mailboxes: {'…@y.test': {language: de}}", `"*"`, "a", `mailboxes["*"@y.test]: a star`},
		{`outgoing: {leak: {words: ["…"]}}`, `Heron\nFalcon`, "**SECRET**", "outgoing.leak.words[0]: all lines"},
		{`outgoing: {leak: {words: ["…"]}}`, "/etc/words.txt", "file: secret", "outgoing.leak.words[0]: this list reads no file"},
		{"user_rules: [{name: a, when: tls, …}]", "action: deliver", "score: -9", "user_rules[0].action: deliver does not"},
		{"user_rules: [{name: a, when: tls, route: aside, action: …}]", "tag", "divert", "user_rules[0].route: a route belongs beside"},
	} {
		if _, list, found := review(relayingConfig + strings.Replace(c.yaml, "…", c.wrong, 1)); !strings.HasPrefix(list, c.want) || len(found) > 0 {
			t.Errorf("%s with %s: %s%v\nwant the note %s", c.yaml, c.wrong, list, found, c.want)
		}
		if _, list, found := review(relayingConfig + strings.Replace(c.yaml, "…", c.right, 1)); list != "" || len(found) > 0 {
			t.Errorf("%s with %s: %s%v", c.yaml, c.right, list, found)
		}
	}
}

func TestOnlyWhatChangesNoResultIsCalledNotInForce(t *testing.T) {
	const score, ann = "rules: {pdf.launch: {score: 20}}\n", "mailboxes: {ann@y.test: "
	const offAbove = "rules: {pdf.script: {off: true}}\ndomain_settings: {y.test: {rules: {pdf.script: {score: 9}}}}\n"
	for text, isIdle := range map[string]bool{
		score:    true,
		offAbove: true,
		"shadow: true\n" + ann + "{shadow: false}}": true,
		"greylist: {delay: 1m}":                     true,
		"rules: {llm.spam: {action: reject}}":       true,
		"rules: {user.a: {action: reject}}":         true,
		"digest: {to: ann@y.test}":                  true,

		`user_rules: [{name: a, when: 'from != "<>"', action: reject}]`:         false,
		`user_rules: [{name: a, when: 'not has("llm.spam")', action: reject}]`:  false,
		`user_rules: [{name: a, when: 'not has("llm.spma")', action: reject}]`:  false,
		"user_rules: [{name: a, when: tls}]\nrules: {user.a: {action: reject}}": false,

		"rules: {protected.name: {score: 0}}":                                false,
		"rules: {auth.forged: {score: 9}}":                                   false, // of an allowed sender, a custom rule reads the points
		"rules: {list.block: {score: 9}}":                                    false, // likewise for postmaster
		"outgoing: {rules: {pdf.launch: {score: 20, soft: true}}}":           false,
		score + ann + "{rules: {pdf.launch: {soft: true}}}}":                 false,
		"rules: {pdf.launch: {soft: true}}\n" + ann + "{" + score + " }}":    false,
		"rules: {limit.parts: {score: 9}}\n" + ann + "{over_limit: accept}}": false,

		offAbove + ann + "{rules: {pdf.script: {off: false}}}}":                                                  false,
		"rules: {office.macro: {soft: true}}\n" + ann + "{rules: {office.macro: {action: reject}}}}":             false,
		"rules: {pdf.launch: {action: divert, route: aside}}\n" + ann + "{rules: {pdf.launch: {route: other}}}}": false,
		"rules: {list.allow: {off: true}}\nblock: [a.test]\n" + ann + "{allow: [a.test]}}":                       false,
		"rules: {list.block: {action: reject}}\nmailboxes: {postmaster@y.test: {block: [a.test]}}":               false,

		"groups: [{name: g, members: [ann@y.test, '*@z.test'], soft: true}]": false,
		"tenants: [{name: t, contact: ann@y.test}]":                          false,
		"outgoing: {leak: {words: ['heron*']}}":                              false,
	} {
		l, list, found := review(relayingConfig + text)
		if list == "" {
			t.Errorf("%s\nis not listed: %v", text, found)
			continue
		}
		for _, s := range l.Review(l.Policy).List() {
			if strings.Contains(s.String(), "not in force") != isIdle {
				t.Errorf("%s\ngets: %s", text, s)
			}
		}
	}
}

func TestFileAloneClaimsNothingThatTheConsoleCanChange(t *testing.T) {
	l, _, _ := review(relayingConfig + "greylist: {delay: 1m}\nrules: {pdf.launch: {score: 9}, user.a: {score: 9}, greylist.new: {score: 9}}")
	r := l.Review(l.Policy)
	r.MayLackChanges = true
	if list := r.List(); len(list) != 4 || strings.Contains(fmt.Sprint(list), "not in force") {
		t.Error(list)
	}
}

func TestMailThatLeavesUnprotectedIsAWarning(t *testing.T) {
	for text, want := range map[string]string{
		relayingConfig + "outgoing: {leak: {words: ['file:/etc/words']}}":                                     "warning: this list reads no file",
		strings.Replace(relayingConfig, "relay: {", "relay: {encrypt: [{to: '*@bank.test', key: none}], ", 1): `warning: a star in an address stands for itself, so this mail leaves unencrypted; write "bank.test"`,
	} {
		if _, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(text)}); !strings.Contains(found.Error(), want) {
			t.Errorf("got %v\nwant %s", found, want)
		}
	}
}

func TestConditionsThatNoMessageChangesAreListed(t *testing.T) {
	for when, want := range map[string]string{
		`helo matches "\bx"`:                                 "backspace",
		`any(headers("to"), # not matches "x\b")`:            "backspace",
		"helo matches `\bx`":                                 "backspace", // YAML makes this one
		"helo matches `\\bx`":                                "",
		`helo matches "\\bx" or helo == "\b"`:                "",
		`from == "Bo@Pest.test"`:                             `write "bo@pest.test"`,
		`"Ann@y.test" not in recipients`:                     `write "ann@y.test"`,
		`any(recipients, # endsWith "@Y.test")`:              `write "@y.test"`,
		`lower(header("subject")) contains "Win"`:            `write "win"`,
		`hasSuffix(ptr, ".RU")`:                              `write ".ru"`,
		`from matches "^Bo@"`:                                "(?i)",
		`from matches "(?i)^Bo@" or helo matches "^[Aa]\\D"`: "",
		`from in ["a@x.test", "*@x.test"]`:                   `never "*@x.test"`,
		`from == "x.test"`:                                   "use from_domain",
		`from_domain == "@x.test"`:                           "one whole domain",
		`from_domain == "bücher.test"`:                       "in ASCII",
		`from_domain endsWith "@x.test"`:                     "leave out",
		`ptr endsWith "*.x.test"`:                            "leave out",
		`peer == "192.0.2.0/24"`:                             "peer_in",
		`listed != "allowed"`:                                `write "allow"`,
		`header("Subject:") == "x"`:                          "without a colon",
		`from_domain endsWith ".рф"`:                         "in ASCII",
		`from_domain matches "@x.test"`:                      "has no @",
		`ptr == "unknown"`:                                   `"" for none`,
		`listed == "Allowed"`:                                `write "allow"`,
		`header("subject") matches "/offer/i"`:               "slashes",
		`helo contains "*" or from contains "*"`:             "",
		`from matches "^(SRS0|srs0)="`:                       "",
		`has("user.a")`:                                      "do not see each other",
		`has("leak.card")`:                                   "only outgoing",
		`from == "" or listed == "" or peer == "::1" or peer startsWith "192." or header("Subject") == "Win *"`: "",
		`any(split(from, "@"), # == "x") or upper(from) == "A@X.TEST" or trim(from, "A") == "x"`:                "",
	} {
		_, list, found := review(relayingConfig + fmt.Sprintf("user_rules: [{name: a, score: 1, when: %q}]", when))
		if len(found) > 0 || !strings.Contains(list, want) || strings.Count(list, "user_rules[0].when: ") != min(1, len(want)) {
			t.Errorf("%s: %s%v\nwant %q", when, list, found, want)
		}
	}
}
