package daemon

import (
	"context"
	"fmt"
	"io"
	"sync"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/internal/store/storemark"
	"sluice/internal/store/storewatch"
	"sluice/store"
	"sluice/store/seal"
)

// openStores sets p.stores with their marks, the keys that seal what they get, and p.clock. All requests are watched.
func (p *Proxy) openStores(conf site.Config) (service, error) {
	key := p.pod.Key("console")
	p.keys = seal.New(key[:])
	if len(conf.Console.Secret) > 0 {
		p.keys = seal.New(consoleSecrets(conf)...)
	}
	open := p.options.OpenStore
	if open == nil {
		open = assemble.OpenStore
	}
	p.clock = storemark.NewClock(p.options.Now)
	marking := storemark.Config{Clock: p.clock, Log: p.log}
	if conf.HasVault() {
		marking.Parts = storemark.Vault
	}
	p.marks = storemark.NewSet(marking)
	var watched []*storewatch.Store
	var all []store.Store
	for i, c := range conf.Stores {
		s, err := open(&conf.Stores[i])
		if err != nil {
			return service{}, fmt.Errorf("%s: %w", c.Name, err) // its ca has changed since the configuration was checked
		}
		watched = append(watched, storewatch.Watch(s, p.log))
		all = append(all, p.marks.Add(watched[i], s))
	}
	p.stores = store.NewSet(all...)
	return service{
		run: func(ctx context.Context) {
			var running sync.WaitGroup
			for _, s := range watched {
				running.Go(func() { s.Run(ctx) })
			}
			p.marks.Run(ctx)
			running.Wait()
		},
		stop: p.marks.Leave,
		report: func(_ context.Context, r *report) {
			p.reportStores(watched, r)
			p.reportDoubts(r)
		},
		gauges: func(w io.Writer) {
			p.writeStoreGauges(w, watched)
			p.writeDoubtGauges(w)
		},
	}, nil
}

func consoleSecrets(conf site.Config) (secrets [][]byte) {
	for _, s := range conf.Console.Secret {
		secrets = append(secrets, []byte(s))
	}
	return secrets
}

// reportStores adds the stores, and what is wrong with them, to a pod's report.
func (p *Proxy) reportStores(watched []*storewatch.Store, r *report) {
	works := p.site.Book().Works()
	for i, c := range p.site.Config().Stores {
		since, err := watched[i].Failure()
		if err != nil && works[c.Name] { // else the book has named the store
			r.Problems = append(r.Problems, console.Problem{
				What:   fmt.Sprintf("The store %s has failed since %s: %s.", c.Name, since.UTC().Format("2 January 15:04 UTC"), err),
				Remedy: storewatch.Remedy(err),
			})
		}
		peer := console.Peer{Name: c.Name, Detail: string(c.URL), State: "In use", OK: err == nil && works[c.Name]}
		if c.Bucket != "" {
			peer.Detail += ", " + c.Bucket
		}
		if !p.marks.Stores()[i].State().Empty.IsZero() {
			peer.State = "In use; it was empty at the start"
		}
		if !peer.OK {
			peer.State = "Does not work"
		}
		r.Stores = append(r.Stores, peer)
	}
}

// describeLoss says what is gone once all pods have stopped, or returns "" if there are stores.
func describeLoss(c site.Config) string {
	const people = "what people have changed, releases, the list of quarantined mail"
	lost := people + ", the history, reports, what is learned, lists made by command, and what is known of senders (greylisting, reputation)"
	when := "A restart"
	switch {
	case len(c.Stores) > 0:
		return ""
	case c.Cluster.Redis != "":
		when, lost = "Stopping all pods at once", people+", and the history"
	case len(c.Cluster.Peers) > 0:
		when = "Stopping all pods at once"
	}
	return when + " loses " + lost + ". No mail is lost. To keep them, name a folder or a bucket under stores: docs/install.md#add-a-store."
}

func (p *Proxy) writeStoreGauges(w io.Writer, watched []*storewatch.Store) {
	works := p.site.Book().Works()
	for _, s := range watched {
		failing := uint64(0)
		if _, err := s.Failure(); err != nil || !works[s.Name()] {
			failing = 1
		}
		metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_store_failing{store=%q}", s.Name()), failing)
	}
}
