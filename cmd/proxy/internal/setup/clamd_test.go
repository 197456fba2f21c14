package setup

import (
	"io"
	"net"
	"strings"
	"testing"
)

// startClamd returns the address of a clamd that answers only the probe.
func startClamd(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			_, _ = io.CopyN(io.Discard, c, int64(len("zIDSESSION\x00zPING\x00")))
			_, _ = io.WriteString(c, "1: PONG\x00")
			_, _ = io.CopyN(io.Discard, c, int64(len("zVERSION\x00")))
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
			a, address := h.answers(), startClamd(t)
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
