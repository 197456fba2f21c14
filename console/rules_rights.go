package console

import (
	"fmt"
	"slices"

	"sluice/internal/tenant/ruleset"
)

// fileTypeRule is the rule that rejects a file for its type.
const fileTypeRule = "attachment.banned"

// liftable are the rules that an exception can lift in the console. Viruses and content that cannot be scanned are not
// among them.
var liftable = []menuItem{
	{Value: fileTypeRule, Words: "Rejected file types"}, {Value: "office.autorun", Words: "Macros that run by themselves"},
	{Value: "encrypted.archive", Words: "Encrypted archives"}, {Value: "encrypted.document", Words: "Encrypted documents"},
	{Value: "banned.word", Words: "Banned words"}, {Value: "banned.link", Words: "Banned links"}, {Value: "protected.name", Words: "Protected names"},
}

// maxRuleEntries is the number of exceptions, and of protected names, that forms can give one level: 500, as for rules.
// Each message is compared with all of them.
const maxRuleEntries = 500

// checkEntry limits the entries of a level, and the rules that an exception lifts.
func (c *changeGate) checkEntry(a *attempt) error {
	e, _ := ruleset.Parse(a.Value) // the Book refuses what cannot be read
	isOther := func(rule string) bool { return wordsFor(liftable, rule) == rule }
	switch {
	case slices.ContainsFunc(e.Rules, isOther):
		return badInput("", "Only the configuration file can make an exception from this rule.")
	case a.Value != "" && c.setup.findValue(a.Change) == "" && len(c.conf.Book.Of(a.Owner, a.Kind)) >= maxRuleEntries:
		return badInput("", fmt.Sprintf("There can be %d of these at one level. Remove one first.", maxRuleEntries))
	}
	return nil
}

var errRuleName = conflict("", "Another rule has this name, here or at a level above. Choose another.")

// checkRule keeps admins from naming a route, and from replacing a rule of the operator by taking its name.
func (c *changeGate) checkRule(a *attempt) error {
	e, ok := ruleset.Parse(a.Value)
	levels := c.setup.levels(a.Owner)
	if c.setup.findValue(a.Change) != "" {
		levels = levels[:len(levels)-1]
	}
	switch {
	case !ok: // a removal
		return nil
	case len(a.Value) > maxRule:
		return badInput("", "A rule can have about 4,000 characters here. Put a longer one into the configuration file.")
	case !a.who.all && e.Route != "":
		return lackOfRights("", "Only an operator can send mail to another route.")
	case !a.who.all && c.setup.hasRule(a.Name, levels):
		return errRuleName
	}
	return nil
}

// maxRule is the longest record of a rule, in bytes: 4,096, the limit of package settings.
const maxRule = 4096
