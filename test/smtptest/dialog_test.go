package smtptest

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

// splice starts a proxy that only copies bytes between each client and the next host.
func splice(t testing.TB, setup *DialogSetup) *Instance {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if setup.TLS == "implicit" {
		l = tls.NewListener(l, setup.CA.ServerConfig("mx.test"))
	}
	var running sync.WaitGroup
	var mu sync.Mutex
	var open []net.Conn
	next := 0
	pick := func() string {
		var all []string
		for _, r := range setup.Routes {
			for _, s := range r.Servers {
				all = append(all, s.Address)
			}
		}
		mu.Lock()
		defer mu.Unlock()
		next++
		return all[(next-1)%len(all)]
	}
	running.Go(func() {
		for {
			a, err := l.Accept()
			if err != nil {
				return
			}
			b, err := net.Dial("tcp", pick())
			if err != nil {
				a.Close()
				continue
			}
			mu.Lock()
			open = append(open, a, b)
			mu.Unlock()
			copyTo := func(dst, src net.Conn) {
				io.Copy(dst, src)
				if c, ok := dst.(interface{ CloseWrite() error }); ok {
					c.CloseWrite()
				}
			}
			running.Go(func() { copyTo(a, b) })
			running.Go(func() { copyTo(b, a) })
		}
	})
	for _, r := range setup.Routes {
		for _, s := range r.Servers {
			probe(s.Address)
		}
	}
	stop := func() {
		l.Close()
		mu.Lock()
		for _, c := range open {
			c.Close()
		}
		mu.Unlock()
		running.Wait()
	}
	return &Instance{
		Addr: l.Addr().String(), Probes: true, Stop: stop, Shutdown: stop,
		Log:     func() []byte { return []byte(setup.BareNewline) },
		Records: func() []string { return []string{"delivered 250"} },
	}
}

// probe sends EHLO and QUIT to a host, as a starting proxy does.
func probe(addr string) {
	c, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer c.Close()
	p := newPeer(c, false)
	for _, cmd := range []string{"EHLO a\r\n", "QUIT\r\n", ""} {
		p.reply()
		p.write([]byte(cmd))
	}
}

// runText plays a script given as text through splice.
func runText(t *testing.T, text, variant string, guard time.Duration) error {
	t.Helper()
	sc, err := parseScript("here.txt", text)
	if err != nil {
		return err
	}
	return sc.run(t, variant, guard, splice)
}

// quit ends the server's side when the sender's side ends with its implied QUIT.
const quit = `
U> QUIT
U< 221 bye
U! close
`

