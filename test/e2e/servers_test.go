package e2e

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// A typedSite is a running program with an operator, an admin, and a name server of its own.
type typedSite struct {
	*child
	smtp, admin, file string
	dns               *smtptest.DNS
}

// startTypedSite starts the program with one route, whose keys are in route.
func startTypedSite(t *testing.T, route string) *typedSite {
	s := &typedSite{
		smtp: smtptest.FreeAddr(t), admin: smtptest.FreeAddr(t), file: filepath.Join(t.TempDir(), "sluice.yaml"),
		dns: smtptest.StartDNS(t, "inside.test. 0 IN A 127.0.0.1"),
	}
	s.write(t, route)
	s.child = start(t, nil, "run", "--config", s.file)
	s.await("ready")
	return s
}

func (s *typedSite) write(t *testing.T, route string) {
	writeFile(t, s.file, fmt.Sprintf(`hostname: mx.test
listeners: [{address: %q}]
admin: {address: %q}
dns: {servers: [%q], timeout: 1m}
routes: [{tenant: school, %s}]
tenants: [{name: school, may: {admins: [servers]}}]
console:
  tokens:
    - {name: root, token: operator-0123456789, role: operator}
    - {name: head, token: admin-0123456789, role: admin, tenant: school}
`, s.smtp, s.admin, s.dns.Addr, route))
}

// call returns the status code and the body of the answer to a request by a role.
func (s *typedSite) call(role, method, path, body string) string {
	s.t.Helper()
	r, _ := http.NewRequest(method, "http://"+s.admin+path, strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+role+"-0123456789")
	r.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body)
	return fmt.Sprint(answer.StatusCode, " ", string(text))
}

func (s *typedSite) choose(role, want string, servers ...string) {
	s.t.Helper()
	if got := s.call(role, "PATCH", "/api/v1/settings/tenant:school", `{"servers": ["`+strings.Join(servers, `", "`)+`"]}`); !strings.Contains(got, want) {
		s.t.Fatalf("%s chooses %s: %s, want %s", role, servers, got, want)
	}
}

// awaitPage waits until a page has a text, or no longer has it.
func (s *typedSite) awaitPage(path, text string, has bool) {
	s.t.Helper()
	for until := time.Now().Add(patience); strings.Contains(s.call("operator", "GET", path, ""), text) != has; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(until) {
			s.t.Fatalf("%q, wanted: %v, in %s", text, has, s.call("operator", "GET", path, ""))
		}
	}
}

func (s *typedSite) offer(want string) {
	s.t.Helper()
	c := smtptest.Dial(s.t, s.smtp)
	c.Hello()
	c.Send("MAIL FROM:<a@x.test>", "RCPT TO:<b@mail.y.test>")
	c.Want("250 *", want)
	c.Quit()
}

func startRecorder(t *testing.T, config *tls.Config) *smtptest.Server {
	server := &smtptest.Server{TLS: config, Extensions: []string{"AUTH PLAIN"}}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return server
}

func countVerb(server *smtptest.Server, verb string) int {
	return len(slices.DeleteFunc(server.Commands(), func(c smtptest.Command) bool { return c.Verb != verb }))
}

