package smtptest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
)

// lastPort is the last port that FreeAddrs returned. Each process begins elsewhere, since
// several run at the same time.
var lastPort atomic.Uint32

func init() { lastPort.Store(rand.Uint32N(20_000)) }

// FreeAddrs returns n loopback addresses with ports in a row on which nothing listens.
// Until the test ends, no connection and no other caller gets these ports, also in another
// process, so that a program can be started again on its own.
func FreeAddrs(t testing.TB, n int) []string {
	t.Helper()
	for {
		end := 10_000 + int(lastPort.Add(uint32(n))%20_000) // below net.ipv4.ip_local_port_range
		var free []string
		for port := end - n; port < end && reservePort(t, port); port++ {
			free = append(free, fmt.Sprintf("127.0.0.1:%d", port))
		}
		if len(free) == n {
			return free
		}
	}
}

// reservePort reports whether port is free, and keeps other test processes from taking it before its
// program listens. The claim is an abstract socket: like a port, it belongs to the network
// namespace and ends with its process.
func reservePort(t testing.TB, port int) bool {
	if runtime.GOOS == "linux" {
		claim, err := net.Listen("unix", fmt.Sprint("@sluice-test-port-", port))
		if errors.Is(err, syscall.EADDRINUSE) {
			return false
		} else if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { claim.Close() })
	}
	syscall.ForkLock.RLock() // a child that is forked meanwhile would keep the port open until its exec
	defer syscall.ForkLock.RUnlock()
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err == nil {
		l.Close()
	}
	return err == nil
}

// FreeAddr returns a loopback address with a port on which nothing listens, as FreeAddrs does.
func FreeAddr(t testing.TB) string {
	t.Helper()
	return FreeAddrs(t, 1)[0]
}
