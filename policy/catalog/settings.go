package catalog

import "sluice/policy"

// Lists has the rules of the allow and block lists, which package policy finds.
var Lists = Table{
	{Name: "list.block", Force: policy.Reject, Reason: blocked, Flags: AboutSender, Text: "The sender is on a block list.",
		Note: "The detail says whose it is: mailbox, domain, tenant or top level."},
	{Name: "list.allow", Reason: allowed, Text: "The sender is on an allow list, so the score and findings about the sender have no effect.",
		Note: "The detail says whose list it is. If this rule is off, allow lists have no effect."},
	{Name: "list.forgiven", Reason: allowed, Text: "An allow list exempts this sender from the rule in the detail.",
		Note: "If this rule is off, `allow` entries with `rules` have no effect."},
}

// User has the rules under user_rules.
var User = Table{
	{Name: "user.*", Reason: ownRule, Text: "A rule of your own."},
	{Name: "user.failed", Force: policy.Defer, Reason: unchecked, Flags: Failure, Text: "A custom rule could not be evaluated."},
}

// Banned has the rules of the module banned. They are not of the class Sender, so an allow entry does not lift them: partners'
// accounts get stolen.
var Banned = Table{
	{Name: "banned.word", Force: policy.Tag, Local: true, Reason: bannedWord, Text: "The message has one of `banned.words`.",
		Note:  "The detail names the level and the entry's number.",
		Reply: "The message contains a word that the recipient does not accept"},
	{Name: "banned.link", Force: policy.Reject, Local: true, Reason: bannedLink, Text: "A link leads to one of `banned.links`.",
		Note:  "The detail names the level and the entry's number.",
		Reply: "The message has a link to a site that the recipient does not accept"},
	failure("banned.failed"),
}

// Protected has the rules of the module protected.
var Protected = Table{
	{Name: "protected.name", Score: 4, Force: policy.Tag, Class: policy.Sender, Local: true, Reason: protectedName, Gravity: Phishing,
		Text: "From shows one of the recipient's `protected_names`, but its address is not one of that name's, or is forged.", Note: "The detail says which.",
		Reply: "The name in From is reserved for somebody else"},
	{Name: "protected.domain", Score: 3, Class: policy.Sender, Local: true, Reason: similarDomain, Gravity: Phishing,
		Text: "The domain in From looks like one of the tenant's own, but is not.", Note: "The detail says how.",
		Reply: "The domain in From looks like the recipient's"},
	ignoredFailure("protected.failed"),
}
