package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"mime/multipart"
	"net/http"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"sluice/console/internal/imports"
	"sluice/console/internal/settings"
	"sluice/console/internal/web"
	"sluice/test/smtptest"
)

// A shown is a page that answers an import: its status, its words, and the fields of its last form with a preview.
type shown struct {
	status      int
	page, words string
	fields      map[string]string
	visitor     *visitor
	path        string
}

// importText sends a form as a browser does. The field "file" is a file.
func (v *visitor) importText(path string, fields map[string]string) shown {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for name, value := range fields {
		if name == "file" {
			file, _ := form.CreateFormFile(name, "export.csv")
			_, _ = file.Write([]byte(value))
		} else {
			_ = form.WriteField(name, value)
		}
	}
	_ = form.Close()
	r := v.do("POST", path+"?import", form.FormDataContentType(), body.String())
	s := shown{status: r.Code, page: text(r), fields: map[string]string{}, visitor: v, path: path}
	doc, _ := html.Parse(strings.NewReader(s.page))
	attr := func(n *html.Node, key string) (string, bool) {
		i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == key })
		if i < 0 {
			return "", false
		}
		return n.Attr[i].Val, true
	}
	var words strings.Builder
	for n := range doc.Descendants() {
		name, _ := attr(n, "name")
		value, _ := attr(n, "value")
		switch _, selected := attr(n, "selected"); {
		case n.Type == html.TextNode && n.Parent.Data == "textarea":
			name, _ = attr(n.Parent, "name")
			s.fields[name] = strings.ReplaceAll(n.Data, "\n", "\r\n")
		case n.Type == html.TextNode:
			words.WriteString(n.Data)
		case n.Data == "input":
			s.fields[name] = value
		case selected:
			name, _ = attr(n.Parent, "name")
			s.fields[name] = value
		}
	}
	s.words = words.String()
	return s
}

// press presses a button of the preview, after changing some fields.
func (s shown) press(button string, changed ...string) shown {
	fields := maps.Clone(s.fields)
	for fields["do"] = button; len(changed) > 0; changed = changed[2:] {
		fields[changed[0]] = changed[1]
	}
	return s.visitor.importText(s.path, fields)
}

// saveAliases types an owner's aliases, and confirms their preview if there is one.
func (v *visitor) saveAliases(owner, typed string) shown {
	s := v.importText("/settings/"+owner, map[string]string{"preview": "yes", "aliases": typed})
	if s.status != http.StatusOK {
		return s
	}
	return s.press("confirm")
}

// typeBesideFile sends aliases that are typed together with a file. The preview has no field to correct those.
func (v *visitor) typeBesideFile(path, typed string) shown {
	return v.importText(path, map[string]string{"preview": "yes", "aliases": typed, "file": "gym@school.test tom@school.test"})
}

func (s shown) want(status int, words ...string) shown {
	t := s.visitor.w.t
	t.Helper()
	for _, want := range words {
		if s.status != status || !strings.Contains(s.words, want) {
			t.Errorf("%d, want %d with %q:\n%.3000s", s.status, status, want, s.words)
		}
	}
	return s
}

func TestImportOfAliases(t *testing.T) {
	w := newWorld(t)
	it := w.as("user", "it@school.test")
	const page, owner = "/settings/tenant:school", "tenant:school"
	saved := func(want string) {
		t.Helper()
		if got := strings.ReplaceAll(fmt.Sprint(it.settings(owner).Set.Aliases), "@school.test", ""); got != "map["+want+"]" {
			t.Errorf("saved %s, want %s", got, want)
		}
	}
	first := it.importText(page, map[string]string{"aliases": "Eins;Zwei\r\neva@school.test;lab@school.test\r\n"}).
		want(200, "which column is which", "Mail for eva@school.test goes to lab@school.test")
	turned := first.press("confirm", "role0", "main", "role1", "further").want(200, "has changed", "Mail for lab@school.test goes to eva@school.test")
	saved("")
	turned.press("confirm").want(200, "Saved")
	saved("lab:eva")

	file := "Mailbox,Alias\ntom@school.test,gym@school.test\nx@far.test,art@school.test\ntom@school.test,x@clinic.test\ntom@school.test,two@school.test\neva@school.test,two@school.test\n"
	it.importText(page, map[string]string{"aliases": "", "file": file}).
		want(200, "To be added: 1", "not in your domains", "Line 3: x@far.test", "Line 4: x@clinic.test", "Line 6: two@school.test").press("confirm")
	saved("gym:tom lab:eva")
	edited := it.importText(page, map[string]string{"aliases": "gym@school.test tom@school.test\nlab@school.test"}).
		want(200, "Already there: 1", "lab@school.test no longer goes to eva@school.test", "Line 2")
	edited.press("show", "text", "gym@school.test tom@school.test\nlab@school.test tom@school.test").press("confirm")
	saved("gym:tom lab:tom")

	if r := it.press(page, "preview", "yes", "aliases", "a@school.test b@school.test"); !strings.Contains(text(r), "To be removed: 2") {
		t.Errorf("a form that is URL-encoded has no preview: %d", r.Code)
	}
	w.as("user", "help@school.test").importText(page, map[string]string{"aliases": "a@school.test b@school.test"}).want(403, "not change")
	it.saveAliases(owner, "\na@school.test x@far.test\ngym@school.test tom@school.test\nlab@school.test tom@school.test").want(200, "Line 2: x@far.test", "not in your domains")
	it.typeBesideFile(page, "b@school.test tom@school.test\na@school.test x@far.test").want(400, "Line 2, x@far.test: This address is not in your domains")
	it.typeBesideFile(page, "Eins;Zwei\na@school.test;b@school.test").want(400, "which column")
	saved("gym:tom lab:tom")
}

