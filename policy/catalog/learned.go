package catalog

import "sluice/policy"

// Reputation has the rules of the module reputation.
var Reputation = Table{
	{Name: "reputation.good", Class: policy.Sender, Reason: goodBefore,
		Text: "The sender is known, and good mail has come from it or its IP address before.", Setting: "`learned.known_after`", Note: "Scores -0.1 to -1."},
	{Name: "reputation.bad", Class: policy.Sender, Reason: spamBefore, Text: "Bad mail has come from this sender or IP address before.",
		Note: "Scores 0.1 to 2.5 for both together."},
	{Name: "reputation.unknown", Force: policy.Defer, Class: policy.Sender, Reason: guessesAddresses,
		Text: "The client's network mostly names recipients that do not exist, so each of its recipients is first deferred for 10 minutes."},
	ignoredFailure("reputation.failed"),
}

// Replies has the rules of the module replies.
var Replies = Table{
	{Name: "replies.known", Score: -2, Reason: correspondent,
		Text: "The recipient has written to the address in From, which is authenticated. The mail is not greylisted."},
	{Name: "replies.answer", Score: -2, Reason: correspondent,
		Text: "The message answers one that the recipient sent to the domain in From, which is authenticated. The mail is not greylisted."},
	{Name: "replies.backscatter", Reason: backscatter,
		Text:  "A delivery report returns a header that the recipient has not sent through the relay in the last 30 days.",
		Note:  "Has no effect unless you set a score or an action.",
		Reply: "The recipient did not send the returned message"},
	ignoredFailure("replies.failed"),
}

// Starter has the rules of the module starter.
var Starter = Table{
	{Name: "learned.starter", Reason: likeKnownSpam, Text: "A stranger's text reads like spam to the model that ships with Sluice.",
		Note:   "Scores up to 5, and less for replies, newsletters and receipts. Never tags a message alone, and never causes a rejection.",
		Points: "If you set this rule to 5 points or fewer, that is its new maximum. If you set more, your points replace the model's."},
	ignoredFailure("starter.failed"),
}

// LLM has the rules of the module llm: one for each word that a language model can answer.
var LLM = Table{
	{Name: "llm.fraud", Force: policy.Tag, Class: policy.Sender, Reason: fraudToModel, Gravity: Phishing,
		Text: "A language model took the message for phishing, a scam or extortion.",
		Note: "If this rule and `llm.spam` are off for a recipient, nothing of the message is sent to the model."},
	{Name: "llm.spam", Force: policy.Tag, Class: policy.Sender, Reason: spamToModel, Text: "A language model took the message for unsolicited advertising."},
	{Name: "llm.bulk", Class: policy.Sender, Reason: bulkToModel, Gravity: Slight, Text: "A language model took the message for a newsletter of a real organisation.",
		Note: "Has no effect unless you set a score or an action."},
	{Name: "llm.good", Class: policy.Sender, Reason: goodToModel, Gravity: Slight, Text: "A language model took the message for good mail.",
		Note: "If you give this rule a negative score, the model also reads mail that this score could bring below a threshold."},
	{Name: "llm.unsure", Class: policy.Sender, Reason: unsureModel, Gravity: Slight, Text: "A language model could not tell what the message is.",
		Note: "Has no effect unless you set a score or an action."},
	ignoredFailure("llm.failed"),
}

// Learned has the rules of the module learned.
var Learned = Table{
	{Name: "learned.score", Reason: likeKnownSpam, Text: "The message resembles the spam that the filter has learned from.",
		Note:   "Scores up to 5, or up to 7 once the model has learned enough. Never causes a rejection, unless the model is a file in `learned.model`.",
		Points: "If you set this rule to 7 points or fewer (5 with `learned.model`), that is its new maximum. If you set more, your points replace the model's."},
	{Name: "learned.good", Reason: likeGoodMail, Text: "The message looks less like spam than most of your good mail.", Note: "Scores -2, and only for a known sender unless `learned.model` is set."},
	ignoredFailure("learned.failed"),
}

// Fuzzy has the rules of the module fuzzy. filter/fuzzy/README.md has the reasons for the scores.
var Fuzzy = Table{
	{Name: "fuzzy.campaign", Force: policy.Reject, Reason: likeReported, Flags: Convicts,
		Text: "The message belongs to a reported campaign, perhaps with changes.", Note: "The detail is the campaign's id."},
	{Name: "fuzzy.reported", Force: policy.Tag, Reason: likeReported,
		Text: "Three users of the recipient's tenant have reported such mail, or it has reached spamtraps. It is not rejected, because its sender is known or is the reported one, or because too little good mail is known.",
		Note: "An allow entry lifts the tag only for a proven sender's own text."},
	{Name: "fuzzy.similar", Score: 5, Reason: likeReported, Text: "The message resembles a campaign, or belongs to one whose mail is scored but not rejected."},
	{Name: "fuzzy.passage", Score: 2.5, Reason: likeReported,
		Text: "The message shares a passage with a campaign, such as a footer, but otherwise says something else."},
	{Name: "fuzzy.link", Score: 3, Reason: likeReported, Text: "The message has a link that is known from a campaign, but not from good mail."},
	ignoredFailure("fuzzy.failed"),
}

// Reports has the rules of the module reports.
var Reports = Table{
	{Name: "reports.sender", Force: policy.Tag, Class: policy.Sender, Local: true, Reason: senderReported,
		Text: "The recipient has reported mail from this authenticated address as spam.", Note: "The detail is the report's id."},
	{Name: "reports.copy", Force: policy.Tag, Class: policy.Sender, Local: true, Reason: copyReported,
		Text: "The recipient has reported a copy of this message as spam.", Note: "The detail is the report's id."},
	{Name: "reports.staff", Force: policy.Tag, Class: policy.Sender, Local: true, Reason: staffReported,
		Text: "Staff have reported a copy of this message as spam.", Note: "It also applies to other mail of a reported customer of a service. The detail is the report's id."},
	{Name: "reports.demoted", Local: true, Reason: demoted,
		Text: "The sender would be a known one, but its mail was reported. Losing that status never causes a rejection.",
		Note: "The detail names a rule that would otherwise have counted in the message's favour."},
	{Name: "reports.failed", Reason: unchecked, Flags: Failure, Text: "The module failed, so the message has no receipt, and no report tags it.",
		Note: "Has no other effect unless you set a score or an action."},
}

// KnowsSender reports whether a finding of a rule says that a message is from no stranger. Each needs a proven sender.
func KnowsSender(rule string) bool {
	return rule == "replies.known" || rule == "replies.answer" || rule == "reputation.good"
}
