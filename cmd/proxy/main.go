package main

import (
	"context"
	"os"

	"sluice/cmd/proxy/cli"
	"sluice/cmd/proxy/setup"
	"sluice/filter/plugin"
)

// version is set by the linker in "make build" and in a release, from internal/version/describe.
var version = ""

func main() {
	plugin.ServeIfWorker()
	os.Exit(cli.Run(context.Background(), version, setup.ConfigFile, os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}
