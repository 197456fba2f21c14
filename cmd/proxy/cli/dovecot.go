package cli

import "sluice/cmd/proxy/setup"

type dovecotCommands struct {
	Add    dovecotAddCommand    `cmd:"" help:"Set up this host's Dovecot to put tagged spam into Junk, and to report the mail that users move into or out of Junk."`
	Remove dovecotRemoveCommand `cmd:"" help:"Take out all that \"sluice dovecot add\" or setup has added for Dovecot."`
	Junk   dovecotJunkCommand   `cmd:"" help:"Move a message and its delivered copies from all inboxes to Junk, or back."`
}

type dovecotAddCommand struct {
	DryRun bool `help:"Only print the files, with their content, and the commands."`
}

func (c *dovecotAddCommand) Run(a *app) error {
	if c.DryRun {
		return setup.ShowDovecot(a.ctx, setup.ThisHost(), a.stdout)
	}
	ctx, stop := setup.CatchInterrupt(a.ctx)
	defer stop()
	return setup.AddDovecot(ctx, setup.ThisHost(), a.stdout)
}

type dovecotRemoveCommand struct{}

func (*dovecotRemoveCommand) Run(a *app) error {
	return setup.RemoveDovecot(a.ctx, setup.ThisHost(), a.stdout)
}
