package assemble

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"sluice/policy"
	"sluice/stream/encryption"
)

// Ciphers has the keys of relay.encrypt.
type Ciphers struct {
	Directory encryption.Directory
	Files     []KeyFile // of the directory, each once
}

// A KeyFile is a recipient's key, and where it was read.
type KeyFile struct {
	Name string
	Key  *encryption.Key
}

// checkEncryption reads the keys into l.Ciphers. A key that has expired is only a warning: it must not
// keep a pod from starting, and its recipient's mail waits.
func (l *Loaded) checkEncryption() {
	l.Ciphers = new(Ciphers)
	known := map[string]*encryption.Key{}
	for i, c := range l.Relay.Encrypt {
		path := fmt.Sprintf("relay.encrypt[%d]", i)
		if known[c.Key] == nil {
			known[c.Key] = l.readRecipientKey(path+".key", c.Key)
			if known[c.Key] == nil {
				continue
			}
		}
		to, err := policy.Mailbox{Domain: c.To}, error(nil)
		if strings.Contains(c.To, "@") {
			to, err = policy.ParseMailbox(c.To)
		}
		if err == nil {
			err = l.Ciphers.Directory.Add(c.Tenant, to, c.Key, known[c.Key])
		}
		if err != nil && !l.Faulty(path+".to") {
			l.Errorf(path+".to", `"to": %v`, err)
		}
		l.checkEncryptedTenant(path, c.Tenant)
	}
}

// checkEncryptedTenant refuses an entry that has no tenant although all clients have one. It looks like
// one for everybody, and their mail would leave in clear.
func (l *Loaded) checkEncryptedTenant(path, tenant string) {
	for _, c := range l.Relay.Clients {
		if c.Tenant == "" {
			return
		}
	}
	if tenant == "" && len(l.Relay.Clients) > 0 {
		l.Errorf(path, `needs "tenant": without one it is for no relay client's mail`)
	}
}

// readRecipientKey returns the key in a file, or nil after an error.
func (l *Loaded) readRecipientKey(path, name string) *encryption.Key {
	file, ok := l.ReadKeyFile(path, name)
	if !ok {
		return nil
	}
	k, err := encryption.ParseKey(file)
	if err != nil {
		l.Errorf(path, "%s: %v", name, err)
		return nil
	}
	if text, _ := k.Warning(time.Now()); text != "" {
		l.Warnf(path, "%s: the key %s; without a valid one, mail for its recipients is deferred", name, text)
	}
	l.DependsOn(name, sha256.Sum256(file))
	l.Ciphers.Files = append(l.Ciphers.Files, KeyFile{name, k})
	return k
}
