package dns

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"
	"github.com/miekg/dns"

	"sluice/internal/deadline"
)

const (
	// firstPause is how long to wait for a server before the next one is asked as well: 400 ms.
	// After the last server, the first is asked again, as datagrams get lost. From then on each
	// pause is twice the one before.
	firstPause = 400 * time.Millisecond
	// maxAttempts is the largest number of times that a question is sent: 8, in 50 s or less.
	maxAttempts = 8
	// leaderSpan is how long a server that has answered is asked before those that were silent:
	// a minute.
	leaderSpan = time.Minute
	// udpSize is the largest datagram that we accept, in octets: 1,232, which no network has to
	// fragment (DNS flag day 2020). Longer answers come by TCP.
	udpSize = 1232
)

// questions counts the questions to servers, by result.
var questions = map[string]*metrics.Counter{
	"answered": metrics.NewCounter(`sluice_dns_questions_total{result="answered"}`),
	"refused":  metrics.NewCounter(`sluice_dns_questions_total{result="refused"}`),
	"timeout":  metrics.NewCounter(`sluice_dns_questions_total{result="timeout"}`),
}

// resolve returns the servers' answer to q. If it ends with an alias, resolve asks for the target.
func (r *Resolver) resolve(q question, p purpose) *answer {
	until := time.Now().Add(r.settings.Load().Timeout)
	a := &answer{authentic: true, life: longestLife}
	for hops := maxAliases; hops >= 0; {
		m, err := r.exchange(r.servers(), q, p, until)
		if err == nil && r.mustAskBehindStub(q, m) {
			a.isFromBehindStub, a.authentic = true, false // nobody has chosen to trust the way to those servers
			m, err = r.askBehindStub(q, p, until)
		}
		if err != nil {
			return failed(err, nil)
		}
		q.name = a.read(m, q, &hops)
		if q.name == "" {
			return a
		}
	}
	return failed(errAliases, nil)
}

// A leader is the server that is asked first, because those before it in the list were silent.
type leader struct {
	place int
	until time.Time
}

// A reply is the result of one attempt.
type reply struct {
	server int // its place in the list
	m      *dns.Msg
	err    *net.DNSError // nil if m answers the question
}

// exchange asks one server, after a pause the next one as well, and so on. It returns the first
// answer, or an error if each server reported an error or was silent.
//
// Nearly always the first server answers in time, so the caller's goroutine asks it.
func (r *Resolver) exchange(servers []string, q question, p purpose, until time.Time) (m *dns.Msg, err *net.DNSError) {
	first := r.first(len(servers))
	ctx, cancel := deadline.After(r.ctx, time.Until(until))
	defer cancel()
	replies := make(chan reply, maxAttempts) // room for all
	var others sync.WaitGroup
	others.Add(1)
	late := time.AfterFunc(lateAfter, func() {
		defer others.Done()
		defer cancel()
		r.suspect(servers[first])
		m, err = r.askOthers(ctx, q, p, servers, first, firstPause-lateAfter, replies)
	})
	got := r.try(ctx, servers, first, q)
	inTime := late.Stop()
	r.note(ctx, servers[first], p, got.err)
	if inTime && got.err == nil {
		questions["answered"].Inc()
		return got.m, nil
	}
	replies <- got
	if inTime {
		return r.askOthers(ctx, q, p, servers, first, firstPause, replies)
	}
	others.Wait()
	return m, err
}

