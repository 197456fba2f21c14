package auth

import (
	"sluice/filter"
	"sluice/policy"
)

const (
	ruleAuthor      = "auth.author"
	ruleNobody      = "auth.nobody"
	ruleForged      = "auth.forged"
	ruleSuspect     = "auth.suspect"
	ruleRelayed     = "auth.relayed"
	ruleUnproven    = "auth.unproven"
	ruleNoDomain    = "auth.no_domain"
	ruleNoOrigin    = "auth.no_origin"
	ruleOwnDomain   = "auth.own_domain"
	ruleOwnByOther  = "auth.own_by_other"
	ruleSPFFail     = "auth.spf_fail"
	ruleSPFSoftFail = "auth.spf_softfail"
	ruleSPFOpen     = "auth.spf_open"
	ruleSPFError    = "auth.spf_error"
	ruleDKIMFail    = "auth.dkim_fail"
	ruleHeader      = "auth.header"
	ruleTempError   = "auth.temperror"
	ruleFailed      = "auth.failed" // published by the chain
)

// Rules of the module. The status codes are those of RFC 7372. README.md has the reasons for the
// scores.
var Rules = filter.Rules{
	{Name: ruleAuthor, Score: -0.5, Class: policy.Sender, Text: "The domain in From authenticates the message: SPF or DKIM passes for it."},
	{Name: ruleNobody, Score: 1, Class: policy.Sender, Text: "No domain authenticates the message: neither SPF nor DKIM passes for any.",
		Enhanced: "5.7.26", Reply: "Neither SPF nor DKIM passes for any domain"},
	{Name: ruleForged, Score: 4, Class: policy.Sender, Text: "DMARC fails, the policy of From's domain is p=reject, and no domain authenticates the message.", Force: policy.Reject,
		Enhanced: "5.7.26", Reply: "DMARC: the domain in From asks to reject this, as neither SPF nor DKIM passes for it"},
	{Name: ruleSuspect, Score: 5, Class: policy.Sender, Text: "DMARC fails, the policy of From's domain is p=quarantine (or p=reject with t=y or pct below 100), and no domain authenticates the message.",
		Enhanced: "5.7.26", Reply: "DMARC: the domain in From asks to quarantine this, as neither SPF nor DKIM passes for it"},
	{Name: ruleRelayed, Score: 2, Class: policy.Sender, Text: "DMARC fails, the policy of From's domain is p=quarantine or p=reject, and only another domain authenticates the message, such as that of a mailing list, a forwarder or a forger.",
		Enhanced: "5.7.26", Reply: "DMARC: SPF and DKIM pass for other domains only, not for that in From"},
	{Name: ruleUnproven, Score: 4, Class: policy.Sender, Text: "DMARC fails, the policy of From's domain is p=quarantine or p=reject, and nothing shows a list or a forwarder, but a rejection might hit honest mail. The detail says why.", Force: policy.Tag,
		Enhanced: "5.7.26", Reply: "DMARC: neither SPF nor DKIM passes for the domain in From"},
	{Name: ruleNoDomain, Score: 2.5, Class: policy.Sender, Text: "No domain authenticates the message, and that of the envelope sender (for the null path: of From) does not exist or takes no mail.",
		Enhanced: "5.7.27", Reply: "The sender's domain does not exist or takes no mail"},
	{Name: ruleNoOrigin, Score: 2, Class: policy.Sender, Text: "Besides `auth.no_domain`, the client has no host name: nothing says who sent the message.",
		Enhanced: "5.7.27", Reply: "The sender's domain takes no mail, and your server has no host name"},
	{Name: ruleOwnDomain, Score: 2, Class: policy.Sender, Text: "From is in the recipient's own domain, and no domain authenticates the message.",
		Enhanced: "5.7.26", Reply: "Mail from your recipient's own domain needs SPF or DKIM"},
	{Name: ruleOwnByOther, Score: 2, Class: policy.Sender, Text: "From is in the recipient's own domain, which has no DMARC policy or p=none. Only another domain authenticates the message, and nothing shows a list or a forwarder.",
		Enhanced: "5.7.26", Reply: "Mail from the recipient's own domain must be authenticated by that domain"},
	{Name: ruleSPFFail, Score: 1, Class: policy.Sender, Text: "The sender's domain says that the client may not send for it (SPF fail). Forwarded mail has this too.",
		Enhanced: "5.7.23", Reply: "SPF: the sender's domain does not let this client send for it"},
	{Name: ruleSPFSoftFail, Score: 0.3, Class: policy.Sender, Text: "The sender's domain says that the client should not send for it (SPF softfail).",
		Enhanced: "5.7.23", Reply: "SPF: the sender's domain does not let this client send for it"},
	{Name: ruleSPFOpen, Class: policy.Sender, Text: "The sender's domain lets everybody send for it, so SPF proves nothing.",
		Enhanced: "5.7.23", Reply: "SPF: the sender's domain lets everybody send for it"},
	{Name: ruleSPFError, Class: policy.Sender, Text: "The SPF record of the sender's domain cannot be evaluated. The detail says why.",
		Enhanced: "5.7.24", Reply: "SPF: the record of the sender's domain cannot be evaluated"},
	{Name: ruleDKIMFail, Class: policy.Sender, Text: "The message has DKIM signatures, but none passes. Perhaps a mailing list has changed the message. The detail has the first reason.",
		Enhanced: "5.7.20", Reply: "No DKIM signature passes"},
	{Name: ruleHeader, Score: 3, Class: policy.Sender, Text: "The header is larger than 256 KiB, so no signature was verified."},
	{Name: ruleTempError, Class: policy.Sender, Text: "DNS did not answer, so SPF, DKIM or DMARC has no result. The detail says which."},
	{Name: ruleFailed, Text: "The module failed. Has no effect unless you set a score or an action."},
}