func TestDialogPasses(t *testing.T) {
	CheckLeaks(t)
	for name, text := range map[string]string{
		"greeting and quit": "S< 220 *\nU< 220 u.test" + quit,
		"hello and offers": "S! hello a.test\nS? offers SIZE\nS? offers pipelining\nS? lacks CHUNKING\n" +
			"U< 220 x\nU> EHLO a.test\nU< 250-x\nU< 250-SIZE 10\nU< 250 PIPELINING" + quit,
		"multi-line reply":     "S< 220 *\nS> X\nS< 250 one\\ntwo\n\nU< 220 x\nU> X\nU< 250-one\nU< 250 two" + quit,
		"octets":               "S< 220 x\nS> \\x41\\r\\n\\0\\n{repeat 3 ab}\\c\nS> {crlf.crlf}\\c\n\nU< 220 x\nU> A\nU> \\0\\nababab\nU> ." + quit,
		"glob and literal *":   "S< 220 *\nS> a*b{gtube}\n\nU< 220 x\nU> a\\*b{gtube}" + quit,
		"glob":                 "S< 220 *\nS> one two three\n\nU< 220 x\nU> one * th*" + quit,
		"large":                "S< 220 *\nS> {lines 5000}\nS> .\n\nU< 220 x\nU> {lines 5000}\nU> ." + quit,
		"ids":                  "S< 220 x id={session}\nS> X\nS< 250 ok {id}\n\nU< 220 x id=0123456789abc\nU> X\nU< 250 ok (id=0123456789ABC.12)" + quit,
		"trace and message":    "S< 220 x\nS> Received: from a\\r\\n\\tby mx (Sluice) with ESMTP\nS> X-Sluice-Id: 1\nS> From: canary\nS>\nS> .\n\nU< 220 x\nU> {trace}\nU? trace has by mx (Sluice)\nU? trace lacks from b\nU> From: canary\nU> {message}" + quit,
		"transaction":          "S< 220 x\nS> RSET\nS< 250 *\nS> MAIL FROM:<a>\nS> RCPT TO:<b>\nS> DATA\nS< 250 *\nS< 250 *\nS< 354 *\nS> .\n\nU< 220 x\nU! transaction\nU> ." + quit,
		"tolerates":            "S< 220 x\nS> NOOP\nS> RSET\nS> X\nS< 250 *\nS< 250 *\n\nU< 220 x\nU~ RSET NOOP\nU> X" + quit,
		"tolerates at the end": "S< 220 x\nS> MAIL x\nS< 250 *\nU< 220 x\nU~ MAIL",
		"tail":                 "S< 220 x\nS> RSET\nS< 250 *\nU< 220 x",
		"closed by server":     "S< 220 x\nS! closed\nU< 220 x\nU! close",
		"closed by sender":     "S< 220 x\nS> QUIT\nS< 221 *\nS! closed\nU< 220 x\nU! closed",
		"cut in data":          "S< 220 x\nS> DATA\nS< 354 *\nS> {lines 100}\nS! close\nU< 220 x\nU> DATA\nU< 354 go\nU> {part}\nU! closed, no terminator",
		"half-close":           "S< 220 x\nS> X\nS! half-close\nS! closed\nU< 220 x\nU> X\nU! closed",
		"chunks":               "S< 220 x\nS> {chunk a\\r\\nb}\nS< 250 *\nS> {last c}\nS< 250 done\nU< 220 x\nU> {chunks}\nU> a\nU> bc\\c\nU< 250 done",
		"between chunks":       "S< 220 x\nS> {chunk ab}\nS< 250 *\nS! close\nU< 220 x\nU! closed between chunks",
		"labels":               "S< 220 x\nS> X\nS= there\nS> Y\nU< 220 x\nU> X\nU= there\nU> Y" + quit,
		"second connections":   "S< 220 x\nS> QUIT\nS< 221 *\nS! closed\nS+ from 127.0.0.1\nS< 220 y\nU< 220 x\nU! closed\nU2< 220 y\nU2> QUIT\nU2< 221 x\nU2! close",
		"second sender":        "S= one\nS< 220 x\nS= two\nS2< 220 x\nS2= one\nS2= two\nU< 220 x\nU2< 220 x",
		"two hosts":            "route y.test U V:20 tls=none\nS< 220 u\nS! close\nS+\nS< 220 v\nU< 220 u\nV< 220 v",
		"envelope":             "S< 220 x\nS! envelope\nU< 220 x\nU! envelope" + quit,
		"both transactions":    "S< 220 x\nS! transaction a@b c@d\nS> .\nS< 250 *\nU< 220 x\nU! transaction\nU> .\nU< 250 ok" + quit,
		"skips replies":        "S< 220 x\nS~ 250 *\nS< 421 *\nS! closed\nU< 220 x\nU< 250 a\nU< 250-b\nU< 250 c\nU< 421 x\nU! close",
		"skips to the end":     "S< 220 x\nS~ 250 *\nS! closed\nU< 220 x\nU< 250 a\nU! close",
		"recorded":             "S< 220 x\nS! recorded 1\nU< 220 x",
		"learn":                "learn y.test SIZE\nS< 220 x\nU< 220 x",
		"records":              "S< 220 x\nU< 220 x\nR: delivered *",
		"TLS both ways":        "S< 220 x\nS> STARTTLS\nS< 220 go\nS! tls, fails\nU< 220 x\nU> STARTTLS\nU< 220 go\nU! tls, fails",
		"implicit chunk text":  "S< 220 x\nS> {last {repeat 3 x}}\nS< 250 *\nU< 220 x\nU> BDAT 3 LAST\nU> xxx\\c\nU< 250 ok",
	} {
		t.Run(name, func(t *testing.T) {
			for _, v := range []string{"plain", "bytewise", "tls"} {
				if v == "tls" && (strings.Contains(text, "S! half-close") || strings.Contains(text, "STARTTLS")) {
					continue // splice cannot half-close TLS, and does not support STARTTLS within TLS
				}
				if err := runText(t, text, v, Patience); err != nil {
					t.Errorf("%s: %v", v, err)
				}
			}
		})
	}
}

