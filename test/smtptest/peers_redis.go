//go:build integration

package smtptest

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// StartRedis runs a redis-server until the test ends.
func StartRedis(t testing.TB) *Redis {
	t.Helper()
	r := &Redis{Addr: FreeAddr(t), t: t, another: StartRedis}
	r.Public, r.URL, r.Nodes = r.Addr, "redis://"+r.Addr, []*Redis{r}
	r.Start()
	return r
}

// Start starts the server, or starts it again at the same address after Signal has ended it.
func (r *Redis) Start() {
	r.t.Helper()
	r.command = exec.Command(NeedPeer(r.t, "redis-server"), append([]string{"--bind", "127.0.0.1", "--port", portOf(r.Addr),
		"--save", "", "--appendonly", "no", "--dir", cmp.Or(r.dir, r.t.TempDir()), "--loglevel", "warning"}, r.args...)...)
	run(r.t, r.Addr, r.command)
}

// Signal sends the server a signal: SIGKILL ends it, SIGSTOP suspends it until SIGCONT.
func (r *Redis) Signal(how syscall.Signal) {
	r.t.Helper()
	if err := r.command.Process.Signal(how); err != nil {
		r.t.Fatalf("signal redis-server: %v", err)
	}
}

// sentinelConfig makes a Sentinel watch one server. Sentinel itself writes to the file.
const sentinelConfig = `
bind 127.0.0.1
port %s
sentinel monitor sluice 127.0.0.1 %s 1
%s
`

// StartSentinel runs a Sentinel that watches r under the name "sluice", and returns its address.
func (r *Redis) StartSentinel() string {
	r.t.Helper()
	return r.startSentinel("", nil)
}

// startSentinel is StartSentinel with a further line of configuration, and with TLS if ca is not nil.
func (r *Redis) startSentinel(line string, ca *CA) string {
	r.t.Helper()
	addr := FreeAddr(r.t)
	own, args := portOf(addr), []string{"--sentinel"}
	if ca != nil {
		own, args = "0", append(args, redisTLS(r.t, ca, addr)...)
	}
	config := filepath.Join(r.t.TempDir(), "sentinel.conf")
	if err := os.WriteFile(config, fmt.Appendf(nil, sentinelConfig, own, portOf(r.Public), line), 0o600); err != nil {
		r.t.Fatal(err)
	}
	run(r.t, addr, exec.Command(NeedPeer(r.t, "redis-server"), append([]string{config}, args...)...))
	return addr
}

// Do sends a command as the default user, and returns the text of the reply, or else its first line.
// The test fails if that is an error. Words are separated by blanks, and may be quoted.
func (r *Redis) Do(command string) string {
	r.t.Helper()
	c, err := net.Dial("tcp", r.Addr)
	if err != nil {
		r.t.Fatal(err)
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(Patience))
	fmt.Fprintf(c, "%s\r\n", command)
	in := bufio.NewReader(c)
	reply, err := in.ReadString('\n')
	if err != nil || reply[0] == '-' {
		r.t.Fatalf("%s: %q, %v", command, reply, err)
	}
	if size, _ := strconv.Atoi(strings.TrimSpace(reply[1:])); reply[0] == '$' && size > 0 {
		text := make([]byte, size)
		if _, err := io.ReadFull(in, text); err != nil {
			r.t.Fatalf("%s: %v", command, err)
		}
		return string(text)
	}
	return strings.TrimSpace(reply)
}

// Far returns an address at which r answers a round trip later, until the test ends.
func (r *Redis) Far(roundTrip time.Duration) string {
	r.t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		r.t.Fatal(err)
	}
	var running sync.WaitGroup
	ended, end := context.WithCancel(context.Background())
	r.t.Cleanup(func() { l.Close(); end(); running.Wait() })
	running.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", r.Addr)
			if err != nil {
				client.Close()
				continue
			}
			context.AfterFunc(ended, func() { client.Close(); server.Close() })
			running.Go(func() { copyLate(server, client, roundTrip/2) })
			running.Go(func() { copyLate(client, server, roundTrip/2) })
		}
	})
	return l.Addr().String()
}

// copyLate copies each octet a delay after it has arrived, and closes to at the end.
func copyLate(to, from net.Conn, delay time.Duration) {
	type chunk struct {
		due  time.Time
		data []byte
	}
	underWay := make(chan chunk, 64)
	go func() {
		defer close(underWay)
		for buffer := make([]byte, 256<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			underWay <- chunk{time.Now().Add(delay), bytes.Clone(buffer[:n])}
		}
	}()
	defer to.Close()
	for c := range underWay {
		time.Sleep(time.Until(c.due))
		_, _ = to.Write(c.data) // the other direction notices a failure
	}
}
