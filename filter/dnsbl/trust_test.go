package dnsbl

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/filter"
	"sluice/internal/deadline"
	"sluice/mail/dns"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// A fake is a resolver whose lists behave differently, by zone.
type fake struct {
	mu    sync.Mutex
	zones map[string]string // "silent", "SERVFAIL", "panic", or the answer; " to NAME": only to that
	asked int
	since time.Time // when the resolver has found its server down
}

func (f *fake) Servers() []dns.ServerState {
	f.mu.Lock()
	defer f.mu.Unlock()
	return []dns.ServerState{{Since: f.since}}
}

func (f *fake) setDown(since time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.since = since
}

func (f *fake) set(zone, habit string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.zones[zone] = habit
}

func (f *fake) LookupList(ctx context.Context, name string) ([]netip.Addr, error) {
	if ctx == deadline.Ended {
		return nil, &net.DNSError{Err: "not known", IsTimeout: true}
	}
	_, zone, _ := strings.Cut(name, ".in.") // 2.2.0.192.in.zen
	f.mu.Lock()
	habit := f.zones[zone]
	f.asked++
	f.mu.Unlock()
	habit, only, _ := strings.Cut(habit, " to ")
	if !strings.HasPrefix(name, only) {
		habit = ""
	}
	switch habit {
	case "":
		return nil, &net.DNSError{Err: "none", IsNotFound: true}
	case "SERVFAIL":
		return nil, &net.DNSError{Err: habit, IsTemporary: true}
	case "silent":
		<-ctx.Done()
		return nil, &net.DNSError{Err: "no answer in time", IsTimeout: true, IsTemporary: true}
	case "panic":
		panic("a bug")
	}
	return []netip.Addr{netip.MustParseAddr(habit)}, nil
}

func (*fake) LookupTXT(context.Context, string) ([]string, error) {
	return nil, &net.DNSError{Err: "none", IsNotFound: true}
}

func (*fake) HostName(context.Context, netip.Addr) (string, error) { return "", nil }

// A bench has a module with 40 lists that are queried about the client's address.
type bench struct {
	t *testing.T
	*fake
	module *Module
	chain  *filter.Chain
	log    proxytest.LogBuffer
	seen   int // octets of log that were checked
}

func newBench(t *testing.T) *bench {
	b := &bench{t: t, fake: &fake{zones: map[string]string{}}}
	var lists []ListSettings
	for i := range 40 {
		lists = append(lists, ListSettings{Name: fmt.Sprintf("l%d", i), Zone: fmt.Sprintf("in.l%d", i), Ask: []string{IP}, Score: score(5)})
	}
	log := slog.New(slog.NewTextHandler(&b.log, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}}))
	var err error
	b.module = New(Settings{Lists: lists, Timeout: 2 * time.Second, Resolver: b.fake, Log: log})
	if b.chain, err = filter.New(b.module.Entry()); err != nil {
		t.Fatal(err)
	}
	return b
}

// session checks one client. It expects these findings, after this time.
func (b *bench) session(want string, took time.Duration) {
	b.t.Helper()
	visit := b.chain.Visit()
	defer visit.Close()
	began := time.Now()
	visit.Connect(b.t.Context(), filter.Session{Peer: netip.MustParseAddrPort("192.0.2.2:25")})
	run := visit.Begin(b.t.Context(), filter.Envelope{})
	defer run.Close()
	run.Recipients(b.t.Context(), []filter.Recipient{{}})
	if got := shown(run.Early()); got != want || time.Since(began) != took {
		b.t.Errorf("%q after %v, want %q after %v", got, time.Since(began), want, took)
	}
}

// logged expects these new lines in the log, and the same state in the metric.
func (b *bench) logged(want string, off string) {
	b.t.Helper()
	synctest.Wait()
	all := b.log.String()
	got := strings.TrimSpace(all[b.seen:])
	b.seen = len(all)
	if got != want {
		b.t.Errorf("logged %s\nwant %s", got, want)
	}
	var text bytes.Buffer
	metrics.WritePrometheus(&text, false)
	if line := "sluice_dnsbl_off{list=\"l7\"} " + off; !strings.Contains(text.String(), line) && off != "" {
		b.t.Errorf("no metric %s", line)
	}
}

const (
	offLine = `level=WARN msg="DNS list does not work and is not asked for now" list=l7 reason=`
	onLine  = `level=INFO msg="DNS list works again" list=l7`
)

// Only the first sender waits for a list that does not answer.
func TestSilentList(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		b := newBench(t)
		defer b.module.Retire()
		b.session("", 0)
		b.set("l7", "silent")
		b.session("", 2*time.Second)
		b.session("", 0)
		time.Sleep(2 * time.Second) // until the probe has ended
		b.logged(offLine+`"no answer in time"`, "1")
		b.session("", 0)
		b.set("l7", "")
		time.Sleep(firstPause)
		b.session("", 0) // starts a probe
		b.logged(onLine, "0")
		b.set("l7", "127.0.0.2 to 2.2.0.192")
		b.session("dnsbl.l7 5 (ip 127.0.0.2)", 0)
		b.logged("", "0")
	})
}

