package mail

import (
	"cmp"
	"strings"

	"sluice/tracking"
)

// explainVerdict returns why a rule, or the score to which it has given most, decides about a message. It is worded to
// follow "because".
func explainVerdict(o *tracking.Outcome, rule string) string {
	if o.Threshold == 0 || rule != o.Rule {
		return cmp.Or(tracking.Explain(rule).Why, "a rule here does not allow it")
	}
	gravest, _ := tracking.Gravest(rule, o.Findings)
	return cmp.Or(tracking.Explain(gravest).Why, "it looked too much like spam")
}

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

// doubtfulScore is the score from which a delivered message shows what speaks against it: 3, half of the usual threshold.
const doubtfulScore = 3

// addWarnings sets Doubt and Phishing, so that a list can be reviewed without opening its messages.
func (m *Message) addWarnings(o *tracking.Outcome) {
	words, decided := &m.Reason, o.Rule
	if m.Ending == tracking.Delivered && m.Would == "" {
		if o.Score < doubtfulScore {
			return
		}
		words, decided = &m.Doubt, ""
	}
	gravest, isPhishing := tracking.Gravest(decided, o.Findings)
	if words == &m.Doubt {
		m.Doubt = strings.TrimSuffix(tracking.Sentence(tracking.Explain(gravest).Why), ".")
	}
	if m.Phishing = isPhishing && *words != "" && m.Ending != tracking.Waiting; m.Phishing {
		*words += ". " + strings.TrimSuffix(tracking.PhishingWarning, ".")
	}
}

// Shown returns the ending that a row shows for a message: the forecast, if there is one.
func (m Message) Shown() tracking.Ending { return cmp.Or(m.Would, m.Ending) }
