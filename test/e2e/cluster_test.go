package e2e

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sluice/daemon"
	"sluice/test/smtptest"
)

// A held server holds back its reply to the end of data if a test asks for that.
type held struct {
	smtptest.Server
	ends chan struct{}
	hold chan chan struct{} // has one for the next message; closed, the reply leaves
}

func startHeld(t *testing.T) *held {
	t.Helper()
	h := &held{ends: make(chan struct{}, 100), hold: make(chan chan struct{}, 1)}
	h.Hook = func(c smtptest.Command) (a smtptest.Answer) {
		if c.Verb != "." {
			return a
		}
		select {
		case release := <-h.hold:
			a.Wait = release
			h.ends <- struct{}{}
		default:
		}
		return a
	}
	if err := h.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.Close)
	return h
}

// A member has the addresses of one pod.
type member struct{ smtp, admin, cluster string }

// clusterConfigs writes the configurations of n pods that know each other, in front of one
// server.
func clusterConfigs(t *testing.T, n int, server, extra string) (pods []member, files []string) {
	t.Helper()
	secret := filepath.Join(t.TempDir(), "secret")
	writeFile(t, secret, strings.Repeat("s", 32))
	var peers []string
	for range n {
		free := smtptest.FreeAddrs(t, 4)
		m := member{smtp: free[0], admin: free[1], cluster: free[2]} // the cluster also uses the port after this one
		pods, peers = append(pods, m), append(peers, fmt.Sprintf("%q", m.cluster))
	}
	for i, m := range pods {
		cluster := ""
		if n > 1 {
			cluster = fmt.Sprintf("cluster: {secret: \"${file:%s}\", address: %q, peers: [%s]}\n", secret, m.cluster, strings.Join(peers, ", "))
		}
		file := filepath.Join(t.TempDir(), fmt.Sprintf("%d.yaml", i))
		writeFile(t, file, fmt.Sprintf("hostname: mx.test\nlisteners: [{address: %q}]\nadmin: {address: %q}\nauth: {enabled: false}\n"+
			"routes: [{domains: [y.test], servers: [{address: %q}], tls: none}]\n%s%s", m.smtp, m.admin, server, cluster, extra))
		files = append(files, file)
	}
	return pods, files
}

// loseReply sends a message to a pod and hangs up before the reply. It calls meanwhile once
// the server has the message.
func loseReply(t *testing.T, smtp string, h *held, meanwhile func()) {
	t.Helper()
	release := make(chan struct{})
	h.hold <- release
	c := smtptest.Dial(t, smtp)
	c.Hello()
	c.Envelope("a@x.test", "b@y.test")
	c.Send("DATA")
	c.Want("354 *")
	c.Write(guardedMessage + ".\r\n")
	<-h.ends
	meanwhile()
	c.Reset()
	close(release)
}

func deliver(t *testing.T, smtp string) {
	t.Helper()
	c := smtptest.Dial(t, smtp)
	c.Hello()
	c.Envelope("a@x.test", "b@y.test")
	if reply := c.Data(guardedMessage); !strings.HasPrefix(reply, "250 ") {
		t.Errorf("the retry: %s", reply)
	}
	c.Quit()
}

// startPods starts the program once for each configuration, and waits until all are ready.
func startPods(t *testing.T, files []string, environ ...string) []*child {
	t.Helper()
	var pods []*child
	for _, file := range files {
		pods = append(pods, start(t, func(c *exec.Cmd) { c.Env = append(c.Env, environ...) }, "run", "--config", file))
	}
	for _, p := range pods {
		p.await("ready")
	}
	return pods
}

// stopPods stops the programs that startPods has started.
func stopPods(pods []*child) {
	for _, p := range pods {
		p.signal(syscall.SIGTERM)
	}
	for _, p := range pods {
		p.gone()
	}
}

// TestI7LostReplyOutlivesHandOver: a reply is lost, the program is upgraded, and the sender
// tries again, there or at another pod. The recipient has the message once, even if the
// older process loses the reply after the hand-over.
func TestI7LostReplyOutlivesHandOver(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	for _, n := range []int{1, 2} {
		for _, late := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d pods, late %t", n, late), func(t *testing.T) {
				t.Parallel()
				h := startHeld(t)
				members, files := clusterConfigs(t, n, h.Addr(), "")
				pods := startPods(t, files)
				pid := 0
				handOver := func() {
					pods[0].signal(syscall.SIGUSR2)
					pid = int(pods[0].await("handed over")["pid"].(float64))
				}
				if late {
					loseReply(t, members[0].smtp, h, handOver)
				} else {
					loseReply(t, members[0].smtp, h, func() {})
					handOver()
				}
				pods[0].await("stopped")
				smtptest.Await(t, patience, "what is remembered", func() bool { return statusOf(t, members[n-1].admin).Entries.Registers > 0 })
				deliver(t, members[n-1].smtp)
				if n := len(h.Messages()); n != 1 {
					t.Errorf("%d copies", n)
				}
				if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
					t.Error(err)
				}
				pods[0].gone()
				stopPods(pods[1:])
			})
		}
	}
}

// TestHandOverFailsInACluster: a pod whose successor cannot start rejoins the others.
func TestHandOverFailsInACluster(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	members, files := clusterConfigs(t, 2, "127.0.0.1:9", "")
	pods := startPods(t, files)
	good, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	// The new process gets all data and the cluster's ports, and then fails to listen on this port.
	taken, err := net.Listen("tcp", smtptest.FreeAddr(t))
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	other := taken.Addr().String()
	writeFile(t, files[0], strings.Replace(string(good), fmt.Sprintf("address: %q, peers", members[0].cluster), fmt.Sprintf("address: %q, peers", other), 1))
	pods[0].signal(syscall.SIGUSR2)
	pods[0].await("hand-over failed")
	smtptest.Await(t, patience, "both pods to be there", func() bool {
		s := statusOf(t, members[1].admin)
		return len(s.Members) == 2 && s.Members[1].Address == members[0].cluster && s.Members[1].State == "ready"
	})
	if _, err := greet(members[0].smtp); err != nil {
		t.Error(err)
	}
	stopPods(pods)
}

// statusOf returns what "sluice cluster status" prints. Tests poll it, and the command costs far more than its request.
func statusOf(t *testing.T, admin string) (s daemon.ClusterStatus) {
	t.Helper()
	code, text := askAdmin(t, admin, "GET", "/-/cluster", "")
	if err := json.Unmarshal([]byte(text), &s); code != http.StatusOK || err != nil {
		t.Fatalf("cluster status: %d %s", code, text)
	}
	return s
}
