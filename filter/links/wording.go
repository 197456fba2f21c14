package links

import (
	"math"

	"sluice/filter/internal/phrases"
	sums "sluice/filter/internal/traits"
	"sluice/filter/sites"
	"sluice/policy/catalog"
	"sluice/policy/tally"
)

// stockPhrases has the rule for each kind of phrases, the points that it needs, those that
// text.stock needs, and when they apply. Real notices can be full of threats, so these are never many.
var stockPhrases = [phrases.Everyday]struct {
	rule, least, many int
	applies           func(*traits) bool
}{
	phrases.Scam:      {scam, 3, 6, (*traits).isLetter},
	phrases.Extortion: {extortion, 4, 7, (*traits).isLetter},
	phrases.Sales:     {sales, 3, 6, (*traits).isLetter},
	phrases.OptOut:    {optOut, 2, math.MaxInt, (*traits).isLetter},
	phrases.Lure:      {lure, 2, 5, func(t *traits) bool { return !t.home || t.clickable <= fewLinks }},
	phrases.Threat:    {threat, 2, math.MaxInt, func(t *traits) bool { return !t.home }},
	phrases.Callback:  {callback, 3, 5, func(t *traits) bool { return !t.home && (!t.listed || t.isLetter()) }},
}

// manyFromFreemail is the points for scams that text.stock needs at a freemail address, or with
// concealed recipients or replies: 4. Banks and lawyers, who use such words honestly, do not write so.
const manyFromFreemail = 4

// mostForEveryday is the most that everyday phrases add to the points for scams: 2, too few for text.scam.
const mostForEveryday = 2

// leastLegal is the number of legal terms that make a demand: 2.
const leastLegal = 2

// mostForTrades is the most that names of trades add to the points for offers: 2.
const mostForTrades = 2

// leastApplication is the points for phrases that make an application: 2.
const leastApplication = 2

// shortLetter is the least text of a letter that says what it is about: 80 words.
const shortLetter = 80

// isLetter reports whether the message has few links.
func (t *traits) isLetter() bool { return t.clickable <= fewLinks }

// A ruleSet has a bit for each index of Rules.
type ruleSet uint64

// wordRules are the rules about words. Of those with one cause, the gravest comes first.
var wordRules = []int{fortune, extortion, scam, sales, callback, lure, threat, pitch, wallet, stock, opener, optOut, survey, falseName, falseNotice}

// ofSpam are the rules whose words honest letters hardly have.
const ofSpam ruleSet = 1<<scam | 1<<fortune | 1<<extortion | 1<<wallet | 1<<stock | 1<<optOut | 1<<lure | 1<<falseName | 1<<falseNotice

// judgeWording publishes the traits of the words that the message shows. It returns the points for phrases that honest
// mail has too, which the starter model must not give again.
func (s *scanner) judgeWording(p sums.Proof) (phrased float64) {
	t, excuses := &s.traits, s.traits.findExcuses(p)
	found, honest := t.findWording(p, excuses&tally.Bulk != 0), t.wording.Points[phrases.Scam] == 0
	lures := t.findLures(p, excuses&tally.Bulk != 0, found)
	var sieve tally.Sieve
	for _, r := range wordRules {
		if (found|lures)&(1<<r) != 0 {
			f := Rules[r].Finding(nil)
			if lures&(1<<r) != 0 { // honest mail can look just like a calm lure, and must not bounce
				f.Leeway = f.Score
			}
			s.ch.Publish(f)
			terms := catalog.Find(Rules[r].Name).Terms()
			phrased += sieve.Sift(Rules[r].Score, terms, tally.Excuses{Actual: excuses}).Counted.Points()
			honest = honest && (ofSpam&(1<<r) == 0 || terms.Unless&excuses != 0)
		}
	}
	if phrased == 0 || !honest || !t.writesOpenly(p) {
		return 0
	}
	return phrased
}

