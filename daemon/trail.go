package daemon

import (
	"io"
	"net/http"
	"time"

	"sluice/config/tenant/audit"
	"sluice/daemon/site"
	"sluice/policy"
	"sluice/tracking/maillog"
)

// newTrail returns the part that logs sign-ins, changes and access.
func newTrail(conf site.Config, out io.Writer, here *site.Site, records *maillog.Recorder) *audit.Trail {
	return audit.New(audit.Config{
		Out: out, Format: conf.Log.Format, Program: conf.Log.SyslogName, Now: time.Now,
		Privacy: func() audit.Privacy {
			now, addresses := here.Config().Privacy, records.Privacy()
			return audit.Privacy{Level: now.Level, ClientIP: now.ClientIP, AppendAddress: addresses.AppendAddress}
		},
	})
}

// logCommand writes the trail's lines for what a request at the admin address has changed. A change without an owner
// is for the whole installation, or for its tenant.
func logCommand(here *site.Site, r *http.Request, changes ...audit.Change) {
	for i, c := range changes {
		if c.Owner == "" {
			changes[i].Owner = policy.TenantOwner + c.Tenant
		}
	}
	here.Trail().Changed(audit.ActorOf(r, site.CommandName), audit.Summarise(changes)...)
}

// describeDoing returns the value of a change that teaches something, or takes that back.
func describeDoing(value string, undo bool) string {
	if undo {
		return "undone"
	}
	return value
}
