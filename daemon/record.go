package daemon

import (
	"time"

	"sluice/daemon/site"
	"sluice/stream"
	"sluice/tracking/flow/lasthour"
	"sluice/tracking/flow/unrouted"
	"sluice/tracking/maillog"
	"sluice/tracking/stats/mailcount"
)

// reportsRoute is the route of mail that Sluice takes itself: reports, and mail to spamtraps.
const reportsRoute = "reports"

// A recorder tells all who keep track of transactions how each has ended.
type recorder struct {
	counts   counts
	log      *maillog.Recorder
	traffic  lasthour.Counter
	stats    *mailcount.Recorder
	outcomes *maillog.Tracker
	scans    *scanWatch
	flow     *mailFlow
	unrouted *unrouted.Watch
	backdate func() time.Time // nil, except in the demo
}

// openRecords opens the log of transactions.
func openRecords(conf site.Config, lines *maillog.Ring, pod *pod, stats *mailcount.Recorder, outcomes *maillog.Tracker, scans *scanWatch, flow *mailFlow, unrouted *unrouted.Watch) (*recorder, service) {
	key := conf.KeyOfPseudonyms(pod.Peer)
	c := &recorder{log: maillog.New(lines, conf.Log, key[:]), stats: stats, outcomes: outcomes, scans: scans, flow: flow, unrouted: unrouted}
	s := followTraffic(&c.traffic, pod)
	s.apply = func(next *site.State) { c.log.SetPrivacy(next.Config.Privacy) }
	return c, s
}

// record implements stream.Server's Record.
func (c *recorder) record(r *stream.Record) {
	if c.backdate != nil {
		r.Time = c.backdate()
	}
	c.counts.add(r)
	c.log.Record(r)
	if r.ID != "" {
		if r.Route == reportsRoute && r.Host == "" { // what becomes of it says nothing about a server
			c.traffic.Count(r.Time)
		} else {
			c.traffic.Record(r)
		}
		c.scans.note(r)
		c.flow.note(r)
		c.unrouted.Record(r)
		c.stats.Record(r)
		c.outcomes.Record(r)
	}
}
