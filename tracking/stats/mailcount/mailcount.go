// Package mailcount decides what the record of a transaction adds to the counts of package stats. A message
// counts when its sender has a final reply, so attempts that come again are no messages. Mail that is held at
// its sender never gets one: it counts at the first attempt, which all pods remember (held.go).
package mailcount

import (
	"cmp"
	"slices"
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/filter/llm"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/stream"
	"sluice/tracking/stats"
)

// A Recorder counts transactions.
type Recorder struct {
	counter *stats.Counter
	labels  Labels
	known   *lru.Cache[string, struct{}] // the subjects of labels that this pod has set or seen
	wake    chan struct{}

	settling sync.Mutex // held by settle, and guards spare
	spare    queue

	mu      sync.Mutex // guards waiting. Nobody holds it for long, as messages wait for it
	waiting queue
}

// New returns the Recorder of a counter.
func New(counter *stats.Counter, labels Labels) *Recorder {
	known, _ := lru.New[string, struct{}](maxKnown) // fails only for a size of 0
	r := &Recorder{counter: counter, labels: labels, known: known, wake: make(chan struct{}, 1)}
	counter.SetSettler(r.settle)
	return r
}

// Record counts a transaction. It does not wait.
func (r *Recorder) Record(rec *stream.Record) {
	if slices.ContainsFunc(rec.Engines, llm.WasSent) { // whatever became of the attempt
		r.counter.Add(&stats.Event{Time: rec.Time, Tenant: rec.Tenant, Counts: stats.Counts{stats.ModelRequests: 1}})
	}
	switch {
	case rec.ID == "", rec.Direction == policy.OwnMail:
	case rec.Duplicate && !slices.ContainsFunc(rec.Recipients, func(to stream.RecordRecipient) bool { return to.Earlier }):
	case rec.Direction == policy.Outgoing:
		if rec.Relay != "" { // or else nobody has proved to be a tenant's server
			r.countOutgoing(rec)
		}
	default:
		// Recipients of other tenants are told to come separately, but may be refused at once.
		var space [4]string
		tenants := space[:0]
		for i := range rec.Recipients {
			if tenant := rec.Recipients[i].Tenant; !slices.Contains(tenants, tenant) {
				tenants = append(tenants, tenant)
				r.countIncoming(rec, tenant)
			}
		}
	}
}

// A fate is what a transaction has decided for a recipient. A message counts by the greatest of its fates.
type fate int

const (
	none fate = iota // it was counted at another attempt or under another name, was for Sluice itself, or the sender gave up
	deferred
	refused
	withheld // held at its sender
	quarantined
	delivered
	fates
)

func fateOf(rec *stream.Record, to *stream.RecordRecipient) fate {
	switch {
	case to.Code >= 500:
		return refused
	case to.Code >= 400:
		return deferred
	case to.Earlier, to.Released, to.Repeated:
		return none
	}
	switch cmp.Or(to.Verdict, rec.Verdict) {
	case stream.Delivered, stream.Diverted, stream.Spooled:
		return delivered
	case stream.Quarantined:
		return quarantined
	case stream.Held:
		return withheld
	case stream.Taken, stream.Aborted:
		return none
	case stream.Rejected, stream.RefusedByServer, stream.Discarded:
		if rec.Code/100 != 4 { // or else all were told to come back
			return refused
		}
	}
	return deferred
}

// ruleOf returns the rule that decided for a recipient, or else the verdict.
func ruleOf(rec *stream.Record, to *stream.RecordRecipient) string {
	verdict, rule := to.Verdict, to.Rule
	if verdict == "" {
		verdict, rule = rec.Verdict, rec.Rule
	}
	if verdict == stream.RefusedByServer { // whatever a rule would have done in shadow mode
		return string(verdict)
	}
	if verdict == rec.Verdict { // only the transaction names the rules of the protocol
		rule = cmp.Or(rule, rec.Rule)
	}
	return cmp.Or(rule, string(verdict))
}

// wouldKinds has the count for each action that shadow mode has prevented.
var wouldKinds = [policy.Actions]stats.Kind{
	policy.Tag: stats.WouldMark, policy.Divert: stats.WouldDivert, policy.Quarantine: stats.WouldHold,
	policy.Defer: stats.WouldDefer, policy.Reject: stats.WouldRefuse, policy.Discard: stats.WouldRefuse,
}

