package daemon

import (
	"slices"
	"strings"
	"testing"

	"sluice/daemon/assemble"
	"sluice/daemon/site"
)

// listLayersOn returns the names of the layers that are on with these settings.
func listLayersOn(t *testing.T, settings string) (names []string) {
	t.Helper()
	if !strings.HasPrefix(settings, "learned:") {
		settings += "\nlearned: {online: false}" // the only one that is on by default
	}
	conf, found := assemble.Load(goodConfig(t, settings+"\n"))
	for _, p := range found {
		if !p.Warning && !strings.Contains(settings, "model:") { // the model's file is not there
			t.Errorf("%s: %v", settings, p)
		}
	}
	for _, l := range describeLayers(site.Config{Loaded: conf}, nil, conf.Greylists()) {
		if l.On {
			names = append(names, l.Name)
		}
	}
	return names
}

func TestEachLayerSaysHowToTurnItOn(t *testing.T) {
	conf, _ := assemble.Load(goodConfig(t, ""))
	layers := describeLayers(site.Config{Loaded: conf}, nil, conf.Greylists())
	if len(layers) != 7 {
		t.Fatalf("%+v", layers)
	}
	for _, l := range layers {
		file, section, _ := strings.Cut(l.Page, "#")
		text := strings.ToLower(page(t, "../"+file))
		if section != "" && !strings.Contains(text, "# "+strings.ReplaceAll(section, "-", " ")+"\n") {
			t.Errorf("%s has no section %s", file, section)
		}
		if got := listLayersOn(t, l.Setting); !slices.Equal(got, []string{l.Name}) {
			t.Errorf("%s turns on %q", l.Setting, got)
		}
	}
	for settings, want := range map[string]string{
		"learned: {}": "learning",
		"learned: {online: false, model: /etc/sluice/model}": "learning",
		"greylist: off":                                                           "",
		"mailboxes: {a@y.test: {greylist: all}}":                                  "greylisting",
		"tenants: [{name: t, domains: [y.test], greylist: doubt}]":                "greylisting",
		`antivirus: {engines: [{name: sa, type: spamd, address: "127.0.0.1:9"}]}`: "",
	} {
		if got := strings.Join(listLayersOn(t, settings), " "); got != want {
			t.Errorf("%s turns on %q, want %q", settings, got, want)
		}
	}
}
