package stream_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// The server answers no end of data until one client was sent away. That client's retry is no second copy.
func TestStalledServerGetsOneCopy(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	answer := make(chan struct{})
	release := sync.OnceFunc(func() { close(answer) })
	defer release()
	h := startSmartHost(t, func(c smtptest.Command) smtptest.Answer {
		if c.Verb == "." {
			return smtptest.Answer{Wait: answer}
		}
		return smtptest.Answer{}
	}, func(c *config) { c.Setup.Servers.Relay.Patience = 500 * time.Millisecond })
	var running sync.WaitGroup
	for i := range 2 {
		c, content := h.dial(schoolHost), strings.Replace(agenda, "<1@", fmt.Sprintf("<m%d@", i), 1)
		running.Go(func() {
			for range 3000 {
				if r := attemptBy(c, "a@x.test", content, "pat@far.test")[0]; r[0] != '4' {
					wantReplies(t, "last attempt", []string{r}, "250")
					return
				}
				release()
				time.Sleep(20 * time.Millisecond)
			}
			t.Error("never confirmed")
		})
	}
	running.Wait()
	if n := len(h.far.Messages()); n != 2 {
		t.Errorf("%d copies of 2 messages", n)
	}
}
