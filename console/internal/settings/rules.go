package settings

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/ruleset"
	"sluice/console/internal/web"
	"sluice/policy"
)

// A rulesPage has an owner's rejected file types, exceptions, protected names and own rules.
type rulesPage struct {
	Owner   string
	Section string
	May     may // by the field setting of each form

	Files                    fileForm
	Exceptions, Names, Rules []ruleRow
	Rule                     ruleForm
	ShownFiles               web.Shown // Files before anything was typed

	// The rest is about the form that was sent.
	Sent     string // its field setting
	Saved    *web.Note
	Warnings []string
	Wrong    *web.Failure
}

// A ruleRow is an exception, a protected name or a rule.
type ruleRow struct {
	ruleset.Entry
	Kind, Name         string
	By                 string // "": the configuration file, or a key of the API
	Time               time.Time
	MayEdit, MayRemove bool
}

// A fileForm has the file types in force.
type fileForm struct {
	ruleset.FileTypes
	Source string // as in a field
	IsSet  bool   // by people, at this level
}

// A ruleForm is the form for a new rule, or for one that is being edited.
type ruleForm struct {
	Name, For           string
	IsNew, IsExpression bool
	When                string // if IsExpression
	ruleset.Conditions
	Action, Score, Route, Text string
}

func (c *Pages) ownRules(q *web.Call) (any, error) { return c.rights.OwnPage(q, web.RulesPath) }

// ruleOwner is web.Rights.OwnerOrGroup for admins. Staff of one tenant may have a mailbox in another.
func (c *Pages) ruleOwner(p *web.Person, text string) (string, error) {
	owner, err := c.rights.OwnerOrGroup(p, text)
	if err != nil || c.rights.Over(p, owner) < web.Admin {
		return "", web.ErrNotFound
	}
	return owner, nil
}

func (c *Pages) showRules(q *web.Call) (any, error) {
	owner, err := c.ruleOwner(q.Who, q.PathValue("owner"))
	if err != nil {
		return nil, err
	}
	page, fields := c.rulesOf(q.Who, owner), q.URL.Query()
	if i := slices.IndexFunc(page.Rules, func(r ruleRow) bool { return r.MayEdit && r.Name == fields.Get("edit") }); i >= 0 {
		page.Rule = formOf(page.Rules[i])
	}
	page.Rule.IsExpression = page.Rule.IsExpression || fields.Has("expression")
	return page, nil
}

func (c *Pages) rulesOf(p *web.Person, owner string) *rulesPage {
	c = c.judgedBy(c.rights.WithMemo())
	page := &rulesPage{Owner: owner, Section: "rules", May: may{}, Files: c.findFileTypes(owner), Rule: ruleForm{IsNew: true, Action: "tag"}}
	for _, kind := range []string{ruleset.Rule, ruleset.Exception, ruleset.ProtectedName} {
		page.May[kind] = c.rights.MaySet(p, owner, kind)
	}
	page.ShownFiles = showFileTypes(page.Files.FileTypes)
	page.May[ruleset.FileTypesKey] = c.mayProvide(p, owner, ruleset.FileTypesKey)

	own, rules, names, exceptions := c.backend.OwnLevel(owner), map[string]ruleset.Entry{}, map[string]ruleset.Entry{}, map[string]ruleset.Entry{}
	for _, r := range own.UserRules {
		rules[r.Name] = ruleset.Entry{When: r.When, Score: r.Score, Action: r.Action, Route: r.Route, Text: r.Text}
	}
	for _, n := range own.ProtectedNames {
		names[n.Name] = ruleset.Entry{Addresses: slices.Concat(names[n.Name].Addresses, n.Addresses)}
	}
	for sender, lifted := range c.backend.WrittenRules(owner).Exceptions {
		exceptions[sender] = ruleset.Entry{Rules: lifted}
	}
	page.Rules = c.listRows(p, owner, ruleset.Rule, rules)
	page.Names = c.listRows(p, owner, ruleset.ProtectedName, names)
	page.Exceptions = c.listRows(p, owner, ruleset.Exception, exceptions)
	return page
}

