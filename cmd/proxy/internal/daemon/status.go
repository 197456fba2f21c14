package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"sluice/cluster"
	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/internal/cluster/numbering"
	"sluice/internal/filter/learning"
)

// statusCall is the kind of the request for a pod's report.
const statusCall = numbering.StatusCall

// A report is the state of a pod and of the servers, engines and stores that it uses.
type report struct {
	Problems []console.Problem
	Servers  []console.Peer
	Engines  []console.Peer
	Stores   []console.Peer
	Began    time.Time
	LastHour int // messages
	Minute   int // messages of the last whole minute
}

// report returns the report of this pod.
func (p *Proxy) report(ctx context.Context) report {
	r := report{Began: p.began}
	r.LastHour, r.Minute = p.recorder.traffic.last(time.Now())
	if why := p.unready.Load(); why != nil {
		r.say(false, "Its log says what it waits for.", "It is not ready: %s", *why)
	}
	if !p.reloadOK.Load() {
		r.say(true, "Run \"sluice check-config\" on the file; the one before stays in force until it is fixed.", "The configuration file has an error")
	}
	reportGaps(p.site.Config().Loaded, p.site.Policy(), &r)
	for _, s := range p.services {
		if s.problems != nil {
			r.Problems = append(r.Problems, s.problems()...)
		}
		if s.report != nil {
			s.report(ctx, &r)
		}
	}
	return r
}

// say adds a problem.
func (r *report) say(soon bool, remedy, what string, args ...any) {
	r.Problems = append(r.Problems, console.Problem{What: fmt.Sprintf(what, args...), Remedy: remedy, Soon: soon})
}

// A statusPage joins the reports of all pods.
type statusPage struct {
	report  func(context.Context) report // of this pod
	site    *site.Site
	pod     *pod
	learner *learning.Learner
}

func newStatusPage(own func(context.Context) report, here *site.Site, pod *pod, learner *learning.Learner) *statusPage {
	s := &statusPage{own, here, pod, learner}
	pod.Handle(statusCall, s.answerStatus)
	return s
}

// answerStatus returns the report of this pod to another.
func (s *statusPage) answerStatus(ctx context.Context, _ []byte) []byte {
	b, err := json.Marshal(s.report(ctx))
	if err != nil {
		return nil // the other pod reports that there is no answer
	}
	return b
}

// gatherStatus returns the reports of all pods as one.
func (s *statusPage) gatherStatus(ctx context.Context) console.Status {
	members := s.pod.Members()
	all := console.Status{Problems: []console.Problem{}, Pods: []console.Pod{}, Servers: []console.Peer{}, Engines: []console.Peer{}, Stores: []console.Peer{}}
	all.Restart, all.Layers = describeLoss(s.site.Config()), describeLayers(s.site.Config(), s.learner)
	all.Layers = append(all.Layers, describeMoves(s.pod))
	all.Layers = append(all.Layers, describeSecondFactor(s.site)...)
	all.Layers = append(all.Layers, describeSTARTTLS(s.site.Config())...)
	add := func(m cluster.Member, r *report) {
		pod := console.Pod{Name: m.Name, Address: m.Address, OK: r != nil}
		if r == nil {
			all.Problems = append(all.Problems, console.Problem{
				What: m.Name + " does not answer the other pods", Remedy: "The other pods handle its mail. Its log may say why. Until it answers, messages that it handled may be missing under Mail.",
			})
			all.Pods = append(all.Pods, pod)
			return
		}
		pod.Since, pod.PerMinute = r.Began, r.Minute
		all.Pods = append(all.Pods, pod)
		all.LastHour += r.LastHour
		for _, p := range r.Problems {
			if same := slices.IndexFunc(all.Problems, func(q console.Problem) bool { return q.What == p.What }); same >= 0 {
				all.Problems[same].Pod = "" // of several pods
				continue
			}
			if len(members) > 1 {
				p.Pod = m.Name
			}
			all.Problems = append(all.Problems, p)
		}
		all.Servers, all.Engines, all.Stores = merge(all.Servers, r.Servers), merge(all.Engines, r.Engines), merge(all.Stores, r.Stores)
	}
	own := s.report(ctx)
	add(members[0], &own)
	for m, answer := range s.pod.Call(ctx, statusCall, nil) {
		if m.Name == cluster.Unknown {
			continue // no pod: the fault of Redis is among the problems
		}
		var r report
		if answer == nil || json.Unmarshal(answer, &r) != nil {
			add(m, nil)
			continue
		}
		add(m, &r)
	}
	if n := s.pod.Expected(); n > len(members) {
		all.Problems = append(all.Problems, console.Problem{
			What: fmt.Sprintf("Only %d of %d pods are there", len(members), n), Remedy: missingPodsRemedy(s.site.Config()),
		})
	}
	for _, m := range members[1:] {
		if !m.SameConfig(members[0]) {
			all.Problems = append(all.Problems, console.Problem{
				What: "Not all pods have the same configuration", Remedy: "\"sluice cluster status\" shows which differ. Give them the same file and reload.", Soon: true,
			})
			break
		}
	}
	slices.SortStableFunc(all.Problems, func(a, b console.Problem) int {
		switch {
		case a.Soon == b.Soon:
			return 0
		case a.Soon:
			return 1
		}
		return -1
	})
	return all
}

// merge returns the peers of all and more, each once. A peer that one pod cannot reach is not OK.
func merge(all, more []console.Peer) []console.Peer {
	for _, p := range more {
		at := slices.IndexFunc(all, func(q console.Peer) bool { return q.Name == p.Name && q.Detail == p.Detail })
		switch {
		case at < 0:
			all = append(all, p)
		case !p.OK:
			all[at] = p
		}
	}
	return all
}
