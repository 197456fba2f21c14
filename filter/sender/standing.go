package sender

import (
	"cmp"
	"slices"

	"sluice/filter"
	"sluice/filter/sites"
	"sluice/policy"
	"sluice/policy/catalog"
)

// A Placing is a message's sender with his standing, as it was when the message arrived.
type Placing struct {
	Sender
	Standing Standing // with the recipients' tenant
	Doubted  bool     // he is a Stranger only because the message is Doubted
	// Unreported is the standing that he would have without reports. If he is Demoted, a module sets
	// policy.Finding.Leeway to the points that this costs him.
	Unreported Standing
	// Introduced reports that people have written to him, filed his mail or called it good. If not, only time can have
	// made him known.
	Introduced bool
	// KnownBy is the weakest Ground among the recipients' tenants.
	KnownBy Ground
	// MayBeKnown reports that he is known, or would be but for users' reports, the model's doubt, or a failure of his name
	// server. It limits what users and spamtraps can do to his mail. They also train the model, so its doubt does not count here.
	MayBeKnown bool

	witness *witness // nil: the message claims no customer, or need not
}

// IsDemoted reports whether the sender would be a known one, had he not been reported.
func (p Placing) IsDemoted() bool { return p.Unreported == Familiar && p.Standing != Familiar }

// Doubted has an event during that of Found, if the site's model takes the message for spam.
var Doubted = filter.NewTopic[struct{}]()

// applyDoubt makes a stranger of a sender whom only time has made known: anybody can send harmless letters and wait.
func (p *Placing) applyDoubt() {
	if p.Standing != Familiar && p.Unreported != Familiar || p.Introduced {
		return
	}
	p.Unreported = Stranger
	if p.Standing == Familiar {
		p.Standing, p.Doubted = Stranger, true
	}
}

var reportRules = catalog.Export[filter.Rules](catalog.Reports)

// Withheld returns the finding that stands for one in a message's favour, which it lacks only because of reports.
func Withheld(f policy.Finding) policy.Finding {
	w := reportRules.Finding(policy.RuleDemoted, f.Rule)
	w.Leeway = -f.Score
	return w
}

// Placed has an event when all have had that of Found. The Module looks the standing up once, so that
// all modules have the same answer, and none is swayed by the message's own outcome.
var Placed = filter.NewKeptTopic[Placing]()

// PlacedEarly has the sender of a message that outgrows its window: first as the header states it, and then as it is Presumed.
var PlacedEarly = filter.NewKeptTopic[Placing]()

// PlacingOfRun returns the best that is known of a message's sender, after Run.Preview or Run.Finish.
func PlacingOfRun(r *filter.Run) Placing {
	if p, ok := Placed.LastOfRun(r); ok {
		return p
	}
	if p, ok := PlacedEarly.LastOfRun(r); ok {
		return p
	}
	return Placing{Sender: OfRun(r)}
}

// IsSwayed reports whether a language model's answer has decided an outcome. Modules do not get its finding, unlike that
// of somebody's own module with the same name.
func IsSwayed(o *filter.Outcome) bool {
	return catalog.Find(o.Rule).IsIn(catalog.LLM) && !slices.ContainsFunc(o.Findings, func(f policy.Finding) bool { return f.Rule == o.Rule })
}

// Disliked has an event if a message has findings that follow from people's reports. These may be one tenant's
// alone, and may be undone, so nothing is learned from what only they stop.
var Disliked = filter.NewKeptTopic[struct{}]()

// Imposed has an event if a message belongs to a campaign of an operator or a feed, which its sender's standing cannot spare it.
var Imposed = filter.NewKeptTopic[struct{}]()

// IsImposed reports whether Imposed has had an event in a run.
func IsImposed(r *filter.Run) bool {
	_, is := Imposed.LastOfRun(r)
	return is
}

// BestFinding stands for the most that a message gains if its sender is known. No module publishes it.
func BestFinding() policy.Finding { return policy.Finding{Score: -knownAdvantage} }

// IsKnown reports whether the sender of a message that has ended was known when it arrived.
func IsKnown(o filter.Outcome) bool {
	p, _ := Placed.LastOfOutcome(o)
	return p.Standing == Familiar
}

