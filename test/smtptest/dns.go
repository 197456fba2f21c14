package smtptest

import (
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// A DNS is a name server that answers from a table. A line of the table is a record
// in the format of zone files:
//
//	mail.y.test. 60 IN A 192.0.2.1
//	*.list.test. 60 IN A 127.0.0.2        for every name below without a line of its own
//
// or a name and how the server treats queries for it and for names below it, where "."
// means all names:
//
//	y.test. silent       no response
//	y.test. late         responses come after those for other names
//	y.test. SERVFAIL     this or another response code
//	y.test. cut          responses over UDP are truncated
//	y.test. guessed      forged responses arrive before the right one
//	y.test. doubtful     responses lack the AD bit
//	y.test. terse        aliases are not followed
//
// Negative responses may be cached for a minute, by their SOA record.
type DNS struct {
	Addr string // IP:port, for UDP and TCP

	mu        sync.Mutex // guards the rest
	records   []dns.RR
	behaviour map[string]string // how queries are treated, by name
	asked     []string
}

// StartDNS runs a name server until the test ends.
func StartDNS(t testing.TB, table ...string) *DNS {
	t.Helper()
	packets, l := listenBoth(t)
	return ServeDNS(t, packets, l, table...)
}

// ServeDNS is StartDNS with the caller's sockets.
func ServeDNS(t testing.TB, packets net.PacketConn, l net.Listener, table ...string) *DNS {
	t.Helper()
	d := new(DNS)
	d.Set(t, table...)
	d.Addr = l.Addr().String()
	servers := []*dns.Server{{PacketConn: packets}, {Listener: l}}
	var running sync.WaitGroup
	for _, s := range servers {
		s.Handler = dns.HandlerFunc(d.serve)
		up := make(chan struct{})
		s.NotifyStartedFunc = func() { close(up) }
		running.Go(func() { _ = s.ActivateAndServe() })
		<-up
	}
	t.Cleanup(func() {
		for _, s := range servers {
			_ = s.Shutdown()
		}
		running.Wait()
	})
	return d
}

// listenBoth listens on the same port over UDP and TCP. It tries several ports, since
// one that is free for TCP may be taken for UDP.
func listenBoth(t testing.TB) (net.PacketConn, net.Listener) {
	t.Helper()
	for range 100 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		if packets, err := net.ListenPacket("udp", l.Addr().String()); err == nil {
			return packets, l
		}
		l.Close()
	}
	t.Fatal("no port is free for both UDP and TCP")
	return nil, nil
}

// Set replaces the table.
func (d *DNS) Set(t testing.TB, table ...string) {
	t.Helper()
	var records []dns.RR
	behaviour := map[string]string{}
	for _, line := range table {
		if words := strings.Fields(line); len(words) == 2 {
			behaviour[strings.ToLower(words[0])] = words[1]
			continue
		}
		rr, err := dns.NewRR(line)
		if err != nil || rr == nil {
			t.Fatalf("%q: %v", line, err)
		}
		records = append(records, rr)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.records, d.behaviour = records, behaviour
}

// Asked returns the queries since the previous call, each as "name. TYPE".
func (d *DNS) Asked() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	asked := d.asked
	d.asked = nil
	return asked
}

func (d *DNS) serve(w dns.ResponseWriter, query *dns.Msg) {
	q := query.Question[0]
	d.mu.Lock()
	d.asked = append(d.asked, q.Name+" "+dns.TypeToString[q.Qtype])
	m, behaviour := d.answer(query, q), d.behaviourOf(q.Name)
	d.mu.Unlock()
	code, isCode := dns.StringToRcode[behaviour]
	switch {
	case behaviour == "silent":
		return
	case behaviour == "late":
		time.Sleep(100 * time.Millisecond)
	case isCode:
		m = new(dns.Msg).SetRcode(query, code)
	case behaviour == "cut" && w.RemoteAddr().Network() == "udp":
		m.Answer, m.Truncated = nil, true
	case behaviour == "guessed":
		guess(w, query)
	case behaviour == "doubtful":
		m.AuthenticatedData = false
	}
	if opt := query.IsEdns0(); opt != nil && w.RemoteAddr().Network() == "udp" {
		m.Truncate(int(opt.UDPSize()))
	}
	_ = w.WriteMsg(m) // a client that has gone needs no response
}

// guess sends the responses of a forger who cannot see the query.
func guess(w dns.ResponseWriter, query *dns.Msg) {
	forged, _ := dns.NewRR(query.Question[0].Name + " 60 IN A 192.0.2.66")
	for _, change := range []func(*dns.Msg){
		func(m *dns.Msg) { m.Id++ },
		func(m *dns.Msg) { m.Response = false },
		func(m *dns.Msg) { m.Question[0].Name = "other.test." },
		func(m *dns.Msg) { m.Question[0].Qtype = dns.TypeNS },
		func(m *dns.Msg) { m.Question = nil },
	} {
		m := new(dns.Msg).SetReply(query)
		m.Answer = []dns.RR{forged}
		change(m)
		_ = w.WriteMsg(m)
	}
	_, _ = w.Write([]byte("no message"))
	_, _ = w.Write([]byte{1})
}

// behaviourOf returns how queries for a name are treated, or "".
func (d *DNS) behaviourOf(name string) string {
	for at, end := 0, false; !end; at, end = dns.NextLabel(name, at) {
		if h := d.behaviour[strings.ToLower(name[at:])]; h != "" {
			return h
		}
	}
	return d.behaviour["."]
}

// none is the SOA record of negative responses.
var none, _ = dns.NewRR(". 60 IN SOA ns.test. admin.test. 1 3600 600 86400 60")

// answer returns the response that the table gives, with aliases followed.
func (d *DNS) answer(query *dns.Msg, q dns.Question) *dns.Msg {
	m := new(dns.Msg).SetReply(query)
	m.RecursionAvailable, m.AuthenticatedData = true, query.AuthenticatedData
	for name, hops := q.Name, 0; name != "" && hops < 100; hops++ {
		found := d.find(name)
		if len(found) == 0 {
			m.Rcode = dns.RcodeNameError
		}
		alias := ""
		for _, rr := range found {
			c, is := rr.(*dns.CNAME)
			if !is && rr.Header().Rrtype != q.Qtype {
				continue
			}
			if is {
				alias = c.Target
			}
			rr = dns.Copy(rr)
			rr.Header().Name = name
			m.Answer = append(m.Answer, rr)
		}
		name = alias
		if name != "" && d.behaviourOf(q.Name) == "terse" {
			return m
		}
	}
	if !slices.ContainsFunc(m.Answer, func(rr dns.RR) bool { return rr.Header().Rrtype == q.Qtype }) {
		m.Ns = []dns.RR{none}
	}
	return m
}

// find returns the records of a name, or of the nearest wildcard above it.
func (d *DNS) find(name string) (found []dns.RR) {
	for at, end := 0, false; !end && len(found) == 0; at, end = dns.NextLabel(name, at) {
		wanted := name
		if at > 0 {
			wanted = "*." + name[at:]
		}
		for _, rr := range d.records {
			if strings.EqualFold(rr.Header().Name, wanted) {
				found = append(found, rr)
			}
		}
	}
	return found
}
