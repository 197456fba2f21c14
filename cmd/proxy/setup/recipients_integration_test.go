//go:build integration

package setup

import (
	"fmt"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestCheckQuotesPostfixThatIsClosedToUs(t *testing.T) {
	for restriction, isClosed := range map[string]bool{"reject": true, "permit": false} {
		t.Run(restriction, func(t *testing.T) {
			p := smtptest.StartPostfix(t, smtptest.PostfixOptions{Settings: map[string]string{"mynetworks": "127.0.0.0/8", "smtpd_client_restrictions": restriction}})
			t.Setenv("TMPDIR", t.TempDir())
			if got, _ := checkRecipients(t, p.Addr, ""); len(got) > 0 != isClosed || strings.Contains(fmt.Sprint(got), "Client host rejected") != isClosed {
				t.Error(got)
			}
		})
	}
}