func TestAliasesWithoutPreviewAreSaved(t *testing.T) {
	it := newWorld(t).as("user", schoolAdmin)
	r := it.press("/settings/tenant:school?section=aliases", "aliases", "lab@school.test "+ann)
	if got := it.settings("tenant:school").Set.Aliases; r.Code != http.StatusOK || got["lab@school.test"] != ann {
		t.Errorf("%d, and the aliases are %v", r.Code, got)
	}
}

func TestTypedAliasDoesNotChangeHowAFileIsRead(t *testing.T) {
	it := newWorld(t).as("user", "it@school.test")
	form := map[string]string{"aliases": "new@school.test ann@school.test", "file": "Eins;Zwei\r\neva@school.test;lab@school.test\r\n"}
	it.importText("/settings/tenant:school", form).want(200, "which column is which").
		press("show", "role0", "main", "role1", "further").press("confirm").want(200, "Saved")
	if got := it.settings("tenant:school").Set.Aliases; !maps.Equal(got, map[string]string{"new@school.test": ann, "lab@school.test": "eva@school.test"}) {
		t.Errorf("saved %v", got)
	}
}

func TestImportOfMailboxes(t *testing.T) {
	_, it := newListedWorld(t)
	before := `[{"address":"ann@school.test","addresses":["old@school.test"],"role":"helpdesk"},{"address":"tom@school.test","addresses":[],"role":""}]`
	it.wantAnswer(200, "", "PUT", schoolBoxes, `{"mailboxes":`+before+`}`)
	file := "Name,PrimarySmtpAddress,EmailAddresses\r\n" +
		"M\xfcller,ann@school.test,SMTP:ann@school.test smtp:a.lee@school.test smtp:old@school.test smtp:tom@school.test smtp:ann@cloud.test\r\n" +
		"Bob,bob@school.test,SMTP:bob@school.test smtp:bob@cloud.test\r\n"
	preview := it.importText(schoolBoxes, map[string]string{"file": file}).want(200, "ann@school.test also has a.lee@school.test", "Mailbox bob@school.test",
		"Already there: 2", "not in the domains of these settings. (2)", "Line 3: bob@cloud.test", "Line 2: tom@school.test")
	it.wantAnswer(200, before, "GET", schoolBoxes, "")
	preview.press("confirm").want(200, "2 added", "bob@cloud.test")
	it.wantAnswer(200, `"addresses":["a.lee@school.test","old@school.test"],"role":"helpdesk"},{"address":"bob@school.test"`, "GET", schoolBoxes, "")
	it.importText(schoolBoxes, map[string]string{"file": "PK\x03\x04"}).want(400, "not text")
}

func TestImportOfSenders(t *testing.T) {
	w := newWorld(t)
	user := w.as("user", ann)
	preview := user.importText("/lists/"+ann, map[string]string{"to": "block", "entries": "<i>Value,Sender,Action\n=1+1,x@spam.test,Block\n2,boss@partner.test,Allow"}).
		want(200, "To be blocked: 1", "“Allow”", "<i>Value")
	if len(w.blocked(ann)) > 0 || strings.Contains(preview.page, "<i>") {
		t.Errorf("saved %q before Confirm, or markup in:\n%s", w.blocked(ann), preview.page)
	}
	preview.press("confirm").want(200, "x@spam.test is on the block list", "Undo")
	user.importText("/lists/"+ann, map[string]string{"to": "block", "entries": "One.test\r\n"}).want(200, "one.test is on the block list")
	user.importText("/lists/"+ann, map[string]string{"to": "block", "entries": "one.test"}).want(200, "Already there: 1")
	if got := w.blocked(ann); !slices.Equal(got, []string{"one.test", "x@spam.test"}) {
		t.Errorf("saved %q", got)
	}
	_, bomb := imports.Carry(strings.Repeat(" ", web.MaxBody+1))
	user.importText("/lists/"+ann, map[string]string{"to": "block", "packed": bomb}).want(http.StatusRequestEntityTooLarge, "1 MiB")
	user.headers["Accept-Language"] = "ja"
	page := user.importText("/lists/"+ann, map[string]string{"to": "allow", "entries": "1;a@x.test\n2;b*@x.test"}).page
	if left := englishIn(t, "ja", page); len(left) > 0 {
		t.Errorf("English is left: %q", left)
	}
}

