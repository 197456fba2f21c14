package dns

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"

	"sluice/test/smtptest"
)

type attempts = func(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError)

// tableOf answers from records, and with SERVFAIL for all other names.
func tableOf(t *testing.T, records ...string) attempts {
	return func(_ context.Context, _ string, q question) (*dns.Msg, *net.DNSError) {
		m := new(dns.Msg).SetQuestion(q.name, q.kind)
		for _, text := range records {
			rr, err := dns.NewRR(text)
			if err != nil {
				t.Fatal(err)
			}
			if rr.Header().Name == q.name && rr.Header().Rrtype == q.kind {
				m.Answer = append(m.Answer, rr)
			}
		}
		if len(m.Answer) == 0 {
			return m, &net.DNSError{Err: "SERVFAIL", IsTemporary: true}
		}
		return m, nil
	}
}

// silent never responds.
func silent(ctx context.Context, _ string, _ question) (*dns.Msg, *net.DNSError) {
	<-ctx.Done()
	return nil, timedOut
}

// An answer is cached for its TTL, but for at most five minutes.
func TestCache(t *testing.T) {
	r, server := resolverFor(t, "a.test. 60 IN A 192.0.2.1", "long.test. 86400 IN A 192.0.2.2", "zero.test. 0 IN A 192.0.2.3",
		"www.test. 20 IN CNAME a.test.", "bad.test. SERVFAIL", "container.test. 86400 IN A 10.0.0.2")
	now := time.Now()
	r.now = func() time.Time { return now }
	for _, tt := range []struct {
		name, want string
		life       time.Duration
	}{
		{"a.test", "192.0.2.1", time.Minute},
		{"long.test", "192.0.2.2", 5 * time.Minute},
		{"container.test", "10.0.0.2", 10 * time.Second},
		{"zero.test", "192.0.2.3", 0},
		{"www.test", "192.0.2.1", 20 * time.Second},
		{"none.test", "!none", time.Minute}, // RFC 2308: as the SOA record says
		{"bad.test", "!failed", 5 * time.Second},
	} {
		began := now
		for _, at := range []struct {
			after time.Duration
			asked int
		}{{0, 1}, {tt.life - 1, 0}, {tt.life, 1}} {
			if at.after < 0 {
				continue
			}
			now = began.Add(at.after)
			if got := shown(r.LookupList(t.Context(), tt.name)); got != tt.want {
				t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
			}
			if asked := server.Asked(); len(asked) != at.asked {
				t.Errorf("%s after %v: asked %v", tt.name, at.after, asked)
			}
		}
	}
	// With other servers the cache is cleared.
	r.LookupList(t.Context(), "a.test")
	server.Asked()
	other := smtptest.StartDNS(t, "a.test. 60 IN A 192.0.2.99")
	for _, set := range []struct{ server, want string }{{server.Addr, "192.0.2.1"}, {other.Addr, "192.0.2.99"}} {
		r.Set(Settings{Servers: []string{set.server}, Timeout: time.Second})
		if got := shown(r.LookupList(t.Context(), "a.test")); got != set.want {
			t.Errorf("%s, want %s", got, set.want)
		}
		if asked := server.Asked(); len(asked) > 0 {
			t.Errorf("forgotten with the same servers: asked %v", asked)
		}
	}
}

// Simultaneous look-ups of the same name send one query.
func TestOneQuestionForAll(t *testing.T) {
	smtptest.CheckLeaks(t)
	r := New(Settings{})
	defer r.Close()
	answer := tableOf(t, "a.test. 60 IN A 192.0.2.1")
	var asked atomic.Int32
	var all sync.WaitGroup
	begun := make(chan struct{}, 100)
	r.attempt = func(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError) {
		asked.Add(1)
		for range cap(begun) {
			<-begun
		}
		return answer(ctx, server, q)
	}
	for range cap(begun) {
		all.Go(func() {
			begun <- struct{}{}
			if got := shown(r.LookupList(t.Context(), "a.test")); got != "192.0.2.1" {
				t.Error(got)
			}
		})
	}
	all.Wait()
	if n := asked.Load(); n != 1 {
		t.Errorf("asked %d times", n)
	}
}

// A silent server delays only the first look-up, as long as another server responds.
func TestSilentServer(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		r := New(Settings{Servers: []string{"a", "b", "c"}})
		defer r.Close()
		answer := tableOf(t, "x.test. 0 IN A 192.0.2.1")
		var mu sync.Mutex // guards asked while attempts overlap
		var asked []string
		var dead, refusing string
		r.attempt = func(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError) {
			mu.Lock()
			asked = append(asked, server)
			mu.Unlock()
			switch {
			case strings.Contains(dead, server):
				return silent(ctx, server, q)
			case strings.Contains(refusing, server):
				return new(dns.Msg), &net.DNSError{Err: "REFUSED", IsTemporary: true}
			}
			return answer(ctx, server, q)
		}
		for _, tt := range []struct {
			dead, refusing, want string
			took                 time.Duration
			asked                string
		}{
			{"", "", "192.0.2.1", 0, "a"},
			{"a", "", "192.0.2.1", firstPause, "a b"},
			{"a", "", "192.0.2.1", 0, "b"},
			{"", "b", "192.0.2.1", 0, "b c"}, // it responds to other names
			{"", "b", "192.0.2.1", 0, "b c"},
			{"b", "", "192.0.2.1", firstPause, "b c"},
			{"c", "ab", "!failed", 2 * firstPause, "c a b"},
			{"", "abc", "!failed", 0, "c a b"},
			{"abc", "", "!timeout", 5 * time.Second, "c a b c a b"},
		} {
			r.cache.clear()
			dead, refusing, asked = tt.dead, tt.refusing, nil
			began := time.Now()
			got := shown(r.LookupList(t.Context(), "x.test"))
			synctest.Wait()
			if got != tt.want || time.Since(began) != tt.took || strings.Join(asked, " ") != tt.asked {
				t.Errorf("%+v: %s after %v, asked %v", tt, got, time.Since(began), asked)
			}
		}
		time.Sleep(leaderSpan)
		r.cache.clear()
		dead, asked = "", nil
		if shown(r.LookupList(t.Context(), "x.test")); !slices.Equal(asked, []string{"a"}) {
			t.Errorf("later asked %v", asked)
		}
	})
}

