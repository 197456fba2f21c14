package cli

import (
	"errors"
	"fmt"
	"strings"

	"sluice/mail/wire"
	"sluice/tracking/maillog"
)

// pseudonymCommand prints the pseudonyms that the log has instead of addresses.
type pseudonymCommand struct {
	Addresses []string `arg:"" name:"address" help:"Addresses as they stand in envelopes; <> is the null sender."`
	Config    string   `required:"" help:"Configuration file of the Sluice that wrote the log. Default: /etc/sluice/sluice.yaml." placeholder:"FILE"`
	configFlags
}

// Help is printed below the flags.
func (*pseudonymCommand) Help() string {
	return "It prints one line for each address. This example finds the messages from and to one address:\n\n" +
		"  grep -F \"$(sluice pseudonym ann@example.test)\" LOG\n\n" +
		"An alias has a different pseudonym from the mailbox that it leads to."
}

var (
	errNoAddresses = errors.New("the log says nothing of addresses, since privacy.level is none; " +
		"look for the id at the end of the reply that the sender got, or for the client's address and the time")
	errNoKey = errors.New("privacy.key is not set: each start of Sluice makes a key of its own, which nobody else knows. " +
		"Set it to at least 16 bytes, from \"openssl rand -hex 16\" say, and reload; what is logged from then on can be looked up. " +
		"For what is older look for the id at the end of the reply that the sender got, or for the client's address and the time")
)

func (c *pseudonymCommand) Run(a *app) error {
	conf, err := load(c.source(a, c.Config))
	if err != nil {
		return err
	}
	switch {
	case conf.Privacy.Level == "none":
		return errNoAddresses
	case conf.Privacy.Level != "full" && conf.Privacy.Key == "" && len(conf.TableSecrets()) == 0:
		return errNoKey
	}
	key := conf.KeyOfPseudonyms(nil)
	p := maillog.NewPrivacy(conf.Privacy, key[:])
	for _, text := range c.Addresses {
		var path wire.Path // the null sender's
		text = strings.Trim(text, "<>")
		if text != "" {
			var err error
			if path, err = wire.ParsePath(text); err != nil {
				return fmt.Errorf("%q is no address", text)
			}
		}
		fmt.Fprintf(a.stdout, "%s\n", p.AppendAddress(nil, path))
	}
	return nil
}