// The tenant has only a pattern, so no domain of it is in the file.
func TestTypedServerGetsNoCredentials(t *testing.T) {
	t.Parallel()
	ca, dir := smtptest.NewCA(), t.TempDir()
	writeFile(t, filepath.Join(dir, "ca"), string(ca.PEM()))
	cert, key := makeCertificate(t, dir, "client", "mx.test", time.Now().Add(time.Hour))
	var certificates [2]atomic.Int32
	var servers [2]*smtptest.Server
	for i := range servers {
		config := ca.ServerConfig("server.test")
		config.ClientAuth = tls.RequestClientCert
		config.VerifyConnection = func(s tls.ConnectionState) error {
			certificates[i].Add(int32(len(s.PeerCertificates)))
			return nil
		}
		servers[i] = startRecorder(t, config)
	}
	own, typed := servers[0], servers[1]
	s := startTypedSite(t, fmt.Sprintf(`domains: [.y.test], servers: [{address: %q}], tls_name: server.test, ca: %q,
  auth: {username: u, password: hunter2}, client_cert: {cert: %q, key: %q}`, own.Addr(), filepath.Join(dir, "ca"), cert, key))

	s.choose("operator", "200 ", typed.Addr(), own.Addr())
	s.awaitPage("/api/v1/status", "Put these servers into the file", true)
	s.offer("250 *")
	if rcpts, logins, certs := countVerb(typed, "RCPT"), countVerb(typed, "AUTH"), certificates[1].Load(); rcpts != 2 || logins != 0 || certs != 0 {
		t.Errorf("the typed server got %d recipients, %d passwords and %d certificates", rcpts, logins, certs)
	}

	s.choose("admin", "200 ", own.Addr(), typed.Addr())
	for until := time.Now().Add(patience); countVerb(own, "RCPT") == 0 && time.Now().Before(until); time.Sleep(20 * time.Millisecond) {
		s.offer("250 *")
	}
	if connections, _, _ := own.Connections(); countVerb(own, "RCPT") == 0 || certificates[0].Load() == 0 || countVerb(own, "AUTH") < connections-1 {
		t.Errorf("the file's server got %d certificates and %v", certificates[0].Load(), own.Commands())
	}
}

func TestAdminsServerIsCheckedAtEachDial(t *testing.T) {
	t.Parallel()
	first, second := startRecorder(t, nil), startRecorder(t, nil)
	_, port, _ := net.SplitHostPort(second.Addr())
	inside := "inside.test:" + port
	route := func(more string) string {
		return fmt.Sprintf(`domains: [mail.y.test], tls: none, servers: [{address: %q, priority: 1}%s]`, first.Addr(), more)
	}
	s := startTypedSite(t, route(""))
	s.choose("admin", "only operators can choose", inside)
	s.choose("admin", "no host of this name", "none.test:"+port)
	if n, _, _ := second.Connections(); n != 0 {
		t.Fatalf("%d connections to a private address", n)
	}

	// The admin chooses it while the file names it. Then it is his alone, and a session to it is kept.
	s.write(t, route(fmt.Sprintf(", {address: %q}", inside)))
	s.signal(syscall.SIGHUP)
	s.awaitPage("/api/v1/status", inside, true)
	s.choose("admin", "200 ", inside)
	s.awaitPage("/api/v1/status", "Put these servers into the file", true)
	s.offer("250 *")
	s.write(t, route(""))
	s.signal(syscall.SIGHUP)
	if line := s.await("server not reachable"); !strings.Contains(fmt.Sprint(line["reason"]), "not a public one") {
		t.Error(line)
	}
	before := countVerb(second, "RCPT")
	s.offer("451 4.4.1 *")
	if countVerb(second, "RCPT") != before {
		t.Error("the kept session was used")
	}
	s.awaitPage("/api/v1/status", "its address is a private one", true)

	s.choose("operator", "200 ", first.Addr())
	s.awaitPage("/api/v1/status", "its address is a private one", false)
	s.choose("operator", "200 ", inside)
	s.awaitPage("/api/v1/status", "Put these servers into the file", true)
	s.offer("250 *")
}

func TestFailingNameServerIsReported(t *testing.T) {
	t.Parallel()
	s := startTypedSite(t, fmt.Sprintf(`domains: [mail.y.test], tls: none, servers: [{address: %q}]`, startRecorder(t, nil).Addr()))
	s.dns.Set(t, ". SERVFAIL")
	s.choose("admin", "cannot be looked up at present", "inside.test:25")
	if line := s.await("name server fails"); line["server"] != s.dns.Addr || line["reason"] != "SERVFAIL" {
		t.Error(line)
	}
	s.awaitPage("/api/v1/status", "The resolver "+s.dns.Addr+" has failed", true)
	s.awaitPage("/metrics", `sluice_dns_server_up{server="`+s.dns.Addr+`"} 0`, true)
	s.dns.Set(t)
	s.choose("admin", "no host of this name", "none.test:25")
	s.awaitPage("/api/v1/status", "The resolver", false)
}
