package acme

import (
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
)

// An object's name is this prefix, with the version of the format, the end of the certificate, and a hash of it.
// Objects are never deleted: a year has about six.
const (
	prefix     = "certificates/1/"
	timeLayout = "20060102T150405"
)

// A chain is what an order has brought. A store has it as JSON. That is sealed, although it is public, so that nobody
// who can only write to a store chooses what we offer.
type chain struct {
	For      string `json:"for"`                // the id of the Settings
	Replaces string `json:"replaces,omitempty"` // the name of the chain that was renewed
	PEM      string `json:"chain"`

	name string
	der  [][]byte
	leaf *x509.Certificate
}

// parse sets the other fields by PEM.
func (c *chain) parse() (err error) {
	for block, rest := pem.Decode([]byte(c.PEM)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			c.der = append(c.der, block.Bytes)
		}
	}
	if len(c.der) == 0 {
		return errors.New("the chain has no certificate")
	}
	if c.leaf, err = x509.ParseCertificate(c.der[0]); err != nil {
		return err
	}
	sum := sha256.Sum256(c.der[0])
	c.name = fmt.Sprintf("%s%s-%x", prefix, c.leaf.NotAfter.UTC().Format(timeLayout), sum[:8])
	return nil
}

// findKey returns the one of keys that the chain is for, or nil.
func (c *chain) findKey(keys []crypto.Signer) crypto.Signer {
	for _, key := range keys {
		if key.Public().(interface{ Equal(crypto.PublicKey) bool }).Equal(c.leaf.PublicKey) {
			return key
		}
	}
	return nil
}

func (c *chain) certificate(s *Settings) tls.Certificate {
	return tls.Certificate{Certificate: c.der, PrivateKey: c.findKey(s.Keys), Leaf: c.leaf}
}

// An archive has the chains in the stores, and those that are still to be written. It serves one goroutine.
type archive struct {
	objects sealed.Objects
	known   map[string]*chain // by name; nil for an object that cannot be opened
	listed  []string          // the names that the stores had at the last look
}

func newArchive(stores store.Set, keys seal.Keys) *archive {
	return &archive{objects: sealed.Objects{Stores: stores, Keys: keys}, known: map[string]*chain{}}
}

// look reads the chains that are new and have not expired. An error means that the stores may have more. One store's
// answer is enough, or a single broken one would let the certificate expire.
func (a *archive) look(ctx context.Context, now time.Time) error {
	expired := prefix + now.UTC().Format(timeLayout)
	maps.DeleteFunc(a.known, func(name string, _ *chain) bool { return name < expired })
	names, err := a.objects.List(ctx, prefix, expired)
	if len(store.Failed(err)) == len(a.objects.Stores.Stores()) {
		return err
	}
	a.listed, err = names, nil
	for _, name := range names {
		if _, is := a.known[name]; !is {
			err = errors.Join(err, a.read(ctx, name))
		}
	}
	return err
}

func (a *archive) read(ctx context.Context, name string) error {
	err := a.objects.Get(ctx, name, func(content []byte) error {
		if c := new(chain); json.Unmarshal(content, c) == nil && c.parse() == nil {
			a.known[name] = c
			return nil
		}
		return sealed.ErrUnopened
	})
	if errors.Is(err, sealed.ErrUnopened) || errors.Is(err, store.ErrNone) {
		a.known[name], err = nil, nil
	}
	return err
}

// keep writes a chain, unless the stores had it at the last look.
func (a *archive) keep(ctx context.Context, c *chain) error {
	if slices.Contains(a.listed, c.name) {
		return nil
	}
	content, _ := json.Marshal(c) // it has only texts
	return a.objects.Put(ctx, c.name, content, 1)
}

// choose returns the chain for s that ends last, or else that of earlier settings whose key is still there, or nil.
func (a *archive) choose(s *Settings) (best *chain) {
	replaced := map[string]bool{} // it may have been revoked, and still end last
	for _, c := range a.known {
		if c != nil {
			replaced[c.Replaces] = true
		}
	}
	id := s.id()
	for _, name := range slices.Sorted(maps.Keys(a.known)) {
		if c := a.known[name]; c != nil && !replaced[name] && c.findKey(s.Keys) != nil && (best == nil || c.For == id || best.For != id) {
			best = c
		}
	}
	return best
}

// Find returns the certificate that pods with these settings offer: one from the stores, or else a self-signed one.
func Find(ctx context.Context, s *Settings, stores store.Set, keys seal.Keys) (tls.Certificate, error) {
	a := newArchive(stores, keys)
	err := a.look(ctx, time.Now())
	if c := a.choose(s); c != nil {
		return c.certificate(s), nil
	}
	return s.SelfSigned(time.Now()), err
}
