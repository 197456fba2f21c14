package smtptest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// NeedPeer returns the path of the named program, which is not ours. If it cannot
// run here, NeedPeer skips the test with a reason that begins with "peer:", or
// fails it if SLUICE_PEERS is "require".
func NeedPeer(t testing.TB, name string) string {
	t.Helper()
	Long(t)
	path, err := findPeer(name)
	if err != nil {
		noPeer(t, err.Error())
	}
	return path
}

// NeedPeerFile is NeedPeer for a file that .ci/peers installs. It returns the content.
func NeedPeerFile(t testing.TB, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		noPeer(t, path+" is missing")
	}
	return text
}

// noPeer skips or fails the test because of the given reason.
func noPeer(t testing.TB, reason string) {
	t.Helper()
	if os.Getenv("SLUICE_PEERS") == "require" {
		t.Fatalf("peer: %s", reason)
	}
	t.Skipf("peer: %s", reason)
}

// findPeer searches PATH and the folders of servers. The last two of them are where
// .ci/peers puts Exim, which Debian does not install beside Postfix, and the
// programs it builds with Go.
func findPeer(name string) (string, error) {
	if (name == "postfix" || name == "exim4") && os.Geteuid() != 0 {
		return "", fmt.Errorf("%s starts only as root", name)
	}
	if path, err := exec.LookPath(name); err == nil {
		return path, nil
	}
	cache, _ := os.UserCacheDir()
	for _, dir := range []string{"/usr/sbin", "/sbin", "/usr/local/sbin", "/opt/exim/usr/sbin", filepath.Join(cache, "sluice-peers")} {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s is not installed", name)
}

// peerStart is how long a real program may take until it listens: 30 s,
// because a loaded machine with two cores needed five.
const peerStart = 30 * time.Second

// peerPoll is how often the state of a real program is polled: 10 ms, which is
// short beside the start of any of them.
const peerPoll = 10 * time.Millisecond

// Await polls until done returns true, and fails the test after limit, as Stretch lengthens
// it. Use it for real programs only; our own code has channels to wait for.
func Await(t testing.TB, limit time.Duration, what string, done func() bool) {
	t.Helper()
	tick := time.NewTicker(peerPoll)
	defer tick.Stop()
	for start := time.Now(); !done(); <-tick.C {
		if waited := time.Since(start); waited > limit && waited > Stretch(limit) {
			t.Fatalf("no %s within %v", what, waited.Round(time.Second))
		}
	}
}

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

// run starts a program, waits until it listens on addr, and stops it when the test
// ends.
func run(t testing.TB, addr string, command *exec.Cmd) {
	t.Helper()
	runUntil(t, command, func() bool {
		c, err := net.Dial("tcp", addr)
		if err == nil {
			c.Close()
		}
		return err == nil
	})
}

// runUntil starts a program in its own process group and waits until up returns true.
// When the test ends the program gets SIGTERM, and SIGKILL after peerStart.
func runUntil(t testing.TB, command *exec.Cmd, up func() bool) {
	t.Helper()
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := command.Start(); err != nil {
		t.Fatalf("start %s: %v", filepath.Base(command.Path), err)
	}
	ended := make(chan struct{})
	go wait(command, ended)
	t.Cleanup(func() { stop(command, ended) })
	Await(t, peerStart, filepath.Base(command.Path)+" listening", func() bool {
		select {
		case <-ended:
			t.Fatalf("%s exited at once: %v", filepath.Base(command.Path), command.ProcessState)
		default:
		}
		return up()
	})
}

func wait(command *exec.Cmd, ended chan<- struct{}) {
	_ = command.Wait() // ProcessState has the result
	close(ended)
}

func stop(command *exec.Cmd, ended <-chan struct{}) {
	command.Process.Signal(syscall.SIGTERM)
	select {
	case <-ended:
	case <-time.After(peerStart):
	}
	// Kill children that outlived it. The process group has no others.
	syscall.Kill(-command.Process.Pid, syscall.SIGKILL)
	<-ended
}
