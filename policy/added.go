package policy

import (
	"net/netip"
	"slices"
)

// AddedClients has the relay clients that tenants get at run time. Its methods are called for each outgoing message,
// and must not depend on the number of tenants.
type AddedClients interface {
	// LogIn returns the client with this name and password, or nil.
	LogIn(user, password string) *RelayClient
	// At returns the clients without a password whose networks have an address.
	At(peer netip.Addr) []*RelayClient
	// HasClient reports whether a tenant has any.
	HasClient(tenant string) bool
}

// RelayClientsFor returns RelayClients, and the added ones that a session may be. user is "" without AUTH. A name
// that RelayClients has is never that of an added client. The slice must not be changed.
func (s *Snapshot) RelayClientsFor(user, password string, peer netip.Addr) []*RelayClient {
	r := &s.relay
	if r.added == nil {
		return r.clients
	}
	var added []*RelayClient
	if user == "" {
		added = r.added.At(peer)
	} else if c := r.added.LogIn(user, password); c != nil {
		added = append(added, c)
	}
	return append(slices.Clip(r.clients), slices.DeleteFunc(added, func(c *RelayClient) bool {
		return r.names[c.Name] || s.tenants.get(c.Tenant) == nil
	})...)
}

// MayLackClients reports whether there may be added clients that are not known yet.
func (s *Snapshot) MayLackClients() bool { return s.incomplete && s.relay.added != nil }

// Sends reports whether a tenant has a relay client.
func (s *Snapshot) Sends(tenant string) bool {
	return s.relay.senders[tenant] || s.relay.added != nil && s.relay.added.HasClient(tenant)
}
