package abuse

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/cluster/seal"
	"sluice/mail/wire"
	"sluice/policy"
)

// Pods are the other pods, and the registers shared with them. *cluster.Peer implements it.
type Pods interface {
	Members() []cluster.Member
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	Handle(kind byte, f func(ctx context.Context, body []byte) []byte)
	Save(ctx context.Context, kind byte, key [16]byte, value []byte, life time.Duration) error
	Lookup(ctx context.Context, kind byte, key [16]byte) (value []byte, ok bool, err error)
	ReadAll(ctx context.Context, kind byte, f func(key [16]byte, value []byte, left time.Duration)) error
	Changed(kind byte) <-chan struct{}
}

// An Archive keeps registers in stores. *persist.Registers implements it.
type Archive interface {
	Save(ctx context.Context, kind byte, writes ...persist.Write) error
	SaveLater(kind byte, writes ...persist.Write)
	Flush(ctx context.Context) error
}

// A Site is the configuration in force. Its methods must not wait.
type Site interface {
	// Effect returns what a finding does to the mail of a sender with this scope.
	Effect(scope *policy.Scope, f *policy.Finding) Effect
	// Admins returns the addresses of those who are told about a tenant's senders.
	Admins(tenant string) []string
	// Sender returns the From address of that mail.
	Sender() string
	// URL returns the console's address, or "".
	URL() string
}

// An Effect is what the operator's settings make of a rule.
type Effect uint8

const (
	Off     Effect = iota // nothing
	Watched               // it is logged, but the mail leaves
	Stops                 // the mail is deferred or refused
)

// A Config has what a Guard needs. All fields but Archive and ListReached are required.
type Config struct {
	Pods    Pods
	Archive Archive // nil: there are no stores
	Keys    seal.Keys
	Site    Site
	// Deliver sends one of our own messages, and returns the reply of its recipient's server.
	Deliver func(ctx context.Context, to policy.Mailbox, message []byte) wire.Reply
	// ListReached returns those of to who have taken a sender's mail before. It may wait. Nil: nobody has.
	ListReached func(from wire.Path, to []wire.Path) []wire.Path
	Log         *slog.Logger
}

// A Guard has the counts and suspensions of all senders. It is the filter module "outgoing".
type Guard struct {
	Config
	origin uint64 // names this process to other pods

	// writing is held while a suspension's register is written or all are read, so that an older state
	// cannot replace a later one. Mail never waits for it.
	writing sync.Mutex
	unsent  chan struct{} // wakes the writer of registers
	counted chan struct{} // wakes the sender of counts, which sleeps while there are none
	untold  chan struct{} // wakes the sender of notices

	mu        sync.Mutex // guards the rest
	counts    counts
	open      map[string]*transaction // by message id
	suspended map[who]*suspension
	resumed   map[who]time.Time // by the clock of the pod that did it; their counts have been cleared here
	unwritten map[register]persist.Write
	notices   map[[16]byte]*notice
	ofTenant  map[share]int // numbers of suspensions and notices
}

// New returns a Guard that can be used at once. It learns of other pods' counts at any time, but
// shares its own, and sends mail, only while Run runs.
func New(c Config) *Guard {
	g := &Guard{
		Config: c, origin: max(rand.Uint64(), anyOrigin+1), unsent: make(chan struct{}, 1), untold: make(chan struct{}, 1), counted: make(chan struct{}, 1),
		open: map[string]*transaction{}, suspended: map[who]*suspension{}, resumed: map[who]time.Time{},
		unwritten: map[register]persist.Write{}, notices: map[[16]byte]*notice{}, ofTenant: map[share]int{},
	}
	g.counts = newCounts(g.origin)
	c.Pods.Handle(numbering.CountsCall, g.takeCounts)
	return g
}

// lastWait is how long a stop may take to pass on what only this pod knows: 1 s.
const lastWait = time.Second

// Run exchanges counts and suspensions with the other pods, and tells admins, until ctx ends.
func (g *Guard) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { g.shareCounts(ctx) })
	running.Go(func() { g.followRegisters(ctx) })
	running.Go(func() { g.writeRegisters(ctx) })
	running.Go(func() { g.sendNotices(ctx) })
	running.Wait()
}

// A who is a sender of a tenant: an address, or "client NAME" for a client's null and foreign senders.
// Without a sender it is the tenant as a whole.
type who struct{ tenant, sender string }

// key returns the key of w's counts. With a recipient it is that of their pair.
func (w who) key(recipient string) (k key) {
	tenant := sha256.Sum256([]byte(w.tenant))
	sender := sha256.Sum256([]byte(w.sender + "\n" + recipient))
	return key{binary.BigEndian.Uint64(tenant[:]), [16]byte(sender[:])}
}

// wake signals to the goroutine that reads c, which has room for one element.
func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // it has a signal already
	}
}

// await waits for a signal on c, which may be nil, or for some time. It returns false if ctx has ended.
func await(ctx context.Context, c <-chan struct{}, most time.Duration) bool {
	timer := time.NewTimer(most)
	defer timer.Stop()
	select {
	case <-c:
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
