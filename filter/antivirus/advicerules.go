package antivirus

import (
	"sluice/filter"
	"sluice/policy/catalog"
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
var RspamdRules = catalog.Export[filter.Rules](catalog.Rspamd)

// SpamdRules are the rules for SpamAssassin's spamd.
var SpamdRules = catalog.Export[filter.Rules](catalog.Spamd)

// MilterRules are the rules for milters.
var MilterRules = catalog.Export[filter.Rules](catalog.Milter)
