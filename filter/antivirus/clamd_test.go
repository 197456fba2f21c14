package antivirus

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/test/smtptest"
)

// soon is the deadline for engines that do not answer: 50 ms.
const soon = 50 * time.Millisecond

// moduleFor returns a module for one clamd. hangs: clamd does not answer, so the deadline is short.
func moduleFor(t testing.TB, address string, hangs bool) *Module {
	if !hangs {
		return patient(t, address)
	}
	return newModule(t, Settings{Engines: []EngineSettings{{Name: "clamav", Addresses: []string{address}, Deadline: soon}}})
}

// patient returns a module with a long deadline.
func patient(t testing.TB, addresses ...string) *Module {
	return newModule(t, Settings{Engines: []EngineSettings{{Name: "clamav", Addresses: addresses}}})
}

// answers returns a clamd that reads everything and always gives the same answer.
func answers(text string) func(net.Conn) {
	return asClamd(func(s *clamdSide) bool {
		s.content()
		s.say(text)
		return true
	})
}

const (
	small = "Subject: x\r\n\r\nhello\r\n"
	none  = "antivirus.quorum "
)

var large = "Subject: x\r\n\r\n" + strings.Repeat("0123456789abcde\n", 1<<19) // 8 MiB

// Row f15 of protocol.md: every fault of a clamd, with a complete message and with one that flows.
// The vote is never clean.
func TestClamdFaults(t *testing.T) {
	for _, c := range []struct {
		name   string
		script func(net.Conn)
		want   string // for a small message
		flows  string // for a large one that flows; empty: as want
		hangs  bool
	}{
		{name: "clean", script: answers("stream: OK"), want: ""},
		{name: "found", script: answers("stream: Win.Test.X-1 FOUND"), want: "antivirus.infected Win.Test.X-1 (clamav)"},
		{name: "name with spaces and controls", script: answers("stream: a b\x01c@d FOUND"), want: "antivirus.infected a_b_c_d (clamav)"},
		{name: "limits exceeded", script: answers("stream: Heuristics.Limits.Exceeded.MaxFiles FOUND"), want: "antivirus.unscannable limit (clamav)"},
		{name: "its time exceeded", script: answers("stream: Heuristics.Limits.Exceeded.MaxScanTime FOUND"), want: "antivirus.unscannable deadline (clamav)"},
		{name: "closes at once", script: func(net.Conn) {}, want: none + "cut (clamav)"},
		{name: "closes after the command", script: asClamd(func(*clamdSide) bool { return false }), want: none + "cut (clamav)"},
		{name: "closes in the middle", script: asClamd(func(s *clamdSide) bool { s.frame(); return false }), want: none + "cut (clamav)"},
		{name: "closes without an answer", script: asClamd(func(s *clamdSide) bool { s.content(); return false }), want: none + "cut (clamav)"},
		{name: "half an answer", script: asClamd(func(s *clamdSide) bool { s.content(); s.raw("1: stream: O"); return false }), want: none + "cut (clamav)"},
		{name: "an answer without end", script: asClamd(func(s *clamdSide) bool { s.content(); s.raw(strings.Repeat("x", 1<<16)); return false }), want: none + "garbled (clamav)"},
		{name: "garbage", script: answers("what?"), want: none + "garbled (clamav)"},
		{name: "OK and more", script: answers("stream: OK FOUN"), want: none + "garbled (clamav)"},
		{name: "another's number", script: asClamd(func(s *clamdSide) bool { s.content(); s.raw("7: stream: OK\x00"); return true }), want: none + "garbled (clamav)"},
		{name: "no number", script: asClamd(func(s *clamdSide) bool { s.content(); s.raw("stream: OK\x00"); return true }), want: none + "garbled (clamav)"},
		{name: "an error", script: answers("Can't create temporary file ERROR"), want: none + "refused (clamav)"},
		{name: "an error without number", script: asClamd(func(s *clamdSide) bool { s.content(); s.raw("COMMAND READ TIMED OUT ERROR\x00"); return false }), want: none + "refused (clamav)"},
		{name: "too large", script: answers("INSTREAM size limit exceeded. ERROR"), want: "antivirus.unscannable size (clamav)"},
		{name: "too large, in the middle", script: asClamd(func(s *clamdSide) bool {
			s.frame()
			s.raw("1: INSTREAM size limit exceeded. ERROR\x00")
			return false
		}), want: "antivirus.unscannable size (clamav)"},
		{name: "clean, in the middle", script: asClamd(func(s *clamdSide) bool {
			s.frame()
			s.say("stream: OK")
			return false
		}), want: "", flows: none + "cut (clamav)"},
		{name: "hangs", script: asClamd(func(s *clamdSide) bool { s.content(); _, _ = io.Copy(io.Discard, s); return false }), want: none + "deadline (clamav)", hangs: true},
		{name: "hangs after the start", script: deaf, want: none + "deadline (clamav)", flows: none + "behind (clamav)", hangs: true},
		{name: "half an answer, then hangs", script: asClamd(func(s *clamdSide) bool {
			s.content()
			s.raw("1: stream: O")
			_, _ = io.Copy(io.Discard, s)
			return false
		}), want: none + "deadline (clamav)", hangs: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Run("whole", func(t *testing.T) {
				m := moduleFor(t, serve(t, c.script), c.hangs)
				if got := said(send(t, m, testMail{raw: small})); got != c.want {
					t.Errorf("%q, want %q", got, c.want)
				}
			})
			t.Run("flowing", func(t *testing.T) {
				want := c.want
				if c.flows != "" {
					want = c.flows
				}
				m := moduleFor(t, serve(t, c.script), c.hangs)
				got := said(send(t, m, testMail{raw: large, flows: true}))
				if c.hangs { // on a busy machine it may count as too slow before the deadline
					got, want = strings.ReplaceAll(got, "behind", "deadline"), strings.ReplaceAll(want, "behind", "deadline")
				}
				if got != want {
					t.Errorf("%q, want %q", got, want)
				}
			})
		})
	}
}

