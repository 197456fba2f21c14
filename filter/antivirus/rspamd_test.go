package antivirus

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sluice/policy"
	"sluice/test/smtptest"
)

// An rspamdSide is a request to a scripted rspamd.
type rspamdSide struct {
	net.Conn
	request *http.Request
}

// asRspamd returns a script that calls do for each message. If do returns false, the connection
// ends.
func asRspamd(do func(s *rspamdSide) bool) func(net.Conn) {
	return func(c net.Conn) {
		in := bufio.NewReader(c)
		for {
			r, err := http.ReadRequest(in)
			if err != nil {
				return
			}
			if r.URL.Path == "/ping" {
				_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nServer: rspamd/3.4\r\nContent-Length: 6\r\n\r\npong\r\n")
				continue
			}
			if !do(&rspamdSide{c, r}) {
				return
			}
		}
	}
}

// message reads all of it.
func (s *rspamdSide) message() []byte {
	b, _ := io.ReadAll(s.request.Body) // missing octets fail the test
	return b
}

// say answers with a body.
func (s *rspamdSide) say(status, body string) bool {
	_, err := fmt.Fprintf(s, "HTTP/1.1 %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", status, len(body), body)
	return err == nil
}

// replies returns an rspamd that reads everything and always gives the same answer.
func replies(status, body string) func(net.Conn) {
	return asRspamd(func(s *rspamdSide) bool { s.message(); return s.say(status, body) })
}

const rspamdClean = `{"score":0.5,"required_score":15,"action":"no action","symbols":{"A":{"score":0.5}}}`

func rspamdAt(t testing.TB, hangs bool, addresses ...string) *Module {
	t.Helper()
	e := EngineSettings{Name: "r", Type: TypeRspamd, Addresses: addresses}
	if hangs {
		e.Deadline = soon
	}
	return newModule(t, Settings{Engines: []EngineSettings{e}})
}

// Row f15 of protocol.md: every fault of an rspamd, with a complete message and with one that
// flows. Each gives a finding.
func TestRspamdFaults(t *testing.T) {
	const failed, clean = "rspamd.failed ", "rspamd.score A=0.50 (r)"
	for _, c := range []struct {
		name   string
		script func(net.Conn)
		want   string
		hangs  bool
	}{
		{name: "clean", script: replies("200 OK", rspamdClean), want: clean},
		{name: "closes at once", script: func(net.Conn) {}, want: failed + "cut (r)"},
		{name: "closes without an answer", script: asRspamd(func(s *rspamdSide) bool { s.message(); return false }), want: failed + "cut (r)"},
		{name: "half an answer", script: asRspamd(func(s *rspamdSide) bool {
			s.message()
			_, _ = io.WriteString(s, "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n"+rspamdClean[:60])
			return false
		}), want: failed + "cut (r)"},
		{name: "no HTTP", script: asRspamd(func(s *rspamdSide) bool {
			s.message()
			_, _ = io.WriteString(s, "RSPAMD/1.3 0 EX_OK\r\n\r\n")
			return false
		}), want: failed + "garbled (r)"},
		{name: "no JSON", script: replies("200 OK", "<html>"), want: failed + "garbled (r)"},
		{name: "no action", script: replies("200 OK", `{"score":1}`), want: failed + "garbled (r)"},
		{name: "no score", script: replies("200 OK", `{"action":"reject"}`), want: failed + "garbled (r)"},
		{name: "an error", script: replies("200 OK", `{"error":"no memory"}`), want: failed + "garbled (r)"},
		{name: "an error code", script: replies("500 Oops", `{"error":"no memory"}`), want: failed + "refused (r)"},
		{name: "a wrong password", script: replies("403 Unauthorized", `{}`), want: failed + "refused (r)"},
		{name: "too large", script: replies("413 Request Entity Too Large", ``), want: "rspamd.size size (r)"},
		{name: "an endless header", script: asRspamd(func(s *rspamdSide) bool {
			s.message()
			_, _ = io.WriteString(s, "HTTP/1.1 200 OK\r\n")
			for line := []byte("X-More: " + strings.Repeat("x", 1<<16) + "\r\n"); ; {
				if _, err := s.Write(line); err != nil {
					return false
				}
			}
		}), want: failed + "garbled (r)"},
		{name: "hangs", script: asRspamd(func(s *rspamdSide) bool { s.message(); _, _ = io.Copy(io.Discard, s); return false }),
			want: failed + "deadline (r)", hangs: true},
		{name: "hangs at the start", script: deaf, want: failed + "deadline (r)", hangs: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := rspamdAt(t, c.hangs, serve(t, c.script))
			for _, mail := range []testMail{{raw: small}, {raw: large, flows: true}} {
				if got := strings.Replace(said(send(t, m, mail)), "behind", "deadline", 1); got != c.want {
					t.Errorf("flows %v: %q, want %q", mail.flows, got, c.want)
				}
			}
		})
	}
}