// However long a list has been silent, it soon counts again.
func TestListAfterAnOutage(t *testing.T) {
	for name, c := range map[string]struct {
		hasMail, isResolver, reloads bool
		within                       time.Duration
	}{
		"mail comes":           {hasMail: true, within: firstPause + leastPause},
		"the resolver is back": {isResolver: true, within: 4 * leastPause},
		"also after a reload":  {isResolver: true, reloads: true, within: 4 * leastPause},
		"no sign of its end":   {within: longestPause + leastPause},
	} {
		for _, outage := range []time.Duration{45 * time.Second, 85 * time.Second, 335 * time.Second} {
			smtptest.Bubble(t, func(t *testing.T) {
				b := newBench(t)
				defer func() { b.module.Retire() }()
				pass := func(d time.Duration) {
					for range d / time.Second {
						if time.Sleep(time.Second); c.hasMail {
							b.session("", 0)
						}
					}
					synctest.Wait()
				}
				b.set("l7", "silent")
				b.session("", 2*time.Second)
				if c.isResolver {
					b.setDown(time.Now())
				}
				if pass(outage); c.reloads {
					next := New(b.module.settings)
					next.Succeed(b.module)
					b.module = next
				}
				if len(b.module.Off()) != 1 {
					t.Errorf("%s: the list is not off", name)
				}
				b.set("l7", "")
				b.setDown(time.Time{})
				if pass(c.within); len(b.module.Off()) > 0 {
					t.Errorf("%s: the list is still off %v after an outage of %v", name, c.within, outage)
				}
			})
		}
	}
}

// A sender who knows a name about which a list is silent cannot use it to switch the list off again
// and again.
func TestSilenceAboutOneName(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		b := newBench(t)
		defer b.module.Retire()
		b.set("l7", "silent to 2.2.0.192")
		for range 3 {
			b.session("", 2*time.Second)
			if synctest.Wait(); !b.module.works(b.module.lists[7]) {
				t.Error("put off")
			}
		}
		b.logged("", "")
	})
}

// A list that answers wrongly has no effect, and the log says so once.
func TestBrokenLists(t *testing.T) {
	for habit, reason := range map[string]string{
		"127.255.255.254":        `"refuses our questions with 127.255.255.254"`,
		"127.0.0.1":              `"refuses our questions with 127.0.0.1"`,
		"127.0.0.255":            `"refuses our questions with 127.0.0.255"`,
		"203.0.113.9":            `"answers 203.0.113.9, which is no answer of a list"`,
		"127.0.0.2":              `"lists whatever it is asked about"`,
		"127.0.0.2 to 1.0.0.127": `"lists 127.0.0.1, which no list has"`,
		"SERVFAIL":               "SERVFAIL",
	} {
		t.Run(habit, func(t *testing.T) {
			smtptest.Bubble(t, func(t *testing.T) {
				b := newBench(t)
				defer b.module.Retire()
				b.session("", 0)
				b.set("l7", habit)
				if strings.Contains(habit, " to ") {
					b.module.Succeed(nil) // as at the start of the program
				}
				for range 3 {
					b.session("", 0)
				}
				b.logged(offLine+reason, "1")
				time.Sleep(firstPause)
				b.session("", 0)
				b.logged("", "1")
				b.set("l7", "127.0.0.3 to 2.2.0.192")
				time.Sleep(firstPause)
				b.session("", 0)
				if habit != "SERVFAIL" { // which is probed again sooner
					b.logged("", "1") // not yet
					time.Sleep(firstPause + leastPause)
				}
				b.logged(onLine, "0")
				b.session("dnsbl.l7 5 (ip 127.0.0.3)", 0)
			})
		})
	}
}

// A panic in one look-up does not affect other lists.
func TestPanic(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		b := newBench(t)
		defer b.module.Retire()
		b.set("l7", "panic")
		b.set("l8", "127.0.0.2 to 2.2.0.192")
		before := panics.Get()
		b.session("dnsbl.l8 5 (ip 127.0.0.2)", 0)
		if panics.Get() != before+1 {
			t.Errorf("%d panics counted", panics.Get()-before)
		}
	})
}

// After a reload the new module knows the state of the lists.
func TestReload(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		b := newBench(t)
		b.set("l7", "127.255.255.254")
		b.session("", 0)
		b.logged(offLine+`"refuses our questions with 127.255.255.254"`, "1")
		settings := b.module.settings
		settings.Lists = settings.Lists[5:10]
		next := New(settings)
		next.Succeed(b.module)
		b.logged("", "1")
		if next.works(next.lists[2]) || !next.works(next.lists[3]) {
			t.Error("another is off")
		}
		settings.Lists = settings.Lists[:1]
		last := New(settings)
		last.Succeed(next)
		last.Retire()
		var text bytes.Buffer
		metrics.WritePrometheus(&text, false)
		if strings.Contains(text.String(), `sluice_dnsbl_off{list="l7"}`) {
			t.Error("the metric is still there")
		}
	})
}
