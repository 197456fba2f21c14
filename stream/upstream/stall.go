package upstream

import (
	"context"
	"errors"
	"slices"
	"time"

	"sluice/mail/wire"
)

// A server that takes recipients and then stalls would hold a client's connections just as a mute one
// does (patience.go). So a domain is also late if it has taken no content from anybody for the time of
// patience. One transaction waits on. Those that have not sent the end of data are cut off, so the
// server has nothing. The others may have been delivered: they keep their connections, and Late gets
// the reply.

var errStalled = &wire.ReplyError{Reply: replyLate, Err: errors.New("server takes no content")}

// A stall watches one branch's commit. The nil stall, that of Way.Own, never gives up.
type stall struct {
	waits    *waits
	ticket   *ticket
	hurry    context.Context // ends when the branch has to give up
	spare    func() bool     // keeps that from cutting the connection, unless it is too late
	mayLeave bool            // see Fanout.AllowLate
	sealed   bool            // the end of data may have left
}

// watchStall begins to watch a branch, whose cancels must be complete. The caller must call end.
func (f *Fanout) watchStall(b *branch) *stall {
	if b.remote == nil {
		return nil
	}
	hurry, giveUp := context.WithCancel(context.Background())
	s, cancels := &stall{waits: &f.relay.waits, hurry: hurry, mayLeave: f.mayLeave}, slices.Clone(b.cancels)
	s.spare = context.AfterFunc(hurry, func() {
		for _, cancel := range cancels {
			cancel()
		}
	})
	s.ticket = s.waits.begin(&f.sender, b.waitKey(true), f.settings.Relay.patience(), giveUp)
	s.waits.meet(s.ticket, b.remote.far.host)
	b.remote.far.stall = s
	return s
}

// seal reports whether u may get the end of data. If so, giving up no longer closes a connection.
func (s *stall) seal(u *session) bool {
	if s == nil {
		return true
	}
	if s.hurry.Err() != nil || !s.sealed && !s.spare() {
		return false
	}
	s.sealed = true
	if s.mayLeave {
		u.hurry = s.hurry
	}
	return true
}

// noteProgress notes that the server has taken a piece: a large message on a slow line is no stall.
func (s *stall) noteProgress() {
	if s == nil {
		return
	}
	s.waits.mu.Lock()
	defer s.waits.mu.Unlock()
	for _, key := range s.ticket.keys {
		s.waits.known[key].since = time.Now()
	}
}

// end ends the watch, if that was not done before, and reports whether the branch was cut off.
func (s *stall) end(answered bool) bool {
	if s == nil {
		return false
	}
	s.spare()
	return s.waits.end(s.ticket, answered) && !answered && !s.sealed
}

// isStalled reports whether a scout waits for a late domain to take its content.
func (ws *waits) isStalled(domain waitKey) bool {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	w := ws.known[domain]
	return w != nil && w.late && w.scout != nil && !w.scout.gaveUp
}

// heedHurry makes reads time out when u.hurry ends, until stop is called. It uses u.hurry up.
func (u *session) heedHurry() (stop func()) {
	done := make(chan struct{})
	spare := context.AfterFunc(u.hurry, func() {
		defer close(done)
		_ = u.c.SetDeadline(time.Now()) // it fails only if the read does too
	})
	u.hurry = nil
	return func() {
		if !spare() {
			<-done // or it might overwrite a later deadline
		}
	}
}
