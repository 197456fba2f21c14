package site

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
)

// A slowServer never answers in time.
type slowServer struct{}

func (slowServer) Ask(ctx context.Context, _ *policy.Route, _ policy.Mailbox, _ *stream.Inquiry) wire.Reply {
	<-ctx.Done()
	return wire.ReplyUnreachable
}

func (slowServer) Reach(context.Context, *policy.Route, string) error { return nil }

func TestGivingUpCostsASessionButIsNoRefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Site{}
		s.Parts.Server = slowServer{}
		expect := func(server, want string) {
			t.Helper()
			ctx, cancel := limitProbes(t.Context())
			defer cancel()
			got := s.probeServer(ctx, server, []probe{{server: server, domain: "y.test", route: &policy.Route{}}}, time.Now())
			if len(got) != 1 || !strings.Contains(got[0], want) {
				t.Errorf("%q, want %q", got, want)
			}
		}
		for range 6 {
			expect("a:25", "after two seconds")
		}
		expect("a:25", "rate limit")
		expect("b:25", "after two seconds")
		time.Sleep(time.Minute)
		expect("a:25", "after two seconds")
	})
}
