package assemble_test

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/filter/attachment"
	"sluice/policy"
)

// policyConfig has settings at every level; %s is the file of a list.
const policyConfig = `tenants:
  - name: one
    domains: [y.test]
    thresholds: {reject: 8}
    unscannable: tag
    attachments: {}
    block: [spam.test, "file:%[1]s"]
    user_rules: [{name: big, when: size > 10, score: 3}]
    domain_settings: {y.test: {subject_mark: "", rules: {user.big: {score: 4, text: big}}}}
    mailboxes: {"m@y.test": {thresholds: {tag: 3.5}, allow: ["friend@spam.test 192.0.2.0/24", {sender: "payroll.test 192.0.2.0/24", rules: [encrypted.archive, user.big]}], rules: {literal.gtube: {off: false, action: tag}}}}
    aliases: {"old@y.test": m@y.test}
attachments: {default: false, ban: {extensions: [exe]}, allow: {types: [pe]}}
thresholds: {tag: 5, reject: 10}
subject_mark: "[spam] "
block: ["file:%[1]s"]
rules: {literal.gtube: {off: true}}
mailboxes: {"\"q r\"@y.test": {shadow: true}}
`

func policySource(t *testing.T) config.Source {
	list := filepath.Join(t.TempDir(), "block")
	writeFile(t, list, "foe.test # why\n")
	return goodConfig(t, fmt.Sprintf(policyConfig, list))
}

// The settings of every level reach the policy.
func TestPolicySettings(t *testing.T) {
	l := mustLoad(t, policySource(t))
	p := l.Policy
	box := func(local, domain string) policy.Mailbox { return policy.Mailbox{Local: local, Domain: domain} }
	m, other, elsewhere := p.Scope(box("m", "y.test")), p.Scope(box("x", "y.test")), p.Scope(box("x", "z.test"))
	if m.Tenant != "one" || other.Tenant != "one" || elsewhere.Tenant != "" || m == other {
		t.Errorf("tenants %q %q %q", m.Tenant, other.Tenant, elsewhere.Tenant)
	}
	mark := func(sc *policy.Scope) string {
		return p.Decide(&policy.Case{Scope: sc, Findings: []policy.Finding{{Rule: "x", Force: policy.Tag}}}).Mark
	}
	if mark(other) != "" || mark(elsewhere) != "[spam] " {
		t.Errorf("marks %q %q", mark(other), mark(elsewhere))
	}
	if to, ok := p.Alias(box("Old", "Y.test")); !ok || to != box("m", "y.test") {
		t.Error("alias")
	}
	near, far := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("198.51.100.1")
	friend := box("friend", "spam.test")
	for _, c := range []struct {
		scope *policy.Scope
		from  policy.Mailbox
		peer  netip.Addr
		want  policy.Listing
	}{
		{m, friend, near, policy.Allowed}, {m, friend, far, policy.Blocked}, {other, friend, near, policy.Blocked},
		{elsewhere, friend, near, policy.Unlisted}, {elsewhere, box("a", "foe.test"), near, policy.Blocked},
	} {
		if got := c.scope.Listed(c.from, c.peer); got != c.want {
			t.Errorf("%s from %s: %d, want %d", c.from.Local, c.peer, got, c.want)
		}
	}
	archive := []policy.Finding{{Rule: "encrypted.archive", Score: 9, Force: policy.Reject}}
	for peer, want := range map[netip.Addr]policy.Action{near: policy.Deliver, far: policy.Reject} {
		c := policy.Case{Scope: m, Sender: box("a", "payroll.test"), Peer: peer, Size: 20, Findings: archive}
		if d := p.Decide(&c); d.Action != want {
			t.Errorf("an archive from payroll.test at %s: %s, want %s", peer, d.Action, want)
		}
	}
	gtube := policy.Finding{Rule: "literal.gtube", Force: policy.Reject}
	for _, c := range []struct {
		scope *policy.Scope
		size  int64
		found policy.Finding
		want  policy.Disposition
	}{
		{elsewhere, 20, gtube, policy.Disposition{}},
		{other, 20, gtube, policy.Disposition{Score: 4}},
		{m, 20, policy.Finding{}, policy.Disposition{Action: policy.Tag, Rule: "user.big", Score: 4, Threshold: 3.5}},
		{m, 5, gtube, policy.Disposition{Action: policy.Tag, Rule: "literal.gtube"}},
		{other, 5, policy.Finding{Rule: "a.x", Score: 9}, policy.Disposition{Action: policy.Reject, Rule: "a.x", Score: 9, Threshold: 8}},
		{elsewhere, 5, policy.Finding{Rule: "a.x", Score: 9}, policy.Disposition{Action: policy.Tag, Rule: "a.x", Score: 9, Threshold: 5, Mark: "[spam] "}},
		{other, 5, policy.Finding{Rule: "a.x", Class: policy.Unscannable}, policy.Disposition{Action: policy.Tag, Rule: "a.x", Class: policy.Unscannable}},
		{p.Scope(box("q r", "y.test")), 5, policy.Finding{Rule: "a.x", Force: policy.Reject}, policy.Disposition{Rule: "a.x", Would: policy.Reject, Shadow: true}},
	} {
		if got := p.Decide(&policy.Case{Scope: c.scope, Size: c.size, Findings: []policy.Finding{c.found}}); got != c.want {
			t.Errorf("%+v:\n got %+v\nwant %+v", c.found, got, c.want)
		}
	}
}

