package site

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sluice/config"
	"sluice/config/settings"
	"sluice/console/backend"
	"sluice/daemon/assemble"
	"sluice/internal/pace"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/stream"
	"sluice/tracking"
)

// An emptyServer has no mailbox but one that a test creates. It takes a moment to answer.
type emptyServer struct {
	mailbox atomic.Value // its local part
	asked   atomic.Int32
	tarpit  time.Duration // is added to that moment
}

func (s *emptyServer) Ask(ctx context.Context, _ *policy.Route, to policy.Mailbox, _ *stream.Inquiry) wire.Reply {
	s.asked.Add(1)
	if !pace.Sleep(ctx, time.Millisecond+s.tarpit) {
		return wire.ReplyUnreachable
	}
	if s.mailbox.Load() == to.Local {
		return wire.Reply{Code: 250}
	}
	return wire.Reply{Code: 550, Enhanced: "5.1.1", Text: "No such user"}
}

func (*emptyServer) Reach(context.Context, *policy.Route, string) error { return nil }

// A typedSite has the domains a.test and b.test, a history, and an emptyServer for people to type.
type typedSite struct {
	*Site
	t       *testing.T
	server  emptyServer
	history []tracking.Outcome // the newest first
}

func inTypedSite(t *testing.T, f func(s *typedSite)) {
	route := policy.Route{Domains: []string{"a.test", "b.test"}, Servers: []policy.Server{{Address: "old.test:25"}}}
	in, err := policy.New(policy.Settings{Routes: []policy.Route{route}})
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		s := &typedSite{Site: Open(settings.Config{}, nil), t: t}
		loaded := &assemble.Loaded{File: &config.File{Policy: in}}
		s.state.Store(&State{Config: Config{Loaded: loaded}, Setup: &stream.Setup{Policy: in}})
		s.Parts.Server, s.Parts.SearchMail = &s.server, s.search
		f(s)
	})
}

func (s *typedSite) search(_ context.Context, q tracking.Query) (tracking.Result, error) {
	const pageSize = 10
	from, _ := strconv.Atoi(q.Next)
	if len(s.history) > from+pageSize {
		return tracking.Result{Mail: s.history[from : from+pageSize], Next: strconv.Itoa(from + pageSize)}, nil
	}
	return tracking.Result{Mail: s.history[from:]}, nil
}

// deliver adds a message for each address to the history. It was rejected for somebody at b.test.
func (s *typedSite) deliver(addresses ...string) {
	for _, address := range addresses {
		to := []tracking.Recipient{{Address: address}, {Address: "no@b.test", Verdict: "rejected"}}
		s.history = slices.Insert(s.history, 0, tracking.Outcome{Verdict: "delivered", Server: "old.test:25", To: to})
	}
}

func (s *typedSite) typeServer(domain string) error {
	return s.Test(s.t.Context(), backend.ServerTest{Owner: domain, Server: "127.0.0.1:25", Inside: true, IsMove: true})
}

// expect types the server, and checks the error and the number of probes since the last call.
func (s *typedSite) expect(domain, want string, wantAsked int32) {
	s.t.Helper()
	got := fmt.Sprint(s.typeServer(domain))
	if asked := s.server.asked.Swap(0); !strings.Contains(got, want) || asked != wantAsked {
		s.t.Errorf("%s: %q after %d probes, want %q after %d", domain, got, asked, want, wantAsked)
	}
}

func TestRefusedMailboxesAreRememberedForTenMinutes(t *testing.T) {
	inTypedSite(t, func(s *typedSite) {
		s.deliver("ann@a.test", "bo@a.test", "cy@a.test")
		s.expect("a.test", "try again in 10 min", 3)
		s.deliver("kim@a.test")
		s.expect("a.test", "try again in 10 min", 1) // for postmaster@, the last refusal that is safe
		s.expect("a.test", "try again in 10 min", 0)
		s.expect("b.test", "<nil>", 1)

		s.server.mailbox.Store("kim")
		time.Sleep(refusalSpan - time.Second)
		s.expect("a.test", "try again in 1 min", 0)
		time.Sleep(2 * time.Second)
		s.expect("a.test", "<nil>", 2)
	})
}

func TestOnlyOperatorsReadAPrivateServersRefusal(t *testing.T) {
	inTypedSite(t, func(s *typedSite) {
		s.deliver("ann@a.test", "bo@a.test")
		s.expect("a.test", "No such user", 3)
		s.expect("a.test", "No such user", 1)
		err := s.Test(s.t.Context(), backend.ServerTest{Owner: "a.test", Server: "127.0.0.1:25", IsMove: true})
		if !strings.Contains(fmt.Sprint(err), "only operators") {
			s.t.Errorf("a tenant's admin gets %v", err)
		}
	})
}

func TestMailboxesGetWhatThePostmasterHasLeftOfTheWait(t *testing.T) {
	inTypedSite(t, func(s *typedSite) {
		s.deliver("ann@a.test", "bo@a.test")
		s.server.tarpit = askWait * 3 / 4
		s.expect("a.test", "<nil>", 2)
	})
}

func TestOverlappingTestsAskForAMailboxOnce(t *testing.T) {
	inTypedSite(t, func(s *typedSite) {
		s.deliver("ann@a.test", "bo@a.test")
		var clicks sync.WaitGroup
		for range 2 {
			clicks.Go(func() {
				if s.typeServer("a.test") == nil {
					s.t.Error("the server has passed")
				}
			})
		}
		clicks.Wait()
		s.expect("a.test", "known mailbox", maxRefusals)
	})
}

func TestRefusedMailboxesDoNotStopAnHonestServer(t *testing.T) {
	for name, steps := range map[string]func(s *typedSite){
		"it has passed a test": func(s *typedSite) {
			s.deliver("kim@a.test", "typo@a.test")
			s.expect("a.test", "<nil>", 3)
			s.deliver("other@a.test")
			s.expect("a.test", "<nil>", 2)
		},
		"they are another domain's": func(s *typedSite) {
			s.deliver("ann@a.test", "bo@a.test", "kim@b.test", "typo@b.test")
			s.expect("a.test", "known mailbox", 3)
			s.expect("b.test", "<nil>", 3)
		},
		"another domain has a postmaster": func(s *typedSite) {
			s.deliver("ann@a.test", "bo@a.test", "typo@b.test", "other@b.test")
			s.expect("a.test", "known mailbox", 3)
			s.server.mailbox.Store("postmaster")
			s.expect("b.test", "<nil>", 1)
		},
		"the present server accepts any address": func(s *typedSite) {
			s.deliver("kim@a.test", "kim@a.test", "typo@a.test", "other@a.test")
			s.expect("a.test", "<nil>", 2)
		},
		"it gets a postmaster": func(s *typedSite) {
			s.deliver("ann@a.test", "bo@a.test")
			s.expect("a.test", "known mailbox", 3)
			s.server.mailbox.Store("postmaster")
			s.expect("a.test", "<nil>", 1)
		},
		"they are no longer known": func(s *typedSite) {
			s.deliver("ann@a.test", "bo@a.test")
			s.expect("a.test", "known mailbox", 3)
			s.history = nil
			s.expect("a.test", "<nil>", 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inTypedSite(t, func(s *typedSite) {
				s.server.mailbox.Store("kim")
				steps(s)
			})
		})
	}
}

func TestOtherMailHidesNoKnownMailbox(t *testing.T) {
	inTypedSite(t, func(s *typedSite) {
		s.deliver("kim@a.test")
		s.deliver(slices.Repeat([]string{"pat@far.test"}, 55)...)
		s.expect("a.test", "known mailbox", 2)
	})
}
