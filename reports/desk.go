package reports

import (
	"cmp"
	"context"
	"iter"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/fingerprint"
	"sluice/internal/filter/origin"
	"sluice/internal/filter/reported"
	"sluice/internal/filter/sender"
	"sluice/store/seal"
)

// A Config is the configuration of a Desk. All fields are required, except Archive and those after it.
type Config struct {
	Memory    Memory
	Catalogue *fingerprint.Catalogue
	Seed      fingerprint.Seed // of the catalogue
	Now       func() time.Time
	Archive   Archive // nil: votes last as long as the Memory
	// Heard is called for each report that is saved, unless it is implied, or repeats or withdraws one.
	// It must not wait.
	Heard func(Report)
	// Records gets the record of each report, and Origins has recent messages. Only the program itself can set them.
	// Without Records, what a report says of a sender is added to the Memory for good.
	Records *reported.Index
	Origins *origin.Memory
}

// A Memory is the memory that all pods share. *cluster.Peer implements it.
type Memory interface {
	// Put, Get, All and Changed access values that all pods have.
	Put(kind byte, key [16]byte, value []byte, life time.Duration)
	Get(kind byte, key [16]byte) (value []byte, ok bool)
	All(kind byte) iter.Seq2[[16]byte, []byte]
	Changed(kind byte) <-chan struct{}
	// Key returns a secret that is the same for all pods.
	Key(purpose string) [32]byte
	// Count adds to the reputation of a network or a domain.
	Count(subject []byte, good, bad, unknown float32)
}

// A Desk receives reports of all kinds. It survives a reload of the configuration.
type Desk struct {
	*book
	config   Config
	receipts *sealer
	queue    chan *evidence
	origins  *origin.Memory
	senders  *sender.Known // nil: the Memory has no labels

	teach func(context.Context, Lesson) // nil: nobody else learns
}

// mostQueued is the largest number of messages that wait for learn: 1,000. The rest is dropped.
const mostQueued = 1000

// receiptsPurpose is the purpose of the key for receipts.
const receiptsPurpose = "receipts"

// New returns a Desk without votes. Renew reads them.
func New(c Config) *Desk {
	n := needsOf(c.Memory)
	key := c.Memory.Key(receiptsPurpose)
	secrets := [][]byte{key[:]}
	for _, other := range n.secrets.Keys(receiptsPurpose)[1:] {
		secrets = append(secrets, other[:])
	}
	d := &Desk{
		book: newBook(c, n.registers), config: c, origins: c.Origins,
		receipts: &sealer{seal.New(secrets...), c.Now}, queue: make(chan *evidence, mostQueued),
	}
	if n.labels != nil {
		d.senders = &sender.Known{Memory: n.labels}
	}
	if d.origins == nil {
		d.origins = origin.New(n.pods, nil)
	}
	return d
}

// Run enters queued evidence, and updates the catalogue from all pods' votes, until ctx ends.
func (d *Desk) Run(ctx context.Context) {
	watching := make(chan struct{})
	go func() {
		defer close(watching)
		d.follow(ctx)
	}()
	defer func() { <-watching }()
	for {
		select {
		case e := <-d.queue:
			d.learn(e)
		case <-ctx.Done():
			return
		}
	}
}

// count counts a report in the metrics.
func count(ham bool, r Result) {
	as := "spam"
	if ham {
		as = "ham"
	}
	metrics.GetOrCreateCounter(`sluice_fingerprint_reports_total{as="` + as + `",result="` + string(r) + `"}`).Inc()
}

// A Report is somebody's judgement of a message.
type Report struct {
	Ham    bool // not spam
	Undo   bool // it withdraws an earlier report
	Sketch *fingerprint.Sketch
	// User is the reporter's address and Tenant the tenant of that user. Empty: an operator.
	User, Tenant string
	// Domain is the domain that authenticated the message. Empty: none, or it is not known.
	Domain string
	// ID is the message's id, if a receipt or the pod that judged it confirms that. Otherwise it is empty.
	ID string

	// Implied means that nobody has reported the message: it was released.
	Implied bool
	// Submission is for a Desk with Config.Records. It may be nil.
	Submission *reported.Submission

	traced  bool   // Domain is certain, even if it is empty
	relayed bool   // Domain is not that of From, but of a list or a service
	author  string // the name in From, which nothing proves
	judged  string // the binary sketch from the pod that judged the message, if Trace has found it
	address string // in From, if Domain proves it and it is no mailing list

	campaign fingerprint.ID // from whose votes Sketch is; 0: it is the message's own

	message *[]byte // that Trace was given; a pointer keeps a Report comparable
}

