package console

import (
	"cmp"
	"regexp"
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
func (m *message) addForecast(o *tracking.Outcome) {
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
func (m *message) addWarnings(o *tracking.Outcome) {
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
func (m message) Shown() tracking.Ending { return cmp.Or(m.Would, m.Ending) }

// plainMeanings replace the definitions of rules that only make sense beside others, or to those who know DMARC.
var plainMeanings = map[string]string{
	"auth.forged":       "The domain in From asks to reject mail that it has not confirmed (DMARC), and nothing shows who sent this.",
	"auth.suspect":      "The domain in From asks to distrust mail that it has not confirmed (DMARC), and nothing shows who sent this.",
	"auth.unproven":     "The domain in From asks to distrust mail that it has not confirmed (DMARC), and it has not confirmed this.",
	"auth.relayed":      "The domain in From has not confirmed the message (DMARC). Another has sent it: a mailing list, a forwarder or a forger.",
	"auth.no_domain":    "Nothing shows who sent the message, and the sender’s domain does not exist or takes no mail.",
	"auth.no_origin":    "The server that sent the message has no host name either.",
	"auth.own_by_other": "From is in the recipient’s own domain, but another domain has sent the message.",
	"learned.score":     "The message resembles the spam that the filter has learned from.",
	"text.stock":        "The text is full of the stock phrases of scams or unwanted offers.",
	"text.pitch":        "The text has two phrases of scams or of strangers’ offers.",
}

var (
	// inBrackets matches notes for operators in the definitions of rules: " (`banner_delay`)".
	inBrackets = regexp.MustCompile(" \\(`[^)]*\\)")
	// generalities matches the sentences at the end of a definition that are about the rule, and not about a message.
	generalities = regexp.MustCompile(`\. (Does not apply|The detail|Scores |Has no |If this rule|No setting|To tell|Only what|Your mail server|Tenants that|With ` + "`).*")
)

// meaning returns a sentence that says what a rule has found in a message.
func (c *Console) meaning(rule string) string {
	defined := generalities.ReplaceAllString(inBrackets.ReplaceAllString(c.Site.Rule(rule), ""), ".")
	return cmp.Or(plainMeanings[rule], strings.ReplaceAll(defined, "`", ""), tracking.Sentence(tracking.Explain(rule).Why))
}