// While there is no new answer, the expired one is used (RFC 8767), except for DNS lists.
func TestOldAnswers(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		r := New(Settings{Servers: []string{"a"}})
		defer r.Close()
		good := tableOf(t, "x.test. 60 IN MX 1 a.test.", "x.test. 60 IN TXT old", "l.test. 60 IN A 127.0.0.2")
		r.attempt = good
		look := func(want string, took time.Duration) {
			t.Helper()
			began := time.Now()
			mx, authentic, err := r.LookupExchangers(t.Context(), "x.test")
			if got := shown(len(mx), err); got != want || authentic || time.Since(began) != took {
				t.Errorf("%s after %v, authentic %v, want %s after %v", got, time.Since(began), authentic, want, took)
			}
		}
		look("1", 0)
		r.LookupList(t.Context(), "l.test")
		r.attempt = silent
		time.Sleep(time.Minute)
		look("1", stalePatience)
		time.Sleep(5 * time.Second) // until the question has failed
		look("1", 0)
		time.Sleep(staleFailureLife)
		look("1", stalePatience)
		if got := shown(r.LookupList(t.Context(), "l.test")); got != "!timeout" {
			t.Errorf("a list's old answer: %s", got)
		}
		time.Sleep(staleFailureLife)
		r.attempt = tableOf(t) // SERVFAIL
		look("1", 0)
		time.Sleep(staleLife)
		look("0!failed", 0)
		time.Sleep(failureLife)
		r.attempt = good
		look("1", 0)
		r.attempt = silent
		time.Sleep(time.Minute + staleLife + 1)
		look("0!timeout", 5*time.Second)
	})
}

// Queries of modules do not delay those for routes, and end at their deadline.
func TestRoutesDoNotWaitForModules(t *testing.T) {
	smtptest.Long(t)
	smtptest.CheckLeaks(t)
	r := New(Settings{Timeout: time.Minute})
	defer r.Close()
	answer := tableOf(t, "y.test. 60 IN MX 1 a.test.")
	r.attempt = func(ctx context.Context, server string, q question) (*dns.Msg, *net.DNSError) {
		if q.kind == dns.TypeTXT {
			return silent(ctx, server, q)
		}
		return answer(ctx, server, q)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var waiting sync.WaitGroup
	for i := range 2 * ModuleQuestions {
		waiting.Go(func() { r.LookupTXT(ctx, fmt.Sprintf("x%d.test", i)) })
	}
	for len(r.room) < ModuleQuestions {
		runtime.Gosched()
	}
	if mx, _, err := r.LookupExchangers(t.Context(), "y.test"); err != nil || len(mx) != 1 {
		t.Errorf("%v, %v", mx, err)
	}
	cancel()
	waiting.Wait()
}

// A panic counts as a failed attempt.
func TestPanic(t *testing.T) {
	for _, broken := range []attempts{
		func(context.Context, string, question) (*dns.Msg, *net.DNSError) { panic("a bug") },
		func(context.Context, string, question) (*dns.Msg, *net.DNSError) { return nil, nil },
	} {
		r := New(Settings{})
		r.attempt = broken
		before := panics.Get()
		if got := shown(r.LookupTXT(t.Context(), "x.test")); got != "!failed" || panics.Get() != before+1 {
			t.Errorf("%s, %d panics", got, panics.Get()-before)
		}
		r.Close()
	}
}

// Queries for ever new names replace cached answers, and do not use more memory.
func TestCacheIsBounded(t *testing.T) {
	smtptest.Long(t)
	r := New(Settings{})
	defer r.Close()
	fill := func(records, names int) (answers int, octets int64) {
		r.cache.clear()
		before := smtptest.Heap()
		for i := range names {
			q := question{name: fmt.Sprintf("invented%d.list.of.somebody.test.", i), kind: dns.TypeTXT}
			a := &answer{err: errNotFound}
			for range records {
				a.records = append(a.records, &dns.TXT{Hdr: dns.RR_Header{Name: strings.Clone(q.name)}, Txt: []string{strings.Repeat("x", 100)}})
			}
			r.cache.put(q, a)
		}
		answers += r.cache.known.Len()
		return answers, smtptest.Heap() - before
	}
	for records, names := range map[int]int{0: 100_000, 1: 60_000, 10: 15_000} {
		n, octets := fill(records, names)
		if octets > cacheMemory*5/4 || octets < cacheMemory/2 {
			t.Errorf("%d records: %d answers take %d octets, want about %d", records, n, octets, cacheMemory)
		}
	}
}
