package daemon

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"sluice/internal/language"
	"sluice/test/llmtest"
	"sluice/test/smtptest"
)

// A modelSite is a correctedSite with a scripted language model. it@school.test is the school's admin.
type modelSite struct {
	*correctedSite
	model *llmtest.Scripted
	sent  uint64
}

func startModelSite(t *testing.T, more string) *modelSite {
	model := llmtest.Start(t, llmtest.Say("spam"))
	s := &modelSite{model: model, correctedSite: startCorrectedSite(t, fmt.Sprintf("llm: {url: %q, model: tiny}\n%s\n", model.URL, more))}
	s.operator().want(200, `PATCH /settings/tenant:school {"admins": ["it@school.test"]}`)
	return s
}

func (s *modelSite) operator() consoleUser { return signIn(s.t, s.Proxy, "operator", "") }
func (s *modelSite) admin() consoleUser    { return signIn(s.t, s.Proxy, "user", "it@school.test") }

// edit changes the file, and restarts.
func (s *modelSite) edit(old, text string) {
	s.t.Helper()
	if !strings.Contains(s.file, old) {
		s.t.Fatalf("the file has no %q", old)
	}
	s.file = strings.Replace(s.file, old, text, 1)
	s.restart()
}

// sendAnswered sends a new text of a stranger, for which the model has a word, and checks which rule decides.
func (s *modelSite) sendAnswered(word, rule, to string) sentMail {
	s.t.Helper()
	s.model.Follow(llmtest.Say(word))
	s.sent++
	return s.want(rule, fmt.Sprintf("sender%d@unproven.test", s.sent), to, s.sent)
}

// wantAsked checks whether mail for a mailbox goes to the model.
func (s *modelSite) wantAsked(asked bool, to string) {
	s.t.Helper()
	before := len(s.model.Excerpts())
	if s.sendAnswered("good", "", to); len(s.model.Excerpts()) > before != asked {
		s.t.Errorf("mail for %s: asked is %t", to, !asked)
	}
}

// wantField waits until the API has a field with some JSON. "" stands for no such field.
func (u consoleUser) wantField(path, field, want string) {
	u.t.Helper()
	var got map[string]json.RawMessage
	defer func() {
		if string(got[field]) != want {
			u.t.Logf("%s has %s", path, got[field])
		}
	}()
	smtptest.Await(u.t, smtptest.Patience, want, func() bool {
		got = nil
		return json.Unmarshal(u.want(200, "GET "+path), &got) == nil && string(got[field]) == want
	})
}

func TestPagesSayWhatTheModelDid(t *testing.T) {
	s := startModelSite(t, "")
	const warning = "This may be phishing"
	spam, fraud := s.sendAnswered("spam", "llm.spam", annAtSchool), s.sendAnswered("fraud", "llm.fraud", annAtSchool)
	ann := signIn(t, s.Proxy, "user", annAtSchool)
	for _, who := range []consoleUser{ann, s.admin()} {
		who.see("GET /mail/"+spam.id, "A language model took it for spam", "!"+warning)
		who.see("GET /mail/"+fraud.id, "A language model took it for fraud", warning)
		who.see("GET /mail", "A language model took it for spam", "A language model took it for fraud", warning)
	}
	for _, word := range []string{"good", "bulk", "unsure"} {
		m := s.sendAnswered(word, "", bobAtSchool)
		s.admin().see("GET /mail/"+m.id, "A language model", "llm."+word)
		signIn(t, s.Proxy, "user", bobAtSchool).see("GET /mail/"+m.id, "!anguage model")
		s.admin().see("GET /mail?view=review", spam.id, fraud.id, "!"+m.id)
	}
	s.admin().see("GET /mail?q="+bobAtSchool, "!anguage model")
	for _, l := range language.All[1:] {
		ann.want(200, `PATCH /settings/`+annAtSchool+` {"language": "`+l.Code+`"}`)
		why := strings.TrimRight(l.Text("A language model took it for fraud."), ".。")[3:] // its first letter may be small
		ann.see("GET /mail/"+fraud.id, why, "!anguage model")
		ann.see("GET /mail", why, "!anguage model")
	}
}

