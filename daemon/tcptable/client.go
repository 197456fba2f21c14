// Package tcptable reads the kernel's tables of TCP sockets: who owns a client's socket, and who else listens at a port.
package tcptable

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"

	"sluice/daemon/unixuser"
)

// The kernel's tables of TCP sockets. The unit forbids netlink, which would find one socket without listing all.
const (
	tableIPv4 = "/proc/self/net/tcp"
	tableIPv6 = "/proc/self/net/tcp6"
)

// readings is how often the tables are read until a socket counts as missing: 3. The kernel prints a table page by
// page, and can skip a row if another socket closes between two pages.
const readings = 3

var (
	errClosed   = errors.New("the client has closed its side of the connection")
	errUnlisted = errors.New("the kernel does not list the client's socket")
)

// FindClient returns the account that owns the other end of an accepted connection.
func FindClient(conn net.Conn) (unixuser.ID, error) {
	tcp, isTCP := conn.(*net.TCPConn)
	if !isTCP {
		return "", errUnlisted
	}
	client, server := tcp.RemoteAddr().(*net.TCPAddr).AddrPort(), tcp.LocalAddr().(*net.TCPAddr).AddrPort()
	for range readings {
		id, err := searchTables(client, server)
		// After a reset, another account's new connection can have the same ports. While ours lasts, none can.
		if !isConnected(tcp) {
			return "", errClosed
		}
		if err != errUnlisted {
			return id, err
		}
	}
	return "", errUnlisted
}

func isConnected(conn *net.TCPConn) bool {
	raw, err := conn.SyscallConn()
	if err != nil {
		return false
	}
	var noPeer error
	err = raw.Control(func(fd uintptr) { _, noPeer = syscall.Getpeername(int(fd)) })
	return cmp.Or(err, noPeer) == nil
}

// searchTables returns the owner of the socket that leads from client to server.
func searchTables(client, server netip.AddrPort) (unixuser.ID, error) {
	if client.Addr().Unmap().Is4() {
		if id, err := searchFile(tableIPv4, formatEnds(client, server, net.IPv4len)); err != errUnlisted {
			return id, err
		}
	}
	// Some clients, such as Java's, reach an IPv4 address by an IPv6 socket.
	return searchFile(tableIPv6, formatEnds(client, server, net.IPv6len))
}

func searchFile(name string, ends []byte) (unixuser.ID, error) {
	table, err := os.Open(name)
	if name == tableIPv6 && errors.Is(err, os.ErrNotExist) { // the kernel has no IPv6
		return "", errUnlisted
	}
	if err != nil {
		return "", err
	}
	defer table.Close()
	return findOwner(table, ends)
}

// formatEnds returns what follows the row's number in a table whose addresses have size bytes. The kernel prints an
// address as words of 32 bits, in the byte order of the machine.
func formatEnds(local, remote netip.AddrPort, size int) []byte {
	text := []byte(": ")
	for _, end := range []netip.AddrPort{local, remote} {
		address := end.Addr().As16()
		for i := len(address) - size; i < len(address); i += 4 {
			text = fmt.Appendf(text, "%08X", binary.NativeEndian.Uint32(address[i:]))
		}
		text = fmt.Appendf(text, ":%04X ", end.Port())
	}
	return text
}

// The columns of a row, counted from the first after the two ends, and the state of an open connection.
const (
	stateColumn = 0
	ownerColumn = 4
	inodeColumn = 6
	established = "01"
)

// findOwner returns the owner of the socket whose row in a table has these ends.
func findOwner(table io.Reader, ends []byte) (unixuser.ID, error) {
	rows := bufio.NewScanner(table)
	for rows.Scan() {
		_, rest, found := bytes.Cut(rows.Bytes(), ends)
		if !found {
			continue
		}
		// A socket that its process has closed has no inode, and can be listed as root's.
		columns := strings.Fields(string(rest))
		if len(columns) <= inodeColumn || columns[stateColumn] != established || columns[inodeColumn] == "0" {
			return "", errClosed
		}
		return unixuser.ID(columns[ownerColumn]), nil
	}
	return "", cmp.Or(rows.Err(), errUnlisted)
}
