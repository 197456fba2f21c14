package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"text/template"
	"time"
)

// A pod is an instance of Sluice that shares data with others. It keeps its addresses when it
// is restarted.
type pod struct {
	*running
	name   string
	config podConfig
	prefix []string // command that runs the program in a network namespace; may be empty
	binary string
	gone   atomic.Bool // whether it was killed and is not ready again
}

// A podConfig has the settings that the checks vary.
type podConfig struct {
	SMTP, Admin, Cluster string // addresses; the cluster also uses the port after its own
	Peers                []string
	Redis                string
	Server               string // receives the mail
	DNS                  string // address of the name server
	Memory               string // cluster.memory
	Proxied              bool   // clients send a PROXY header
	Auth                 bool   // SPF, DKIM and DMARC
	Defaults             bool   // filter as by default, whatever Auth and Rules say
	Tenant               string // a second domain
	Rules                string // further user_rules, each after a comma
	Routes               string // lines after the first route
	Relay                string // address of a listener for outgoing mail
	Extra                string // further settings
}

// strangers is the network of senders whose mail is doubtful (reserved for tests by RFC 2544).
const strangers = "198.18.0.0/15"

// podSecret is cluster.secret of all pods.
const podSecret = "the secret of instances that live for a minute"

// podYAML greylists only the mail of strangers, by a rule with a score of 5.
var podYAML = template.Must(template.New("pod").Parse(`hostname: mx.test
listeners:
  - address: "{{.SMTP}}"
{{- if .Proxied}}
    proxy_protocol: {trusted: [127.0.0.0/8, 10.0.0.0/8]}
{{- end}}
{{- if .Relay}}
  - {name: relay, address: "{{.Relay}}", relay: true}
{{- end}}
admin: {address: "{{.Admin}}"}
routes:
  - domains: ["y.test"{{if .Tenant}}, "{{.Tenant}}"{{end}}]
    servers: [{address: "{{.Server}}", max_connections: 200}]
    tls: none
{{- if .Routes}}
{{.Routes}}
{{- end}}
dns: {servers: ["{{.DNS}}"], timeout: {{if .Defaults}}5s{{else}}1s{{end}}}
{{- if not .Defaults}}
auth: {enabled: {{.Auth}}, exempt: [127.0.0.0/8]}
greylist: {mode: doubt, delay: 10s}
user_rules: [{name: stranger, when: 'peer_in("` + strangers + `")', score: 5}{{.Rules}}]
limits: {errors: 1000000}
{{- end}}
shutdown: {delay: 500ms}
{{- if or .Peers .Redis}}
cluster:
  secret: "` + podSecret + `"
  address: "{{.Cluster}}"
{{- if .Peers}}
  peers: [{{range $i, $p := .Peers}}{{if $i}}, {{end}}"{{$p}}"{{end}}]
{{- end}}
{{- if .Redis}}
  redis: "{{.Redis}}"
{{- end}}
{{- if .Memory}}
  memory: {{.Memory}}
{{- end}}
{{- end}}
{{.Extra}}
`))

// start starts the pod and waits until it is ready.
func (d *pod) start(ctx context.Context, e *env) error {
	if err := d.launch(ctx, e); err != nil {
		return err
	}
	if err := d.waitReady(ctx); err != nil {
		return err
	}
	d.gone.Store(false)
	return nil
}

// launch starts the pod without waiting.
func (d *pod) launch(ctx context.Context, e *env) error {
	binary, err := e.sluice(ctx)
	if err != nil {
		return err
	}
	file, err := d.writeConfig(e)
	if err != nil {
		return err
	}
	d.binary = binary
	p, err := e.start(filepath.Dir(file), d.name, append(slices.Clone(d.prefix), binary, "run", "--config", file)...)
	if err != nil {
		return err
	}
	host, _, _ := net.SplitHostPort(d.config.SMTP)
	_, port, _ := net.SplitHostPort(d.config.Admin)
	d.running = &running{process: p, address: d.config.SMTP, admin: net.JoinHostPort(host, port)}
	return nil
}

func (d *pod) writeConfig(e *env) (file string, err error) {
	dir, err := e.folder(d.name)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	if err := podYAML.Execute(&text, d.config); err != nil {
		return "", err
	}
	file = filepath.Join(dir, "sluice.yaml")
	return file, os.WriteFile(file, []byte(text.String()), 0o644)
}

// end sends a signal and waits until the process has ended.
func (d *pod) end(ctx context.Context, how syscall.Signal) error {
	d.gone.Store(true)
	if err := d.signal(how); err != nil {
		return err
	}
	select {
	case <-d.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(2 * time.Minute):
		return fmt.Errorf("still running two minutes after %v:\n%s", how, d.tail())
	}
}

