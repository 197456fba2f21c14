package settings

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"strconv"
	"strings"

	"sluice/config/settings"
	"sluice/config/tenant/ruleset"
	"sluice/console/internal/imports"
	"sluice/console/internal/web"
	"sluice/filter/attachment"
	"sluice/internal/textfile"
	"sluice/policy"
	"sluice/policy/addrlist"
	"sluice/policy/mailaddr"
	"sluice/tracking"
)

// changeRules takes one of the forms of the page Rules. Each makes one change.
func (c *Pages) changeRules(q *web.Call) (any, error) {
	owner, err := c.ruleOwner(q.Who, q.PathValue("owner"))
	if err != nil {
		return nil, err
	}
	change, err := c.readRulesForm(q, owner)
	if err == nil {
		err = c.gate.Save(q, []settings.Change{change})
	}
	wrong, mendable := errors.AsType[*web.Failure](err)
	if err != nil && (!mendable || wrong == web.ErrForbidden || wrong == web.ErrNotFound) {
		return nil, err
	}
	if err == nil {
		owner = change.Owner // a rule may be for a group
		c.gate.WarnOfIneffective(q, owner)
		c.warnOfOwnValues(q, owner, []settings.Change{change})
	}
	page := c.rulesOf(q.Who, owner)
	page.Sent, page.Wrong = q.Form("setting"), wrong
	switch {
	case err == nil:
		page.Saved, page.Warnings = c.gate.Saved(q, web.Note{Head: map[bool]string{false: "Saved", true: "Removed"}[change.Value == ""] + " for " + c.setup.NameOwner(owner)}), q.Once.Warnings
	case q.Form("remove") != "":
	case page.Sent == ruleset.Rule:
		page.Rule = readRuleForm(q)
	case page.Sent == ruleset.FileTypesKey:
		page.Files.FileTypes = readFileTypes(q)
	}
	return page, err
}

// readRulesForm returns the change that a form asks for.
func (c *Pages) readRulesForm(q *web.Call, owner string) (settings.Change, error) {
	change := settings.Change{Owner: owner, Kind: q.Form("setting"), Name: q.PostForm.Get("remove")}
	switch {
	case change.Kind == ruleset.FileTypesKey:
		return c.changeFileTypes(q, owner)
	case !ruleset.IsKind(change.Kind):
		return change, web.ErrNotFound
	case !c.rights.MaySet(q.Who, owner, change.Kind):
		return change, web.ErrForbidden
	case change.Name != "":
		return change, nil
	case change.Kind == ruleset.Rule:
		return c.changeRule(q, change)
	case change.Kind == ruleset.Exception:
		return c.changeException(q, change)
	}
	return changeProtectedName(q, change)
}

func readFileTypes(q *web.Call) ruleset.FileTypes {
	list := func(name string) []string { return append([]string(nil), imports.Words(q.Form(name))...) }
	return ruleset.FileTypes{
		Default: q.Form("default") != "",
		Ban:     ruleset.FileChoice{Extensions: list("ban.extensions"), Types: list("ban.types")},
		Allow:   ruleset.FileChoice{Extensions: list("allow.extensions"), Types: list("allow.types")},
	}
}

// checkFileTypes names the first wrong entry by its word, where the API would name it by its place.
func checkFileTypes(q *web.Call, f ruleset.FileTypes) error {
	_, err := attachment.ParseList(attachment.Settings{Ban: attachment.Choice(f.Ban), Allow: attachment.Choice(f.Allow)})
	wrong, _ := errors.AsType[policy.Errors](err)
	for _, list := range []string{"ban.extensions", "ban.types", "allow.extensions", "allow.types"} {
		for i, word := range imports.Words(q.Form(list)) {
			if len(wrong) > 0 && wrong[0].Path == fmt.Sprintf("%s[%d]", list, i) {
				return web.BadInput("", "“"+web.Plain(word)+"”: "+wrong[0].Problem+".")
			}
		}
	}
	return nil
}

