//go:build integration

package e2e

import (
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"

	"sluice/test/smtptest"
)

// spoolMail: what one pod has learned about recipients outlasts all pods, and one pod delivers what another has
// taken. The row has pods of its own, as a vault needs a store and the other rows show what works without one.
func (g *together) spoolMail() {
	t := g.t
	var down, hasLeft atomic.Bool
	server := &held{}
	server.Hook = func(c smtptest.Command) smtptest.Answer {
		if hasLeft.Load() && strings.Contains(c.Line, "<left@") {
			return smtptest.Answer{Reply: "550 5.1.1 has left"}
		}
		return smtptest.Answer{Cut: down.Load()}
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	s3 := smtptest.StartS3(t, "access", "secret-key", "mail")
	own := &together{t: t, whole: t, server: server}
	own.members, own.files = clusterConfigs(t, 2, server.Addr(), fmt.Sprintf("%svault: {key: %s}\n"+
		"stores: [{name: a, url: %q, bucket: mail, region: us-east-1, access_key: access, secret_key: secret-key}]\n", storeSecret, vaultKeyFile(t), s3.URL))
	for _, file := range own.files {
		text := strings.Replace(page(t, file), "tls: none}", "tls: none, spool: {after: 0s}}", 1)
		if g.redis != nil { // another secret keeps them apart from the pods of the other rows
			before, rest, _ := strings.Cut(text, "cluster: {")
			_, after, _ := strings.Cut(rest, "\n")
			text = fmt.Sprintf("%scluster: {secret: %s, redis: %q, redis_wait: 5s}\n%s", before, strings.Repeat("w", 32), g.redis.URL, after)
		}
		writeFile(t, file, text)
	}
	own.pods = startPods(t, own.files)
	own.awaitAll()
	const from, spooled, deferred = "a@spool.test", "250 2.0.0 Spooled", "451 4.4.1"
	mayWait := func(pod int, to string) bool {
		c := smtptest.Dial(t, own.members[pod].smtp)
		defer c.Quit()
		c.Hello()
		c.Do("MAIL FROM:<" + from + ">")
		return c.Do("RCPT TO:<" + to + ">")[0] == '2'
	}
	own.wantReply("250 ", 0, from, "ann@y.test", "before")
	own.wantReply("250 ", 1, from, "left@y.test", "before")
	hasLeft.Store(true)
	own.wantReply("550 ", 1, from, "left@y.test", "too late")
	hasLeft.Store(false)
	down.Store(true)
	own.await("what the other pod knows", func() bool { return mayWait(1, "ann@y.test") && !mayWait(0, "left@y.test") })

	stopPods(own.pods)
	own.pods = startPods(t, own.files)
	own.awaitAll()
	own.await("what the pods before knew", func() bool { return mayWait(0, "ann@y.test") && mayWait(1, "ann@y.test") })
	own.wantReply(deferred, 0, from, "left@y.test", "meanwhile")
	for i := range 4 {
		own.wantReply(spooled, i%2, from, "ann@y.test", fmt.Sprint("meanwhile ", i))
	}
	own.awaitProblem(0, "its mail is spooled")
	own.stop(1, syscall.SIGTERM)
	down.Store(false)
	own.await("the deliveries, under Mail too", func() bool {
		var found struct{ Mail []struct{} }
		own.api(0, "GET /mail?verdict=delivered&q=spool.waited", "", &found)
		return len(found.Mail) >= 4
	})
	own.stop(0, syscall.SIGTERM)
	if n := len(own.delivered("ann@y.test")); n != 5 {
		t.Errorf("%d messages, want 5", n)
	}
}
