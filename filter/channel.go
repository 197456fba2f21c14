package filter

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/policy/tally"
)

const (
	// maxFindings is the largest number of findings that a module can publish about a message:
	// 1000, far more than anybody reads in a log. A module that publishes more has failed, as a
	// dropped finding could change the verdict.
	maxFindings = 1000
	// maxNested limits the callbacks that run at once for one message: 32, more than modules
	// need. Otherwise modules that answer each other's events could overflow the stack, from
	// which Go cannot recover. Further events are not delivered, and their subscribers fail.
	maxNested = 32
	// maxResults is the largest number of authentication results that a module can publish about
	// one subject, such as a message's content: 30, more than a message has signatures.
	maxResults = 30
	// maxFields is the largest number of header fields that a module can add to a message: 50.
	// Spam filters that explain themselves at length add ten.
	maxFields = 50
)

// A Channel receives what a module publishes about one subject: a connection, a HELO, a sender, a
// recipient, or the content of a message. All its methods may be called from any goroutine, at
// any time; the nil Channel ignores everything. The package comment explains order, back-pressure
// and what happens to late calls.
type Channel struct {
	board *board
	entry *entry
	// failed is set once, under board.mu. The session's goroutine reads it for each piece of
	// content without the lock.
	failed atomic.Bool

	// Guarded by board.mu.
	users   int32 // the run, its task, and running callbacks: at 0 the scanner is closed
	said    *said // nil: nothing
	excuses tally.Excuses
	awaited bool // its task is awaited

	// Set by the session's goroutine before other goroutines can see them.
	finished bool // Finish was called without a task
	scanner  Scanner
}

// said has what a module has published on a Channel. It is separate because a message has some 30
// channels, and most of them stay empty.
type said struct {
	notes   []note
	results []string // for the Authentication-Results field
	fields  []string // header fields, each with its CRLF
}

// saying returns ch.said for an addition. The caller must hold board.mu.
func (ch *Channel) saying() *said {
	if ch.said == nil {
		ch.said = new(said)
	}
	return ch.said
}

// Publish publishes a finding. The caller need not set f.Module.
func (ch *Channel) Publish(f policy.Finding) { ch.publish(f, 0) }

// PublishAbout publishes a finding about one recipient, given by its index in Envelope.Recipients,
// or for a Greylister in its argument to.
func (ch *Channel) PublishAbout(recipient int, f policy.Finding) { ch.publish(f, recipient+1) }

// PublishFor publishes f about each recipient for whose lower-case address fits returns true, and
// reports whether there is one. A message from a file has no recipients: for it PublishFor checks
// to instead, the address in the field To.
func (ch *Channel) PublishFor(e *Envelope, to string, f policy.Finding, fits func(address string) bool) (found bool) {
	if ch == nil {
		return false
	}
	if len(e.Recipients) == 0 && to != "" && fits(strings.ToLower(to)) {
		ch.Publish(f)
		found = true
	}
	for i := range e.Recipients {
		path := &e.Recipients[i].To
		if fits(strings.ToLower(path.Local() + "@" + path.Domain())) {
			ch.PublishAbout(i, f)
			found = true
		}
	}
	return found
}

func (ch *Channel) publish(f policy.Finding, to int) {
	if ch == nil {
		return
	}
	f.Module = ch.entry.name
	b := ch.board
	b.mu.Lock()
	said := ch.saying()
	flood := len(said.notes) >= maxFindings
	accepted := ch.open() && !flood
	if accepted {
		said.notes = append(said.notes, note{f, to, catalog.Find(f.Rule).Terms()})
	}
	b.mu.Unlock()
	if !accepted {
		dropped.Inc()
	}
	if flood {
		ch.fail(flooded)
	}
}

// Excuse replaces the excuses that hold for all of ch's findings. Only built-in rules have any.
func (ch *Channel) Excuse(e tally.Excuses) {
	if ch == nil {
		return
	}
	ch.board.mu.Lock()
	defer ch.board.mu.Unlock()
	if ch.open() {
		ch.excuses = e
	}
}

// Authenticated adds one result to the message's Authentication-Results field, in the form of RFC
// 8601 section 2.2: "spf=pass smtp.mailfrom=y.test". The field is about the whole message: results
// of recipient checks are dropped and counted.
func (ch *Channel) Authenticated(text string) {
	if ch == nil {
		return
	}
	ch.board.mu.Lock()
	defer ch.board.mu.Unlock()
	if !ch.open() || ch.board.oneRecipient || len(ch.saying().results) >= maxResults {
		dropped.Inc()
		return
	}
	ch.said.results = append(ch.said.results, cleanResult(text))
}

