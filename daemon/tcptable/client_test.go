package tcptable

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"

	"sluice/daemon/unixuser"
)

func listen(t *testing.T, address string) *net.TCPListener {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l.(*net.TCPListener)
}

func accept(t *testing.T, l net.Listener) net.Conn {
	t.Helper()
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// connect returns both ends of a new connection. from may be nil.
func connect(t *testing.T, l net.Listener, from *net.TCPAddr) (client *net.TCPConn, server net.Conn) {
	t.Helper()
	client, err := net.DialTCP("tcp", from, l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client, accept(t, l)
}

func TestClientThatHasClosedIsUnknown(t *testing.T) {
	for name, end := range map[string]func(*net.TCPConn) error{"closed": (*net.TCPConn).Close, "half closed": (*net.TCPConn).CloseWrite} {
		client, server := connect(t, listen(t, "127.0.0.1:0"), nil)
		if id, err := FindClient(server); id != unixuser.Own() || err != nil {
			t.Errorf("open: got %q, %v", id, err)
		}
		fmt.Fprint(client, "POST /-/reload HTTP/1.0\r\n\r\n")
		if err := end(client); err != nil {
			t.Fatal(err)
		}
		if id, err := FindClient(server); id != "" || err == nil {
			t.Errorf("%s: got %q, %v", name, id, err)
		}
	}
}

func TestLaterClientWithTheSamePortIsNotTaken(t *testing.T) {
	l := listen(t, "127.0.0.1:0")
	// No other test has this address, so the port stays free.
	client, first := connect(t, l, &net.TCPAddr{IP: net.IPv4(127, 104, 0, 1)})
	if err := client.SetLinger(0); err != nil {
		t.Fatal(err)
	}
	client.Close()
	_, _ = io.Copy(io.Discard, first) // until the reset
	_, second := connect(t, l, client.LocalAddr().(*net.TCPAddr))
	if id, err := FindClient(first); err != errClosed {
		t.Errorf("the first: got %q, %v", id, err)
	}
	if id, err := FindClient(second); id != unixuser.Own() {
		t.Errorf("the second: got %q, %v", id, err)
	}
}

func TestIPv6SocketToAnIPv4Address(t *testing.T) {
	l := listen(t, "127.0.0.1:0")
	socket, err := syscall.Socket(syscall.AF_INET6, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(socket)
	to := l.Addr().(*net.TCPAddr).AddrPort()
	if err := syscall.Connect(socket, &syscall.SockaddrInet6{Addr: to.Addr().As16(), Port: int(to.Port())}); err != nil {
		t.Fatal(err)
	}
	if id, err := FindClient(accept(t, l)); id != unixuser.Own() {
		t.Errorf("got %q, %v", id, err)
	}
}

func formatRow(ends []byte, state string, owner, inode int) string {
	return fmt.Sprintf("   7%s%s 00000000:00000000 00:00000000 00000000 %5d        0 %d 1 0000000000000000 20 4 30 10 -1\n", ends, state, owner, inode)
}

// The tables have sockets that differ in only one address or port, and those of the opposite direction.
func TestOnlyTheOpenSocketWithBothEndsCounts(t *testing.T) {
	var all []netip.AddrPort
	for text := range strings.FieldsSeq("127.0.0.1:8025 127.0.0.2:8025 127.0.0.1:40000 127.0.0.2:40000") {
		all = append(all, netip.MustParseAddrPort(text))
	}
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 50 {
		table, owners := "", map[string]unixuser.ID{}
		for _, i := range random.Perm(len(all) * len(all)) {
			ends := formatEnds(all[i/len(all)], all[i%len(all)], []int{net.IPv4len, net.IPv6len}[round%2])
			owners[string(ends)] = ""
			switch random.IntN(4) {
			case 0:
				table += formatRow(ends, established, 1000+i, 77)
				owners[string(ends)] = unixuser.ID(fmt.Sprint(1000 + i))
			case 1:
				table += formatRow(ends, established, 0, 0)
			case 2:
				table += formatRow(ends, "05", 0, 77)
			}
		}
		for ends, want := range owners {
			if got, err := findOwner(strings.NewReader(table), []byte(ends)); got != want || (err == nil) != (want != "") {
				t.Fatalf("%q: got %q, %v, want %q in:\n%s", ends, got, err, want, table)
			}
		}
	}
}

func FuzzFindOwner(f *testing.F) {
	const ends = ": 0100007F:9C40 0100007F:1F59 "
	f.Add(formatRow([]byte(ends), established, 33, 77))
	f.Add(ends + established)
	f.Fuzz(func(t *testing.T, table string) {
		id, err := findOwner(strings.NewReader(table), []byte(ends))
		if (id == "") == (err == nil) || err == nil && !strings.Contains(table, ends) {
			t.Errorf("got %q, %v", id, err)
		}
	})
}
