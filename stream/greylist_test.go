package stream_test

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"sluice/cluster"
	"sluice/filter"
	"sluice/filter/greylist"
	"sluice/policy"
	"sluice/test/smtptest"
)

// greylisting returns the modules for dialogs about greylisting.
func greylisting() []filter.Entry {
	c := &calendar{start: time.Now()}
	memory := longMemory{cluster.New(cluster.Config{Now: c.now})}
	return []filter.Entry{{Module: c}, {Module: doubter{}}, greylist.Module{Memory: memory}.Entry()}
}

// A longMemory pretends to have existed for long.
type longMemory struct{ *cluster.Peer }

func (longMemory) Remembers() time.Duration { return 30 * 24 * time.Hour }

// A calendar moves the time on by five minutes before each connection.
type calendar struct {
	start       time.Time
	connections atomic.Int64
}

func (c *calendar) now() time.Time {
	return c.start.Add(time.Duration(c.connections.Load()) * 5 * time.Minute)
}

func (*calendar) Name() string { return "calendar" }

func (c *calendar) CheckSession(_ context.Context, s *filter.Session, _ *filter.Channel) {
	if s.Helo == "" {
		c.connections.Add(1)
	}
}

// A doubter gives messages that contain "canary-doubt" the score at which they are greylisted.
type doubter struct{}

func (doubter) Name() string { return "doubter" }

func (doubter) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return &doubtScanner{ch: ch}
}

type doubtScanner struct {
	ch   *filter.Channel
	seen []byte
}

func (s *doubtScanner) Write(p []byte) { s.seen = append(s.seen, p...) }
func (*doubtScanner) Close()           {}

func (s *doubtScanner) Finish(context.Context) error {
	if bytes.Contains(s.seen, []byte("canary-doubt")) {
		s.ch.Publish(policy.Finding{Rule: "doubter.canary", Score: 4})
	}
	return nil
}

// A farm is a module that authenticates the domain of every sender.
type farm struct{}

func (farm) Name() string { return "farm" }

func (farm) CheckSender(_ context.Context, _ *filter.Session, e *filter.Envelope, ch *filter.Channel) {
	filter.Identities.Publish(ch, filter.Identity{Method: "spf", Result: "pass", Domain: e.From.Domain(), Authenticates: true})
}

// The recipients have different delays, and some have none. Those without a delay get the message
// at the next attempt, whatever the settings of the others, and everybody gets it once. Each
// attempt comes from another network.
func TestGreylistParts(t *testing.T) {
	smtptest.CheckLeaks(t)
	for _, content := range []string{"Message-ID: <1@x.test>\r\nSubject: canary-doubt\r\n\r\nbody\r\n", "X: canary-doubt\r\n" + longMessage} {
		up := startServer(t, nil)
		s := startSluice(t, up, lookahead(1000), withModules(t, append(greylisting(), filter.Entry{Module: farm{}})...), func(c *config) {
			c.more = func(all *policy.Settings) {
				all.Greylist, all.Thresholds.Greylist = policy.Greylist{Mode: policy.GreylistDoubt}, new(4.0)
				all.Mailboxes = map[string]policy.Level{
					"off@y.test":  {Greylist: policy.Greylist{Mode: policy.GreylistOff}},
					"slow@y.test": {Greylist: policy.Greylist{Delay: time.Hour}},
				}
			}
		})
		q := queue(content, "a@y.test", "slow@y.test", "off@y.test", "b@y.test")
		for len(q.left) > 0 && q.attempts < 30 {
			q.attempt(s, false)
		}
		if len(q.left) > 0 || len(q.bounced) > 0 {
			t.Errorf("left %v, bounced %v", q.left, q.bounced)
		}
		if q.sent["off@y.test"] != 2 || q.sent["a@y.test"] > 4 || q.sent["a@y.test"] != q.sent["b@y.test"] || q.sent["slow@y.test"] < 12 {
			t.Errorf("delivered in attempts %v", q.sent)
		}
		copies := map[string]int{}
		for _, m := range up.Messages() {
			for _, to := range m.To {
				copies[to]++
			}
		}
		for to, n := range copies {
			if n != 1 {
				t.Errorf("%s has %d copies", to, n)
			}
		}
	}
}