// If rspamd does not answer, the engine's own setting decides, or else the recipient's.
func TestAdviserOnFailure(t *testing.T) {
	for _, kind := range []Type{TypeRspamd, TypeSpamd, TypeMilter} {
		for _, own := range []policy.FailurePolicy{"", policy.Closed, policy.TagIt, policy.Open} {
			m := newModule(t, Settings{Engines: []EngineSettings{
				{Name: "gone", Type: kind, Addresses: []string{smtptest.FreeAddr(t)}, OnFailure: own},
				// Its vote does not replace rspamd's.
				{Name: "clean", Engine: &fake{}},
			}})
			want := policy.Finding{Module: "antivirus", Rule: string(kind) + ".failed", Detail: "connect (gone)", Force: policy.Defer, Class: policy.Unscannable}
			if own != "" {
				want.Force, want.Class = own.Force(), policy.Plain
			}
			if got := send(t, m, testMail{raw: small}); !slices.Equal(got, []policy.Finding{want}) {
				t.Errorf("%+v, want %+v", got, want)
			}
		}
	}
}

// An adviser that answers does not count towards the quorum of engines that look for malware.
func TestAdviserIsNoQuorum(t *testing.T) {
	m := newModule(t, Settings{Engines: []EngineSettings{
		{Name: "a", Engine: saysFailed}, {Name: "r", Type: TypeRspamd, Addresses: []string{serve(t, replies("200 OK", rspamdClean))}},
	}})
	if got := said(send(t, m, testMail{raw: small})); got != "antivirus.quorum refused (a); rspamd.score A=0.50 (r)" {
		t.Errorf("%q", got)
	}
}

// rspamd gets exactly the message, with its length or in chunks.
func TestRspamdGetsTheMessage(t *testing.T) {
	got := make(chan []byte, 1)
	m := rspamdAt(t, false, serve(t, asRspamd(func(s *rspamdSide) bool { got <- s.message(); return s.say("200 OK", rspamdClean) })))
	for _, size := range []int{0, 1, firstChunk, chunkSize + 1, len(large)} {
		for _, flows := range []bool{false, size > 0} {
			send(t, m, testMail{raw: large[:size], flows: flows, piece: 1460})
			if !bytes.Equal(<-got, []byte(large[:size])) {
				t.Errorf("%d octets, flows %v: others arrived", size, flows)
			}
		}
	}
}

// Text from strangers cannot add header fields to the request, and unknown facts are left out.
func TestRspamdRequest(t *testing.T) {
	header := make(chan http.Header, 1)
	addr := serve(t, asRspamd(func(s *rspamdSide) bool { s.message(); header <- s.request.Header; return s.say("200 OK", rspamdClean) }))
	m := newModule(t, Settings{Engines: []EngineSettings{{
		Name: "r", Type: TypeRspamd, Addresses: []string{addr}, Hostname: "mx.test", SettingsID: "inbound", Password: "p w",
	}}})
	evil := sender
	evil.Helo, evil.PTR = "a\r\nIP: 127.0.0.1\x00", ""
	judge(t, m, evil, small, false, "b@y.test", `"c,d"@y.test`)
	got := <-header
	for name, want := range map[string][]string{
		"Ip": {"192.0.2.7"}, "Hostname": nil, "Helo": {"a__IP: 127.0.0.1_"}, "From": {"<a@x.test>"}, "Rcpt": {"<b@y.test>", `<"c,d"@y.test>`},
		"Queue-Id": {"S.1"}, "Mta-Name": {"mx.test"}, "Settings-Id": {"inbound"}, "Password": {"p w"}, "Flags": {"milter"},
		"Tls-Version": {"TLSv1.3"}, "Tls-Cipher": {"TLS_AES_128_GCM_SHA256"},
	} {
		if !slices.Equal(got[name], want) {
			t.Errorf("%s: %q, want %q", name, got[name], want)
		}
	}
}

