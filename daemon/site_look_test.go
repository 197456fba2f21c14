package daemon

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"sluice/config"
	"sluice/config/settings"
	"sluice/daemon/assemble"
)

func TestLanguageAndBrandByLevel(t *testing.T) {
	const svg = `<svg xmlns="http://www.w3.org/2000/svg">`
	logo, script := filepath.Join(t.TempDir(), "logo.svg"), filepath.Join(t.TempDir(), "script.svg")
	writeFile(t, logo, svg+"</svg>")
	writeFile(t, script, svg+"<script/></svg>")
	p := newTestProgram(t, goodConfig(t, `language: fr
brand: {name: "Acme\nMail", logo: `+logo+`, colour: "#F00"}
tenants:
  - name: school
    domains: [school.test, .school.test, club.test]
    language: de
    brand: {name: Northfield}
    domain_settings: {.school.test: {language: nl}}
    mailboxes: {yuki@school.test: {language: ja}}
`))
	err := p.site.Book().Put(t.Context(), settings.Author{Name: "it"},
		settings.Change{Owner: "tenant:school", Kind: settings.Brand, Name: "colour", Value: "#00f"},
		settings.Change{Owner: "club.test", Kind: settings.Language, Value: "it"},
		settings.Change{Owner: "ola@club.test", Kind: settings.Language, Value: "pl"})
	if err != nil {
		t.Fatal(err)
	}
	for mailbox, want := range map[string]string{
		"ann@y.test": "fr Acme Mail #ff0000", "ann@school.test": "de Northfield #0000ff", "ann@a.school.test": "nl Northfield #0000ff",
		"yuki@school.test": "ja Northfield #0000ff", "ann@club.test": "it Northfield #0000ff", "ola@club.test": "pl Northfield #0000ff",
	} {
		plan, page := p.site.Plan(mailbox), p.site.InForce(mailbox)
		if got := plan.Language + " " + plan.Brand.Name + " " + plan.Brand.Colour; got != want || plan.Brand.Picture() == nil ||
			page.Language != plan.Language || page.Brand != plan.Brand {
			t.Errorf("%s: %s, want %s, with a logo and on pages too", mailbox, got, want)
		}
	}
	for line, want := range map[string]string{
		"language: tlh": "one of en, de", "brand: {colour: red}": "#0b4f5a", "brand: {logo: " + script + "}": "<script>", "brand: {logo: 'https://x.test/a.png'}": "not fetched",
	} {
		_, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(baseConfig + line + "\n")})
		if errs, _ := found.Split(); !strings.Contains(fmt.Sprint(errs), want) {
			t.Errorf("%s: %v, want %q", line, errs, want)
		}
	}
}
