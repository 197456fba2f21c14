// Package tally says what each finding counts, and why. Modules only publish what they saw, with their rules' points.
//
//	findings --> Sieve.Sift: excuses, common causes, caps --> Count: settings, other filters, reports, lists, models --> score
//
// Package filter sifts, as those steps are the same for all recipients, and the models read their result. Package policy
// counts, with each recipient's settings. docs/reference/scoring.md has the steps in the same order.
package tally

import "math"

// Grains are thousandths of a point. A sum of floats would depend on the order of findings.
type Grains int64

// MaxPoints bounds the points of one finding, so that sums do not overflow.
const MaxPoints = 1e6

const (
	point  Grains = 1000
	margin        = point / 10 // by which a score stays below a threshold that it must not reach
)

// The most points that models give.
const (
	ModelPoints = 5
	SurePoints  = 7 // of a site's model that has shown how seldom it is wrong, and may tag alone
)

// FindMost returns the most that the rule of a built-in model can give, or 0 for any other rule.
func FindMost(rule string, by Source) float64 {
	switch {
	case rule == "learned.score" && by == SiteModel:
		return SurePoints
	case rule == "learned.score", rule == "learned.starter":
		return ModelPoints
	}
	return 0
}

// TagsByPoints reports whether a rule has points in place of the action "tag", so that an allow entry lifts the tag.
// The action "deliver" has to lift it too, and makes 0 the rule's default.
func TagsByPoints(rule string) bool {
	return rule == "encrypted.archive" || rule == "encrypted.document"
}

// ToGrains converts points; NaN is 0.
func ToGrains(points float64) Grains {
	if math.IsNaN(points) {
		return 0
	}
	return Grains(math.Round(min(max(points, -MaxPoints), MaxPoints) * float64(point)))
}

// Points converts g.
func (g Grains) Points() float64 { return float64(g) / float64(point) }

// A Line is what one finding counts.
type Line struct {
	Given, Counted   Grains
	Why              Why    // the last step that has changed Counted
	Leeway, Withheld Grains // as in policy.Finding
	Source           Source
	Kind             Kind
	Most             Grains // that the rule can give; for all but models it is Given
	Set              Grains // the operator's score for the rule, if IsSet
	IsSet            bool
}

// A Source is who has given a finding's points.
type Source uint8

// The sources. The last two guess: see policy.Finding.Mild.
const (
	Other Source = iota
	ContentRule
	Engine // another filter, which counts the same facts as our content rules
	FileModel
	SiteModel
	OtherModel
)

func (l *Line) isGuess() bool { return l.Source >= SiteModel }

// isRaised reports whether the operator's score replaces the points. He may then mean the rule to stop mail.
func (l *Line) isRaised() bool { return l.IsSet && l.Set > l.Most }

func (l *Line) count(n Grains, why Why) {
	if n != l.Counted {
		l.Counted, l.Why = n, why
	}
}

// A Sieve applies the rules' Terms to the findings of one message, in their order.
type Sieve struct{ actual, unreported spent }

// Sift returns the line of the next finding. What it counts only because the sender was reported is its leeway.
func (s *Sieve) Sift(points float64, t Terms, e Excuses) Line {
	l := s.actual.applyTerms(ToGrains(points), t, e.Actual)
	l.Leeway = l.Counted - s.unreported.applyTerms(l.Given, t, e.Unreported).Counted
	return l
}

// spent is what earlier findings have used up.
type spent struct {
	causes        Cause
	layout, signs Grains
}

func (s *spent) applyTerms(given Grains, t Terms, holds Excuse) Line {
	if excuse := t.Unless & holds; excuse != 0 {
		return Line{Given: given, Why: (excuse | holds&Unchecked).name()}
	}
	if s.causes&t.Cause != 0 {
		return Line{Given: given, Why: SameCause}
	}
	s.causes |= t.Cause
	l := Line{Given: given, Counted: given}
	if t.Cap == Layout && holds&Believed != 0 {
		l.count(min(l.Counted, mostForLayout-s.layout), LayoutCap)
		s.layout += l.Counted
	}
	if t.Cap != 0 {
		l.Withheld = max(0, s.signs+l.Counted-mostForSigns)
		l.count(l.Counted-l.Withheld, SignsCap)
		s.signs += l.Counted
	}
	return l
}

// Thresholds are a recipient's; 0 is never reached.
type Thresholds struct{ Tag, Quarantine, Reject Grains }

// A Total is the result of Count.
type Total struct {
	Score    Grains // the sum of the lines
	Withheld Grains // how much more it would be without the limits that only prevent harm
	Top      int    // the line that weighs most; -1: none has points
}