// A connection is reused if the server allows it. If the server has closed it meanwhile, the
// request uses a new one.
func TestRspamdReuse(t *testing.T) {
	var connections, scans atomic.Int32
	addr := serve(t, func(c net.Conn) {
		connections.Add(1)
		asRspamd(func(s *rspamdSide) bool {
			s.message()
			s.say("200 OK", rspamdClean)
			return scans.Add(1) != 3
		})(c)
	})
	m := rspamdAt(t, false, addr)
	for i := range 5 {
		if got := said(send(t, m, testMail{raw: small})); got != "rspamd.score A=0.50 (r)" {
			t.Errorf("scan %d: %q", i, got)
		}
	}
	if n := connections.Load(); n != 2 {
		t.Errorf("%d connections for 5 messages, want 2", n)
	}
}

// If one of several servers is down, another one is used. When it works again, it is used again.
func TestRspamdSeveral(t *testing.T) {
	m := rspamdAt(t, false, smtptest.FreeAddr(t), serve(t, replies("200 OK", rspamdClean)))
	for range 2 * breakAfter {
		if got := said(send(t, m, testMail{raw: small})); got != "rspamd.score A=0.50 (r)" {
			t.Errorf("%q", got)
		}
	}
	r := m.engines[0].Engine.(*rspamd)
	if !r.endpoints[0].breaker.IsOpen() {
		t.Error("the breaker is closed")
	}
	for range breakAfter {
		r.endpoints[1].breaker.Failure(time.Now())
	}
	r.check(t.Context())
	if r.endpoints[1].breaker.IsOpen() {
		t.Error("the breaker is open though ping was answered")
	}
}

func TestRspamdTLS(t *testing.T) {
	ca := smtptest.TheCA()
	secure := func(name string) string {
		return serve(t, func(c net.Conn) {
			s := tls.Server(c, ca.ServerConfig(name))
			if s.Handshake() == nil {
				replies("200 OK", rspamdClean)(s)
			}
		})
	}
	roots := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Certificate("x").Certificate[0]}))
	trusted := string(ca.PEM())
	for _, c := range []struct{ name, address, ca, want string }{
		{"good", secure("127.0.0.1"), trusted, "rspamd.score A=0.50 (r)"},
		{"another's name", secure("rspamd.test"), trusted, "rspamd.failed connect (r)"},
		{"an unknown authority", secure("127.0.0.1"), roots, "rspamd.failed connect (r)"},
		{"clear text", serve(t, replies("200 OK", rspamdClean)), trusted, "rspamd.failed connect (r)"},
	} {
		m := newModule(t, Settings{Engines: []EngineSettings{{Name: "r", Type: TypeRspamd, Addresses: []string{c.address}, TLS: true, CA: c.ca}}})
		if got := said(send(t, m, testMail{raw: small})); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestRspamdSocket(t *testing.T) {
	smtptest.CheckLeaks(t)
	path := filepath.Join(t.TempDir(), "rspamd.sock")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			replies("200 OK", rspamdClean)(c)
			c.Close()
		}
	}()
	m := rspamdAt(t, false, "unix:"+path)
	if got := said(send(t, m, testMail{raw: small})); got != "rspamd.score A=0.50 (r)" {
		t.Errorf("%q", got)
	}
	m.Retire()
}