func TestModelInShadowModeAndQuarantine(t *testing.T) {
	s := startModelSite(t, `quarantine: sender
domain_settings: {school.test: {rules: {llm.fraud: {action: quarantine}}}, firm.test: {shadow: true}}`)
	spared := s.sendAnswered("fraud", "llm.fraud", evaAtFirm)
	s.operator().see("GET /mail/"+spared.id, "Would have been tagged: a language model took it for fraud", "This may be phishing")
	s.operator().see("GET /mail?view=review", spared.id, "A language model took it for fraud")
	s.operator().want(200, "POST /mail/"+spared.id+`/report {"as": "ham"}`)
	s.operator().wantField("/overview?tenant=firm", "llm", `{"requests":1,"tags":0,"would_tag":1,"not_spam":1}`)

	s.sendAnswered("fraud", "llm.fraud", annAtSchool)
	s.operator().wantField("/overview?tenant=school", "llm", `{"requests":1,"tags":1,"would_tag":0,"not_spam":0}`)
	if err := s.Quarantine().SendNow(t.Context(), annAtSchool); err != nil {
		t.Fatal(err)
	}
	if digest := strings.ReplaceAll(string(s.last()), "=\r\n", ""); !strings.Contains(digest, "A language model took it for fraud. This may be phishing.") {
		t.Errorf("the digest:\n%s", digest)
	}
}

func TestOverviewCountsTheModel(t *testing.T) {
	s := startModelSite(t, "")
	want := func(notSpam int) {
		t.Helper()
		s.admin().wantField("/overview", "llm", fmt.Sprintf(`{"requests":4,"tags":3,"would_tag":0,"not_spam":%d}`, notSpam))
	}
	first, second := s.sendAnswered("spam", "llm.spam", annAtSchool), s.sendAnswered("fraud", "llm.fraud", annAtSchool)
	last, good := s.sendAnswered("spam", "llm.spam", annAtSchool), s.sendAnswered("good", "", annAtSchool)
	want(0)
	s.move(good, "ham", annAtSchool)
	s.move(first, "ham", annAtSchool)
	s.move(first, "ham", annAtSchool)
	s.operator().want(200, "POST /mail/"+first.id+`/report {"as": "ham", "gentle": true}`)
	s.operator().want(200, "POST /mail/"+second.id+`/report {"as": "ham", "gentle": true}`)
	s.move(last, "ham", annAtSchool)
	want(3)
	s.operator().want(200, "POST /mail/"+first.id+`/report {"as": "ham", "gentle": true, "undo": true}`) // Ann's report stands
	s.operator().want(200, "POST /mail/"+second.id+`/report {"as": "ham", "gentle": true, "undo": true}`)
	s.move(last, "spam", annAtSchool)
	want(1)
	s.admin().see("GET /overview", "Language model", "Of those, reported as not spam")

	s.operator().wantField("/overview?tenant=firm", "llm", `{"requests":0,"tags":0,"would_tag":0,"not_spam":0}`)
	s.operator().want(200, `PATCH /settings/tenant:firm {"llm": "off"}`)
	s.operator().see("GET /overview?tenant=firm", "!Language model")
	s.edit("llm: {", "#")
	want(1)
	s.admin().see("GET /settings/tenant:school", "!Language model")
	s.admin().wantField("/settings/tenant:school", "llm", "")
}

func TestAdminTurnsTheModelOff(t *testing.T) {
	s := startModelSite(t, "may: {admins: [settings]}")
	const page, turnOff, turnOn = "/settings/tenant:school", `<option value="off">Off</option></select>`, `<option value="">On<`
	s.edit("{name: school, ", "{name: school, rules: {llm.spam: {score: 1}, links.lone: {score: 2}}, ")
	s.admin().see("GET "+page, "<b>On.</b>", "tiny", "the beginning of the text", turnOff, "!127.0.0.1")
	s.operator().see("GET "+page, strings.TrimSuffix(s.model.URL, "/v1"))
	signIn(t, s.Proxy, "user", annAtSchool).see("GET /settings/"+annAtSchool, "!Language model")
	s.admin().want(400, "PATCH "+page+` {"llm": "on"}`)
	s.wantAsked(true, annAtSchool)

	s.admin().openForm(page)("llm=off", "<b>Off.</b>", "Nothing is sent", turnOn, "!"+turnOff)
	s.admin().wantField(page, "llm", `{"model":"tiny","send":"text","on":false,"turned_off":true,"off_by_operator":false,"on_for":[],"off_for":[]}`)
	s.admin().see("GET /changes", "Language model turned off")
	s.wantAsked(false, annAtSchool)
	s.wantAsked(true, evaAtFirm)
	text, err := s.site.Export("school", s.console.At)
	if got := strings.Join(strings.Fields(text), " "); err != nil ||
		!strings.Contains(got, `rules: links.lone: score: 2 llm.fraud: "off": true llm.spam: "off": true score: 1`) {
		t.Errorf("the export: %v\n%s", err, text)
	}

	s.edit("name: school", "name: academy")
	s.wantAsked(false, annAtSchool)
	s.admin().openForm("/settings/tenant:academy")("llm=", "<b>On.</b>")
	s.wantAsked(true, annAtSchool)

	s.edit("may: {admins: [settings]}", "may: {admins: [rules]}")
	s.edit("model: tiny", "model: tiny, send: header")
	s.admin().see("GET /settings/tenant:academy", "<b>On.</b>", "no word of the text", "!"+turnOff)
	s.admin().want(403, `PATCH /settings/tenant:academy {"llm": "off"}`)
}

