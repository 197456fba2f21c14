//go:build integration

package smtptest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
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
	if !slices.Contains(confined, name) {
		return path
	}
	copied := filepath.Join(t.TempDir(), name)
	if out, err := exec.Command("cp", path, copied).CombinedOutput(); err != nil { // a file that this process wrote could be busy
		t.Fatalf("%v\n%s", err, out)
	}
	return copied
}

// confined are the programs for which Ubuntu has AppArmor profiles, which deny them a test's files. A profile goes by the
// program's path, also in a privileged container, so tests run a copy.
var confined = []string{"clamd", "rsyslogd", "slapd", "unbound"}

// NeedPeerFile is NeedPeer for a file that .ci/peers installs. It returns the content.
func NeedPeerFile(t testing.TB, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		noPeer(t, path+" is missing")
	}
	return text
}

// NeedCondaPeer is NeedPeer for a program that .ci/peers gets only from conda-forge. If both the
// program and micromamba are missing, it skips the test whatever SLUICE_PEERS is.
func NeedCondaPeer(t testing.TB, name string) string {
	t.Helper()
	Long(t)
	if _, err := findPeer(name); err != nil {
		if _, err := findPeer("micromamba"); err != nil {
			t.Skipf("peer: no micromamba to install %s", name)
		}
	}
	return NeedPeer(t, name)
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
	if (name == "postfix" || name == "exim4" || name == "samba") && os.Geteuid() != 0 {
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

// peerStop is how long a real program may take to end after SIGTERM: 30 s. One that a test has
// suspended never does.
const peerStop = 30 * time.Second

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

// RunPeer starts a program, waits until up returns true, and stops the program and its children
// when the test ends.
func RunPeer(t testing.TB, command *exec.Cmd, up func() bool) {
	t.Helper()
	runUntil(t, command, up)
}

// runUntil starts a program in its own process group and waits until up returns true.
// When the test ends the program gets SIGTERM, and SIGKILL after peerStop.
func runUntil(t testing.TB, command *exec.Cmd, up func() bool) {
	t.Helper()
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := command.Start(); err != nil {
		t.Fatalf("start %s: %v", filepath.Base(command.Path), err)
	}
	ended := make(chan struct{})
	go wait(command, ended)
	t.Cleanup(func() { stop(command, ended) })
	Await(t, Patience, filepath.Base(command.Path)+" listening", func() bool {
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
	case <-time.After(peerStop):
	}
	// Kill children that outlived it. The process group has no others.
	syscall.Kill(-command.Process.Pid, syscall.SIGKILL)
	<-ended
}
