package stream_test

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"sluice/filter"
	"sluice/stream"
	"sluice/test/smtptest"
)

// A reader is a module that stores the content it gets.
type reader struct {
	mu   *sync.Mutex
	seen *bytes.Buffer
}

func (reader) Name() string { return "reader" }

func (r reader) Open(*filter.Session, *filter.Envelope, *filter.Channel) filter.Scanner {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen.Reset()
	return r
}

func (r reader) Write(p []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen.Write(p)
}
func (reader) Finish(context.Context) error { return nil }
func (reader) Close()                       {}

// TestI5ModulesSeeWhatTheServerGets sends every kind of line end by DATA and BDAT, to servers with
// and without BDAT. If content is normalised for the server, the modules must get the normalised
// form. Otherwise a boundary after a bare CR could hide a file from them.
func TestI5ModulesSeeWhatTheServerGets(t *testing.T) {
	smtptest.CheckLeaks(t)
	for _, chunking := range []bool{true, false} {
		for _, window := range []int64{1 << 18, 40} {
			t.Run(fmt.Sprintf("chunking %t, window %d", chunking, window), func(t *testing.T) {
				r := reader{new(sync.Mutex), new(bytes.Buffer)}
				up := startServer(t, func(c smtptest.Command) (a smtptest.Answer) {
					if c.Verb == "EHLO" && c.Conn > 1 && !chunking { // after the probe, so that BDAT is offered
						a.Reply = "250-u.test\r\n250 PIPELINING"
					}
					return a
				})
				s := startSluice(t, up, lookahead(window), withModules(t, filter.Entry{Module: r}), func(c *config) {
					c.Setup.BareNewline = stream.NormaliseBareNewline
				})
				sent := 0
				rapid.Check(t, func(t *rapid.T) {
					content := "Subject: x\r\n\r\n"
					for _, piece := range rapid.SliceOfN(rapid.SampledFrom([]string{"\r", "\n", "\r\n", "a", ".", "--b"}), 0, 40).Draw(t, "pieces") {
						content += piece
					}
					content += "\r\n"
					c := s.dial()
					defer c.Quit()
					if got := attempt(c, rapid.Bool().Draw(t, "bdat"), content, "b@y.test"); got[0] != '2' {
						return // refused: a lone dot, or the server no longer offers BDAT
					}
					sent++
					r.mu.Lock()
					defer r.mu.Unlock()
					all := up.Messages()
					_, delivered, _ := bytes.Cut(all[len(all)-1].Content, []byte("Subject: x"))
					if _, judged, _ := bytes.Cut(r.seen.Bytes(), []byte("Subject: x")); !bytes.Equal(delivered, judged) {
						t.Fatalf("judged %q, delivered %q", judged, delivered)
					}
				})
				if sent == 0 {
					t.Error("nothing was delivered")
				}
			})
		}
	}
}
