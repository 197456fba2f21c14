package settings

import (
	"strings"
	"testing"

	"sluice/config/settings"
	"sluice/config/tenant/provision"
	"sluice/console/backend"
	"sluice/console/internal/web"
	"sluice/internal/language"
	"sluice/policy/routing"
)

func TestChangesInWords(t *testing.T) {
	const file = "as in the configuration file"
	for _, c := range []struct{ kind, before, after, want string }{
		{settings.Digest, "", `{"at":["08:00","14:00"],"zone":"Europe/Berlin","to":"a@b.test"}`, file + " → 08:00, 14:00 (Europe/Berlin), to a@b.test"},
		{settings.Digest, `{"at":null,"zone":"","to":""}`, `{"at":["08:00"],"full":true}`, "at the usual times → 08:00, with sure spam"},
		{settings.Digest, `{"at":[]}`, `{"at":["08:00"]}`, "no digest → 08:00"},
		{settings.Key, `{"keep":"30d","on":true,"n":10000000}`, `{"keep":"7d","on":true,"n":10000000}`, "keep: 30d → keep: 7d"},
		{settings.Key, `{"a":1}`, `{"a":1,"b":{"c":["x","y"],"d":[]}}`, "not set → b.c: x, y; b.d: none"},
		{settings.Key, `[{"name":"staff","size":10000000}]`, "", "1.name: staff; 1.size: 10000000 → " + file},
		{settings.Key, `"strict"`, `"strict"`, "strict → strict"},
		{settings.Spool, "false", "{}", "off → none"},
		{settings.SubjectMark, "[Spam]", " ", "[Spam] → none"},
		{settings.Language, "de", "fr", "Deutsch → Français"},
		{settings.Alias, "a@b.test", "", ""},
	} {
		if got := (change{Kind: c.kind, Before: c.before, After: c.after}).Describe(language.English); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// Each kind is tried with JSON, but for those whose values are known to be text.
func TestNoChangeShowsJSON(t *testing.T) {
	hasText := map[string]bool{
		routing.TLS: true, settings.Threshold: true, settings.Sensitivity: true, settings.SubjectMark: true, settings.Language: true,
		settings.Alias: true, settings.Servers: true, settings.Recipients: true, backend.OutageKind: true, routing.AliasOf: true,
	}
	var all []change
	for _, kind := range settings.Kinds() {
		all = append(all, change{Kind: kind, Name: "name"})
	}
	for _, key := range provision.Keys {
		c := key.Change("tenant:school", "")
		all = append(all, change{Kind: c.Kind, Name: c.Name})
	}
	for _, c := range all {
		values := []string{`{"at":["08:00"],"a":{"b":[{"c":null}],"d":true}}`, `["a",["b"]]`, `"a"`, `{}`, `[]`, `null`}
		if hasText[c.Kind] || web.IsAccess(c.Kind) {
			values = []string{"yes"}
		}
		for _, value := range values {
			for _, code := range language.Codes() {
				c.Before, c.After = values[0], value
				if shown := c.Word() + c.Entry() + c.Describe(language.Named(code)); c.Word() == "" || strings.ContainsAny(shown, `{}[]"`) || strings.Contains(shown, "null") {
					t.Errorf("%s %s in %s: %q", c.Kind, c.Name, code, shown)
				}
			}
		}
	}
}
