package scan

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Results and the line of progress share a terminal, and neither damages the other.
func TestProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen strings.Builder
		if r := NewReader(nil, &screen, "scan", 1); r.terminal != nil {
			t.Error("progress without a terminal")
		}
		p := &Progress{terminal: &screen, label: "scan"}
		out := p.NewWriter(&screen)
		for i := range 5 {
			fmt.Fprintln(out, i)
			p.Add(1, 1<<20)
			time.Sleep(ProgressEvery / 2)
		}
		p.Erase()
		if want := "0\n1\n2\n\r\x1b[Kscan: 3 messages, 3 MiB\r\x1b[K3\n4\n\r\x1b[Kscan: 5 messages, 5 MiB\r\x1b[K"; screen.String() != want {
			t.Errorf("%q\nwant %q", screen.String(), want)
		}
	})
}
