package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/cluster/store/storemark"
	"sluice/cluster/store/storewatch"
	"sluice/console/backend"
	"sluice/daemon/assemble"
	"sluice/daemon/site"
	"sluice/policy/problem"
)

// A storage has the stores with their marks, and the keys that seal what they get. All requests are watched.
type storage struct {
	store.Set           // has none unless the operator names some
	keys      seal.Keys // of links and stores
	marks     *storemark.Set
	clock     *storemark.Clock // for all that expires
	watched   []*storewatch.Store
	isOldSite bool // see isConfigOld
}

func openStores(conf site.Config, o Options, pod *pod, log *slog.Logger) (*storage, error) {
	key := pod.Key("console")
	st := &storage{keys: seal.New(key[:]), isOldSite: isConfigOld(locateFile(o.Source), time.Now())}
	if len(conf.Console.Secret) > 0 {
		st.keys = seal.New(consoleSecrets(conf)...)
	}
	open := o.OpenStore
	if open == nil {
		open = assemble.OpenStore
	}
	st.clock = storemark.NewClock(o.Now)
	marking := storemark.Config{Clock: st.clock, Log: log}
	if conf.HasVault() {
		marking.Parts = storemark.Vault
	}
	st.marks = storemark.NewSet(marking)
	var all []store.Store
	for i, c := range conf.Stores {
		s, err := open(&conf.Stores[i])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.Name, err) // its ca has changed since the configuration was checked
		}
		st.watched = append(st.watched, storewatch.Watch(s, log))
		all = append(all, st.marks.Add(st.watched[i], s))
	}
	st.Set = store.NewSet(all...)
	return st, nil
}

// A storeStatus says what is wrong with the stores and the clock, and takes an operator's word on them.
type storeStatus struct {
	*storage
	site     *site.Site
	shelving *shelving

	expectsData atomic.Bool // see noteStart
}

func watchStores(stores *storage, here *site.Site, shelving *shelving) (*storeStatus, service) {
	st := &storeStatus{storage: stores, site: here, shelving: shelving}
	return st, service{
		run: func(ctx context.Context) {
			var running sync.WaitGroup
			for _, s := range st.watched {
				running.Go(func() { s.Run(ctx) })
			}
			st.marks.Run(ctx)
			running.Wait()
		},
		stop: st.marks.Leave,
		report: func(_ context.Context, r *report) {
			st.reportStores(r)
			st.reportDoubts(r)
		},
		gauges: func(w io.Writer) {
			st.writeStoreGauges(w)
			st.writeDoubtGauges(w)
		},
	}
}

func consoleSecrets(conf site.Config) (secrets [][]byte) {
	for _, s := range conf.Console.Secret {
		secrets = append(secrets, []byte(s))
	}
	return secrets
}

// reportStores adds the stores, and what is wrong with them, to a pod's report.
func (st *storeStatus) reportStores(r *report) {
	works := st.site.Book().Works()
	for i, c := range st.site.Config().Stores {
		since, err := st.watched[i].Failure()
		if err != nil && works[c.Name] { // else the book has named the store
			r.Problems = append(r.Problems, problem.Problem{
				Code: problem.StoreFailing, Subject: c.Name, Since: since,
				What:   fmt.Sprintf("The store %s has failed since %s: %s.", c.Name, since.UTC().Format("2 January 15:04 UTC"), err),
				Remedy: storewatch.Remedy(err),
			})
		}
		if shortage := st.watched[i].Shortage(); shortage != "" && err == nil {
			r.say(problem.StoreFilling, c.Name, "Make room, or keep less. Once it is full, nothing can be stored, and a mail server on the same disk defers all mail.",
				"The disk of the store %s is nearly full: %s", c.Name, shortage)
		}
		peer := backend.Peer{Name: c.Name, Detail: string(c.URL), State: "In use", OK: err == nil && works[c.Name]}
		if c.Bucket != "" {
			peer.Detail += ", " + c.Bucket
		}
		if !st.marks.Stores()[i].State().Empty.IsZero() {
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
	when, remedy := "Stopping all pods at once", "name a bucket under stores"
	switch {
	case len(c.Stores) > 0:
		return ""
	case c.Cluster.Redis != "":
		lost = people + ", and the history"
	case len(c.Cluster.Peers) == 0:
		when, remedy = "A restart", `run "sluice setup --store=settings --apply", or without systemd name a folder or a bucket under stores`
	}
	return when + " loses " + lost + ". No mail is lost. To keep them, " + remedy + ": docs/install.md#add-a-store."
}

func (st *storeStatus) writeStoreGauges(w io.Writer) {
	works := st.site.Book().Works()
	for _, s := range st.watched {
		_, err := s.Failure()
		writeFlag(w, fmt.Sprintf("sluice_store_failing{store=%q}", s.Name()), err != nil || !works[s.Name()])
	}
}
