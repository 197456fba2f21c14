//go:build integration

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

// TestI7LostReplyWithRedis: two pods that know each other only by a Redis. When it dies, mail
// flows as before.
func TestI7LostReplyWithRedis(t *testing.T) {
	t.Parallel()
	redis := smtptest.StartRedis(t)
	secret := filepath.Join(t.TempDir(), "secret")
	writeFile(t, secret, strings.Repeat("s", 32))
	h := startHeld(t)
	var members []member
	var files []string
	for range 2 {
		m, file := clusterConfigs(t, 1, h.Addr(), fmt.Sprintf("cluster: {secret: \"${file:%s}\", redis: \"redis://%s/0\", redis_wait: 5s}\n", secret, redis.Addr))
		members, files = append(members, m...), append(files, file...)
	}
	pods := startPods(t, files)
	loseReply(t, members[0].smtp, h, func() {})
	smtptest.Await(t, patience, "the reply in Redis", func() bool {
		s := statusOf(t, members[1].admin)
		return s.Entries != nil && s.Entries.Registers == 2 // of the recipient's copy, and that he was served
	})
	deliver(t, members[1].smtp)
	if n := len(h.Messages()); n != 1 {
		t.Errorf("%d copies", n)
	}
	redis.Signal(syscall.SIGKILL)
	deliver(t, members[0].smtp)
	deliver(t, members[1].smtp)
	if n := len(h.Messages()); n != 3 {
		t.Errorf("%d messages after Redis had died", n)
	}
	stopPods(pods)
}
