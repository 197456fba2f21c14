package stats

import (
	"fmt"
	"slices"
	"strconv"

	"sluice/policy/catalog"
)

// An Effect is what filtering has done to the mail of a row. Overview and the weekly summary both show it.
type Effect struct {
	Messages  int64 `json:"messages"`   // incoming, without RefusedByServer and Undeliverable
	Stopped   int64 `json:"stopped"`    // rejected, quarantined or tagged
	WouldStop int64 `json:"would_stop"` // further messages, which shadow mode has let through

	// These add up to Stopped and WouldStop together.
	Spam     int64 `json:"spam"`
	Phishing int64 `json:"phishing"`
	Malware  int64 `json:"malware"`
	OwnRules int64 `json:"own_rules"`
	NoKind   int64 `json:"no_kind"` // counted by a release before 0.8.0

	Greylisted      int64 `json:"greylisted_attempts"`
	RefusedByServer int64 `json:"refused_by_server"`
	Undeliverable   int64 `json:"undeliverable"`

	Did, Would Actions `json:"-"` // the parts of Stopped and of WouldStop

	counts Counts
}

// Actions are messages by the way in which they are stopped.
type Actions struct{ Reject, Quarantine, Tag int64 }

func (a Actions) sum() int64 { return a.Reject + a.Quarantine + a.Tag }

// These verdicts stand in place of a rule if none has decided.
const byServer, withoutRule = "refused_by_server", "rejected"

// IsFiltering reports whether a refusal by this rule is the filter's merit. An unknown recipient or an oversized message
// would have been refused without it.
func IsFiltering(rule string) bool {
	return rule != byServer && rule != withoutRule && !catalog.Find(rule).IsFixed()
}

// Effect returns the row's effect. It takes all but the kinds and greylisting from counts that every release has stored.
func (r *Row) Effect() Effect {
	n := r.Counts
	e := Effect{Spam: n[Spam], Phishing: n[Phishing], Malware: n[Malware], OwnRules: n[OwnRules], Greylisted: n[Greylisted], counts: n}
	for rule, s := range r.Rules {
		if rule == byServer {
			e.RefusedByServer = s.Refused
		} else if !IsFiltering(rule) {
			e.Undeliverable += s.Refused
		}
	}
	e.Did = Actions{n[Refused] - e.RefusedByServer - e.Undeliverable, n[Held], n[Marked]}
	// Earlier releases did not count which forecasts were for stopped mail, so they can exceed the deliveries.
	e.Would.Reject = min(n[WouldRefuse]-n[StoppedWouldRefuse], n[Delivered])
	e.Would.Quarantine = min(n[WouldHold]-n[StoppedWouldHold], n[Delivered]-e.Would.sum())
	e.Would.Tag = min(n[WouldMark]-n[StoppedWouldMark], n[Delivered]-e.Would.sum())
	e.Stopped, e.WouldStop = e.Did.sum(), e.Would.sum()
	e.Messages = e.Stopped + n[Delivered]
	e.NoKind = e.Stopped + e.WouldStop - e.Spam - e.Phishing - e.Malware - e.OwnRules
	return e
}

// Headline says how much was stopped. It follows the filter's name, and has no full stop.
func (e Effect) Headline() string {
	switch {
	case e.Messages == 0:
		return "has counted no incoming messages"
	case e.WouldStop == 0:
		return "stopped " + e.formatShare(e.Stopped)
	case e.Stopped == 0:
		return "would have stopped " + e.formatShare(e.WouldStop) + " without shadow mode"
	}
	return fmt.Sprintf("stopped %s, and would have stopped %s more without shadow mode", e.formatShare(e.Stopped), FormatNumber(e.WouldStop))
}

// formatShare returns "3 of 8 messages (38%)". It never rounds some to none, or most to all.
func (e Effect) formatShare(n int64) string {
	percent := FormatNumber((100*n + e.Messages/2) / e.Messages)
	switch {
	case e.Messages == 1:
		return FormatNumber(n) + " of 1 message"
	case percent == "0" && n > 0:
		percent = "under 1"
	case percent == "100" && n < e.Messages:
		percent = "over 99"
	}
	return fmt.Sprintf("%s of %s messages (%s%%)", FormatNumber(n), FormatNumber(e.Messages), percent)
}

// Reports returns the sentences about mistakes. It does not say "missed", as a report can also confirm a verdict.
func (e Effect) Reports() string {
	n, text := &e.counts, "Users reported no mistakes."
	if spam, ham := n[ReportedSpam]-n[StaffSpam], n[ReportedHam]-n[StaffHam]; spam+ham > 0 {
		text = describeReports("Users", spam, ham)
	}
	if n[StaffSpam]+n[StaffHam] > 0 {
		text += " " + describeReports("Staff", n[StaffSpam], n[StaffHam])
	}
	return text
}

func describeReports(who string, spam, ham int64) string {
	return fmt.Sprintf("%s reported %s as spam, and %s as not spam.", who, FormatNumber(spam), FormatNumber(ham))
}

// A Line is a figure with its name.
type Line struct {
	Title  string
	N      int64
	Search string // the fields that find such messages in the console's Mail, if any do
}

// Number returns N with commas.
func (l Line) Number() string { return FormatNumber(l.N) }

func dropZeros(lines []Line) []Line {
	return slices.DeleteFunc(lines, func(l Line) bool { return l.N == 0 })
}

// Kinds returns what the mail of the headline was.
func (e Effect) Kinds() []Line {
	var lines []Line
	for _, name := range []string{"spam", "phishing", "malware", "own_rules"} {
		kind := KindNames[name]
		lines = append(lines, Line{KindTitles[kind], e.counts[kind], "kind=" + name})
	}
	if e.NoKind <= 0 {
		return lines
	}
	// A zero would claim that there was no such mail.
	return append(dropZeros(lines), Line{"Kind not recorded", e.NoKind, ""})
}

// Outcomes returns what became of the mail of the headline.
func (e Effect) Outcomes() []Line {
	return dropZeros([]Line{
		{"Rejected", e.Did.Reject, "verdict=rejected"},
		{"Quarantined", e.Did.Quarantine, "verdict=held"},
		{"Tagged", e.Did.Tag, "verdict=marked"},
		{"Would have been rejected", e.Would.Reject, "would=refused"},
		{"Would have been quarantined", e.Would.Quarantine, "would=held"},
		{"Would have been tagged", e.Would.Tag, "would=marked"},
	})
}

// Others returns the figures that are no part of the stopped mail.
func (e Effect) Others() []Line {
	return dropZeros([]Line{
		{"Greylisted attempts", e.Greylisted, "verdict=greylisted"},
		{"Other deferred attempts", e.counts[Deferred] - e.Greylisted, "verdict=waiting"},
		{"Would have been greylisted or slowed", e.counts[WouldDelay], ""},
		{"Would have been deferred", e.counts[WouldDefer], "would=waiting"},
		{"Would have been diverted", e.counts[WouldDivert], ""},
		{"Refused by your mail server", e.RefusedByServer, "verdict=" + byServer},
		{"Invalid address, size or format", e.Undeliverable, ""},
		{"Releases from quarantine", e.counts[Released], ""},
		{"Outgoing", e.counts[Sent], ""},
		{"Outgoing, rejected", e.counts[SentRefused], ""},
	})
}

// FormatNumber returns a count with commas: "51,904".
func FormatNumber(n int64) string {
	text := strconv.FormatInt(n, 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
