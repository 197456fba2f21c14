package daemon

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"testing"
	"time"

	"sluice/policy/problem"
	"sluice/stream/tls/acme"
	"sluice/test/smtptest"
)

func TestNewSiteHasOnlyAdvice(t *testing.T) {
	h := startHostWith(t, func(resolver, remote string) string {
		return writeBySetup(t, resolver, remote) + fmt.Sprintf("dns: {servers: [%q], timeout: 1m}\n", resolver)
	})
	smtptest.Await(t, smtptest.Patience, "the line about the key", func() bool { return h.hasProblem("does not confirm") })
	if all := h.status.gatherProblems(t.Context()); all[0].Severity != problem.Advice {
		t.Error(all)
	}
}

func TestFirstCertificateHasADay(t *testing.T) {
	began := time.Now()
	for _, c := range []struct {
		isIssued bool
		age      time.Duration
		want     problem.Severity
	}{{false, time.Minute, problem.Advice}, {false, 25 * time.Hour, problem.Warning}, {true, time.Minute, problem.Warning}} {
		var r report
		reportACME(acme.State{Certificate: tls.Certificate{Leaf: new(x509.Certificate)}, Issued: c.isIssued, Failure: errors.New("no address")}, began, began.Add(c.age), &r)
		if got := problem.Merge(r.Problems)[0]; got.Severity != c.want {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
