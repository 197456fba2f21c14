package cli

import (
	"fmt"
	"os"

	"sluice"
	"sluice/daemon"
	"sluice/daemon/assemble"
)

type runCommand struct {
	Config string `required:"" help:"Configuration file. Default: /etc/sluice/sluice.yaml." placeholder:"FILE"`
	configFlags
}

// Run serves until a signal ends it.
func (c *runCommand) Run(a *app) error { return c.serve(a, daemon.CatchSignals()) }

func (c *runCommand) serve(a *app, signals chan os.Signal) error {
	src := c.source(a, c.Config)
	conf, found := assemble.Load(src)
	errs, warnings := found.Split()
	if len(errs) > 0 {
		fmt.Fprintln(a.stderr, daemon.Anonymous(errs)) // a service manager logs it
		return exitCode(ExitFailed)
	}
	p, err := daemon.New(a.ctx, conf, daemon.Options{Source: src, Log: a.stdout, Version: a.build().Version, Manual: sluice.Manual, Signals: signals})
	if err != nil {
		return err
	}
	defer p.Close()
	p.LogRemarks(conf, warnings)
	return p.Serve(a.ctx)
}
