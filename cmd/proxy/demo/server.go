package demo

import (
	"io"
	"log"
	"net"
	"strings"
	"sync"

	"github.com/miekg/dns"

	"github.com/emersion/go-smtp"

	"sluice/mail/dkim/signing"
)

// maxDemoMessage is the largest message for the demo's servers: 64 MiB, more than Sluice's limit.
const maxDemoMessage = 64 << 20

// A Server is a mail server in memory. It counts messages and keeps those for Ann. Every mailbox
// exists, unless its name begins with nobody.
type Server struct {
	Addr string
	dies bool // closes the connection instead of answering the end of data
	smtp *smtp.Server

	mu       sync.Mutex // guards the rest
	messages int
	forAnn   []demoLetter // the last messages for her
	last     string       // the beginning of the last message
	stopped  bool         // it hangs up on everybody, but keeps its port
	sessions map[*smtp.Conn]bool
}

// StartServer starts a Server on a free port of loopback.
func StartServer(dies bool) (*Server, error) {
	s := &Server{dies: dies, sessions: map[*smtp.Conn]bool{}}
	s.smtp = smtp.NewServer(s)
	s.smtp.Domain = "mail.example.test"
	s.smtp.MaxMessageBytes = maxDemoMessage
	s.smtp.EnableSMTPUTF8 = true
	s.smtp.ErrorLog = log.New(io.Discard, "", 0) // the demo breaks some connections
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s.Addr = l.Addr().String()
	go func() { _ = s.smtp.Serve(demoListener{l, s}) }()
	return s, nil
}

func (s *Server) Close() { _ = s.smtp.Close() }

// accepted returns the number of messages that the server has accepted.
func (s *Server) accepted() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.messages
}

func (s *Server) lastMessage() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last
}

// setStopped begins or ends an outage. Either closes all sessions.
func (s *Server) setStopped(stopped bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = stopped
	for c := range s.sessions {
		c.Conn().Close()
	}
}

// A demoListener hangs up on clients while its server is stopped.
type demoListener struct {
	net.Listener
	server *Server
}

func (l demoListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	l.server.mu.Lock()
	defer l.server.mu.Unlock()
	if err == nil && l.server.stopped {
		c.Close()
	}
	return c, err
}

// NewSession implements smtp.Backend.
func (s *Server) NewSession(c *smtp.Conn) (smtp.Session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sessions[c] = true
	return &demoSession{server: s, conn: c}, nil
}

// A demoSession implements smtp.Session.
type demoSession struct {
	server *Server
	conn   *smtp.Conn
	toAnn  bool
}

// mostForAnn is the largest number of messages that the demo's inbox shows: 20.
const mostForAnn = 20

func (*demoSession) Mail(string, *smtp.MailOptions) error { return nil }

func (d *demoSession) Rcpt(to string, _ *smtp.RcptOptions) error {
	d.toAnn = d.toAnn || to == Ann
	if strings.HasPrefix(to, "nobody") {
		return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 1, 1}, Message: "No such user here"}
	}
	return nil
}

func (d *demoSession) Data(r io.Reader) error {
	var begin strings.Builder
	_, err := io.CopyN(&begin, r, 4*mostDemoText)
	if err == nil {
		_, err = io.Copy(io.Discard, r)
	}
	if err != nil && err != io.EOF {
		return err
	}
	if d.server.dies {
		return d.conn.Conn().Close()
	}
	d.server.mu.Lock()
	defer d.server.mu.Unlock()
	if !strings.Contains(begin.String(), "<filter@sluice.test>") { // a digest's time may come in the middle of a table
		d.server.messages++
		d.server.last = begin.String()
	}
	if d.toAnn {
		d.server.forAnn = append(d.server.forAnn[max(0, len(d.server.forAnn)-mostForAnn+1):], readDemoLetter(begin.String()))
	}
	return nil
}

func (d *demoSession) Reset() { d.toAnn = false }

func (d *demoSession) Logout() error {
	d.server.mu.Lock()
	defer d.server.mu.Unlock()
	delete(d.server.sessions, d.conn)
	return nil
}

// demoZone has the fixed records of the demo's name server, the only one that the demo asks.
const demoZone = `
2.0.0.127.listed.test.    60 A   127.0.0.2   ; as in each list that works
66.2.0.192.listed.test.   60 A   127.0.0.2
$GENERATE 67-70 $.2.0.192.listed.test. 60 A   127.0.0.10
bank.test.                60 MX  10 mail.bank.test.
bank.test.                60 TXT "v=spf1 ip4:192.0.2.1 -all"
_dmarc.bank.test.         60 TXT "v=DMARC1; p=reject"
elsewhere.test.           60 MX  10 mail.elsewhere.test.
elsewhere.test.           60 TXT "v=spf1 ip4:127.0.0.1 ~all"
marsh-accounts.test.      60 MX  10 mail.marsh-accounts.test.
marsh-accounts.test.      60 TXT "v=spf1 ip4:198.51.100.99 -all"
mail.marsh-accounts.test. 60 A   198.51.100.99
99.100.51.198.in-addr.arpa. 60 PTR mail.marsh-accounts.test.
`

// Addresses of some senders.
const (
	demoListed   = "192.0.2.66"
	demoDoubt    = "192.0.2.67" // also on the list, with fewer points
	demoSender   = "198.51.100.25"
	demoStranger = "198.51.100.99"
)

// A DNS is a name server with demoZone.
type DNS struct {
	Addr    string
	server  dns.Server
	records []dns.RR
}

// StartDNS starts one that also has a key, and the senders of day.txt.
func StartDNS(key *signing.Key) (*DNS, error) {
	d := new(DNS)
	zone := dns.NewZoneParser(strings.NewReader(demoZone+writeDayZone(key)+key.ZoneLine()+"\n"), "", "")
	for rr, ok := zone.Next(); ok; rr, ok = zone.Next() {
		d.records = append(d.records, rr)
	}
	packets, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	d.Addr = packets.LocalAddr().String()
	d.server.PacketConn, d.server.Handler = packets, d
	go func() { _ = d.server.ActivateAndServe() }()
	return d, nil
}

func (d *DNS) Close() { _ = d.server.PacketConn.Close() }

// ServeDNS implements dns.Handler.
func (d *DNS) ServeDNS(w dns.ResponseWriter, query *dns.Msg) {
	m := new(dns.Msg).SetRcode(query, dns.RcodeNameError)
	for _, rr := range d.records {
		if h := rr.Header(); strings.EqualFold(h.Name, query.Question[0].Name) {
			m.Rcode = dns.RcodeSuccess
			if h.Rrtype == query.Question[0].Qtype {
				m.Answer = append(m.Answer, rr)
			}
		}
	}
	m.Compress = true
	_ = w.WriteMsg(m) // fails if the client has gone
}
