package reports

import (
	"slices"

	"sluice/filter/reports/reported"
	"sluice/filter/sender"
	"sluice/filter/sites"
	"sluice/policy"
)

const (
	sayCustomerTagged = "All mail of the reported customer through this service is tagged in the organisation that got it."
	// SayStillTagged follows an undo, or a report as not spam, that has not ended the tags.
	SayStillTagged = "Such mail is still tagged until you undo the other reports."
	sayBan         = "An admin can ban a link or a phrase under Lists."
)

// LimitPromise returns what can truly be said of some reports in place of a promise to tag copies, and what stops the
// rest. It changes nothing for users' reports, and for those that reject.
func LimitPromise(promise string, all ...*reported.Record) string {
	has := func(is func(*reported.Record) bool) bool {
		return slices.ContainsFunc(all, func(r *reported.Record) bool { return r.Role != reported.User && r.Gentle && is(r) })
	}
	switch {
	case has(func(r *reported.Record) bool { return r.TagsCustomer }):
		return sayCustomerTagged + " Copies under another name may still arrive. " + sayBan
	case has(isThroughService):
		return "Sluice cannot tell all copies from this service’s other mail, so they may still arrive. " + sayBan
	case has(func(r *reported.Record) bool { return !r.Copies }):
		return "This message has too little in it to be recognised again. You can block its sender. " + sayBan
	case has(func(r *reported.Record) bool { return r.Short }):
		return promise + " With so little text, changed copies may still arrive. You can block its sender. " + sayBan
	}
	return promise
}

// isThroughService reports whether a service has sent a reported message. A hidden name shows only its domain.
func isThroughService(r *reported.Record) bool {
	return sender.Carrier(r.Sender) != r.Sender || !r.Claimed && sites.Default().IsService(policy.DomainOf(r.Sender))
}
