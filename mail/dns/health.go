package dns

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"

	"sluice/internal/pace"
)

// A failed question does not show that a server fails: senders choose the names, and many zones are
// broken. So after a failure or a late answer, Watch asks the server about the root zone. A server
// is down if that fails too, or if it has failed many times in a row: one that has lost its network
// still has the root zone in its cache. It is up again with its next answer.

const (
	// longestStreak is the number of failures in a row after which a server is down: 20, more than
	// the questions about one sender.
	longestStreak = 20
	// streakLife is how long such failures count after the last of them: five minutes.
	streakLife = 5 * time.Minute
	// lateAfter is when an answer is late: 300 ms. Soon after that, another server may answer, and
	// the attempt ends without a result.
	lateAfter = firstPause * 3 / 4
	// probeEvery is how often a server that is down is probed: every 10 s.
	probeEvery = 10 * time.Second
	// probePause is the least time between two rounds of probes: 1 s.
	probePause = time.Second
	// downPause is the least time between two log lines that say that a server is down: a minute.
	downPause = time.Minute
	// failuresPause is the least time between two log lines about other failures of a server: ten
	// minutes, as each busy server has them.
	failuresPause = 10 * time.Minute
)

// A ServerState says whether a name server works, as far as this process knows.
type ServerState struct {
	Address  string    // IP:port
	Failures uint64    // questions that it did not answer, repetitions included
	Since    time.Time // since when it is down; zero: it is not, or it was not asked
	Reason   string    // of the last failure, such as "SERVFAIL"; it contains no name that was asked
}

// A serverHealth is what is known about one server. health.mu guards it.
type serverHealth struct {
	ServerState
	suspect bool      // it failed or was late since its last answer or probe
	streak  int       // failures since its last answer, except of DNS lists
	last    time.Time // of the last of those

	toldDown       bool   // the last line said that it is down
	toldFailures   uint64 // Failures at the last line
	downAt, toldAt time.Time
}

// A health has the state of the servers.
type health struct {
	news    chan struct{} // wakes Watch
	mu      sync.Mutex
	servers map[string]*serverHealth
}

// change calls f with the state of a server, and wakes Watch if it has something to do.
func (h *health) change(server string, f func(*serverHealth)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.servers[server]
	if s == nil {
		s = &serverHealth{ServerState: ServerState{Address: server}}
		h.servers[server] = s
	}
	f(s)
	if s.suspect || s.toldDown && s.Since.IsZero() {
		select {
		case h.news <- struct{}{}:
		default:
		}
	}
}

// tryAndNote is try, and records what the attempt shows about the server.
func (r *Resolver) tryAndNote(ctx context.Context, servers []string, server int, q question, p purpose) reply {
	late := time.AfterFunc(lateAfter, func() { r.suspect(servers[server]) })
	got := r.try(ctx, servers, server, q)
	late.Stop()
	r.note(ctx, servers[server], p, got.err)
	return got
}

// suspect records that a server is late.
func (r *Resolver) suspect(server string) {
	r.health.change(server, func(s *serverHealth) { s.suspect = true })
}

// note records the result of an attempt that ran under ctx.
func (r *Resolver) note(ctx context.Context, server string, p purpose, err *net.DNSError) {
	if err != nil && ctx.Err() == context.Canceled {
		return // another attempt was faster
	}
	r.health.change(server, func(s *serverHealth) {
		if err == nil {
			s.Since, s.suspect, s.streak = time.Time{}, false, 0
			return
		}
		s.Failures++
		s.Reason, s.suspect = reasonOf(ctx, err), true
		if p == forList {
			return // a dead list is probed again and again, also while nothing else is asked
		}
		now := r.now()
		if now.Sub(s.last) >= streakLife {
			s.streak = 0
		}
		s.last = now
		s.streak++
		if s.streak >= longestStreak && s.Since.IsZero() {
			s.Since = now
		}
	})
}

// reasonOf returns why an attempt failed, without the addresses that errors of the network have.
func reasonOf(ctx context.Context, err *net.DNSError) string {
	if ctx.Err() != nil {
		return timedOut.Err
	}
	return strings.TrimSpace(err.Err[strings.LastIndex(err.Err, ":")+1:])
}

// Servers returns the state of the name servers, in the order in which they are configured. Only
// while Watch runs are all servers that fail found. Those behind systemd-resolved follow as one, while all of them fail.
func (r *Resolver) Servers() []ServerState {
	var all []ServerState
	servers := r.servers()
	for i, server := range servers {
		if !slices.Contains(servers[:i], server) {
			r.health.change(server, func(s *serverHealth) { all = append(all, s.ServerState) })
		}
	}
	r.health.change(behindStub, func(s *serverHealth) {
		if !s.Since.IsZero() {
			all = append(all, s.ServerState)
		}
	})
	return all
}

// Watch probes the servers that seem to fail, and logs failures, until ctx ends.
func (r *Resolver) Watch(ctx context.Context, log *slog.Logger) {
	tick := time.NewTicker(probeEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.health.news:
		case <-tick.C:
		}
		var probing sync.WaitGroup
		for _, server := range slices.Compact(slices.Sorted(slices.Values(r.servers()))) {
			probing.Go(func() {
				r.probe(ctx, server)
				r.logHealth(log, server)
			})
		}
		r.probeBehindStub(ctx)
		r.logHealth(log, behindStub)
		probing.Wait()
		pace.Sleep(ctx, probePause)
	}
}

// probe finds out whether a server is down, if it is suspected of that or was down.
func (r *Resolver) probe(ctx context.Context, server string) {
	due := false
	r.health.change(server, func(s *serverHealth) { due = s.suspect || !s.Since.IsZero() })
	if !due {
		return
	}
	reason := r.askRoot(ctx, server)
	if reason != "" { // a datagram may have been lost
		reason = r.askRoot(ctx, server)
	}
	if ctx.Err() != nil {
		return
	}
	r.health.change(server, func(s *serverHealth) {
		now := r.now()
		switch {
		case !s.suspect && s.Since.IsZero(): // it has answered meanwhile
		case reason != "":
			s.Failures++
			s.Reason = reason
			if s.Since.IsZero() {
				s.Since = now
			}
		case s.streak < longestStreak || now.Sub(s.last) >= streakLife:
			s.Since = time.Time{}
		}
		s.suspect = false
	})
}

// askRoot asks a server about the root zone, and returns why that failed, or "".
func (r *Resolver) askRoot(ctx context.Context, server string) string {
	ctx, cancel := context.WithTimeout(ctx, r.settings.Load().Timeout/2)
	defer cancel()
	if got := r.try(ctx, []string{server}, 0, question{name: ".", kind: dns.TypeNS}); got.err != nil {
		return reasonOf(ctx, got.err)
	}
	return ""
}

// logHealth writes a line if there is news about a server, and the last line is long enough ago.
func (r *Resolver) logHealth(log *slog.Logger, server string) {
	r.health.change(server, func(s *serverHealth) {
		now, down := r.now(), !s.Since.IsZero()
		switch {
		case down && !s.toldDown && now.Sub(s.downAt) >= downPause:
			log.Warn("name server fails", "server", server, "reason", s.Reason)
			s.toldDown, s.downAt = true, now
		case !down && s.toldDown:
			log.Info("name server answers again", "server", server)
			s.toldDown = false
		case !down && s.Failures > s.toldFailures && now.Sub(s.toldAt) >= failuresPause:
			log.Info("name server works, but some questions failed", "server", server, "questions", s.Failures-s.toldFailures, "reason", s.Reason)
		default:
			return
		}
		s.toldFailures, s.toldAt = s.Failures, now
	})
}
