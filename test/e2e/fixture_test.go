package e2e

import (
	"context"

	"sluice/cmd/proxy/cli"
	"sluice/daemon/assemble"
	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/test/clitest"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

const (
	guardedMessage  = proxytest.GuardedMessage
	baseConfig      = proxytest.BaseConfig
	storeSecret     = proxytest.StoreSecret
	twoTenants      = proxytest.TwoTenants
	lure            = proxytest.Lure
	smartHostConfig = proxytest.SmartHostConfig
	patience        = smtptest.Patience
)

var (
	goodConfig      = proxytest.GoodConfig
	writeFile       = proxytest.WriteFile
	page            = proxytest.ReadFile
	path            = proxytest.Path
	vaultKeyFile    = proxytest.VaultKeyFile
	makeCertificate = proxytest.MakeCertificate
	mailOf          = proxytest.MailOf
	scanned         = proxytest.Scanned
	askAdmin        = proxytest.AskAdmin
	mustLoad        = clitest.MustLoad
	lineOf          = clitest.LineOf
	lf              = clitest.LF
)

var (
	program   = proxytest.Program(cli.Run)
	command   = program.Command
	startHost = program.StartHost
)

type (
	logBuffer = proxytest.LogBuffer
	host      = proxytest.Host
)

// chain returns the chain of incoming mail. It ends with these engines, if any, and the extra modules.
func chain(l *assemble.Loaded, shared assemble.Shared, engines *antivirus.Module, extra ...filter.Entry) (*filter.Chain, error) {
	if engines != nil {
		shared.Extra = []filter.Entry{{Module: engines, Deadline: engines.Deadline(), OnFailure: engines.OnFailure()}}
	}
	shared.Extra = append(shared.Extra, extra...)
	built, err := l.Build(context.Background(), shared)
	return built.Incoming.Chain, err
}
