package catalog

import "sluice/policy"

// Auth has the rules of the module auth. The status codes are those of RFC 7372. filter/auth/README.md has the reasons for the
// scores.
var Auth = Table{
	{Name: "auth.author", Score: -0.5, Class: policy.Sender, Reason: confirmed, Text: "The domain in From authenticates the message: SPF or DKIM passes for it."},
	{Name: "auth.nobody", Score: 1, Class: policy.Sender, Reason: noProof,
		Text:     "No domain authenticates the message: neither SPF nor DKIM passes for any.",
		Enhanced: "5.7.26", Reply: "Neither SPF nor DKIM passes for any domain"},
	{Name: "auth.forged", Score: 4, Force: policy.Reject, Class: policy.Sender, Reason: forged, Gravity: Phishing,
		Text:     "The domain in From asks to reject mail that it has not confirmed (DMARC), and nothing shows who sent this.",
		Note:     "Its policy is p=reject, and no domain authenticates the message.",
		Enhanced: "5.7.26", Reply: "DMARC: the domain in From asks to reject this, as neither SPF nor DKIM passes for it"},
	{Name: "auth.suspect", Score: 5, Class: policy.Sender, Reason: distrusted, Gravity: Phishing,
		Text:     "The domain in From asks to distrust mail that it has not confirmed (DMARC), and nothing shows who sent this.",
		Note:     "Its policy is p=quarantine (or p=reject with t=y or pct below 100), and no domain authenticates the message.",
		Enhanced: "5.7.26", Reply: "DMARC: the domain in From asks to quarantine this, as neither SPF nor DKIM passes for it"},
	{Name: "auth.relayed", Score: 2, Class: policy.Sender, Reason: authorUnproven,
		Text:     "The domain in From has not confirmed the message (DMARC). Another has sent it: a mailing list, a forwarder or a forger.",
		Note:     "Its policy is p=quarantine or p=reject, and only another domain authenticates the message.",
		Enhanced: "5.7.26", Reply: "DMARC: SPF and DKIM pass for other domains only, not for that in From"},
	{Name: "auth.unproven", Score: 4, Force: policy.Tag, Class: policy.Sender, Reason: distrusted, Gravity: Phishing,
		Text:     "The domain in From asks to distrust mail that it has not confirmed (DMARC), and it has not confirmed this.",
		Note:     "Its policy is p=quarantine or p=reject, and nothing shows a list or a forwarder, but a rejection might hit honest mail. The detail says why.",
		Enhanced: "5.7.26", Reply: "DMARC: neither SPF nor DKIM passes for the domain in From"},
	{Name: "auth.no_domain", Score: 2.5, Class: policy.Sender, Reason: noProof,
		Text:     "Nothing shows who sent the message, and the sender’s domain does not exist or takes no mail.",
		Note:     "That is the domain of the envelope sender, or for the null path that of From.",
		Enhanced: "5.7.27", Reply: "The sender's domain does not exist or takes no mail"},
	{Name: "auth.no_origin", Score: 2, Class: policy.Sender, Reason: noProof, Text: "The server that sent the message has no host name either.",
		Note:     "Applies only beside `auth.no_domain`.",
		Enhanced: "5.7.27", Reply: "The sender's domain takes no mail, and your server has no host name"},
	{Name: "auth.own_domain", Score: 2, Class: policy.Sender, Reason: ownUnproven, Gravity: Fraud,
		Text:     "From is in the recipient's own domain, and no domain authenticates the message.",
		Enhanced: "5.7.26", Reply: "Mail from your recipient's own domain needs SPF or DKIM"},
	{Name: "auth.own_by_other", Score: 2, Class: policy.Sender, Reason: ownByOther, Gravity: Fraud,
		Text:     "From is in the recipient’s own domain, but another domain has sent the message.",
		Note:     "The own domain has no DMARC policy or p=none. Only another domain authenticates the message, and nothing shows a list or a forwarder.",
		Enhanced: "5.7.26", Reply: "Mail from the recipient's own domain must be authenticated by that domain"},
	{Name: "auth.own_unchecked", Force: policy.Defer, Reason: unchecked, Flags: Failure,
		Text:     "From is in the recipient’s own domain, and DNS did not answer for its DMARC record.",
		Note:     "No allow entry lifts this, as a forger could match it. Mail passes if SPF or DKIM passes for that domain, or for a name below it.",
		Enhanced: "5.7.26", Reply: "The DMARC record of the domain in From cannot be looked up"},
	{Name: "auth.spf_fail", Score: 1, Class: policy.Sender, Reason: unlistedServer,
		Text:     "The sender's domain says that the client may not send for it (SPF fail). Forwarded mail has this too.",
		Enhanced: "5.7.23", Reply: "SPF: the sender's domain does not let this client send for it"},
	{Name: "auth.spf_softfail", Score: 0.3, Class: policy.Sender, Reason: unlistedServer,
		Text:     "The sender's domain says that the client should not send for it (SPF softfail).",
		Enhanced: "5.7.23", Reply: "SPF: the sender's domain does not let this client send for it"},
	{Name: "auth.spf_open", Class: policy.Sender, Reason: noServerList, Text: "The sender's domain lets everybody send for it, so SPF proves nothing.",
		Enhanced: "5.7.23", Reply: "SPF: the sender's domain lets everybody send for it"},
	{Name: "auth.spf_error", Class: policy.Sender, Reason: noServerList, Text: "The SPF record of the sender's domain cannot be evaluated.",
		Note:     "The detail says why.",
		Enhanced: "5.7.24", Reply: "SPF: the record of the sender's domain cannot be evaluated"},
	{Name: "auth.dkim_fail", Class: policy.Sender, Reason: badSignature,
		Text: "The message has DKIM signatures, but none passes. Perhaps a mailing list has changed the message.", Note: "The detail has the first reason.",
		Enhanced: "5.7.20", Reply: "No DKIM signature passes"},
	{Name: "auth.header", Score: 3, Class: policy.Sender, Reason: tooMuchContent, Text: "The header is larger than 256 KiB, so no signature was verified."},
	{Name: "auth.temperror", Class: policy.Sender, Reason: unchecked, Text: "DNS did not answer, so SPF, DKIM or DMARC has no result.",
		Note: "The detail says which."},
	ignoredFailure("auth.failed"),
}

