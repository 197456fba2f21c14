package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"sluice/config/settings"
	"sluice/console/internal/web"
)

// compileDescription returns a function that checks some JSON against the schema at a place in openapi.json.
func compileDescription(t *testing.T) func(place, text string) {
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(description))
	if err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	if err := compiler.AddResource("openapi.json", document); err != nil {
		t.Fatal(err)
	}
	return func(place, text string) {
		t.Helper()
		schema, err := compiler.Compile("openapi.json#" + place)
		if err != nil {
			t.Errorf("%s is not described: %v", place, err)
			return
		}
		value, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
		if err == nil {
			err = schema.Validate(value)
		}
		if err != nil {
			t.Errorf("%s: %v\n%s", place, err, text)
		}
	}
}

// describedBy returns a function that checks an answer against openapi.json.
func describedBy(t *testing.T) func(q question, status, answer string) {
	check := compileDescription(t)
	return func(q question, status, answer string) {
		t.Helper()
		path := strings.NewReplacer("~", "~0", "/", "~1", "{", "%7B", "}", "%7D").Replace(q.path)
		check(fmt.Sprintf("/paths/%s/%s/responses/%s/content/application~1json/schema", path, strings.ToLower(q.method), status), answer)
	}
}

// TestAnswersAreAsDescribed checks each answer against openapi.json, and that all
// endpoints are in openapi.json and in the documentation.
func TestAnswersAreAsDescribed(t *testing.T) {
	w := newWorld(t)
	w.fill()
	w.reset()
	check := describedBy(t)
	ops, nobody := w.as("operator", ""), w.stranger()
	for _, q := range questions(w) {
		if q.path == "/openapi.json" {
			continue
		}
		w.reset()
		path, body := q.fill(q.own)
		r := ops.send(q.method, path, body)
		if r.Code != http.StatusOK {
			t.Errorf("%s %s: %d", q.method, path, r.Code)
		}
		check(q, "200", text(r))
		check(q, "default", text(nobody.send(q.method, path, body)))
	}
	var described struct{ Paths map[string]map[string]any }
	if err := json.Unmarshal(description, &described); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../docs/reference/api.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range endpoints {
		if e.API && !strings.Contains(string(page), "| `"+e.Method+" "+e.Path+"` |") {
			t.Errorf("docs/reference/api.md lacks %s %s", e.Method, e.Path)
		}
		if described.Paths[e.Path][strings.ToLower(e.Method)] == nil && e.API {
			t.Errorf("%s %s is not described", e.Method, e.Path)
		}
	}
}

func TestWrongInput(t *testing.T) {
	w := newWorld(t)
	w.fill()
	v := w.as("user", "it@school.test")
	for _, r := range []struct {
		method, path, body string
		status             int
		field              string
	}{
		{"GET", "/mail?since=never", "", 400, "since"},
		{"GET", "/mail?limit=x", "", 400, "limit"},
		{"GET", "/mail?next=x", "", 400, "next"},
		{"GET", "/quarantine?limit=-1", "", 400, "limit"},
		{"GET", "/quarantine?next=x", "", 400, "next"},
		{"GET", "/changes?next=x", "", 400, "next"},
		{"POST", "/lists/school.test", `{"add":{"allow":["a!"]}}`, 400, "a!"},
		{"POST", "/lists/school.test", `{"add":7}`, 400, "add"},
		{"POST", "/lists/school.test", `{"ad":{}}`, 400, "ad"},
		{"POST", "/lists/school.test", `{`, 400, ""},
		{"PATCH", "/settings/tenant:school", `{"colour":"blue"}`, 400, "colour"},
		{"PATCH", "/settings/tenant:school", `{"thresholds":{"quarantine":99}}`, 400, "thresholds.reject"},
		{"PATCH", "/settings/tenant:school", `{"thresholds":{"quarantine":-1}}`, 400, "thresholds.quarantine"},
		{"PATCH", "/settings/tenant:school", `{"thresholds":{"often":1}}`, 400, "thresholds.often"},
		{"PATCH", "/settings/tenant:school", `{"servers":["dead.school.test:25"]}`, 400, "servers"},
		{"PATCH", "/settings/tenant:school", `{"aliases":{"dr@clinic.test":"ann@school.test"}}`, 400, "aliases.dr@clinic.test"},
		{"PATCH", "/settings/tenant:school", `{"aliases":{"info@school.test":"nobody"}}`, 400, "aliases.info@school.test"},
		{"POST", "/what-if", `{"owner":"tenant:school","thresholds":{"tag":20}}`, 400, "thresholds.quarantine"},
		{"POST", "/quarantine/none/release", `{}`, 404, ""},
		{"GET", "/nothing", "", 404, ""},
	} {
		got := v.send(r.method, r.path, r.body)
		var f web.Failure
		if err := json.Unmarshal(got.Body.Bytes(), &f); err != nil || got.Code != r.status || f.Field != r.field || f.Text == "" {
			t.Errorf("%s %s %s: %d %s", r.method, r.path, r.body, got.Code, got.Body)
		}
	}
	if len(w.book.all()) > 0 {
		t.Errorf("something was changed: %v", w.book.all())
	}
}

// If no store answers, nobody is told that a change was saved.
func TestNotSaved(t *testing.T) {
	w := newWorld(t)
	w.fill()
	v := w.as("user", "it@school.test")
	w.book.fails = settings.ErrNotSaved
	for path, body := range map[string]string{
		"/lists/school.test": `{"add":{"allow":["a.test"]}}`,
		"/quarantine/" + w.heldID("spring", "ann@school.test") + "/release": `{"rcpt":"ann@school.test"}`,
	} {
		if r := v.send("POST", path, body); r.Code != http.StatusServiceUnavailable || !strings.Contains(text(r), "Not saved") {
			t.Errorf("%s: %d", path, r.Code)
		}
	}
	if r := v.fillIn("/settings/tenant:school?section=spam", "tag", "5"); r.Code != http.StatusServiceUnavailable || !strings.Contains(text(r), "Not saved") {
		t.Errorf("the page of settings: %d", r.Code)
	}
}
