package e2e

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/cmd/proxy/cli"
	"sluice/test/smtptest"
)

// shellModule writes a module with one rule, which it finds in every message of the tenant "school".
func shellModule(t *testing.T, file, rule string) {
	writeFile(t, file, `send() { printf '%s %d\n%s' "$1" "${#2}" "$2"; }
while read -r kind size; do
	read -r -N "$size" content
	case $kind in
	hello) send hello '{"abi":1,"subscribe":["identity"],"rules":[{"name":"`+rule+`","score":1,"text":"It is for the school."}]}' ;;
	envelope) envelope=$content ;;
	end)
		[[ $envelope = *crash@* ]] && { echo "$envelope" >&2; exit 1; }
		[[ $envelope = *'"tenant":"school"'* ]] && send finding '{"rule":"`+rule+`"}'
		send end '' ;;
	esac
done
exec /bin/sleep 600 # so that only a signal ends it
`)
}

// processStat returns the fields of /proc/PID/stat from the state on, or nil if the process has ended.
func processStat(pid int) []string {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if _, rest, ok := strings.Cut(string(stat), ") "); ok && !strings.HasPrefix(rest, "Z") {
		return strings.Fields(rest)
	}
	return nil
}

func childrenOf(parent int) (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		if pid, err := strconv.Atoi(e.Name()); err == nil {
			if stat := processStat(pid); stat != nil && stat[1] == strconv.Itoa(parent) {
				pids = append(pids, pid)
			}
		}
	}
	return pids
}

func TestPluginsInProgram(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	server := &smtptest.Server{}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	at, dir := smtptest.FreeAddrs(t, 3), t.TempDir()
	script, file, admin := filepath.Join(dir, "own.sh"), filepath.Join(dir, "sluice.yaml"), at[2]
	shellModule(t, script, "one")
	writeFile(t, file, fmt.Sprintf(`hostname: mx.test
listeners: [{address: %q}, {address: %q, name: out, relay: true}]
admin: {address: %q}
dns: {servers: [%q], timeout: 1m}
limits: {exempt: [127.0.0.0/8]}
shutdown: {delay: 0s}
routes: [{domains: ["*"], servers: [{address: %q}], tls: none}]
relay:
  clients: [{name: office, tenant: school, networks: [127.0.0.1]}]
  routes: [{domains: ["*"], servers: [{address: %[5]q}], tls: none}]
modules: [{name: own, command: [/bin/bash, %q], workers: 1, deadline: 30s}]
tenants:
  - name: school
    domains: [school.test]
    rules: {own.one: {action: reject}}
    outgoing: {rules: {own.one: {action: reject}}}
`, at[0], at[1], admin, smtptest.StartDNS(t).Addr, server.Addr(), script))
	p := start(t, nil, "run", "--config", file)
	p.await("ready")
	send := func(listener, from, to, want string) {
		t.Helper()
		c := smtptest.Dial(t, listener)
		defer c.Conn().Close()
		c.Hello()
		c.Envelope(from, to)
		if got := c.Data("From: " + from + "\r\nSubject: Hello\r\n\r\nHello.\r\n"); !strings.HasPrefix(got, want) {
			t.Errorf("%s to %s: %s, want %s", from, to, got, want)
		}
	}
	run := func(stdin string, code int, want string, args ...string) {
		t.Helper()
		if got, out, errs := command(t, stdin, args...); got != code || !strings.Contains(out+errs, want) {
			t.Errorf("%q: exit %d, want %d and %q:\n%s%s", args, got, code, want, out, errs)
		}
	}
	send(at[0], "a@x.test", "b@school.test", "550")
	send(at[0], "a@x.test", "b@firm.test", "250")
	send(at[1], "b@school.test", "a@x.test", "550")
	send(at[0], "a@x.test", "crash@firm.test", "451")
	if line := p.await("module failed"); line["module"] != "own" || line["reason"] != "exit" {
		t.Error(line)
	}
	run("", cli.ExitDone, "own.one: It is for the school.", "explain", "own.one", "--admin", admin)
	run("Subject: x\r\n\r\n", exitRefused, "It is for the school.", "scan", "--explain", "--config", file, "--rcpt", "b@school.test", "-")
	run("Subject: x\r\n\r\n", exitDeferred, `["crash@firm.test"]`, "scan", "--config", file, "--rcpt", "crash@firm.test", "-")
	response, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Get("http://" + admin + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	metrics, _ := io.ReadAll(response.Body)
	response.Body.Close()
	for _, want := range []string{
		`sluice_module_failures_total{module="own",reason="exit"} 1`, `sluice_module_workers{module="own"}`,
		`sluice_module_seconds_count{module="own"} 4`, "sluice_module_memory_bytes_in_use", `sluice_reject_total{rule="own.one"`,
	} {
		if !strings.Contains(string(metrics), want) {
			t.Errorf("no %s in the metrics", want)
		}
	}

	writeFile(t, script, "exit 7")
	run("", cli.ExitFailed, "module own: it ended before its hello (exit status 7)", "reload", "--admin", admin)
	shellModule(t, script, "two")
	run("", cli.ExitDone, `there is no rule "own.one"`, "reload", "--admin", admin)
	send(at[0], "a@x.test", "b@school.test", "250")

	p.signal(syscall.SIGUSR2)
	pid := int(p.await("handed over")["pid"].(float64))
	p.await("stopped")
	send(at[0], "a@x.test", "b@firm.test", "250")
	workers := childrenOf(pid)
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil || len(workers) != 1 {
		t.Fatalf("workers %v; %v", workers, err)
	}
	smtptest.Await(t, patience, "the end of a killed proxy's worker", func() bool { return processStat(workers[0]) == nil })
	p.gone()
}

func TestPluginSettings(t *testing.T) {
	t.Parallel()
	script := filepath.Join(t.TempDir(), "own.sh")
	shellModule(t, script, "one")
	own := fmt.Sprintf("modules: [{name: own, command: [/bin/bash, %q]}]\n", script)
	for _, c := range []struct {
		extra, want string
		code        int
	}{
		{own + "rules: {own.one: {score: 2}, own.failed: {action: tag}, own.size: {off: true}}", "good", cli.ExitDone},
		{own + "rules: {own.onee: {score: 2}}", `nearest "own.one"`, cli.ExitWarnings},
		{own + "allow: [{sender: 192.0.2.1, rules: [own.none]}]", `there is no rule "own.none"`, cli.ExitFailed},
		{"modules: [{name: own}]", `either "wasm" or "command"`, cli.ExitFailed},
		{"modules: [{name: links, command: x}]", "built-in", cli.ExitFailed},
		{"modules: [{name: a.b, command: x}]", "a-z", cli.ExitFailed},
		{"modules: [{name: a, command: x}, {name: a, command: x}]", "two modules", cli.ExitFailed},
		{"modules: [{name: a, command: x, workers: 65}]", "more than 64", cli.ExitFailed},
		{"modules: [{name: a, command: x, deadline: 1m}]", "timeouts.scan", cli.ExitFailed},
		{"modules: [{name: a, wasm: " + script + "}]", "not a WebAssembly module", cli.ExitFailed},
		{"modules: [{name: a, command: /no/such}]", "module a: ", cli.ExitFailed},
	} {
		if code, out, _ := command(t, baseConfig+c.extra+"\n", "check-config", "--strict", "-"); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s: exit %d\n%s", c.extra, code, out)
		}
	}
}

