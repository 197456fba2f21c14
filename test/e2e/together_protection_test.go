package e2e

import (
	"fmt"
	"strings"
	"syscall"
)

// switchProtection: one pod ends shadow mode for all, and that outlasts them. The row has pods of its own, as the others
// are not in shadow mode and store nothing.
func (g *together) switchProtection() {
	own := &together{t: g.t, whole: g.t, server: startHeld(g.t)}
	own.members, own.files = clusterConfigs(g.t, 2, own.server.Addr(),
		fmt.Sprintf("%sshadow: true\nblock: [shadow.test]\nstores: [{name: a, url: \"file://%s\"}]\n", storeSecret, g.t.TempDir()))
	for _, file := range own.files {
		if g.redis != nil { // another secret keeps them apart from the pods of the other rows
			before, rest, _ := strings.Cut(page(g.t, file), "cluster: {")
			_, after, _ := strings.Cut(rest, "\n")
			writeFile(g.t, file, fmt.Sprintf("%scluster: {secret: %s, redis: %q, redis_wait: 5s}\n%s", before, strings.Repeat("p", 32), g.redis.URL, after))
		}
	}
	own.pods = startPods(g.t, own.files)
	own.awaitAll()
	const from, to = "a@shadow.test", "protection@y.test"
	own.wantReply("250 ", 1, from, to, "before")
	own.await("the switch", func() bool { return own.tryAPI(0, "POST /protection", `{"on": true}`, nil) })
	own.awaitReply("5", 1, from, to, "switched on")
	own.stop(0, syscall.SIGKILL)
	own.stop(1, syscall.SIGKILL)
	own.pods = startPods(g.t, own.files)
	own.awaitAll()
	own.awaitReply("5", 0, from, to, "restarted")
	own.await("the undo", func() bool { return own.tryAPI(1, "POST /protection", `{"on": false}`, nil) })
	own.awaitReply("250 ", 0, from, to, "undone")
	stopPods(own.pods)
}
