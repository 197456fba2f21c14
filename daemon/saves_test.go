package daemon

import (
	"fmt"
	"maps"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

// browse returns a whole page. With a form, it posts that.
func (u consoleUser) browse(path string, form url.Values) (status int, page string) {
	r, out := httptest.NewRequest("GET", path, nil), httptest.NewRecorder()
	if form != nil {
		r = httptest.NewRequest("POST", path, strings.NewReader(strings.ReplaceAll(form.Encode(), "%0A", "%0D%0A")))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	r.Header.Set(u.field, u.text)
	if u.p.console.ServeHTTP(out, r); out.Header().Get("Location") != "" {
		return u.browse(out.Header().Get("Location"), nil)
	}
	return out.Code, out.Body.String()
}

func attributesOf(n *html.Node) url.Values {
	all := url.Values{}
	for _, a := range n.Attr {
		all.Add(a.Key, a.Val)
	}
	return all
}

// readSavingForm returns what a browser sends for the last form of a page that says what it has shown, or nil.
func readSavingForm(page string) (found url.Values) {
	root, _ := html.Parse(strings.NewReader(page))
	var form url.Values
	for n := range root.Descendants() {
		a, text := attributesOf(n), ""
		if n.FirstChild != nil {
			text = n.FirstChild.Data
		}
		switch name := a.Get("name"); {
		case n.Type != html.ElementNode, a.Has("disabled"):
		case n.Data == "form":
			form = url.Values{}
		case n.Data == "textarea":
			form.Add(name, text)
		case n.Data == "option" && (n.PrevSibling == nil || a.Has("selected")):
			if name = attributesOf(n.Parent).Get("name"); n.PrevSibling != nil && form.Has(name) {
				form[name] = form[name][:len(form[name])-1]
			}
			form.Add(name, append(a["value"], text)[0])
		case n.Data != "input" || form == nil:
		case a.Has("checked"):
			form.Add(name, append(a["value"], "on")[0])
		case a.Get("type") != "checkbox" && a.Get("type") != "radio":
			if form.Add(name, a.Get("value")); strings.HasPrefix(name, "was.") {
				found = form
			}
		}
	}
	return found
}

// fillIn opens a form, and changes some fields.
func (u consoleUser) fillIn(path, changes string) url.Values {
	u.t.Helper()
	_, page := u.browse(path, nil)
	form := readSavingForm(page)
	if form == nil {
		u.t.Fatalf("%s has no form: %s", path, page)
	}
	changed, _ := url.ParseQuery(changes)
	maps.Copy(form, changed)
	return form
}

// submit returns the answer to a form.
func (u consoleUser) submit(want int, path string, form url.Values) string {
	u.t.Helper()
	status, page := u.browse(path, form)
	if _, alert, _ := strings.Cut(page, `role="alert"`); status != want {
		_, reason, _ := strings.Cut(page, "<em")
		u.t.Errorf("%s %v: %d, want %d: %.200s %.200s", path, form, status, want, alert, reason)
	}
	return page
}

// startProvidedSite returns a site with the tab Advanced. school has further keys of that tenant.
func startProvidedSite(t *testing.T, school, top string) *modelSite {
	s := startModelSite(t, "")
	s.file = strings.Replace(s.file, "{name: school, ", "{name: first, domains: [first.test], soft: true}, {name: school, "+school, 1) + top
	s.edit("routes: [{domains: [", fmt.Sprintf("provision: {route: customers}\nroutes: [{name: customers, servers: [{address: %q}], tls: none}, {domains: [first.test, ", s.remote.Addr()))
	return s
}

func TestOutdatedFormsAreRefused(t *testing.T) {
	ops := startProvidedSite(t, `user_rules: [{name: big, when: "size > 5", score: 1}], `, "").operator()
	ops.want(200, `POST /mailboxes/tenant:school {"add": [{"address": "tom@school.test", "role": "admin"}]}`)
	const school, tom = "/settings/tenant:school", "/mailboxes/tenant:school?edit=tom@school.test"
	for _, c := range []struct{ path, field, theirs, mine, other string }{
		{school + "?section=staff", "admins", "kim@school.test", "it@school.test\nlou@school.test", "helpdesk=bo@school.test"},
		{school + "?section=spam", "tag", "11.5", "12", "reject=80"},
		{school + "/advanced", "contact", "0800 111", "0800 222", "soft=true"},
		{"/rules/tenant:school", "ban.extensions", "abc", "def", "allow.extensions=ghi"},
		{"/rules/tenant:school?edit=big", "score", "2.25", "3", ""},
		{tom, "addresses", "t1@school.test", "t2@school.test", "role=helpdesk"},
	} {
		wantSaved := func(want string) {
			t.Helper()
			if got := ops.fillIn(c.path, "").Get(c.field); got != want {
				t.Errorf("%s has %s %q, want %q", c.path, c.field, got, want)
			}
		}
		mine, other := ops.fillIn(c.path, c.field+"="+c.mine), ops.fillIn(c.path, c.other)
		ops.submit(200, c.path, ops.fillIn(c.path, c.field+"="+c.theirs))
		if c.other != "" {
			ops.submit(200, c.path, other)
		}
		page := ops.submit(409, c.path, mine)
		if _, now, _ := strings.Cut(page, "Saved now: "); !strings.Contains(now[:min(60, len(now))], c.theirs) {
			t.Errorf("%s does not show the other change", c.path)
		}
		wantSaved(c.theirs)
		ops.submit(200, c.path, readSavingForm(page))
		wantSaved(c.mine)
		if name, want, _ := strings.Cut(c.other, "="); ops.fillIn(c.path, "").Get(name) != want {
			t.Errorf("%s has lost %s", c.path, c.other)
		}
	}
	for _, c := range [][3]string{
		{tom, "", `POST /mailboxes/tenant:school {"remove": [{"address": "tom@school.test"}]}`},
		{school, "reset=tag", "PATCH " + school + ` {"thresholds": {"tag": 13}}`},
		{"/rules/tenant:school", "remove=yes", "PATCH " + school + ` {"attachments": {}}`},
		{school + "?section=aliases", "aliases=a@school.test ann@school.test", "PATCH " + school + `?force=true {"aliases": {"b@school.test": "ann@school.test"}}`},
	} {
		form := ops.fillIn(c[0], c[1])
		ops.want(200, c[2])
		if again := readSavingForm(ops.submit(409, c[0], form)); again.Get("aliases") != form.Get("aliases") || !slices.Equal(again["reset"], form["reset"]) {
			t.Errorf("%s has lost what was typed: %v", c[0], again)
		}
		if c[0] != tom {
			ops.submit(200, c[0], ops.fillIn(c[0], c[1]))
		}
	}
}

func TestLongValueOfTheFileLeavesAdvancedUsable(t *testing.T) {
	var members strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&members, "%060d@school.test,", i)
	}
	s := startProvidedSite(t, "groups: [{name: all, members: ["+members.String()+"]}], ", "")
	s.operator().see("GET /settings/tenant:school/advanced", "longer than 64 KiB", `!name="was.groups"`)
}

