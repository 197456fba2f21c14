package console

import "testing"

func TestRemovedAliasesAreNamed(t *testing.T) {
	const (
		patch = "PATCH /settings/tenant:shop "
		two   = `"info@shop.test": "kim@shop.test", "desk@shop.test": "kim@shop.test"`
		both  = "remove the alias desk@shop.test, the alias info@shop.test."
		desk  = "remove the alias desk@shop.test."
	)
	for request, want := range map[string]string{
		patch + `{"aliases": {"new@shop.test": "kim@shop.test"}}`:              both,
		patch + `{"aliases": {"info@shop.test": null}}`:                        desk,
		patch + `{"aliases": {}}`:                                              both,
		patch + `{"aliases": null}`:                                            "",
		`PUT /tenants/shop {"aliases": {"new@shop.test": "kim@shop.test"}}`:    both,
		patch + `{"aliases": {"Info@shop.test": "ann@shop.test"}}`:             desk,
		patch + `{"aliases": {` + two + `, "new@shop.test": "kim@shop.test"}}`: "",
		patch + `{"aliases": {` + two + `, "new@shop.test": null}}`:            "",
		patch + `{"subject_mark": "[x]"}`:                                      "",
		`POST /settings/tenant:shop/aliases new@shop.test: kim@shop.test`:      "",
	} {
		w := newWorld(t)
		w.provide()
		ops := w.as("operator", "")
		ops.want(200, `PUT /tenants/shop {"domains": ["shop.test"], "aliases": {`+two+`}}`)
		if want != "" {
			ops.want(409, request, want)
		} else if got := ops.readWarnings(request); got != "" {
			t.Errorf("%s warns %q", request, got)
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
	ops.want(409, `PATCH /settings/tenant:school {"aliases": {}}`, "remove the alias desk@school.test.")
	ops.want(200, `PATCH /settings/tenant:school {"aliases": {"info@school.test": "tom@school.test", "Desk@School.test": null}}`)
	ops.want(409, `PATCH /settings/tenant:school {"aliases": {}}`, "remove the alias info@school.test.") // its mail would go elsewhere
}
