package process

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/activation"

	"sluice/stream/tls/tlspolicy"
)

// A Socket is a listening socket. One from an old process is found by its name and address, one
// from systemd by either.
type Socket struct {
	Name    string `json:"name"`    // of the listener, or "admin" or "console"
	Address string `json:"address"` // as configured; "" if systemd chose it

	*watchedListener `json:"-"`
}

// A watchedListener can report whether its accept loop works, for /livez and systemd's watchdog.
type watchedListener struct {
	*net.TCPListener
	left atomic.Int64 // when Accept last returned, in Unix nanoseconds; 0: it waits
}

// acceptStall is how long an accept loop may take between two calls of Accept: 10 s. A loop that works pauses
// for a second at most, when there are no file descriptors left.
const acceptStall = 10 * time.Second

// Accept waits for the next connection.
func (l *watchedListener) Accept() (net.Conn, error) {
	l.left.Store(0)
	c, err := l.TCPListener.Accept()
	l.left.Store(time.Now().UnixNano())
	return c, err
}

// Alive reports whether the accept loop works.
func (l *watchedListener) Alive(now time.Time) bool {
	left := l.left.Load()
	return left == 0 || now.Sub(time.Unix(0, left)) < acceptStall
}

// OpenSockets returns the wanted sockets, which have only a name and an address. It uses inherited ones, of which
// several can have one name, and opens the missing ones. Inherited sockets without a listener are closed; their
// names are in unclaimed.
func OpenSockets(ctx context.Context, wanted []Socket, inherited []*Socket) (open []*Socket, unclaimed []string, err error) {
	claimed := map[*Socket]bool{}
	for _, w := range wanted {
		found := false
		for _, s := range inherited {
			if !claimed[s] && s.serves(w.Name, w.Address) {
				s.Name, found, claimed[s] = w.Name, true, true
				open = append(open, s)
			}
		}
		if found {
			continue
		}
		s, err := Listen(ctx, w.Name, w.Address)
		if err != nil {
			CloseSockets(append(open, inherited...))
			return nil, nil, err
		}
		open = append(open, s)
	}
	for _, s := range inherited {
		if !claimed[s] {
			unclaimed = append(unclaimed, s.Name)
			s.Close()
		}
	}
	return open, unclaimed, nil
}

// serves reports whether an inherited socket is for a listener. One from an old process must have the same name
// and address; for one from systemd either is enough.
func (s *Socket) serves(name, address string) bool {
	if s.Address != "" {
		return s.Name == name && s.Address == address
	}
	return s.Name == name || s.Addr().String() == address
}

func CloseSockets(sockets []*Socket) {
	for _, s := range sockets {
		s.Close()
	}
}

// Listen opens a socket for the listener with this name.
func Listen(ctx context.Context, name, address string) (*Socket, error) {
	// Keep-alive takes four system calls for each connection, and our own timeouts are much shorter.
	lc := net.ListenConfig{KeepAlive: -1}
	// The guard against duplicates (RFC 1047) reads how much was acknowledged, which needs plain TCP.
	lc.SetMultipathTCP(false)
	ln, err := lc.Listen(ctx, familyOf(address), address)
	if err != nil {
		return nil, fmt.Errorf("%w%s", err, ListenRemedy(err)) // err names the address
	}
	return &Socket{Name: name, Address: address,
		watchedListener: &watchedListener{TCPListener: ln.(*net.TCPListener)}}, nil
}

// ListenRemedy returns advice to append to an error of listening on an address, or "".
func ListenRemedy(err error) string {
	switch {
	case errors.Is(err, syscall.EACCES):
		return "; ports below 1024 take root, CAP_NET_BIND_SERVICE, or a socket of systemd's (deploy/systemd)"
	case errors.Is(err, syscall.EADDRINUSE):
		return `; "ss -ltnp" shows which program has it`
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return "; this machine does not have that address"
	}
	return ""
}

// familyOf returns the network for an address. 0.0.0.0 and [::] are separate, so that both can be used; an
// empty host means both.
func familyOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	addr, err := netip.ParseAddr(host)
	switch {
	case err != nil:
		return "tcp"
	case addr.Is4():
		return "tcp4"
	default:
		return "tcp6"
	}
}

// systemdSockets returns the sockets of the systemd unit (sd_listen_fds).
func systemdSockets() ([]*Socket, error) {
	var sockets []*Socket
	for _, f := range activation.Files(true) {
		s, err := socketFromFile(f)
		if err != nil {
			return sockets, fmt.Errorf("socket %q from systemd: %w", f.Name(), err)
		}
		s.Name = f.Name()
		sockets = append(sockets, s)
	}
	return sockets, nil
}

// socketFromFile returns the socket in f, and closes f.
func socketFromFile(f *os.File) (*Socket, error) {
	defer f.Close()
	ln, err := net.FileListener(f)
	if err != nil {
		return nil, err
	}
	tcp, ok := ln.(*net.TCPListener)
	if !ok {
		ln.Close()
		return nil, fmt.Errorf("%s is no TCP socket", ln.Addr())
	}
	return &Socket{watchedListener: &watchedListener{TCPListener: tcp}}, nil
}

// A ListenerTLS has a listener's certificates. Its tls.Config stays the same when they change.
type ListenerTLS struct {
	config *tls.Config
	certs  atomic.Pointer[[]tls.Certificate]
}

// NewListenerTLS returns one without certificates.
func NewListenerTLS() *ListenerTLS {
	l := &ListenerTLS{}
	l.config = &tls.Config{
		DynamicRecordSizingDisabled: true,             // replies are short, and nothing else is written
		MinVersion:                  tls.VersionTLS12, // RFC 8997 section 4: no older version for mail
		GetCertificate:              l.choose,
		// QUIRK: Microsoft's mail servers hang up if a TLS 1.3 ticket comes before they have sent their
		// Finished, which is when Go sends it, and they do not fall back to clear text (golang/go#70232).
		SessionTicketsDisabled: true,
	}
	return l
}

// choose returns the first certificate for the name that a sender asks for, else the first of all. Among those
// with the same names it prefers ECDSA, as a handshake with RSA costs several times as much.
func (l *ListenerTLS) choose(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	certs := *l.certs.Load()
	if len(certs) == 1 {
		return &certs[0], nil
	}
	asked := *hello
	fits := func(c tls.Certificate) bool { return asked.SupportsCertificate(&c) == nil }
	first := slices.IndexFunc(certs, fits)
	if first < 0 {
		first, asked.ServerName = 0, ""
	}
	usable := slices.DeleteFunc(tlspolicy.ListAlternatives(certs, first), func(c tls.Certificate) bool { return !fits(c) })
	if len(usable) == 0 {
		return &certs[first], nil
	}
	return &usable[max(0, slices.IndexFunc(usable, isCurrentECDSA))], nil
}

// isCurrentECDSA reports whether a certificate has an ECDSA key and has not expired.
func isCurrentECDSA(c tls.Certificate) bool {
	return c.Leaf != nil && c.Leaf.PublicKeyAlgorithm == x509.ECDSA && time.Now().Before(c.Leaf.NotAfter)
}

// Set replaces the certificates, of which there must be at least one.
func (l *ListenerTLS) Set(certs []tls.Certificate) { l.certs.Store(&certs) }

func (l *ListenerTLS) Count() int { return len(*l.certs.Load()) }

// Get implements stream.Listener's TLS.
func (l *ListenerTLS) Get() *tls.Config { return l.config }
