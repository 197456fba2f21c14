// Package lasthour counts what has become of one pod's mail in the last hour, by minute and tenant.
package lasthour

import (
	"cmp"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
	"sluice/tracking/flow"
)

const (
	// mostRefusals is how many different codes of refusals are counted in a minute: 16.
	mostRefusals = 16
	// mostQuoted is how many of a minute's refusals with one code are read for their words: 4. A flood costs little.
	mostQuoted = 4
)

// A Counter has the counts. The zero value is ready for use.
type Counter struct {
	mu      sync.Mutex
	minutes [60]minute
	queue   queue
}

// A minute is what a live upgrade passes on.
type minute struct {
	At       int64 // minutes since 1970
	Messages int   // all transactions
	Sum
	Waits []wait `json:",omitempty"` // all of them are passed on with one minute
}

// findMinute returns the counts of a minute. They take the place of those of an hour before. c.mu is held.
func (c *Counter) findMinute(at int64) *minute {
	m := &c.minutes[at%int64(len(c.minutes))]
	if m.At != at {
		*m = minute{At: at}
	}
	return m
}

// Record counts a transaction that has ended.
func (c *Counter) Record(r *stream.Record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.findMinute(r.Time.Unix() / 60)
	m.Messages++
	if r.Direction == policy.Outgoing || r.Direction == policy.OwnMail && r.Given.IsNull() {
		return
	}
	for i := range r.Recipients {
		tenant := r.Recipients[i].Tenant
		if !slices.ContainsFunc(r.Recipients[:i], func(to stream.RecordRecipient) bool { return to.Tenant == tenant }) {
			c.countTenant(m, r, tenant)
		}
	}
}

// countTenant counts a transaction for one of the tenants whose recipients the sender has named.
func (c *Counter) countTenant(m *minute, r *stream.Record, tenant string) {
	// An attempt does not show whether the spool keeps the message, so the spool gives its own numbers.
	isFromSpool := r.Direction == policy.OwnMail && r.ReleaseOf == ""
	counts, isWaiting := problem.Counts{}, false
	for i := range r.Recipients {
		to := &r.Recipients[i]
		if to.Tenant != tenant || r.LacksRoute(to) {
			continue
		}
		envelope := hashEnvelope(r, to)
		switch verdict := cmp.Or(to.Verdict, r.Verdict); verdict {
		case stream.Aborted, stream.Greylisted:
		case stream.Deferred, stream.DeferredByServer, stream.Spooled:
			if r.Direction == policy.OwnMail { // the vault's attempts are always retries
				c.queue.note(envelope, r.Time)
			} else {
				c.queue.note(envelope, r.Time.Add(-flow.FirstRetry))
			}
			if isFromSpool || verdict == stream.Spooled {
				continue
			}
			if !isWaiting && !c.queue.add(wait{envelope, r.Time.UnixMilli(), tenant}) {
				counts.Waiting = 1
			}
			isWaiting = true
		default:
			c.queue.note(envelope, r.Time)
			if (verdict == stream.Delivered || verdict == stream.Diverted) && !r.Duplicate && !to.Earlier {
				counts.Delivered, m.LastDelivery = 1, max(m.LastDelivery, r.Time.UnixMilli())
			} else if verdict == stream.RefusedByServer && counts.Refused == 0 {
				m.countRefusal(r, cmp.Or(to.Reply, r.Reply))
				if !isFromSpool {
					counts.Refused = 1
				}
			}
		}
	}
	if counts != (problem.Counts{}) {
		m.addCounts(tenant, counts)
	}
}

// CountRefused counts a message that has left the spool because its server has refused it.
func (c *Counter) CountRefused(tenant string, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.findMinute(now.Unix()/60).addCounts(tenant, problem.Counts{Refused: 1})
}

func (m *minute) countRefusal(r *stream.Record, reply string) {
	m.LastRefusal = max(m.LastRefusal, r.Time.UnixMilli())
	codes, one := flow.CutText(reply), Refusal{Messages: 1}
	old, isCounted := m.Refusals[codes]
	if !isCounted && len(m.Refusals) == mostRefusals {
		return
	}
	if old.Messages < mostQuoted {
		one.Reply = flow.QuoteFor(r, reply)
	}
	m.addRefusal(codes, one)
}

// CountMessages returns the numbers of all transactions in the last hour and in the last whole minute.
func (c *Counter) CountMessages(now time.Time) (hour, minute int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.minutes {
		switch age := now.Unix()/60 - m.At; {
		case age == 1:
			minute = m.Messages
			fallthrough
		case age < int64(len(c.minutes)):
			hour += m.Messages
		}
	}
	return hour, minute
}

// Sum returns the counts of the last hour, and forgets what has waited longer. began is when the process started.
func (c *Counter) Sum(began, now time.Time) (sum Sum) {
	for i := range c.minutes { // mail need not wait for all of them
		c.mu.Lock()
		if m := &c.minutes[i]; now.Unix()/60-m.At < int64(len(c.minutes)) {
			sum.Add(m.Sum)
		}
		c.mu.Unlock()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	tooOld := now.Truncate(time.Minute).Add(time.Minute - time.Hour - time.Millisecond)
	for envelope := range c.queue.waits {
		c.queue.end(retry{envelope, tooOld.UnixMilli()})
		for _, w := range c.queue.waits[envelope] {
			sum.addCounts(w.Tenant, problem.Counts{Waiting: 1})
		}
	}
	if now.Sub(began) < time.Hour {
		sum.Since = began
	}
	return sum
}

// Give returns the counts for Take, and forgets them.
func (c *Counter) Give() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, waits := range c.queue.waits {
		c.minutes[0].Waits = append(c.minutes[0].Waits, waits...)
	}
	body, _ := json.Marshal(c.minutes) // texts and numbers
	clear(c.minutes[:])
	c.queue.waits, c.queue.size = nil, 0
	return body
}

// Take adds the counts of the older process of a live upgrade.
func (c *Counter) Take(body []byte, now time.Time) {
	var minutes []minute
	_ = json.Unmarshal(body, &minutes) // a call without counts only asks whether they will come
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, older := range minutes {
		for _, w := range older.Waits {
			c.queue.add(w)
		}
		if now.Sub(time.Unix(older.At*60, 0)) >= time.Hour { // it would take the place of a present one
			continue
		}
		m := c.findMinute(older.At)
		m.Messages += older.Messages
		m.Add(older.Sum)
	}
}

// Count counts a transaction whose end says nothing about a server.
func (c *Counter) Count(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.findMinute(at.Unix()/60).Messages++
}
