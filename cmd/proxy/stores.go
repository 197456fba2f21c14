package main

import (
	"fmt"
	"io"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cmd/proxy/internal/assemble"
	"sluice/console"
	"sluice/internal/store/memstore"
	"sluice/internal/store/storewatch"
	"sluice/store"
)

// openStores sets p.stores. All its requests are watched.
func (p *program) openStores(conf *loaded) error {
	var all []store.Store
	for i, c := range conf.Stores {
		s, err := assemble.OpenStore(&conf.Stores[i])
		if c.URL == demoStoreURL {
			s, err = memstore.New(c.Name, demoRoom), nil
		}
		if err != nil {
			return fmt.Errorf("store %s: %w", c.Name, err) // its ca has changed since the configuration was checked
		}
		watched := storewatch.Watch(s, p.log)
		p.watched, all = append(p.watched, watched), append(all, watched)
	}
	p.stores = store.NewSet(all...)
	return nil
}

// reportStores adds the stores, and what is wrong with them, to a pod's report.
func (p *program) reportStores(conf *loaded, r *report) {
	for _, one := range p.book.Problems() {
		r.Problems = append(r.Problems, console.Problem{What: one.What, Remedy: one.Remedy})
	}
	r.Problems = append(r.Problems, p.keeper.problems()...)
	r.Problems = append(r.Problems, p.listLearningProblems()...)
	works := p.book.Works()
	for i, c := range conf.Stores {
		since, err := p.watched[i].Failure()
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
		if !peer.OK {
			peer.State = "Does not work"
		}
		r.Stores = append(r.Stores, peer)
	}
}

// describeLoss says what is gone once all pods have stopped, or returns "" if there are stores.
func (c *loaded) describeLoss() string {
	const people = "what people have changed, releases, the list of held mail"
	lost := people + ", the history, reports, lists made by command, and what is known of senders (greylisting, reputation)"
	when := "A restart"
	switch {
	case len(c.Stores) > 0:
		return ""
	case c.Cluster.Redis != "":
		when, lost = "Stopping all pods at once", people+", and the history"
	case len(c.Cluster.Peers) > 0:
		when = "Stopping all pods at once"
	}
	return when + " loses " + lost + ". No mail is lost. To keep them, name a folder or a bucket under stores: docs/operate/stores.md."
}

func (p *program) writeStoreGauges(w io.Writer) {
	works := p.book.Works()
	for _, s := range p.watched {
		failing := uint64(0)
		if _, err := s.Failure(); err != nil || !works[s.Name()] {
			failing = 1
		}
		metrics.WriteGaugeUint64(w, fmt.Sprintf("sluice_store_failing{store=%q}", s.Name()), failing)
	}
}
