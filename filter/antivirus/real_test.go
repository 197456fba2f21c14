//go:build integration

package antivirus

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/literal"
	"sluice/test/smtptest"
)

// maxStream is StreamMaxLength of the tests' clamd: 3 MiB.
const maxStream = 3 << 20

const (
	head   = "Subject: x\r\n\r\n"
	badMap = smtptest.VirusMark + "-bad\r\n"
)

var filler = strings.Repeat("0123456789abcdef\r\n", 30000) // larger than the window

type realCase struct{ name, content, want string }

func TestRealClamd(t *testing.T) {
	smtptest.CheckLeaks(t)
	clamd := smtptest.StartClamd(t, literal.EICAR(), fmt.Sprintf("AlertExceedsMax yes\nDetectPUA yes\nStreamMaxLength %d", maxStream))
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "clamav", Addresses: []string{clamd.Addr}}}})
	m.Succeed(nil)
	const found = "antivirus.infected Sluice.Test.Mark.UNOFFICIAL (clamav)"
	eicar := "MIME-Version: 1.0\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n\r\n" + base64Lines(literal.EICAR())
	for _, c := range []realCase{
		{"empty", head, ""},
		{"clean", head + "hello\r\n", ""},
		{"mark", head + badMap, found},
		{"large", head + filler + badMap, found},
		{"guess", head + smtptest.VirusMark + "-pua\r\n", "antivirus.heuristic PUA.Sluice.Test.UNOFFICIAL (clamav)"},
		{"EICAR in base64", eicar, "antivirus.infected Sluice.Test.EICAR.UNOFFICIAL (clamav)"},
		{"too large", head + strings.Repeat("0123456789abcdef\r\n", maxStream/17), "antivirus.unscannable size (clamav)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, flows := range []bool{false, true, false} { // the last uses an idle connection
				if got := said(send(t, m, testMail{raw: c.content, flows: flows})); got != c.want {
					t.Errorf("flows %v: %q, want %q", flows, got, c.want)
				}
			}
		})
	}
}

// With c-icap the results are the same as with clamd, but we take the message apart.
func TestRealCICAP(t *testing.T) {
	smtptest.CheckLeaks(t)
	clamd := smtptest.StartClamd(t, literal.EICAR(), "StreamMaxLength 100M")
	addr := smtptest.StartCICAP(t, clamd)
	m := newModule(t, Settings{Engines: []EngineSettings{
		{Name: "icap", Type: TypeICAP, URL: "icap://" + addr, Profile: "c-icap"},
	}})
	m.Succeed(nil)
	if r := m.Check(t.Context())[0]; !r.Works {
		t.Error(r)
	}
	const found = "antivirus.infected Sluice.Test.Mark.UNOFFICIAL (icap) at 1"
	for _, c := range []realCase{
		{"clean", "hello\r\n", ""},
		{"empty", "", ""},
		{"mark", badMap, found},
		{"EICAR", literal.EICAR(), "antivirus.infected Sluice.Test.EICAR.UNOFFICIAL (icap) at 1"},
		{"as long as the preview", strings.Repeat("x", 1024-len(badMap)) + badMap, found},
		{"beyond the preview", filler[:5000] + badMap, found},
		{"large", filler + badMap, found},
		{"large and clean", filler, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, flows := range []bool{false, true, false} {
				// Forget earlier votes, so that each part is scanned.
				m.engines[0].votes.Purge()
				mail := testMail{raw: head + c.content, flows: flows, parts: []testPart{{path: "1", content: c.content}}}
				if got := said(send(t, m, mail)); got != c.want {
					t.Errorf("flows %v: %q, want %q", flows, got, c.want)
				}
			}
		})
	}
}