// askOthers continues an exchange whose first attempt has failed or is late. That attempt's reply comes in
// replies. Without it, the second attempt begins after wait.
func (r *Resolver) askOthers(ctx context.Context, q question, p purpose, servers []string, first int, wait time.Duration, replies chan reply) (*dns.Msg, *net.DNSError) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	next, pause := time.NewTimer(wait), firstPause
	defer next.Stop()
	if len(servers) == 1 {
		pause *= 2
	}
	var refused *net.DNSError
	for sent, failures, silent := 1, 0, true; ; {
		select {
		case <-next.C:
			if refused != nil && sent >= len(servers) {
				questions["refused"].Inc()
				return nil, refused
			}
			if sent < maxAttempts {
				server := (first + sent) % len(servers)
				running.Go(func() { replies <- r.tryAndNote(ctx, servers, server, q, p) })
				next.Reset(pause)
				sent++
				if sent >= len(servers) {
					pause *= 2
				}
			}
		case got := <-replies:
			if got.err != nil && ctx.Err() != nil {
				continue // the time is over, which is no refusal
			}
			silent = silent && (got.server != first || got.m == nil)
			if got.err == nil {
				if silent {
					r.lead(got.server)
				}
				questions["answered"].Inc()
				return got.m, nil
			}
			refused = got.err
			failures++
			if sent < len(servers) || failures == sent {
				next.Reset(0)
			}
		case <-ctx.Done():
			questions["timeout"].Inc()
			return nil, timedOut
		}
	}
}

// first returns the index of the server to ask first.
func (r *Resolver) first(servers int) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.leader.place >= servers || r.now().After(r.leader.until) {
		return 0
	}
	return r.leader.place
}

// lead makes a server the first to be asked, for leaderSpan.
func (r *Resolver) lead(server int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leader = leader{server, r.now().Add(leaderSpan)}
}

// try calls r.attempt for one server. It returns a panic as an error.
func (r *Resolver) try(ctx context.Context, servers []string, server int, q question) (got reply) {
	defer func() {
		if recover() != nil {
			panics.Inc()
			got = reply{server: server, err: errPanic}
		}
	}()
	m, err := r.attempt(ctx, servers[server], q)
	return reply{server, m, err}
}

var errPanic = &net.DNSError{Err: "panic", IsTemporary: true}

// attempt asks one server once, and again by TCP if its answer was truncated. If there is an
// error, the message may still be non-nil.
func (p *sockets) attempt(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError) {
	query := new(dns.Msg).SetQuestion(q.name, q.kind)
	query.AuthenticatedData = true // the AD bit asks whether the answer is authentic (RFC 6840 section 5.7)
	query.SetEdns0(udpSize, false)
	m, err := p.send(ctx, server, query)
	if err == nil && m.Truncated {
		m, err = sendByTCP(ctx, server, query)
	}
	if problem := problemWith(m, err); problem != "" {
		return m, &net.DNSError{Err: problem, Server: server, IsTemporary: true}
	}
	return m, nil
}

// problemWith returns why m does not answer its question, or "" if it does.
func problemWith(m *dns.Msg, err error) string {
	isNS := func(rr dns.RR) bool { return rr.Header().Rrtype == dns.TypeNS }
	switch {
	case err != nil:
		return err.Error()
	case m.Truncated:
		return "answer cut over TCP"
	case m.Rcode != dns.RcodeSuccess && m.Rcode != dns.RcodeNameError: // SERVFAIL also means that DNSSEC validation failed
		return cmp.Or(dns.RcodeToString[m.Rcode], "response code "+strconv.Itoa(m.Rcode))
	case !m.RecursionAvailable && len(m.Answer) == 0 && slices.ContainsFunc(m.Ns, isNS):
		return "server is not recursive"
	}
	return ""
}

// sendByTCP sends a query to a server over a new connection, and waits for its answer.
func sendByTCP(ctx context.Context, address string, query *dns.Msg) (*dns.Msg, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { _ = socket.SetDeadline(time.Unix(1, 0)) })()
	c := dns.Conn{Conn: socket}
	if err := c.WriteMsg(query); err != nil {
		return nil, err
	}
	for {
		m, err := c.ReadMsg()
		switch {
		case m == nil && !errors.Is(err, dns.ErrShortRead):
			return nil, err // a network error
		case err == nil && answers(m, query):
			return m, nil
		}
	}
}

// answers reports whether m is a response with the id, name and type of query. Anything else may be forged.
func answers(m, query *dns.Msg) bool {
	q := query.Question[0]
	return m.Response && m.Id == query.Id && m.Opcode == dns.OpcodeQuery &&
		len(m.Question) == 1 && strings.EqualFold(m.Question[0].Name, q.Name) &&
		m.Question[0].Qtype == q.Qtype && m.Question[0].Qclass == dns.ClassINET
}
