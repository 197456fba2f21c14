package daemon

import (
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestSpooledMailCountsAsWaiting(t *testing.T) {
	s := startFateSite(t, false)
	s.file = strings.Replace(s.file, "tls: none", "tls: none, spool: {after: 0s}", 1)
	s.restart()
	s.ops = signIn(t, s.Proxy, "operator", "")
	s.send(annAtSchool) // the spool takes mail only for known mailboxes
	s.stopServer()
	id := s.send(annAtSchool)
	smtptest.Await(t, smtptest.Patience, "the spool's count", func() bool { return s.site.CountWaiting("school") == 1 })
	h := s.status.gatherStatus(t.Context()).Mail
	if h.Waiting != 1 || h.Tenants["school"].Waiting != 1 {
		t.Errorf("%+v", h)
	}
	s.ops.see("GET "+h.List("school")[2].Path, id)
}
