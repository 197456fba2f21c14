package console

import (
	"fmt"
	"html"
	"strings"
	"testing"

	"sluice/policy/banlist"
)

const hostilePhrase = `=1+1 <img src=x onerror="a()"> {1} Saved.`

func TestBannedBoxes(t *testing.T) {
	w := newWorld(t)
	w.reset()
	const path = "/lists/tenant:school"
	it := w.as("user", "it@school.test")
	it.headers["Accept-Language"] = "de"
	want := func(words, links string) {
		t.Helper()
		if got := w.settings.BannedOf("tenant:school"); strings.Join(got.Words, ",") != words || strings.Join(got.Links, ",") != links {
			t.Fatalf("banned are %q", got)
		}
	}
	it.press(path, "banned", "links", "add", "hxxps://Evil[.]test/pay\r\n\r\nevil.test")
	for _, r := range []string{it.press(path, "banned", "words", "add", hostilePhrase).Body.String(), it.get("/changes").Body.String()} {
		if strings.Contains(r, "<img src=x") || !strings.Contains(html.UnescapeString(r), "<bdi>"+hostilePhrase+"</bdi>") {
			t.Errorf("the phrase has not stayed text: %s", r)
		}
	}
	if r := it.press(path, "banned", "links", "add", "good.test\r\nco.uk"); r.Code != 400 || !strings.Contains(r.Body.String(), "co.uk</bdi>: Unter dieser") || !strings.Contains(r.Body.String(), ">good.test") {
		t.Errorf("a public suffix: %d %s", r.Code, text(r))
	}
	it.undo(path, text(it.press(path, "banned", "words", "add", "gift cards\n"+hostilePhrase)))
	want(hostilePhrase, "evil.test")
	it.press(path, "banned", "words", "add", "gift cards")
	it.press(path, "banned", "words", "remove", hostilePhrase)
	want("gift cards", "evil.test")
	it.press("/changes", "time", w.book.all()[0].Time.Format("2006-01-02T15:04:05.999999999Z07:00"))
	want(hostilePhrase+",gift cards", "evil.test")

	r := it.send("PATCH", "/settings/tenant:school", `{"banned": {"words": ["new\r\naccount"]}}`)
	describedBy(t)(question{method: "PATCH", path: "/settings/{owner}"}, fmt.Sprint(r.Code), text(r))
	want("new account", "evil.test")
	for body, field := range map[string]string{`{"words": ["ok", "a"]}`: "banned.words[1]", `{"word": []}`: "banned.word", `["a"]`: "banned"} {
		if r := it.send("PATCH", "/settings/tenant:school", `{"banned": `+body+`}`); r.Code != 400 || !strings.Contains(r.Body.String(), `"field":"`+field+`"`) {
			t.Errorf("%s: %d %s", body, r.Code, text(r))
		}
	}
	it.send("PATCH", "/settings/tenant:school", `{"banned": null}`)
	want("", "")
}

func TestDoubtfulWordsAreNamed(t *testing.T) {
	w := newWorld(t)
	w.reset()
	it := w.as("user", "it@school.test")
	page := text(it.press("/lists/tenant:school", "banned", "words", "add", "\"gift cards\",\nviagr*\ncasino\t5"))
	if got := strings.Join(w.settings.BannedOf("tenant:school").Words, "|"); got != "casino 5|gift cards|viagr*" || strings.Count(page, banlist.Pattern) != 1 || strings.Count(page, banlist.Several) != 1 {
		t.Errorf("%s are banned: %s", got, page)
	}
	if r := it.send("PATCH", "/settings/tenant:school", `{"banned": {"words": ["casino, lottery"]}}`); r.Code != 200 || !strings.Contains(r.Body.String(), "casino, lottery: "+banlist.Several) {
		t.Errorf("%d %s", r.Code, text(r))
	}
}

func TestRequestWithTwoObjectsSavesNothing(t *testing.T) {
	w := newWorld(t)
	w.reset()
	it, before := w.as("user", "it@school.test"), len(w.book.all())
	for request, object := range map[string]string{
		"PATCH /settings/tenant:school": `{"banned": {"words": ["casino"]}}`, "POST /lists/tenant:school": `{"add": {"block": ["x.test"]}}`,
		"POST /mailboxes/tenant:school": `{"add": ["new@school.test"]}`, "POST /mail": `{"q": "x"}`,
	} {
		method, path, _ := strings.Cut(request, " ")
		for _, more := range []string{"\n" + object, ",", "}"} {
			if r := it.send(method, path, object+more); r.Code != 400 || !strings.Contains(r.Body.String(), "More follows") || len(w.book.all()) != before {
				t.Errorf("%s with %q: %d %s", request, more, r.Code, text(r))
			}
		}
	}
}

func TestOnlyAdminsBanAndSeeBans(t *testing.T) {
	w := newWorld(t)
	w.reset()
	it := w.as("user", "it@school.test")
	if r := it.press("/lists/"+ann, "banned", "words", "add", "gift cards"); r.Code != 200 {
		t.Fatal(r.Code)
	}
	for _, who := range []string{ann, "help@school.test", "it@clinic.test"} {
		v := w.as("user", who)
		v.press("/lists/"+ann, "banned", "words", "remove", "gift cards")
		v.send("PATCH", "/settings/"+ann, `{"banned": null}`)
		v.press("/changes", "time", w.book.all()[0].Time.Format("2006-01-02T15:04:05.999999999Z07:00"))
		if len(w.book.Of(ann, banlist.Setting)) != 1 {
			t.Fatalf("%s has lifted a ban", who)
		}
		if strings.Contains(text(v.get("/lists/"+ann))+text(v.get("/changes"))+text(v.send("GET", "/settings/"+ann, "")), "gift") {
			t.Errorf("%s sees the phrase", who)
		}
	}
}
