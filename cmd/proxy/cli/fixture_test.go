package cli

import (
	"testing"

	"go.uber.org/goleak"

	"sluice/filter/plugin"
	"sluice/test/clitest"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

func TestMain(m *testing.M) {
	smtptest.StretchLimits()
	plugin.ServeIfWorker()
	goleak.VerifyTestMain(m)
}

const (
	baseConfig  = proxytest.BaseConfig
	storeSecret = proxytest.StoreSecret
)

var (
	goodConfig      = proxytest.GoodConfig
	writeFile       = proxytest.WriteFile
	page            = proxytest.ReadFile
	path            = proxytest.Path
	makeCertificate = proxytest.MakeCertificate
	mailOf          = proxytest.MailOf
	scanned         = proxytest.Scanned
	mustLoad        = clitest.MustLoad
	lineOf          = clitest.LineOf
)

var (
	command   = proxytest.Program(Run).Command
	startHost = proxytest.Program(Run).StartHost
)
