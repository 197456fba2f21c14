package e2e

import (
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon"
	"sluice/daemon/assemble"
	"sluice/policy"
	"sluice/policy/catalog"
)

// Each advice of "explain" is valid configuration, and gets a message with the finding delivered.
func TestAdviceWorksForEveryRule(t *testing.T) {
	var byKind [3][]string // so that few configurations have to be loaded
	var names [3][]string
	for _, r := range assemble.ListRules() {
		s, _ := daemon.StoryOf(r.Name)
		if len(s.Advice) == 0 {
			t.Errorf("%s has no advice", r.Name)
		}
		for _, a := range s.Advice {
			kind := 2
			entry, isRule := strings.CutPrefix(a.Write, "rules: {")
			switch {
			case a.Write == "" || strings.HasPrefix(a.Write, "outgoing: {rules: {"+r.Name):
				continue
			case !isRule:
				kind, entry = 0, strings.Replace(strings.TrimPrefix(a.Write, "allow: ["), "ADDRESS", "a@x.test", 1)
			case strings.Contains(a.Write, "off: true"):
				kind = 1
			case strings.Contains(a.Write, "score:"):
				if r.Force != policy.Deliver {
					t.Errorf("%s: points do not change its action", r.Name)
				}
				continue
			}
			byKind[kind], names[kind] = append(byKind[kind], entry[:len(entry)-1]), append(names[kind], r.Name)
		}
	}
	for kind, form := range []string{"allow: [%]", "rules: {%}", "rules: {%}"} {
		l, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(baseConfig + strings.Replace(form, "%", strings.Join(byKind[kind], ", "), 1))})
		if errs, _ := found.Split(); len(errs) > 0 {
			t.Fatal(errs)
		}
		for _, r := range assemble.ListRules() {
			if !strings.Contains(" "+strings.Join(names[kind], " ")+" ", " "+r.Name+" ") {
				continue
			}
			c := policy.Case{Stage: policy.AtEnd, Sender: policy.Mailbox{Local: "a", Domain: "x.test"}, Findings: []policy.Finding{r.Finding(nil)}}
			if d := l.Policy.Decide(&c); d.Action.Over(policy.Tag) || kind < 2 && (d.Action != policy.Deliver || d.Score != 0) {
				t.Errorf("%s with %s: %+v", r.Name, form, d)
			}
		}
	}
	for _, r := range catalog.ListFixed() {
		name := r.Name
		if _, out, _ := command(t, "", "explain", name); !strings.Contains(out, "cannot be changed under rules") {
			t.Errorf("%s: %s", name, out)
		}
	}
}
