package conn

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// connGuard ends a test whose connection hangs.
const connGuard = 20 * time.Second

// tcpPair returns a Conn and its peer over loopback, under TLS if secure is set.
func tcpPair(t *testing.T, secure bool) (*Conn, net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	peer, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	raw, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	c := New(raw)
	t.Cleanup(func() { c.Close(); peer.Close() })
	c.SetDeadline(time.Now().Add(connGuard))
	peer.SetDeadline(time.Now().Add(connGuard))
	if !secure {
		return c, peer
	}
	client := tls.Client(peer, smtptest.TheCA().ClientConfig("mx.test"))
	done := make(chan error, 1)
	go func() { done <- client.Handshake() }()
	if err := c.StartTLSServer(t.Context(), smtptest.TheCA().ServerConfig("mx.test")); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	return c, client
}

// bothWays runs a test in clear and under TLS.
func bothWays(t *testing.T, f func(t *testing.T, secure bool)) {
	t.Run("clear", func(t *testing.T) { f(t, false) })
	t.Run("TLS", func(t *testing.T) { f(t, true) })
}

// arrived waits until there is something to read, or the connection has ended.
func arrived(t *testing.T, c *Conn) {
	t.Helper()
	err := c.raw.Read(func(fd uintptr) bool { return peekFD(fd) != ErrWouldBlock })
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, w io.Writer, text string) {
	t.Helper()
	if _, err := io.WriteString(w, text); err != nil {
		t.Fatal(err)
	}
}

func TestConnFillHoldsNoBufferWhileItWaits(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		c, peer := tcpPair(t, secure)
		var in Input
		c.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
		if err := c.Fill(&in); !IsTimeout(err) || in.chunk != nil {
			t.Fatalf("%v, chunk held: %v", err, in.chunk != nil)
		}
		c.SetReadDeadline(time.Now().Add(connGuard))
		write(t, peer, "one")
		if err := c.Fill(&in); err != nil || string(in.Bytes()) != "one" {
			t.Fatalf("%q %v", in.Bytes(), err)
		}
		in.Use(1)
		write(t, peer, "two")
		if err := c.Fill(&in); err != nil || string(in.Bytes()) != "netwo" {
			t.Fatalf("%q %v", in.Bytes(), err)
		}
		in.Drop()
		peer.Close()
		if err := c.Fill(&in); err == nil || IsTimeout(err) || in.Len() != 0 {
			t.Errorf("at the end: %v", err)
		}
		in.Drop()
	})
}

func TestConnFillOfAFullInput(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		c, peer := tcpPair(t, secure)
		var in Input
		go peer.Write(make([]byte, ChunkSize+1))
		for in.Len() < ChunkSize {
			if err := c.Fill(&in); err != nil {
				t.Fatal(err)
			}
		}
		if err := c.Fill(&in); err != ErrInputFull {
			t.Errorf("%v", err)
		}
		in.Drop()
	})
}

// Octets that a check finds can still be read afterwards.
func TestConnProbesLoseNothing(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		c, peer := tcpPair(t, secure)
		var in Input
		if c.Gone(&in) != nil || !c.Quiet() || c.Heard(&in) || in.Len() != 0 {
			t.Fatal("a silent peer")
		}
		in.Release()
		write(t, peer, "QU")
		arrived(t, c)
		if !c.Heard(&in) || c.Gone(&in) != nil {
			t.Fatal("a peer that spoke")
		}
		write(t, peer, "IT\r\n")
		arrived(t, c)
		peer.Close()
		for deadline := time.Now().Add(connGuard); c.Gone(&in) == nil; {
			if time.Now().After(deadline) {
				t.Fatal("a peer that closed")
			}
		}
		if string(in.Bytes()) != "QUIT\r\n" {
			t.Errorf("%q", in.Bytes())
		}
		if c.Quiet() {
			t.Error("quiet though closed")
		}
		in.Drop()
	})
}

func TestConnSeesAReset(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		c, peer := tcpPair(t, secure)
		raw := peer
		if t, ok := peer.(*tls.Conn); ok {
			raw = t.NetConn()
		}
		raw.(*net.TCPConn).SetLinger(0)
		raw.Close()
		var in Input
		var err error
		for deadline := time.Now().Add(connGuard); err == nil && time.Now().Before(deadline); {
			err = c.Gone(&in)
		}
		if err == nil || err == io.EOF || c.Quiet() {
			t.Errorf("a peer that reset the connection: %v", err)
		}
		in.Drop()
	})
}

