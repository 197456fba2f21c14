package dns

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"sluice/test/smtptest"
)

// validated returns answers as authentic ones. Names without a record do not exist.
func validated(table attempts) attempts {
	return func(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError) {
		m, _ := table(ctx, server, q)
		m.AuthenticatedData = true
		return m, nil
	}
}

// After an answer has expired, a late or failed look-up is neither "no records" nor "not authentic".
func TestFailureIsNoEmptyAnswer(t *testing.T) {
	type lookup = func(context.Context, *Resolver) string
	for _, c := range []struct {
		name        string
		look        lookup
		fresh, down string
	}{
		{"TLSA", func(ctx context.Context, r *Resolver) string {
			records, authentic, err := r.LookupTLSA(ctx, "a.test", 25)
			return shown(fmt.Sprint(len(records), authentic), err)
		}, "1 true", "0 false!timeout"},
		{"MX for DANE", func(ctx context.Context, r *Resolver) string {
			mx, authentic, err := r.LookupExchangers(ctx, "x.test")
			return shown(fmt.Sprint(len(mx), authentic), err)
		}, "1 true", "0 false!timeout"},
		{"MX", func(ctx context.Context, r *Resolver) string {
			mx, err := r.LookupAnyExchangers(ctx, "x.test")
			return shown(len(mx), err)
		}, "1", "1"},
		{"no MX", func(ctx context.Context, r *Resolver) string { return shown(r.LookupAnyExchangers(ctx, "a.test")) }, "!none", "!timeout"},
		{"no TXT", func(ctx context.Context, r *Resolver) string { return shown(r.LookupTXT(ctx, "a.test")) }, "!none", "!timeout"},
		{"no PTR", func(ctx context.Context, r *Resolver) string { return shown(r.LookupAddr(ctx, "192.0.2.1")) }, "!none", "!timeout"},
		{"no server", func(ctx context.Context, r *Resolver) string { return shown(r.LookupServer(ctx, "b.test.")) }, "!none", "!timeout"},
		{"server without IPv6", func(ctx context.Context, r *Resolver) string { return shown(r.LookupServer(ctx, "a.test.")) }, "192.0.2.1", "192.0.2.1"},
	} {
		smtptest.Bubble(t, func(t *testing.T) {
			r := New(Settings{Servers: []string{"a"}})
			defer r.Close()
			good := validated(tableOf(t, "x.test. 60 IN MX 1 a.test.", "a.test. 60 IN A 192.0.2.1", "_25._tcp.a.test. 60 IN TLSA 3 1 1 AABB"))
			var delay atomic.Int64
			r.attempt = func(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError) {
				select {
				case <-time.After(time.Duration(delay.Load())):
					return good(ctx, server, q)
				case <-ctx.Done():
					return nil, timedOut
				}
			}
			for _, step := range []struct {
				delay time.Duration
				want  string
			}{{0, c.fresh}, {time.Hour, c.down}, {2 * stalePatience, c.fresh}} {
				delay.Store(int64(step.delay))
				if c.name == "no server" && step.delay == 2*stalePatience {
					break // it does not wait, as the expired answers may lead to a later name of the search list
				}
				if got := c.look(t.Context(), r); got != step.want {
					t.Errorf("%s, answered after %v: %s, want %s", c.name, step.delay, got, step.want)
				}
				time.Sleep(2 * time.Minute)
			}
		})
	}
}

func TestUnknownResponseCodeIsAFailure(t *testing.T) {
	if got := problemWith(&dns.Msg{MsgHdr: dns.MsgHdr{Rcode: 13}}, nil); got != "response code 13" {
		t.Errorf("%q", got)
	}
}

func TestUnreadableResolvConfKeepsTheServers(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "etc")
	s := system{resolvConf: filepath.Join(dir, "resolv.conf")}
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(s.resolvConf, []byte("nameserver 192.0.2.53\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	s.config()
	if err := errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)); err != nil { // "not a directory", even for root
		t.Fatal(err)
	}
	if got := s.config().Servers; fmt.Sprint(got) != "[192.0.2.53:53]" {
		t.Error(got)
	}
}

func TestServerHealth(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		r := New(Settings{Servers: []string{"a", "b"}})
		defer r.Close()
		var failing atomic.Value // which servers fail, and how
		r.attempt = func(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError) {
			switch how := failing.Load().(string); {
			case strings.Contains(how, server+":silent"):
				return silent(ctx, server, q)
			case strings.Contains(how, server+":closed"):
				return nil, &net.DNSError{Err: "read udp 127.0.0.1:4711->127.0.0.1:53: read: connection refused"}
			case strings.Contains(how, server+":names") && q.name != ".":
				return new(dns.Msg), &net.DNSError{Err: "SERVFAIL"}
			}
			return new(dns.Msg), nil
		}
		var log bytes.Buffer
		var watching sync.WaitGroup
		ctx, cancel := context.WithCancel(t.Context())
		watching.Go(func() { r.Watch(ctx, slog.New(slog.NewTextHandler(&log, nil))) })
		for i, step := range []struct {
			failing   string
			questions int
			want      string
		}{
			{"", 1, ""},
			{"a:names b:names", 5, ""}, // a sender's broken zone
			{"a:silent", 1, "a: no answer in time "},
			{"", 0, ""}, // found by a probe
			{"a:closed b:silent", 1, "a: connection refused b: no answer in time "},
			{"", 0, ""},
			{"a:names b:names", longestStreak, "a: SERVFAIL b: SERVFAIL "},
			{"b:names", 1, "b: SERVFAIL "},
		} {
			failing.Store(step.failing)
			for n := range step.questions {
				r.LookupTXT(t.Context(), fmt.Sprintf("secret%d-%d.test", i, n))
			}
			for n := 0; i == 1 && n < 2*longestStreak; n++ { // and a dead list
				r.LookupList(t.Context(), fmt.Sprintf("secret%d.list.test", n))
			}
			time.Sleep(downPause + probeEvery)
			got := ""
			for _, s := range r.Servers() {
				if !s.Since.IsZero() {
					got += s.Address + ": " + s.Reason + " "
				}
			}
			if got != step.want {
				t.Errorf("step %d: down are %q, want %q", i, got, step.want)
			}
		}
		cancel()
		watching.Wait()
		for text, want := range map[string]int{"name server fails": 5, "answers again": 4, "some questions failed": 2, "secret": 0} {
			if n := strings.Count(log.String(), text); n != want {
				t.Errorf("%d times %q, want %d, in\n%s", n, text, want, &log)
			}
		}
	})
}
