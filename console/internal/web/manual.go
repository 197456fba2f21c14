package web

import (
	"html/template"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"sluice/internal/manual"
	"sluice/policy/problem"
)

// guides has the console's pages by the first part of their paths, each with the place in the manual that explains it.
var guides = map[string]string{
	"/overview":    "console#see-what-was-stopped",
	"/usage":       "tenants#billing",
	"/mail":        "console#review-a-days-mail",
	"/quarantine":  "quarantine#release-a-false-positive",
	"/waiting":     "quarantine#spool-mail-while-your-server-is-down",
	"/copies":      "quarantine#restore-delivered-mail",
	"/vault":       "quarantine#erase-a-persons-mail",
	ReportsPath:    "training#report-spam",
	"/lists":       "policy#allow-and-block-lists",
	"/settings":    "console#for-admins",
	RulesPath:      "policy#rules-in-the-console",
	LearningPath:   "training#upload-in-the-console",
	MailboxesPath:  "mailboxes#the-list-of-mailboxes",
	TenantsPath:    "tenants#see-how-tenants-are",
	"/domains":     "tenants#dns-records-of-a-domain",
	"/suspensions": "outgoing#when-a-sender-is-suspended",
	"/changes":     "console#for-admins",
	"/status":      "monitoring#the-headline",
	ChecklistPath:  "console#the-checklist",
	ProtectionPath: "install#end-shadow-mode",
	chooserPath:    "console#choose-whose-pages-you-see",
	FactorPath:     "console#second-factor",
	"/sign-outs":   "console#sign-somebody-out",
}

// FindGuide returns the path of the guide for a page such as "/lists", or "".
func FindGuide(page string) string {
	if guides[page] == "" {
		return ""
	}
	return manual.Root + "/" + guides[page]
}

// hasManual reports whether the reader can open the manual.
func (v *View) hasManual() bool {
	return v.Call.Who.Highest() >= Operator && v.server.conf.Site.Manual() != nil
}

// ListHelp returns the menu's links into the manual, if the reader can open it.
func (v *View) ListHelp() []NavItem {
	if !v.hasManual() {
		return nil
	}
	items := []NavItem{{v.Call.withScope(manual.Root), "Manual", v.Page() == manual.Root}}
	if guide := FindGuide(v.Page()); guide != "" {
		items = append(items, NavItem{Path: v.Call.withScope(guide), Name: "Help for this page"})
	}
	return items
}

// Cite returns a text in which each reference such as "docs/backup.md" is a link, if the reader can open the manual.
func (v *View) Cite(text string) template.HTML {
	if !v.hasManual() {
		return template.HTML(template.HTMLEscapeString(text))
	}
	var out strings.Builder
	for _, part := range manual.SplitCitations(v.server.conf.Site.Manual(), text) {
		if part.Path == "" {
			out.WriteString(template.HTMLEscapeString(part.Text))
		} else {
			out.WriteString(string(anchor(part.Path, part.Text)))
		}
	}
	return template.HTML(out.String())
}

// firstLink matches the first link to another page in a text's first line, and captures its file and anchor.
var firstLink = regexp.MustCompile(`^.*?\]\(([^)#]+)#?([^)]*)\)`)

// FindSteps returns the path of the manual's help with a problem, or "" if the reader cannot open it. That is where the
// first link in the problem's row leads, so whoever looks up a code from a command, a mail or an alert gets the same steps.
// A row without a link is the whole answer.
func (v *View) FindSteps(code problem.Code) string {
	if !v.hasManual() || code == "" {
		return ""
	}
	page, _ := fs.ReadFile(v.server.conf.Site.Manual(), manual.ProblemsFile) // a missing page has no links
	_, row, _ := strings.Cut(string(page), "\n| `"+string(code)+"` |")
	if link := firstLink.FindStringSubmatch(row); link != nil {
		return manual.MakePath(path.Join(path.Dir(manual.ProblemsFile), link[1]), link[2])
	}
	return manual.MakePath(manual.ProblemsFile, manual.MakeRowAnchor(string(code)))
}
