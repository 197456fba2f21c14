package daemon

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"sluice/policy/problem"
)

// listAdvised returns what the status says of settings, a line each.
func (s *modelSite) listAdvised() (lines string) {
	for _, p := range s.status.report(s.t.Context()).Problems {
		isIdle := p.Code == problem.SettingIneffective && strings.HasPrefix(p.What, "Not in force: ")
		isNote := p.Code == problem.SettingDoubtful && strings.HasPrefix(p.What, "Check ")
		if (isIdle || isNote) && p.Severity == problem.Advice {
			lines += p.What + ":" + p.Remedy[strings.Index(p.Remedy, " "):] + "\n" // without the position
		}
	}
	return lines
}

func (s *modelSite) reloadWith(old, text string) string {
	s.t.Helper()
	s.file = strings.Replace(s.file, old, text, 1)
	writeFile(s.t, s.source.File, s.file)
	report, err := s.reload()
	if err != nil {
		s.t.Fatal(err)
	}
	return report
}

// saveAndWarn returns the warnings in the answer to a change.
func (u consoleUser) saveAndWarn(request string) string {
	u.t.Helper()
	var answer struct{ Warnings []string }
	if err := json.Unmarshal(u.want(200, request), &answer); err != nil {
		u.t.Fatal(err)
	}
	return strings.Join(answer.Warnings, "\n")
}

func TestOverriddenValuesAreListedUntilTheyAgree(t *testing.T) {
	const school, ann = "tenant:school", "ann@school.test"
	s := startProvidedSite(t, "contact: HERE, ", "")
	ops := s.operator()
	for _, c := range []struct{ owner, key, written, saved, want string }{
		{school, "thresholds", `{"reject": 80}`, `{"reject": 70}`, "thresholds.reject"},
		{school, "subject_mark", `""`, `"spam"`, "subject_mark"},
		{school, "digest", `{"at": ["09:00"]}`, `{"at": ["09:00", "10:00"]}`, "digest.at"},
		{school, "greylist", `"all"`, `"off"`, "greylist.mode"},
		{school, "shadow", `false`, `true`, "shadow"},
		{school, "over_limit", `"tag"`, `"accept"`, "over_limit"},
		{school, "attachments", `{"default": false}`, `{"ban": {"extensions": ["abc"]}}`, "attachments"},
		{school, "rules", `{"llm.spam": {"off": true}}`, `{"pdf.script": {"score": 0}}`, "rules[llm.spam].off"},
		{school, "user_rules", `[{"name": "a", "when": "tls", "score": 1}]`, `[{"name": "a", "when": "tls", "score": 2}]`, "user_rules"},
		{school, "groups", `[{"name": "a"}]`, `[{"name": "b", "block": ["x.test"]}]`, "groups"},
		{school, "language", `"de"`, `"fr"`, "language"},
		{school, "brand", `{"name": "One"}`, `{"name": "Two"}`, "brand"},
		{school, "may", `{"users": ["lists"]}`, `{"users": ["release"]}`, "may"},
		{school, "recipients", `"listed"`, `"server"`, "recipients"},
		{school, "outage_address", `""`, `"it@far.test"`, "outage_address"},
		{ann, "sensitivity", `"strict"`, `"relaxed"`, "sensitivity"},
		{ann, "digest", `{"at": ["09:00"]}`, `{"at": []}`, "digest.at"},
	} {
		inFile := func(value string) string {
			if c.owner == ann {
				return fmt.Sprintf("mailboxes: {%s: {%s: %s}}", ann, c.key, value)
			}
			return c.key + ": " + value
		}
		want := "not in force: " + c.want + " of " + c.owner + ": the file's value is overridden"
		if slices.Contains([]string{"attachments", "user_rules", "groups", "brand", "may"}, c.key) {
			want = "check " + c.want + " of " + c.owner + ": some or all of the file's value is overridden"
		}
		if report := s.reloadWith("contact: HERE", inFile(c.written)); strings.Contains(report, "note") {
			t.Errorf("before the change of %s: %s", c.key, report)
		}
		warned := ops.saveAndWarn(fmt.Sprintf("PATCH /settings/%s {%q: %s}", c.owner, c.key, c.saved))
		if !strings.Contains(warned, "."+c.want+". Status says why") {
			t.Errorf("the change of %s says %q", c.key, warned)
		}
		for where, said := range map[string]string{"the status": s.listAdvised(), "the reload": s.reloadWith("", "")} {
			if !strings.Contains(strings.ToLower(said), want) || strings.Count(said, "overridden") != 1 {
				t.Errorf("%s says %q, want %q", where, said, want)
			}
		}
		if report := s.reloadWith(inFile(c.written), inFile(c.saved)); strings.Contains(report, "note") {
			t.Errorf("with the same %s in the file: %s", c.key, report)
		}
		ops.want(200, fmt.Sprintf("PATCH /settings/%s {%q: null}", c.owner, c.key))
		s.reloadWith(inFile(c.saved), "contact: HERE")
	}
}

