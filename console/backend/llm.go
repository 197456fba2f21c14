package backend

import (
	"slices"

	"sluice/policy/catalog"
	"sluice/tracking"
)

// LLMKind is the kind of the record that turns the language model off for a tenant.
const LLMKind = "llm"

// LanguageModel says whose mail a language model reads.
type LanguageModel interface {
	// HasModel reports whether the configuration names a model.
	HasModel() bool
	// FindModelUse returns nil if it names none. The tenant "" is the top level.
	FindModelUse(tenant string) *ModelUse
}

// A ModelUse says whether excerpts of a tenant's mail go to a language model.
type ModelUse struct {
	Model  string `json:"model"`
	Server string `json:"server,omitempty"` // scheme and host; only operators get it
	Send   string `json:"send"`             // text or header
	// Regulars reports that senders whom only time has made known are read too.
	Regulars bool `json:"regulars,omitempty"`

	On            bool `json:"on"`              // at the tenant's own level
	TurnedOff     bool `json:"turned_off"`      // it has a record of LLMKind
	OffByOperator bool `json:"off_by_operator"` // it is off without that record too
	// OnFor and OffFor are the owners below the tenant that set the rules themselves. Both are empty if all agree with On.
	OnFor  []string `json:"on_for"`
	OffFor []string `json:"off_for"`
}

// IsModelsCall reports whether a language model has decided against a message for any recipient, or would have without
// shadow mode.
func IsModelsCall(o *tracking.Outcome) bool {
	return slices.Contains(catalog.AdverseAnswers, o.Rule) ||
		slices.ContainsFunc(o.To, func(to tracking.Recipient) bool { return slices.Contains(catalog.AdverseAnswers, to.Rule) })
}
