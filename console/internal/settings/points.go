package settings

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sluice/config/tenant/ruleset"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/policy/tally"
)

// rulesPerPage is how many rules the section of points shows at once: 8, which fit on two screens.
const rulesPerPage = 8

var ruleActions = makeMenu("deliver", "Only add points", "tag", "Tag", "quarantine", "Quarantine", "defer", "Defer", "reject", "Reject")

// listPointCards returns a card for each rule on one page of the search.
func (c *Pages) listPointCards(q *web.Call, page *SettingsPage, from layers) (all []card) {
	changed := map[string]bool{}
	for i, l := range from {
		if whole := l.keys["rules"]; whole != "" { // it replaces the file's
			from[i-1].file.Rules, from[i-1].source = nil, "Set under Advanced for {1}"
			_ = json.Unmarshal([]byte(whole), &from[i-1].file.Rules) // checked when it was saved
		}
		for name := range c.backend.OwnLevel(l.owner).Rules {
			changed[name] = true
		}
	}
	names := c.findRules(strings.ToLower(web.Plain(q.URL.Query().Get("q"))), changed)
	first, _ := strconv.Atoi(q.URL.Query().Get("next"))
	names = names[min(max(first, 0), len(names)):]
	if len(names) > rulesPerPage {
		names, page.Next = names[:rulesPerPage], strconv.Itoa(max(first, 0)+rulesPerPage)
	}
	if sent := q.PostForm["rule"]; len(sent) > 0 { // the order may have changed since
		names = sent[:min(len(sent), rulesPerPage)]
	}
	for _, name := range names {
		all = append(all, c.makeRuleCard(name, from))
	}
	return all
}

// findRules returns the rules with all words in their name or meaning: the changed ones, then those with most points.
func (c *Pages) findRules(words string, changed map[string]bool) []string {
	// The catalog cannot list the names that operators choose, such as those of DNS lists.
	names := web.Union(catalog.ListIncoming(), append(slices.Collect(maps.Keys(changed)), strings.TrimSpace(words)))
	names = slices.DeleteFunc(names, func(name string) bool {
		_, _, isKey := ruleset.ParseRuleKey("rules." + name + ".score")
		meaning := strings.ToLower(c.setup.Meaning(name))
		return !isKey || meaning == "" || catalog.Find(name).Name == "user.*" ||
			slices.ContainsFunc(strings.Fields(words), func(word string) bool { return !strings.Contains(name+" "+meaning, word) })
	})
	rank := map[bool]int{false: 1}
	slices.SortStableFunc(names, func(a, b string) int {
		return cmp.Or(rank[a == words]-rank[b == words], rank[changed[a]]-rank[changed[b]], cmp.Compare(catalog.Find(b).Score, catalog.Find(a).Score))
	})
	return names
}

func (c *Pages) makeRuleCard(name string, from layers) card {
	rule, hint := catalog.Find(name), c.setup.Meaning(name)
	if rule.Points != "" {
		hint += " " + strings.ReplaceAll(rule.Points, "`", "")
	}
	action := field{Name: "rules." + name + ".action", Label: "Action", Value: rule.Force.String(), Menu: ruleActions}
	if slices.Contains([]policy.Class{policy.Ambiguous, policy.OverLimit, policy.Unscannable}, rule.Class) { // another setting decides
		action.Value, action.Menu = "", append(makeMenu("", "Automatic"), ruleActions...)
	}
	isOff, isShadow, delivers := new(false), false, false
	for _, l := range from {
		set := c.backend.OwnLevel(l.owner).Rules[name]
		isOff, isShadow = cmp.Or(set.Off, isOff), isShadow || set.Shadow
		if set.Action != nil {
			delivers = *set.Action == policy.Deliver
		}
	}
	points := field{Name: "rules." + name + ".score", Label: "Points", Kind: "number"}
	switch most := tally.FindMost(name, tally.SiteModel); {
	case most > 0:
		points.Value = formatPoints(&most)
	case delivers && tally.TagsByPoints(name):
		points.Value = "0"
	case rule.Score != 0: // else its module may compute them
		points.Value = formatPoints(&rule.Score)
	}
	if *isOff || isShadow {
		hint += " This rule is off or in shadow mode, so it has no effect."
	}
	return card{"rule", name, hint, []*field{
		from.trace(points, func(l layer) string {
			if l.file != nil {
				return formatPoints(l.file.Rules[name].Score)
			}
			return l.keys[points.Name]
		}),
		from.trace(action, func(l layer) string {
			if l.file != nil && l.file.Rules[name].Action != nil {
				return l.file.Rules[name].Action.String()
			}
			return strings.Trim(l.keys[action.Name], `"`)
		}),
	}}
}
