package stream

import (
	"encoding/base64"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"
	"github.com/emersion/go-sasl"
	"github.com/hashicorp/golang-lru/v2/simplelru"

	"sluice/mail/wire"
	"sluice/policy"
)

var loginFailures = metrics.NewCounter("sluice_relay_login_failures_total")

// auth carries out AUTH (RFC 4954 section 4), which only a relay listener has.
func (s *session) auth(arg []byte) {
	switch {
	case s.relay == nil:
		s.refuse(wire.ReplyVerb)
	case s.conn.TLS() == nil:
		s.refuse(wire.ReplyAuthNeedsTLS)
	case !s.esmtp, s.tx.open, s.relay.user != "":
		s.refuse(wire.ReplySequence)
	default:
		if user, password, ok := s.readCredentials(string(arg)); ok {
			s.logIn(user, password)
		}
	}
}

// readCredentials runs the exchange of SASL. If ok is false, it has replied or the session ends.
func (s *session) readCredentials(arg string) (user, password string, ok bool) {
	var exchange sasl.Server
	mechanism, text, given := strings.Cut(arg, " ")
	switch strings.ToUpper(mechanism) {
	case sasl.Plain:
		exchange = sasl.NewPlainServer(func(identity, name, secret string) error {
			if identity == "" || identity == name { // nobody may act for another client
				user, password = name, secret
			}
			return nil
		})
	case sasl.Login:
		exchange = &loginServer{user: &user, password: &password}
	default:
		s.refuse(wire.ReplyAuthMechanism)
		return "", "", false
	}
	for ; ; given = true {
		var response []byte
		var err error
		if text == "=" { // an empty initial response
			response = []byte{}
		} else if given {
			response, err = base64.StdEncoding.AppendDecode([]byte{}, []byte(text)) // "*", which cancels, fails too
		}
		var challenge []byte
		done := false
		if err == nil {
			challenge, done, err = exchange.Next(response)
		}
		if err != nil {
			s.refuse(wire.ReplyArgument)
			return "", "", false
		}
		if done {
			return user, password, true
		}
		s.out = append(base64.StdEncoding.AppendEncode(append(s.out, "334 "...), challenge), "\r\n"...)
		line, err := s.nextLine()
		if err != nil {
			s.lineFailed(err)
			return "", "", false
		}
		text = string(line)
	}
}

// A loginServer is the mechanism LOGIN, of which go-sasl has only the client's side.
type loginServer struct {
	user, password *string
	named          bool
}

// Next implements sasl.Server.
func (l *loginServer) Next(response []byte) (challenge []byte, done bool, err error) {
	switch {
	case response == nil:
		return []byte("Username:"), false, nil
	case !l.named:
		*l.user, l.named = string(response), true
		return []byte("Password:"), false, nil
	}
	*l.password = string(response)
	return nil, true, nil
}

// logIn replies to a name and a password. A client at a wrong address gets the reply of a wrong
// password, so that nobody can try passwords from elsewhere.
func (s *session) logIn(user, password string) {
	s.updateSetup()
	clients, c := s.setup.Policy.RelayClientsFor(user, password, s.info.Peer.Addr()), &policy.RelayClient{}
	if i := slices.IndexFunc(clients, func(c *policy.RelayClient) bool { return c.Name == user }); i >= 0 {
		c = clients[i]
	}
	right := policy.SameSecret(password, c.Password) && s.hasAddressOf(c)
	wait, heard := s.server.guesses.try(countedAs(s.info.Peer.Addr()), right, time.Now())
	if !heard {
		s.refuse(wire.ReplyAuthLater)
		return
	}
	s.pause(wait)
	if c.Name == "" && s.setup.Policy.MayLackClients() {
		s.refuse(wire.ReplyAuthLater)
		return
	}
	if !right {
		loginFailures.Inc()
		s.authFailure = rulePassword
		s.server.Log.Warn("relay client not logged in: wrong name, password or address", "session", s.info.ID, "relay", c.Name)
		s.refuse(wire.ReplyAuthFailed)
		return
	}
	s.relay.user, s.relay.password = user, password
	s.reply(wire.ReplyAuthenticated)
}

const (
	// The first wrong password of an address costs a second, each further one twice as much, up to 8 s:
	// 450 guesses an hour at each pod.
	guessDelay     = time.Second
	mostGuessDelay = 8 * time.Second
	// guessQueue is the longest wait behind other attempts of the same address: 15 s. Beyond it the
	// reply says nothing about the password.
	guessQueue = 15 * time.Second
	// guessLife is how long wrong passwords are remembered after the last one: 15 minutes.
	guessLife = 15 * time.Minute
	// mostGuessers is the number of addresses that are remembered: 10,000, about 2 MiB.
	mostGuessers = 10000
)

// guesses slows down those who try passwords. The attempts of an address are answered one after the
// other, right ones too: else more connections, or not waiting for the reply, would make guessing fast.
type guesses struct {
	mu sync.Mutex // guards by
	by *simplelru.LRU[netip.Addr, guesser]
}

// A guesser is an address that has given a wrong password.
type guesser struct {
	delay time.Duration // of the last one
	until time.Time     // of its reply
}

// try returns how long the reply to an attempt has to wait. heard is false if too many are waiting.
func (g *guesses) try(from netip.Addr, right bool, now time.Time) (wait time.Duration, heard bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.by == nil {
		g.by, _ = simplelru.NewLRU[netip.Addr, guesser](mostGuessers, nil) // fails only for a size below 1
	}
	last, _ := g.by.Get(from)
	if now.Sub(last.until) > guessLife {
		last = guesser{until: now}
	}
	wait = max(last.until.Sub(now), 0)
	switch {
	case wait > guessQueue:
		return 0, false
	case right:
		return wait, true
	}
	delay := min(max(2*last.delay, guessDelay), mostGuessDelay)
	g.by.Add(from, guesser{delay, now.Add(wait + delay)})
	return wait + delay, true
}
