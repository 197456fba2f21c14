package console

import (
	"strings"
	"testing"
)

func TestRemovedAliasesAreNamed(t *testing.T) {
	const (
		patch = "PATCH /settings/tenant:shop "
		two   = `"info@shop.test": "kim@shop.test", "desk@shop.test": "kim@shop.test"`
		both  = "removes 2 of 2: desk@shop.test, info@shop.test. To add an alias and keep the others, use POST /settings/tenant:shop/aliases."
	)
	for request, want := range map[string]string{
		patch + `{"aliases": {"new@shop.test": "kim@shop.test"}}`:              both,
		patch + `{"aliases": {"info@shop.test": null}}`:                        both,
		patch + `{"aliases": {}}`:                                              both,
		patch + `{"aliases": null}`:                                            both,
		`PUT /tenants/shop {"aliases": {"new@shop.test": "kim@shop.test"}}`:    both,
		patch + `{"aliases": {"Info@shop.test": "ann@shop.test"}}`:             "removes 1 of 2: desk@shop.test.",
		patch + `{"aliases": {` + two + `, "new@shop.test": "kim@shop.test"}}`: "",
		patch + `{"aliases": {` + two + `, "new@shop.test": null}}`:            "",
		patch + `{"subject_mark": "[x]"}`:                                      "",
		`POST /settings/tenant:shop/aliases new@shop.test: kim@shop.test`:      "",
	} {
		w := newWorld(t)
		w.provide()
		ops := w.as("operator", "")
		ops.want(200, `PUT /tenants/shop {"domains": ["shop.test"], "aliases": {`+two+`}}`)
		if got := ops.readWarnings(request); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s warns %q, want %q", request, got, want)
		}
	}
}

func TestAliasOfTheFileIsNotSaidToBeRemoved(t *testing.T) {
	w := newWorld(t)
	file := w.site.files["tenant:school"]
	file.Aliases = map[string]string{"info@school.test": ann}
	w.site.files["tenant:school"] = file
	ops := w.as("operator", "")
	ops.want(200, `PATCH /settings/tenant:school {"aliases": {"info@school.test": "ann@school.test", "desk@school.test": "ann@school.test"}}`)
	if got := ops.readWarnings(`PATCH /settings/tenant:school {"aliases": {}}`); !strings.Contains(got, "removes 1 of 2: desk@school.test.") {
		t.Errorf("the warnings are %q", got)
	}
}
