package main

import (
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/console"
	"sluice/internal/outgoing/encryption"
	"sluice/policy"
)

// ciphers has the keys of relay.encrypt.
type ciphers struct {
	directory encryption.Directory
	files     []keyFile // of the directory, each once
}

type keyFile struct {
	name string
	key  *encryption.Key
}

// checkEncryption reads the keys into l.ciphers. A key that has expired is only a warning: it must not
// keep a pod from starting, and its recipient's mail waits.
func (l *loaded) checkEncryption() {
	l.ciphers = new(ciphers)
	known := map[string]*encryption.Key{}
	for i, c := range l.Relay.Encrypt {
		path := fmt.Sprintf("relay.encrypt[%d]", i)
		if known[c.Key] == nil {
			if known[c.Key] = l.readRecipientKey(path+".key", c.Key); known[c.Key] == nil {
				continue
			}
		}
		to, err := policy.Mailbox{Domain: c.To}, error(nil)
		if strings.Contains(c.To, "@") {
			to, err = policy.ParseMailbox(c.To)
		}
		if err == nil {
			err = l.ciphers.directory.Add(c.Tenant, to, c.Key, known[c.Key])
		}
		if err != nil && !l.Faulty(path+".to") {
			l.Errorf(path+".to", `"to": %v`, err)
		}
		l.checkEncryptedTenant(path, c.Tenant)
	}
}

// checkEncryptedTenant refuses an entry that has no tenant although all clients have one. It looks like
// one for everybody, and their mail would leave in clear.
func (l *loaded) checkEncryptedTenant(path, tenant string) {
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
func (l *loaded) readRecipientKey(path, name string) *encryption.Key {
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
	l.ciphers.files = append(l.ciphers.files, keyFile{name, k})
	return k
}

// problems returns the lines of the status page about the keys of recipients.
func (c *ciphers) problems(now time.Time) (all []console.Problem) {
	for _, f := range c.files {
		if text, usable := f.key.Warning(now); text != "" {
			all = append(all, console.Problem{
				What: "The encryption key " + f.name + " " + text, Soon: usable,
				Remedy: "Ask its owner for a new one, replace the file and reload. Without a valid key, mail for its recipients waits in your server's queue.",
			})
		}
	}
	return all
}

func (c *ciphers) writeGauges(w io.Writer) {
	var expiring, unusable uint64
	for _, p := range c.problems(time.Now()) {
		if p.Soon {
			expiring++
		} else {
			unusable++
		}
	}
	metrics.WriteGaugeUint64(w, `sluice_encryption_keys{state="expiring"}`, expiring)
	metrics.WriteGaugeUint64(w, `sluice_encryption_keys{state="unusable"}`, unusable)
}
