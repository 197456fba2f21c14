package daemon

import (
	"sync"
	"time"

	"sluice/cmd/proxy/internal/site"
	"sluice/internal/stats/mailcount"
	"sluice/maillog"
	"sluice/stream"
)

// A recorder tells all who keep track of transactions how each has ended.
type recorder struct {
	counts   counts
	log      *maillog.Recorder
	traffic  traffic
	stats    *mailcount.Recorder
	outcomes *maillog.Tracker
	scans    *scanWatch
	flow     *mailFlow
	backdate func() time.Time // nil, except in the demo
}

// openRecords opens the log of transactions.
func openRecords(conf site.Config, lines *maillog.Ring, pod *pod, stats *mailcount.Recorder, outcomes *maillog.Tracker, scans *scanWatch, flow *mailFlow) (*recorder, service) {
	key := conf.KeyOfPseudonyms(pod.Peer)
	c := &recorder{log: maillog.New(lines, conf.Log, key[:]), stats: stats, outcomes: outcomes, scans: scans, flow: flow}
	return c, service{apply: func(next *site.State) { c.log.SetPrivacy(next.Config.Privacy) }}
}

// record implements stream.Server's Record.
func (c *recorder) record(r *stream.Record) {
	if c.backdate != nil {
		r.Time = c.backdate()
	}
	c.counts.add(r)
	c.log.Record(r)
	if r.ID != "" {
		c.traffic.add(r.Time)
		c.scans.note(r)
		c.flow.note(r)
		c.stats.Record(r)
		c.outcomes.Record(r)
	}
}

// traffic counts the messages of the last hour. The zero value is ready for use.
type traffic struct {
	mu      sync.Mutex
	minutes [60]struct {
		at       int64 // minutes since 1970
		messages int
	}
}

func (t *traffic) add(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := now.Unix() / 60
	m := &t.minutes[at%int64(len(t.minutes))]
	if m.at != at {
		m.at, m.messages = at, 0
	}
	m.messages++
}

// last returns the numbers of messages in the last hour and in the last whole minute.
func (t *traffic) last(now time.Time) (hour, minute int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range t.minutes {
		switch age := now.Unix()/60 - m.at; {
		case age == 1:
			minute = m.messages
			fallthrough
		case age < int64(len(t.minutes)):
			hour += m.messages
		}
	}
	return hour, minute
}
