package daemon

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/internal/cluster/pace"
)

// A row names a service and opens it. open may use what the rows above it have set in the Proxy, but no State is in
// force yet. It starts nothing.
type row struct {
	name string
	open func(*Proxy, site.Config) (service, error)
}

// table has the services in the order in which they are opened, started, reloaded and shown. They stop backwards.
var table = []row{
	{"resolvers", (*Proxy).openResolver},
	{"modules", (*Proxy).openModules},
	// Services below it can still reach the other pods while they stop.
	{"cluster", (*Proxy).openPod},
	{"log", (*Proxy).openRecords},
	{"sessions", (*Proxy).openSessions},
	{"stores", (*Proxy).openStores},
	{"acme", (*Proxy).openACME},
	{"certificates", (*Proxy).openCertificates},
	{"resealing", (*Proxy).openResealing},
	{"settings", (*Proxy).openSettings},
	{"TLSA records", (*Proxy).openTLSPolicy},
	{"trail", (*Proxy).openTrail},
	{"signing", (*Proxy).openSigning},
	{"encryption", (*Proxy).openEncryption},
	{"fingerprints", (*Proxy).openCampaigns},
	{"link lists", (*Proxy).openLinkLists},
	{"history", (*Proxy).openHistory},
	{"vault", (*Proxy).openVault},
	{"spool", (*Proxy).openSpool},
	{"counts", (*Proxy).openCounting},
	{"issuers", (*Proxy).openIssuers},
	{"quarantine", (*Proxy).openQuarantine},
	{"checklist", (*Proxy).openChecklist},
	{"console", (*Proxy).openConsole},
	{"directories", (*Proxy).openDirectories},
	{"keeper", (*Proxy).openKeeper},
	{"reports", (*Proxy).openReports},
	{"lists", (*Proxy).openLists},
	{"suspensions", (*Proxy).openGuard},
	{"learning", (*Proxy).openLearner},
}

// A service is a part of the running proxy. It has those of the functions that it needs.
type service struct {
	// apply gets each configuration just before it is in force, the first one too.
	apply func(next *site.State)
	// run works in the background from the start on. ctx ends after the last session; the stop waits for run.
	run func(ctx context.Context)
	// ready returns why mail must wait at the start, or nil. It is polled.
	ready func() error
	// start is called once, when all are ready, before the first session.
	start func(ctx context.Context)
	// stop is called when every run has returned.
	stop func()

	// problems returns lines for the status page.
	problems func() []console.Problem
	// report adds servers, engines or stores to that page, with their problems.
	report func(context.Context, *report)
	// gauges writes to /metrics. Each name needs a line in metricDocs.
	gauges func(io.Writer)
	// memory returns the octets that the service may hold, for Go's memory limit.
	memory func(site.Config) int64
}

func (p *Proxy) openServices(conf site.Config) error {
	for _, r := range table {
		s, err := r.open(p, conf)
		if err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
		p.services = append(p.services, s)
	}
	return nil
}

// use builds the modules of a valid configuration, and puts it in force. Running transactions keep the old one.
func (p *Proxy) use(conf site.Config) (state *site.State, err error) {
	chains, err := p.buildChains(conf)
	if err != nil {
		return nil, err
	}
	err = p.site.Use(conf, chains, func(next *site.State) {
		for _, s := range p.services {
			if s.apply != nil {
				s.apply(next)
			}
		}
		state = next
		p.limitMemory(next)
		succeed(p.site.State(), next) // last, as it retires the modules in force
	})
	if err != nil {
		chains.Stop()
		return nil, err
	}
	p.modules.host.Use(chains.Plugins)
	return state, nil
}

// readyEvery is how often a starting process checks whether it has all data: every 10 ms.
const readyEvery = 10 * time.Millisecond

// enter gets the data of the old process, if there is one, and of the other pods, and starts the services. It returns
// when it has all data, after about 30 s at the latest, or when ctx ends.
func (p *Proxy) enter(ctx context.Context, running *sync.WaitGroup, failed func(error)) {
	if err := p.from.Learn(p.pod.Peer); err != nil {
		p.log.Warn("what the older process remembers is not known here", "reason", err)
	}
	p.pod.join(failed)
	for _, s := range p.services {
		if s.run != nil {
			running.Go(func() { s.run(ctx) })
		}
	}
	if p.pod.Ready() != nil {
		p.log.Info("first learns what the other pods know; connections wait until then, 15 s at the most")
	}
	for err := p.checkReady(); err != nil; err = p.checkReady() {
		p.notReady("starting: " + err.Error())
		if !pace.Sleep(ctx, readyEvery) {
			return
		}
	}
	for _, s := range p.services {
		if s.start != nil {
			s.start(ctx)
		}
	}
}

// checkReady returns why the first service that is not ready is not.
func (p *Proxy) checkReady() error {
	for _, s := range p.services {
		if s.ready != nil {
			if err := s.ready(); err != nil {
				return err
			}
		}
	}
	return nil
}

// whileServing returns a run that waits until the listeners accept.
func (p *Proxy) whileServing(run func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		select {
		case <-p.serving:
		case <-ctx.Done():
		}
		select {
		case <-p.serving: // also if ctx has ended, as run may have to save what sessions have left
			run(ctx)
		default:
		}
	}
}

func (p *Proxy) stopServices() {
	for _, s := range slices.Backward(p.services) {
		if s.stop != nil {
			s.stop()
		}
	}
}