func (c *Pages) changeFileTypes(q *web.Call, owner string) (settings.Change, error) {
	now := showFileTypes(c.findFileTypes(owner).FileTypes)
	if _, err := q.Merge(now); err != nil {
		return settings.Change{}, err
	}
	types, value := ruleset.FileTypes{}, json.RawMessage("null")
	if q.Form("remove") == "" {
		types = readFileTypes(q)
		value, _ = json.Marshal(types) // texts always can be
	}
	all, err := c.changesAsked(q, owner, map[string]json.RawMessage{ruleset.FileTypesKey: value})
	if wrong, is := errors.AsType[*web.Failure](err); is && wrong.Status == http.StatusBadRequest {
		err = cmp.Or(checkFileTypes(q, types), err)
	}
	if err != nil {
		return settings.Change{}, err
	}
	if q.PostForm.Has("was.default") && q.Form("remove") == "" && maps.Equal(showFileTypes(types), now) {
		all[0].Value = c.setup.FindValue(all[0]) // inherited ones stay inherited
	}
	return all[0], nil
}

// changeException adds to the rules that a sender's exception has already.
func (c *Pages) changeException(q *web.Call, change settings.Change) (_ settings.Change, err error) {
	if change.Name, err = policy.NormalEntry(q.Form("name")); err != nil {
		found, _, err := imports.AdmitText(q.Form("name"), addrlist.Options{Want: addrlist.Address | addrlist.Domain})
		if err != nil || len(found.Taken) != 1 || len(found.LeftOut) > 0 {
			return change, web.BadInput("", "Name one sender: an address such as ann@example.org, or a domain.")
		}
		change.Name = found.Texts()[0]
	}
	if len(q.PostForm["rules"]) == 0 {
		return change, web.BadInput("", "Choose what is accepted from this sender.")
	}
	if n := addrlist.Doubt(change.Name); n.Cause != "" {
		q.Once.Warnings = append(q.Once.Warnings, imports.NewRemark(n).Reason)
	}
	before, _ := ruleset.Parse(c.setup.FindValue(change))
	change.Value = ruleset.Entry{Rules: web.Union(before.Rules, q.PostForm["rules"])}.Encode()
	return change, nil
}

func changeProtectedName(q *web.Call, change settings.Change) (settings.Change, error) {
	change.Name = strings.Join(strings.Fields(textfile.Clean(strings.Join(strings.Fields(q.Form("name")), " "))), " ")
	if len(addrlist.Find(addrlist.Fold(change.Name))) > 0 && strings.ContainsAny(change.Name, " <") || strings.Contains(change.Name, ";") {
		return change, web.BadInput("", "Write one name, without an address or a semicolon. Addresses belong in the second field.")
	}
	found, _, err := imports.AdmitText(q.Form("addresses"), addrlist.Options{Want: addrlist.Address | addrlist.Domain})
	if err != nil {
		return change, err
	}
	if len(found.LeftOut) > 0 {
		return change, web.BadInput("", "“"+web.Plain(found.LeftOut[0].Text)+"”: "+found.LeftOut[0].Reason())
	}
	change.Value = ruleset.Entry{Addresses: found.Texts()}.Encode()
	return change, nil
}

// readRuleForm returns the form of a rule as it was typed, without its empty conditions.
func readRuleForm(q *web.Call) ruleForm {
	f := ruleForm{
		Name: q.Form("name"), For: q.Form("for"), IsNew: q.Form("edit") == "", IsExpression: q.PostForm.Has("when"),
		When:   strings.ReplaceAll(q.PostForm.Get("when"), "\r\n", "\n"), // browsers send all line ends so
		Action: q.Form("action"), Score: q.Form("score"), Route: q.Form("route"), Text: q.Form("text"),
	}
	f.Any = q.Form("join") == "any"
	values := q.PostForm["value"]
	for i, test := range q.PostForm["test"] {
		if i < len(values) && test+strings.TrimSpace(values[i]) != "" {
			f.Rows = append(f.Rows, ruleset.Condition{Test: test, Value: values[i]})
		}
	}
	return f
}

