package encryption

import (
	"bytes"
	"errors"
	"io"
	"slices"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// PrivateKeys are OpenPGP keys that decrypt. Expired and revoked ones do, too.
type PrivateKeys openpgp.EntityList

// ParsePrivateKeys reads a file with OpenPGP private keys.
func ParsePrivateKeys(file []byte) (PrivateKeys, error) {
	if bytes.Contains(file, []byte("-----BEGIN ")) && !bytes.Contains(file, []byte("-----BEGIN PGP ")) {
		return nil, errors.New("only OpenPGP keys are supported; S/MIME mail is not opened")
	}
	all, err := parseEntities(file)
	if err != nil {
		return nil, err
	}
	for _, e := range all {
		if e.PrivateKey == nil {
			return nil, errors.New(`this is a public key; "gpg --export-secret-keys" prints the private one`)
		}
		keys := listDecrypting(openpgp.EntityList{e})
		if len(keys) == 0 {
			return nil, errors.New("there is no private key for encryption; it may be on a smart card")
		}
		if slices.ContainsFunc(keys, func(k openpgp.Key) bool { return k.PrivateKey.Encrypted }) {
			return nil, errors.New(`the key has a passphrase; remove it from a copy with "gpg --passwd"`)
		}
	}
	return PrivateKeys(all), nil
}

// listDecrypting returns the keys for encryption whose private half is there.
func listDecrypting(all openpgp.EntityList) []openpgp.Key {
	keys := all.DecryptionKeys() // only subkeys
	for _, e := range all {
		if self, _ := e.PrimarySelfSignature(); self != nil && self.FlagEncryptCommunications {
			keys = append(keys, openpgp.Key{Entity: e, PublicKey: e.PrimaryKey, PrivateKey: e.PrivateKey, SelfSignature: self})
		}
	}
	return slices.DeleteFunc(keys, func(k openpgp.Key) bool { return k.PrivateKey == nil || k.PrivateKey.Dummy() })
}

// mostTries is the number of private operations for one pass: 32. A sender can ask for one with every
// few hundred octets, and with RSA each takes milliseconds.
const mostTries = 32

// A rationed is an openpgp.KeyRing that gives out at most mostTries keys.
type rationed struct {
	keys  []openpgp.Key
	given int
}

func (r *rationed) give(keys []openpgp.Key) []openpgp.Key {
	keys = keys[:min(len(keys), mostTries-r.given)]
	r.given += len(keys)
	return keys
}

func (r *rationed) KeysById(id uint64) []openpgp.Key {
	return r.give(slices.DeleteFunc(slices.Clone(r.keys), func(k openpgp.Key) bool { return k.PublicKey.KeyId != id }))
}

// DecryptionKeys is asked for a recipient whom the message does not name.
func (r *rationed) DecryptionKeys() []openpgp.Key { return r.give(r.keys) }

// KeysByIdUsage returns nothing, as signatures are not verified.
func (r *rationed) KeysByIdUsage(uint64, byte) []openpgp.Key { return nil }

// errClosed stands for every reason why a message is not opened. Whoever could tell them apart could
// learn the text of somebody else's message by sending changed copies of it.
var errClosed = errors.New("not opened")

// decrypt writes the content of an OpenPGP message to w, and returns its size. Damage shows only after
// the last octet, so nothing that w has got may be used unless the error is nil.
func decrypt(w io.Writer, message pieces, keys []openpgp.Key, limit int64) (int64, error) {
	var readers []io.Reader
	for _, p := range message {
		readers = append(readers, bytes.NewReader(p))
	}
	in := io.MultiReader(readers...)
	if head, _ := message.cut(1); len(head) == 0 || head[0]&0x80 == 0 { // else a packet begins
		block, err := armor.Decode(in)
		if err != nil {
			return 0, errClosed
		}
		in = block.Body
	}
	details, err := openpgp.ReadMessage(in, &rationed{keys: keys}, nil, &packet.Config{MaxDecompressedMessageSize: &limit})
	if err != nil || !details.IsEncrypted {
		return 0, errClosed
	}
	n, err := io.Copy(w, io.LimitReader(details.UnverifiedBody, limit+1))
	if err != nil || n > limit {
		return 0, errClosed
	}
	return n, nil
}