// A close_notify counts as the end, even if TCP stays open.
func TestConnSeesCloseNotify(t *testing.T) {
	c, peer := tcpPair(t, true)
	if err := peer.(*tls.Conn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	arrived(t, c)
	var in Input
	if c.Quiet() {
		t.Error("quiet")
	}
	if err := c.Gone(&in); err != io.EOF {
		t.Errorf("%v", err)
	}
	in.Drop()
}

// TLS session tickets do not count as data from the peer.
func TestConnTicketsAreNoWords(t *testing.T) {
	c, server := clientPair(t) // the tickets follow the server's handshake messages
	var in Input
	if !c.Quiet() || c.Heard(&in) || c.Gone(&in) != nil || in.Len() != 0 {
		t.Error("a ticket was taken for words")
	}
	write(t, server, "x")
	arrived(t, c)
	if c.Quiet() {
		t.Error("words were not heard")
	}
	in.Drop()
}

// clientPair returns a Conn that is the TLS client, and its server, which has sent session tickets.
func clientPair(t *testing.T) (*Conn, *tls.Conn) {
	t.Helper()
	a, peer := tcpPair(t, false)
	server := tls.Server(peer, smtptest.TheCA().ServerConfig("mx.test"))
	done := make(chan error, 1)
	go func() { done <- server.Handshake() }()
	cfg := smtptest.TheCA().ClientConfig("mx.test")
	cfg.ClientSessionCache = tls.NewLRUClientSessionCache(1) // otherwise the server sends no tickets
	if err := a.StartTLSClient(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	return a, server
}

func TestConnEarlyOctetsComeFirst(t *testing.T) {
	c, peer := tcpPair(t, false)
	c.ahead.Put([]byte("early"))
	write(t, peer, " late")
	var in Input
	if c.Quiet() || !c.Heard(&in) {
		t.Error("early octets are not heard")
	}
	for in.Len() < len("early late") {
		if err := c.Fill(&in); err != nil {
			t.Fatal(err)
		}
	}
	if string(in.Bytes()) != "early late" || c.ahead.chunk != nil {
		t.Errorf("%q", in.Bytes())
	}
	in.Drop()
}

func TestConnAcknowledged(t *testing.T) {
	for name, leave := range map[string]func(net.Conn){
		"open":  func(net.Conn) {},
		"FIN":   func(c net.Conn) { c.(*net.TCPConn).CloseWrite() },
		"close": func(c net.Conn) { c.Close() },
		"reset": func(c net.Conn) { c.(*net.TCPConn).SetLinger(0); c.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			c, peer := tcpPair(t, false)
			if _, known := c.Acknowledged(1); known {
				t.Error("a count of 0, which is all that emulators give, is taken for an answer")
			}
			if _, err := c.Write([]byte("250 ok\r\n")); err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadFull(peer, make([]byte, 8)); err != nil {
				t.Fatal(err)
			}
			// New data from the peer always carries the acknowledgement.
			write(t, peer, "QUIT\r\n")
			arrived(t, c)
			leave(peer)
			if yes, known := c.Acknowledged(c.Written()); !yes || !known || c.Written() != 8 {
				t.Errorf("%v %v of %d", yes, known, c.Written())
			}
			if yes, known := c.Acknowledged(c.Written() + 1); yes || !known {
				t.Errorf("one octet too many: %v %v", yes, known)
			}
			if name != "open" {
				var in Input
				for deadline := time.Now().Add(connGuard); c.Gone(&in) == nil; {
					if time.Now().After(deadline) {
						t.Fatal("not gone")
					}
				}
				in.Drop()
			}
			if yes, known := c.Acknowledged(8); !yes || !known {
				t.Errorf("after the end: %v %v", yes, known)
			}
		})
	}
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	if _, known := New(a).Acknowledged(1); known {
		t.Error("known without TCP")
	}
}

func TestConnWriteStalls(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		c, _ := tcpPair(t, secure)
		big := make([]byte, 64<<20)
		err := c.WriteBuffers(net.Buffers{big}, 50*time.Millisecond, false)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%v", err)
		}
	})
}

// Progress renews the deadline, however long the whole write takes.
func TestConnWriteGoesOnWithProgress(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		c, peer := tcpPair(t, secure)
		text := bytes.Repeat([]byte("0123456789abcdef"), 1<<18)
		got := make(chan []byte, 1)
		go func() {
			b := make([]byte, 1<<16)
			var all []byte
			for len(all) < len(text) {
				n, err := peer.Read(b)
				if all = append(all, b[:n]...); err != nil {
					break
				}
			}
			got <- all
		}()
		if err := c.WriteBuffers(net.Buffers{text[:10], text[10:ChunkSize], text[ChunkSize:]}, connGuard, true); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(<-got, text) {
			t.Error("other octets")
		}
	})
}

func TestConnWriteIsWatched(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		c, peer := tcpPair(t, secure)
		write(t, peer, "552 no\r\n")
		arrived(t, c)
		if secure {
			// Under TLS the caller has to check before it writes.
			var in Input
			if !c.Spoke(&in) || string(in.Bytes()) != "552 no\r\n" {
				t.Errorf("heard %q", in.Bytes())
			}
			return
		}
		if err := c.WriteBuffers(net.Buffers{[]byte("x")}, time.Second, true); err != ErrPeerSpoke {
			t.Errorf("%v", err)
		}
		if c.Written() != 0 {
			t.Error("octets left all the same")
		}
	})
}

func TestInput(t *testing.T) {
	var in Input
	if in.Bytes() != nil || in.Len() != 0 {
		t.Error("fresh")
	}
	in.Put([]byte("abc"))
	in.Use(1)
	in.Release()
	if string(in.Bytes()) != "bc" {
		t.Errorf("released with %q unused", in.Bytes())
	}
	in.Put(make([]byte, ChunkSize)) // as much as fits
	if in.Len() != ChunkSize-1 || len(in.Space()) != 1 {
		t.Errorf("%d octets, room for %d", in.Len(), len(in.Space()))
	}
	in.Drop()
	if in.chunk != nil || in.Len() != 0 {
		t.Error("dropped")
	}
}