func TestSettingsSayWhatIsInForce(t *testing.T) {
	s := startProvidedSite(t, `rules: {pdf.script: {text: "See https://school.test/?key=sesame"}}, `, "")
	ops, advanced := s.operator(), "/settings/tenant:school/advanced"
	ops.see("GET /settings/tenant:school?section=domains", ">"+s.remote.Addr()+"</textarea>", "As in the file: never")
	ops.see("GET /settings/tenant:?section=staff", "see no tenant")
	ops.see("GET /settings/tenant:school?section=staff", "!see no tenant")
	for _, page := range []string{"/settings/", "/lists/"} {
		signIn(t, s.Proxy, "user", annAtSchool).see("GET "+page+annAtSchool, " for "+annAtSchool+"</h1>")
	}

	ops.see("GET "+advanced, `!name="attachments"`, `!name="protected_names"`, `!name="user_rules"`, "!sesame", "release")
	s.admin().see("GET "+advanced, "!pdf.script")
	form := ops.fillIn(advanced, "")
	form.Set("rules", strings.Replace(form.Get("rules"), "See", "Read", 1))
	ops.post(advanced, form.Encode(), "looks like a secret")

	ops.want(200, `PATCH /settings/tenant:school {"protected_names": [{"name": "Ann Smith"}],
		"groups": [{"name": "heads", "rules": {"pdf.script": {"score": 1.75}}, "attachments": {"ban": {"extensions": ["abc"]}}}]}`)
	ops.see("GET "+advanced, `name="reset" value="protected_names"`)
	ops.see("GET /settings/group:school/heads/advanced", "1.75")
	ops.see("GET /rules/group:school/heads", `name="ban.extensions" value="abc"`)
	if page := ops.submit(200, "/rules/school.test", ops.fillIn("/rules/school.test", "")); strings.Contains(page, "Set here") {
		t.Error("a Save without a change has ended the inheritance of file types")
	}

	s.file = strings.Replace(s.file, "domains: [school.test], aliases", "domains: [school.test, annex.test], aliases", 1)
	s.edit("routes: [", `routes: [{domains: [annex.test], servers: [{address: "`+fmt.Sprint(s.dns.Addr)+`"}], tls: may}, `)
	s.operator().see("GET /settings/tenant:school?section=domains", `name="was.servers" value=""`, "by domain: ", s.remote.Addr(), "if offered, or never")
}

func TestServersAreShownInTheOrderOfTheirUse(t *testing.T) {
	for priority, want := range map[int]string{20: "127.0.0.1:2\n127.0.0.1:1", 10: ""} { // the field cannot say that two share the mail
		s := startProvidedSite(t, "", "")
		s.edit("{domains: [first.test, ", fmt.Sprintf(`{domains: [first.test], tls: none,
  servers: [{address: "127.0.0.1:1", priority: %d}, {address: "127.0.0.1:2", priority: 10}]}, {domains: [`, priority))
		for _, owner := range []string{"tenant:first", "first.test"} {
			path := "/settings/" + owner + "?section=domains"
			if got := s.operator().fillIn(path, "").Get("servers"); got != want {
				t.Errorf("%s: got %q, want %q", owner, got, want)
			}
			s.operator().see("GET "+path, "127.0.0.1:1", "127.0.0.1:2")
		}
	}
}

func TestTheSameSaveTwiceIsNoConflict(t *testing.T) {
	ops := startProvidedSite(t, `user_rules: [{name: big, when: "size > 5", score: 1}], `, "").operator()
	for _, c := range [][2]string{{"/rules/tenant:school?edit=big", "score=2"}, {"/settings/tenant:school", "tag=11"}, {"/settings/tenant:school", "reset=tag"}} {
		form := ops.fillIn(c[0], c[1])
		ops.submit(200, c[0], form)
		ops.submit(200, c[0], form)
	}
}
