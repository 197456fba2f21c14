package signing

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/VictoriaMetrics/metrics"
	lru "github.com/hashicorp/golang-lru/v2"

	"sluice/mail/dkim"
	"sluice/mail/dnsname"
)

var (
	signed        = metrics.NewCounter(`sluice_dkim_messages_total{result="signed"}`)
	withoutKey    = metrics.NewCounter(`sluice_dkim_messages_total{result="no_key"}`)
	foreignAuthor = metrics.NewCounter(`sluice_dkim_messages_total{result="author"}`)
)

// A Keyring has the keys of one configuration. Many goroutines may use it at once.
type Keyring struct {
	keys     []*Key
	byDomain map[string][]*Key
	holderOf func(domain string) (tenant string, ours bool)
	connect  func() Resolver
	added    func(domain string) []Added // nil: there are none
	parsed   *lru.Cache[string, *addedSet]

	since    time.Time     // when it came into force
	looked   chan struct{} // closed when the DNS has been asked for all keys
	replaced chan struct{} // closed when next is set
	next     *Keyring
}

// NewKeyring returns a Keyring for keys, in the order of the configuration. holderOf is that of
// policy.Snapshot. connect returns a Resolver for one round of look-ups: it should have no cache, so
// that a reload finds a record that has just been published.
func NewKeyring(keys []*Key, holderOf func(domain string) (tenant string, ours bool), connect func() Resolver) *Keyring {
	r := &Keyring{
		keys: keys, byDomain: map[string][]*Key{}, holderOf: holderOf, connect: connect,
		looked: make(chan struct{}), replaced: make(chan struct{}),
	}
	for _, k := range keys {
		r.byDomain[k.Domain] = append(r.byDomain[k.Domain], k)
	}
	return r
}

// Keys returns all keys. The slice must not be changed.
func (r *Keyring) Keys() []*Key { return r.keys }

// KeysOf returns those of Keys that are for a domain itself.
func (r *Keyring) KeysOf(domain string) []*Key { return r.byDomain[domain] }

// Sign returns the signatures for a message from an author in a domain, or nothing if no key is for
// that domain. The caller must know that the message may be sent in that name; if not, domain is "".
func (r *Keyring) Sign(ctx context.Context, domain string, message [][]byte) ([]byte, error) {
	if domain == "" {
		foreignAuthor.Inc()
		return nil, nil
	}
	keys, added := r.findKeys(domain)
	if len(keys) == 0 {
		withoutKey.Inc()
		return nil, nil
	}
	if added != nil {
		added.look(ctx, r.connect)
	} else {
		r.awaitLook(ctx, keys)
	}
	var signers []dkim.Signer
	for _, k := range choose(keys) {
		signers = append(signers, k.Signer)
	}
	fields, err := dkim.Sign(message, time.Now(), signers...)
	if len(fields) > 0 {
		signed.Inc()
	}
	return fields, err
}

// NoteUse records that mail depends on the keys with which Sign signs for a domain.
func (r *Keyring) NoteUse(domain string) {
	keys, _ := r.findKeys(domain)
	for _, k := range choose(keys) {
		k.used.Store(true)
	}
}

// IsUsed reports whether NoteUse has been called for the key in this process.
func (k *Key) IsUsed() bool { return k.used.Load() }

// findKeys returns the keys of a domain, or of its nearest parent in the same tenant. A domain that
// is nobody's is the author only of our own mail, which may use the keys of any parent. The set is nil
// unless some of the keys were added.
func (r *Keyring) findKeys(domain string) ([]*Key, *addedSet) {
	tenant, ours := dnsname.FindNearest(domain, r.holderOf)
	for name := domain; name != ""; _, name, _ = strings.Cut(name, ".") {
		keys, added := r.byDomain[name], r.findAdded(name)
		if added != nil {
			keys = added.keys
		}
		if keys == nil {
			continue
		}
		holder, held := r.holderOf(name)
		if !held { // a tenant may have all below a domain, but not the domain itself
			holder, held = dnsname.FindNearest("_domainkey."+name, r.holderOf)
		}
		if !ours || held && holder == tenant {
			return keys, added
		}
	}
	return nil, nil
}

// choose returns those of a domain's keys that sign: for each algorithm the last that the DNS has
// confirmed, or else the first.
func choose(keys []*Key) (chosen []*Key) {
	for _, k := range keys {
		if i := slices.IndexFunc(chosen, k.hasAlgorithmOf); i < 0 {
			chosen = append(chosen, k)
		} else if k.isConfirmed() {
			chosen[i] = k
		}
	}
	return chosen
}

func (k *Key) hasAlgorithmOf(other *Key) bool { return k.Algorithm == other.Algorithm }

func (k *Key) isConfirmed() bool {
	seen := k.seen.Load()
	return seen != nil && seen.Status == dkim.Pass
}

// firstLookWait is how long after a start mail waits for the DNS: 3 s. Without it the first key would
// sign meanwhile, whose record may have been removed.
const firstLookWait = 3 * time.Second

// awaitLook waits for the first round of look-ups, if the choice among keys depends on it.
func (r *Keyring) awaitLook(ctx context.Context, keys []*Key) {
	left := time.Until(r.since.Add(firstLookWait))
	if left <= 0 || len(choose(keys)) == len(keys) || !slices.ContainsFunc(choose(keys), func(k *Key) bool { return !k.isConfirmed() }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	select {
	case <-r.looked:
	case <-ctx.Done():
	}
}

// A Fault is about a key that the DNS does not confirm.
type Fault struct {
	Key    *Key
	Reason string
	// Signs reports that the key signs all the same. If not, it waits for its turn.
	Signs bool
}

// Faults returns the keys that need their record. Those that a later key has replaced do not.
func (r *Keyring) Faults() (faults []Fault) {
	for _, k := range r.keys {
		seen := k.seen.Load()
		if seen == nil || seen.Status == dkim.Pass {
			continue
		}
		keys := r.byDomain[k.Domain]
		chosen := choose(keys)
		if active := chosen[slices.IndexFunc(chosen, k.hasAlgorithmOf)]; slices.Index(keys, active) <= slices.Index(keys, k) {
			faults = append(faults, Fault{Key: k, Reason: seen.Reason, Signs: active == k})
		}
	}
	return faults
}
