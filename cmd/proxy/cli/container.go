package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
	"time"

	"sluice/cmd/proxy/setup"
	"sluice/daemon"
)

type containerCommand struct {
	Check bool `help:"Only write and check the files, test a new language model, and fail if the mail server does not answer or if MTA-STS or TLSA rule out the certificate."`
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
	ctx, stop := setup.CatchInterrupt(a.ctx)
	model, err := setup.PrepareContainer(ctx, setup.ThisHost(), a.environ, retry, a.stderr)
	if model != nil && c.Check && err == nil {
		model.Await(ctx, nil, a.stdout)
	}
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
	signals := daemon.CatchSignals()
	var testing sync.WaitGroup
	defer testing.Wait()
	ctx, stop = context.WithCancel(a.ctx)
	defer stop()
	if model != nil {
		testing.Go(func() { reloadOncePassed(ctx, model, signals, a.stderr) })
	}
	return (&runCommand{Config: setup.ConfigFile}).serve(a, signals)
}

// reloadOncePassed runs beside the proxy, so that no mail waits for the test of a language model.
func reloadOncePassed(ctx context.Context, model *setup.UntestedLLM, signals chan<- os.Signal, out io.Writer) {
	if model.Await(ctx, time.After, out) {
		select {
		case signals <- syscall.SIGHUP:
		case <-ctx.Done():
		}
	}
}