// deaf reads only the first octets until the test ends.
func deaf(c net.Conn) {
	_ = c.(*served).Conn.(*net.TCPConn).SetReadBuffer(4096) // so that the message does not fit
	_, _ = io.CopyN(io.Discard, c, 20)                      // an error shows in the module's vote
	<-c.(*served).over
}

// Row f15 of protocol.md: nothing listens.
func TestClamdGone(t *testing.T) {
	m := patient(t, smtptest.FreeAddr(t))
	for _, want := range []string{"connect", "connect", "connect", "down", "down"} {
		if got := said(send(t, m, testMail{raw: small})); got != none+want+" (clamav)" {
			t.Errorf("%q, want %s", got, want)
		}
	}
}

// The engine gets the whole message, whatever its length, after the field by which clamd recognises
// mail.
func TestClamdGetsTheMessage(t *testing.T) {
	for _, size := range []int{1, firstChunk - 1, firstChunk, firstChunk + 1, chunkSize, chunkSize + firstChunk, 3*chunkSize + 7, len(large)} {
		for _, flows := range []bool{false, true} {
			content := []byte(large[:size])
			got := make(chan []byte, 1)
			addr := serve(t, asClamd(func(s *clamdSide) bool {
				got <- bytes.Clone(s.content())
				s.say("stream: OK")
				return true
			}))
			m := patient(t, addr)
			if found := send(t, m, testMail{raw: string(content), flows: flows, piece: 1460}); len(found) > 0 {
				t.Errorf("%d octets, flows %v: %v", size, flows, found)
			}
			if !bytes.Equal(<-got, append([]byte(mailMark), content...)) {
				t.Errorf("%d octets, flows %v: others arrived", size, flows)
			}
		}
	}
}

// A session is used again, except after an error.
func TestClamdReuse(t *testing.T) {
	say := []string{"stream: OK", "stream: X FOUND", "stream: OK", "bad thing ERROR", "stream: OK"}
	connections := make(chan int, 10)
	var scans atomic.Int32
	addr := serve(t, func(c net.Conn) {
		n := 0
		asClamd(func(s *clamdSide) bool {
			s.content()
			n++
			text := say[scans.Add(1)-1]
			s.say(text)
			return !strings.HasSuffix(text, "ERROR")
		})(c)
		connections <- n
	})
	m := patient(t, addr)
	for i, want := range []string{"", "antivirus.infected X (clamav)", "", none + "refused (clamav)", ""} {
		if got := said(send(t, m, testMail{raw: small})); got != want {
			t.Errorf("scan %d: %q, want %q", i, got, want)
		}
	}
	m.Retire()
	if a, b := <-connections, <-connections; a+b != 5 || max(a, b) != 4 {
		t.Errorf("scans a connection: %d and %d; want 4 and 1", a, b)
	}
}

