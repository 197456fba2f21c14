package dns

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// portServer answers each question twice, with the port that it came from as a TXT record.
func portServer(t *testing.T) *net.UDPConn {
	server, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	go func() {
		for buffer := make([]byte, udpSize); ; {
			n, from, err := server.ReadFromUDP(buffer)
			var query dns.Msg
			if err != nil || query.Unpack(buffer[:n]) != nil {
				return
			}
			m, name := new(dns.Msg).SetReply(&query), query.Question[0].Name
			m.Answer = []dns.RR{&dns.TXT{Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeTXT, Class: dns.ClassINET, Ttl: 60}, Txt: []string{fmt.Sprint(name, " ", from.Port)}}}
			out, _ := m.Pack()
			server.WriteToUDP(out, from)
			server.WriteToUDP(out, from)
		}
	}()
	return server
}

func TestOnlySocketsOnLoopbackAreKept(t *testing.T) {
	server := portServer(t)
	address := server.LocalAddr().String()
	r := New(Settings{Servers: []string{address}})
	defer r.Close()
	ports := map[string]bool{}
	for n := range 40 { // the second half from the cache, which must not share the socket's buffer
		name := fmt.Sprintf("n%d.test.", n%20)
		got, port, _ := strings.Cut(shown(r.LookupTXT(t.Context(), name)), " ")
		if ports[port] = true; got != name {
			t.Fatalf("%s got the answer for %s", name, got)
		}
	}
	if len(ports) != 1 {
		t.Fatalf("questions came from the ports %v", ports)
	}

	for i, c := range []struct {
		why    string
		change func(*socket)
	}{
		{"its server is elsewhere", func(s *socket) { s.loopback = false }},
		{"the servers have changed", func(*socket) { r.Set(Settings{Servers: []string{address, address}}) }},
		{"its question has failed", func(*socket) { server.Close() }},
	} {
		r.LookupTXT(t.Context(), fmt.Sprintf("before%d.test", i))
		s := r.sockets.kept[address][0]
		c.change(s)
		r.LookupTXT(t.Context(), fmt.Sprintf("after%d.test", i))
		if s.Close() == nil {
			t.Errorf("a socket is open although %s", c.why)
		}
	}
	if got := r.Servers()[0].Reason; got != "connection refused" {
		t.Errorf("the reason is %q", got)
	}
}

func TestExchangeThatOutlastsWatchAfter(t *testing.T) {
	for _, isAnswered := range []bool{true, false} {
		server, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		query := new(dns.Msg).SetQuestion("x.test.", dns.TypeA)
		out, _ := new(dns.Msg).SetReply(query).Pack()
		go func() {
			_, from, _ := server.ReadFrom(make([]byte, udpSize))
			if time.Sleep(2 * watchAfter); isAnswered {
				server.WriteTo(out, from)
			} else {
				cancel()
			}
		}()
		var p sockets
		defer p.closeKept()
		if _, err := p.send(ctx, server.LocalAddr().String(), query); (err == nil) != isAnswered || (len(p.kept) == 1) != isAnswered {
			t.Errorf("answered %t: %v, and %d sockets are kept", isAnswered, err, len(p.kept))
		}
	}
}