// place returns the placing of a message, and newTo with the tenants to whom its sender is new. Recipients of
// several tenants must agree on a standing, and the first says whether a claim holds.
func (m Module) place(s Sender, c claim, e *filter.Envelope, newTo tenants) (Placing, tenants) {
	p := Placing{Sender: s}
	var asked []string
	for i := range e.Recipients {
		tenant := e.Recipients[i].Tenant()
		if slices.Contains(asked, tenant) {
			continue
		}
		var w *witness
		if asked == nil && c.customer != "" && m.Known != nil {
			w = &witness{claim: c, tenant: tenant, address: s.Author}
			p.witness = w
		}
		found := m.Known.lookUp(tenant, p.Sender, w)
		if w != nil && w.isService {
			p.Sender = s.asLearned(c)
		}
		if found.isNew {
			newTo = append(newTo, tenant)
		}
		if asked == nil || found.findGround() < p.KnownBy {
			p.KnownBy = found.findGround()
		}
		p.MayBeKnown = p.MayBeKnown || found.standing == Familiar || found.unreported == Familiar && !found.isCondemned
		if asked != nil {
			found.standing, found.unreported = agree(found.standing, p.Standing), agree(found.unreported, p.Unreported)
		}
		p.Standing, p.Unreported, p.Introduced, asked = found.standing, found.unreported, p.Introduced || found.introduced, append(asked, tenant)
	}
	if p.Role == Crowd || p.For == "" && cmp.Or(m.Sites, sites.Default()).IsService(policy.DomainOf(p.Author)) { // any customer may have written it
		p.KnownBy = ByNothing
	}
	return p, newTo
}

func agree(a, b Standing) Standing {
	if a != b {
		return Stranger
	}
	return a
}

// IsReleased reports whether a person has released a message from the quarantine at its sender. Nothing may be learned
// from that: people release mail in order to read it, and the message has counted when it was held.
func IsReleased(o *filter.Outcome) bool {
	return slices.ContainsFunc(o.Recipients, func(to filter.RecipientOutcome) bool { return to.Released })
}

// ObserveOutcome records whether an authenticated sender's message was clean or stopped.
func (m Module) ObserveOutcome(_ *filter.Session, e *filter.Envelope, o filter.Outcome) {
	s, _ := Placed.LastOfOutcome(o)
	if s.Name == "" || IsReleased(&o) {
		return
	}
	account := s.Account()
	clean, bad := Judge(&o)
	// A tag by the tenant's own settings does not count: a rule that tags new senders would keep them new.
	if s.Outside && o.Verdict == "delivered" && !bad && !isMarkedLocally(&o) && !IsSwayed(&o) && ownScore(&o) < DoubtfulScore {
		m.meet(cmp.Or(account, s.Name), e)
		if w := s.witness; w != nil && !w.isService {
			m.meet(s.asLearned(w.claim).Account(), e)
		}
	}
	switch {
	case IsSwayed(&o): // a model's word neither makes a sender known, nor keeps him from it
	case clean:
		m.Known.Seen(account)
		if s.witness != nil {
			m.Known.testify(s.witness, s.Standing == Familiar)
		}
	case bad, o.Verdict == "held" && !bySettings(viewInCommon(&o)) && (o.Common == nil || IsSpared(&o)):
		m.Known.Stopped(account)
	}
}

// isMarkedLocally reports whether the recipients' own settings object to a message, as to a protected name in it.
func isMarkedLocally(o *filter.Outcome) bool {
	return isStopped(o) && slices.ContainsFunc(o.Findings, func(f policy.Finding) bool { return f.Local })
}

// meet records a sender's clean message for the tenants of its recipients.
func (m Module) meet(name string, e *filter.Envelope) {
	last := ""
	for i := range e.Recipients {
		if tenant := e.Recipients[i].Tenant(); tenant != last {
			m.Known.keep(name, metBy(tenant), met)
			last = tenant
		}
	}
}

// DoubtfulScore is the score at which a delivered message no longer counts as clean: 4.
const DoubtfulScore = 4

// Judge reports whether a message was clean, or bad. It can be neither, for instance if somebody's
// settings decided. The effect of the sender's reputation is ignored, or nobody could recover from
// a bad one.
//
// What follows counts in all tenants. So where a tenant's settings have changed the outcome, the message is judged as
// if there were none. But it is not bad if they have let it pass, or the sender's reputation would undo them; and not
// clean while it is held at its sender, as it comes again and again.
func Judge(o *filter.Outcome) (clean, bad bool) {
	if IsReleased(o) {
		return false, false
	}
	clean, bad = judgeOutcome(viewInCommon(o))
	return clean && o.Verdict != "held", bad && isStopped(o)
}