// If clamd has closed an idle session, the scan uses a new one.
func TestClamdClosedIdle(t *testing.T) {
	addr := serve(t, asClamd(func(s *clamdSide) bool {
		s.content()
		s.say("stream: OK")
		return false // as after CommandReadTimeout, or a restart
	}))
	m := patient(t, addr)
	for i := range 5 {
		if got := said(send(t, m, testMail{raw: small})); got != "" {
			t.Errorf("scan %d: %q", i, got)
		}
	}
}

// If one of several daemons is down, another one scans.
func TestClamdSeveral(t *testing.T) {
	gone := smtptest.FreeAddr(t)
	m := patient(t, gone, serve(t, answers("stream: OK")))
	for i := range 5 {
		if got := said(send(t, m, testMail{raw: small})); got != "" {
			t.Errorf("scan %d: %q", i, got)
		}
	}
}

// The daemon with the fewest scans under way comes first.
func TestClamdOrder(t *testing.T) {
	c := newClamd(&EngineSettings{Name: "x", Addresses: []string{"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"}})
	for i, n := range []int{2, 0, 1} {
		for range n {
			if _, err := c.endpoints[i].acquire(t.Context(), false); err != nil {
				t.Fatal(err)
			}
		}
	}
	got := c.order()
	if got[0] != c.endpoints[1] || got[1] != c.endpoints[2] || got[2] != c.endpoints[0] {
		t.Error("not in the order of scans in flight")
	}
}

// If a message is aborted, its scans end.
func TestClamdAborted(t *testing.T) {
	closed := make(chan bool, 1)
	addr := serve(t, asClamd(func(s *clamdSide) bool {
		s.content()
		closed <- true
		return false
	}))
	m := patient(t, addr)
	if got := send(t, m, testMail{raw: large, flows: true, aborted: true}); len(got) > 0 {
		t.Errorf("findings %v", got)
	}
	<-closed
	m.Wait()
}

func TestClamdHealth(t *testing.T) {
	addr := serve(t, answers("stream: OK"))
	c := newClamd(&EngineSettings{Name: "health", Addresses: []string{addr}})
	for range breakAfter {
		c.endpoints[0].breaker.Failure(time.Now())
	}
	c.check(t.Context())
	if c.endpoints[0].breaker.IsOpen() {
		t.Error("the breaker is open though PING was answered")
	}
	if made := c.signatures[c.endpoints[0]]; made.Year() != 2026 {
		t.Errorf("signatures of %v", made)
	}
	c.closeIdle()
	if !exposed(ageMetric("health")) {
		t.Error("the age of the signatures is not told")
	}
	forgetAge("health")
	if exposed(ageMetric("health")) {
		t.Error("the age of the signatures is told for ever")
	}
}

func TestClamdWithoutVersion(t *testing.T) {
	for _, c := range []struct {
		ping, version string
		works         bool
	}{
		{"1: PONG\x00", "2: COMMAND UNAVAILABLE\x00", true},
		{"1: PONG\x00", "COMMAND UNAVAILABLE\x00", true},
		{"1: PONG\x00", "", true},
		{"1: COMMAND UNAVAILABLE\x00", "", false},
	} {
		addr := serve(t, func(conn net.Conn) {
			in := bufio.NewReader(conn)
			if first, _ := in.Peek(len("zIDSESSION\x00zI")); bytes.HasSuffix(first, []byte("zI")) { // INSTREAM
				_, _ = io.WriteString(conn, "1: stream: OK\x00")
				_, _ = io.Copy(io.Discard, in)
			}
			for _, answer := range []string{"", c.ping, c.version} {
				if _, err := in.ReadString(0); err == nil {
					_, _ = io.WriteString(conn, answer)
				}
			}
		})
		m := newModule(t, Settings{Engines: []EngineSettings{{Name: "mute", Addresses: []string{addr}}}})
		if r := m.Check(t.Context())[0]; r.Works != c.works || exposed(ageMetric("mute")) {
			t.Errorf("%q, %q: %s", c.ping, c.version, r)
		}
	}
}

