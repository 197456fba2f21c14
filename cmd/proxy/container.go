package main

import (
	"context"
	"errors"
	"time"

	"sluice/cmd/proxy/internal/setup"
)

type containerCommand struct {
	Check bool `help:"Only write and check the files, and fail if the mail server does not answer."`
}

// Help is printed below the flags.
func (*containerCommand) Help() string {
	return "It needs SETUP_DOMAINS and SETUP_SERVER. Other flags of setup are variables too: SETUP_DNS_LISTS stands for --dns-lists. See containers.md."
}

// serverRetry is how often a container that starts tries its mail server: every 3 s.
const serverRetry = 3 * time.Second

func (c *containerCommand) Run(a *app) error {
	var retry <-chan time.Time
	if !c.Check {
		retry = time.Tick(serverRetry)
	}
	ctx, stop := catchInterrupt(a.ctx)
	err := setup.PrepareContainer(ctx, setup.ThisHost(), a.environ, retry, a.stderr)
	if err == nil {
		err = ctx.Err()
	}
	stop()
	switch {
	case errors.Is(err, context.Canceled) && !c.Check:
		return nil // it was stopped
	case err != nil:
		return err
	case c.Check:
		return (&checkConfigCommand{File: setup.ConfigFile}).Run(a)
	}
	return (&runCommand{Config: setup.ConfigFile}).Run(a)
}
