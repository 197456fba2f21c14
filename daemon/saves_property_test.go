package daemon

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"sluice/test/smtptest"
)

// randomLevel returns some keys of a level, each followed by a comma.
func randomLevel(r *rand.Rand) (keys string) {
	for _, key := range []string{
		`thresholds: {tag: 1#, reject: 6#}`, `subject_mark: "[s#] "`, `greylist: {mode: doubt, delay: #m}`, `contact: "0800 #"`,
		`sensitivity: relaxed`, `over_limit: tag`, `unscannable: tag`, `language: fr`, `digest: {at: ["0#:00"], full: true}`,
		`rules: {llm.spam: {off: true}, pdf.script: {score: #.5, soft: true, text: "No <b> & #"}}`,
		`user_rules: [{name: r#, when: "size > #", score: 1}]`, `protected_names: [{name: "Ann Smith#", addresses: [ann@school.test]}]`,
		`attachments: {default: false, ban: {extensions: [a#], types: [script]}, allow: {extensions: [b#]}}`,
		`outgoing: {per_sender: #0/1h, attachments: {}, user_rules: [{name: o#, when: "size > #", score: 0}]}`,
		`block: [b#.test]`, `banned: {words: [lottery#]}`,
	} {
		if r.IntN(3) > 0 {
			keys += strings.ReplaceAll(key, "#", fmt.Sprint(1+r.IntN(9))) + ", "
		}
	}
	return keys
}

// fieldEdits has for each field what is typed, and a pattern for the values in force that this may change. JSON is added
// to what the field shows. Fields that need a vault or a file have no edit.
var fieldEdits = map[string][2]string{
	"tag": {"21", "thresholds/tag"}, "reject": {"77", "thresholds/reject"}, "sensitivity": {"strict", "sensitivity"},
	"subject_mark": {"junk", "subject_?mark"}, "greylist": {"all", "greylist/mode"}, "llm": {"off", `llm\.\w+/off`},
	"digest": {"13:00", "digest/at"}, "zone": {"Asia/Tokyo", "digest/zone"}, "to": {"tom@school.test", "digest/to"}, "full": {"false", "digest/full"},
	"language": {"nl", "language"}, "brand.name": {"Post", "brand/name"}, "brand.colour": {"#7a1fa2", "brand/colour"},
	"servers": {"", "servers"}, "tls": {"may", "tls"}, "recipients": {"listed", "recipients"},
	"outage_address": {"it@far.test", "outage_address"},
	"admins":         {"kim@school.test", "now/admins"}, "helpdesk": {"lou@school.test", "helpdesk"}, "second_factor": {"required", "second_factor"},
	"contact": {"112", "contact"}, "ambiguity": {"reject", "ambiguity"}, "over_limit": {"accept", "overlimit"}, "unscannable": {"open", "unscannable"},
	"shadow": {"true", "level/shadow"}, "soft": {"true", "level/soft"},
	"rules.pdf.script.score": {"0.25", "pdf.script/score"}, "rules.pdf.script.action": {"defer", "pdf.script/action"},
	"rules": {`{"links.hidden_text": {"score": 1}}`, "hidden_text"}, "outgoing": {`{"soft": true}`, "outgoing/soft"},
	"may": {`{"users": ["release"]}`, "may/users"}, "groups": {`[{"name": "new"}]`, "groups/1/"},
	"default": {"on", "files/default"}, "ban.extensions": {"xyz", "ban.extensions"}, "ban.types": {"ole2", "ban.types"},
	"allow.extensions": {"uvw", "allow.extensions"}, "allow.types": {"iso", "allow.types"},
	"quarantine": {}, "copies": {}, "seal_to": {}, "spool": {}, "brand.logo": {},
}

// addTyped returns the text of a field after an edit. Of two equal keys in JSON, the later counts.
func addTyped(shown, typed string) string {
	if shown == "" || strings.IndexAny(typed, "[{") != 0 {
		return typed
	}
	return shown[:len(shown)-1] + "," + typed[1:]
}

