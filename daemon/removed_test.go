package daemon

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/policy/problem"
	"sluice/test/smtptest"
)

// startProvider starts a program with provision.route. Its file has school.test and club.test.
func startProvider(t *testing.T, more string) shadowHost {
	h := startHostWith(t, func(dns, remote string) string {
		return fmt.Sprintf(`hostname: mx.school.test
admin: {address: "127.0.0.1:0"}
listeners: [{name: in, address: "127.0.0.1:0"}]
dns: {servers: [%q], timeout: 1m}
shutdown: {delay: 0s}
auth: {enabled: false}
greylist: off
thresholds: {tag: 30, reject: 90}
console: {secret: 0123456789abcdef0123456789abcdef, address: "127.0.0.3:0", url: "https://mx.school.test", operators: [ann@school.test]}
routes:
  - {domains: [school.test, club.test], servers: [{address: %[2]q}], tls: none}
  - {domains: [firm.test, .firm.test], tenant: firm, servers: [{address: %[2]q}], tls: none}
  - {name: customers, servers: [{address: %[2]q}], tls: none}
tenants: [{name: firm}]
provision: {route: customers}
%s`, dns, remote, more)
	})
	h.dns.Set(t, "shop.test. IN MX 10 mx.school.test.", "club.test. IN MX 10 mx.school.test.")
	return shadowHost{h, signIn(t, h.Proxy, "operator", "")}
}

// newStoreSetting returns the line of the configuration for an empty store.
func newStoreSetting(t *testing.T) string {
	return fmt.Sprintf("stores: [{name: a, url: %q}]\n", "file://"+t.TempDir())
}

// wantUnrouted sends mail to a domain without a route, and checks the code of the problem that names it.
func (h shadowHost) wantUnrouted(domain string, want problem.Code) {
	h.t.Helper()
	h.sendFrom(farServer, "in", "x@far.test", "kim@"+domain, letterOf("x@far.test"))
	var got problem.Code
	smtptest.Await(h.t, smtptest.Patience, "a problem with "+domain, func() bool {
		for _, p := range h.recorder.unrouted.ListProblems("full", time.Now()) {
			if strings.Contains(p.What, domain) {
				got = p.Code
			}
		}
		return got != ""
	})
	if got != want {
		h.t.Errorf("%s has %s, want %s", domain, got, want)
	}
}

func TestRemovedDomainIsAdviceOnBothPods(t *testing.T) {
	smtptest.Long(t)
	free, store := smtptest.FreeAddrs(t, 4), newStoreSetting(t) // a pod also uses the port after its own
	var pods [2]shadowHost
	for i := range pods {
		const cluster = "cluster: {secret: 0123456789abcdef0123456789abcdef, address: %q, peers: [%q, %q]}"
		pods[i] = startProvider(t, store+fmt.Sprintf(cluster, free[2*i], free[0], free[2]))
	}
	smtptest.Await(t, smtptest.Patience, "two pods", func() bool { return len(pods[0].pod.Members())+len(pods[1].pod.Members()) == 4 })
	isRouted := func() bool { return pods[1].site.Policy().Route("shop.test") != nil }
	pods[0].ops.want(http.StatusOK, `PUT /tenants/shop {"domains":["shop.test"]}`)
	smtptest.Await(t, smtptest.Patience, "the domain on the second pod", isRouted)
	pods[0].ops.want(http.StatusOK, "DELETE /tenants/shop")
	smtptest.Await(t, smtptest.Patience, "its removal there", func() bool { return !isRouted() })
	for _, h := range pods {
		h.rewrite(", club.test", "")
		h.wantUnrouted("shop.test", problem.MailUnrouted)
		h.wantUnrouted("club.test", problem.RouteLost)
	}
}

// A change from another pod is in the book for up to a second before it is in force.
func TestRemovedDomainJustBeforeAReload(t *testing.T) {
	h := startProvider(t, newStoreSetting(t))
	h.ops.want(http.StatusOK, `PUT /tenants/shop {"domains":["shop.test","stays.test"]}`)
	if err := h.site.Book().Put(t.Context(), settings.Author{Name: "ops"}, settings.Change{Owner: "shop.test", Kind: settings.Domain}); err != nil {
		t.Fatal(err)
	}
	h.rewrite("tag: 30", "tag: 31")
	h.wantUnrouted("shop.test", problem.MailUnrouted)
}

func TestRemovedDomainThatWasOnceInTheFile(t *testing.T) {
	h := startProvider(t, newStoreSetting(t))
	h.rewrite(", club.test", "")
	h.ops.want(http.StatusOK, `PUT /tenants/club {"domains":["club.test"]}`)
	h.ops.want(http.StatusOK, "DELETE /tenants/club")
	h.wantUnrouted("club.test", problem.MailUnrouted)
}

func TestRemovedDomainIsNamedEachTime(t *testing.T) {
	h := startProvider(t, newStoreSetting(t))
	for _, tenant := range []string{"shop", "next"} {
		h.ops.want(http.StatusOK, "PUT /tenants/"+tenant+` {"domains":["shop.test"]}`)
		h.ops.want(http.StatusOK, "DELETE /tenants/"+tenant)
		h.wantUnrouted("shop.test", problem.MailUnrouted)
	}
}
