package process

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/test/smtptest"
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
		s, err := Listen(t.Context(), "smtp", address)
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

// ECDSA has precedence only among certificates for the same names, and senders that know only RSA still get that.
func TestListenerPrefersECDSA(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"mx.test"}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	leaf, _ := x509.ParseCertificate(der)
	all := map[string]tls.Certificate{"rsa": {Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, "ecdsa": smtptest.TheCA().Certificate("www.test", "mx.test"),
		"other": smtptest.TheCA().Certificate("other.test"), "expired": smtptest.TheCA().Certificate("mx.test")}
	all["expired"].Leaf.NotAfter = time.Unix(1, 0)
	for _, c := range []struct {
		certs, name string
		onlyRSA     bool
		want        string
	}{
		{"rsa ecdsa", "mx.test", false, "ecdsa"},
		{"rsa other ecdsa", "", false, "ecdsa"},
		{"rsa other ecdsa", "customer.test", false, "ecdsa"},
		{"other rsa ecdsa", "mx.test", false, "ecdsa"},
		{"rsa ecdsa", "mx.test", true, "rsa"},
		{"expired rsa", "customer.test", true, "rsa"},
		{"rsa other", "", false, "rsa"},
		{"rsa other", "other.test", false, "other"},
		{"rsa expired", "mx.test", false, "rsa"},
	} {
		var certs []tls.Certificate
		for name := range strings.FieldsSeq(c.certs) {
			certs = append(certs, all[name])
		}
		l := NewListenerTLS()
		l.Set(certs)
		config := &tls.Config{ServerName: c.name, InsecureSkipVerify: true}
		if c.onlyRSA {
			config.MaxVersion, config.CipherSuites = tls.VersionTLS12, []uint16{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256}
		}
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			_ = tls.Server(far, l.Get()).Handshake()
		}()
		client := tls.Client(near, config)
		if err := client.Handshake(); err != nil || !slices.Equal(client.ConnectionState().PeerCertificates[0].Raw, all[c.want].Certificate[0]) {
			t.Errorf("%+v: got another certificate, or none: %v", c, err)
		}
		near.Close()
	}
}
