package daemon

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/policy"
	"sluice/test/smtptest"
)

// isListed reports whether the chain in force finds a link on a list.
func isListed(t *testing.T, p *Proxy, link string, to ...filter.Recipient) bool {
	visit := p.site.State().Setup.Chain.Visit()
	defer visit.Close()
	run := visit.Begin(t.Context(), filter.Envelope{})
	defer run.Close()
	run.Open(to)
	run.Write([]byte("Subject: a\r\n\r\nSee " + link + "\r\n"))
	return slices.ContainsFunc(run.Finish(t.Context()), func(f policy.Finding) bool { return f.Rule == "links.listed" })
}

// A list that has shrunk keeps its edition over a reload, and is shown, until the operator accepts it.
func TestLinkListProblems(t *testing.T) {
	file := filepath.Join(t.TempDir(), "list")
	writeFile(t, file, "a.test\nb.test\n")
	src := goodConfig(t, "auth: {enabled: false}\n")
	p := newTestProgram(t, src)
	defer p.linkLists.Stop()
	without := p.countMemory(p.site.State())
	reload := func(more string, isDone func() bool) (gauges string) {
		t.Helper()
		writeFile(t, src.File, baseConfig+fmt.Sprintf("auth: {enabled: false}\nlink_lists: [{url: \"file:%s\", max_entries: 10%s}]\n", file, more))
		if _, err := p.reload(); err != nil {
			t.Fatal(err)
		}
		smtptest.Await(t, time.Minute, "the list", isDone)
		var w strings.Builder
		writeLinkListGauges(&w, p.linkLists)
		return w.String()
	}
	works := func() bool { return p.linkLists.Statuses()[0].Works }
	reload("", works)
	if more := p.countMemory(p.site.State()) - without; more != 240 {
		t.Errorf("the list counts %d octets", more)
	}

	writeFile(t, file, "a.test\n")
	gauges := reload(", every: 1h", func() bool { return !works() })
	shown := fmt.Sprint(p.status.report(t.Context()).Problems)
	for _, want := range []string{`_failing{list="file",cause="shrunk"} 1`, `_entries{list="file"} 2`, "from 2 to 1 entries", "may_shrink: true", "still in use"} {
		if !strings.Contains(gauges+shown, want) {
			t.Errorf("no %s in\n%s%s", want, gauges, shown)
		}
	}
	if !isListed(t, p, "https://b.test/") {
		t.Error("the last edition is gone")
	}

	gauges = reload(", may_shrink: true", works)
	if !strings.Contains(gauges, `cause="shrunk"} 0`) || len(linkListProblems(p.linkLists)) > 0 || isListed(t, p, "https://b.test/") {
		t.Errorf("not accepted:\n%s", gauges)
	}
}

func TestFrozenLinkListIsShown(t *testing.T) {
	changed := time.Now().AddDate(0, 0, -8)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", changed, strings.NewReader("a.test\n"))
	}))
	defer server.Close()
	src := goodConfig(t, "auth: {enabled: false}\n")
	p := newTestProgram(t, src)
	defer p.linkLists.Stop()
	writeFile(t, src.File, baseConfig+fmt.Sprintf("auth: {enabled: false}\nlink_lists: [{name: old, url: %q}, {name: slow, url: \"%[1]s/2\", stale_after: 0s}]\n", server.URL))
	if _, err := p.reload(); err != nil {
		t.Fatal(err)
	}
	smtptest.Await(t, time.Minute, "the lists", func() bool { all := p.linkLists.Statuses(); return all[0].Works && all[1].Works })
	var w strings.Builder
	writeLinkListGauges(&w, p.linkLists)
	shown := fmt.Sprint(w.String(), p.status.report(t.Context()).Problems)
	for _, want := range []string{`_stale{list="old"} 1`, `_stale{list="slow"} 0`, `_unchanged_seconds{list="old"} 6`, "old has not changed since " + changed.UTC().Format(time.DateOnly)} {
		if !strings.Contains(shown, want) {
			t.Errorf("no %s in\n%s", want, shown)
		}
	}
}

func TestLinkListsSpareTenantsOfTheAPI(t *testing.T) {
	file := filepath.Join(t.TempDir(), "list")
	writeFile(t, file, "shop.test\n")
	h := &providedHost{smartHost: startHostWith(t, func(dns, remote string) string {
		return fmt.Sprintf(`hostname: mx.test
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0"}, {name: out, address: "127.0.0.2:0", relay: true}]
dns: {servers: [%q], timeout: 1m}
auth: {enabled: false}
shutdown: {delay: 0s}
routes:
  - {domains: [y.test], servers: [{address: %[2]q}], tls: none}
  - {name: customers, servers: [{address: %[2]q}], tls: none}
provision: {route: customers}
relay: {clients: [{name: office, networks: [10.0.0.1]}]}
stores: [{name: a, url: "file://%s"}]
link_lists: [{url: "file:%s"}]
%s`, dns, remote, t.TempDir(), file, storeSecret)
	})}
	smtptest.Await(t, time.Minute, "the finding", func() bool { return isListed(t, h.Proxy, "https://www.shop.test/") })
	h.operate(`PUT /tenants/shop {"domains": ["shop.test"]}`, "200 ")
	for domain, want := range map[string]bool{"shop.test": false, "y.test": true} {
		to := filter.Recipient{Scope: h.Proxy.site.Policy().Scope(policy.Mailbox{Local: "ann", Domain: domain})}
		if got := isListed(t, h.Proxy, "https://www.shop.test/", to); got != want {
			t.Errorf("a tenant's domain is listed in mail to %s: %t", domain, got)
		}
	}
}
