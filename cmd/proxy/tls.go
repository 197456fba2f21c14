package main

import (
	"sluice/internal/cluster/acme"
)

// tlsCommands are the commands below "sluice tls".
type tlsCommands struct {
	Key tlsKeyCommand `cmd:"" help:"Print a new private key for acme.key."`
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
