package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"sluice/config/tenant/provision"
)

type jsonObject = map[string]any

// walkObjects calls visit for each object in some JSON, with its place.
func walkObjects(at string, node any, visit func(at string, o jsonObject)) {
	switch v := node.(type) {
	case jsonObject:
		visit(at, v)
		for key, inner := range v {
			walkObjects(at+"/"+key, inner, visit)
		}
	case []any:
		for i, inner := range v {
			walkObjects(fmt.Sprint(at, "/", i), inner, visit)
		}
	}
}

// findUnusableForm returns why openapi-python-client or openapi-typescript cannot use a schema, or "".
func findUnusableForm(schema jsonObject) string {
	ref, _ := schema["$ref"].(string)
	types, _ := schema["type"].([]any)
	types = append(types, schema["type"])
	switch {
	case strings.Count(ref, "/") > 3:
		return "a $ref into a schema drops the whole answer"
	case ref != "" && schema["properties"] != nil:
		return "properties beside a $ref are lost, so use allOf"
	case slices.Contains(types, "array") && schema["items"] == nil:
		return "an array without items drops the whole answer"
	case slices.Contains(types, "object") && schema["properties"] == nil && schema["additionalProperties"] == nil:
		return "an object without properties or additionalProperties has to stay empty"
	}
	return ""
}

func TestGeneratorsCanUseTheDescription(t *testing.T) {
	var document jsonObject
	if err := json.Unmarshal(description, &document); err != nil {
		t.Fatal(err)
	}
	ids := map[any]bool{nil: true}
	walkObjects("", document, func(at string, o jsonObject) {
		if why := findUnusableForm(o); why != "" {
			t.Errorf("%s: %s", at, why)
		}
		if o["responses"] == nil {
			return
		}
		if ids[o["operationId"]] {
			t.Errorf("%s has no operationId of its own", at)
		}
		ids[o["operationId"]] = true
	})
}

func TestEachSettingCanBeSentByAGeneratedClient(t *testing.T) {
	var document struct {
		Components struct {
			Schemas map[string]struct{ Properties jsonObject }
		}
	}
	if err := json.Unmarshal(description, &document); err != nil {
		t.Fatal(err)
	}
	schemas, reset := document.Components.Schemas, jsonObject{}
	for _, key := range provision.Keys {
		reset[key.Name] = nil
	}
	for _, schema := range []string{"Values", "Advanced"} {
		for name := range schemas[schema].Properties {
			reset[name] = nil
		}
	}
	for name := range reset {
		if schemas["SettingsChange"].Properties[name] == nil {
			t.Errorf("SettingsChange lacks %s", name)
		}
	}
	body, _ := json.Marshal(reset)
	check := compileDescription(t)
	check("/components/schemas/SettingsChange", string(body))
	check("/components/schemas/SettingsChange", `{"thresholds": {"reject": 12}, "digest": {"at": ["09:00"]}, "rules.links.mismatch.score": 2}`)
}

func TestRareAnswersAreAsDescribed(t *testing.T) {
	w := newWorld(t)
	w.site.status.Layers[1].State = "It counts."
	w.site.hasModel = true
	check, ops := describedBy(t), w.as("operator", "")
	check(question{method: "GET", path: "/status"}, "200", ops.want(200, "GET /status"))
	check(question{method: "GET", path: "/settings/{owner}"}, "200", ops.want(200, "GET /settings/tenant:school"))
	check(question{method: "POST", path: "/quarantine"}, "200", ops.want(200, `POST /quarantine {"do": "release", "messages": []}`))
	check(question{method: "PATCH", path: "/settings/{owner}"}, "200", ops.want(200, `PATCH /settings/tenant:school {"digest": {"zone": "UTC"}}`))
}

func TestSettingsCanBeSentBackAsTheyWereRead(t *testing.T) {
	w := newWorld(t)
	w.provideAll()
	ops := w.as("operator", "")
	ops.want(200, `PATCH /settings/tenant:school {"sensitivity": "strict", "thresholds": {"reject": 14}}`)
	for _, owner := range []string{"tenant:", "tenant:school", "school.test", ann} {
		before := ops.want(200, "GET /settings/"+owner)
		var read struct{ Set json.RawMessage }
		if err := json.Unmarshal([]byte(before), &read); err != nil {
			t.Fatal(err)
		}
		ops.want(200, "PATCH /settings/"+owner+" "+string(read.Set))
		if after := ops.want(200, "GET /settings/"+owner); after != before {
			t.Errorf("the settings of %s were %s, and are %s", owner, before, after)
		}
	}
	ops.want(http.StatusForbidden, `PATCH /settings/school.test {"admins": ["it@school.test"]}`)
	w.as("user", "help@school.test").want(http.StatusForbidden, `PATCH /settings/tenant:school {"admins": null}`)
}
