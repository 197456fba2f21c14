package links

import (
	"math"
	"slices"

	"sluice/filter"
	"sluice/filter/internal/phrases"
	sums "sluice/filter/internal/traits"
	"sluice/filter/sites"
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

// findFirst returns the first of some rules that is in the set. If none is, the result has no name and no points.
func (set ruleSet) findFirst(rules []int) filter.Rule {
	if i := slices.IndexFunc(rules, func(r int) bool { return set&(1<<r) != 0 }); i >= 0 {
		return Rules[rules[i]]
	}
	return filter.Rule{}
}

// wordRules are the rules about words, in groups of which only the first that applies is published.
var wordRules = [][]int{{fortune}, {extortion, scam, sales, callback, lure, threat, pitch}, {wallet, stock, opener}, {optOut}, {survey}}

// forStrangers are the rules that do not apply to known senders: without them, words alone hardly tag.
const forStrangers ruleSet = 1<<stock | 1<<pitch | 1<<opener | 1<<survey

// ofSpam are the rules whose words honest letters hardly have.
const ofSpam ruleSet = 1<<scam | 1<<fortune | 1<<extortion | 1<<wallet | 1<<stock | 1<<optOut | 1<<lure

// judgeWording publishes the traits of the words that the message shows. People who answer each other may
// quote anything, so the words of a reply do not count. But anybody can write In-Reply-To: a reply is a
// message that also quotes something, or comes from a known sender.
//
// It returns the points for phrases that honest mail has too, which the starter model must not give again.
func (t *traits) judgeWording(p sums.Proof) float64 {
	if t.isReply() {
		return 0
	}
	points := t.countPoints()
	found := t.findWording(points)
	if t.falseInvoice && !t.home && !t.mayBeAlert(p) {
		found |= 1<<callback | 1<<stock
	}
	if found == 0 {
		return 0
	}
	inBulk := found
	if t.listed { // honest bulk mail makes offers, announces renewals and says how to leave
		points[phrases.Sales], points[phrases.OptOut], points[phrases.Callback] = 0, 0, 0
		inBulk = t.findWording(points) &^ (1<<pitch | 1<<opener)
	}
	ch, sum, answers := t.ch, t.sum, t.answers
	choose := func(p sums.Proof) ruleSet {
		found := found
		if p.BelievesList() {
			found = inBulk
		}
		switch {
		case p.KnowsAuthor() && answers:
			return 0
		case p.KnowsAuthor():
			return found &^ forStrangers
		}
		return found
	}
	sum.WhenChecked(func(p sums.Proof) { publishWording(ch, sum, choose(p), choose(p.Unreported())) })
	chosen, total := choose(p), 0.0
	if chosen&ofSpam == 0 && t.wording.Points[phrases.Scam] == 0 && t.writesOpenly(p) {
		for _, rules := range wordRules {
			total += chosen.findFirst(rules).Score
		}
	}
	return total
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

// publishWording publishes the first rule of each group that was found. unreported has those that would have been found
// if nobody had reported the author.
func publishWording(ch *filter.Channel, sum *sums.Sum, found, unreported ruleSet) {
	for _, rules := range wordRules {
		if rule := found.findFirst(rules); rule.Name != "" {
			f := rule.Finding(nil)
			f.Leeway = f.Score - unreported.findFirst(rules).Score
			sum.Publish(ch, f)
		}
	}
}

// findWording returns the rules that words with these points break.
func (t *traits) findWording(points [phrases.Kinds]int) (found ruleSet) {
	found = t.inDocument
	if t.wording.Millions && t.clickable <= 1 && !t.isApplication() {
		found |= 1 << fortune
	}
	for kind, k := range stockPhrases {
		if points[kind] >= k.least && k.applies(t) {
			many := k.many
			if phrases.Kind(kind) == phrases.Scam && (t.sum.Concealed || t.sites.Of(t.from)&sites.Mailbox != 0) {
				many = manyFromFreemail
			}
			found |= 1 << k.rule
			if points[kind] >= many && t.isLetter() {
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
	case points[phrases.Scam]+points[phrases.Sales] >= 2 && t.isLetter() && !t.isDemand():
		found |= 1 << pitch
	}
	return found
}
