package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

// onHost in the environment makes the test binary do something in the namespaces that it was started in.
const onHost = "SLUICE_TEST_ON_HOST"

func init() {
	var err error
	switch os.Getenv(onHost) {
	case "":
		return
	case "restricted":
		err = execRestricted(os.Args[1], os.Args[2:])
	case "get":
		var r *http.Response
		if r, err = new(http.Transport).RoundTrip(must(http.NewRequest("GET", os.Args[1], nil))); err == nil {
			_, err = io.Copy(os.Stdout, r.Body)
		}
	case "models":
		err = serveModels(os.Args[1])
	case "rcpt":
		c := textproto.NewConn(must(net.Dial("tcp", "127.0.0.1:25")))
		for _, line := range []string{"HELO x.test", "MAIL FROM:<>", "RCPT TO:<" + os.Args[1] + ">", "QUIT"} {
			code, text, _ := c.ReadResponse(0)
			fmt.Println(code, text)
			err = c.PrintfLine("%s", line)
		}
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	os.Exit(0)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// execRestricted runs a program as systemd does with RestrictAddressFamilies: sockets of other families than
// these fail with EAFNOSUPPORT.
func execRestricted(families string, args []string) error {
	const (
		load, jumpIf, leave = 0x20, 0x15, 0x06 // linux/bpf_common.h
		allow, fail         = 0x7fff0000, 0x50000
		noNewPrivileges     = 38
		filterMode          = 2
	)
	numbers := map[string]uint32{"AF_UNIX": syscall.AF_UNIX, "AF_INET": syscall.AF_INET, "AF_INET6": syscall.AF_INET6, "AF_NETLINK": syscall.AF_NETLINK}
	steps := []syscall.SockFilter{{Code: load}, {Code: jumpIf, Jt: 1, K: syscall.SYS_SOCKET}, {Code: leave, K: allow}, {Code: load, K: 16}}
	for family := range strings.FieldsSeq(families) {
		steps = append(steps, syscall.SockFilter{Code: jumpIf, Jf: 1, K: numbers[family]}, syscall.SockFilter{Code: leave, K: allow})
	}
	steps = append(steps, syscall.SockFilter{Code: leave, K: fail | uint32(syscall.EAFNOSUPPORT)})
	filter := syscall.SockFprog{Len: uint16(len(steps)), Filter: &steps[0]}
	runtime.LockOSThread()
	if _, _, errno := syscall.RawSyscall6(syscall.SYS_PRCTL, noNewPrivileges, 1, 0, 0, 0, 0); errno != 0 {
		return errno
	}
	if _, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_SECCOMP, filterMode, uintptr(unsafe.Pointer(&filter))); errno != 0 {
		return errno
	}
	if _, err := net.Interfaces(); err == nil && !strings.Contains(families, "AF_NETLINK") {
		return fmt.Errorf("the filter has no effect")
	}
	return syscall.Exec(args[0], args, nil)
}

// A host has a network and a file /etc/hosts of its own. Its network leads nowhere but to the other host.
type host struct {
	t        *testing.T
	pid, dir string
}

func newHost(t *testing.T) *host {
	t.Helper()
	const probe = "ip link add name a type veth peer name b && mount --bind /etc/hosts /etc/hosts && nsenter --version"
	if out, err := exec.Command("unshare", "--net", "--mount", "sh", "-c", probe).CombinedOutput(); err != nil {
		t.Skipf("root: no network namespaces: %v %s", err, out)
	}
	h := &host{t: t, dir: t.TempDir()}
	writeFile(t, h.dir+"/hosts", "")
	holder := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "sh", "-c",
		`mount --bind "$0" /etc/hosts && ip link set lo up && echo up && exec cat`, h.dir+"/hosts")
	must(holder.StdinPipe()) // it ends with this process
	out := must(holder.StdoutPipe())
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = holder.Wait() })
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	h.pid = strconv.Itoa(holder.Process.Pid)
	return h
}