func TestImportHasALimit(t *testing.T) {
	smtptest.Slow(t)
	_, it := newListedWorld(t)
	var file strings.Builder
	file.WriteString("Export of 27.12.2026\nName,E-mail\n")
	for i := range 250_000 {
		fmt.Fprintf(&file, "User %d,u%d@school.test\n", i, i)
	}
	it.importText(schoolBoxes, map[string]string{"file": file.String()}).want(200, "To be added: 250,000", "Not shown: 249,980")
	it.importText(schoolBoxes, map[string]string{"file": file.String() + "One more,x@school.test"}).want(400, "250,000 addresses")
}

func TestJSONAsProgramsSendIt(t *testing.T) {
	w, _ := newListedWorld(t)
	ops := w.as("operator", "")
	const school = "/settings/tenant:school"
	ops.wantAnswer(200, "Süd", "PATCH", school, "\ufeff"+`{"brand": {"name": "Süd"}}`)
	ops.wantAnswer(200, "", "PATCH", school, "\xff\xfe{\x00}\x00")
	ops.wantAnswer(200, "", "POST", "/mail", "\ufeff"+`{"q": "x"}`)
	ops.wantAnswer(200, `"added":1`, "POST", schoolBoxes, "\ufeff"+`{"add": ["a@school.test"]}`)
	ops.wantAnswer(400, "UTF-8", "PATCH", school, "{\"brand\": {\"name\": \"S\xfcd\"}}")
	ops.wantAnswer(400, `"field":"blocked"`, "POST", "/lists/"+ann, `{"add": {"blocked": ["spam.test"]}}`)
	ops.wantAnswer(400, `"field":"digest.att"`, "PATCH", school, `{"digest": {"att": ["08:00"]}}`)
	ops.wantAnswer(400, `"field":"add.adress"`, "POST", schoolBoxes, `{"add": [{"adress": "a@school.test"}]}`)
	ops.wantAnswer(400, "at byte 2", "PATCH", school, `{'brand': null}`)
}

func TestRefusedFileOfAliasesNamesTheCause(t *testing.T) {
	it := newWorld(t).as("user", schoolAdmin)
	for file, cause := range map[string]string{"a\x00:\x00 \x00a\x00n\x00n\x00": "encoding that is not supported", "PK\x03\x04": "not text"} {
		it.importText("/settings/tenant:school", map[string]string{"file": file}).want(400, cause)
		r := it.do("POST", web.APIPath+"/settings/tenant:school/aliases", "text/plain", file)
		if answer := text(r); r.Code != http.StatusBadRequest || !strings.Contains(answer, cause) {
			t.Errorf("%q by the API: %d %s", file, r.Code, answer)
		}
	}
}

func TestImportOfEtcAliases(t *testing.T) {
	const file = "# aliases\nann.lee: ann\nlee: ann.lee\nteam: ann,\n\ttom\nrt: \"|/bin/rt\"\nfar: bob@far.test\na: b\nb: a\n"
	want := map[string]string{"ann.lee@school.test": ann, "lee@school.test": "ann.lee@school.test"}
	for _, owner := range []string{"school.test", "tenant:school"} {
		w := newWorld(t)
		it := w.as("user", "it@school.test")
		preview := it.importText("/settings/"+owner, map[string]string{"preview": "yes", "file": file})
		wantInPage(t, preview.words, "To be added: 2", "taken for school.test", "team: ann, tom", "one mailbox", "a program", "bob@far.test", "never end")

		var got settings.AddedAliases
		json.Unmarshal(it.do("POST", web.APIPath+"/settings/"+owner+"/aliases", "text/plain", file).Body.Bytes(), &got)
		if !maps.Equal(got.Added, want) || !maps.Equal(w.core.Setup.Changed(owner).Aliases, want) || len(got.LeftOut) != 5 {
			t.Errorf("%s: %+v, saved %v", owner, got, w.core.Setup.Changed(owner).Aliases)
		}
		if it.do("POST", web.APIPath+"/settings/"+owner+"/aliases", "text/plain", "c: tom"); len(w.core.Setup.Changed(owner).Aliases) != 3 {
			t.Errorf("after a second file: %v", w.core.Setup.Changed(owner).Aliases)
		}
	}
}
