package smtptest

import (
	"fmt"
	"net"
	"sync"
	"syscall"
)

// A deafListener reserves a loopback port on which nothing listens. Without the
// reservation another test could soon listen there.
type deafListener struct {
	fd   int
	once sync.Once // closing fd twice could close another file
	addr *net.TCPAddr
}

// ListenDeaf returns a listener whose address refuses all connections.
func ListenDeaf() (net.Listener, error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("socket for a closed port: %w", err)
	}
	ip := [4]byte{127, 0, 0, 1}
	err = syscall.Bind(fd, &syscall.SockaddrInet4{Addr: ip})
	name, nameErr := syscall.Getsockname(fd)
	if err != nil || nameErr != nil {
		_ = syscall.Close(fd)
		return nil, fmt.Errorf("reserve a closed port: %w", err)
	}
	return &deafListener{fd: fd, addr: &net.TCPAddr{IP: ip[:], Port: name.(*syscall.SockaddrInet4).Port}}, nil
}

func (l *deafListener) Accept() (net.Conn, error) { return nil, net.ErrClosed }
func (l *deafListener) Close() (err error) {
	l.once.Do(func() { err = syscall.Close(l.fd) })
	return err
}
func (l *deafListener) Addr() net.Addr { return l.addr }