func (c *Pages) changeRule(q *web.Call, change settings.Change) (_ settings.Change, err error) {
	f := readRuleForm(q)
	if _, conflict := q.Merge(c.rulesOf(q.Who, change.Owner).ShownRule(f.Name)); conflict != nil {
		change.Name = f.Name
		if e, err := f.entry(); err != nil || e.Encode() != c.setup.FindValue(change) { // else it is the same Save again
			return change, conflict
		}
	}
	if f.For != "" {
		if change.Owner, err = c.ruleOwner(q.Who, f.For); err != nil {
			return change, err
		}
	}
	change.Name = strings.Join(strings.Fields(mailaddr.Lower(f.Name)), "-")
	if change.Name == "" || strings.Trim(change.Name, "abcdefghijklmnopqrstuvwxyz0123456789_-") != "" || len(change.Name) > maxRuleName {
		return change, web.BadInput("", "A rule’s name has up to 63 letters from a to z, digits and hyphens.")
	}
	if f.IsNew && (c.setup.FindValue(change) != "" || c.setup.HasRule(change.Name, c.setup.Levels(change.Owner))) {
		return change, web.ErrRuleName
	}
	e, err := f.entry()
	if err == nil {
		change.Value, q.Once.Warnings = e.Encode(), c.doubtRule(change.Name, e)
	}
	return change, err
}

// maxRuleName is the longest name of a rule in the form: 63 characters, as replies and metrics have it.
const maxRuleName = 63

// maxCondition is the longest condition that is parsed: 4 KiB, as no longer rule can be saved.
const maxCondition = 4 << 10

func (f ruleForm) entry() (e ruleset.Entry, err error) {
	e = ruleset.Entry{When: f.When, Route: f.Route, Text: f.Text}
	if !f.IsExpression {
		e.When, err = f.Format()
	}
	if wrong, is := errors.AsType[*ruleset.RowError](err); is {
		return e, web.BadInput(conditionField(wrong.Row), tracking.Sentence(wrong.Error()))
	}
	if strings.TrimSpace(e.When) == "" {
		return e, web.BadInput("", "A rule needs a condition.")
	}
	if len(e.When) > maxCondition {
		return e, web.BadInput("", "This is too long. A rule can have about 4,000 characters.")
	}
	if err := ruleset.CheckSize(e.When); err != nil {
		return e, web.BadInput("", tracking.Sentence(err.Error()))
	}
	if f.Score != "" {
		points, err := strconv.ParseFloat(strings.Replace(f.Score, ",", ".", 1), 64)
		if err != nil || math.IsNaN(points) || math.IsInf(points, 0) {
			return e, web.BadInput("", "The points are not a number.")
		}
		e.Score = &points
	}
	if f.Action != "" {
		e.Action = new(policy.Action)
		err = e.Action.UnmarshalText([]byte(f.Action))
	}
	if err != nil || f.IsNew && e.Action == nil && e.Score == nil {
		return e, web.BadInput("", "Choose an action, or enter points.")
	}
	return e, nil
}

// doubtRule returns the warnings that the configuration file would give for a rule, such as a misspelt finding.
func (c *Pages) doubtRule(name string, e ruleset.Entry) []string {
	store, _ := c.backend.Provided()
	if store.Book == nil {
		return nil
	}
	value, _ := json.Marshal([]map[string]any{{"name": name, "when": e.When, "score": 1}}) // texts always can be
	warnings, _ := store.CheckKey("user_rules", value)                                     // the Book reports errors
	for i := range warnings {
		warnings[i] = tracking.Sentence(strings.TrimPrefix(warnings[i], "user_rules[0].when: "))
	}
	return warnings
}
