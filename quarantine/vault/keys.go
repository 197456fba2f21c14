package vault

import (
	"cmp"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"filippo.io/age"

	"sluice/internal/lowercase"
)

const (
	oneDay        = 24 * time.Hour
	defaultHeld   = 15 * oneDay
	defaultCopies = 14 * oneDay
)

// A key is one of Settings.Keys.
type key struct {
	id       string // keyIDSize characters
	hashKey  []byte
	identity age.Identity
	// recipient is as secret as identity: whoever has it can write cards.
	recipient age.Recipient
}

// A keyring is Settings, parsed. It never changes.
type keyring struct {
	keys         []*key // the first seals
	owners       []age.Identity
	sealTo       map[string][]age.Recipient
	held, copies time.Duration
}

// NewKey returns the text of a new key file. Unlike age-keygen, it leaves out the public half.
func NewKey() (string, error) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return "", err
	}
	return "# A key for vault.key. Without it, the mail that it has sealed is lost.\n" + identity.String() + "\n", nil
}

// CheckKey returns an error if text is not that of a key file. The error quotes nothing of it.
func CheckKey(text string) error {
	_, err := parseIdentities(text)
	return err
}

// CheckSealTo returns an error if no copy can be sealed to these public keys.
func CheckSealTo(publicKeys []string) error {
	_, err := parseRecipients(publicKeys)
	return err
}

func parseIdentities(text string) ([]age.Identity, error) {
	identities, err := age.ParseIdentities(strings.NewReader(strings.TrimSpace(text)))
	if err != nil { // it may quote a part of the key
		return nil, errors.New(`this is not a secret key of age ("AGE-SECRET-KEY-1…")`)
	}
	return identities, nil
}

func parseRecipients(publicKeys []string) ([]age.Recipient, error) {
	var all []age.Recipient
	for i, text := range publicKeys {
		some, err := age.ParseRecipients(strings.NewReader(strings.TrimSpace(text)))
		if err != nil { // it would quote a secret key that was written here by mistake
			return nil, fmt.Errorf(`key %d is not a public key of age ("age1…"); "age-keygen -y FILE" prints one`, i+1)
		}
		all = append(all, some...)
	}
	if len(all) > 0 {
		if _, err := age.Encrypt(io.Discard, all...); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func newKeyring(s Settings) (*keyring, error) {
	if len(s.Keys) == 0 {
		return nil, errors.New("a vault needs a key")
	}
	if s.Held < 0 || s.Copies < 0 {
		return nil, errors.New("the time for which mail is kept cannot be negative")
	}
	r := &keyring{held: cmp.Or(s.Held, defaultHeld), copies: cmp.Or(s.Copies, defaultCopies), sealTo: map[string][]age.Recipient{}}
	for i, text := range s.Keys {
		if err := r.addKeys(text); err != nil {
			return nil, fmt.Errorf("key %d: %w", i+1, err)
		}
	}
	for _, text := range s.OwnerKeys {
		identities, err := parseIdentities(text)
		if err != nil {
			return nil, fmt.Errorf("the owner's key: %w", err)
		}
		r.owners = append(r.owners, identities...)
	}
	for tenant, publicKeys := range s.SealTo {
		recipients, err := parseRecipients(publicKeys)
		if err != nil {
			return nil, fmt.Errorf("seal_to of %s: %w", tenant, err)
		}
		r.sealTo[tenant] = recipients
	}
	return r, nil
}

func (r *keyring) addKeys(text string) error {
	identities, err := parseIdentities(text)
	if err != nil {
		return err
	}
	for _, identity := range identities {
		k, err := newKey(identity)
		if err != nil {
			return err
		}
		switch other := r.find(k.id); {
		case other == nil:
			r.keys = append(r.keys, k)
		case !hmac.Equal(other.hashKey, k.hashKey):
			return errors.New("by chance it has the same short id as an earlier key; make another")
		}
	}
	return nil
}

func newKey(identity age.Identity) (*key, error) {
	k := &key{identity: identity}
	var secret string
	switch identity := identity.(type) {
	case *age.X25519Identity:
		secret, k.recipient = identity.String(), identity.Recipient()
	case *age.HybridIdentity:
		secret, k.recipient = identity.String(), identity.Recipient()
	default:
		return nil, errors.New("this kind of key is not supported")
	}
	var err error
	if k.hashKey, err = hkdf.Key(sha256.New, []byte(secret), nil, "sluice vault 1 names", sha256.Size); err != nil {
		return nil, err
	}
	k.id = k.hash("key", "", keyIDSize)
	return k, nil
}

func (k *key) hash(kind, text string, size int) string {
	mac := hmac.New(sha256.New, k.hashKey)
	mac.Write([]byte(kind + "\x00" + text))
	return hex.EncodeToString(mac.Sum(nil)[:size/2])
}

func (k *key) hashTenant(name string) string {
	return k.id + k.hash("tenant", name, hashSize-keyIDSize)
}

func (k *key) hashAddress(address string) string {
	return k.hash("box", lowercase.String(address), hashSize)
}

// find returns the key with an id, or nil.
func (r *keyring) find(id string) *key {
	for _, k := range r.keys {
		if k.id == id {
			return k
		}
	}
	return nil
}

// chooseRecipients returns those who can open a new card.
func (v *Vault) chooseRecipients(r *keyring, shelf Shelf, tenant string) (_ []age.Recipient, err error) {
	owners := r.sealTo[tenant]
	if shelf == Copy && v.sealTo != nil {
		if publicKeys, isSet := v.sealTo(tenant); isSet {
			if owners, err = parseRecipients(publicKeys); err != nil {
				return nil, fmt.Errorf("seal_to: %w", err)
			}
		}
	}
	if shelf == Copy && len(owners) > 0 {
		return owners, nil
	}
	return []age.Recipient{r.keys[0].recipient}, nil
}

func (r *keyring) keep(s Shelf) time.Duration {
	switch s {
	case Held:
		return r.held
	case Copy:
		return r.copies
	}
	return 0
}