// The clamd.conf in our deployment works, except for its paths.
func TestShippedClamdConf(t *testing.T) {
	text, err := os.ReadFile("../../deploy/clamd/clamd.conf")
	if err != nil {
		t.Fatal(err)
	}
	ours := []string{"TCPSocket", "TCPAddr", "TemporaryDirectory", "DatabaseDirectory", "User", "Foreground", "LocalSocket", "LocalSocketMode"}
	var lines []string
	for line := range strings.Lines(string(text)) {
		if key, _, _ := strings.Cut(strings.TrimSpace(line), " "); !slices.Contains(ours, key) {
			lines = append(lines, line)
		}
	}
	if want := fmt.Sprintf("StreamMaxLength %dM\n", DefaultMaxSize>>20); !slices.Contains(lines, want) {
		t.Errorf("no line %q, which is max_size", want)
	}
	smtptest.CheckLeaks(t)
	clamd := smtptest.StartClamd(t, literal.EICAR(), strings.Join(lines, ""))
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "clamav", Addresses: []string{clamd.Addr}}}})
	for content, want := range map[string]string{
		head + "hello\r\n": "",
		head + badMap:      "antivirus.infected Sluice.Test.Mark.UNOFFICIAL (clamav)",
		head + filler:      "",
	} {
		if got := said(send(t, m, testMail{raw: content, flows: true})); got != want {
			t.Errorf("%d octets: %q, want %q", len(content), got, want)
		}
	}
}

// Malware in an encoded part is found by an engine that gets decoded parts, and by clamd, which
// gets the message.
func TestRealMIME(t *testing.T) {
	smtptest.CheckLeaks(t)
	clamd := smtptest.StartClamd(t, literal.EICAR(), "")
	addr := smtptest.StartCICAP(t, clamd)
	m := newModule(t, Settings{Engines: []EngineSettings{
		{Name: "clamav", Addresses: []string{clamd.Addr}},
		{Name: "icap", Type: TypeICAP, URL: "icap://" + addr, Profile: "c-icap"},
	}})
	chain, err := filter.New(filter.Entry{Module: filter.Content{}}, filter.Entry{Module: m, Deadline: m.Deadline()})
	if err != nil {
		t.Fatal(err)
	}
	for _, lines := range []int{0, 30000} { // complete, and flowing
		mail := "MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n" +
			"--b\r\n\r\n" + strings.Repeat("0123456789abcdef\r\n", lines+1) +
			"--b\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n\r\n" +
			base64Lines(literal.EICAR()) + "\r\n--b--\r\n"
		run := chain.Visit().Begin(t.Context(), filter.Envelope{})
		run.Open(nil)
		for i, piece := range slices.Collect(slices.Chunk([]byte(mail), chunkSize)) {
			if i == 4 {
				run.Overflow()
			}
			run.Write(piece)
		}
		got := said(run.Finish(t.Context()))
		run.Close()
		const want = "antivirus.infected Sluice.Test.EICAR.UNOFFICIAL (clamav); antivirus.infected Sluice.Test.EICAR.UNOFFICIAL (icap) at 2"
		if got != want {
			t.Errorf("%d lines: %q, want %q", lines, got, want)
		}
	}
}

// Row f15 of protocol.md: an infected message is never clean, neither while clamd reloads its
// signatures nor when it stops.
func TestF15RealClamdReloadsAndGoes(t *testing.T) {
	smtptest.CheckLeaks(t)
	clamd := smtptest.StartClamd(t, literal.EICAR(), "ConcurrentDatabaseReload yes")
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "clamav", Addresses: []string{clamd.Addr}}}})
	ask := func(command string) {
		t.Helper()
		c, err := net.Dial("tcp", clamd.Addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := io.WriteString(c, "z"+command+"\x00"); err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, c) // there may be no answer
	}
	for i := range 60 {
		switch i {
		case 10, 20, 30:
			ask("RELOAD")
		case 40:
			ask("SHUTDOWN")
		}
		got := said(send(t, m, testMail{raw: head + badMap, flows: i%2 == 0}))
		if got == "" || i < 40 && !strings.HasPrefix(got, RuleInfected) {
			t.Errorf("message %d: %q", i, got)
		}
	}
}

// A Unix socket works like a TCP address.
func TestRealClamdSocket(t *testing.T) {
	smtptest.CheckLeaks(t)
	path := filepath.Join(t.TempDir(), "clamd.ctl")
	smtptest.StartClamd(t, literal.EICAR(), "LocalSocket "+path)
	m := newModule(t, Settings{Engines: []EngineSettings{{Name: "clamav", Addresses: []string{"unix:" + path}}}})
	for range 2 {
		if got := said(send(t, m, testMail{raw: head + badMap})); !strings.HasPrefix(got, RuleInfected) {
			t.Errorf("%q", got)
		}
	}
}
