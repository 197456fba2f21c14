package setup

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
)

// startClamd returns the address of a clamd that has this answer to each scan.
func startClamd(t *testing.T, answer string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			in := bufio.NewReader(c)
			_, _ = in.ReadString(0) // IDSESSION
			if command, _ := in.ReadString(0); command == "zPING\x00" {
				_, _ = io.WriteString(c, "1: PONG\x00")
				_, _ = in.ReadString(0) // VERSION
			} else {
				_, _ = io.WriteString(c, "1: "+answer+"\x00")
				_, _ = io.Copy(io.Discard, in)
			}
			c.Close()
		}
	}()
	return l.Addr().String()
}

func TestSetupSaysThatClamdsLimitRejectsMail(t *testing.T) {
	for conf, want := range map[string]bool{"StreamMaxLength 5M\n": true, "StreamMaxLength 100M\n": false, "": false} {
		t.Run(conf, func(t *testing.T) {
			h := newHost(t)
			h.write("/etc/clamav/clamd.conf", conf)
			a, address := h.answers(), startClamd(t, "stream: OK")
			a.Clamd = address
			atFirst := h.mustSetup(a, false, "")

			a.Clamd = no
			h.mustSetup(a, true, "")
			var later strings.Builder
			if err := NewAddition(&h.Host, Answers{Clamd: address}, false).Run(t.Context(), false, &later); err != nil {
				t.Fatal(err)
			}
			for _, out := range []string{atFirst, later.String()} {
				if strings.Contains(out, "MiB are rejected") != want || strings.Contains(out, "scanners.md#clamav") != want {
					t.Error(out)
				}
			}
		})
	}
}

func TestSetupTakesNoClamdThatCannotScan(t *testing.T) {
	h := newHost(t)
	h.write(clamdProgram, "")
	h.Clamd = []string{startClamd(t, "Can't create temporary file ERROR")}
	a := h.answers()
	a.Clamd = ""
	out := h.mustSetup(a, false, "")
	if wantWords(t, out, "cannot scan", "temporary folder", addClamd); strings.Contains(out, "freshclam") {
		t.Error(out)
	}
	a.Clamd = no
	h.mustSetup(a, true, "")
	before := h.snapshot()
	var later strings.Builder
	err := NewAddition(&h.Host, Answers{Clamd: yes}, false).Run(t.Context(), true, &later)
	wantWords(t, fmt.Sprint(&later, err), "cannot scan", "--clamd=no")
	h.wantUnchanged(before)
}
