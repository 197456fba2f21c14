package daemon

import (
	"context"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"sluice/config"
	"sluice/config/settings"
	"sluice/daemon/assemble"
	"sluice/policy"
	"sluice/test/smtptest"
)

// BenchmarkManyTenants reports the CPU time of a start, of pages, changes and messages, and the peak of
// resident memory. Each tenant has a domain, a route and an admin. Run one case at a time:
//
//	go test ./daemon -run '^$' -bench 'ManyTenants/file/^10000$' -benchtime 1x
func BenchmarkManyTenants(b *testing.B) {
	for _, from := range []string{"file", "store"} {
		for _, n := range []int{1000, 10_000, 100_000} {
			b.Run(fmt.Sprint(from, "/", n), func(b *testing.B) {
				src := writeManyTenants(b, from, n)
				for b.Loop() {
					measureTenants(b, src, n)
				}
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

func writeManyTenants(b *testing.B, from string, n int) config.Source {
	mail := &smtptest.Server{}
	if err := mail.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(mail.Close)
	server, folder := mail.Addr(), b.TempDir()
	var routes, tenants strings.Builder
	for i := 0; from == "file" && i < n; i++ {
		fmt.Fprintf(&routes, "  - domains: [t%d.test]\n    tenant: t%[1]d\n    servers: [{address: %q}]\n    tls: none\n", i, server)
		fmt.Fprintf(&tenants, "  - name: t%d\n    admins: [it@t%[1]d.test]\n", i)
	}
	src := config.Source{File: filepath.Join(folder, "sluice.yaml")}
	err := os.WriteFile(src.File, fmt.Appendf(nil, `hostname: mx.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: none}
dns: {servers: [%[6]q]}
console: {secret: %[2]s}
stores: [{name: here, url: "file://%[3]s"}]
provision: {route: customers}
routes:
  - {name: customers, tls: none, servers: [{address: %[1]q}]}
%[4]stenants:
  - name: first
%[5]s`, server, strings.Repeat("secret", 8), b.TempDir(), &routes, &tenants, smtptest.StartDNS(b).Addr), 0o600)
	if err != nil {
		b.Fatal(err)
	}
	if from == "file" {
		return src
	}
	p, stop := startForBenchmark(b, src)
	defer stop()
	var changes []settings.Change
	for i := range n {
		name := fmt.Sprint("t", i)
		changes = append(changes,
			settings.Change{Owner: policy.TenantOwner + name, Kind: settings.Tenant, Value: "yes"},
			settings.Change{Owner: name + ".test", Kind: settings.Domain, Value: name},
			settings.Change{Owner: policy.TenantOwner + name, Kind: settings.Servers, Value: server},
			settings.Change{Owner: policy.TenantOwner + name, Kind: settings.Admin, Name: "it@" + name + ".test", Value: "yes"})
		if i%500 == 499 {
			if err := p.site.Book().Put(b.Context(), settings.Author{Name: "portal", IsOperator: true}, changes...); err != nil {
				b.Fatal(err)
			}
			changes = nil
		}
	}
	return src
}

// startForBenchmark returns a program that has read its records and serves.
func startForBenchmark(b *testing.B, src config.Source) (p *Proxy, stop func()) {
	conf, found := assemble.Load(src)
	if errs, _ := found.Split(); len(errs) > 0 {
		b.Fatal(errs)
	}
	p, err := New(b.Context(), conf, Options{Source: src, Log: io.Discard})
	if err != nil {
		b.Fatal(err)
	}
	p.options.Signals = make(chan os.Signal, 1)
	ctx, cancel := context.WithCancel(b.Context())
	ended := make(chan error)
	go func() { ended <- p.Serve(ctx) }()
	for p.unready.Load() != nil || p.site.Book().Incomplete() || !p.site.Book().IsCurrent(p.site.Policy()) {
		time.Sleep(50 * time.Millisecond)
	}
	return p, func() {
		cancel()
		if err := <-ended; err != nil {
			b.Error(err)
		}
		p.Close()
	}
}

func measureTenants(b *testing.B, src config.Source, n int) {
	debug.FreeOSMemory()
	_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) // resets VmHWM on Linux
	measure := func(name string, unit time.Duration, times int, f func(i int)) {
		began := usedCPU()
		for i := range times {
			f(i)
		}
		b.ReportMetric(float64(usedCPU()-began)/float64(unit)/float64(times), name)
		runtime.GC() // else one measurement pays for the garbage of those before
	}
	var p *Proxy
	var stop func()
	measure("start-s", time.Second, 1, func(int) {
		p, stop = startForBenchmark(b, src)
		p.site.CountTenants() // which makes the index
	})
	defer stop()
	status, _ := os.ReadFile("/proc/self/status")
	if peak := regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status); peak != nil {
		kB, _ := strconv.Atoi(string(peak[1]))
		b.ReportMetric(float64(kB>>10), "start-peak-MiB")
	}
	b.ReportMetric(float64(smtptest.Heap()>>20), "live-MiB")
	operator, admin := signIn(b, p, "operator", ""), signIn(b, p, "user", "it@t7.test")
	var open func(u consoleUser, path string)
	open = func(u consoleUser, path string) {
		r, out := httptest.NewRequest("GET", path, nil), httptest.NewRecorder()
		r.Header.Set(u.field, u.text)
		if p.console.ServeHTTP(out, r); out.Code == 303 && !strings.Contains(out.Header().Get("Location"), "login") {
			open(u, out.Header().Get("Location"))
		} else if out.Code != 200 {
			b.Fatalf("%s: %d", path, out.Code)
		}
	}
	open(admin, "/settings") // reads the templates
	const ms = time.Millisecond
	measure("change-ms", ms, 20, func(i int) {
		operator.want(200, fmt.Sprintf(`PATCH /settings/tenant:t%d {"thresholds": {"tag": 3}}`, i))
	})
	measure("new-tenant-ms", ms, 20, func(i int) {
		name := fmt.Sprint("new", i)
		err := p.site.Book().Put(b.Context(), settings.Author{Name: "portal"}, settings.Change{Owner: policy.TenantOwner + name, Kind: settings.Tenant, Value: "yes"},
			settings.Change{Owner: name + ".test", Kind: settings.Domain, Value: name})
		if p.site.Refresh(); err != nil || p.site.Policy().Route(name+".test") == nil {
			b.Fatalf("%s has no route: %v", name, err)
		}
	})
	measure("admin-page-ms", ms, 20, func(int) { open(admin, "/settings") })
	measure("operator-page-ms", ms, 20, func(int) { open(operator, "/settings") })
	measure("first-chooser-ms", ms, 1, func(int) { open(operator, "/choose?q=77") })
	measure("chooser-ms", ms, 400, func(i int) { open(operator, "/choose?typing&q="+[]string{"", "7", "t777.", "none"}[i%4]) })
	measure("changes-page-ms", ms, 5, func(int) { open(operator, "/changes") })
	measure("admin-changes-ms", ms, 5, func(int) { open(admin, "/changes") })
	measure("first-status-ms", ms, 1, func(int) { open(operator, "/status") })
	measure("status-ms", ms, 5, func(int) { open(operator, "/status") })
	measure("digest-plans-ms", ms, 20, func(int) { p.site.Plans() })
	in, recipients := p.site.Policy(), make([]policy.Mailbox, 1000)
	for i := range recipients {
		recipients[i] = policy.Mailbox{Local: "ann", Domain: fmt.Sprintf("t%d.test", i*n/len(recipients))}
	}
	measure("recipient-ns", time.Nanosecond, 1_000_000, func(i int) {
		if m := recipients[i%len(recipients)]; in.Scope(m).Tenant != in.Route(m.Domain).Tenant {
			b.Fatal("the route is another tenant's")
		}
	})
	client := smtptest.Dial(b, p.mailListeners()[0].Addr().String())
	client.Hello()
	content := "From: a@x.test\r\nDate: Thu, 17 Dec 2026 10:00:00 +0000\r\nSubject: Minutes\r\n\r\n" + strings.Repeat("We meet on Monday at nine.\r\n", 100)
	send := func(i int) {
		_ = client.Conn().SetDeadline(time.Now().Add(time.Minute))     // else the next read fails
		client.Envelope("a@x.test", "ann@"+recipients[i%40*25].Domain) // fewer tenants than max_connections
		if reply := client.Data(fmt.Sprintf("Message-ID: <%d@x.test>\r\n%s", i, content)); !strings.HasPrefix(reply, "250") {
			b.Fatal(reply)
		}
	}
	for i := range 40 {
		send(i)
	}
	measure("message-µs", time.Microsecond, 5000, send) // with the client and the mail server
	client.Quit()
	measure("idle-ms/min", ms, 1, func(int) { time.Sleep(time.Minute) })
	measure("top-level-change-ms", ms, 1, func(int) { operator.want(200, `PATCH /settings/tenant: {"thresholds": {"tag": 4}}`) })
	// Last, as the table starts the look-ups of MX records.
	measure("first-tenants-ms", ms, 1, func(int) { open(operator, "/tenants") })
	measure("tenants-ms", ms, 100, func(int) { open(operator, "/tenants") })
	measure("tenants-search-ms", ms, 100, func(int) { open(operator, "/tenants?q=t&sort=mail&next=500") })
	measure("tenants-api-ms", ms, 100, func(int) { operator.want(200, "GET /tenants") })
}

// usedCPU returns the CPU time of this process, the collector's included.
func usedCPU() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only for a wrong argument
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
