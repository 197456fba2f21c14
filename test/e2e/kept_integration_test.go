//go:build integration

package e2e

import (
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

func TestKeptWithEmptiedRedis(t *testing.T) {
	h := newKeptHost(t)
	r := smtptest.StartRedis(t)
	redis := fmt.Sprintf("cluster: {secret: %s, redis: \"redis://%s\", redis_wait: 5s}", strings.Repeat("c", 32), r.Addr)
	empty := func() {
		r.Signal(syscall.SIGKILL)
		smtptest.Await(t, patience, "the end of Redis", func() bool {
			c, err := net.Dial("tcp", r.Addr)
			if err == nil {
				c.Close()
			}
			return err != nil
		})
		r.Start()
	}
	h.restart(0, "o", redis)
	h.teach()
	empty()
	smtptest.Await(t, patience, "lists and reports in the emptied Redis", h.knows)
	h.signal(syscall.SIGKILL)
	h.gone()
	h.child = nil
	empty()
	h.restart(0, "o", redis)
	smtptest.Await(t, patience, "lists and reports after a restart of all", h.knows)
}
