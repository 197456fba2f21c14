package daemon

import (
	"bytes"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon/assemble"
)

func TestStatusNamesGapsUntilTheirKeysAreWritten(t *testing.T) {
	const (
		base  = "hostname: mx.y.test\nlisteners: [{address: \":25\"}, {name: out, address: \"127.0.0.1:10026\", relay: true}]\n"
		plain = "routes: [{domains: [Y.test], servers: [{address: \"127.0.0.1:9\"}], tls: none}]\nrelay: {clients: [{name: c, networks: [127.0.0.1/32]}]}\n"
		firm  = "routes: [{domains: [y.test], tenant: t, servers: [{address: \"127.0.0.1:9\"}], tls: none}]\nrelay: {clients: [{name: c, tenant: t, networks: [127.0.0.1/32]}]}\n"
		store = "console: {secret: 5e5e5e5e5e5e5e5e0123456789abcdef0123456789abcdef}\nstores: [{name: disk, url: \"file:///var/lib/sluice\"}]\n"
	)
	for settings, want := range map[string]string{
		plain:         "Forwarded Tagged",
		plain + store: "Forwarded Tagged",
		plain + store + "subject_mark: \"[SPAM]\"\nlearned: {keep: true}\noutgoing: {rules: {outgoing.sender: {off: true}}}": "",
		plain + store + "subject_mark: \"\"\nlearned: {keep: false}\noutgoing: {rules: {outgoing.sender: {action: reject}}}": "",
		plain + store + "thresholds: {tag: 0, reject: 15}\nlearned: {online: false}":                                         "Forwarded",
		plain + "domain_settings: {y.test: {subject_mark: x}}":                                                               "Forwarded",
		firm + "tenants: [{name: t}]": "Forwarded Tagged",
		firm + "tenants: [{name: t, subject_mark: x, outgoing: {rules: {outgoing.sender: {off: true}}}}]": "",
	} {
		l, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(base + settings + "\n")})
		if errs, _ := found.Split(); len(errs) > 0 {
			t.Fatal(settings, errs)
		}
		var r report
		var got []string
		reportGaps(l, l.Policy, &r)
		for _, p := range r.Problems {
			got = append(got, strings.Fields(p.What)[0])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s\ngives %q, want %q", settings, got, want)
		}
	}
	if h := startForwarding(t, forwardingPlace{}); !h.hasProblem("for the tenant firm") {
		t.Error(h.status.report(t.Context()).Problems)
	}
}

func TestMailToOperators(t *testing.T) {
	h := startForwarding(t, forwardingPlace{more: "console: {operators: [it@school.test]}\n"})
	if !h.mailer().sendNotice(t.Context(), "Renewal fails", "Port 80\r\n.\nis closed.\n") {
		t.Fatal("not delivered")
	}
	for _, want := range []string{"To: <it@school.test>", "Subject: [" + h.site.State().Setup.Hostname + "] Renewal fails", "Auto-Submitted: auto-generated", "\r\nis closed."} {
		if !bytes.Contains(h.last(), []byte(want)) {
			t.Errorf("no %q in:\n%s", want, h.last())
		}
	}
	if h = startForwarding(t, forwardingPlace{}); h.mailer().sendNotice(t.Context(), "Renewal fails", "") {
		t.Error("delivered without operators")
	}
}