// TestDialogFails has one script for each failure that a dialog must report.
func TestDialogFails(t *testing.T) {
	Long(t)
	CheckLeaks(t)
	const ok = "S< 220 *\nU< 220 x\n"
	for _, c := range []struct{ text, want string }{
		// Errors of the parser.
		{"S< 220 *\nS# x", "here.txt:2: "},
		{ok + "S! dance", `here.txt:3: unknown directive "!" "dance"`},
		{ok + "U+", "unknown directive"},
		{ok + "U|", "unknown directive"},
		{ok + "S~", "unknown directive"},
		{ok + "U~", "unknown directive"},
		{ok + "S? trace has x", "unknown directive"},
		{ok + "S? has X", "unknown directive"},
		{ok + "S> {dance}", "unknown {dance}"},
		{ok + "S> {trace}", "can only be expected"},
		{ok + "S> \\q", "unknown escape"},
		{ok + "S> {repeat x", "{ without }"},
		{ok + "S> {repeat x y}", "{repeat N text}"},
		{ok + "S> {lines 0}", "{lines N}"},
		{ok + "S> {file nowhere}", "no such file"},
		{ok + "set shadow on", "is no directive"},
		{"set dance on\n" + ok, `here.txt:1: unknown setting "dance"`},
		{"set lookahead x\n" + ok, "invalid syntax"},
		{"set bare_newline maybe\n" + ok, "want one of"},
		{"set limit.x y\n" + ok, "invalid syntax"},
		{"set timeout.x 1\n" + ok, "missing unit"},
		{"set dance.x 1s\n" + ok, "unknown setting"},
		{"route y.test\n" + ok, "needs a domain and a host"},
		{"route y.test Q\n" + ok, "is no host"},
		{"route y.test U dance=1\n" + ok, "unknown route option"},
		{"host U up\n" + ok, "is no directive"},
		{"variants plain odd\n" + ok, "unknown variant"},
		{ok + "V< 220 x", "no route leads to host V"},
		{"U< 220 x", "no sender"},
		{ok + "S= lonely", `only one side comes to the label "lonely"`},
		{ok + "S= l\nU= l\nS= l", "twice"},
		{ok + "S1< 220", "has no number"},

		// Failures of the run.
		{"S< 220 y\nU< 220 x", `here.txt:1: S: got "220 x", want "220 y"`},
		{"S< 220 *\nU< 220-x\nU< 221 x", "codes 220 and 221"},
		{"S< 220 *\nU< hello", "is no reply"},
		{"S! hello\nU< 554 x", "greeting"},
		{"S! hello\nU< 220 x\nU> EHLO *\nU< 500 x", "reply to EHLO"},
		{"S< 220 *\nS> X\nS< 250 *\nU< 220 x\nU> Y", "octet 0 differs"},
		{"S< 220 *\nS> X\nS< 250 *\nU< 220 x\nU> Y*", `got "X", want "Y*"`},
		{"S< 220 *\nS> X\nS! close\nU< 220 x\nU> XY", "octet 1 differs"},
		{"S< 220 *\nS> X\\c\nS! close\nU< 220 x\nU> XY", "the connection ended"},
		{"S< 220 *\nS! close\nU< 220 x\nU> X*", "the connection ended"},
		{"S< 220 *\nS> X\nS< 250 *\nU< 220 x\nU> X\nU< 250 one\nU< 250 more\nU! close", "S: "},
		{"S< 220 *\nS! closed\nU< 220 x\nU< 250 more\nU! close", "S: "},
		{"S< 220 *\nU< 220 x\nU> QUIT\nU< 250 no", "QUIT at the end"},
		{"S< 220 *\nS> MAIL\nU< 220 x", "after the last line"},
		{"S< 220 *\nS! close\nS+\nS< 220 *\nU< 220 x", "U2: a connection that the script does not know"},
		{"S< 220 *\nS! close\nU< 220 x\nU2< 220 y", "nothing more happened"},
		{"S< 220 *\nS< 250 *\nU< 220 x", "nothing more happened"},
		{"S= l\nS< 220 *\nU< 220 x\nU= l", "nothing more happened"},
		{"S< 220 *\nS> DATA\nS> x{crlf.crlf}\\c\nS! close\nU< 220 x\nU> DATA\nU< 354 go\nU! closed, no terminator", "the message was completed"},
		{"S< 220 *\nS> DATA\nS< 354 *\nS> .\nS! close\nU< 220 x\nU> DATA\nU< 354 go\nU! closed, no terminator", "the message was completed"},
		{"S< 220 *\nS> {last x}\nS! close\nU< 220 x\nU! closed, no terminator", "the message was completed"},
		{"S< 220 *\nS> X\nS! close\nU< 220 x\nU! closed", `unread: "X\r\n"`},
		{"S< 220 *\nS> From: x\nS>\nS! close\nU< 220 x\nU> {trace}", "no Received field"},
		{"S< 220 *\nS> Received: (Sluice) \\x1b\nS>\nS! close\nU< 220 x\nU> {trace}", "octet 0x1b"},
		{"S< 220 *\nS> Received: (Sluice) {repeat 70 a}\nS>\nS! close\nU< 220 x\nU> {trace}", "longer than 78"},
		{"S< 220 *\nS> Received: (Sluice)\nS>\nS! close\nU< 220 x\nU> {trace}\nU? trace has x", "the trace fields were"},
		{"S< 220 *\nS> Received: (Sluice)\nS>\nS! close\nU< 220 x\nU> {trace}\nU? trace lacks Rec", "the trace fields were"},
		{"S< 220 *\nS> x\nS! close\nU< 220 x\nU> {message}", "the connection ended"},
		{"S< 220 *\nS! close\nU< 220 x\nU> {part}", "the connection ended"},
		{"S< 220 *\nS> {last ab}\nS< 250 *\nU< 220 x\nU> {chunks}\nU> a\\c\nU< 250 x", `unmatched content: "b"`},
		{"S< 220 *\nS> {last ab}\nS< 250 *\nU< 220 x\nU> {chunks}\nU> abc\\c\nU< 250 x", "the connection ended"},
		{"S< 220 *\nS> DATA\nS< 250 *\nU< 220 x\nU> {chunks}", "want BDAT"},
		{"S< 220 *\nS> {chunk a}\nS> {last b}\nS< 250 *\nS! close\nU< 220 x\nU! closed between chunks", "the message was completed"},
		{"S< 220 *\nS! close\nU< 220 x\nU! closed between chunks", "the connection ended"},
		{"S< 220 *\nS> DATA\nS< 250 *\nU< 220 x\nU! transaction\nU< 250 x", "S: got \"354"},
		{"S< 220 *\nS! recorded x\nU< 220 x", "invalid syntax"},
		{"S< 220 *\nS! recorded 2\nU< 220 x", "nothing more happened"},
		{"S< 220 *\nS~ 250 *\nS< 250 *\nU< 220 x\nU< 250 a\nU< 421 x", "got \"421 x\""},
		{"S< 220 *\nS! envelope\nU< 220 x\nU> MAIL*\nU< 250 x\nU> RCPT*\nU< 550 x", "RCPT TO:"},
		{"S< 220 *\nS> MAIL FROM:<>\nS< 250 *\nS> X\nS< 250 *\nU< 220 x\nU! envelope", "want an envelope"},
		{"S< 220 *\nS> X\nS< 250 *\nU< 220 x\nU! transaction\nU< 250 x", "want an envelope"},
		{"S! hello\nS? offers CHUNKING\nU! hello\nU> QUIT", "octet"},
		{"S! hello mx.test\nS? offers CHUNKING\nU! hello SIZE", "the reply was"},
		{"S! hello mx.test\nS? lacks SIZE\nU! hello SIZE=1", "the reply was"},
		{"S< 220 *\nS! tls\nU< 220 x\nU! tls untrusted, fails", "handshake"},
		{"S< 220 *\nS! tls, fails\nU< 220 x\nU! tls untrusted", "handshake"},
		{"S< 220 *\nU< 220 x\nR: refused *", "R: got"},
		{"S< 220 *\nU< 220 x\nR: delivered 250\nR: delivered 250", "no such record"},
	} {
		guard := Patience
		if c.want == "nothing more happened" {
			guard = 200 * time.Millisecond // what the case waits for
		}
		err := runText(t, c.text, "plain", guard)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("script\n%s\ngave %v\nwant %s", c.text, err, c.want)
		}
	}
}

// TestDialogShows checks that a failure lists the last step of each side.
func TestDialogShows(t *testing.T) {
	Long(t)
	err := runText(t, "S< 220 *\nS> X\nS< 250 *\nU< 220 x\nU> X\nU> Y", "plain", 2*time.Second)
	for _, want := range []string{"here.txt:3: S< 250 *", "here.txt:6: U> Y", "all steps"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v\nlacks %q", err, want)
		}
	}
}

func TestCanary(t *testing.T) {
	for out, found := range map[string]bool{
		"all well":                 false,
		"from=canary-sender@x":     true,
		"from=CANARY":              true,
		"63616e617279":             true,
		"b64 Y2FuYXJ5":             true,
		"eGNhbmFyeS":               true, // "xcanary"
		"eHhjYW5hcnk":              true, // "xxcanary"
		"Received: canopy, binary": false,
	} {
		if got := findCanary([]byte(out)) != nil; got != found {
			t.Errorf("%q: found %v, want %v", out, got, found)
		}
	}
}

func TestBubble(t *testing.T) {
	Bubble(t, func(t *testing.T) {
		before := time.Now()
		time.Sleep(time.Hour)
		if d := time.Since(before); d != time.Hour {
			t.Errorf("an hour took %v", d)
		}
	})
}
