package assemble

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sluice/filter"
	"sluice/internal/outgoing/encryption"
	"sluice/policy"
	"sluice/stream"
)

// wireRules are found by package stream.
var wireRules = []filter.Rule{
	{Name: "smtp.early_talker", Score: stream.EarlyTalkerScore, Text: "The sender talked before the greeting (`banner_delay`)."},
	{Name: "smtp.nul", Text: "The message contains NUL bytes."},
	{Name: "smtp.long_line", Text: "A line of the message is longer than 1,000 bytes (RFC 5322 section 2.1.1)."},
}

// listRules and userRules are found by package policy.
var (
	listRules = []filter.Rule{
		{Name: policy.RuleBlock, Force: policy.Reject, Text: "The sender is on a block list. The detail says whose it is: mailbox, domain, tenant or top level."},
		{Name: policy.RuleAllow, Text: "The sender is on an allow list, so the score and findings about the sender have no effect. The detail says whose list it is. If this rule is off, allow lists have no effect."},
		{Name: policy.RuleForgiven, Text: "An allow list exempts this sender from the rule in the detail. If this rule is off, `allow` entries with `rules` have no effect."},
	}
	userRules = []filter.Rule{
		{Name: policy.RuleUserFailed, Force: policy.Defer, Text: "A user rule could not be evaluated."},
	}
)

// outgoingRules are the rules that only outgoing mail has. Package stream finds the first three.
var outgoingRules = []filter.Rule{
	{Name: policy.RuleOutgoingSender, Force: policy.Reject, Text: "The envelope sender is neither null nor in a domain of the client's tenant. Tenants that forward mail turn this rule off. Another tenant's domain then needs that tenant's valid signature."},
	{Name: policy.RuleOutgoingAuthor, Text: "From is not exactly one address of the client's tenant, or the message is forwarded and came in without proof of From. So it is not signed."},
	{Name: "outgoing.forged", Force: policy.Reject, Text: "The message is forwarded. It came in with the tenant's From and without proof, and SPF would now prove that From."},
	{Name: encryption.RuleKey, Force: policy.Defer, Text: "The recipient's key in `relay.encrypt` has expired or is revoked. No setting of this rule lets the mail leave in clear."},
}

// FormRules are reasons in the log that cannot be set under "rules".
var FormRules = map[string]string{
	"smtp.authres_forged":       "An Authentication-Results field was written in our name (`authres_forged`).",
	"smtp.bare_newline":         "The message has a line end that is not CRLF (`bare_newline`).",
	"smtp.chunks":               "The session was ended, as a message came in too many `BDAT` chunks.",
	"smtp.errors":               "The session was ended, as too many of its commands were rejected (`limits.errors`).",
	"smtp.http":                 "The session was ended, as its client spoke HTTP.",
	"smtp.idle":                 "The session was ended, as no command came in time (`timeouts.sender_command`).",
	"smtp.idle_commands":        "The session was ended, as it sent too many commands without a message (`limits.idle_commands`).",
	"smtp.shutdown":             "The session was ended, as this pod stops.",
	"smtp.unknown_recipients":   "The session was ended, as it named too many recipients that were rejected (`limits.unknown_recipients`).",
	"smtp.loop":                 "The message has passed too many servers, or this one too often, so it runs in a loop.",
	"smtp.mark_missed":          "A message larger than the window was delivered with the tags of its first judgement, although its last one wanted others.",
	"smtp.memory":               "Memory is short (`limits.memory`).",
	"smtp.not_stored":           "The message was to be kept in the vault, but too few stores have taken it. The sender is told to try again.",
	"smtp.nul_dot":              "A line has only a dot and NUL bytes. Servers that drop the NULs would see the end of the message there.",
	"smtp.relay":                "No route takes mail for the recipient's domain.",
	"smtp.relay_client":         "The sender at a relay listener has not given every proof of any entry of `relay.clients`.",
	"smtp.relay_field":          "The message does not have the `field` of its relay client exactly once.",
	"smtp.relay_password":       "`AUTH` with a wrong name or password, or from outside the client's `networks`.",
	"smtp.relay_tenant":         "A relay client gave an envelope sender in a domain of another tenant, and the message has no valid signature of that tenant or the client does not forward.",
	"smtp.released_forged":      "The sender has written `X-Sluice-Released` into a header of more than 256 KiB, where it cannot be removed.",
	"smtp.separate":             "The recipient cannot share a transaction with the others, because it has another route, tenant or turn, or there are too many. The sender is told to send it the message separately.",
	"smtp.sessions":             "The connection was refused, as there are as many sessions as `limits.sessions` allows.",
	"smtp.sessions_per_address": "The connection was refused, as its address has as many sessions as `limits.sessions_per_address` allows.",
	"smtp.unlisted":             "With `recipients: listed`, the recipient is not in its tenant's list of mailboxes.",
	"smtp.settings_missing":     "The message would have been rejected, but this pod could not read what might have prevented that: people's changes, lists, reports, or what Redis knows of the sender. The sender is told to try again.",
	"smtp.size":                 "The message is larger than `limits.max_message`, or the route's `max_message`.",
	"smtp.slow":                 "The sender was too slow (`limits.data_rate`, `timeouts.sender_message`).",
	"smtp.split":                "The recipients need different replies, but there can be only one. The sender is told to try again, and then each group of recipients is handled separately.",
	"smtp.syntax":               "An address or a parameter is malformed or not supported.",
	"smtp.timeout":              "The sender stopped sending in the middle of the message (`timeouts.sender_data`).",
	"smtp.tls_certificate":      "The TLS handshake failed, as the client refused our certificate.",
	"smtp.tls_cipher":           "The TLS handshake failed, as the client has no cipher, key exchange or kind of signature in common with us.",
	"smtp.tls_closed":           "The client closed the connection during the TLS handshake, without a reason.",
	"smtp.tls_failed":           "The TLS handshake failed for a reason that has no name of its own.",
	"smtp.tls_plaintext":        "The client sent something else than TLS where the handshake must begin.",
	"smtp.tls_timeout":          "The client did not finish the TLS handshake in time (`timeouts.sender_tls`).",
	"smtp.tls_version":          "The TLS handshake failed, as the client offered neither TLS 1.2 nor TLS 1.3.",
	"spool.expired":             "The message has waited for its server for longer than `spool.keep`, and is quarantined.",
	"spool.refused":             "The message has waited for its server, was then rejected, and is quarantined.",
	"spool.waited":              "The message has waited for its server. The detail is the id under which it came.",
}