// AddField adds a header field at the top of the message. Lines of value end in LF or CRLF;
// continuation lines should begin with a blank. Characters outside ASCII become underscores.
// AddField returns false if the field is malformed, too long, reserved for the sender, or one of
// too many. Fields added after the message began to flow to its server are lost.
func (ch *Channel) AddField(name, value string) bool {
	if ch == nil {
		return false
	}
	text, ok := fieldText(name, value)
	ch.board.mu.Lock()
	defer ch.board.mu.Unlock()
	if !ok || !ch.open() || ch.board.oneRecipient || len(ch.saying().fields) >= maxFields {
		return false
	}
	ch.said.fields = append(ch.said.fields, text)
	return true
}

// An EngineVote is the result of one antivirus engine for a message.
type EngineVote struct {
	Name   string // as configured
	Result string // clean, infected, unscannable or failed; of an adviser, what it would do
	Detail string // what was found, or why there is no vote; safe for logs
	Took   time.Duration
}

// Voted records an engine's vote for the log.
func (ch *Channel) Voted(v EngineVote) {
	if ch == nil {
		return
	}
	ch.board.mu.Lock()
	defer ch.board.mu.Unlock()
	if ch.open() {
		ch.board.votes = append(ch.board.votes, v)
	}
}

// Votes returns the engines' votes on the message so far.
func (r *Run) Votes() []EngineVote {
	if r.content == nil {
		return nil
	}
	r.content.mu.Lock()
	defer r.content.mu.Unlock()
	return r.content.votes[:len(r.content.votes):len(r.content.votes)]
}

// open reports whether ch may still publish. The caller must hold board.mu.
func (ch *Channel) open() bool { return !ch.board.sealed && !ch.failed.Load() }

// fail publishes that the module has failed, and counts it. Only the first failure has an effect.
func (ch *Channel) fail(why failure) {
	if why == panicked {
		panics.Inc()
	}
	b := ch.board
	b.mu.Lock()
	first := !ch.failed.Swap(true)
	if first && !b.sealed {
		said := ch.saying()
		said.notes = append(said.notes, note{Finding: policy.Finding{
			Module: ch.entry.name, Rule: ch.entry.name + failedRule, Detail: why.String(), Force: ch.entry.OnFailure.Force(),
		}})
	}
	b.mu.Unlock()
	if first {
		ch.entry.count(why)
	}
}

// recovered must be deferred before a call to a module. It turns a panic into the module's failure.
func (ch *Channel) recovered() {
	if recover() != nil { // the value may quote the message: it is not kept
		ch.fail(panicked)
	}
}

// isUnfinished reports whether ch has a scanner whose Finish is still to be called.
func (ch *Channel) isUnfinished() bool { return ch.scanner != nil && !ch.finished && !ch.failed.Load() }

// finishIfReady finishes the scanner now if its Finish need not wait (Ready).
func (ch *Channel) finishIfReady(ctx context.Context) {
	defer ch.recovered()
	r, ok := ch.scanner.(Ready)
	if !ok || ch.finished || ch.failed.Load() || !r.IsReady() {
		return
	}
	ch.finished = true
	if ch.scanner.Finish(ctx) != nil {
		ch.fail(faulty)
	}
}

// enter reports whether a callback of ch's module may begin. If so, the caller must defer leave. If
// full is set, the caller must fail ch. It must hold board.mu.
func (ch *Channel) enter() (ok, full bool) {
	b := ch.board
	full = b.nested >= maxNested
	if full || !ch.open() {
		dropped.Inc()
		return false, full
	}
	b.nested++
	ch.users++
	return true, false
}

// leave must be deferred. It ends a callback of ch's module, and turns a panic into its failure.
func (ch *Channel) leave() {
	if recover() != nil {
		ch.fail(panicked)
	}
	ch.board.mu.Lock()
	ch.board.nested--
	ch.releaseAndUnlock()
}

// hold keeps the scanner from being closed until release is called.
func (ch *Channel) hold() {
	ch.board.mu.Lock()
	ch.users++
	ch.board.mu.Unlock()
}

// release ends one use of the scanner, and closes the scanner after the last use.
func (ch *Channel) release() {
	ch.board.mu.Lock()
	ch.releaseAndUnlock()
}

// releaseAndUnlock is release for a caller that holds board.mu.
func (ch *Channel) releaseAndUnlock() {
	ch.users--
	last := ch.users == 0
	ch.board.mu.Unlock()
	if last && ch.scanner != nil {
		defer ch.recovered()
		ch.scanner.Close()
	}
}
