package stream

import (
	"context"
	"time"
)

// StopAccepting makes every Serve return without ending sessions. TCP listeners stay open:
// another process may have their descriptors, and accepts what waits in their backlog.
func (s *Server) StopAccepting() {
	s.init()
	s.deaf.Store(true)
	s.mu.Lock()
	defer s.mu.Unlock()
	for l := range s.listeners {
		if d, ok := l.Listener.(interface{ SetDeadline(time.Time) error }); ok {
			_ = d.SetDeadline(longAgo)
		} else {
			_ = l.Close()
		}
	}
}

// interruptEvery is the interval at which Shutdown ends sessions that have become idle: 50 ms.
const interruptEvery = 50 * time.Millisecond

// cutWait is how long Shutdown waits for sessions whose connections it has closed: 1 s. One that is
// stuck in a scanner never notices the close.
const cutWait = time.Second

// Shutdown stops accepting and ends all sessions. Within Setup's Shutdown.Grace, transactions may
// finish, and a session that has had none may have one; the others get 421 at once. If a server already
// has the end of the message, Shutdown.Commit is added. Shutdown returns nil when no session is left.
// If ctx ends first, it closes all connections and returns ctx.Err(), even if a session is still
// running: no mail is lost (I7), but some may be sent twice.
func (s *Server) Shutdown(ctx context.Context) error {
	s.init()
	s.StopAccepting()
	s.stopping.Store(true)
	s.endPatience()
	times := s.Setup().Shutdown
	grace, commit := time.After(times.Grace), time.After(times.Grace+times.Commit)
	tick := time.NewTicker(interruptEvery)
	defer tick.Stop()
	s.serving.Wait() // or the last client would get no greeting
	idle, ended := s.awaitIdle(), ctx.Done()
	var err error
	var abandoned <-chan time.Time
	for waiting := true; waiting; {
		s.interrupt()
		select {
		case <-idle:
			waiting = false
		case <-tick.C:
		case <-grace:
			s.cutting.Store(true)
			s.cancel()
		case <-commit:
			s.cut()
		case <-ended:
			err, ended = ctx.Err(), nil
			s.cut()
			abandoned = time.After(cutWait)
		case <-abandoned:
			waiting = false
		}
	}
	s.cancel()
	s.endCommits()
	s.servers.Close()
	s.endLate() // senders whose reply is late have been told to try again
	s.late.Wait()
	s.remote.Close()
	s.naming.Wait()
	s.DNS.Close()
	return err
}

// awaitIdle returns a channel that closes when there are no sessions.
func (s *Server) awaitIdle() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	idle := make(chan struct{})
	if len(s.sessions) == 0 {
		close(idle)
	} else {
		s.idle = idle
	}
	return idle
}

// newSilence is how long a client that has had no transaction may be silent in a shutdown: 5 s. A sender
// needs a round trip for its next command. A health check, a scanner or a pooled connection may never
// send one, and must not hold up a stop for the whole grace.
var newSilence = 5 * time.Second

// interrupted reports whether the session must not wait for its client any longer. Any goroutine may call it.
func (s *session) interrupted() bool {
	if !s.server.stopping.Load() {
		return false
	}
	switch s.phase.Load() {
	case phaseNew:
		silence := time.Since(s.began) - time.Duration(s.prompted.Load())
		return silence > newSilence || s.server.cutting.Load()
	case phaseIdle:
		return true
	case phaseOpen:
		return s.server.cutting.Load()
	}
	return false
}

// interrupt wakes all sessions that must not wait.
func (s *Server) interrupt() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ss := range s.sessions {
		if ss.interrupted() {
			ss.conn.SetReadDeadline(longAgo)
		}
	}
}

// cut closes all connections, those of the clients first, so that no session that wakes up can
// send a reply.
func (s *Server) cut() {
	s.cutting.Store(true)
	s.mu.Lock()
	for ss := range s.sessions {
		_ = ss.conn.Close()
	}
	s.mu.Unlock()
	s.cancel()
	s.endCommits()
}

// longAgo is a deadline that has passed.
var longAgo = time.Unix(1, 0)
