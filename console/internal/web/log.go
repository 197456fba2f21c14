package web

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/config/tenant/audit"
	"sluice/console/backend"
	"sluice/policy"
)

// A Log writes the lines of the audit trail, and those about our own faults.
type Log struct {
	conf   *Config
	setup  *Setup
	rights *Rights
}

// Logger returns Config.Log.
func (c *Log) Logger() *slog.Logger { return c.conf.Log }

func (q *Call) actor() audit.Actor {
	return audit.ActorOf(q.Request, NameAuthor(q.Who.Name))
}

// SignIn writes the line for a session that begins.
func (c *Log) SignIn(q *Call, p *Person, by way) {
	s := audit.SignIn{Role: p.Highest().String(), Way: string(by), OK: true}
	s.Tenant, _ = c.setup.TenantOf(p.Mailbox)
	if p.Mailbox == "" {
		for tenant := range p.Tenants { // he has one at most
			s.Tenant = tenant
		}
	}
	c.conf.Site.Trail().SignIn(audit.Actor{Who: NameAuthor(p.Name), Peer: q.RemoteAddr}, s)
}

// NoSignIn writes the line for a sign-in that is refused. proven says whether a link or an issuer names the address.
func (c *Log) NoSignIn(peer, address string, by way, proven bool) {
	tenant, _ := c.setup.TenantOf(address)
	c.conf.Site.Trail().SignIn(audit.Actor{Who: NameAuthor(address), Peer: peer}, audit.SignIn{Tenant: tenant, Way: string(by), Claimed: !proven})
}

// isVisit reports whether records of a kind are about a visit to mail. These have lines of their own.
func isVisit(kind string) bool {
	return slices.Contains([]string{settings.Read, settings.Search, settings.Download, settings.Restore, settings.Erase}, kind)
}

// Access writes the line for a visit to a mailbox's mail. name is that of its record.
func (c *Log) Access(q *Call, mailbox, kind, name string) {
	if kind == settings.Search || strings.Contains(name, "@") {
		name = ""
	}
	tenant, _ := c.setup.TenantOf(mailbox)
	c.conf.Site.Trail().Access(q.actor(), audit.Access{Tenant: tenant, Owner: mailbox, Kind: kind, ID: name})
}

// RefusedAccess writes the line for a message that the visitor may not have. Its id is left out: it has not been
// checked, and may be anything.
func (c *Log) RefusedAccess(q *Call, mailbox, kind string) {
	if !c.rights.IsOwn(q.Who, mailbox) {
		tenant, _ := c.setup.TenantOf(mailbox)
		c.conf.Site.Trail().RefusedAccess(q.actor(), audit.Access{Tenant: tenant, Owner: mailbox, Kind: kind})
	}
}

// Changes writes the lines for changes that were saved.
func (c *Log) Changes(q *Call, saved []audit.Change) {
	saved = slices.DeleteFunc(saved, func(s audit.Change) bool { return isVisit(s.Kind) || s.Kind == backend.RejectionKind }) // these have other lines
	saved = audit.Summarise(c.withTenants(saved))
	c.conf.Site.Trail().Changed(q.actor(), saved...)
}

func (c *Log) withTenants(changes []audit.Change) []audit.Change {
	for i, change := range changes {
		if change.Kind == settings.Domain {
			changes[i].Tenant = cmp.Or(change.After, change.Before)
		} else if i > 0 && change.Owner == changes[i-1].Owner {
			changes[i].Tenant = changes[i-1].Tenant
		} else {
			changes[i].Tenant, _ = c.setup.TenantOf(change.Owner)
		}
	}
	return changes
}

// Refusal writes the line for a change, if err says that the visitor lacks the rights. A request gets one at most.
// The value is left out: it has not been checked, and may be anything.
func (c *Log) Refusal(q *Call, change settings.Change, err error) {
	f, _ := errors.AsType[*Failure](err)
	if q.Who == nil || q.refused || f == nil || f != ErrNotFound && !f.forRights && f.Status != http.StatusForbidden {
		return
	}
	q.refused = true
	if isVisit(change.Kind) {
		change.Name = ""
	}
	c.conf.Site.Trail().Refused(q.actor(), c.withTenants([]audit.Change{{Owner: change.Owner, Kind: change.Kind, Name: change.Name}})[0])
}

// logRefusedRequest is Refusal for a request that was refused before its changes were known. Their kind is then the
// first part of its path.
func (c *Log) logRefusedRequest(e *Endpoint, q *Call, err error) {
	if err == nil || e.Method == http.MethodGet || e.Path == "/mail" || e.Path == "/what-if" || e.Path == "/login" {
		return
	}
	kind, _, _ := strings.Cut(e.Path[1:], "/")
	owner := cmp.Or(q.PathValue("owner"), q.PathValue("mailbox"), q.PathValue("domain"))
	if name := q.PathValue("name"); name != "" {
		owner = policy.TenantOwner + name
	}
	c.Refusal(q, settings.Change{Owner: Plain(owner), Kind: kind}, err)
}

// FailureOf returns what to show for an error. Anything but a *failure is our fault, and logged.
func (c *Log) FailureOf(err error) *Failure {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f
	}
	c.conf.Log.Error("console request failed", "class", ClassOf(err))
	return ErrOurs
}

// ClassOf returns the type of an error, for the log, as its text may quote an address or a subject.
func ClassOf(err error) string {
	for next := err; next != nil; next = errors.Unwrap(err) {
		err = next
	}
	return fmt.Sprintf("%T", err)
}