func TestSwitchedOnProtectionLeavesNothingOnTheList(t *testing.T) {
	s := startModelSite(t, "shadow: true\ndomain_settings: {firm.test: {shadow: false}}")
	if got := s.listAdvised(); !strings.HasPrefix(got, "Not in force: shadow of firm.test: ") {
		t.Errorf("in shadow mode: %q", got)
	}
	s.operator().want(200, `POST /protection {"on": true}`)
	if got := s.listAdvised() + s.reloadWith("", ""); strings.Contains(got, "shadow") {
		t.Errorf("with protection: %q", got)
	}
}

func TestRenameLeavesAdviceOnlyForTheFile(t *testing.T) {
	s := startProvidedSite(t, "mailboxes: {lee@school.test: {subject_mark: spam}}, ", "")
	ops := s.operator()
	const edit = `POST /mailboxes/tenant:school {"add": [{"address": %q, "addresses": [%s]}]}`
	for _, old := range []string{"kim@school.test", "lee@school.test"} {
		ops.want(200, fmt.Sprintf(edit, old, ""))
		ops.want(200, "PATCH /settings/"+old+` {"thresholds": {"tag": 7}}`)
		ops.want(200, fmt.Sprintf(edit, "new."+old, strconv.Quote(old)))
	}
	if got := s.listAdvised(); strings.Contains(got, "kim@") || !strings.Contains(got, "write them for new.lee@school.test") {
		t.Errorf("the status says %q", got)
	}
}

func TestEachPersonReadsOfTheirOwnSettings(t *testing.T) {
	s := startProvidedSite(t, "rules: {pdf.launch: {score: 0}}, ", "shadow: true\n")
	ops := s.operator()
	for request, want := range map[string]string{
		`PATCH /settings/tenant:firm {"rules": {"attachment.banned": {"score": 0}}}`:                            "rules[attachment.banned].score of tenant:firm",
		`PATCH /settings/firm.test {"shadow": false}`:                                                           "shadow of firm.test",
		`PUT /tenants/shop {"domains": ["shop.test"], "groups": [{"name": "all", "members": ["*@shop.test"]}]}`: "Check members of group:shop/all",
		`PATCH /settings/tenant:school {"subject_mark": "spam"}`:                                                "rules[pdf.launch].score",
	} {
		if got := ops.saveAndWarn(request); !strings.Contains(got, want) || strings.Contains(got, "\n") || !strings.Contains(s.listAdvised(), want) {
			t.Errorf("%s: %q, want %q also in:\n%s", request, got, want, s.listAdvised())
		}
	}
	got := s.admin().saveAndWarn(`PATCH /settings/tenant:school {"digest": {"to": "it@school.test"}}`)
	if !strings.HasPrefix(got, "Not in force: digest.to of tenant:school") || strings.Contains(got, "\n") {
		t.Errorf("an admin reads %q", got)
	}
	if got := s.admin().want(200, "GET /problems"); strings.Contains(string(got), "in force") || strings.Contains(string(got), "setting_") {
		t.Errorf("an admin reads %s", got)
	}
	const path = "/settings/tenant:firm?section=spam"
	if page := ops.submit(200, path, ops.fillIn(path, "tag=20")); !strings.Contains(page, "Not in force: rules[attachment.banned]") {
		t.Error("the page does not tell")
	}
}

// BenchmarkReload reports the CPU time of a reload with 2,000 tenants, and the share of the list of settings that are
// not in force.
func BenchmarkReload(b *testing.B) {
	for name, keys := range map[string]string{
		"plain":    "",
		"settings": "    thresholds: {tag: 5}\n    block: [pest.test]\n    rules: {pdf.script: {score: 3}}\n",
	} {
		b.Run(name, func(b *testing.B) {
			src := writeManyTenants(b, "file", 2000)
			text, err := os.ReadFile(src.File)
			if err != nil {
				b.Fatal(err)
			}
			if err := os.WriteFile(src.File, []byte(strings.ReplaceAll(string(text), "    admins:", keys+"    admins:")), 0o600); err != nil {
				b.Fatal(err)
			}
			p, stop := startForBenchmark(b, src)
			defer stop()
			var reloading, listing time.Duration
			for b.Loop() {
				began := usedCPU()
				if _, err := p.reload(); err != nil {
					b.Fatal(err)
				}
				reloaded := usedCPU()
				p.site.Config().File.Review(p.site.FilePolicy()).ListLevels() // as for the file's warnings
				p.site.ListIneffective("none.test", false)                    // outdates the list
				listIneffective(p.site, p.sockets, true)
				reloading, listing = reloading+reloaded-began, listing+usedCPU()-reloaded
			}
			b.ReportMetric(reloading.Seconds()*1000/float64(b.N), "reload-ms")
			b.ReportMetric(float64(listing)/float64(reloading), "list/reload")
		})
	}
}
