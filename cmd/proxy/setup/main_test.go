package setup

import (
	"testing"

	"sluice/test/smtptest"
)

func TestMain(m *testing.M) {
	smtptest.StretchLimits()
	m.Run()
}