// exposed reports whether a metric exists.
func exposed(name string) bool {
	var page strings.Builder
	metrics.WritePrometheus(&page, false)
	return strings.Contains(page.String(), name+" ")
}

// Retire does not wait for an engine that hangs.
func TestRetireWhileItHangs(t *testing.T) {
	asked := make(chan bool, 1)
	addr := serve(t, func(c net.Conn) {
		asked <- true
		<-c.(*served).over
	})
	for _, e := range []EngineSettings{
		{Name: "hangs", Addresses: []string{addr}},
		{Name: "hangs", Type: TypeICAP, URL: "icap://" + addr + "/scan"},
	} {
		m := newModule(t, Settings{Engines: []EngineSettings{e}})
		m.Succeed(nil)
		<-asked
		m.Retire()
	}
}

// A clamd that answers PING with anything but PONG does not work.
func TestClamdIll(t *testing.T) {
	for _, script := range []func(net.Conn){
		func(net.Conn) {},
		func(c net.Conn) { _, _ = io.WriteString(c, "1: PANG\x00"); _, _ = io.Copy(io.Discard, c) },
	} {
		c := newClamd(&EngineSettings{Name: "ill", Addresses: []string{serve(t, script)}})
		for range breakAfter {
			c.check(t.Context())
		}
		if !c.endpoints[0].breaker.IsOpen() {
			t.Error("the breaker is closed")
		}
	}
}

func TestParseVersion(t *testing.T) {
	for _, c := range []struct {
		line  string
		known bool
		year  int
	}{
		{"ClamAV 1.4.6/27800/Thu Jan  1 10:00:00 2026", true, 2026},
		{"ClamAV 1.4.6", true, 1},
		{"ClamAV 1.4.6/27800/yesterday", true, 1},
		{"", false, 1},
		{"PONG", false, 1},
	} {
		text, made := parseVersion([]byte(c.line))
		if (text != "") != c.known || made.Year() != c.year {
			t.Errorf("%q: %q %v", c.line, text, made)
		}
	}
}

// FuzzClamdReply checks that any answer, in any pieces, gives a vote, and that only the one clean
// answer gives a clean vote.
func FuzzClamdReply(f *testing.F) {
	for _, seed := range []string{
		"1: stream: OK\x00", "1: stream: Eicar FOUND\x00", "1: INSTREAM size limit exceeded. ERROR\x00",
		"stream: OK\x00", "1: stream: OK", "\x00", "1: stream:  FOUND\x00", "2: stream: OK\x001: stream: OK\x00",
	} {
		f.Add([]byte(seed), uint8(3))
	}
	f.Fuzz(func(t *testing.T, p []byte, size uint8) {
		read := func(size int) (Vote, error) {
			c := newConnection(&pieces{rest: p, size: size}, "")
			c.room = maxLine
			line, err := c.until(0)
			if err != nil {
				return Vote{}, err
			}
			return parseClamd(line, 1)
		}
		v, err := read(int(size) + 1)
		whole, wholeErr := read(len(p) + 1)
		if v != whole || (err == nil) != (wholeErr == nil) {
			t.Errorf("in pieces %v %v, whole %v %v", v, err, whole, wholeErr)
		}
		if v.Result == Clean && !bytes.HasPrefix(p, []byte("1: stream: OK\x00")) {
			t.Errorf("%q is clean", p)
		}
		if len(v.Name) > maxName || strings.ContainsFunc(v.Name, func(r rune) bool { return r <= ' ' || r > '~' || r == '@' }) {
			t.Errorf("name %q", v.Name)
		}
	})
}

// A pieces is a connection that returns prepared data piece by piece.
type pieces struct {
	net.Conn
	rest []byte
	size int
}

func (p *pieces) Read(b []byte) (int, error) {
	if len(p.rest) == 0 {
		return 0, io.EOF
	}
	n := copy(b, p.rest[:min(p.size, len(p.rest))])
	p.rest = p.rest[n:]
	return n, nil
}