// Count applies the remaining steps to sifted lines, in place. No step raises the score if a line has fewer points.
func Count(lines []Line, at Thresholds) Total {
	top, most := -1, Grains(0)
	for i := range lines {
		l := &lines[i]
		l.applySetting()
		if l.Counted > most && !l.isGuess() {
			top, most = i, l.Counted
		}
	}
	linkLeeway := markLinkLeeway(lines, at.Reject)
	firm := sumRules(lines, func(l Line) Grains { return l.Counted - l.Leeway }, false)
	uncapped := sumRules(lines, func(l Line) Grains { return l.Counted + l.Withheld }, false)
	score := sumRules(lines, func(l Line) Grains { return l.Counted }, true)
	score = limitLeeway(lines, score, firm, at.Reject)
	limitSure(lines, score)
	if i := chooseModel(lines); i >= 0 {
		uncapped += lines[i].Counted
		lines[i].limitModel(score, at)
		score += lines[i].Counted
		if lines[i].Counted > most {
			top = i
		}
	}
	// Further lists do not make a message sure spam, to which a digest would give no row.
	withheld := max(0, uncapped-linkLeeway-score)
	return Total{limitTrust(lines, score, at.Tag), withheld, top}
}

// applySetting lets the operator's score count. Up to the rule's most it is one more cap, and a higher one counts in full.
func (l *Line) applySetting() {
	switch {
	case !l.IsSet:
	case l.Why == Repeated:
		l.Counted = 0
	case l.isRaised():
		l.Leeway, l.Withheld = max(0, l.Leeway-max(0, l.Counted)), 0
		l.count(l.Set, Set)
	default:
		firm, uncapped := min(l.Set, l.Counted-l.Leeway), min(l.Set, l.Counted+l.Withheld)
		l.count(min(l.Set, l.Counted), Set)
		l.Leeway, l.Withheld = l.Counted-firm, uncapped-l.Counted
	}
}

// sumRules adds up a value of the lines that are no guesses. Another filter adds only what it has beyond our content rules.
// If final is set, that becomes what its line counts.
func sumRules(lines []Line, value func(Line) Grains, final bool) Grains {
	var sum [OtherModel + 1]Grains
	for i := range lines {
		sum[lines[i].Source] += value(lines[i])
	}
	for i := range lines {
		if l := &lines[i]; l.Source == Engine {
			surplus := Grains(0)
			if value(*l) > 0 {
				surplus = max(0, value(*l)-sum[ContentRule])
			}
			sum[ContentRule] += surplus
			if final {
				l.count(surplus, Surplus)
			}
		}
	}
	return sum[Other] + sum[ContentRule] + sum[FileModel]
}

// limitLeeway keeps the score below rejection, unless it gets there without leeway, and returns it.
func limitLeeway(lines []Line, score, firm, reject Grains) Grains {
	for i := 0; i < len(lines) && reject > 0 && firm < reject; i++ {
		l := &lines[i]
		if excess := min(l.Leeway, score-max(firm, reject-margin)); excess > 0 && !l.isGuess() {
			why := Reported
			if l.Kind == ListedLink {
				why = LinksCap
			}
			l.count(l.Counted-excess, why)
			score -= excess
		}
	}
	return score
}

// belowQuarantine is the score up to which a site's model counts more than ModelPoints: 9.9, as setup quarantines from 10.
// The recipient's own threshold would mute the model at a forwarding mailbox, which quarantines from 6.
const belowQuarantine = 10*point - margin

// limitSure lets a sure model's extra points only tag. A circular from a freemail address has nearly 5 by the rules, and the
// form of a scam.
func limitSure(lines []Line, rules Grains) {
	for i := range lines {
		if l := &lines[i]; l.Source == SiteModel && !l.isRaised() {
			l.count(min(l.Counted, max(ModelPoints*point, belowQuarantine-rules)), SureCap)
		}
	}
}

// chooseModel leaves points to one guess, and returns its line, or -1. Models read the same text, so the highest counts, unless
// the site's own speaks for the message.
func chooseModel(lines []Line) int {
	site, other, fromFile := -1, -1, Grains(0)
	for i, l := range lines {
		switch {
		case l.Source == FileModel:
			fromFile += l.Counted
		case l.Source == SiteModel:
			site = i
		case l.Source == OtherModel && (other < 0 || l.Counted > lines[other].Counted):
			other = i
		}
	}
	if other >= 0 && lines[other].Counted > 0 {
		if fromFile < 0 {
			fromFile = lines[other].Counted
		}
		lines[other].count(max(0, lines[other].Counted-fromFile), OneModel)
	}
	if site < 0 || other >= 0 && lines[site].Counted >= 0 && lines[other].Counted > lines[site].Counted {
		site = other
	}
	for i := range lines {
		if lines[i].isGuess() && i != site {
			lines[i].count(0, OneModel)
		}
	}
	return site
}

// limitModel lets a guess neither get a message rejected, nor stop one against which the rules have nothing. If the
// operator has raised its score, he may mean it to stop mail alone.
func (l *Line) limitModel(rules Grains, at Thresholds) {
	stayBelow := func(threshold Grains, why Why) {
		if threshold > 0 {
			l.count(min(l.Counted, max(0, threshold-margin-rules)), why)
		}
	}
	stayBelow(at.Reject, ModelCap)
	if rules <= 0 && !l.isRaised() {
		stayBelow(at.Quarantine, ModelAlone)
		if l.Given < SurePoints*point {
			stayBelow(at.Tag, ModelAlone)
		}
	}
}