// A podStatus is the output of "sluice cluster status --json".
type podStatus struct {
	Ready   bool
	Members []struct{ Name, State string }
	Entries *struct{ Greylist, Known, Reputation, Registers int }
}

// status returns the pod's view of the cluster.
func (d *pod) status(ctx context.Context) (s podStatus, err error) {
	_, port, _ := net.SplitHostPort(d.admin)
	argv := append(slices.Clone(d.prefix), d.binary, "cluster", "status", "--json", "--admin", "127.0.0.1:"+port)
	out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).Output()
	if err != nil {
		return s, fmt.Errorf("cluster status: %w", err)
	}
	return s, json.Unmarshal(out, &s)
}

// ready returns the number of members that the pod is connected to, itself included.
func (s *podStatus) ready() (n int) {
	for _, m := range s.Members {
		if m.State == "ready" {
			n++
		}
	}
	return n
}

// startPods starts count pods with configuration c and addresses of their own, and waits until all
// are connected. Their names begin with name.
func (p *podRun) startPods(ctx context.Context, name string, count int, c podConfig) ([]*pod, error) {
	pods, err := makePods(name, count, c)
	if err != nil {
		return nil, err
	}
	return pods, p.startAll(ctx, pods)
}

// makePods is startPods without the start.
func makePods(name string, count int, c podConfig) ([]*pod, error) {
	var pods []*pod
	var peers []string
	for i := range count {
		free, err := lastingPorts(4)
		if err != nil {
			return nil, err
		}
		d := &pod{name: fmt.Sprintf("%s-pod%d", name, i), config: c}
		d.config.SMTP, d.config.Admin, d.config.Cluster = free[0], free[1], free[2]
		pods, peers = append(pods, d), append(peers, d.config.Cluster)
	}
	for _, d := range pods {
		if c.Redis == "" && count > 1 {
			d.config.Peers = peers
		}
	}
	return pods, nil
}

// startAll starts pods and waits until all are connected.
func (e *env) startAll(ctx context.Context, pods []*pod) error {
	for _, d := range pods {
		if err := d.launch(ctx, e); err != nil {
			return err
		}
	}
	for _, d := range pods {
		if err := d.waitReady(ctx); err != nil {
			return err
		}
	}
	return e.awaitAll(ctx, pods)
}

// awaitAll waits until each pod is connected to all others.
func (e *env) awaitAll(ctx context.Context, pods []*pod) error {
	if len(pods[0].config.Peers) == 0 {
		return nil
	}
	return eventually(ctx, "streams between all pods", func() bool {
		for _, d := range pods {
			if s, err := d.status(ctx); err != nil || s.ready() < len(pods) {
				return false
			}
		}
		return true
	})
}

// eventually waits until done returns true. After startWait it returns an error.
func eventually(ctx context.Context, what string, done func() bool) error {
	for deadline := time.Now().Add(startWait); !done(); {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("no %s after %v", what, startWait)
		}
		time.Sleep(100 * time.Millisecond)
	}
	return nil
}

// nextPort is the next port that lastingPorts tries. The range is below that of the ports that the
// system assigns (net.ipv4.ip_local_port_range), so that a port stays free while a pod restarts.
var nextPort = 12_000 + os.Getpid()%10_000

// claims are held until the program ends.
var claims []net.Listener

var portsMu sync.Mutex // guards nextPort and claims

// claimPort listens on a loopback port, unless another run has claimed it. A pod does not hold its ports
// before it starts, so runs claim them by sockets with abstract names, which end with their process.
func claimPort(port int) (net.Listener, error) {
	claim, err := net.Listen("unix", fmt.Sprintf("@sluice-test-port-%d", port)) // as smtptest.FreeAddrs does
	if err != nil {
		return nil, err
	}
	claims = append(claims, claim)
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}

// lastingPorts returns n loopback addresses with consecutive free ports.
func lastingPorts(n int) ([]string, error) {
	portsMu.Lock()
	defer portsMu.Unlock()
	syscall.ForkLock.RLock() // a child that is forked meanwhile would keep the port open until its exec
	defer syscall.ForkLock.RUnlock()
	for range 1000 {
		var free []string
		for range n {
			l, err := claimPort(nextPort)
			nextPort++
			if err != nil {
				break
			}
			free = append(free, l.Addr().String())
			l.Close()
		}
		if len(free) == n {
			return free, nil
		}
	}
	return nil, fmt.Errorf("no %d free ports in a row", n)
}
