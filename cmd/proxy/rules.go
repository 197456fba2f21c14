package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/filter/attachment"
	"sluice/filter/auth"
	"sluice/filter/connection"
	"sluice/filter/dnsbl"
	"sluice/filter/fuzzy"
	"sluice/filter/greylist"
	"sluice/filter/headers"
	"sluice/filter/learned"
	"sluice/filter/links"
	"sluice/filter/literal"
	"sluice/filter/reputation"
	"sluice/internal/abuse"
	"sluice/internal/encryption"
	"sluice/internal/leak"
	"sluice/internal/protected"
	"sluice/internal/replies"
	"sluice/internal/sender"
	"sluice/internal/shelves"
	"sluice/policy"
	"sluice/reports"
	"sluice/stream"
)

// A ruleGroup has the rules of a module, or of another source.
type ruleGroup struct {
	name   string // of the module, or where they come from
	module bool   // a module of the chain, which can fail
	text   string
	rules  []filter.Rule
}

// ruleGroups have all rules that an operator can name, in the order of the modules.
var ruleGroups = []ruleGroup{
	{"smtp", false, "What a sender does on the wire.", []filter.Rule{
		{Name: "smtp.early_talker", Score: stream.EarlyTalkerScore, Text: "The sender talked before the greeting (`banner_delay`)."},
		{Name: "smtp.nul", Text: "The message contains NUL octets."},
		{Name: "smtp.long_line", Text: "A line of the message is longer than 1,000 octets (RFC 5322 section 2.1.1)."},
	}},
	{"list", false, "The allow and block lists.", []filter.Rule{
		{Name: policy.RuleBlock, Force: policy.Reject, Text: "The sender is on a block list. The detail says whose it is: mailbox, domain, tenant or top level."},
		{Name: policy.RuleAllow, Text: "The sender is on an allow list, so the score and findings about the sender have no effect. The detail says whose list it is. If this rule is off, allow lists have no effect."},
		{Name: policy.RuleForgiven, Text: "An allow list exempts this sender from the rule in the detail. If this rule is off, `allow` entries with `rules` have no effect."},
	}},
	{"user", false, "Rules under `user_rules`: `user.` and the name.", []filter.Rule{
		{Name: policy.RuleUserFailed, Force: policy.Defer, Text: "A user rule could not be evaluated."},
	}},
	{"outgoing", true, "Who sends outgoing mail, and how much. Set these rules under `outgoing.rules`.", slices.Concat(outgoingRules, abuse.Rules)},
	{"content", true, "The message taken apart: MIME, archives, documents.", filter.ContentRules},
	{"leak", true, "Data that must not leave in outgoing mail (`outgoing.leak`). Set these rules under `outgoing.rules`.", leak.Rules},
	{"literal", true, "Strings made for tests.", literal.Rules},
	{"attachment", true, "Files that nobody should get by mail.", attachment.Rules},
	{"headers", true, "What a header says about who made it.", headers.Rules},
	{"links", true, "Links in the message.", links.Rules},
	{"protected", true, "Mail that poses as the recipient's own people (`protected_names`).", protected.Rules},
	{"sender", true, "Who sent a message, as its header shows.", sender.Rules},
	{"decrypt", true, "Incoming PGP/MIME mail, opened for scanning (`relay.decrypt`).", encryption.Rules},
	{"learned", true, "Points learned from your own good mail and spam (`learned`).", learned.Rules},
	{"fuzzy", true, "Mail of known campaigns, changed or not (`fingerprint`).", fuzzy.Rules},
	{"reports", true, "What is learned from reports, traps and refusals (`reports`).", reports.Rules},
	{"connection", true, "Who connects: how often, under which name, from which host.", connection.Rules},
	{"auth", true, "Which domains authenticate a message: SPF, DKIM, DMARC.", auth.Rules},
	{"dnsbl", true, "DNS lists under `dns_lists`: `dnsbl.` and the name.", dnsbl.Rules},
	{"reputation", true, "What senders did before (`reputation`).", reputation.Rules},
	{"replies", true, "Answers to outgoing mail, and its bounces (`relay`).", replies.Rules},
	{"greylist", true, "Mail of new senders, which is deferred until it comes again (`greylist`).", greylist.Rules},
	{"antivirus", true, "The antivirus engines.", antivirus.Rules},
	{"rspamd", false, "Engines of type `rspamd`.", antivirus.RspamdRules},
	{"spamd", false, "Engines of type `spamd`.", antivirus.SpamdRules},
	{"milter", false, "Engines of type `milter`.", antivirus.MilterRules},
	{"vault", true, "What the vault keeps of a message for lists and searches (`vault`).", shelves.Rules},
}

