package cli

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
	"strings"

	"sluice/stream/tls/acme"
	"sluice/stream/tls/tlspolicy"
)

// tlsCommands are the commands below "sluice tls".
type tlsCommands struct {
	Key     tlsKeyCommand     `cmd:"" help:"Print a new private key for acme.key."`
	Records tlsRecordsCommand `cmd:"" help:"Print the TLSA records of the keys in acme.key, or of the listeners' certificates, as lines of a zone file."`
}

type tlsKeyCommand struct {
	ECDSA bool `name:"ecdsa" help:"Make an ECDSA key instead of RSA with 2048 bits. Handshakes cost less, but some senders know only RSA."`
}

func (c *tlsKeyCommand) Run(a *app) error {
	makeKey := acme.MakeRSAKey
	if c.ECDSA {
		makeKey = acme.MakeECDSAKey
	}
	key, err := makeKey()
	if err != nil {
		return err
	}
	return a.print(string(key))
}

type tlsRecordsCommand struct {
	Config string `required:"" help:"Configuration file." placeholder:"FILE"`
	configFlags
}

func (c *tlsRecordsCommand) Run(a *app) error {
	l, err := load(c.source(a, c.Config))
	if err != nil {
		return err
	}
	var keys [][]byte
	if l.Order != nil {
		for _, key := range l.Order.Keys {
			public, _ := x509.MarshalPKIXPublicKey(key.Public()) // the key was checked
			keys = append(keys, public)
		}
	}
	us := l.NewTLSChecker(nil, tls.Certificate{})
	for _, cert := range slices.Concat(us.Listeners...) {
		if cert.Leaf != nil { // else it is the ordered one
			keys = append(keys, cert.Leaf.RawSubjectPublicKeyInfo)
		}
	}
	if len(keys) == 0 {
		return errors.New("there is neither acme.key nor a listener for incoming mail with a certificate")
	}
	var lines []string
	for _, host := range us.Hosts {
		for _, key := range keys {
			if line := tlspolicy.ZoneLine(host, key) + "\n"; !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	return a.print(strings.Join(lines, ""))
}
