package mail

import (
	"cmp"
	"slices"
	"strings"

	"sluice/internal/ui/account"
	"sluice/internal/ui/language"
	"sluice/policy"
	"sluice/tracking"
)

// accountOf returns why a rule, or the score to which it has given most, decides about a message.
func accountOf(o *tracking.Outcome, rule string) account.Account {
	byScore := o.Threshold != 0 && rule == o.Rule
	if i := slices.IndexFunc(o.To, func(to tracking.Recipient) bool { return to.Verdict == "" && to.Code < 400 }); i >= 0 && o.Ending() == tracking.Held {
		byScore = !o.To[i].Weight.Least.Over(policy.Tag) // as in the quarantine: the threshold may have been another recipient's
	}
	return account.Give(rule, byScore, o.Findings)
}

// explainVerdict returns the reason in accountOf.
func explainVerdict(o *tracking.Outcome, rule string) string { return accountOf(o, rule).Why }

// forecastWords begin the reason of a message that shadow mode has let through.
var forecastWords = map[tracking.Ending]struct{ atOnce, greylisted string }{
	tracking.Marked:  {"Would have been marked", "Would have been greylisted, then marked"},
	tracking.Held:    {"Would have been held", "Would have been greylisted, then held"},
	tracking.Waiting: {"Would have been deferred", "Would have been deferred"},
	tracking.Refused: {"Would have been refused", "Would have been greylisted, then refused"},
}

// addForecast says what would have happened to a message without shadow mode, and why.
func (m *Message) addForecast(o *tracking.Outcome) {
	would, rule := o.Would()
	m.Would, m.WouldDelay = would, o.Delayed
	switch greylisted := o.Delayed && hasFinding(o, "greylist.new"); {
	case would != "" && greylisted:
		m.Reason = forecastWords[would].greylisted + ": " + explainVerdict(o, rule)
	case would != "":
		m.Reason = forecastWords[would].atOnce + ": " + explainVerdict(o, rule)
	case o.Tagged: // it has its reason
	case greylisted:
		m.Reason = "Would have been greylisted, then delivered"
	case o.Delayed:
		m.Reason = "Would have been deferred, then delivered"
	}
}

func hasFinding(o *tracking.Outcome, rule string) bool {
	for i := range o.Findings {
		if o.Findings[i].Rule == rule {
			return true
		}
	}
	return false
}

// isReleased reports whether an outcome is the delivery of quarantined mail.
func isReleased(o *tracking.Outcome) bool {
	isHeld := func(to tracking.Recipient) bool { return to.Verdict == "held" || to.Verdict == "quarantined" }
	return o.Verdict == "delivered" && (o.ReleaseOf != "" || o.Hold != "" && !slices.ContainsFunc(o.To, isHeld))
}

// doubtfulScore is the score from which a delivered message shows what speaks against it: 3, half of the usual threshold.
const doubtfulScore = 3

// addWarnings sets Doubt and Phishing, so that a list can be reviewed without opening its messages.
func (m *Message) addWarnings(o *tracking.Outcome) {
	words, a := &m.Reason, accountOf(o, o.Rule)
	if m.Ending == tracking.Delivered && m.Would == "" {
		if o.Score < doubtfulScore {
			return
		}
		if words, a = &m.Doubt, account.Give("", true, o.Findings); slices.ContainsFunc(o.Findings, func(f tracking.Finding) bool { return f.Score > 0 }) {
			m.Doubt = language.Capitalise(a.Why)
		}
	}
	if *words != "" && m.Ending != tracking.Waiting {
		*words, m.Phishing = strings.TrimSuffix(a.Warn(*words+"."), "."), a.Phishing
	}
}

// Shown returns the ending that a row shows for a message: the forecast, if there is one.
func (m Message) Shown() tracking.Ending { return cmp.Or(m.Would, m.Ending) }
