package proxytest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"sluice/config"
	"sluice/test/smtptest"
)

// NotInstalled stands for the installed configuration, so that no test sees an installation on its host.
const NotInstalled = "testdata/not-installed.yaml"

// A Program is cli.Run. This package cannot import it, as the tests of cli and of packages below it import this one.
type Program func(ctx context.Context, version, installedConfig string, args []string, stdin io.Reader, stdout, stderr io.Writer) int

// Run runs the program as on a host where it is not installed, and returns the exit code.
func (p Program) Run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return p(ctx, "", NotInstalled, args, stdin, stdout, stderr)
}

// Command runs the program and returns what it did.
func (p Program) Command(t *testing.T, stdin string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = p.Run(t.Context(), args, strings.NewReader(stdin), &out, &errs)
	return code, out.String(), errs.String()
}

// A Host is "sluice run" in this process.
type Host struct {
	T           testing.TB
	Log         LogBuffer
	Mail, Admin string // the addresses of the first listener, and of commands
	Stop        func()
}

var (
	listensAt = regexp.MustCompile(`"msg":"listening".*?"address":"(.*?)"`)
	adminAt   = regexp.MustCompile(`"msg":"admin:.*?"address":"(.*?)"`)
)

// StartHost runs a configuration, with a name server that knows nothing, and returns when it is ready.
func (p Program) StartHost(t testing.TB, src config.Source, flags ...string) *Host {
	t.Helper()
	h, ended := &Host{T: t}, make(chan struct{})
	args := []string{
		"run", "--config", src.File, "--set", "shutdown.delay=0s", "--set", "log.format=json",
		"--set", "dns.servers=" + smtptest.StartDNS(t).Addr, "--set", "dns.timeout=1m",
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer close(ended)
		p.Run(ctx, append(args, flags...), nil, &h.Log, &h.Log)
	}()
	h.Stop = func() { cancel(); <-ended }
	t.Cleanup(h.Stop)
	smtptest.Await(t, smtptest.Patience, "start", func() bool {
		select {
		case <-ended:
			t.Fatalf("it has ended:\n%s", &h.Log)
		default:
		}
		return strings.Contains(h.Log.String(), `"msg":"ready`)
	})
	h.Mail, h.Admin = listensAt.FindStringSubmatch(h.Log.String())[1], adminAt.FindStringSubmatch(h.Log.String())[1]
	smtptest.Await(t, smtptest.Patience, "readiness", func() bool { return h.Ask("GET /readyz") == "ready\n" })
	return h
}

// Ask returns the answer of the admin address to a request such as "GET /metrics".
func (h *Host) Ask(request string) string {
	h.T.Helper()
	method, target, _ := strings.Cut(request, " ")
	_, text := AskAdmin(h.T, h.Admin, method, target, "")
	return text
}

// LogOf sends a message for u@y.test, whatever the replies are, and returns the line that the log has for it.
func (h *Host) LogOf(message string) string {
	h.T.Helper()
	return h.LogOfMail("a@x.test", "u@y.test", message)
}

// LogOfMail is LogOf with another envelope.
func (h *Host) LogOfMail(from, to, message string) string {
	h.T.Helper()
	const mark = `"msg":"message"`
	before := len(h.Log.String())
	c := smtptest.Dial(h.T, h.Mail)
	c.Hello()
	c.Do("MAIL FROM:<" + from + ">")
	if strings.HasPrefix(c.Do("RCPT TO:<"+to+">"), "250") {
		c.Data(message)
	}
	c.Do("QUIT")
	c.Close()
	smtptest.Await(h.T, smtptest.Patience, "line in the log", func() bool { return strings.Contains(h.Log.String()[before:], mark) })
	_, line, _ := strings.Cut(h.Log.String()[before:], mark)
	line, _, _ = strings.Cut(line, "\n")
	return line
}

// AskAdmin sends a request to a pod's admin address.
func AskAdmin(t testing.TB, admin, method, path, body string) (status int, text string) {
	t.Helper()
	request, err := http.NewRequest(method, "http://"+admin+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Close = true
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	all, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(all)
}
