package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/internal/testkit/smtptest"
)

// listLayersOn returns the names of the layers that are on with these settings.
func listLayersOn(t *testing.T, settings string) (names []string) {
	t.Helper()
	if !strings.HasPrefix(settings, "learned:") {
		settings += "\nlearned: {online: false}" // the only one that is on by default
	}
	conf, found := load(goodConfig(t, settings+"\n"))
	for _, p := range found {
		if !p.Warning && !strings.Contains(settings, "model:") { // the model's file is not there
			t.Errorf("%s: %v", settings, p)
		}
	}
	for _, l := range conf.describeLayers() {
		if l.On {
			names = append(names, l.Name)
		}
	}
	return names
}

func TestEachLayerSaysHowToTurnItOn(t *testing.T) {
	conf, _ := load(goodConfig(t, ""))
	layers := conf.describeLayers()
	if len(layers) != 5 {
		t.Fatalf("%+v", layers)
	}
	for _, l := range layers {
		page(t, "../../"+l.Page)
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

// Modules accept every preset that the page names.
func TestAllPresetsLoad(t *testing.T) {
	rows := regexp.MustCompile("(?m)^\\| \\[`([a-z-]+)`\\]\\S+ \\| ([^|]+)").FindAllStringSubmatch(page(t, "../../docs/operate/dns-lists.md"), -1)
	text := "dns_lists:\n"
	for _, row := range rows {
		text += "- preset: " + row[1] + "\n"
		if strings.Contains(row[2], "KEY.") {
			text += "  key: k\n"
		}
	}
	conf, found := load(goodConfig(t, text+"rules: {dnsbl.spamcop: {shadow: true}}\n"))
	if len(found) > 0 || len(conf.DNSLists) < 10 {
		t.Errorf("%d lists, %v", len(conf.DNSLists), found)
	}
}

func TestMistakesWithPresets(t *testing.T) {
	for entry, want := range map[string]string{
		"{preset: spamhaus-zem}":                   `nearest "spamhaus-zen"`,
		"{prest: spamcop}":                         `nearest "preset"`,
		"{preset: abusix}":                         `needs "key"`,
		`{preset: spamhaus-zen, key: ""}`:          `"key" is empty`,
		"{preset: spamcop, key: s3cr3t}":           "has no keys",
		"{preset: spamhaus-zen, key: s3cr3t.zen.}": "without the zone",
		"zen.test": "want a map",
	} {
		_, found := load(goodConfig(t, "dns_lists: ["+entry+"]\n"))
		if got := fmt.Sprint(found); len(found) != 1 || !strings.Contains(got, want) || strings.Contains(got, "s3cr3t") {
			t.Errorf("%s: %s, want %s", entry, got, want)
		}
	}
}

// Only the chosen list is asked, with its key, which the sender does not get to see.
func TestPresetRefuses(t *testing.T) {
	smtptest.CheckLeaks(t)
	const zone = ".s3cr3t.zen.dq.spamhaus.net."
	server := smtptest.StartDNS(t, "7.0.0.127"+zone+" 60 IN A 127.0.0.9", "7.0.0.127"+zone+` 60 IN TXT "See https://list.test/?key=s3cr3t"`)
	s := startStandIn(t, fmt.Sprintf(`
hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
routes: [{domains: [y.test], servers: [{address: %%q}], tls: none}]
dns: {servers: [%q]}
auth: {exempt: []}
dns_lists: [{preset: spamhaus-zen, key: s3cr3t}]
`, server.Addr))
	c := smtptest.Dial(t, s.addr, "127.0.0.7")
	c.Want("220 *")
	c.Send("EHLO mail.x.test")
	c.Want("250 *")
	c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<b@y.test>")
	c.Want("250 *", "550 5.7.1 [dnsbl.spamhaus-zen] Your server's address is on a block list: See https://list.test/?key=KEY (id=*")
	c.Quit()
	for _, query := range server.Asked() {
		if name, _, _ := strings.Cut(strings.ToLower(query), " "); !strings.HasSuffix(name, zone) && !strings.HasSuffix(name, ".test.") && !strings.HasSuffix(name, ".arpa.") {
			t.Errorf("asked about %s", query)
		}
	}
}
