package daemon

import (
	"net/http"
	"time"

	"sluice/cmd/proxy/internal/site"
	"sluice/internal/tenant/audit"
	"sluice/policy"
)

// openTrail makes the part that logs sign-ins, changes and access.
func (p *Proxy) openTrail(conf site.Config) (service, error) {
	p.site.Parts.Trail = audit.New(audit.Config{
		Out: p.lines, Format: conf.Log.Format, Program: conf.Log.SyslogName, Now: time.Now,
		Privacy: func() audit.Privacy {
			now, addresses := p.site.Config().Privacy, p.recorder.log.Privacy()
			return audit.Privacy{Level: now.Level, ClientIP: now.ClientIP, AppendAddress: addresses.AppendAddress}
		},
	})
	return service{}, nil
}

// logCommand writes the trail's lines for what a request at the admin address has changed. A change without an owner
// is for the whole installation, or for its tenant.
func (p *Proxy) logCommand(r *http.Request, changes ...audit.Change) {
	for i, c := range changes {
		if c.Owner == "" {
			changes[i].Owner = policy.TenantOwner + c.Tenant
		}
	}
	p.site.Trail().Changed(audit.Actor{Who: site.CommandName, Peer: r.RemoteAddr}, audit.Summarise(changes)...)
}

// describeDoing returns the value of a change that teaches something, or takes that back.
func describeDoing(value string, undo bool) string {
	if undo {
		return "undone"
	}
	return value
}
