//go:build integration

package e2e

import (
	"fmt"
	"testing"

	"sluice/filter/antivirus"
	"sluice/filter/literal"
	"sluice/test/smtptest"
)

// TestQuarantineOfAnEngineBeyondTheWindow runs setAsideLate with a real clamd.
func TestQuarantineOfAnEngineBeyondTheWindow(t *testing.T) {
	clamd := smtptest.StartClamd(t, literal.EICAR(), "")
	setAsideLate(t, antivirus.RuleInfected, fmt.Sprintf("antivirus: {engines: [{name: clamav, address: %q}]}\n", clamd.Addr),
		[]byte(smtptest.VirusMark+"-bad"))
}
