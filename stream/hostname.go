package stream

import (
	"context"
	"time"

	"sluice/internal/deadline"
	"sluice/internal/stack"
)

// nameWait bounds the look-up of a client's host name: 5 s.
const nameWait = 5 * time.Second

// recallName takes the client's host name from the DNS cache, if it is there.
func (s *session) recallName() {
	if !s.nameUnknown {
		return
	}
	if name, err := s.server.DNS.HostName(deadline.Ended, s.info.Peer.Addr()); err == nil {
		s.info.PTR, s.nameUnknown, s.naming = name, false, nil
	}
}

// lookUpName begins to look up the client's host name, unless that is known or under way.
func (s *session) lookUpName() {
	if !s.nameUnknown || s.naming != nil {
		return
	}
	server, a := s.server, s.info.Peer.Addr()
	found := make(chan string, 1) // with a buffer, as perhaps nobody receives the name any more
	s.naming = found
	server.naming.Go(func() {
		stack.Grow[stack.KiB8]()
		defer close(found) // without a name if the look-up failed
		defer contain()
		ctx, cancel := context.WithTimeout(server.ctx, nameWait)
		defer cancel()
		if name, err := server.DNS.HostName(ctx, a); err == nil {
			found <- name
		}
	})
}

// learnName stores the client's host name if the look-up has ended. If needed is set, it waits
// for that.
func (s *session) learnName(needed bool) {
	switch {
	case s.naming == nil:
	case needed || len(s.naming) > 0:
		name, found := <-s.naming
		s.info.PTR, s.nameFailed, s.nameUnknown, s.naming = name, !found, false, nil
	default:
		s.recallName() // a module that waited for the same answer may have been quicker
	}
}
