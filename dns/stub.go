package dns

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/miekg/dns"
)

// QUIRK: the stub of systemd-resolved answers from /etc/hosts and from the host's own name, and denies that such a name
// has MX or TXT records (systemd/systemd#33473). Others do not see those answers. So the servers behind the stub are asked
// about these names. All other questions stay with the stub, which may encrypt, validate, or know inner domains.

// errNoneBehindStub is temporary, as systemd-resolved has no servers while the network is set up anew.
var errNoneBehindStub = &net.DNSError{Err: "its list of servers is empty or missing", IsTemporary: true}

// behindStub stands for all servers behind the stub in Resolver.Servers.
const behindStub = "behind systemd-resolved"

func (r *Resolver) hasOnlyStub() bool {
	isOther := func(server string) bool { return server != "127.0.0.53:53" && server != "127.0.0.54:53" }
	return len(r.settings.Load().Servers) == 0 && !slices.ContainsFunc(r.servers(), isOther)
}

func (s *system) listBehindStub() []string {
	return s.confBehindStub.read(s.behindStub, parseResolvConf).Servers
}

// isHiddenByStub reports whether the only server is the stub, and that would answer by itself about a name.
func (r *Resolver) isHiddenByStub(name string) bool {
	if !r.hasOnlyStub() {
		return false
	}
	if _, isListed := r.system.lookUpHosts(name); isListed {
		return true
	}
	own, err := r.system.hostname()
	return err == nil && dns.CanonicalName(own) == dns.CanonicalName(name)
}

// chooseServers returns the servers for a question, which may be none, and whether they are those behind the stub.
func (r *Resolver) chooseServers(q question) (servers []string, isBehindStub bool) {
	if q.isForStub || !r.isHiddenByStub(q.name) {
		return r.servers(), false
	}
	return r.system.listBehindStub(), true
}

// probeBehindStub finds out whether all servers behind the stub are down, if a question to them has failed or they were down.
// The stub may well work then, so nothing else would tell that the site's own records are not found.
func (r *Resolver) probeBehindStub(ctx context.Context) {
	due, reason := false, ""
	r.health.change(behindStub, func(s *serverHealth) { due, s.suspect = s.suspect || !s.Since.IsZero(), false })
	if due && r.hasOnlyStub() {
		reason = errNoneBehindStub.Err
		for _, server := range slices.Repeat(r.system.listBehindStub(), 2) { // a datagram may be lost
			if reason = r.askRoot(ctx, server); reason == "" {
				break
			}
		}
	}
	r.health.change(behindStub, func(s *serverHealth) {
		if reason == "" {
			s.Since = time.Time{}
		} else if s.Reason = reason + ", so this host's name and those in /etc/hosts are not looked up"; s.Since.IsZero() {
			s.Since = r.now()
		}
	})
}
