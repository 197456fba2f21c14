package console

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"sluice/internal/tenant/audit"
	"sluice/internal/ui/backend"
	"sluice/policy"
	"sluice/settings"
)

// A logs writes the lines of the audit trail, and those about our own faults.
type logs struct {
	*needs
	setup  *setup
	rights *rights
}

// Logger returns Config.Log.
func (c *logs) Logger() *slog.Logger { return c.conf.Log }

func (q *call) actor() audit.Actor {
	return audit.Actor{Who: nameAuthor(q.who.name), Peer: q.RemoteAddr}
}

// logSignIn writes the line for a session that begins.
func (c *logs) logSignIn(q *call, p *person, by way) {
	s := audit.SignIn{Role: p.highest().String(), Way: string(by), OK: true}
	s.Tenant, _ = c.setup.tenantOf(p.mailbox)
	if p.mailbox == "" {
		for tenant := range p.tenants { // he has one at most
			s.Tenant = tenant
		}
	}
	c.site.Trail().SignIn(audit.Actor{Who: nameAuthor(p.name), Peer: q.RemoteAddr}, s)
}

// logNoSignIn writes the line for a sign-in that is refused. proven says whether a link or an issuer names the address.
func (c *logs) logNoSignIn(peer, address string, by way, proven bool) {
	tenant, _ := c.setup.tenantOf(address)
	c.site.Trail().SignIn(audit.Actor{Who: nameAuthor(address), Peer: peer}, audit.SignIn{Tenant: tenant, Way: string(by), Claimed: !proven})
}

// isVisit reports whether records of a kind are about a visit to mail. These have lines of their own.
func isVisit(kind string) bool {
	return slices.Contains([]string{settings.Read, settings.Search, settings.Download, settings.Restore, settings.Erase}, kind)
}

// logAccess writes the line for a visit to a mailbox's mail. name is that of its record.
func (c *logs) logAccess(q *call, mailbox, kind, name string) {
	if kind == settings.Search || strings.Contains(name, "@") {
		name = ""
	}
	tenant, _ := c.setup.tenantOf(mailbox)
	c.site.Trail().Access(q.actor(), audit.Access{Tenant: tenant, Owner: mailbox, Kind: kind, ID: name})
}

// logRefusedAccess writes the line for a message that the visitor may not have. Its id is left out: it has not been
// checked, and may be anything.
func (c *logs) logRefusedAccess(q *call, mailbox, kind string) {
	if !c.rights.isOwn(q.who, mailbox) {
		tenant, _ := c.setup.tenantOf(mailbox)
		c.site.Trail().RefusedAccess(q.actor(), audit.Access{Tenant: tenant, Owner: mailbox, Kind: kind})
	}
}

// logChanges writes the lines for changes that were saved.
func (c *logs) logChanges(q *call, saved []audit.Change) {
	saved = slices.DeleteFunc(saved, func(s audit.Change) bool { return isVisit(s.Kind) || s.Kind == backend.RejectionKind }) // these have other lines
	saved = audit.Summarise(c.withTenants(saved))
	c.site.Trail().Changed(q.actor(), saved...)
}

func (c *logs) withTenants(changes []audit.Change) []audit.Change {
	for i, change := range changes {
		if change.Kind == settings.Domain {
			changes[i].Tenant = cmp.Or(change.After, change.Before)
		} else if i > 0 && change.Owner == changes[i-1].Owner {
			changes[i].Tenant = changes[i-1].Tenant
		} else {
			changes[i].Tenant, _ = c.setup.tenantOf(change.Owner)
		}
	}
	return changes
}

// logRefusal writes the line for a change, if err says that the visitor lacks the rights. A request gets one at most.
// The value is left out: it has not been checked, and may be anything.
func (c *logs) logRefusal(q *call, change settings.Change, err error) {
	f, _ := errors.AsType[*failure](err)
	if q.who == nil || q.refused || f == nil || f != errNotFound && !f.forRights && f.Status != http.StatusForbidden {
		return
	}
	q.refused = true
	if isVisit(change.Kind) {
		change.Name = ""
	}
	c.site.Trail().Refused(q.actor(), c.withTenants([]audit.Change{{Owner: change.Owner, Kind: change.Kind, Name: change.Name}})[0])
}

// logRefusedRequest is logRefusal for a request that was refused before its changes were known. Their kind is then the
// first part of its path.
func (c *logs) logRefusedRequest(e *endpoint, q *call, err error) {
	if err == nil || e.method == http.MethodGet || e.path == "/mail" || e.path == "/what-if" || e.path == "/login" {
		return
	}
	kind, _, _ := strings.Cut(e.path[1:], "/")
	owner := cmp.Or(q.PathValue("owner"), q.PathValue("mailbox"), q.PathValue("domain"))
	if name := q.PathValue("name"); name != "" {
		owner = policy.TenantOwner + name
	}
	c.logRefusal(q, settings.Change{Owner: plain(owner), Kind: kind}, err)
}

// failureOf returns what to show for an error. Anything but a *failure is our fault, and logged.
func (c *logs) failureOf(err error) *failure {
	if f, ok := errors.AsType[*failure](err); ok {
		return f
	}
	c.conf.Log.Error("console request failed", "class", classOf(err))
	return errOurs
}

// classOf returns the type of an error, for the log, as its text may quote an address or a subject.
func classOf(err error) string {
	for next := err; next != nil; next = errors.Unwrap(err) {
		err = next
	}
	return fmt.Sprintf("%T", err)
}
