package attachment

import (
	"sluice/filter"
	"sluice/policy/catalog"
)

// Indexes of Rules.
const (
	banned = iota
	reversed
	split
	double
	trick
	mismatch
	webPage
	hidden
	unusual
)

// Rules of the module.
var Rules = catalog.Select[filter.Rules]([]string{
	banned:   "attachment.banned",
	reversed: "name.rtl",
	split:    "archive.volume",
	double:   "name.double",
	trick:    "name.trick",
	mismatch: "type.mismatch",
	webPage:  "attachment.html",
	hidden:   "attachment.hidden",
	unusual:  "name.unusual",
})