// A dump, read again, gives the same policy.
func TestPolicyDump(t *testing.T) {
	s := policySource(t)
	l := mustLoad(t, s)
	for _, all := range []bool{false, true} {
		file := filepath.Join(t.TempDir(), "dump.yaml")
		writeFile(t, file, strings.ReplaceAll(l.Dump(all), "[redacted]", "hunter2"))
		again := mustLoad(t, config.Source{File: file})
		for _, m := range []policy.Mailbox{{Local: "m", Domain: "y.test"}, {Local: "x", Domain: "y.test"}, {Local: "x", Domain: "z.test"}, {Local: "q r", Domain: "y.test"}} {
			if a, b := l.Policy.Scope(m).ID(), again.Policy.Scope(m).ID(); a != b {
				t.Errorf("%s@%s: another policy after\n%s", m.Local, m.Domain, l.Dump(all))
			}
		}
	}
}

// The environment can replace the whole list allow, or a part of an entry.
func TestAllowFromEnvironment(t *testing.T) {
	s := goodConfig(t, "allow: [a.test, {sender: b.test, rules: [office.macro]}]\n")
	for _, c := range []struct{ variable, want string }{
		{"SLUICE_PRIVACY__LEVEL=none", "  - a.test\n  - sender: b.test\n    rules: [office.macro]\n"},
		{"SLUICE__ALLOW=c.test, d.test", "  - c.test\n  - d.test\n"},
		{"SLUICE_ALLOW__0__RULES=pdf.script,pdf.file", "  - sender: a.test\n    rules: [pdf.script, pdf.file]\n  - sender: b.test\n    rules: [office.macro]\n"},
		{"SLUICE_ALLOW__1__SENDER=c.test", "  - a.test\n  - sender: c.test\n    rules: [office.macro]\n"},
	} {
		s.Environ = []string{c.variable}
		if dump := mustLoad(t, s).Dump(false); !strings.Contains(dump, "\nallow:\n"+c.want) {
			t.Errorf("%s:\n%s", c.variable, dump)
		}
	}
}

// The most specific level that sets attachments replaces those of all others,
// and so does the environment.
func TestAttachmentSettings(t *testing.T) {
	s := policySource(t)
	lists := func(l *assemble.Loaded) (y, z any) {
		return l.Policy.Scope(policy.Mailbox{Local: "x", Domain: "y.test"}).Attachments(), l.Policy.Scope(policy.Mailbox{Local: "x", Domain: "z.test"}).Attachments()
	}
	y, z := lists(mustLoad(t, s))
	if y == struct{}{} || z == struct{}{} || y == z {
		t.Errorf("%v %v", y, z)
	}
	s = goodConfig(t, "")
	if y, _ := lists(mustLoad(t, s)); y != attachment.DefaultList {
		t.Errorf("nothing is set, and the list is %v", y)
	}
	s.Environ = []string{"SLUICE_ATTACHMENTS__BAN__EXTENSIONS=html, svg"}
	l := mustLoad(t, s)
	if y, _ := lists(l); y == struct{}{} || !strings.Contains(l.Dump(false), "extensions: [html, svg]") {
		t.Errorf("%v from the environment\n%s", y, l.Dump(false))
	}
}

// Every example of the page is a configuration without a warning.
func TestPolicyExamples(t *testing.T) {
	page, err := os.ReadFile("../../docs/policy.md")
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for _, rest := range strings.Split(string(page), "```yaml\n")[1:] {
		example, _, _ := strings.Cut(rest, "```")
		n++
		routes := "  - {name: aside, servers: [{address: \"127.0.0.1:10\"}]}\n"
		file := filepath.Join(t.TempDir(), "sluice.yaml")
		writeFile(t, file, baseConfig+routes+example)
		if _, found := assemble.Load(config.Source{File: file}); len(found) > 0 {
			t.Errorf("%s%v", example, found)
		}
	}
	if n < 4 {
		t.Errorf("%d examples", n)
	}
}

// The quarantines that need no store load without a warning.
func TestQuarantineExamples(t *testing.T) {
	page, err := os.ReadFile("../../docs/quarantine.md")
	if err != nil {
		t.Fatal(err)
	}
	for heading, base := range map[string]string{"### Quarantine at the sender\n": baseConfig, "### Quarantine in a mailbox\n": ""} {
		_, section, _ := strings.Cut(string(page), heading)
		_, example, _ := strings.Cut(section, "```yaml\n")
		example, _, _ = strings.Cut(example, "```")
		file := filepath.Join(t.TempDir(), "sluice.yaml")
		writeFile(t, file, base+example)
		if _, found := assemble.Load(config.Source{File: file}); len(found) > 0 || !strings.Contains(example, "\nquarantine: ") {
			t.Errorf("%s%s%v", heading, example, found)
		}
	}
}
