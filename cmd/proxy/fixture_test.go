package main

import (
	"bytes"
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/stream"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
	"sluice/tracking/maillog"
)

const (
	guardedMessage  = proxytest.GuardedMessage
	baseConfig      = proxytest.BaseConfig
	storeSecret     = proxytest.StoreSecret
	twoTenants      = proxytest.TwoTenants
	lure            = proxytest.Lure
	smartHostConfig = proxytest.SmartHostConfig
)

var (
	goodConfig      = proxytest.GoodConfig
	writeFile       = proxytest.WriteFile
	page            = proxytest.ReadFile
	path            = proxytest.Path
	vaultKeyFile    = proxytest.VaultKeyFile
	makeCertificate = proxytest.MakeCertificate
	mailOf          = proxytest.MailOf
	scanned         = proxytest.Scanned
)

type logBuffer = proxytest.LogBuffer

func mustLoad(t *testing.T, s config.Source) *assemble.Loaded {
	t.Helper()
	l, found := assemble.Load(s)
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	return l
}

// chain returns the chain of incoming mail. It ends with these engines, if any, and the extra modules.
func chain(l *assemble.Loaded, shared assemble.Shared, engines *antivirus.Module, extra ...filter.Entry) (*filter.Chain, error) {
	if engines != nil {
		shared.Extra = []filter.Entry{{Module: engines, Deadline: engines.Deadline(), OnFailure: engines.OnFailure()}}
	}
	shared.Extra = append(shared.Extra, extra...)
	built, err := l.Build(context.Background(), shared)
	return built.Incoming.Chain, err
}

// lineOf returns the JSON line for rec.
func lineOf(t testing.TB, c config.Privacy, rec *stream.Record) string {
	t.Helper()
	var out bytes.Buffer
	ring := maillog.NewRing(&out)
	r := maillog.New(ring, config.Log{Format: "json"}, nil)
	r.SetPrivacy(c)
	r.Record(rec)
	ring.Close(time.Minute)
	return out.String()
}

// A host is "sluice run" in this process.
type host struct {
	t           testing.TB
	log         logBuffer
	mail, admin string // the addresses of the first listener, and of commands
	stop        func()
}

var (
	listensAt = regexp.MustCompile(`"msg":"listening".*?"address":"(.*?)"`)
	adminAt   = regexp.MustCompile(`"msg":"admin:.*?"address":"(.*?)"`)
)

// startHost runs a configuration, with a name server that knows nothing, and returns when it is ready.
func startHost(t testing.TB, src config.Source, flags ...string) *host {
	t.Helper()
	h, ended := &host{t: t}, make(chan struct{})
	args := []string{"run", "--config", src.File, "--set", "shutdown.delay=0s", "--set", "log.format=json", "--set", "dns.servers=" + smtptest.StartDNS(t).Addr}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer close(ended)
		run(ctx, append(args, flags...), nil, &h.log, &h.log)
	}()
	h.stop = func() { cancel(); <-ended }
	t.Cleanup(h.stop)
	smtptest.Await(t, patience, "start", func() bool {
		select {
		case <-ended:
			t.Fatalf("it has ended:\n%s", &h.log)
		default:
		}
		return strings.Contains(h.log.String(), `"msg":"ready`)
	})
	h.mail, h.admin = listensAt.FindStringSubmatch(h.log.String())[1], adminAt.FindStringSubmatch(h.log.String())[1]
	smtptest.Await(t, patience, "readiness", func() bool { return h.ask("GET /readyz") == "ready\n" })
	return h
}

// ask returns the answer of the admin address to a request such as "GET /metrics".
func (h *host) ask(request string) string {
	h.t.Helper()
	method, target, _ := strings.Cut(request, " ")
	_, text := askAdmin(h.t, h.admin, method, target, "")
	return text
}

// logOf sends a message for u@y.test, whatever the replies are, and returns the line that the log has for it.
func (h *host) logOf(message string) string {
	h.t.Helper()
	const mark = `"msg":"message"`
	before := len(h.log.String())
	c := smtptest.Dial(h.t, h.mail)
	c.Hello()
	c.Do("MAIL FROM:<a@x.test>")
	if strings.HasPrefix(c.Do("RCPT TO:<u@y.test>"), "250") {
		c.Data(message)
	}
	c.Do("QUIT")
	c.Close()
	smtptest.Await(h.t, patience, "line in the log", func() bool { return strings.Contains(h.log.String()[before:], mark) })
	_, line, _ := strings.Cut(h.log.String()[before:], mark)
	line, _, _ = strings.Cut(line, "\n")
	return line
}
