package encryption

import (
	"bytes"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"sluice/internal/pemfile"
)

// leastBits is the least length of a recipient's RSA or ElGamal key: 2,048 bits (RFC 8551 section 4.4).
const leastBits = 2048

// A Key is what a recipient's mail is encrypted to. It has one of the two fields.
type Key struct {
	pgp         *openpgp.Entity
	certificate *x509.Certificate
}

var (
	errNoKey   = errors.New("neither an OpenPGP key nor a certificate, or a damaged one")
	errPrivate = errors.New("this is a private key; give only the public key or the certificate")
)

// ParseKey reads a file with one OpenPGP public key, or with a certificate in PEM, DER or PKCS #7. An
// expired or revoked key is no error: see Fault.
func ParseKey(file []byte) (*Key, error) {
	if certificates := pemfile.ParseCertificates(file); len(certificates) > 0 {
		return chooseCertificate(certificates)
	}
	if bytes.Contains(file, []byte("PRIVATE KEY")) {
		return nil, errPrivate
	}
	entities, err := parseEntities(file)
	switch {
	case err != nil:
		return nil, err
	case len(entities) > 1:
		return nil, fmt.Errorf("there are %d keys; export only the recipient's", len(entities))
	case entities[0].PrivateKey != nil:
		return nil, errPrivate
	}
	if k, ok := entities[0].EncryptionKey(time.Now()); ok {
		bits, _ := k.PublicKey.BitLength()
		if slices.Contains(byFactoring, k.PublicKey.PubKeyAlgo) && bits < leastBits {
			return nil, tooShort(int(bits))
		}
	}
	return &Key{pgp: entities[0]}, nil
}

// byFactoring are the algorithms to which leastBits applies.
var byFactoring = []packet.PublicKeyAlgorithm{packet.PubKeyAlgoRSA, packet.PubKeyAlgoRSAEncryptOnly, packet.PubKeyAlgoElGamal}

func tooShort(bits int) error {
	return fmt.Errorf("the key has %d bits, but needs %d", bits, leastBits)
}

// parseEntities returns at least one OpenPGP key.
func parseEntities(file []byte) (all openpgp.EntityList, err error) {
	file = bytes.TrimPrefix(file, []byte("\uFEFF"))
	switch bytes.Count(file, []byte("-----BEGIN PGP ")) {
	case 0:
		all, err = openpgp.ReadKeyRing(bytes.NewReader(file))
	case 1:
		all, err = openpgp.ReadArmoredKeyRing(bytes.NewReader(file))
	default: // the library would ignore the others, and one may be a revocation
		return nil, errors.New("there are several blocks; import them all into GnuPG, and export the key again")
	}
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", errNoKey, err)
	}
	if len(all) == 0 {
		return nil, errNoKey
	}
	return all, nil
}

// chooseCertificate returns the recipient's own certificate in a chain.
func chooseCertificate(all []*x509.Certificate) (*Key, error) {
	if len(all) > 1 { // alone it may be an authority's, as self-signed ones are
		all = slices.DeleteFunc(all, func(c *x509.Certificate) bool { return c.IsCA })
	}
	if len(all) != 1 {
		return nil, errors.New("there are several certificates; give only the recipient's")
	}
	c := all[0]
	switch public, ok := c.PublicKey.(*rsa.PublicKey); {
	case !ok:
		return nil, errors.New("only certificates with an RSA key are supported")
	case public.N.BitLen() < leastBits:
		return nil, tooShort(public.N.BitLen())
	case c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageKeyEncipherment == 0:
		return nil, errors.New("the certificate is not for encryption: its key usage lacks keyEncipherment")
	}
	return &Key{certificate: c}, nil
}

// Fault returns why nothing can be encrypted to k at a time, such as "has expired", or "".
func (k *Key) Fault(now time.Time) string {
	const expired, early, revoked = "has expired", "is not valid yet", "is revoked"
	if c := k.certificate; c != nil {
		switch {
		case now.After(c.NotAfter):
			return expired
		case now.Before(c.NotBefore):
			return early
		}
		return ""
	}
	if _, ok := k.pgp.EncryptionKey(now); ok {
		return ""
	}
	self, identity := k.pgp.PrimarySelfSignature()
	subkeys := slices.DeleteFunc(slices.Clone(k.pgp.Subkeys), func(s openpgp.Subkey) bool { return !s.Sig.FlagEncryptCommunications })
	isLeft := func(s openpgp.Subkey) bool { return !s.Revoked(now) }
	switch {
	case k.pgp.Revoked(now), identity != nil && identity.Revoked(now), len(subkeys) > 0 && !slices.ContainsFunc(subkeys, isLeft):
		return revoked
	case self == nil, len(subkeys) == 0 && !self.FlagEncryptCommunications:
		return "is not for encryption"
	case now.Before(self.CreationTime):
		return early
	}
	return expired
}

// notice is how long before its end a key is reported: 30 days, as its owner must send the new one.
const notice = 30 * 24 * time.Hour

// Warning returns Fault, or else that k expires soon and on which day, or "". usable reports that
// there is no fault yet.
func (k *Key) Warning(now time.Time) (text string, usable bool) {
	if fault := k.Fault(now); fault != "" || k.Fault(now.Add(notice)) == "" {
		return fault, fault == ""
	}
	// An OpenPGP key has many dates, and only the library knows which of them counts.
	at := func(seconds int) time.Time { return now.Add(time.Duration(seconds) * time.Second) }
	end := at(sort.Search(int(notice.Seconds()), func(s int) bool { return k.Fault(at(s)) != "" }))
	return "expires on " + end.UTC().Format(time.DateOnly), true
}
