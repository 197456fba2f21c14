package console

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"sluice/config/settings"
	settingspages "sluice/console/internal/settings"
	"sluice/policy/addrlist"
)

func (w *world) blocked(owner string) (all []string) {
	for _, r := range w.book.Of(owner, settings.Block) {
		all = append(all, r.Name)
	}
	slices.Sort(all)
	return all
}

func TestPastedList(t *testing.T) {
	w := newWorld(t)
	ann := w.as("user", "ann@school.test")
	const owner = "ann@school.test"
	r := ann.press("/lists/"+owner, "to", "block", "entries", "E-Mail\r\nMiller, Eva <eva@partner.test>; @museum.test\r\n<i>word\r\nnews*@x.test\r\nb@x.test OK\r\nwww.x.test")
	if got := w.blocked(owner); r.Code != http.StatusOK || !slices.Equal(got, []string{"eva@partner.test", "museum.test", "www.x.test"}) {
		t.Errorf("%d, saved %q", r.Code, got)
	}
	for _, want := range []string{"eva@partner.test, museum.test", "Left out", "Line 1", "a heading", "Line 4", "A star is no pattern", "“OK”", "please check", "seldom"} {
		if !strings.Contains(r.Body.String(), want) {
			t.Errorf("the page lacks %q:\n%s", want, r.Body.String())
		}
	}
	if page := r.Body.String(); strings.Contains(page, "<i>") || !strings.Contains(page, "&lt;i&gt;word\nnews*@x.test\nb@x.test OK</textarea>") {
		t.Errorf("the field does not have the wrong lines as text:\n%s", page)
	}
	if r := ann.press("/lists/"+owner, "to", "allow", "entries", "a@x.test REJECT"); r.Code != http.StatusBadRequest || !strings.Contains(r.Body.String(), "“REJECT”") {
		t.Errorf("nothing to take: %d %s", r.Code, r.Body.String())
	}
}

func TestPastedJSON(t *testing.T) {
	w := newWorld(t)
	ann := w.as("user", "ann@school.test")
	const owner = "ann@school.test"
	for _, items := range []string{`"a@x.test", "word"`, `"Word", "a@x.test"`} {
		if r := ann.send("POST", "/lists/"+owner, `{"add":{"block":[`+items+`]}}`); r.Code != http.StatusBadRequest || len(w.blocked(owner)) > 0 {
			t.Errorf("%s: %d, saved %q", items, r.Code, w.blocked(owner))
		}
	}
	var got settingspages.Intake
	r := ann.send("POST", "/lists/"+owner, `{"add":{"block":["A <a@x.test>"]},"paste":{"block":"*@y.test\nword"}}`)
	if err := json.Unmarshal(r.Body.Bytes(), &got); err != nil || !slices.Equal(got.Taken, []string{"a@x.test", "y.test"}) ||
		len(got.LeftOut) != 1 || got.LeftOut[0].Line != 2 || got.LeftOut[0].Cause != addrlist.Word {
		t.Errorf("%d %s", r.Code, r.Body)
	}
	if ann.send("POST", "/lists/"+owner, `{"remove":{"block":["*@y.test"]}}`); !slices.Equal(w.blocked(owner), []string{"a@x.test"}) {
		t.Errorf("after a removal: %q", w.blocked(owner))
	}
}

func TestPastedSettings(t *testing.T) {
	w := newWorld(t)
	it := w.as("user", "it@school.test")
	const page, owner = "/settings/tenant:school", "tenant:school"
	it.fillIn(page+"?section=staff", "helpdesk", "Lang, Eva <Eva@school.test>; Tom <tom@school.test>")
	if got := it.settings(owner).Set.Helpdesk; !slices.Equal(got, []string{"eva@school.test", "tom@school.test"}) {
		t.Errorf("helpdesk: %q", got)
	}
	want := map[string]string{"office@school.test": "ann@school.test"}
	for _, typed := range []string{
		"Alias\tMailbox\noffice@school.test\tAnn <ann@school.test>", "office@school.test -> ann@school.test", "office@school.test: ann@school.test # why",
		"Mailbox;Alias\nann@school.test;office@school.test", `"office@school.test","ann@school.test"`,
	} {
		it.saveAliases(owner, "")
		if got := it.settings(owner).Set.Aliases; len(got) > 0 {
			t.Fatalf("an empty field leaves %v", got)
		}
		if s := it.saveAliases(owner, typed); !maps.Equal(it.settings(owner).Set.Aliases, want) {
			t.Errorf("%q: %s", typed, s.words)
		}
	}
	for _, c := range [][3]string{
		{"helpdesk", `"ann@school.test" <tom@school.test>`, "stands in a name"},
		{"helpdesk", "Eva Lang; Tom <tom@school.test>", "Eva Lang"},
		{"helpdesk", "school.test", "not a mail address"},
	} {
		if r := it.fillIn(page+"?section=staff", c[0], c[1]); r.Code != http.StatusBadRequest || !strings.Contains(r.Body.String(), c[2]) {
			t.Errorf("%q: %d %s", c[1], r.Code, r.Body.String())
		}
	}
	it.typeBesideFile(page, "lab@school.test eva@school.test, tom@school.test").want(400, "An alias has one mailbox")
	it.typeBesideFile(page, "lab@school.test eva@school.test\nLab@school.test tom@school.test").want(400, "lab@school.test stands here twice")
	if it.fillIn(page+"?section=staff", "helpdesk", ""); len(it.settings(owner).Set.Helpdesk) > 0 {
		t.Error("an empty field leaves the helpdesk")
	}
}

func TestCausesHaveSentences(t *testing.T) {
	ann := newWorld(t).as("user", "ann@school.test")
	page := text(ann.press("/lists/ann@school.test?language=de", "to", "block", "entries", "a@x.test\nb@x.test OK"))
	if !strings.Contains(page, "Ausgelassen") || !strings.Contains(page, "Zeile 2") || !strings.Contains(page, "Das Wort „OK“") {
		t.Errorf("not German:\n%s", page)
	}
}
