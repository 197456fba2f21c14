package stream

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"time"

	"sluice/mail/wire"
)

// TurnedAway is the verdict for a connection that gets 421, if no other record says why. Only some of
// these have a Record: for each reason one a minute for each client, and turnedAwayRecords a minute in all.
const TurnedAway Verdict = "turned_away"

// turnedAwayRecords is the largest number of such records a minute for one reason: 20, so that a flood of
// connections does not become a flood of lines, nor hide the other reasons.
const turnedAwayRecords = 20

// A cut is a reason to end a session with 421. Those for a message that stalls are in its own record.
type cut uint8

const (
	notCut cut = iota
	cutSessions
	cutSessionsPerAddress
	cutErrors
	cutIdleCommands
	cutRecipients
	cutChunks
	cutHTTP
	cutIdle
	cutShutdown
)

var cuts = [...]struct {
	rule  string
	reply wire.Reply
}{
	cutSessions:           {"smtp.sessions", wire.ReplyCrowded},
	cutSessionsPerAddress: {"smtp.sessions_per_address", wire.ReplyTooMuch},
	cutErrors:             {"smtp.errors", wire.ReplyTooMuch},
	cutIdleCommands:       {"smtp.idle_commands", wire.ReplyTooMuch},
	cutRecipients:         {"smtp.unknown_recipients", wire.ReplyTooMuch},
	cutChunks:             {"smtp.chunks", wire.ReplyTooMuch},
	cutHTTP:               {"smtp.http", wire.ReplyTooMuch},
	cutIdle:               {"smtp.idle", wire.ReplyIdle},
	cutShutdown:           {"smtp.shutdown", wire.ReplyShutdown},
}

// closeFor notes why the session ends, and returns the reply for that.
func (s *session) closeFor(why cut) wire.Reply {
	switch s.cut = why; why {
	case cutIdle:
		return wire.ReplyIdle
	case cutShutdown:
		return wire.ReplyShutdown.With(s.setup.Hostname)
	}
	return cuts[why].reply.With(s.net)
}

// addCut adds the 421, if there was one, to the record of a session.
func (s *session) addCut(r *Record) *Record {
	c := &cuts[s.cut]
	r.Rule, r.Code, r.Enhanced = cmp.Or(r.Rule, c.rule), c.reply.Code, c.reply.Enhanced
	return r
}

// recordCut records that the session got 421, unless there are enough such records in this minute.
func (s *session) recordCut() {
	if now := time.Now(); s.server.turned[s.cut].add(countedAs(s.info.Peer.Addr()), now) {
		s.server.Record(s.addCut(&Record{
			Session: s.info.ID, Config: s.setup.ID, Time: now, Peer: s.info.Peer, Helo: s.helo, Verdict: TurnedAway, Stage: "connect",
		}))
	}
}

// turnAwayWait bounds the writing of a refusal at accept: one line into an
// empty socket buffer.
const turnAwayWait = time.Second

// turnAway refuses a connection that is beyond the limits for sessions.
func (s *session) turnAway(refusal wire.Reply) {
	turnedAway.Inc()
	s.conn.SetDeadline(time.Now().Add(turnAwayWait))
	if !s.listen.Implicit {
		_, _ = s.conn.Write(refusal.With(s.net).AppendTo(nil))
	}
	s.cut = cutSessions
	if refusal == wire.ReplyTooMuch {
		s.cut = cutSessionsPerAddress
	}
	s.recordCut()
}

// recentClients are the clients that have got a record in this minute.
type recentClients struct {
	mu      sync.Mutex // guards the rest
	since   time.Time
	clients []netip.Addr
}

// add adds a client, and reports whether it is new and there was room for it.
func (r *recentClients) add(client netip.Addr, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.since) >= time.Minute {
		r.since, r.clients = now, r.clients[:0]
	}
	if len(r.clients) >= turnedAwayRecords || slices.Contains(r.clients, client) {
		return false
	}
	r.clients = append(r.clients, client)
	return true
}