func (h *host) command(role string, args ...string) *exec.Cmd {
	if role != "" {
		args = append([]string{must(os.Executable())}, args...)
	}
	c := exec.CommandContext(h.t.Context(), "nsenter", append([]string{"--target", h.pid, "--net", "--mount"}, args...)...)
	c.Env = append(os.Environ(), onHost+"="+role)
	return c
}

func (h *host) shell(script string) {
	h.t.Helper()
	if out, err := h.command("", "sh", "-ec", script).CombinedOutput(); err != nil {
		h.t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func (h *host) get(path string) string {
	out, _ := h.command("get", "http://127.0.0.1:8025"+path).Output() // callers try again
	return string(out)
}

// start runs the program with the unit's restriction, and with the settings of the manual's "Add a second host".
// The folder etc stands for /etc/sluice.
func (h *host) start(name, etc, routes string) {
	h.t.Helper()
	families := regexp.MustCompile(`(?m)^RestrictAddressFamilies=(.*)`).FindSubmatch(must(os.ReadFile("systemd/sluice.service")))
	manual := regexp.MustCompile("(?s)## Add a second host.*?```yaml\n(.*?)```").FindSubmatch(must(os.ReadFile("../docs/cluster.md")))
	if etc == h.dir {
		writeFile(h.t, etc+"/cluster.secret", strings.Repeat("5e", 32)+"\n")
	}
	writeFile(h.t, h.dir+"/sluice.yaml", "hostname: "+name+".example.test\nlisteners: [{address: \":25\"}]\ndns: {servers: [127.0.0.1]}\nauth: {enabled: false}\n"+
		"routes: ["+routes+"]\n"+strings.ReplaceAll(string(manual[1]), "/etc/sluice", etc))
	c := h.command("restricted", string(families[1]), must(program()).path, "run", "--config", h.dir+"/sluice.yaml")
	log := must(os.Create(h.dir + "/log"))
	defer log.Close()
	c.Stdout, c.Stderr = log, log
	if err := c.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = c.Wait() })
}

func (h *host) log() string { return string(must(os.ReadFile(h.dir + "/log"))) }

// await calls wrong until it returns "".
func (h *host) await(wrong func() string) {
	h.t.Helper()
	for limit := time.Now().Add(2 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		what := wrong()
		if what == "" {
			return
		}
		if time.Now().After(limit) {
			h.t.Fatalf("%s\n%s", what, h.log())
		}
	}
}

func (h *host) awaitReady() {
	h.t.Helper()
	h.await(func() string {
		if strings.Contains(h.log(), `"msg":"ready`) {
			return ""
		}
		return "not ready"
	})
}

// awaitCluster waits until the host is one of two ready pods with these addresses, and sees no problem of pods.
func (h *host) awaitCluster(own, other string) {
	h.t.Helper()
	h.await(func() string {
		var cluster struct {
			Members []struct{ Address, State string }
		}
		_ = json.Unmarshal([]byte(h.get("/-/cluster")), &cluster)
		if got, want := fmt.Sprint(cluster.Members), "[{"+own+":7946 ready} {"+other+":7946 ready}]"; got != want {
			return "members: " + got + ", want " + want
		}
		var status struct{ Problems []struct{ What string } }
		err := json.Unmarshal([]byte(h.get("/-/api/v1/status")), &status)
		if err != nil || regexp.MustCompile(`(?i)of \d+ pods|other pods|configuration`).MatchString(fmt.Sprint(status.Problems)) {
			return fmt.Sprint("status: ", status.Problems, err)
		}
		return ""
	})
}

