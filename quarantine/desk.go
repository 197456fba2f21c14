package quarantine

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"time"

	"sluice/cluster"
	"sluice/internal/vault/vaultaccess"
	"sluice/policy"
	"sluice/settings"
	"sluice/store"
	"sluice/store/seal"
	"sluice/stream/wire"
	"sluice/tracking"
)

// Config has what a Desk needs. All fields are required, except those that say what nil means.
type Config struct {
	Site    Site
	Mail    Mail
	Records Records
	Pods    Pods
	// Stores keep what digests have listed. The zero value: only the pods do.
	Stores store.Set
	// Vault is nil if no message is stored. Only this module can make one.
	Vault *vaultaccess.Handle
	// Registers is the number of mailboxes up to which digests are also recorded in a register each,
	// which outlasts all pods if Redis has it. Zero means 4,096.
	Registers int
	// Keys seal the links of digests, and what Stores get.
	Keys seal.Keys
	// Deliver sends a message that this program has written. stream.Server implements it.
	Deliver func(ctx context.Context, from, to policy.Mailbox, message []byte) wire.Reply
	// Now is the clock. Nil means time.Now.
	Now func() time.Time
	// Log gets no addresses and no subjects. Nil means slog.Default.
	Log *slog.Logger
}

// Site is the configuration in force. No method blocks.
type Site interface {
	// URL returns the address of the console, "https://filter.example.test", or "" if people
	// cannot reach it. Then no digests are sent.
	URL() string
	// Sender returns the From address of digests.
	Sender() string
	// Mailbox returns the mailbox that an address belongs to: aliases are resolved, and "+shop"
	// is removed.
	Mailbox(address string) string
	// Addresses returns a mailbox and the aliases that stand for it.
	Addresses(mailbox string) []string
	// Quarantine returns where a route sends a mailbox's quarantined mail: an address, or the
	// route's name.
	Quarantine(mailbox string) string
	// Listed returns what all lists for a mailbox say now about a sender.
	Listed(mailbox, sender string, peer netip.Addr) policy.Listing
	// Plan returns when a mailbox gets digests.
	Plan(mailbox string) Plan
	// Plans returns the plans of all mailboxes, each once.
	Plans() []Plan
}

// Mail searches outcomes. *tracking.Log implements it.
type Mail interface {
	Search(ctx context.Context, q tracking.Query) (tracking.Result, error)
}

// Records are people's decisions. *settings.Book implements it.
type Records interface {
	Get(owner, kind, name string) (settings.Record, bool)
	Put(ctx context.Context, who string, changes ...settings.Change) error
}

// Pods are this pod and the others, with the registers that they share. *cluster.Peer implements
// it.
type Pods interface {
	Members() []cluster.Member
	Remembers() time.Duration
	Get(kind byte, key [16]byte) (value []byte, ok bool)
	Put(kind byte, key [16]byte, value []byte, life time.Duration)
}

// A Desk lists held mail and carries out what people decide about it.
type Desk struct {
	Config
	needs
	rounds

	opened time.Time
}

// New returns a Desk. Its Site, Records and Pods must not be replaced afterwards.
func New(c Config) *Desk {
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Log == nil {
		c.Log = slog.Default()
	}
	d := &Desk{Config: c, needs: needsOf(c), opened: c.Now()}
	d.backlog.looking, d.backlog.asked = make(chan struct{}, 1), make(chan time.Time, 1)
	d.contacts.misses = map[string]int{}
	d.pods.Handle(logbookCall, d.answerLogbook)
	return d
}

// ErrGone means that the message is not, or no longer, held for the mailbox.
var ErrGone = errors.New("not held")

// ErrUnknown means that the message was not found, but may be held all the same: a pod or a store did
// not answer.
var ErrUnknown = errors.New("not known whether it is held")