// formRules are reasons in the log that cannot be set under "rules".
var formRules = map[string]string{
	"smtp.authres_forged":       "An Authentication-Results field was written in our name (`authres_forged`).",
	"smtp.bare_newline":         "The message has a line end that is not CRLF (`bare_newline`).",
	"smtp.chunks":               "The session was ended, as a message came in too many `BDAT` chunks.",
	"smtp.errors":               "The session was ended, as too many of its commands were refused (`limits.errors`).",
	"smtp.http":                 "The session was ended, as its client spoke HTTP.",
	"smtp.idle":                 "The session was ended, as no command came in time (`timeouts.sender_command`).",
	"smtp.idle_commands":        "The session was ended, as it sent too many commands without a message (`limits.idle_commands`).",
	"smtp.shutdown":             "The session was ended, as this pod stops.",
	"smtp.unknown_recipients":   "The session was ended, as it named too many recipients that were refused (`limits.unknown_recipients`).",
	"smtp.loop":                 "The message has passed too many servers, or this one too often, so it runs in a loop.",
	"smtp.memory":               "Memory is short (`limits.memory`).",
	"smtp.nul_dot":              "A line has only a dot and NUL octets. Servers that drop the NULs would see the end of the message there.",
	"smtp.relay":                "No route takes mail for the recipient's domain.",
	"smtp.relay_client":         "The sender at a relay listener has not given every proof of any entry of `relay.clients`.",
	"smtp.relay_field":          "The message does not have the `field` of its relay client exactly once.",
	"smtp.relay_password":       "`AUTH` with a wrong name or password, or from outside the client's `networks`.",
	"smtp.relay_tenant":         "A relay client gave a reverse-path in a domain of another tenant.",
	"smtp.separate":             "The recipient cannot share a transaction with the others, because he has another route, tenant or turn, or there are too many. The sender is told to send him the message separately.",
	"smtp.sessions":             "The connection was refused, as there are as many sessions as `limits.sessions` allows.",
	"smtp.sessions_per_address": "The connection was refused, as its address has as many sessions as `limits.sessions_per_address` allows.",
	"smtp.unlisted":             "With `recipients: listed`, the recipient is not in his tenant's list of mailboxes.",
	"smtp.settings_missing":     "The message would have been refused, but this pod lacks the changes that people have made, as no store and no other pod has answered. The sender is told to try again.",
	"smtp.size":                 "The message is larger than `limits.max_message`, or the route's `max_message`.",
	"smtp.slow":                 "The sender was too slow (`limits.data_rate`, `timeouts.sender_message`).",
	"smtp.split":                "The recipients need different replies, but there can be only one. The sender is told to try again, and then each group of recipients is handled separately.",
	"smtp.syntax":               "An address or a parameter is malformed or not supported.",
	"smtp.timeout":              "The sender stopped sending in the middle of the message (`timeouts.sender_data`).",
	"spool.expired":             "The message has waited for its server for longer than `spool.keep`, and is held.",
	"spool.refused":             "The message has waited for its server, was then refused, and is held.",
	"spool.waited":              "The message has waited for its server. The detail is the id under which it came.",
}

// knownRules returns the rules of all groups.
var knownRules = sync.OnceValue(func() (all []filter.Rule) {
	for _, g := range ruleGroups {
		all = append(all, g.all()...)
	}
	return all
})

// all returns the rules of a group, with the one for a failure of its module.
func (g ruleGroup) all() []filter.Rule {
	failed := g.name + ".failed"
	if !g.module || slices.ContainsFunc(g.rules, func(r filter.Rule) bool { return r.Name == failed }) {
		return g.rules
	}
	return append(slices.Clone(g.rules), filter.Rule{Name: failed, Force: policy.Defer, Text: "The module failed."})
}

// ruleNames returns the names of all rules.
var ruleNames = sync.OnceValue(func() (names []string) {
	for _, r := range knownRules() {
		names = append(names, r.Name)
	}
	return names
})

// ruleTexts returns the meaning of each rule, by its name.
var ruleTexts = sync.OnceValue(func() map[string]string {
	texts := map[string]string{}
	for _, r := range knownRules() {
		texts[r.Name] = r.Text
	}
	return texts
})

const rulesHead = `# Rules

<!-- Generated by "sluice rules" from the modules' tables. Do not edit. -->

Each finding belongs to a rule. The rule's score is added to the message's score, and its action is the least that happens to the
message. This page shows the defaults. Under ` + "`rules`" + ` you can change both, put a rule in shadow or soft mode, or turn it off
([configuration](config.md)). If a setting stands in brackets, it decides the action; the action before it is the default. The
` + "`thresholds`" + ` decide what happens for the sum of all scores.
`

// classSettings are the settings for classes of findings.
var classSettings = map[policy.Class]string{
	policy.Ambiguous: "ambiguity", policy.OverLimit: "over_limit", policy.Unscannable: "unscannable",
}

// ownAction returns a rule's default action in words, and the setting that can change it.
func ownAction(defaults *policy.Snapshot, r *filter.Rule) string {
	f, words := r.Finding(nil), ""
	if a := defaults.Effect(&policy.Case{}, &f).Action; a != policy.Deliver {
		words = a.String()
	}
	if setting := classSettings[r.Class]; setting != "" {
		words = strings.TrimSpace(words + " (`" + setting + "`)")
	}
	return words
}

// rulesReference returns docs/reference/rules.md.
func rulesReference() string {
	var out strings.Builder
	out.WriteString(rulesHead)
	defaults, err := policy.New(policy.Settings{})
	if err != nil {
		panic(err) // nothing is set, so nothing can be wrong
	}
	for _, g := range ruleGroups {
		fmt.Fprintf(&out, "\n## %s\n\n%s\n\n| rule | score | action | meaning |\n|---|---|---|---|\n", g.name, g.text)
		for _, r := range g.all() {
			score := ""
			if r.Score != 0 {
				score = decimal(r.Score)
			}
			fmt.Fprintf(&out, "| `%s` | %s | %s | %s |\n", r.Name, score, ownAction(defaults, &r), r.Text)
		}
	}
	out.WriteString("\n## Other reasons\n\nThey are logged like rules, but cannot be set under `rules`.\n\n| reason | meaning |\n|---|---|\n")
	for _, name := range slices.Sorted(maps.Keys(formRules)) {
		fmt.Fprintf(&out, "| `%s` | %s |\n", name, formRules[name])
	}
	return out.String()
}
