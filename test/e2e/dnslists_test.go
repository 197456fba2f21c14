package e2e

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/test/smtptest"
)

// The lists in the example's comments work once they are uncommented.
func TestExampleDNSLists(t *testing.T) {
	text := page(t, exampleConfig)
	from := strings.Index(text, "# dns_lists:")
	to := strings.Index(text, "\ndns:")
	if from < 0 || to < from {
		t.Fatal("the lists have moved")
	}
	used := regexp.MustCompile("(?m)^# ?").ReplaceAllString(text[from:to], "")
	conf, found := assemble.Load(goodConfig(t, used))
	if len(found) > 0 || len(conf.DNSLists) < 9 {
		t.Errorf("%d lists, %v", len(conf.DNSLists), found)
	}
	// One link to an honest domain that spammers abuse must not tag a message; one to a spammer's must.
	const tag = 5
	dbl := conf.DNSLists[slices.IndexFunc(conf.DNSLists, func(l config.DNSList) bool { return l.Name == "spamhaus-dbl" })]
	for last, tags := range map[int]bool{2: true, 4: true, 5: true, 6: true, 102: false, 103: false, 104: false, 105: false, 106: false, 199: false} {
		if score := cmp.Or(dbl.Codes[fmt.Sprint("127.0.1.", last)], dbl.Codes["127.0.1.*"]); score <= 0 || score >= tag != tags {
			t.Errorf("127.0.1.%d scores %v", last, score)
		}
	}
}

// check-config queries each list for the test entries of RFC 5782 section 5.
func TestCheckDNSLists(t *testing.T) {
	smtptest.CheckLeaks(t)
	server := smtptest.StartDNS(t,
		"2.0.0.127.good.test. 60 IN A 127.0.0.2", "test.names.test. 60 IN A 127.0.0.2",
		"*.all.test. 60 IN A 127.0.0.2", "*.quota.test. 60 IN A 127.255.255.254", "broken.test. SERVFAIL",
	)
	src := goodConfig(t, fmt.Sprintf(`dns: {servers: [%q], timeout: 1m}
timeouts: {connect: 1s}
dns_lists:
  - {name: good, zone: good.test, score: 5}
  - {name: names, zone: names.test, ask: [from], score: 5}
  - {name: all, zone: all.test, score: 5}
  - {name: quota, zone: quota.test, ask: [links], bits: {8: 1}}
  - {name: dead, zone: dead.test, score: 5}
  - {name: broken, zone: broken.test, score: 5}
`, server.Addr))
	code, out, _ := command(t, "", "check-config", "--connect", src.File)
	want := `DNS list good: works: it lists 127.0.0.2 as a test entry
DNS list names: works: it lists the name "test" as a test entry
DNS list all: lists whatever it is asked about; correct the zone; if it is right, look at the resolvers; else the list may have been given up
DNS list quota: refuses our questions with 127.255.255.254; ask by a resolver of your own, or get a key from whoever runs the list
DNS list dead: does not list 127.0.0.2, as every list should; look whether somebody still runs it
DNS list broken: SERVFAIL; correct the zone; if it is right, look at the resolvers; else the list may have been given up
`
	want += "STARTTLS of mx.test: note: the listener has no certificate, so mail arrives in clear text, and not at all from senders that demand TLS\n"
	if _, got, _ := strings.Cut(out, "\nDNS"); "DNS"+got != want || code != cli.ExitFailed {
		t.Errorf("code %d\n%s", code, out)
	}
}

// Modules accept every preset that the page names.
func TestAllPresetsLoad(t *testing.T) {
	rows := regexp.MustCompile("(?m)^\\| \\[`([a-z-]+)`\\]\\S+ \\| ([^|]+)").FindAllStringSubmatch(page(t, "../../docs/checks.md"), -1)
	text := "dns_lists:\n"
	for _, row := range rows {
		text += "- preset: " + row[1] + "\n"
		if strings.Contains(row[2], "KEY.") {
			text += "  key: k\n"
		}
	}
	conf, found := assemble.Load(goodConfig(t, text+"rules: {dnsbl.spamcop: {shadow: true}}\n"))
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
		"zen.test":                   "want a map",
		"zen.spamhaus.org":           "write {preset: spamhaus-zen}",
		"BL.SpamCop.net.":            "write {preset: spamcop}",
		"dnswl":                      "write {preset: dnswl}",
		"s3cr3t.zen.dq.spamhaus.net": "write {preset: spamhaus-zen, key: KEY}",
	} {
		_, found := assemble.Load(goodConfig(t, "dns_lists: ["+entry+"]\n"))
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
dns: {servers: [%q], timeout: 1m}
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
