package catalog

import "sluice/policy"

// Outgoing has the rules about who sends outgoing mail, and how much.
var Outgoing = Table{
	{Name: "outgoing.sender", Force: policy.Reject, Reason: foreignSender, Text: "The envelope sender is neither null nor in a domain of the client's tenant.",
		Note: "Tenants that forward mail turn this rule off. Another tenant's domain then needs that tenant's valid signature."},
	{Name: "outgoing.author", Reason: foreignAuthor,
		Text: "From is not exactly one address of the client's tenant, or the message is forwarded and its From was not authenticated when it came in. So it is not signed."},
	{Name: "outgoing.forged", Force: policy.Reject, Reason: forwardedUnproven,
		Text: "The message is forwarded. It came in with the tenant's From, which was not authenticated, and SPF would now pass for it."},
	{Name: "outgoing.key", Force: policy.Defer, Reason: unusableKey, Text: "The recipient's key in `relay.encrypt` has expired or is revoked.",
		Note: "No setting of this rule lets the mail leave in clear."},
	{Name: "outgoing.rate", Force: policy.Defer, Reason: tooManyRecipients,
		Text: "The sender has reached `outgoing.per_sender`, or the tenant `outgoing.per_tenant`.", Note: "The detail says which.",
		Reply: "Too many recipients in a short time, try again later"},
	{Name: "outgoing.suspended", Force: policy.Defer, Reason: suspended,
		Text: "The sender wrote to many unknown recipients, or sent spam or malware.", Setting: "`outgoing.suspend`", Note: "`sluice outgoing resume` ends it.",
		Reply: "This sender is suspended, as the account may be stolen; ask your administrator"},
	failure("outgoing.failed"),
}

// Leak has the rules of the module leak.
var Leak = Table{
	{Name: "leak.card", Force: policy.Reject, Reason: secretData, Flags: Forbids,
		Text:  "The message has as many different numbers of payment cards as `outgoing.leak.cards` says.",
		Reply: "The message contains numbers of payment cards, which must not be sent"},
	{Name: "leak.iban", Force: policy.Reject, Reason: secretData, Flags: Forbids, Text: "The message has as many different IBANs as `outgoing.leak.ibans` says.",
		Reply: "The message contains more bank accounts (IBAN) than may be sent"},
	{Name: "leak.word", Force: policy.Reject, Reason: secretData, Flags: Forbids, Text: "The message has one of `outgoing.leak.words`.",
		Reply: "The message contains a word that must not be sent"},
	failure("leak.failed"),
}