// flattenValues adds the single values of parsed JSON by their paths, but not the empty ones.
func flattenValues(all map[string]any, path string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for key, below := range v {
			flattenValues(all, path+"/"+strings.ToLower(key), below)
		}
	case []any:
		for i, below := range v {
			flattenValues(all, fmt.Sprint(path, "/", i), below)
		}
	default:
		if v != nil && v != "" && v != false && v != 0.0 {
			all[path] = v
		}
	}
}

// listInForce returns what the policy and the API have for some owners. Only a page shows file types.
func (s *modelSite) listInForce(ops consoleUser, owners []string) map[string]any {
	all := map[string]any{}
	school, _ := s.site.Tenant("school")
	for _, owner := range owners {
		level := *s.site.OwnLevel(owner)
		level.Attachments = nil
		files := ops.fillIn("/rules/"+owner, "")
		maps.DeleteFunc(files, func(name string, _ []string) bool { return strings.HasPrefix(name, "was.") || name == "once" })
		text, err := json.Marshal(map[string]any{"level": level, "now": ops.now(owner), "may": school.May, "files": files})
		var parsed any
		if err != nil || json.Unmarshal(text, &parsed) != nil {
			s.t.Fatal(err)
		}
		flattenValues(all, owner, parsed)
	}
	return all
}

func TestOneChangedFieldLeavesAllOtherValues(t *testing.T) {
	smtptest.Slow(t)
	owners := []string{"tenant:", "tenant:school", "school.test", "group:school/heads", annAtSchool, "bo@school.test"}
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			s := startProvidedSite(t, fmt.Sprintf("%s may: {admins: [lists]}, domain_settings: {school.test: {%s}}, groups: [{%s name: heads, members: [%[4]s]}], mailboxes: {%[4]s: {%s}}, ",
				randomLevel(r), randomLevel(r), randomLevel(r), annAtSchool, randomLevel(r)), "mailboxes: {bo@school.test: {"+randomLevel(r)+"}}\n")
			ops := s.operator()
			steps := listFields(ops, owners)
			r.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
			before, effects := s.listInForce(ops, owners), 0
			for _, step := range steps {
				path, name, edit := step[0], step[1], fieldEdits[step[1]]
				form := ops.fillIn(path, "")
				form.Set(name, addTyped(form.Get(name), edit[0]))
				ops.submit(200, path, form)
				after, mayChange := s.listInForce(ops, owners), regexp.MustCompile(edit[1])
				both := maps.Clone(before)
				maps.Copy(both, after)
				for key := range both {
					if before[key] != after[key] && !mayChange.MatchString(key) {
						t.Errorf("%s in %s has changed %s from %v to %v", name, path, key, before[key], after[key])
					}
				}
				if !maps.Equal(before, after) {
					effects++
				}
				before = after
			}
			if t.Logf("%d of %d Saves had an effect", effects, len(steps)); effects < 60 {
				t.Error("these are too few")
			}
		})
	}
}

// listFields returns the path and the name of each field with an edit. It checks that no owner has a field twice.
func listFields(ops consoleUser, owners []string) (all [][2]string) {
	for _, owner := range owners {
		seen := map[string]bool{}
		_, tabs, _ := strings.Cut(ops.see("GET /settings/"+owner), "<nav")
		tabs, _, _ = strings.Cut(tabs, "</nav>")
		for _, tab := range regexp.MustCompile(`href="([^"]+)"`).FindAllStringSubmatch(tabs, -1) {
			path := strings.Replace(tab[1], "=points", "=points&q=pdf.script", 1)
			_, page := ops.browse(path, nil)
			form := readSavingForm(page)
			for _, was := range slices.Sorted(maps.Keys(form)) {
				name, is := strings.CutPrefix(was, "was.")
				switch edit, known := fieldEdits[name]; {
				case !is, name == "list", !known && strings.HasPrefix(name, "rules."):
				case !known || seen[name]:
					ops.t.Errorf("%s: the field %s is there twice, or not in fieldEdits", path, name)
				case edit[1] != "":
					all, seen[name] = append(all, [2]string{path, name}), true
				}
			}
		}
	}
	return all
}

