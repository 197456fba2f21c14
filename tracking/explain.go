package tracking

import (
	"cmp"
	"strings"

	"sluice/policy"
	"sluice/policy/catalog"
)

// An Explanation says what a rule means, for people who do not know our rules.
type Explanation struct {
	// Why completes the sentence "It was refused because …". Empty: the rule is unknown.
	Why string
	// Told explains the rule to the message's sender, in whole sentences.
	Told string
	// Helps lists what the sender can do.
	Helps []Help
	// AboutSender is true if the rule judges the sender (policy.Sender): it has no effect on a
	// sender who is on an allow list.
	AboutSender bool
}

// A Help is one thing that a sender can do.
type Help struct{ Do, How string }

// CheckAddress is for a mailbox that does not exist, SendLink for a message that is too large.
var (
	CheckAddress = Help(catalog.CheckAddress)
	SendLink     = Help(catalog.SendLink)
)

// Explain returns what a rule means. The result is empty for an unknown rule.
func Explain(rule string) Explanation {
	r := catalog.Find(rule)
	if r.Reason == nil {
		return Explanation{}
	}
	e := Explanation{
		Why: r.Reason.Why, Told: cmp.Or(r.Reason.Told, Sentence(r.Reason.Why)),
		AboutSender: r.Class == policy.Sender || r.Class == policy.NewSender || r.Has(catalog.AboutSender),
	}
	for _, h := range r.Reason.Helps {
		e.Helps = append(e.Helps, Help(h))
	}
	return e
}

// Sentence returns a clause such as Explanation.Why as a sentence.
func Sentence(clause string) string {
	if clause == "" {
		return ""
	}
	return strings.ToUpper(clause[:1]) + clause[1:] + "."
}
