package tcptable

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// FindRival returns the address of a socket that is not among own, and takes connections from outside away from one of
// them. That is possible only if both have SO_REUSEPORT.
func FindRival(own []*net.TCPListener) (rival netip.AddrPort, found bool) {
	var inodes []string
	var ports []uint16
	for _, l := range own {
		inode, isShared := inspectListener(l)
		inodes = append(inodes, inode)
		if at := l.Addr().(*net.TCPAddr); isShared && at.IP.IsUnspecified() {
			ports = append(ports, uint16(at.Port))
		}
	}
	if len(ports) == 0 {
		return rival, false
	}
	for _, name := range []string{tableIPv4, tableIPv6} {
		table, err := os.Open(name)
		if err != nil {
			continue // as without IPv6
		}
		all := readListeners(table)
		table.Close()
		for _, l := range all {
			if slices.Contains(ports, l.at.Port()) && !l.at.Addr().IsLoopback() && !slices.Contains(inodes, l.inode) {
				return l.at, true
			}
		}
	}
	return rival, false
}

// inspectListener returns a socket's inode, and whether it has SO_REUSEPORT. A closed socket has neither.
func inspectListener(l *net.TCPListener) (inode string, isShared bool) {
	raw, err := l.SyscallConn()
	if err != nil {
		return "", false
	}
	_ = raw.Control(func(fd uintptr) {
		var info unix.Stat_t
		if reuses, err := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT); err == nil && unix.Fstat(int(fd), &info) == nil {
			inode, isShared = strconv.FormatUint(info.Ino, 10), reuses != 0
		}
	})
	return inode, isShared
}

type listener struct {
	at    netip.AddrPort
	inode string
}

// readListeners returns the listening sockets of a table. They come first, so the connections are not read.
func readListeners(table io.Reader) (all []listener) {
	const listening, ends = "0A", 3 // the state; the columns up to the two ends
	rows := bufio.NewScanner(table)
	for rows.Scan(); rows.Scan(); { // after the heading
		columns := strings.Fields(rows.Text())
		if len(columns) <= ends+inodeColumn || columns[ends+stateColumn] != listening {
			break
		}
		all = append(all, listener{parseEnd(columns[1]), columns[ends+inodeColumn]})
	}
	return all
}

// parseEnd reads one end as formatEnds writes it. Other text gives an address that is not valid, or port 0.
func parseEnd(text string) netip.AddrPort {
	words, digits, _ := strings.Cut(text, ":")
	octets, _ := hex.DecodeString(words)
	for rest := octets; len(rest) >= 4; rest = rest[4:] {
		binary.NativeEndian.PutUint32(rest, binary.BigEndian.Uint32(rest))
	}
	address, _ := netip.AddrFromSlice(octets)
	port, _ := strconv.ParseUint(digits, 16, 16)
	return netip.AddrPortFrom(address, uint16(port))
}
