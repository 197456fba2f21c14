package dns

import (
	"net"
	"slices"

	"github.com/miekg/dns"
)

// QUIRK: the stub of systemd-resolved answers from /etc/hosts and from the host's own name, and denies that such a name
// has MX or TXT records (systemd/systemd#33473). Others do not see those answers. So the servers behind the stub are asked
// about these names. All other questions stay with the stub, which may encrypt, validate, or know inner domains.

// errNoneBehindStub is temporary, as systemd-resolved has no servers while the network is set up anew.
var errNoneBehindStub = &net.DNSError{Err: "no server is known behind systemd-resolved", IsTemporary: true}

// isHiddenByStub reports whether the only server is the stub, and that would answer by itself about a name.
func (r *Resolver) isHiddenByStub(name string) bool {
	isOther := func(server string) bool { return server != "127.0.0.53:53" && server != "127.0.0.54:53" }
	if len(r.settings.Load().Servers) > 0 || slices.ContainsFunc(r.servers(), isOther) {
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
	return r.system.confBehindStub.read(r.system.behindStub, parseResolvConf).Servers, true
}
