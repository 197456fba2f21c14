package reports

import (
	"context"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster/journal"
	"sluice/cluster/seal"
	"sluice/filter/reports/origin"
	"sluice/filter/reports/reported"
	"sluice/filter/sender"
	"sluice/fingerprint"
)

// A Config is the configuration of a Desk. All fields are required, except Archive and Heard.
type Config struct {
	Memory    Memory
	Catalogue *fingerprint.Catalogue
	Seed      fingerprint.Seed // of the catalogue
	Records   *reported.Index  // gets the record of each report
	Origins   *origin.Memory   // has recent messages
	Now       func() time.Time
	Archive   Archive // nil: votes last as long as the Memory
	// Heard is called for each report that is saved, unless it repeats or withdraws one. It must not wait.
	Heard func(Report)
}

// A Memory is the memory that all pods share. *cluster.Peer implements it.
type Memory interface {
	sender.Memory
	// Save, ReadSince and Changed access values that all pods have, and ReportRoom says how many fit.
	Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error
	ReadSince(ctx context.Context, kind byte, since journal.Position, f func(key [16]byte, value []byte, left time.Duration)) (journal.Reading, error)
	Changed(kind byte) <-chan struct{}
	ReportRoom() (room int, isRedisFull bool)
	// Keys returns a key for each secret of the pods, the present one first.
	Keys(purpose string) [][32]byte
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

	teach func(context.Context, Lesson) // nil: nobody else learns
}

// mostQueued is the largest number of messages that wait for learn: 1,000. The rest is dropped.
const mostQueued = 1000

// receiptsPurpose is the purpose of the key for receipts.
const receiptsPurpose = "receipts"

// New returns a Desk without votes. Renew reads them.
func New(c Config) *Desk {
	var secrets [][]byte
	for _, key := range c.Memory.Keys(receiptsPurpose) {
		secrets = append(secrets, key[:])
	}
	return &Desk{
		book: newBook(c), config: c, origins: c.Origins,
		receipts: &sealer{seal.New(secrets...), c.Now}, queue: make(chan *evidence, mostQueued),
	}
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

	// Staff is the name of the operator or the member of staff who reports. Empty: a user does.
	Staff string
	// StaffDomain is a domain of the tenant for which a member of staff reports, and Everywhere as in a reported.Record.
	StaffDomain string
	Everywhere  bool
	// Gentle means that copies of spam are tagged, but never rejected, and that an undo overrules nobody.
	Gentle bool
	// TagsCustomer and CustomerTenant are as in a reported.Record. They count only for a gentle report of spam by staff.
	TagsCustomer   bool
	CustomerTenant string
	// Neutral means that staff have reviewed the message, and report nothing. Only its id is needed.
	Neutral bool
	// To is the address to which a user's message came. It may be empty.
	To string
	// WithPath returns the sketch that a file has if it came with a reverse-path, or nil. Without Return-Path it may have
	// been taken for a bounce. It may be nil.
	WithPath func() *fingerprint.Sketch
	// Like is the ID of an earlier report, which stands in for its message.
	Like string
	// LikeCampaign stands in for a forgotten message that is not spam. Its findings name that.
	LikeCampaign fingerprint.ID

	traced   bool   // Domain is certain, even if it is empty
	relayed  bool   // Domain is not that of From, but of a list or a service
	author   string // the name in From, which nothing proves
	judged   string // the binary sketch from the pod that judged the message, if Trace has found it
	address  string // as sender.Sender.Writer, if Domain proves it
	customer string // what address may be instead, if the message is not traced

	campaign fingerprint.ID // from whose votes Sketch is; 0: it is the message's own

	message []byte // that Trace was given
}

// Taken is what has become of a Report.
type Taken struct {
	Campaign fingerprint.ID    // of its message
	State    fingerprint.State // of that campaign now
	Result   Result
	Record   *reported.Record // the report as it is in force, or nil
}

// Take enters a report, and waits until the Archive has it. An error is the Archive's. Then the
// result is Failed, and nothing has changed.
func (d *Desk) Take(ctx context.Context, r Report) (Taken, error) {
	d.Renew() // it may answer what another pod has just been told
	by := d.makeBallot(&r)
	p, err := d.carryOut(ctx, func() plan { return d.makePlan(by) })
	d.noteResult(&r, by.act, p.result)
	d.pardonSender(&r, &by, &p)
	d.teachReport(ctx, r, by.act, &p)
	return Taken{p.campaign, limitState(d.catalogue.State(p.campaign), r.Sketch), p.result, p.record}, err
}

// limitState returns what a campaign's state means for a copy of the reported message.
func limitState(state fingerprint.State, s *fingerprint.Sketch) fingerprint.State {
	if state == fingerprint.Refuse && s != nil && !canConvict(s) {
		return fingerprint.Score
	}
	return state
}

// noteResult counts a report in the metrics, and tells of it.
func (d *Desk) noteResult(r *Report, a act, result Result) {
	if a == review {
		return
	}
	count(r.Ham, result)
	if a == opine && d.config.Heard != nil && (result == Counted || result == Unknown || result == Empty) {
		d.config.Heard(*r)
	}
}

// blame counts a bad message against a network or a domain. An empty sender is ignored.
func (d *Desk) blame(sender string) {
	if sender != "" {
		d.config.Memory.Count([]byte(sender), 0, 1, 0)
	}
}
