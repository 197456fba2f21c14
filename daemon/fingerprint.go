package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/daemon/assemble"
	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/fingerprint"
	"sluice/policy/problem"
)

// campaigns are the known campaigns and the feeds that add to them. They stay when the
// configuration is replaced. A nil *campaigns has none.
type campaigns struct {
	*fingerprint.Catalogue
	feeds  fingerprint.Subscriber
	public *fingerprint.Publisher // nil: nothing is published
}

// newCampaigns returns nil if fingerprint.memory is 0. Pods with the same secret have the same seed.
func newCampaigns(l *assemble.Loaded, seed fingerprint.Seed, log *slog.Logger) (*campaigns, error) {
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

func openCampaigns(conf site.Config, pod *pod, log *slog.Logger) (*campaigns, service, error) {
	seed := pod.Key(seedPurpose)
	c, err := newCampaigns(conf.Loaded, fingerprint.Seed(seed[:]), log)
	if c == nil {
		return nil, service{}, err
	}
	return c, service{
		apply:  func(next *site.State) { _ = c.follow(context.Background(), next.Config.Loaded) }, // the log has the error
		run:    func(ctx context.Context) { c.run(ctx, log) },
		report: c.reportFeeds,
		gauges: c.writeGauges,
	}, nil
}

// ReadFeeds returns the campaigns in the feeds of a valid configuration, or nil if it has none.
func ReadFeeds(ctx context.Context, l *assemble.Loaded) (*fingerprint.Catalogue, error) {
	if len(l.Fingerprint.Feeds) == 0 {
		return nil, nil
	}
	c, err := newCampaigns(l, fingerprint.Seed{}, nil)
	if err != nil {
		return nil, err
	}
	return c.Catalogue, c.follow(ctx, l)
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
func (c *campaigns) follow(ctx context.Context, l *assemble.Loaded) error {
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
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { c.feeds.Run(ctx) })
	process.Every(ctx, lateInterval, func() {
		c.Late(func(message string, campaign fingerprint.ID) {
			log.Info("recognised_late", "id", message, "campaign", campaign.String())
		})
	})
}

// staleFeed is the age at which a feed is reported: 2 minutes, as by the alert SluiceFeedOld.
const staleFeed = 2 * time.Minute

func (c *campaigns) reportFeeds(_ context.Context, r *report) {
	c.feeds.Ages(func(feed string, seconds float64) {
		if math.IsInf(seconds, 1) || seconds > staleFeed.Seconds() {
			r.say(problem.FeedOld, feed, "The log says why it cannot be read. Its earlier content is still in use.", "The feed %s could not be updated", feed)
		}
	})
}

func (c *campaigns) writeGauges(w io.Writer) {
	for _, s := range []fingerprint.State{fingerprint.None, fingerprint.Score, fingerprint.Disputed, fingerprint.Refuse} {
		metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_fingerprint_campaigns{state=%q}", s), uint64(c.Count(s)))
	}
	c.feeds.Ages(func(feed string, seconds float64) {
		metrics.WriteGaugeFloat64(w, fmt.Sprintf("sluice_feed_age_seconds{feed=%q}", feed), seconds)
	})
}

// serveFeed serves the reported campaigns. It refuses until this process knows them, because
// subscribers would delete theirs if they got an empty feed.
func (rp *reporting) serveFeed(w http.ResponseWriter, r *http.Request) {
	if why := rp.phase.unready.Load(); why != nil {
		answer(w, http.StatusServiceUnavailable, *why)
		return
	}
	if err := rp.checkRead(r.Context()); err != nil {
		answer(w, http.StatusServiceUnavailable, "reports may be missing: "+err.Error())
		return
	}
	rp.campaigns.public.ServeHTTP(w, r)
}