// listRows returns an owner's records of a kind, and those of the other entries that no record names, sorted by name.
func (c *Pages) listRows(p *web.Person, owner, kind string, others map[string]ruleset.Entry) []ruleRow {
	rows, may := map[string]ruleRow{}, c.rights.MaySet(p, owner, kind)
	for name, e := range others {
		rows[name] = ruleRow{Entry: e, Kind: kind, Name: name, MayEdit: p.All && kind == ruleset.Rule}
	}
	for _, r := range c.Book.Of(owner, kind) {
		e, _ := ruleset.Parse(r.Value) // one of another version can still be removed
		rows[r.Name] = ruleRow{e, kind, r.Name, r.Who, r.Time, may && kind == ruleset.Rule && (p.All || e.Route == ""), may}
	}
	return slices.SortedFunc(maps.Values(rows), func(a, b ruleRow) int { return strings.Compare(a.Name, b.Name) })
}

// findFileTypes returns those of the most specific level that has any, as levels do not add up.
func (c *Pages) findFileTypes(owner string) fileForm {
	f := fileForm{FileTypes: ruleset.FileTypes{Default: true}, Source: "Default"}
	for _, level := range c.setup.Levels(owner) {
		if written := c.backend.WrittenRules(level).FileTypes; written != nil && (level != policy.Everybody || !reflect.DeepEqual(*written, f.FileTypes)) {
			f = fileForm{FileTypes: *written, Source: fromFile}
		}
		for _, r := range c.Book.Of(level, settings.Key) {
			if r.Name == ruleset.FileTypesKey {
				f = fileForm{FileTypes: ruleset.FileTypes{Default: true}, Source: "Set here", IsSet: level == owner}
				_ = json.Unmarshal([]byte(r.Value), &f.FileTypes) // checked when it was saved
				if !f.IsSet {
					f.Source = "Set for " + c.setup.NameOwner(level)
				}
			}
		}
	}
	return f
}

func showFileTypes(f ruleset.FileTypes) web.Shown {
	return web.Shown{
		"default":        map[bool]string{true: "on"}[f.Default],
		"ban.extensions": strings.Join(f.Ban.Extensions, ", "), "ban.types": strings.Join(f.Ban.Types, ", "),
		"allow.extensions": strings.Join(f.Allow.Extensions, ", "), "allow.types": strings.Join(f.Allow.Types, ", "),
	}
}

// ShownRule returns a saved rule as one value, since its action makes sense only with its conditions.
func (p *rulesPage) ShownRule(name string) web.Shown {
	for _, r := range p.Rules {
		if r.Name == name {
			return web.Shown{"rule": r.Summary() + r.Expression() + " " + r.Text}
		}
	}
	return web.Shown{"rule": "removed"}
}

// formOf returns the form that saves a rule again as it is.
func formOf(r ruleRow) ruleForm {
	conditions, ok := ruleset.ParseConditions(r.When)
	f := ruleForm{Name: r.Name, IsExpression: !ok, When: r.When, Conditions: conditions, Route: r.Route, Text: r.Text}
	if r.Action != nil {
		f.Action = r.Action.String()
	}
	if r.Score != nil {
		f.Score = strconv.FormatFloat(*r.Score, 'f', -1, 64)
	}
	return f
}

// actionMenu has what a rule can do without a route.
var actionMenu = []web.MenuItem{
	{Value: "tag", Words: "Tag"}, {Value: "quarantine", Words: "Quarantine"}, {Value: "defer", Words: "Defer"}, {Value: "reject", Words: "Reject"},
	{Words: "Only add points"},
}

var testMenu = func() []web.MenuItem {
	menu := []web.MenuItem{{Words: "No condition"}}
	for _, t := range ruleset.Tests {
		menu = append(menu, web.MenuItem{Value: t.Key, Words: t.Words})
	}
	return menu
}()

