package dns

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/miekg/dns"
)

// QUIRK: the stub of systemd-resolved makes up answers from /etc/hosts and from the host's own name and addresses, and denies
// that such a name has MX or TXT records (systemd/systemd#33473). Others do not see those answers. So these questions are
// put again, to the servers behind the stub. All others stay with the stub, which may encrypt, validate, or know inner domains.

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

// isMadeUp reports whether an answer of the stub is its own. Since systemd 248 those are authoritative, with a TTL of 0 and
// no SOA record. 127.0.0.54 also passes on the authoritative answers of real zones.
func isMadeUp(m *dns.Msg) bool {
	return m.Authoritative && m.Rcode == dns.RcodeSuccess && len(m.Ns) == 0 && (len(m.Answer) == 0 || m.Answer[0].Header().Ttl == 0)
}

// mustAskBehindStub reports whether m is the stub's own answer to a question about what others see.
func (r *Resolver) mustAskBehindStub(q question, m *dns.Msg) bool {
	return isMadeUp(m) && !q.isForStub && r.hasOnlyStub()
}

// askBehindStub is exchange with the servers behind the stub.
func (r *Resolver) askBehindStub(q question, p purpose, until time.Time) (*dns.Msg, *net.DNSError) {
	servers := r.system.listBehindStub()
	if len(servers) == 0 {
		r.note(r.ctx, behindStub, p, errNoneBehindStub)
		r.probeBehindStub(r.ctx) // at once, as there is nobody to wait for, and a command runs no Watch
		return nil, errNoneBehindStub
	}
	m, err := r.exchange(servers, q, p, until)
	r.note(r.ctx, behindStub, p, err)
	return m, err
}

// probeBehindStub finds out whether all servers behind the stub are down, if a question to them has failed or they were down.
// The stub may well work then, so nothing else would tell that the site's own records are not found.
func (r *Resolver) probeBehindStub(ctx context.Context) {
	due, reason := false, ""
	r.health.change(behindStub, func(s *serverHealth) { due, s.suspect = s.suspect || !s.Since.IsZero(), false })
	if due && r.hasOnlyStub() {
		reason = errNoneBehindStub.Err
		for _, server := range slices.Repeat(r.system.listBehindStub(), 2) { // a datagram may be lost
			reason = r.askRoot(ctx, server)
			if reason == "" {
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
