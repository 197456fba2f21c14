package catalog

import "sluice/policy"

const byUnscannable = "`unscannable` or the engine's `on_failure` decides what happens"

// Antivirus has the rules of the module antivirus. A heuristic match alone tags a message at most; malware that only a minority
// of the engines finds weighs more.
var Antivirus = Table{
	{Name: "antivirus.infected", Force: policy.Reject, Reason: virus, Gravity: Malware, Flags: Convicts,
		Text: "Antivirus has found malware: one engine, or most of them with `convict: majority`."},
	{Name: "antivirus.minority", Score: 5, Reason: virusByOne, Gravity: Malware, Text: "An antivirus engine has found malware, but too few others agree."},
	{Name: "antivirus.heuristic", Score: 3, Reason: virusSuspected, Gravity: Fraud,
		Text: "An antivirus engine suspects malware by a heuristic, or has found a potentially unwanted program."},
	{Name: "antivirus.unscannable", Force: policy.Reject, Class: policy.Unscannable, Reason: closedFile,
		Text: "An antivirus engine could not scan all of the content.", Note: "While a retry may succeed, the message is deferred instead.", Setting: byUnscannable},
	{Name: "antivirus.engine", Reason: silentScanner, Text: "An antivirus engine did not answer, but enough others did."},
	{Name: "antivirus.quorum", Force: policy.Defer, Class: policy.Unscannable, Reason: notScanned,
		Text: "Fewer antivirus engines answered than `quorum` demands.", Setting: byUnscannable},
	{Name: "antivirus.failed", Force: policy.Defer, Reason: unchecked, Flags: Failure,
		Text: "The antivirus module failed. The strictest `on_failure` of all engines decides what happens."},
}

// Rspamd has the rules for rspamd.
var Rspamd = Table{
	{Name: "rspamd.score", Reason: likeSpam, Flags: AboutSender, Text: "The score of the message in rspamd, multiplied by `score_factor`.",
		Note: "Only the points above those of Sluice's content rules count, unless `add_score` is set. The detail has rspamd's symbols."},
	{Name: "rspamd.reject", Force: policy.Reject, Reason: filterRefuses, Flags: AboutSender | Convicts, Text: "rspamd's action is reject."},
	{Name: "rspamd.soft_reject", Force: policy.Defer, Reason: filterDefers, Flags: AboutSender,
		Text: "rspamd's action is soft reject, for greylisting or a rate limit."},
	{Name: "rspamd.greylist", Reason: filterDefers, Flags: AboutSender,
		Text: "rspamd's action is greylist, which has no effect, as in rspamd's own milter. If rspamd does greylist the message, its action is soft reject."},
	{Name: "rspamd.add_header", Force: policy.Tag, Reason: likeSpam, Flags: AboutSender, Text: "rspamd's action is add header."},
	{Name: "rspamd.rewrite_subject", Force: policy.Tag, Reason: likeSpam, Flags: AboutSender,
		Text: "rspamd's action is rewrite subject. The subject gets your `subject_mark`."},
	{Name: "rspamd.quarantine", Force: policy.Quarantine, Reason: filterIntervenes, Flags: AboutSender,
		Text: "rspamd wants to quarantine the message, perhaps instead of rejecting it. It is deferred if you have no `quarantine`."},
	{Name: "rspamd.discard", Force: policy.Reject, Reason: filterRefuses, Flags: AboutSender | Convicts,
		Text: "rspamd wants to discard the message, perhaps instead of rejecting it. Sluice rejects it unless you set `action: discard`."},
	{Name: "rspamd.action", Reason: filterIntervenes, Flags: AboutSender, Text: "rspamd's action is one of your own, which the detail names.",
		Note: "Has no effect unless you set an action here."},
	{Name: "rspamd.change", Reason: filterIntervenes, Flags: AboutSender, Text: "rspamd asked for a change to the message, which was not made.",
		Note: "The detail says which."},
	{Name: "rspamd.failed", Force: policy.Defer, Class: policy.Unscannable, Reason: unchecked, Flags: Failure,
		Text: "rspamd did not answer.", Setting: byUnscannable},
	{Name: "rspamd.size", Force: policy.Reject, Class: policy.Unscannable, Reason: tooMuchContent,
		Text: "The message is larger than rspamd accepts.", Setting: byUnscannable},
}

// Spamd has the rules for SpamAssassin's spamd.
var Spamd = Table{
	{Name: "spamd.spam", Force: policy.Tag, Reason: likeSpam, Flags: AboutSender,
		Text: "SpamAssassin takes the message for spam: its score reaches `required_score`."},
	{Name: "spamd.score", Reason: likeSpam, Flags: AboutSender, Text: "The score of the message in SpamAssassin, multiplied by `score_factor`.",
		Note: "Only the points above those of Sluice's content rules count, unless `add_score` is set. The detail has SpamAssassin's tests."},
	{Name: "spamd.failed", Force: policy.Defer, Class: policy.Unscannable, Reason: unchecked, Flags: Failure,
		Text: "spamd did not answer.", Setting: byUnscannable},
	{Name: "spamd.size", Force: policy.Reject, Class: policy.Unscannable, Reason: tooMuchContent,
		Text: "The message is larger than `max_size`, so spamd did not get it.", Setting: byUnscannable},
}

// Milter has the rules for milters.
var Milter = Table{
	{Name: "milter.reject", Force: policy.Reject, Reason: filterRefuses, Flags: Convicts,
		Text: "A milter rejects the message, or rejects it for one recipient."},
	{Name: "milter.tempfail", Force: policy.Defer, Reason: filterDefers, Text: "A milter defers the message, or defers it for one recipient."},
	{Name: "milter.discard", Force: policy.Reject, Reason: filterRefuses, Flags: Convicts,
		Text: "A milter wants to discard the message. It is rejected unless you set `action: discard`."},
	{Name: "milter.quarantine", Force: policy.Quarantine, Reason: filterIntervenes,
		Text: "A milter wants to quarantine the message. It is deferred if you have no `quarantine`."},
	{Name: "milter.spam", Force: policy.Tag, Reason: likeSpam, Flags: AboutSender, Text: "A milter tags the message as spam (X-Spam-Flag, X-Spam)."},
	{Name: "milter.score", Reason: likeSpam, Text: "The score that a milter writes into X-Spam-Status or X-Spam-Score, multiplied by `score_factor`.",
		Note: "Only the points above those of Sluice's content rules count, unless `add_score` is set. The detail has SpamAssassin's tests."},
	{Name: "milter.change", Reason: filterIntervenes, Text: "A milter asked for a change to the message, which was not made.", Note: "The detail says which."},
	{Name: "milter.failed", Force: policy.Defer, Class: policy.Unscannable, Reason: unchecked, Flags: Failure,
		Text: "A milter did not answer.", Setting: byUnscannable},
	{Name: "milter.size", Force: policy.Reject, Class: policy.Unscannable, Reason: tooMuchContent,
		Text: "The message is larger than `max_size`, so a milter did not get it.", Setting: byUnscannable},
}