// Connection has the rules of the module connection. filter/connection/README.md has the reasons for the scores.
var Connection = Table{
	{Name: "connection.session_rate", Force: policy.Defer, Class: policy.Sender, Reason: tooFast,
		Text:     "The sender has started more sessions than `connection` allows.",
		Enhanced: "5.7.0", Reply: "Too many connections"},
	{Name: "connection.message_rate", Force: policy.Defer, Class: policy.Sender, Reason: tooFast,
		Text:     "The sender has started more messages than `connection` allows.",
		Enhanced: "5.7.0", Reply: "Too many messages"},
	{Name: "connection.recipient_rate", Force: policy.Defer, Class: policy.Sender, Reason: tooFast,
		Text:     "The sender has named more recipients than `connection` allows. Those within the limit still get the message.",
		Enhanced: "5.7.0", Reply: "Too many recipients"},
	{Name: "connection.helo_missing", Score: 1, Class: policy.Sender, Reason: unusualServer, Text: "The sender did not send HELO or EHLO.",
		Enhanced: "5.7.1", Reply: "Send HELO first"},
	{Name: "connection.helo_form", Score: 1, Class: policy.Sender, Reason: unusualServer,
		Text:     "The name at HELO is neither a full host name nor an address in brackets.",
		Enhanced: "5.7.1", Reply: "Your server has to give its full host name at HELO"},
	{Name: "connection.helo_address", Score: 1.5, Class: policy.Sender, Reason: unusualServer, Text: "The sender gave an IP address at HELO that is not its own.",
		Enhanced: "5.7.1", Reply: "Your server gives an address at HELO that is not its own"},
	{Name: "connection.helo_ours", Score: 3, Class: policy.Sender, Reason: unusualServer,
		Text:     "The sender gave our own `hostname` at HELO, or our own IP address.",
		Enhanced: "5.7.1", Reply: "Your server gives our name at HELO"},
	{Name: "connection.helo_unknown", Score: 0.2, Class: policy.Sender, Reason: unusualServer, Text: "DNS has no address for the name at HELO.",
		Enhanced: "5.7.1", Reply: "The name that your server gives at HELO has no address"},
	{Name: "connection.ptr_missing", Score: 0.7, Class: policy.Sender, Reason: unusualServer,
		Text:     "DNS has no host name for the sender's IP address (no PTR record).",
		Enhanced: "5.7.25", Reply: "Your server's address has no host name (PTR record)"},
	{Name: "connection.ptr_unconfirmed", Score: 0.5, Class: policy.Sender, Reason: unusualServer,
		Text:     "The host name of the sender's IP address does not lead back to that address.",
		Enhanced: "5.7.25", Reply: "The host name of your server's address does not lead back to it"},
	{Name: "connection.ptr_generated", Score: 1, Class: policy.Sender, Reason: unusualServer,
		Text:     "The host name of the sender's IP address looks like that of a home connection, not of a mail server.",
		Enhanced: "5.7.25", Reply: "Your server's host name is one that providers give to customers' lines"},
	ignoredFailure("connection.failed"),
}

// DNSLists has the rules of the module dnsbl.
var DNSLists = Table{
	{Name: "dnsbl.*", Reason: listed, Text: "A DNS list has the sender, or something that the message refers to."},
	{Name: "dnsbl.failed", Reason: unchecked, Flags: Failure, Text: "The lists could not be queried.", Note: "Has no effect unless you set a score or an action."},
}

// Greylist has the rules of the module greylist. They have no effect unless policy greylists the mail.
var Greylist = Table{
	{Name: "greylist.new", Force: policy.Defer, Class: policy.NewSender, Reason: greylisted, Text: "The sender is new, so the mail is greylisted.", Setting: "`greylist`"},
	{Name: "greylist.passed", Class: policy.NewSender, Reason: newSender, Text: "The mail was greylisted and has been sent again."},
	{Name: "greylist.failed", Reason: unchecked, Flags: Failure, Text: "It could not be determined whether the sender is new.",
		Note: "Has no effect unless you set a score or an action."},
}

// Sender has the rules of the module sender.
var Sender = Table{
	{Name: "sender.first", Reason: newSender, Flags: Warns, Text: "From is authenticated, and this sender is new to the recipient's tenant.",
		Note: "Your mail server can warn people of it."},
	{Name: "sender.unproven", Reason: authorUnproven, Flags: Warns, Text: "From is not authenticated, so nothing says who wrote the message.",
		Note: "Your mail server can warn people of it."},
	ignoredFailure("sender.failed"),
}
