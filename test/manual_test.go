package test_test

import (
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"sluice"
	"sluice/internal/manual"
	"sluice/internal/manual/markdown"
	"sluice/internal/manual/search"
	"sluice/test/smtptest"
)

func TestOnlyTheProgramImportsTheManual(t *testing.T) {
	const reason = "a change to a page would rebuild it, and all that import it"
	for _, p := range load(t, packages.NeedImports) {
		if p.Imports["sluice"] != nil && folder(p) != "cmd/proxy/cli" {
			t.Errorf("%s imports the root package; %s", folder(p), reason)
		}
	}
}

// mostWords is the size of docs, by "wc -w". It only goes down.
const mostWords = 139_000

func TestManualStaysShort(t *testing.T) {
	words := 0
	err := fs.WalkDir(sluice.Manual, "docs", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		page, err := fs.ReadFile(sluice.Manual, name)
		words += len(strings.Fields(string(page)))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if words > mostWords {
		t.Errorf("docs has %d words too many; cut a whole fact that no reader acts on, as CONTRIBUTING.md says", words-mostWords)
	}
}

func newIndex(t *testing.T) *search.Index {
	smtptest.Long(t)
	smtptest.Unraced(t, "one goroutine reads documents")
	index, err := search.NewIndex(sluice.Manual)
	if err != nil {
		t.Fatal(err)
	}
	return index
}

func TestEachKeyRuleAndCodeFindsItsRowFirst(t *testing.T) {
	index := newIndex(t)
	for _, file := range []string{manual.KeysFile, manual.RulesFile, manual.ProblemsFile} {
		page, err := markdown.Read(sluice.Manual, file)
		if err != nil {
			t.Fatal(err)
		}
		rows := slices.DeleteFunc(page.Sections, func(s *markdown.Section) bool { return s.Level > 0 })
		if len(rows) < 50 {
			t.Errorf("%s has only %d rows", file, len(rows))
		}
		for _, row := range rows {
			// A few names have two rows, such as a key and a rule. Both come before all else.
			found := index.Find(row.Title, 2)
			isOwn := func(r search.Result) bool { return r.Path == manual.MakePath(file, row.Anchor) }
			if !slices.ContainsFunc(found, isOwn) || found[0].Title != row.Title {
				t.Errorf("%s of %s finds %v", row.Title, file, found)
			}
		}
	}
}

// Pages change, so two of the twelve may fail. An answer is known by the setting, command or subject that it names.
func TestCommonQuestionsFindTheirAnswers(t *testing.T) {
	index, missed := newIndex(t), 0
	for query, answer := range map[string]string{
		"block tld":                    "block: [.",
		"block by subject":             "custom rule",
		"reject spf fail":              "auth.spf_fail: {action: reject}",
		"spoof own domain":             "auth.own_domain: {action: reject}",
		"whitelisted sender stopped":   "sluice explain",
		"skip greylisting":             "greylist.new",
		"disable spam filtering":       "thresholds: {tag: 0",
		"spam junk folder":             "X-Spam-Flag",
		"release quarantined messages": "Deliver",
		"maximum message size":         "max_message",
		"application relay":            "Point it at your mail server",
		"train bayes":                  "sluice learn",
	} {
		rank := 1 + slices.IndexFunc(index.Find(query, 3), func(r search.Result) bool {
			line := ""
			for _, word := range r.Excerpt {
				line += word.Text + " "
			}
			return strings.Contains(line, answer)
		})
		t.Logf("%s: rank %d", query, rank)
		if rank == 0 {
			missed++
		}
	}
	if missed > 2 {
		t.Errorf("%d questions lack their answer among the first three results; they have rank 0 above", missed)
	}
}

func TestTasksFindTheirSteps(t *testing.T) {
	index := newIndex(t)
	for query, want := range map[string]string{
		"unblock a sender":         "/manual/policy#unblock-a-sender",
		"remove a user":            "/manual/mailboxes#when-somebody-leaves",
		"test if the filter works": "/manual/tutorial#4-",
		"setup does not start":     "/manual/install#when-setup-does-not-start-sluice",
		"uninstall":                "/manual/install#remove-sluice",
		"sluice crashes":           "/manual/delivery-guarantee#if-something-dies",
		"mail server is down":      "/manual/troubleshooting#your-mail-server-is-down",
	} {
		var found []string
		for _, r := range index.Find(query, 3) {
			found = append(found, r.Path)
		}
		if !slices.ContainsFunc(found, func(path string) bool { return strings.HasPrefix(path, want) }) {
			t.Errorf("%q finds %q, and not %s", query, found, want)
		}
	}
}
