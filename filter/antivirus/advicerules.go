package antivirus

import (
	"sluice/filter"
	"sluice/policy"
)

// Names of advisers' rules that the code refers to directly. The other names are made from the
// adviser's answer: "rspamd." and the action.
const (
	ruleRspamdScore      = "rspamd.score"
	ruleRspamdAction     = "rspamd.action"
	ruleSpamdScore       = "spamd.score"
	ruleSpamdSpam        = "spamd.spam"
	ruleMilterQuarantine = "milter.quarantine"
	ruleMilterSpam       = "milter.spam"
	ruleMilterScore      = "milter.score"
)

// RspamdRules are the rules for rspamd.
var RspamdRules = filter.Rules{
	{Name: ruleRspamdScore, Text: "The score of the message in rspamd, multiplied by `score_factor`. Only what it has beyond Sluice's content rules counts, unless `add_score` is set. The detail has rspamd's symbols."},
	{Name: "rspamd.reject", Force: policy.Reject, Text: "rspamd's action is reject."},
	{Name: "rspamd.soft_reject", Force: policy.Defer, Text: "rspamd's action is soft reject, for greylisting or a rate limit."},
	{Name: "rspamd.greylist", Text: "rspamd's action is greylist, which has no effect, as in rspamd's own milter. If rspamd does greylist the message, its action is soft reject."},
	{Name: "rspamd.add_header", Force: policy.Tag, Text: "rspamd's action is add header."},
	{Name: "rspamd.rewrite_subject", Force: policy.Tag, Text: "rspamd's action is rewrite subject. The subject gets your `subject_mark`."},
	{Name: "rspamd.quarantine", Force: policy.Quarantine, Text: "rspamd wants to quarantine the message, perhaps instead of rejecting it. It is deferred if you have no `quarantine`."},
	{Name: "rspamd.discard", Force: policy.Reject, Text: "rspamd wants to discard the message, perhaps instead of rejecting it. Sluice rejects it unless you set `action: discard`."},
	{Name: ruleRspamdAction, Text: "rspamd's action is one of your own, which the detail names. Has no effect unless you set an action here."},
	{Name: "rspamd.change", Text: "rspamd asked for a change to the message, which was not made. The detail says which."},
	{Name: "rspamd.failed", Force: policy.Defer, Class: policy.Unscannable, Text: "rspamd did not answer (`unscannable` or the engine's `on_failure` decides what happens)."},
	{Name: "rspamd.size", Force: policy.Defer, Class: policy.Unscannable, Text: "The message is larger than rspamd accepts (`unscannable` or the engine's `on_failure` decides what happens)."},
}

// SpamdRules are the rules for SpamAssassin's spamd.
var SpamdRules = filter.Rules{
	{Name: ruleSpamdSpam, Force: policy.Tag, Text: "SpamAssassin takes the message for spam: its score reaches `required_score`."},
	{Name: ruleSpamdScore, Text: "The score of the message in SpamAssassin, multiplied by `score_factor`. Only what it has beyond Sluice's content rules counts, unless `add_score` is set. The detail has SpamAssassin's tests."},
	{Name: "spamd.failed", Force: policy.Defer, Class: policy.Unscannable, Text: "spamd did not answer (`unscannable` or the engine's `on_failure` decides what happens)."},
	{Name: "spamd.size", Force: policy.Defer, Class: policy.Unscannable, Text: "The message is larger than `max_size`, so spamd did not get it (`unscannable` or the engine's `on_failure` decides what happens)."},
}

// MilterRules are the rules for milters.
var MilterRules = filter.Rules{
	{Name: "milter.reject", Force: policy.Reject, Text: "A milter rejects the message, or rejects it for one recipient."},
	{Name: "milter.tempfail", Force: policy.Defer, Text: "A milter defers the message, or defers it for one recipient."},
	{Name: "milter.discard", Force: policy.Reject, Text: "A milter wants to discard the message. It is rejected unless you set `action: discard`."},
	{Name: ruleMilterQuarantine, Force: policy.Quarantine, Text: "A milter wants to quarantine the message. It is deferred if you have no `quarantine`."},
	{Name: ruleMilterSpam, Force: policy.Tag, Text: "A milter tags the message as spam (X-Spam-Flag, X-Spam)."},
	{Name: ruleMilterScore, Text: "The score that a milter writes into X-Spam-Status or X-Spam-Score, multiplied by `score_factor`. Only what it has beyond Sluice's content rules counts, unless `add_score` is set. The detail has SpamAssassin's tests."},
	{Name: "milter.change", Text: "A milter asked for a change to the message, which was not made. The detail says which."},
	{Name: "milter.failed", Force: policy.Defer, Class: policy.Unscannable, Text: "A milter did not answer (`unscannable` or the engine's `on_failure` decides what happens)."},
	{Name: "milter.size", Force: policy.Defer, Class: policy.Unscannable, Text: "The message is larger than `max_size`, so a milter did not get it (`unscannable` or the engine's `on_failure` decides what happens)."},
}