// Take enters a report. It returns the message's campaign, that campaign's new state, and a Result.
// The Archive gets the report later: use Submit if it is confirmed to somebody.
func (d *Desk) Take(r Report) (id fingerprint.ID, state fingerprint.State, result Result) {
	v := r.ballot()
	v.draft, v.implied = d.draftRecord(&r), true
	id, state, result = d.cast(v, r.Undo)
	d.noteResult(r, result)
	d.noteSender(r, result)
	return id, limitState(state, r.Sketch), result
}

// Submit is Take, but waits until the Archive has the report. An error is the Archive's. Then the
// result is Failed, and nothing has changed.
func (d *Desk) Submit(ctx context.Context, r Report) (id fingerprint.ID, state fingerprint.State, result Result, err error) {
	s := cmp.Or(r.Submission, &reported.Submission{})
	if s.Neutral {
		p, err := d.carryOut(ctx, func() plan { return d.planNeutral(d.draftRecord(&r)) })
		s.Record = p.record
		return 0, state, p.result, err
	}
	if s.Gentle && r.Undo {
		return d.undoOwn(ctx, &r)
	}
	v := r.ballot()
	v.draft, v.implied = d.draftRecord(&r), r.Implied
	if s.Gentle && !r.Ham && v.draft.Role != reported.User {
		v.Source = byGentle
	}
	p, err := d.carryOut(ctx, func() plan { return d.makePlan(v, r.Undo) })
	s.Record = p.record
	d.noteResult(r, p.result)
	// What a record says of its sender comes and goes with it. An operator's undo pardons him for all else too.
	if isRecorded := p.record != nil || r.Undo && r.User != "" && len(p.dropped) > 0; !isRecorded && v.Source != byGentle {
		d.noteSender(r, p.result)
	}
	d.teachReport(ctx, r, &p)
	return p.campaign, limitState(d.catalogue.State(p.campaign), r.Sketch), p.result, err
}

// limitState returns what a campaign's state means for a copy of the reported message.
func limitState(state fingerprint.State, s *fingerprint.Sketch) fingerprint.State {
	if state == fingerprint.Refuse && !canConvict(s) {
		return fingerprint.Score
	}
	return state
}

// nobody is the sender of a message that is known not to be authenticated. No domain has this name.
const nobody = "-"

func (r *Report) ballot() ballot {
	v := ballot{vote: vote{Campaign: r.campaign, Source: byOperator, Ham: r.Ham, Sketch: r.Sketch}, domain: r.Domain, judged: r.judged}
	if r.User != "" {
		key, spelled := formsOf(r.User)
		v.Source, v.kind, v.voter, v.tenant = byUser, ofUser, key, foldTenant(r.Tenant)
		if spelled != key || r.Tenant != v.tenant {
			v.earlier = &ballot{kind: ofUser, voter: spelled, tenant: r.Tenant, domain: r.Domain}
		}
	} else if r.traced { // the sender in an operator's vote only says who loses the text
		v.domain = cmp.Or(r.Domain, nobody)
	} else {
		v.domain = cmp.Or(r.Domain, r.author)
	}
	return v
}

// noteResult counts a report in the metrics.
func (d *Desk) noteResult(r Report, result Result) {
	count(r.Ham, result)
	if d.config.Heard != nil && !r.Undo && !r.Implied && (result == Counted || result == Unknown || result == Empty) {
		d.config.Heard(r)
	}
}

// noteSender counts a report without a record against its sender: a user's for his tenant only.
func (d *Desk) noteSender(r Report, result Result) {
	switch {
	case result != Counted || r.Ham || r.Undo || r.Domain == "":
	case r.User == "":
		d.blame(r.Domain)
	default:
		d.config.Memory.Count(sender.ReportsOf(r.Tenant, r.Domain), 0, 1, 0)
	}
	d.noteOpinion(r, result)
}

// noteOpinion records what the reporter's tenant, or an operator for all, thinks of the sender. A
// report of ham says so even if there is no campaign that it could dispute.
func (d *Desk) noteOpinion(r Report, result Result) {
	tenant := r.Tenant
	if r.User == "" {
		tenant = ""
	}
	switch {
	case r.relayed, r.User != "" && tenant == "":
	case r.User == "" && r.Undo && !r.Ham && (result == Counted || result == Unknown):
		d.senders.Pardon(cmp.Or(r.Domain, r.author)) // the pod that knew the sender may be gone
	case result != Counted && (result != Unknown || !r.Ham):
	case r.Undo:
		d.senders.Withdraw(tenant, r.Domain)
	case r.Ham:
		d.senders.Vouch(tenant, r.Domain)
	default:
		d.senders.Doubt(tenant, r.Domain)
	}
}

// blame counts a bad message against a network or a domain. An empty sender is ignored.
func (d *Desk) blame(sender string) {
	if sender != "" {
		d.config.Memory.Count([]byte(sender), 0, 1, 0)
	}
}
