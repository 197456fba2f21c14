package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/cmd/proxy/internal/process"
	"sluice/filter"
	"sluice/fingerprint"
	"sluice/policy"
	"sluice/reports"
	"sluice/stream"
	"sluice/stream/wire"
)

// campaigns are the known campaigns and the feeds that add to them. They stay when the
// configuration is replaced. A nil *campaigns has none.
type campaigns struct {
	*fingerprint.Catalogue
	feeds  fingerprint.Subscriber
	public *fingerprint.Publisher // nil: nothing is published
}

// newCampaigns returns nil if fingerprint.memory is 0. Pods with the same secret have the same seed.
func (l *loaded) newCampaigns(seed fingerprint.Seed, log *slog.Logger) (*campaigns, error) {
	if l.Fingerprint.Memory == 0 {
		return nil, nil
	}
	c, err := fingerprint.New(fingerprint.Config{Memory: int64(l.Fingerprint.Memory), Seed: seed})
	if err != nil {
		return nil, err
	}
	all := &campaigns{Catalogue: c, feeds: fingerprint.Subscriber{Catalogue: c, Log: log}}
	if l.Fingerprint.Publish != "" {
		key, err := assemble.ParseFeedKey([]byte(l.Fingerprint.Publish))
		if err != nil {
			return nil, err
		}
		all.public = c.Publish(key)
	}
	return all, nil
}

// catalogue returns nil if c is nil.
func (c *campaigns) catalogue() *fingerprint.Catalogue {
	if c == nil {
		return nil
	}
	return c.Catalogue
}

// feedWait is how long a start or a reload waits for new feeds: 5 s. Others are read later.
const feedWait = 5 * time.Second

// follow replaces the feeds with those in l. It logs and returns errors from reading new ones.
func (c *campaigns) follow(ctx context.Context, l *loaded) error {
	if c == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, feedWait)
	defer cancel()
	var feeds []fingerprint.Feed
	for _, f := range l.Fingerprint.Feeds {
		feeds = append(feeds, fingerprint.Feed{URL: f.URL, Keys: f.Key})
	}
	return c.feeds.Follow(ctx, feeds)
}

// lateInterval is how often delivered mail is compared with new campaigns: 10 s.
const lateInterval = 10 * time.Second

// run keeps the feeds up to date until ctx ends, and logs delivered mail that later turns out to belong
// to a campaign.
func (c *campaigns) run(ctx context.Context, log *slog.Logger) {
	if c == nil {
		return
	}
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { c.feeds.Run(ctx) })
	process.Every(ctx, lateInterval, func() {
		c.Late(func(message string, campaign fingerprint.ID) {
			log.Info("recognised_late", "id", message, "campaign", campaign.String())
		})
	})
}

func (c *campaigns) writeGauges(w io.Writer) {
	if c == nil {
		return
	}
	for _, s := range []fingerprint.State{fingerprint.None, fingerprint.Score, fingerprint.Disputed, fingerprint.Refuse} {
		metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_fingerprint_campaigns{state=%q}", s), uint64(c.Count(s)))
	}
	c.feeds.Ages(func(feed string, seconds float64) {
		metrics.WriteGaugeFloat64(w, fmt.Sprintf("sluice_feed_age_seconds{feed=%q}", feed), seconds)
	})
}

// serveFeed serves the reported campaigns. It refuses until this process knows them, because
// subscribers would delete theirs if they got an empty feed.
func (p *program) serveFeed(w http.ResponseWriter, r *http.Request) {
	if why := p.unready.Load(); why != nil {
		answer(w, http.StatusServiceUnavailable, *why)
		return
	}
	if err := cmp.Or(p.keeper.checkRead(), p.pod.pingRedis(r.Context())); err != nil {
		answer(w, http.StatusServiceUnavailable, "reports may be missing: "+err.Error())
		return
	}
	p.campaigns.public.ServeHTTP(w, r)
}

// reportMailbox returns the destination of mail to report addresses and traps, or nil if none are set.
func (l *loaded) reportMailbox() *stream.Local {
	at := l.ReportAddresses()
	if l.shared.Desk == nil || at.Spam+at.Ham == "" && len(at.Traps) == 0 {
		return nil
	}
	return &stream.Local{
		// A report contains bad mail, but must be accepted anyway.
		Route: &policy.Route{Name: "reports", Shadow: true},
		Takes: func(to policy.Mailbox) bool { return at.Takes(to.Local + "@" + to.Domain) },
		Open: func(s *filter.Session, from wire.Path, run *filter.Run) stream.Destination {
			trusted := filter.Within(l.Auth.Exempt, s.Address())
			return l.shared.Desk.Mailbox(at, reports.Reporter{From: from, Trusted: trusted, Identities: run.Identities})
		},
	}
}
