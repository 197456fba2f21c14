package connection

import (
	"sluice/filter"
	"sluice/policy/catalog"
)

const (
	ruleHeloMissing = "connection.helo_missing"
	ruleHeloForm    = "connection.helo_form"
	ruleHeloAddress = "connection.helo_address"
	ruleHeloOurs    = "connection.helo_ours"
	ruleHeloUnknown = "connection.helo_unknown"
	ruleNoName      = "connection.ptr_missing"
	ruleUnconfirmed = "connection.ptr_unconfirmed"
	ruleGenerated   = "connection.ptr_generated"
)

// Rules of the module.
var Rules = catalog.Export[filter.Rules](catalog.Connection)