func (r *Recorder) countIncoming(rec *stream.Record, tenant string) {
	e := stats.Event{Time: rec.Time, Tenant: tenant}
	var n [fates]int64
	most, again := none, false
	for i := range rec.Recipients {
		if to := &rec.Recipients[i]; to.Tenant == tenant {
			f := fateOf(rec, to)
			n[f]++
			// An unknown or exempt recipient must not hide the rule that has stopped the message for the next.
			if f > most || f == most && (e.Rule == string(stream.Delivered) || !stats.IsFiltering(e.Rule)) {
				most, e.Rule = f, ruleOf(rec, to)
			}
			again = again || to.Earlier
		}
	}
	switch most {
	case none:
		return
	case deferred:
		e.Counts[stats.Deferred] = 1
		if rec.Verdict == stream.Greylisted {
			e.Counts[stats.Greylisted] = 1
		}
		r.counter.Add(&e)
		return
	case refused:
		if again { // it has counted as delivered
			return
		}
		e.Counts[stats.Refused], e.Stops.Refused = 1, 1
	case withheld, quarantined:
		e.Counts[stats.Held], e.Stops.Held, e.Counts[stats.Recipients] = 1, 1, n[most]
	case delivered:
		kind := stats.Delivered
		if rec.Tagged {
			kind = stats.Marked
		}
		e.Counts[kind], e.Counts[stats.Recipients] = 1, n[delivered]+n[quarantined]
	}
	addAnswer(&e, rec)
	if most != refused {
		e.Counts[stats.Bytes] = rec.Size
		addShadow(&e, rec)
		addWarning(&e, rec)
	}
	addKind(&e, rec)
	if most == refused && rec.Sum == [32]byte{} { // without its content, nothing shows that it was held before
		r.counter.Add(&e)
		return
	}
	r.enqueue(&e, rec, most)
}

// addAnswer adds that a language model has decided against the message for a recipient, or would have.
func addAnswer(e *stats.Event, rec *stream.Record) {
	for i := range rec.Recipients {
		switch to := &rec.Recipients[i]; {
		case to.Tenant != e.Tenant:
		case to.Forecast != nil && slices.Contains(catalog.AdverseAnswers, to.Forecast.Rule):
			e.Counts[stats.ModelWouldTag] = 1
		case e.Counts[stats.Delivered] == 1 && rec.Verdict != stream.Diverted: // no rule has acted
		case slices.Contains(catalog.AdverseAnswers, ruleOf(rec, to)):
			e.Counts[stats.ModelTags], e.Counts[stats.ModelWouldTag] = 1, 0
			return
		}
	}
}

// addWarning adds the warning about the sender, if there is one.
func addWarning(e *stats.Event, rec *stream.Record) {
	for i := range rec.Findings {
		switch rec.Findings[i].Rule {
		case sender.RuleFirst:
			e.Counts[stats.FromNew] = 1
		case sender.RuleUnproven:
			e.Counts[stats.FromUnproven] = 1
		}
	}
}

// addShadow adds what would have happened without shadow mode, if the sender had retried.
func addShadow(e *stats.Event, rec *stream.Record) {
	if rec.Forecast.Delay != "" {
		e.Counts[stats.WouldDelay] = 1
	}
	if rec.Forecast.Action == policy.Deliver {
		return
	}
	would := wouldKinds[rec.Forecast.Action]
	e.Counts[would] = 1
	// The record of any other message names the rule that has acted.
	if e.Counts[stats.Delivered] == 1 && rec.Verdict != stream.Diverted && (would == stats.WouldHold || would == stats.WouldRefuse) {
		e.Rule, e.Stops.Would = rec.Forecast.Rule, 1
	}
}

func (r *Recorder) countOutgoing(rec *stream.Record) {
	var n [fates]int64
	for i := range rec.Recipients {
		n[fateOf(rec, &rec.Recipients[i])]++
	}
	e := stats.Event{Time: rec.Time, Tenant: rec.Tenant}
	switch taken := n[delivered] + n[quarantined]; {
	case taken > 0:
		e.Counts[stats.Sent], e.Counts[stats.SentRecipients], e.Counts[stats.SentBytes] = 1, taken, rec.Size
	case n[refused] > 0:
		e.Counts[stats.SentRefused] = 1
	default:
		return
	}
	r.counter.Add(&e)
}
