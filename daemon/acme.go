package daemon

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"sluice/daemon/site"
	"sluice/policy/problem"
	"sluice/stream/tls/acme"
)

var errNoChainYet = errors.New("the certificate is read from the stores")

// openACME sets the certificates' manager, if the section acme is there. Its service must be listed before theirs.
func (c *certificates) openACME(conf site.Config, stores *storage, pod *pod, phase *phase) service {
	if conf.Order == nil {
		return service{}
	}
	c.looked = make(chan struct{})
	began := stores.clock.Machine()
	c.manager = &acme.Manager{Stores: stores.Set, Keys: stores.keys, Pods: pod.Peer, Log: c.log, Now: stores.clock.Machine, Changed: func() {
		c.reloading.Lock()
		defer c.reloading.Unlock()
		c.offer(c.site.Config())
	}}
	return service{
		apply: func(next *site.State) { c.manager.Configure(next.Config.Order) },
		run:   func(ctx context.Context) { c.manager.Run(ctx, c.looked, phase.serving) },
		ready: func() error {
			select {
			case <-c.looked:
				return nil
			default:
				return errNoChainYet
			}
		},
		report: func(_ context.Context, r *report) { reportACME(c.manager.State(), began, stores.clock.Machine(), r) },
	}
}

// firstOrderWait is how long the lack of a first certificate is only advice: a day. A new site's names may not be in the DNS
// yet, and mail flows with the self-signed one.
const firstOrderWait = 24 * time.Hour

func reportACME(s acme.State, began, now time.Time, r *report) {
	end, failing := s.Certificate.Leaf.NotAfter, problem.Problem{Code: problem.ACMEFailing}
	if !s.Issued {
		failing.Since = began
		if now.Sub(began) < firstOrderWait {
			failing.Severity = problem.Advice
		}
	}
	switch {
	case !s.Issued:
		failing.Subject = "self-signed"
		r.add(failing, "Mail flows, but browsers and senders that follow MTA-STS reject it. An order takes up to 2 minutes.",
			"There is no certificate from the CA yet; a self-signed one is used")
	case s.Due && isExpiring(s.Certificate.Leaf, now):
		r.add(problem.Problem{Code: problem.CertificateExpires, Subject: "acme", Severity: problem.CriticalIf(!now.Before(end))},
			"Sluice goes on trying to renew it.", "The certificate from the CA expires on %s", end.Format(time.DateOnly))
	}
	if s.Failure != nil {
		failing.Subject = "order"
		r.add(failing, "This host must reach the CA, and port 80 of each name must lead to acme.address. The next attempt is on "+
			s.Retry.UTC().Format("2 January at 15:04 UTC")+"; \"sluice reload\" brings it forward, unless the CA has asked for the pause.",
			"The certificate request has failed: %s", strings.TrimSuffix(s.Failure.Error(), "."))
	}
	if s.Due && s.Unread != nil {
		r.say(problem.ACMEFailing, "unread", "Fix the stores. They may have one already.", "No certificate is ordered, as no store answers")
	}
	if s.Unwritten != nil {
		r.say(problem.ACMEFailing, "unsaved", "Fix the stores before a restart, which would order again.", "The certificate is in use, but no store has taken it yet")
	}
}

// serveChallenge answers at acme.address.
func (c *certificates) serveChallenge(w http.ResponseWriter, r *http.Request) {
	conf := c.site.Config()
	conf.Order.Challenges(strings.TrimSuffix(string(conf.Console.URL), "/")).ServeHTTP(w, r)
}

// A heldListener accepts nothing until open is closed. So no browser gets the self-signed certificate at a restart.
type heldListener struct {
	net.Listener
	open <-chan struct{}
}

func (l heldListener) Accept() (net.Conn, error) {
	<-l.open
	return l.Listener.Accept()
}