// mayBeAlert reports whether a text that looks like a false invoice may be a bank's or a shop's own notice. Those expect a
// denial and offer a refund too, but go by no other company's name and bill for none of its products.
func (t *traits) mayBeAlert(p sums.Proof) bool {
	words := &t.wording.Points
	return words[phrases.Denial] > 0 && words[phrases.Product] == 0 && t.sum.Brand == "" && !t.sum.Concealed && t.sites.Of(t.from) == 0 && t.sum.StaysHome(p)
}

// isDemand reports whether the text has the terms of a legal demand, and its writer shows to whom it goes and where replies go.
func (t *traits) isDemand() bool {
	return t.wording.Points[phrases.Legal] >= leastLegal && !t.sum.Concealed
}

// isApplication reports whether a person asks for a job, and so praises his own skills as a vendor would.
func (t *traits) isApplication() bool {
	return t.wording.Points[phrases.Application] >= leastApplication && !t.sum.Concealed && !t.listed && t.wording.Points[phrases.Scam] < 2
}

// isFalseSurvey reports whether a letter promises a reward for a survey, under a name that does not fit its address.
func (t *traits) isFalseSurvey() bool {
	words := &t.wording.Points
	return words[phrases.Survey] > 0 && words[phrases.Reward] > 0 && t.sum.Unrelated && (!t.sum.Personal || t.isThrowaway()) && t.clickable > 0 && t.isLetter()
}

// countPoints returns the points for each kind of phrases. Scams imitate polite and formal letters, so such phrases count
// for them. But the starter model reads these too: they count only beside another sign, and never in a demand.
func (t *traits) countPoints() [phrases.Kinds]int {
	points := t.wording.Points
	switch {
	case t.isApplication():
		points[phrases.Sales] = 0
	case points[phrases.Sales]+points[phrases.Scam] > 0: // greetings and names of trades offer nothing by themselves
		points[phrases.Sales] += min(points[phrases.Greeting], 1) + min(points[phrases.Trade], mostForTrades)
	}
	if !t.isDemand() && !t.isApplication() && (points[phrases.Scam]+points[phrases.Sales] > 0 || t.sum.Concealed || t.wording.Millions) {
		points[phrases.Scam] += points[phrases.Formal] + min(points[phrases.Everyday], mostForEveryday)
	}
	return points
}

// findWording returns the rules that the words break. Honest bulk mail makes offers and announces renewals, so there these
// are no stock phrases.
func (t *traits) findWording(p sums.Proof, bulk bool) ruleSet {
	points, found := t.countPoints(), t.inDocument
	if t.falseInvoice && !t.home && !bulk && !t.mayBeAlert(p) {
		found |= 1<<callback | 1<<stock
	}
	if t.wording.Millions && t.clickable <= 1 {
		found |= 1 << fortune
	}
	for kind, k := range stockPhrases {
		if points[kind] >= k.least && k.applies(t) {
			many := k.many
			if phrases.Kind(kind) == phrases.Scam && (t.sum.Concealed || t.sites.Of(t.from)&sites.Mailbox != 0) {
				many = manyFromFreemail
			}
			found |= 1 << k.rule
			if points[kind] >= many && t.isLetter() && !(bulk && (k.rule == sales || k.rule == callback)) {
				found |= 1 << stock
			}
		}
	}
	if t.wording.Wallet && points[phrases.Extortion] >= 2 && t.isLetter() {
		found |= 1 << wallet
	}
	if t.isFalseSurvey() {
		found |= 1 << survey
	}
	switch { // everyday letters have a phrase or two, and must not get both
	case points[phrases.Scam] > 0 && t.sum.Concealed && t.clickable == 0 && t.wording.Length() < shortLetter:
		found |= 1 << opener
	case points[phrases.Scam]+points[phrases.Sales] >= 2 && t.isLetter():
		found |= 1 << pitch
	}
	return found
}
