package antivirus

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"strings"
	"testing"

	"sluice/policy"
)

// asSpamd returns a spamd that reads a request to its end and gives this reply.
func asSpamd(reply string) func(net.Conn) {
	return func(c net.Conn) {
		_, _ = io.Copy(io.Discard, c)
		_, _ = io.WriteString(c, reply)
	}
}

const (
	spamdOK   = "SPAMD/1.1 0 EX_OK\r\n"
	spamdSpam = spamdOK + "Content-length: 3\r\nSpam: True ; 7.5 / 5.0\r\n\r\nA,B"
)

func TestSpamdReplies(t *testing.T) {
	const garbled, cut = "spamd.failed garbled (s)", "spamd.failed cut (s)"
	for _, c := range []struct{ name, reply, want string }{
		{"spam", spamdSpam, "spamd.score A B (s); spamd.spam (s)"},
		{"good", spamdOK + "Content-length: 0\r\nSpam: False ; -1.9 / 5.0\r\n\r\n", "spamd.score (s)"},
		{"no length", spamdOK + "Spam: Yes ; 15 / 5\r\n\r\nA\r\n", "spamd.score A (s); spamd.spam (s)"},
		{"nothing", "", cut},
		{"half a header", spamdSpam[:45], cut},
		{"half a body", spamdSpam[:len(spamdSpam)-1], cut},
		{"an error", "SPAMD/1.0 76 Bad header line: x\r\n", "spamd.failed refused (s)"},
		{"another program", "HTTP/1.1 400 Bad Request\r\n\r\n", garbled},
		{"no verdict", spamdOK + "\r\n", garbled},
		{"no number", spamdOK + "Spam: False ; NaN / 5.0\r\n\r\n", garbled},
		{"endless", spamdOK + "Spam: False ; 0 / 5\r\n\r\n" + strings.Repeat("A,", spamdReply), garbled},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newModule(t, Settings{Engines: []EngineSettings{{Name: "s", Type: TypeSpamd, Addresses: []string{serve(t, asSpamd(c.reply))}}}})
			for _, mail := range []testMail{{raw: small}, {raw: large, flows: true}} {
				if got := said(send(t, m, mail)); got != c.want {
					t.Errorf("flows %v: %q, want %q", mail.flows, got, c.want)
				}
			}
		})
	}
}

func TestSpamdHangs(t *testing.T) {
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "s", Type: TypeSpamd, Addresses: []string{serve(t, deaf)}, Deadline: soon}}})
	if got := said(send(t, m, testMail{raw: small})); got != "spamd.failed deadline (s)" {
		t.Error(got)
	}
}

func TestSpamdScore(t *testing.T) {
	for _, add := range []bool{false, true} {
		e := EngineSettings{Name: "s", Type: TypeSpamd, Addresses: []string{serve(t, asSpamd(spamdSpam))}, ScoreFactor: new(2.0), AddScore: add}
		got := judge(t, newModule(t, Settings{Engines: []EngineSettings{e}}), sender, small, false, "b@y.test")
		if len(got.findings) != 2 {
			t.Fatal(got.said())
		}
		score, spam := got.findings[0], got.findings[1]
		if score.Score != 15 || score.Overlaps == add || spam.Force != policy.Tag || spam.Class != policy.Sender || spam.Overlaps {
			t.Errorf("add %v: %+v", add, got.findings)
		}
		if v := got.votes[0]; v.Result != "spam" || v.Detail != "7.50 A B" {
			t.Errorf("vote %+v", v)
		}
	}
}

// A recording is a connection from which these octets are read.
type recording struct {
	net.Conn
	octets io.Reader
}

func (r recording) Read(p []byte) (int, error) { return r.octets.Read(p) }

// checkSpamdReply expects an error, or an answer that can be counted and logged.
func checkSpamdReply(t *testing.T, reply []byte) {
	a, err := readSpamd(newConnection(recording{octets: bytes.NewReader(reply)}, ""))
	if err != nil {
		return
	}
	odd := strings.ContainsFunc(fmt.Sprint(a.rules), func(c rune) bool { return c < ' ' || c > '~' })
	if odd || math.IsNaN(a.score) || math.IsInf(a.score, 0) || !bytes.HasPrefix(reply, []byte("SPAMD/")) {
		t.Errorf("%q gives %+v", reply, a)
	}
}

func TestSpamdDamagedReplies(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		reply := []byte(spamdSpam)
		reply[random.IntN(len(reply))] = byte(random.Uint32())
		checkSpamdReply(t, reply)
	}
}

func FuzzSpamdReply(f *testing.F) {
	f.Add([]byte(spamdSpam))
	f.Fuzz(checkSpamdReply)
}
