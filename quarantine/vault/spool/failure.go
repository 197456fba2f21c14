package spool

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"sluice/filter/sender"
	"sluice/internal/pace"
	"sluice/mail/wire"
	"sluice/quarantine/vault"
	"sluice/stream"
)

// The rules by which mail is held that had a 250 and was not delivered.
const (
	RuleRefused = "spool.refused"
	RuleExpired = "spool.expired"
)

// fail moves an entry to the held shelf, and tells its sender if it may. The held entry begins without an end, and gets
// one only when the sender has been told: whatever fails in between, somebody learns of the message.
func (s *Spool) fail(ctx context.Context, e vault.Entry, p *plan, f failure) error {
	held, err := s.Vault.Move(ctx, e, func(c *vault.Card) {
		c.Rule, c.Reason, c.NeverExpires = f.rule, f.describe(p), true
		c.ByRule = c.ByRule || f.rule == RuleRefused // perhaps for a virus
	})
	if errors.Is(err, vault.ErrFull) {
		return errDeferred // the entry pauses, so that later mail for its mailbox is delivered and makes room
	} else if err != nil {
		return err
	}
	failed[f.rule].Inc()
	if f.rule == RuleRefused && s.Refused != nil {
		s.Refused(e.Card.Tenant, time.Now())
	}
	s.Log.Warn("waiting mail has failed, and is held", "id", e.Card.Tracking, "tenant", e.Card.Tenant, "rule", f.rule, "code", f.reply.Code)
	if !p.tells || !mayNotify(&e.Card) {
		notices["withheld"].Inc()
	} else if n := (notice{id: held.ID, route: p.bounce, failure: f, first: time.Now()}); !s.notify(ctx, &n) {
		select {
		case s.notices <- n:
		default:
			notices["failed"].Inc()
		}
	}
	return nil
}

// describe returns the reason for people.
func (f failure) describe(p *plan) string {
	switch {
	case f.rule == RuleRefused:
		return "It waited for the mail server, and was then refused: " + quoteReply(f.reply)
	case f.reply.Code != 0:
		return "The mail server did not take it in time. The last reply was: " + quoteReply(f.reply)
	case p.route == nil:
		return "It waited for the mail server, but its recipient’s domain has been moved or removed."
	}
	return "The mail server was not back in time."
}

const (
	// maxNotices is how many notices a pod tries again: 1,000. The entries of others stay held without an end.
	maxNotices = 1000
	// noticeSpan is how long a notice is tried: a day.
	noticeSpan = 24 * time.Hour
)

// A notice is a message to a sender that has not gone out yet.
type notice struct {
	id, route string // of the held entry, and the route bounce
	failure
	first, next time.Time
	pause       time.Duration
	sent        bool // only the entry's end is missing
}

// notify sends a notice, and lets its entry expire. It reports false if that is to be tried again at n.next.
func (s *Spool) notify(ctx context.Context, n *notice) bool {
	e, err := s.Vault.Get(ctx, n.id)
	if errors.Is(err, vault.ErrNone) || err == nil && !e.Sent.IsZero() {
		return true // a person has deleted or released it
	}
	var reply wire.Reply
	if err == nil && !n.sent {
		if reply, err = s.sendNotice(ctx, &e, n); reply.Class() == 2 {
			n.sent = true
			notices["sent"].Inc()
		}
	}
	if err == nil && n.sent && s.Vault.AllowExpiry(ctx, e) == nil {
		return true
	}
	if reply.Class() == 5 || time.Since(n.first) > noticeSpan {
		if !n.sent {
			notices["failed"].Inc()
		}
		return true
	}
	n.pause = nextPause(n.pause)
	n.next = time.Now().Add(n.pause)
	return false
}

// sendNotice returns the reply to a notice. Its reverse-path is null, so that nothing comes back.
func (s *Spool) sendNotice(ctx context.Context, e *vault.Entry, n *notice) (wire.Reply, error) {
	to, err := wire.ParseRcpt([]byte("TO:<"+e.Card.Envelope.From+">"), wire.SMTPUTF8)
	if err != nil {
		return wire.ReplyArgument, nil // such as an address that asks for relaying
	}
	content, err := s.Vault.Open(ctx, *e)
	if err != nil {
		return wire.Reply{}, err
	}
	text, err := writeNotice(s.Setup().Hostname, e, n.failure, content)
	if err != nil {
		return wire.Reply{}, err
	}
	mail := wire.Mail{Size: -1, SMTPUTF8: to.To.NeedsUTF8(), RequireTLS: e.Card.Envelope.RequireTLS} // RFC 8689 section 5
	if mail.SMTPUTF8 {
		mail.Body = wire.Body8BitMIME
	}
	replies, err := s.Send(ctx, stream.Sending{
		Mail: mail, To: []wire.Rcpt{to}, Route: n.route, Anywhere: n.route == "", Content: bytes.NewReader(text), Note: sender.OwnText(text),
	})
	if err != nil {
		return wire.Reply{}, err
	}
	return replies[0], nil
}

// repeatNotices tries deferred notices again until ctx ends: the sender's server may greylist, or be the one that is down.
func (s *Spool) repeatNotices(ctx context.Context) {
	var all []notice
	for pace.Sleep(ctx, shortestRest) {
		for len(all) < maxNotices && len(s.notices) > 0 {
			all = append(all, <-s.notices)
		}
		for i := 0; i < len(all) && ctx.Err() == nil; i++ {
			if !time.Now().Before(all[i].next) && s.notify(ctx, &all[i]) {
				all = slices.Delete(all, i, i+1)
				i--
			}
		}
	}
}
