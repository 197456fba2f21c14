package dns

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"github.com/miekg/dns"
	"golang.org/x/sys/unix"
)

// mostKept is the largest number of sockets that wait for the next question to one server: 256, for the
// questions about 50 new clients at a time. So many are opened only if as many questions are under way.
const mostKept = 256

// sockets keeps the UDP sockets to servers on loopback, which saves 15 % of the CPU time of a listed client,
// and of a message. A question to any other server needs a new port, which a forger has to guess (RFC 5452 section
// 9.2). No datagram from the network reaches a socket on loopback.
type sockets struct {
	mu   sync.Mutex           // guards kept
	kept map[string][]*socket // by server
}

// A socket is connected to a server by UDP, and carries one question at a time.
type socket struct {
	net.Conn
	raw      syscall.RawConn
	loopback bool
	buffer   [udpSize]byte
}

// send sends a query to a server by UDP, and waits for its answer.
func (p *sockets) send(ctx context.Context, server string, query *dns.Msg) (*dns.Msg, error) {
	s, err := p.acquire(ctx, server)
	if err != nil {
		return nil, err
	}
	m, reusable, err := s.exchange(ctx, query)
	if !reusable || !s.loopback || !p.keep(server, s) {
		s.Close()
	}
	return m, err
}

// acquire returns a kept socket to a server, or a new one.
func (p *sockets) acquire(ctx context.Context, server string) (*socket, error) {
	p.mu.Lock()
	if kept := p.kept[server]; len(kept) > 0 {
		defer p.mu.Unlock()
		p.kept[server] = kept[:len(kept)-1]
		return kept[len(kept)-1], nil
	}
	p.mu.Unlock()
	conn, err := new(net.Dialer).DialContext(ctx, "udp", server)
	if err != nil {
		return nil, err
	}
	raw, _ := conn.(*net.UDPConn).SyscallConn() // fails only without a connection
	return &socket{Conn: conn, raw: raw, loopback: conn.RemoteAddr().(*net.UDPAddr).IP.IsLoopback()}, nil
}

// keep keeps a socket for the next question, and reports whether there was room for it.
func (p *sockets) keep(server string, s *socket) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.kept[server]) >= mostKept {
		return false
	}
	if p.kept == nil {
		p.kept = map[string][]*socket{}
	}
	p.kept[server] = append(p.kept[server], s)
	return true
}

// closeKept closes the sockets that carry no question.
func (p *sockets) closeKept() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, kept := range p.kept {
		for _, s := range kept {
			s.Close()
		}
	}
	p.kept = nil
}

// watchAfter is how long an exchange takes no notice of a cancelled context: 50 ms. Most answers come sooner, and save the
// work of watching it.
const watchAfter = 50 * time.Millisecond

// exchange sends a query and waits for its answer, in two system calls. As in package internal/conn, they do not
// notify Go's scheduler. The query leaves inside Read, so that Read can wait at once and still misses no answer.
func (s *socket) exchange(ctx context.Context, query *dns.Msg) (m *dns.Msg, reusable bool, err error) {
	out, err := query.PackBuffer(s.buffer[:])
	if err != nil {
		return nil, false, err
	}
	var errno syscall.Errno
	step := func(fd uintptr) (done bool) {
		if out != nil {
			errno = sendNow(fd, out)
			out = nil
			return errno != 0
		}
		for {
			var n int
			n, errno = receiveNow(fd, s.buffer[:])
			if errno != 0 {
				return errno != unix.EAGAIN
			}
			m = new(dns.Msg)
			if m.Unpack(s.buffer[:n]) == nil && answers(m, query) {
				return true
			}
		}
	}
	until := time.Now().Add(watchAfter)
	if at, ok := ctx.Deadline(); ok && at.Before(until) {
		until = at
	}
	_ = s.SetReadDeadline(until) // if it fails, so does Read
	reusable, err = true, s.raw.Read(step)
	_ = s.SetReadDeadline(time.Time{})
	if errors.Is(err, os.ErrDeadlineExceeded) {
		stop := context.AfterFunc(ctx, func() { _ = s.SetDeadline(time.Unix(1, 0)) })
		err = s.raw.Read(step)
		reusable = stop()
	}
	switch {
	case err != nil:
		return nil, false, err
	case errno != 0:
		return nil, false, os.NewSyscallError("udp", errno)
	}
	return m, reusable, nil
}

// sendNow and receiveNow move one datagram, without waiting.
func sendNow(fd uintptr, p []byte) syscall.Errno {
	_, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), 0, 0, 0)
	return errno
}

func receiveNow(fd uintptr, p []byte) (int, syscall.Errno) {
	n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), 0, 0, 0)
	return int(n), errno
}
