//go:build integration

package e2e

import (
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// provideForTenant: what a tenant gets at one pod works at another, outlives them, and ends with the tenant.
func (g *together) provideForTenant() {
	t := g.t
	server, s3 := startHeld(t), smtptest.StartS3(t, "access", "secret-key", "mail")
	var down atomic.Bool
	theirs := &smtptest.Server{Hook: func(smtptest.Command) smtptest.Answer { return smtptest.Answer{Cut: down.Load()} }}
	if err := theirs.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(theirs.Close)
	cert, key := makeCertificate(t, t.TempDir(), "relay", "mx.test", time.Now().AddDate(1, 0, 0))
	own := &together{t: t, whole: t, server: server}
	own.members, own.files = clusterConfigs(t, 2, server.Addr(), fmt.Sprintf("%sprovision: {route: customers}\nvault: {key: %s}\ndns: {servers: [%q]}\n"+
		"relay: {routes: [{domains: [\"*\"], servers: [{address: %q}], tls: none}]}\n"+
		"stores: [{name: a, url: %q, bucket: mail, region: us-east-1, access_key: access, secret_key: secret-key}]\n",
		storeSecret, vaultKeyFile(t), smtptest.StartDNS(t).Addr, server.Addr(), s3.URL))
	for _, file := range own.files {
		own.relays = append(own.relays, smtptest.FreeAddr(t))
		text := strings.Replace(page(t, file), "tls: none}", fmt.Sprintf("tls: none}, {name: customers, servers: [{address: %q}], tls: none}", theirs.Addr()), 1)
		text = strings.Replace(text, "}]", fmt.Sprintf("}, {address: %q, relay: true, tls: {cert: %q, key: %q}}]", own.relays[len(own.relays)-1], cert, key), 1)
		writeFile(t, file, g.apart(text))
	}
	own.pods = startPods(t, own.files)
	own.awaitAll()
	own.api(0, "PUT /tenants/shop", `{"domains": ["shop.test"], "copies": true, "spool": {"after": "0s"}, "tokens": [{"name": "portal", "token": "portal-0123456789"}],
		"clients": [{"name": "mail", "password": "a-password-0123456789"}], "dkim": [{"domain": "shop.test", "selector": "s1"}]}`, nil)
	portal := &typedSite{child: own.pods[1], admin: own.members[1].admin}
	use := func(subject string) *smtptest.Client {
		own.awaitReply("250 ", 1, "a@x.test", "sue@shop.test", subject)
		own.await("the copy", func() bool {
			return strings.Contains(portal.call("portal", "GET", "/api/v1/copies?rcpt=sue@shop.test", ""), subject)
		})
		c, _ := proxytest.LogIn(t, own.relays[1], "shop/mail", "a-password-0123456789")
		if reply := proxytest.SendOut(c, "sue@shop.test", subject); reply[0] != '2' {
			t.Fatal(reply)
		}
		if all := own.delivered("pat@far.test"); !strings.Contains(string(all[len(all)-1].Content), "d=shop.test;") {
			t.Fatal("not signed")
		}
		return c
	}
	use("at first")
	for pod := range own.pods {
		own.stop(pod, syscall.SIGKILL)
	}
	own.pods = startPods(t, own.files)
	own.awaitAll()
	open := use("after the restart")

	down.Store(true)
	own.awaitReply("250 2.0.0 Spooled", 1, "a@x.test", "sue@shop.test", "while the server is down")
	own.api(0, "PUT /tenants/shop", `{"servers": ["`+server.Addr()+`"]}`, nil)
	own.await("the spooled message", func() bool { return len(own.delivered("sue@shop.test")) == 1 })
	operator := &typedSite{child: own.pods[0], admin: own.members[0].admin}
	own.await("the deletion", func() bool {
		return strings.HasPrefix(operator.call("any", "DELETE", "/-/api/v1/tenants/shop", ""), "200 ")
	})
	own.await("the end of the token", func() bool { return strings.HasPrefix(portal.call("portal", "GET", "/api/v1/changes", ""), "401 ") })
	if reply := proxytest.SendOut(open, "sue@shop.test", "too late"); reply[0] == '2' {
		t.Errorf("the open session still sends: %s", reply)
	}
	open.Close()
	stopPods(own.pods)
}