// The findings for each answer of rspamd.
func TestRspamdAdvice(t *testing.T) {
	base := func(more string) string {
		return `{"score":8,"required_score":15,"symbols":{"B":{"score":-1},"A":{"score":9},"C":{"score":0}},` + more + `}`
	}
	spam := func(rule string, force policy.Action) policy.Finding {
		return policy.Finding{Rule: rule, Force: force, Class: policy.Sender}
	}
	for _, c := range []struct {
		name, reply string
		want        policy.Finding // besides the one with the score; without a rule: none
		word        string
	}{
		{"no action", base(`"action":"no action"`), policy.Finding{}, "no-action"},
		{"greylist", base(`"action":"greylist"`), spam("rspamd.greylist", policy.Deliver), "greylist"},
		{"add header", base(`"action":"add header"`), spam("rspamd.add_header", policy.Tag), "add-header"},
		{"as settings write it", base(`"action":"add_header"`), spam("rspamd.add_header", policy.Tag), "add-header"},
		{"rewrite subject", base(`"action":"rewrite subject","subject":"SPAM x"`), spam("rspamd.rewrite_subject", policy.Tag), "rewrite-subject"},
		{"soft reject", base(`"action":"soft reject","messages":{"smtp_message":"Come\r\nback"}`),
			policy.Finding{Rule: "rspamd.soft_reject", Force: policy.Defer, Class: policy.Sender, Text: "Come back"}, "soft-reject"},
		{"quarantine", base(`"action":"quarantine"`), spam("rspamd.quarantine", policy.Quarantine), "quarantine"},
		{"discard", base(`"action":"discard"`), spam("rspamd.discard", policy.Reject), "discard"},
		// An allow list applies to spam, but not to viruses.
		{"reject by score", `{"score":15,"required_score":15,"action":"reject"}`, spam("rspamd.reject", policy.Reject), "reject"},
		{"reject in spite of the score", `{"score":14,"required_score":15,"action":"reject"}`, policy.Finding{Rule: "rspamd.reject", Force: policy.Reject}, "reject"},
		{"reject means quarantine", `{"score":15,"required_score":15,"action":"reject","milter":{"reject":"quarantine"}}`, spam("rspamd.quarantine", policy.Quarantine), "quarantine"},
		{"no action is to be taken", `{"score":15,"required_score":15,"action":"reject","milter":{"no_action":true}}`, spam("rspamd.reject", policy.Deliver), "reject"},
		{"the operator's own", base(`"action":"to the boss"`), policy.Finding{Rule: "rspamd.action", Detail: "to-the-boss"}, "to-the-boss"},
		{"messages of old", base(`"action":"no action","messages":["x"]`), policy.Finding{}, "no-action"},
	} {
		a, err := readRspamd(strings.NewReader(c.reply))
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		o := a.advice(0.5)
		if f := o.findings[0]; f.Rule != ruleRspamdScore || f.Score != a.Score/2 || a.Symbols != nil && f.Detail != "A=9.00 B=-1.00 C" {
			t.Errorf("%s: %+v", c.name, f)
		}
		if got := append(o.findings[1:], policy.Finding{})[0]; got != c.want || o.word != c.word {
			t.Errorf("%s: %q %+v, want %+v", c.name, o.word, got, c.want)
		}
	}
}

// The header fields that rspamd's milter would add are added on top of the message. Changes that
// are not made are named in a finding.
func TestRspamdFields(t *testing.T) {
	const reply = `{"action":"no action","score":0,"urls":["` + "x" + `",{"a":[1]}],"dkim-signature":"v=1;\n\tb=x","milter":{
		"remove_headers":{"X-A":0},"add_headers":{"X-B":"1","X-C":{"value":"2","order":1},"X-D":[{"value":"3"},"4",5],"Subject":"other","X-E":7},
		"change_from":"a@b.test","add_rcpt":["c@d.test"],"del_rcpt":[]}}`
	m := rspamdAt(t, false, serve(t, replies("200 OK", reply)))
	got := judge(t, m, sender, small, false)
	if want := []string{"X-B: 1\r\n", "X-C: 2\r\n", "X-D: 3\r\n", "X-D: 4\r\n", "DKIM-Signature: v=1;\r\n\tb=x\r\n"}; !slices.Equal(got.fields, want) {
		t.Errorf("fields %q", got.fields)
	}
	if got := got.said(); got != "rspamd.score (r); rspamd.change sender recipients Subject (r)" {
		t.Errorf("%q", got)
	}
}

// FuzzRspamdReply checks that any reply, in any pieces, gives advice or an error, and that findings
// are safe for logs.
func FuzzRspamdReply(f *testing.F) {
	for _, seed := range []string{
		rspamdClean, `{"score":1e999,"action":"reject"}`, `{"score":-1,"action":"soft reject","messages":{"smtp_message":"x"}}`,
		`{"action":"a@b","score":1,"symbols":{"c@d":{"score":1}},"milter":{"add_headers":{"A":["b",{"value":["c"]}]}}}`, `{"urls":[[[{}]]]`, `[]`, ``,
	} {
		f.Add([]byte(seed), uint8(3))
	}
	f.Fuzz(func(t *testing.T, p []byte, size uint8) {
		a, err := readRspamd(bytes.NewReader(p))
		_, again := readRspamd(&pieces{rest: p, size: int(size) + 1})
		if (err == nil) != (again == nil) {
			t.Errorf("whole %v, in pieces %v", err, again)
		}
		if err != nil {
			return
		}
		o := a.advice(1)
		texts := []string{o.word, o.detail}
		for _, f := range o.findings {
			texts = append(texts, f.Detail, f.Text)
			if strings.Contains(f.Detail, "@") {
				t.Errorf("detail %q", f.Detail)
			}
		}
		for _, text := range texts {
			if len(text) > 2*maxListed || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
				t.Errorf("text %q", text)
			}
		}
	})
}
