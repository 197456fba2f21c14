package stream_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/policy"
	"sluice/test/smtptest"
)

// startPods starts two Sluices that share notes, in front of one server.
func startPods(t *testing.T, up *smtptest.Server, change func(*config)) (pods [2]*sluice) {
	notes := &smtptest.Notes{}
	for i := range pods {
		pods[i] = startSluice(t, up, lookahead(2000), change, func(c *config) { c.notes = notes })
	}
	return pods
}

// TestI7RetryAtAnotherPod loses a reply, and repeats the message at the other pod.
func TestI7RetryAtAnotherPod(t *testing.T) {
	smtptest.CheckLeaks(t)
	h, up := startHeld(t)
	pods := startPods(t, up, func(*config) {})
	pods[0].loseReply(h, pods[0].dial(), smtptest.Stuff(shortMessage)+".\r\n")
	c := pods[1].dial()
	c.Envelope("a@x.test", "b@y.test")
	if r := c.Data(shortMessage); !strings.HasPrefix(r, "250 ") {
		t.Errorf("the retry: %s", r)
	}
	c.Quit()
	if n := len(up.Messages()); n != 1 {
		t.Errorf("%d copies", n)
	}
}

// TestI1AttemptsAtTwoPods sends each attempt of a message to the other pod. One recipient gets it,
// one is over quota for a while, and one is refused. Both pods must know who has the message and
// whose turn it is.
func TestI1AttemptsAtTwoPods(t *testing.T) {
	smtptest.CheckLeaks(t)
	var mu sync.Mutex
	var inside []string // of the transaction
	replies := map[string]string{"c@y.test": "451 4.2.2 full", "d@y.test": "550 5.2.1 never"}
	up := startServer(t, func(c smtptest.Command) smtptest.Answer {
		mu.Lock()
		defer mu.Unlock()
		switch c.Verb {
		case "MAIL":
			inside = nil
		case "RCPT":
			inside = append(inside, strings.TrimSuffix(strings.TrimPrefix(c.Line, "RCPT TO:<"), ">"))
		case ".":
			return smtptest.Answer{Reply: replies[inside[c.Recipient]]}
		}
		return smtptest.Answer{}
	}, func(s *smtptest.Server) { s.LMTP = true })
	pods := startPods(t, up, func(c *config) { c.Route.Protocol = policy.LMTP })
	q := queue("Subject: x\r\nDate: Thu, 17 Dec 2026 10:00:00 +0000\r\n\r\nbody\r\n", "b@y.test", "c@y.test", "d@y.test")
	for i := range 6 {
		if i == 4 {
			mu.Lock()
			delete(replies, "c@y.test")
			mu.Unlock()
		}
		q.attempt(pods[i%2], false)
	}
	have := copies(up)
	if have["b@y.test"] != 1 || have["c@y.test"] != 1 || have["d@y.test"] != 0 {
		t.Errorf("copies: %v", have)
	}
	if q.sent["b@y.test"] != 2 || q.sent["c@y.test"] == 0 || !strings.HasPrefix(q.bounced["d@y.test"], "550 ") || len(q.bounced) != 1 {
		t.Errorf("told: %v, bounced: %v", q.sent, q.bounced)
	}
}

// slowNotes reach the other pod only when somebody waits for that.
type slowNotes struct {
	smtptest.Notes
	other *slowNotes

	mu     sync.Mutex // guards unsent
	unsent []func()
}

func (n *slowNotes) Put(kind byte, key [16]byte, value []byte, life time.Duration) {
	n.Notes.Put(kind, key, value, life)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.unsent = append(n.unsent, func() { n.other.Notes.Put(kind, key, value, life) })
}

func (n *slowNotes) AwaitPuts(context.Context) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, send := range n.unsent {
		send()
	}
	n.unsent = nil
}

// TestI7RetryOvertakesNotes repeats a message at the other pod as soon as mixed replies have caused a 451.
func TestI7RetryOvertakesNotes(t *testing.T) {
	smtptest.CheckLeaks(t)
	up := startLMTP(t, overQuota)
	var notes [2]slowNotes
	q := queue("Subject: x\r\nDate: Thu, 17 Dec 2026 10:00:00 +0000\r\n\r\nbody\r\n", "b@y.test", "full@y.test")
	for i := range notes {
		notes[i].other = &notes[1-i]
		q.attempt(startSluice(t, up, byLMTP, func(c *config) { c.notes = &notes[i] }), false)
	}
	if have := copies(up); have["b@y.test"] != 1 || q.sent["b@y.test"] != 2 {
		t.Errorf("copies: %v, told: %v", have, q.sent)
	}
}
