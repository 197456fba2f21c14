package encryption

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/VictoriaMetrics/metrics"
	"golang.org/x/text/unicode/norm"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
)

// RuleKey is the reason in the log for mail that waits because its recipient's key cannot be used.
const RuleKey = "outgoing.key"

var (
	madePGP   = metrics.NewCounter(`sluice_encryption_copies_total{result="openpgp"}`)
	madeSMIME = metrics.NewCounter(`sluice_encryption_copies_total{result="smime"}`)
	passed    = metrics.NewCounter(`sluice_encryption_copies_total{result="already"}`)
	deferred  = metrics.NewCounter(`sluice_encryption_copies_total{result="deferred"}`)
)

// A Directory has the keys of recipients. The zero Directory is empty. After the last Add, many
// goroutines may use it at once.
type Directory struct {
	names map[entry]string
	keys  map[string]*Key
}

// An entry is a tenant with an address, or with a domain if local is "".
type entry struct{ tenant, local, domain string }

func makeEntry(tenant string, to policy.Mailbox) entry {
	domain, err := policy.NormalDomain(strings.TrimSuffix(to.Domain, "."))
	if err != nil {
		domain = strings.ToLower(to.Domain)
	}
	return entry{tenant, strings.ToLower(norm.NFC.String(to.Local)), domain}
}

// Add gives a key to a tenant's recipient, or to a whole domain if to.Local is "". Recipients whose
// keys have the same name, which must not be empty, share a copy.
func (d *Directory) Add(tenant string, to policy.Mailbox, name string, k *Key) error {
	if d.names == nil {
		d.names, d.keys = map[entry]string{}, map[string]*Key{}
	}
	e := makeEntry(tenant, to)
	if _, twice := d.names[e]; twice {
		return errors.New("an earlier entry has the same tenant and recipient")
	}
	d.names[e], d.keys[name] = name, k
	return nil
}

// FindName is stream.Relay.CopyFor. It returns the name of the key of an address, or of that address
// without its +tag, or of its domain, or "".
func (d *Directory) FindName(tenant string, to policy.Mailbox) string {
	e := makeEntry(tenant, to)
	untagged, _, _ := strings.Cut(e.local, "+")
	for _, e.local = range [...]string{e.local, untagged, ""} {
		if name := d.names[e]; name != "" {
			return name
		}
	}
	return ""
}

// EncryptCopies is a step of stream.Relay.Prepare. Each copy with a name is encrypted, or is encrypted
// already, or gets a Refusal.
func (d *Directory) EncryptCopies(ctx context.Context, departure *stream.Departure) error {
	return d.encryptCopies(ctx, departure.Copies, departure.Reserve, time.Now())
}

func (d *Directory) encryptCopies(ctx context.Context, copies []*stream.Copy, reserve func(int64) error, now time.Time) error {
	room := &room{reserve: reserve}
	for _, c := range copies {
		if c.Name == "" || c.Refusal.Code != 0 {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		content, err := d.keys[c.Name].protect(c.Content, room, now)
		if err == nil {
			c.Content = content
			continue
		}
		deferred.Inc()
		c.Content, c.Refusal, c.Rule = nil, wire.ReplyFor(err), RuleKey
		if c.Refusal == wire.ReplyMemory {
			c.Rule = "smtp.memory"
		}
	}
	return nil
}

// protect returns the message as the owner of k may get it.
func (k *Key) protect(message net.Buffers, r *room, now time.Time) (net.Buffers, error) {
	e := divide(message)
	if mayBeEncrypted(e) {
		if err := r.needScratch(3 * e.body.size()); err != nil { // in one piece, and decoded twice
			return nil, err
		}
		if isEncrypted(e.inner, e.body.join(nil, 0)) {
			passed.Inc()
			return message, nil
		}
	}
	if fault := k.Fault(now); fault != "" {
		return nil, &wire.ReplyError{Reply: wire.Reply{
			Code: 451, Enhanced: "4.7.5", Text: "[" + RuleKey + "] Mail to this recipient must be encrypted, but the key " + fault,
		}}
	}
	if k.pgp != nil {
		return encryptPGP(e, k.pgp, r, now)
	}
	return encryptSMIME(e, k.certificate, r)
}

// A room counts the memory for the copies of one message.
type room struct {
	reserve func(int64) error
	scratch int64 // what is reserved for work; each copy in turn may use it
}

func (r *room) needScratch(n int64) error {
	if n <= r.scratch {
		return nil
	}
	err := r.reserve(n - r.scratch)
	if err == nil {
		r.scratch = n
	}
	return err
}
