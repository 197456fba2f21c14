package stream

import (
	"io"
	"net"
	"testing"
	"time"

	"sluice/internal/conn"
)

// A claim is settled when TCP has acknowledged the reply, not when the reply was written.
func TestClaimIsSettledByAcknowledgement(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	peer, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	c := conn.New(accepted)
	defer c.Close()
	if _, err := c.Write([]byte("250 ok\r\n")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(peer, make([]byte, 8)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(peer, "NOOP\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Read(make([]byte, 6)); err != nil { // its TCP has acknowledged all earlier octets
		t.Fatal(err)
	}
	first := claim{open: true, mark: c.Written()}
	// The peer does not read, so octets beyond its receive window are written but not acknowledged.
	_ = c.WriteBuffers(net.Buffers{make([]byte, 64<<20)}, 50*time.Millisecond, false)
	last := claim{open: true, mark: c.Written()}
	unwritten := claim{open: true}
	if !first.settled(c) || last.settled(c) || unwritten.settled(c) {
		t.Errorf("read %v, stuck %v, unwritten %v", first.settled(c), last.settled(c), unwritten.settled(c))
	}
}