// viewInCommon returns o.Common with the events of o, or else o.
func viewInCommon(o *filter.Outcome) *filter.Outcome {
	c := o.Common
	if c == nil {
		return o
	}
	view := *o
	view.Verdict, view.Rule, view.Score, view.Threshold = c.Verdict, c.Rule, c.Score, c.Threshold
	view.Tagged, view.Shadow, view.Findings = c.Tagged, c.Shadow, c.Findings
	return &view
}

// IsSpared reports whether a message would not have been delivered unmarked if its tenant had set nothing.
func IsSpared(o *filter.Outcome) bool {
	return o.Common != nil && (o.Common.Verdict != "delivered" || isStopped(o.Common))
}

// isStopped reports whether a message was tagged or worse, or would have been without shadow mode.
func isStopped(o *filter.Outcome) bool {
	return o.Verdict == "rejected" || o.Verdict == "quarantined" || o.Verdict == "discarded" || o.Tagged ||
		o.Shadow == policy.Reject || o.Shadow == policy.Quarantine || o.Shadow == policy.Discard || o.Shadow == policy.Tag
}

func judgeOutcome(o *filter.Outcome) (clean, bad bool) {
	switch {
	case IsSwayed(o): // its score is that without the model
		return o.Verdict == "delivered" && ownScore(o) < DoubtfulScore, false
	case bySettings(o):
		return false, false
	case isStopped(o):
		return false, true
	}
	return o.Verdict == "delivered" && o.Shadow == policy.Deliver && ownScore(o) < DoubtfulScore, false
}

// bySettings reports whether an outcome says nothing about the message: a local or learned finding, a list, an operator's rule,
// a rule of SMTP, a warning, the sender's reputation, or a tenant's own reports or low threshold have decided.
func bySettings(o *filter.Outcome) bool {
	decides := func(local bool) bool {
		return slices.ContainsFunc(o.Findings, func(f policy.Finding) bool { return f.Rule == o.Rule && (f.Local || f.Mild) == local })
	}
	r := catalog.Find(o.Rule)
	_, disliked := Disliked.LastOfOutcome(*o)
	if r.IsIn(catalog.Reports) || disliked && r.IsIn(catalog.Fuzzy) {
		return unreportedScore(o, disliked) < leastBad
	}
	if o.Threshold == 0 && decides(true) && !decides(false) {
		return true
	}
	if r.IsIn(catalog.Reputation, catalog.Lists, catalog.User, catalog.Wire) || r.IsFixed() || r.Has(catalog.Warns) {
		return true
	}
	if p, _ := Placed.LastOfOutcome(*o); disliked || p.Standing == Reported || p.IsDemoted() {
		return o.Threshold > 0 && unreportedScore(o, disliked) < leastBad // reports may have lifted it to a higher threshold
	}
	return o.Threshold > 0 && (ownScore(o) < max(o.Threshold, leastBad) || ownScore(o)-sumWordingLeeway(o) < leastBad)
}

// sumWordingLeeway returns the points for wording that must not cause a rejection, as they would by way of a bad reputation.
func sumWordingLeeway(o *filter.Outcome) (sum float64) {
	for _, f := range o.Findings {
		if isOwn(f) && catalog.Find(f.Rule).IsIn(catalog.Links) {
			sum += f.Leeway
		}
	}
	return sum
}

// unreportedScore is ownScore without what follows from reports or an operator's rules. Mail that is bad without them
// counts against its sender: otherwise a report would spare him a bad reputation.
func unreportedScore(o *filter.Outcome, disliked bool) float64 {
	score := ownScore(o)
	for _, f := range o.Findings {
		switch r := catalog.Find(f.Rule); {
		case !isOwn(f):
		case disliked && r.IsIn(catalog.Fuzzy), r.IsIn(catalog.User):
			score -= f.Score
		default:
			score -= f.Leeway
		}
	}
	return score
}

// leastBad is the least score of a bad message, whatever the thresholds: 6, at which mail is tagged by default.
const leastBad = 6

// ownScore returns the score of a message without the points for its sender's reputation, and those
// that were learned while running: either would confirm itself. Points for a correspondent are for one mailbox only,
// and those for a warning or a local finding for one tenant.
func ownScore(o *filter.Outcome) float64 {
	score := o.Score
	for _, f := range o.Findings {
		if !isOwn(f) {
			score -= f.Score
		}
	}
	return score
}

func isOwn(f policy.Finding) bool {
	return f.Module != "reputation" && f.Module != "replies" && !f.Mild && !f.Local && !IsWarning(f)
}
