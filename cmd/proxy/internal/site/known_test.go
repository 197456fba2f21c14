package site

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/config"
	"sluice/policy"
	"sluice/settings"
	"sluice/stream"
	"sluice/stream/wire"
	"sluice/tracking"
)

// An emptyServer has no mailbox until it is fixed, and never a postmaster.
type emptyServer struct {
	isFixed atomic.Bool
	asked   atomic.Int32
}

func (s *emptyServer) Ask(_ context.Context, _ *policy.Route, to policy.Mailbox) wire.Reply {
	s.asked.Add(1)
	if s.isFixed.Load() && to.Local != "postmaster" {
		return wire.Reply{Code: 250}
	}
	return wire.Reply{Code: 550, Enhanced: "5.1.1", Text: "No such user"}
}

// openBusySite returns a Site whose history has other recipients in a.test at each search, and none in b.test.
func openBusySite(t *testing.T, server Server) *Site {
	route := policy.Route{Domains: []string{"a.test", "b.test"}, Servers: []policy.Server{{Address: "old.test:25"}}}
	in, err := policy.New(policy.Settings{Routes: []policy.Route{route}})
	if err != nil {
		t.Fatal(err)
	}
	s := Open(settings.Config{}, nil)
	loaded := &assemble.Loaded{File: &config.File{Policy: in}}
	s.state.Store(&State{Config: Config{Loaded: loaded}, Setup: &stream.Setup{Policy: in}})
	var users atomic.Int32
	s.Parts.Server = server
	s.Parts.SearchMail = func(context.Context, tracking.Query) (found tracking.Result, _ error) {
		for range 3 {
			to := []tracking.Recipient{{Address: fmt.Sprintf("user%d@a.test", users.Add(1))}, {Address: "no@b.test", Verdict: "rejected"}}
			found.Mail = append(found.Mail, tracking.Outcome{Verdict: "delivered", Server: "old.test:25", To: to})
		}
		return found, nil
	}
	return s
}

func TestRefusedMailboxesAreRememberedForTenMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server emptyServer
		s := openBusySite(t, &server)
		expect := func(domain, want string, wantAsked int32) {
			t.Helper()
			got := fmt.Sprint(s.Test(t.Context(), domain, "127.0.0.1:25", true))
			if asked := server.asked.Swap(0); !strings.Contains(got, want) || asked != wantAsked {
				t.Errorf("%s: %q after %d probes, want %q after %d", domain, got, asked, want, wantAsked)
			}
		}
		expect("a.test", "try again in 10 min", 3)
		expect("a.test", "try again in 10 min", 0)
		expect("b.test", "<nil>", 1)

		server.isFixed.Store(true)
		time.Sleep(refusalSpan - time.Second)
		expect("a.test", "try again in 1 min", 0)
		time.Sleep(time.Second)
		synctest.Wait()
		expect("a.test", "<nil>", 2)
	})
}