func TestTwoHostsUnderTheUnit(t *testing.T) {
	// In scripts and names, N is the number of the host.
	const (
		v4     = "ip addr add 192.0.2.N/24 dev wire\n"
		v6     = "ip addr add 2001:db8::N/64 dev wire nodad\n"
		bridge = "ip link add name side type veth peer name end; ip link set side up; ip link set end up; ip addr add 172.17.0.1/16 dev side\n"
		names4 = "192.0.2.1 mx1.example.test\n192.0.2.2 mx2.example.test\n"
		names6 = "2001:db8::1 mx1.example.test\n2001:db8::2 mx2.example.test\n"
	)
	for _, c := range []struct {
		name, script, names, want string
		late                      bool // the names are found only after the start
	}{
		{"public, beside a bridge", bridge + v4, names4, "192.0.2.N", false},
		{"IPv6 only", v6, names6, "[2001:db8::N]", false},
		{"IPv4 and IPv6", v4 + v6, names4 + names6, "192.0.2.N", false},
		{"second address, and any can be bound", "ip addr add 192.0.2.10N/24 dev wire\n" + v4 + v6 +
			"echo 1 | tee /proc/sys/net/ipv4/ip_nonlocal_bind /proc/sys/net/ipv6/ip_nonlocal_bind", names4 + names6, "192.0.2.N", false},
		{"own name on loopback", v4, "127.0.1.1 mxN.example.test\n" + names4, "192.0.2.N", false},
		{"late names, another default route", bridge + v4 + "ip route add default dev side", names4, "192.0.2.N", true},
		{"late names, no default route", v4, names4, "192.0.2.N", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			hosts := []*host{newHost(t), newHost(t)}
			if _, err := os.Stat("/proc/sys/net/ipv6"); err != nil && strings.Contains(c.script, v6) {
				t.Skip("root: the kernel has no IPv6")
			}
			if out, err := hosts[0].command("", "test", "-w", "/proc/sys/net/ipv4/ip_nonlocal_bind").Output(); err != nil && strings.Contains(c.script, "/proc/") {
				t.Skipf("root: /proc/sys is read-only %s", out)
			}
			hosts[0].shell("ip link add name wire type veth peer name wire netns " + hosts[1].pid)
			of := func(i int, text string) string { return strings.ReplaceAll(text, "N", strconv.Itoa(i+1)) }
			for i, h := range hosts {
				h.shell(of(i, "ip link set wire up\n"+c.script))
				if !c.late {
					writeFile(t, h.dir+"/hosts", of(i, c.names))
				}
				h.start(of(i, "mxN"), hosts[0].dir, `{domains: [y.test], servers: [{address: "127.0.0.1:25000"}], tls: none}`)
			}
			for i, h := range hosts {
				if c.late {
					h.awaitReady()
					writeFile(t, h.dir+"/hosts", of(i, c.names))
				}
			}
			for i, h := range hosts {
				h.awaitCluster(of(i, c.want), of(1-i, c.want))
				if out, err := h.command("", must(program()).path, "cluster", "status").Output(); err != nil || strings.Contains(string(out), "differs") {
					t.Errorf("%v\n%s", err, out)
				}
				// These depend on the machine, on the mail server that is missing, and on which pod starts first.
				expected := regexp.MustCompile(`file descriptors|server not reachable|a pod cannot be reached|no address of this host`)
				for line := range strings.Lines(h.log()) {
					if !strings.Contains(line, `"level":"INFO"`) && !expected.MatchString(line) {
						t.Error(line)
					}
				}
			}
		})
	}
}

// A route that leads back to the host's own address is a loop.
func TestLoopIsFoundUnderTheUnit(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.shell("ip addr add 192.0.2.1/32 dev lo")
	h.start("mx1", h.dir, `{domains: [y.test], servers: [{address: "192.0.2.1:25"}], tls: none}`)
	h.awaitReady()
	if out, err := h.command("rcpt", "a@y.test").CombinedOutput(); err != nil || !strings.Contains(string(out), " 4.4.6 ") {
		t.Errorf("%v\n%s\n%s", err, out, h.log())
	}
}