func TestSettingsTellWhereTheModelIsOn(t *testing.T) {
	const (
		page = "/settings/tenant:school"
		off  = "rules: {llm.spam: {off: true}, llm.fraud: {off: true}}"
		on   = "rules: {llm.fraud: {off: false}}"
	)
	s := startModelSite(t, off)
	s.admin().see("GET "+page, "<b>Off.</b> The operator has turned it off", `!name="llm"`)
	s.admin().want(200, "PATCH "+page+` {"llm": "off"}`)
	s.admin().see("GET "+page, "whatever you choose", "!>On<")
	s.admin().want(200, "PATCH "+page+` {"llm": null}`)
	s.wantAsked(false, annAtSchool)

	s.edit(off, "mailboxes: {eva@firm.test: {"+on+"}}\ndomain_settings: {.school.test: {"+on+"}}")
	s.edit("domains: [school.test], ", "domains: [school.test, .school.test], groups: [{name: staff, members: [bob@school.test], "+on+"}], "+
		"mailboxes: {tom@school.test: {"+off+"}, kim@school.test: {"+on+"}}, ")
	s.admin().see("GET "+page, "On, with exceptions", "Nothing is sent for:</b> <bdi>tom@school.test", "!eva@")
	s.admin().want(200, "PATCH "+page+` {"llm": "off"}`)
	s.admin().see("GET "+page, "Off, with exceptions", "!Nothing is sent to the model")
	s.admin().wantField(page, "llm", `{"model":"tiny","send":"text","on":false,"turned_off":true,"off_by_operator":false,`+
		`"on_for":[".school.test","group:school/staff","kim@school.test"],"off_for":["tom@school.test"]}`)
	for to, asked := range map[string]bool{annAtSchool: false, bobAtSchool: true, "kim@school.test": true, "tom@school.test": false} {
		s.wantAsked(asked, to)
	}
	s.operator().see("GET /settings/tenant:", "On, with exceptions", "Nothing is sent for:</b> <bdi>school")
}

// Neither the key rules nor the switch undoes the other, in a tenant of the API and in one of the file.
func TestSwitchAndOwnRules(t *testing.T) {
	s := startModelSite(t, "")
	s.edit("routes: [", fmt.Sprintf("provision: {route: customers}\nroutes: [{name: customers, servers: [{address: %q}], tls: none}, ", s.remote.Addr()))
	s.operator().want(200, `PUT /tenants/shop {"domains": ["shop.test"], "admins": ["it@shop.test"]}`)
	for _, name := range []string{"shop", "school"} {
		page, to, admin := "/settings/tenant:"+name, "ann@"+name+".test", signIn(t, s.Proxy, "user", "it@"+name+".test")
		s.operator().want(200, "PATCH "+page+` {"rules": {"llm.good": {"action": "tag"}}}`)
		admin.want(200, "PATCH "+page+` {"llm": "off"}`)
		s.wantAsked(false, to)
		s.operator().want(200, "PATCH "+page+` {"rules": {"llm.spam": {"off": false}, "llm.good": {"action": "tag"}}}`)
		s.wantAsked(false, to)
		if text, _ := s.site.Export(name, s.console.At); strings.Count(text, `"off": true`) != 2 || !strings.Contains(text, "llm.good") {
			t.Errorf("the export:\n%s", text)
		}
		admin.want(200, "PATCH "+page+` {"llm": null}`)
		s.sendAnswered("good", "llm.good", to)

		admin.want(200, "PATCH "+page+` {"llm": "off"}`)
		s.operator().want(200, "PATCH "+page+` {"rules": {"llm.spam": {"off": true}, "llm.fraud": {"off": true}}}`)
		s.operator().want(200, "PATCH /settings/"+to+` {"rules": {"llm.spam": {"off": false}}}`)
		admin.wantField(page, "llm", `{"model":"tiny","send":"text","on":false,"turned_off":true,"off_by_operator":true,"on_for":["`+to+`"],"off_for":[]}`)
		s.wantAsked(true, to)
	}
}
