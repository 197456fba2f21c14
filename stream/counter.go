package stream

import (
	"net/netip"
	"sync"

	"sluice/mail/wire"
)

// A counter bounds the number of sessions, in total and for each address.
type counter struct {
	mu         sync.Mutex // guards the rest
	all        int
	limit      int
	perAddress map[netip.Addr]int // sessions of addresses that are not exempt
}

// enter counts a new session, and returns a Reply without a code. If the session is
// beyond the limits, enter does not count it, and returns the refusal.
func (c *counter) enter(l *Limits, a netip.Addr, exempt bool) (refusal wire.Reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limit = l.Sessions
	if c.all >= l.Sessions {
		return wire.ReplyCrowded
	}
	if !exempt {
		if c.perAddress[a] >= l.SessionsPerAddress {
			return wire.ReplyTooMuch
		}
		c.perAddress[a]++
	}
	c.all++
	return wire.Reply{}
}

// leave removes a session that enter has counted.
func (c *counter) leave(a netip.Addr, exempt bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all--
	if exempt {
		return
	}
	c.perAddress[a]--
	if c.perAddress[a] <= 0 {
		delete(c.perAddress, a)
	}
}

// strained reports whether more than 80 % of the allowed sessions are open.
func (c *counter) strained() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.limit > 0 && c.all*10 > c.limit*8
}

// countedAs returns the address under which a client's sessions are counted. All addresses of an
// IPv6 /64 count as one, as they belong to one customer.
func countedAs(a netip.Addr) netip.Addr {
	a = a.Unmap()
	if !a.Is6() {
		return a
	}
	p, _ := a.Prefix(64) // never fails for IPv6
	return p.Addr()
}