// Summary says what a row's entry means. A rule's expression is left out if no form can show it.
func (r ruleRow) Summary() string {
	var parts []string
	switch r.Kind {
	case ruleset.ProtectedName:
		return cmp.Or(strings.Join(r.Addresses, ", "), "Nobody may use it")
	case ruleset.Exception:
		for _, rule := range r.Rules {
			parts = append(parts, web.WordsFor(web.Liftable, rule))
		}
		return strings.Join(parts, ", ")
	}
	f := formOf(r)
	for _, row := range f.Rows {
		parts = append(parts, web.WordsFor(testMenu, row.Test))
		if row.Value != "" {
			parts[len(parts)-1] += " “" + row.Value + "”"
		}
	}
	then := strings.TrimSpace(web.WordsFor(actionMenu, f.Action) + " " + f.Route)
	if f.Score != "" {
		then += " (" + f.Score + ")"
	}
	return then + " if: " + strings.Join(parts, map[bool]string{false: " and ", true: " or "}[f.Any])
}

// Expression returns that of a rule which no form can show, or "".
func (r ruleRow) Expression() string {
	if _, ok := ruleset.ParseConditions(r.When); ok {
		return ""
	}
	return r.When
}

// A conditionRow is a condition in the form.
type conditionRow struct {
	Number       int
	Menu         []web.MenuItem
	Value, Wrong string
}

// leastConditions is the number of rows of an empty form: 3. A full one has room for one more.
const leastConditions = 3

func (p *rulesPage) ConditionRows() (all []conditionRow) {
	rows := slices.Concat(p.Rule.Rows, make([]ruleset.Condition, max(1, leastConditions-len(p.Rule.Rows))))
	for i, row := range rows {
		all = append(all, conditionRow{i + 1, web.Choose(testMenu, row.Test), row.Value, p.WrongAt(conditionField(i))})
	}
	return all
}

func conditionField(row int) string { return "condition " + strconv.Itoa(row+1) }

// WrongAt returns the error in a field, or "".
func (p *rulesPage) WrongAt(field string) string {
	if p.Wrong == nil || p.Wrong.Field != field {
		return ""
	}
	return p.Wrong.Text
}

// ActionMenu keeps the action of the rule that is being edited, also if new rules cannot have it.
func (v *view) ActionMenu() []web.MenuItem {
	page := v.Data.(*rulesPage)
	menu, action := slices.Clone(actionMenu), page.Rule.Action
	if !v.pages.backend.Holds(page.Owner) {
		menu = slices.DeleteFunc(menu, func(m web.MenuItem) bool { return m.Value == "quarantine" })
	}
	if !slices.ContainsFunc(menu, func(m web.MenuItem) bool { return m.Value == action }) {
		menu = append(menu, web.MenuItem{Value: action, Words: action})
	}
	return web.Choose(menu, action)
}

// GroupMenu returns whom a new rule can be for, or nil if the owner has no groups.
func (v *view) GroupMenu() []web.MenuItem {
	page := v.Data.(*rulesPage)
	tenant, _ := v.pages.setup.TenantOf(page.Owner)
	menu := []web.MenuItem{{Words: "Any of " + v.OwnerName(page.Owner)}}
	for _, name := range v.pages.backend.GroupNames(tenant) {
		menu = append(menu, web.MenuItem{Value: policy.GroupOwner(tenant, name), Words: "A member of the group " + name})
	}
	if page.Owner == policy.Everybody {
		menu[0].Words = "Anybody"
	}
	if len(menu) == 1 || !page.Rule.IsNew || web.IsMailbox(page.Owner) || policy.IsGroupOwner(page.Owner) {
		return nil
	}
	return web.Choose(menu, page.Rule.For)
}

// LiftableMenu returns the rules of a new exception.
func (v *view) LiftableMenu() []web.MenuItem {
	if page := v.Data.(*rulesPage); page.Sent == ruleset.Exception && page.Wrong != nil {
		return web.Choose(web.Liftable, v.Call.PostForm["rules"]...)
	}
	return web.Choose(web.Liftable, web.FileTypeRule)
}

// Retyped returns a field of a form that was not saved, or "".
func (v *view) Retyped(setting, name string) string {
	if page := v.Data.(*rulesPage); page.Sent != setting || page.Wrong == nil {
		return ""
	}
	return v.Call.PostForm.Get(name)
}

// RuleRows returns the data of the template for a list of entries.
func (v *view) RuleRows(all []ruleRow) any {
	return struct {
		View *view
		All  []ruleRow
	}{v, all}
}
