package links

import (
	"sluice/filter"
	"sluice/policy/catalog"
)

// Indexes of Rules.
const (
	mismatch = iota
	mixed
	userinfo
	rawAddress
	redirector
	layers
	obfuscated
	defanged
	dataLink
	scriptLink
	fileLink
	smuggling
	passwordForm
	hiddenForm
	activePicture
	leavingPicture
	overLimit
	// Traits, which are published at the end of the message.
	hosted
	shortened
	cheap
	pictureOnly
	lonePage
	elsewhere
	calledInLink
	hiddenText
	unencrypted
	fortune
	scam
	extortion
	wallet
	sales
	optOut
	lure
	threat
	callback
	stock
	madeUp
	onlyInPDF
	pitch
	opener
	survey
	falseReply
	throwawaySite
	borrowedName
	freePicture
	falseName
	falseNotice
	ruleCount
	firstTrait = hosted
)

// Rules are the module's rules.
var Rules = catalog.Select[filter.Rules]([]string{
	mismatch:       "links.mismatch",
	mixed:          "links.mixed",
	userinfo:       "links.userinfo",
	rawAddress:     "links.address",
	redirector:     "links.redirector",
	layers:         "links.layers",
	obfuscated:     "links.obfuscated",
	defanged:       "links.defanged",
	dataLink:       "links.data",
	scriptLink:     "links.script",
	fileLink:       "links.file",
	smuggling:      "html.smuggling",
	passwordForm:   "html.password",
	hiddenForm:     "html.hidden_password",
	activePicture:  "svg.active",
	leavingPicture: "svg.redirect",
	overLimit:      "limit.links",
	hosted:         "links.hosting",
	shortened:      "links.short",
	cheap:          "links.cheap",
	pictureOnly:    "links.picture",
	lonePage:       "links.lone",
	elsewhere:      "links.elsewhere",
	calledInLink:   "links.recipient",
	hiddenText:     "links.hidden_text",
	unencrypted:    "links.plain",
	madeUp:         "links.made_up",
	onlyInPDF:      "links.pdf",
	fortune:        "text.fortune",
	scam:           "text.scam",
	extortion:      "text.extortion",
	wallet:         "text.wallet",
	sales:          "text.sales",
	optOut:         "text.opt_out",
	lure:           "text.lure",
	threat:         "text.threat",
	callback:       "text.callback",
	stock:          "text.stock",
	pitch:          "text.pitch",
	opener:         "text.opener",
	survey:         "text.survey",
	falseReply:     "text.false_reply",
	throwawaySite:  "links.throwaway",
	borrowedName:   "links.borrowed_name",
	freePicture:    "links.free_picture",
	falseName:      "text.false_name",
	falseNotice:    "text.false_notice",
})
