package process

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"sluice/internal/testkit/smtptest"
)

// An address that cannot be listened on ends the start with what to do about it.
func TestListenRemedies(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for address, want := range map[string]string{
		taken.Addr().String(): `; "ss -ltnp" shows which program has it`,
		"192.0.2.200:0":       "; this machine does not have that address",
	} {
		s, err := listen(t.Context(), "smtp", address)
		if err == nil {
			s.Close()
		}
		if err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", address, err, want)
		}
	}
}

// An accept loop that hangs is reported as dead after a while.
func TestLivenessOfAcceptLoop(t *testing.T) {
	var l watchedListener
	now := time.Now()
	if !l.Alive(now) {
		t.Error("waiting, but dead")
	}
	l.left.Store(now.UnixNano())
	if !l.Alive(now.Add(acceptStall - time.Nanosecond)) {
		t.Error("at work, but dead")
	}
	if l.Alive(now.Add(acceptStall)) {
		t.Error("away for long, but alive")
	}
}

// A ticketCounter counts the tickets that a client gets.
type ticketCounter struct{ n int }

func (*ticketCounter) Get(string) (*tls.ClientSessionState, bool) { return nil, false }
func (c *ticketCounter) Put(string, *tls.ClientSessionState)      { c.n++ }

// No client gets a session ticket, neither with the first certificate nor with one that replaces it.
func TestListenerSendsNoTickets(t *testing.T) {
	l := NewListenerTLS()
	for _, name := range []string{"first.test", "second.test"} {
		l.Set([]tls.Certificate{smtptest.TheCA().Certificate(name)})
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			var tickets ticketCounter
			config := smtptest.TheCA().ClientConfig(name)
			config.MaxVersion, config.ClientSessionCache = version, &tickets
			near, far := net.Pipe()
			go func() {
				defer far.Close()
				_, _ = io.WriteString(tls.Server(far, l.Get()), "220")
			}()
			got, err := io.ReadAll(tls.Client(near, config))
			near.Close()
			if string(got) != "220" || tickets.n > 0 {
				t.Errorf("%s, %s: read %q (%v) and %d tickets", name, tls.VersionName(version), got, err, tickets.n)
			}
		}
	}
}