// buildCards builds the example in Go, and returns its file.
func buildCards(t testing.TB, environ ...string) string {
	file := filepath.Join(t.TempDir(), "cards")
	build := exec.Command("go", "build", "-o", file, "../../examples/cards")
	build.Env = append(os.Environ(), environ...)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return file
}

// BenchmarkPlugins reports the CPU time of the proxy and its workers for 50 kB of text: without modules, and
// as a ratio to that with the example in Go, which looks for card numbers and 8 phrases.
func BenchmarkPlugins(b *testing.B) {
	server := &smtptest.Server{}
	if err := server.Start(); err != nil {
		b.Fatal(err)
	}
	defer server.Close()
	const phrases = "settings: {a: wire transfer, b: gift card, c: act now, d: lottery, e: password, f: urgent reply, g: bitcoin, h: inheritance}"
	names := []string{"none", "command", "wasm"}
	var clients []*smtptest.Client
	var pids []int
	for _, module := range []string{"", "command: " + buildCards(b), "wasm: " + buildCards(b, "GOOS=wasip1", "GOARCH=wasm")} {
		address := smtptest.FreeAddr(b)
		text := fmt.Sprintf("hostname: mx.test\nlisteners: [{address: %q}]\nadmin: {address: %q}\ndns: {servers: [%q], timeout: 1m}\nlimits: {exempt: [127.0.0.0/8]}\n"+
			"thresholds: {reject: 100}\nroutes: [{domains: [y.test], servers: [{address: %q}], tls: none}]\n",
			address, smtptest.FreeAddr(b), smtptest.StartDNS(b).Addr, server.Addr())
		if module != "" {
			text += "modules: [{name: cards, workers: 1, deadline: 30s, " + module + ", " + phrases + "}]\n"
		}
		proxy := exec.Command("/proc/self/exe", "run", "--config", "-")
		proxy.Env, proxy.Stdin, proxy.Stderr = append(os.Environ(), asProgram+"=1"), strings.NewReader(text), os.Stderr
		if err := proxy.Start(); err != nil {
			b.Fatal(err)
		}
		defer proxy.Wait()
		defer proxy.Process.Kill()
		smtptest.Await(b, smtptest.Patience, "the greeting", func() bool { _, err := greet(address); return err == nil })
		c := smtptest.Dial(b, address)
		c.Hello()
		clients, pids = append(clients, c), append(pids, proxy.Process.Pid)
	}
	words := strings.Fields("the of and to in is that for it with as was on be by at this have from or meeting report order number 2026 delivery thanks")
	var body strings.Builder
	for random := rand.New(rand.NewPCG(1, 2)); body.Len() < 50_000; {
		for range 12 {
			body.WriteString(words[random.IntN(len(words))] + " ")
		}
		body.WriteString("\r\n")
	}
	ticks := func(pid int) (sum float64) {
		for _, pid := range append(childrenOf(pid), pid) {
			for _, field := range processStat(pid)[11:13] { // utime and stime, in 10 ms
				n, _ := strconv.ParseFloat(field, 64)
				sum += n
			}
		}
		return sum
	}
	before, n := []float64{ticks(pids[0]), ticks(pids[1]), ticks(pids[2])}, 0
	for b.Loop() {
		n++
		for _, c := range clients {
			_ = c.Conn().SetDeadline(time.Now().Add(time.Minute))
			c.Envelope("a@x.test", "b@y.test")
			if reply := c.Data(fmt.Sprintf("From: a@x.test\r\nSubject: Report %d\r\n\r\n%s", n, &body)); !strings.HasPrefix(reply, "250") {
				b.Fatal(reply)
			}
		}
	}
	none := ticks(pids[0]) - before[0]
	b.ReportMetric(none*10/float64(n), "cpu-ms/none")
	for i := 1; i < len(pids); i++ {
		b.ReportMetric((ticks(pids[i])-before[i])/none, names[i]+"/none")
	}
}
