package remedy

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"sluice/policy"
	"sluice/tracking"
)

// A Sentence is a key of package language, with the values of {1} and {2}. Senders have chosen these.
type Sentence struct{ Text, First, Second string }

// SPFDomain returns the name that SPF was asked about (RFC 7208 section 2.4).
func SPFDomain(o *tracking.Outcome) string { return cmp.Or(policy.DomainOf(o.From), o.Helo) }

// DescribeSender says who has sent a message, and whether its From is proven. It is zero for outgoing and our own mail,
// and for a delivery from the vault, which is not authenticated again.
func DescribeSender(o *tracking.Outcome) Sentence {
	has := func(rule string) bool {
		return slices.ContainsFunc(o.Findings, func(f tracking.Finding) bool { return f.Rule == rule })
	}
	if !o.Peer.IsValid() || o.IsOutgoing() || o.Own || o.ReleaseOf != "" || has("spool.waited") {
		return Sentence{}
	}
	text, domain := "Nothing proves the address in From: this message came from {1}.", ""
	switch {
	case o.Size == 0:
		text = "The address in From was never seen: this attempt came from {1}."
	case o.Proof == policy.Proven:
		text = "The address in From is proven: this message came from {1}."
	case o.Proof == policy.Forged:
		text = "The address in From may be forged: this message came from {1}."
	}
	switch {
	case o.Proof == policy.Proven:
		domain = policy.DomainOf(o.Author)
	case passesSPF(o):
		domain = SPFDomain(o)
	case o.Auth.DKIM == "pass":
		domain = o.Auth.DKIMDomain
	}
	if domain == "" {
		return Sentence{Text: text, First: o.Peer.String()}
	}
	return Sentence{Text: text, First: domain + " (" + o.Peer.String() + ")"}
}

// Explain says why an entry for the sender of a stopped message did not count, and why none would. It names only the
// mailbox's own entries, unless isStaff.
func (c Case) Explain(isStaff bool) (all []Sentence) {
	o, obstacles := c.outcome, c.Obstacles()
	entry, level := c.FindEntry(policy.RuleAllow)
	matches := entry != ""
	if !matches {
		entry, level = c.FindEntry(strings.TrimPrefix(o.Rule, policy.RuleBlock)) // RuleBlock would find the block entry
		sought := policy.SeekOrigin(o.Origin(), nil)
		sought.Allow([]byte(entry))
		matches = sought.Listing() == policy.Allowed
	}
	say := func(text, second string) { all = append(all, Sentence{text, entry, second}) }
	switch _, network := Split(entry); {
	case entry == "" || !isStaff && level != "mailbox":
	case !matches && network != "":
		say("The allow entry {1} does not count, because this message came from {2}.", o.Peer.String())
	case !matches:
		say("The allow entry {1} does not count, because it names no network and that address is not proven.", "")
	case c.Listing() == policy.Blocked:
		say("The allow entry {1} does not count, because a block entry outranks it.", "")
	case len(obstacles) > 0:
		say("The allow entry {1} does not help against the rule {2}.", obstacles[0])
		return all
	case c.Listing() == policy.Allowed:
		say("By now the allow entry {1} covers such mail for {2}.", c.Mailbox)
		return all
	}
	switch {
	case !isStaff:
	case len(obstacles) > 0:
		say("Allowing the sender would not help, because of the rule {2}.", obstacles[0])
	case len(c.adviser.Entries(o, true)) == 0:
		say("No entry would allow this sender alone: others use the same service or relay.", "")
	}
	return all
}

// Warn says who else could use an entry. It returns "" for one without a network.
func Warn(entry string) string {
	if _, network := Split(entry); network != "" {
		return "Anybody who sends from " + network + " could use this address too, such as other customers of the same provider."
	}
	return ""
}

// Describe returns a Gap as a clause for a command's output.
func (g Gap) Describe() string {
	who := g.Owner
	if who == Commands || who == policy.Everybody {
		who = "everybody"
	}
	why := map[Cause]string{
		ByAllow:      "the allow entry " + strconv.Quote(g.Allow) + " (" + string(g.Source) + ") wins",
		ByShadow:     "shadow mode rejects nothing",
		ByRule:       "the rule " + policy.RuleBlock + " is set not to reject",
		ByPostmaster: "it is a postmaster or contact address",
		ByAlias:      "it is an alias of a mailbox with other lists",
	}[g.Why]
	if g.Conditional {
		why += " for mail that matches both entries"
	}
	return who + " can still get such mail, as " + why
}