// Rules are the rules that an operator can name.
type Rules []filter.Rule

// ListRules returns the built-in rules. A configuration may have more: see Loaded.KnownRules.
func ListRules() (all Rules) {
	for _, m := range listSections() {
		all = append(all, m.listRules()...)
	}
	return all
}

// listSections returns the rows of the table that have rules, in the order of the reference.
func listSections() (all []module) {
	for _, m := range table {
		if m.text == "" {
			continue
		}
		at := slices.IndexFunc(all, func(other module) bool { return other.name == m.listedBefore })
		if at < 0 {
			at = len(all)
		}
		all = slices.Insert(all, at, m)
	}
	return all
}

// listRules returns the rules of a row, with the one for a failure of its module.
func (m module) listRules() []filter.Rule {
	failed := m.name + ".failed"
	if m.origins == 0 || slices.ContainsFunc(m.rules, func(r filter.Rule) bool { return r.Name == failed }) {
		return m.rules
	}
	return append(slices.Clone(m.rules), filter.Rule{Name: failed, Force: policy.Defer, Text: "The module failed."})
}

func (rs Rules) listNames() (names []string) {
	for _, r := range rs {
		names = append(names, r.Name)
	}
	return names
}

// FindText returns the meaning of a rule, or "".
func (rs Rules) FindText(name string) string {
	if at := slices.IndexFunc(rs, func(r filter.Rule) bool { return r.Name == name }); at >= 0 {
		return rs[at].Text
	}
	return ""
}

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

// RulesReference returns docs/reference/rules.md.
func RulesReference() string {
	var out strings.Builder
	out.WriteString(rulesHead)
	defaults, err := policy.New(policy.Settings{})
	if err != nil {
		panic(err) // nothing is set, so nothing can be wrong
	}
	for _, g := range listSections() {
		fmt.Fprintf(&out, "\n## %s\n\n%s\n\n| rule | score | action | meaning |\n|---|---|---|---|\n", g.name, g.text)
		for _, r := range g.listRules() {
			score := ""
			if r.Score != 0 {
				score = strconv.FormatFloat(r.Score, 'f', -1, 64)
			}
			fmt.Fprintf(&out, "| `%s` | %s | %s | %s |\n", r.Name, score, ownAction(defaults, &r), r.Text)
		}
	}
	out.WriteString("\n## Other reasons\n\nThey are logged like rules, but cannot be set under `rules`.\n\n| reason | meaning |\n|---|---|\n")
	for _, name := range slices.Sorted(maps.Keys(FormRules)) {
		fmt.Fprintf(&out, "| `%s` | %s |\n", name, FormRules[name])
	}
	return out.String()
}