// outlineMarkup returns the elements of a page, with the names of their attributes.
func outlineMarkup(page string) (all []string) {
	root, _ := html.Parse(strings.NewReader(page))
	for n := range root.Descendants() {
		if n.Type == html.ElementNode {
			all = append(all, fmt.Sprint(len(slices.Collect(n.Ancestors())), n.Data, slices.Sorted(maps.Keys(attributesOf(n)))))
		}
	}
	return all
}

// outlinePages enters a text wherever people can, and returns the outline of each page. local is for addresses.
func outlinePages(t *testing.T, text, local string) map[string][]string {
	s := startProvidedSite(t, "", "")
	defer s.stop()
	ops, all := s.operator(), map[string][]string{}
	ops.want(200, fmt.Sprintf(`PATCH /settings/tenant:school?force=true {"brand": {"name": %q}, "contact": %[1]q, "aliases": {"%s@school.test": "ann@school.test"}}`, text, local))
	ops.want(200, `POST /mailboxes/tenant:school {"add": [{"address": "m`+local+`@school.test"}]}`)
	owners := []string{"tenant:", "tenant:school", annAtSchool} // the first is no scope
	for i, owner := range owners {
		ops.want(200, fmt.Sprintf(`PATCH /settings/%s {"banned": {"words": [%q]}, "subject_mark": %[2]q}`, owner, text))
		ops.want(200, fmt.Sprintf(`POST /lists/%s {"add": {"block": ["%s@far.test"]}}`, owner, local))
		for _, form := range []url.Values{
			{"setting": {"protected_name"}, "name": {text}},
			{"setting": {"exception"}, "name": {local + "@far.test"}, "rules": {"attachment.banned"}},
			{"setting": {"rule"}, "name": {fmt.Sprint("r", i)}, "test": {"subject"}, "value": {text}, "action": {"reject"}, "text": {text}},
		} {
			all[owner+" after a new "+form.Get("setting")] = outlineMarkup(ops.submit(200, "/rules/"+owner, form))
		}
	}
	for i, owner := range owners {
		for _, path := range strings.Fields(`/lists/OWNER /rules/OWNER?edit=RULE /settings/OWNER /settings/OWNER/advanced /settings/OWNER?section=digest
			/settings/OWNER?section=aliases /settings/OWNER?section=points&q=TEXT /changes?owner=OWNER /mailboxes?owner=OWNER /mail?owner=OWNER
			/quarantine?owner=OWNER /reports?owner=OWNER /overview?owner=OWNER /tenants?owner=OWNER&q=TEXT /choose?owner=OWNER&q=TEXT`) {
			path = strings.NewReplacer("OWNER", owner, "RULE", fmt.Sprint("r", i)).Replace(path)
			_, page := ops.browse(strings.Replace(path, "TEXT", url.QueryEscape(text), 1), nil)
			all[path] = outlineMarkup(page)
		}
	}
	return all
}

func TestUsersTextChangesNoMarkup(t *testing.T) {
	pieces := []string{`"`, `'`, `>`, `<b>`, `</form>`, `<a `, `<!--`, `&`, `[a]`, `{1}`, `%s`, ` x=1`}
	plain := outlinePages(t, "zebra crossing", "zebra")
	for seed, end := range []string{" href=", " action=", " formaction=", " data-here=", " method=", ` href="/`, "<form>", ""} {
		r, text := rand.New(rand.NewPCG(uint64(seed), 0)), "zebra cr"
		for range 3 {
			text += pieces[r.IntN(len(pieces))]
		}
		text += "o" + end
		for path, got := range outlinePages(t, text, "z"+string("'&=#?"[r.IntN(5)])+"href=a") {
			want := plain[path]
			for len(got) > 0 && len(want) > 0 && got[0] == want[0] {
				got, want = got[1:], want[1:]
			}
			if len(got)+len(want) > 0 {
				t.Errorf("with %q, %s goes on with %v, want %v", text, path, got[:min(3, len(got))], want[:min(3, len(want))])
			}
		}
	}
}
