package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"net/smtp"
	"net/textproto"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// A posting is a message that is sent again until it is accepted.
type posting struct {
	id        string
	uncertain []error // of the attempts without any reply to the end of data
	mayRepeat int     // how many of those ended once pods were being killed
	refused   string
	taken     bool
}

// try makes one attempt, and records whether the message was accepted, refused or neither.
func (d *posting) try(address string, killing *atomic.Bool) {
	c, err := smtp.Dial(address)
	if err != nil {
		return
	}
	defer c.Close()
	err = errors.Join(c.Hello("x.test"), c.Mail("a@x.test"))
	if err == nil {
		err = c.Rcpt("b@y.test")
	}
	if err == nil {
		w, dataErr := c.Data()
		if err = dataErr; err == nil {
			fmt.Fprintf(w, "Message-ID: <%s@x.test>\r\nDate: Wed, 23 Dec 2026 12:00:00 +0000\r\nFrom: a@x.test\r\nSubject: x\r\n\r\nbody\r\n", d.id)
			if err = w.Close(); err == nil {
				d.taken = true
				_ = c.Quit()
				return
			}
			if _, replied := errors.AsType[*textproto.Error](err); !replied {
				d.uncertain = append(d.uncertain, err)
				if killing.Load() {
					d.mayRepeat++
				}
			}
		}
	}
	if reply, ok := errors.AsType[*textproto.Error](err); ok && reply.Code >= 500 {
		d.refused = reply.Error()
	}
}

// TestI1RollingRestart replaces five pods one after the other while mail comes in, and then
// kills some. Nothing is lost or refused; a second copy is possible only where a pod was
// killed before it could answer. New pods know what the others know.
func TestI1RollingRestart(t *testing.T) {
	smtptest.Long(t)
	t.Parallel()
	up := &smtptest.Server{}
	if err := up.Start(); err != nil {
		t.Fatal(err)
	}
	defer up.Close()
	members, files := clusterConfigs(t, 5, up.Addr(), "shutdown: {grace: 5s, commit: 5s}\n")
	pods := startPods(t, files)
	if code, _, errs := command(t, "", "list", "add", "block", "spam.test", "--admin", members[0].admin); code != 0 {
		t.Fatal(errs)
	}

	stop := make(chan struct{})
	var mu sync.Mutex
	var all []*posting
	var senders sync.WaitGroup
	var killing atomic.Bool
	balancer, killer := smtptest.Chance(t), smtptest.Chance(t)
	for range 3 {
		senders.Go(func() {
			for pause := time.NewTicker(10 * time.Millisecond); ; <-pause.C { // 300 messages/s at most
				select {
				case <-stop:
					return
				default:
				}
				mu.Lock()
				d := &posting{id: fmt.Sprint(len(all))}
				all = append(all, d)
				mu.Unlock()
				for began := time.Now(); !d.taken && d.refused == "" && time.Since(began) < patience; {
					d.try(members[balancer.IntN(len(members))].smtp, &killing)
				}
			}
		})
	}
	restart := func(i int, how syscall.Signal) {
		pods[i].signal(how)
		pods[i].gone()
		pods[i] = start(t, nil, "run", "--config", files[i])
		pods[i].await("ready")
	}
	for i := range pods {
		restart(i, syscall.SIGTERM)
	}
	killing.Store(true)
	for range 3 {
		restart(killer.IntN(len(pods)), syscall.SIGKILL)
	}
	close(stop)
	senders.Wait()

	copies := map[string]int{}
	for _, m := range up.Messages() {
		id, _, _ := bytes.Cut(m.Content[bytes.Index(m.Content, []byte("Message-ID: <"))+len("Message-ID: <"):], []byte("@"))
		copies[string(id)]++
	}
	for i, d := range all {
		n := copies[d.id]
		switch {
		case !d.taken || d.refused != "":
			t.Errorf("message %d was not taken: %s", i, d.refused)
		case n == 0:
			t.Errorf("message %d is lost", i)
		case n > 1+d.mayRepeat:
			t.Errorf("message %d of %d: %d copies; of the attempts without a reply, %v, %d may have met a kill", i, len(all), n, d.uncertain, d.mayRepeat)
		}
	}
	if len(all) < 50 {
		t.Errorf("only %d messages were sent", len(all))
	}
	for _, m := range members {
		if _, out, _ := command(t, "", "list", "show", "--admin", m.admin); !strings.Contains(out, "spam.test") {
			t.Errorf("a pod does not have the list: %s", out)
		}
		smtptest.Await(t, patience, "all pods to be there", func() bool {
			s, ready := statusOf(t, m.admin), 0
			for _, other := range s.Members { // those that were killed are missed for a while
				if other.State == "ready" {
					ready++
				}
			}
			return s.Ready && ready == len(members)
		})
	}
	stopPods(pods)
}
