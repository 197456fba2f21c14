package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"sluice/cluster"
	"sluice/console"
	"sluice/internal/cluster/numbering"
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

// engineWait is how long an antivirus engine may take for its status: 1 s, since another pod may wait for it.
const engineWait = time.Second

// report returns the report of this pod.
func (p *program) report(ctx context.Context) report {
	now := time.Now()
	r := report{Began: p.began}
	r.LastHour, r.Minute = p.traffic.last(now)
	say := func(soon bool, remedy, what string, args ...any) {
		r.Problems = append(r.Problems, console.Problem{What: fmt.Sprintf(what, args...), Remedy: remedy, Soon: soon})
	}
	state := p.state.Load()
	conf := state.conf
	if why := p.unready.Load(); why != nil {
		say(false, "Its log says what it waits for.", "It is not ready: %s", *why)
	}
	if !p.reloadOK.Load() {
		say(true, "Run \"sluice check-config\" on the file; the one before stays in force until it is mended.", "The configuration file has an error")
	}
	if conf.Shadow {
		say(true, "Take \"shadow: true\" out of the configuration when you have seen enough.", "Nothing is refused or marked: this is shadow mode")
	}
	if p.server.SendersHidden() {
		say(false, "Have the balancer pass on who connects: docs/howto/balancer.md.", "Nearly all mail comes from one private address, so nobody is judged by where he sends from")
	}
	for _, s := range p.server.Servers() {
		peer := console.Peer{Name: s.Address, Detail: "route " + s.Route, State: "Answers", OK: true}
		if s.Connections > 0 {
			peer.Value = strconv.Itoa(s.Connections)
		}
		if s.Private {
			peer.State, peer.OK = "Private address", false
			r.Problems = append(r.Problems, privateServer(s))
		} else if !s.Since.IsZero() {
			peer.State, peer.OK = "No answer", false
			say(false, "No mail is lost: it goes to the other servers of the route "+s.Route+", or waits with its senders. Start the server again, or remove it from the route.",
				"%s has not answered since %s", s.Address, s.Since.UTC().Format("15:04 UTC"))
		}
		r.Servers = append(r.Servers, peer)
	}
	r.Problems = slices.Concat(r.Problems, p.nameServerProblems(), p.quietProblems(conf))
	if state.engines != nil {
		ctx, cancel := context.WithTimeout(ctx, engineWait)
		defer cancel()
		for _, e := range state.engines.Check(ctx) {
			peer := console.Peer{Name: e.Engine, Detail: e.Address, State: cmp.Or(e.Found, "Answers"), OK: e.Works}
			if !e.Works {
				peer.State = "No answer"
				say(false, "Start it again. Until then, mail is treated as on_failure says.", "The antivirus engine %s does not work: %s", e.Engine, e.Problem)
			}
			r.Engines = append(r.Engines, peer)
		}
	}
	for i, certs := range conf.Certificates {
		for _, c := range certs {
			if left := c.Leaf.NotAfter.Sub(now); left < certificateWarning {
				say(left > 0, "Renew it. The new files are loaded automatically.", "The certificate of listener %s ends on %s", conf.Listeners[i].Name, c.Leaf.NotAfter.Format(time.DateOnly))
			}
		}
	}
	if p.campaigns != nil {
		p.campaigns.feeds.Ages(func(feed string, seconds float64) {
			if math.IsInf(seconds, 1) || seconds > staleFeed.Seconds() {
				say(true, "The log says why it cannot be read. Its earlier content is still in use.", "The feed %s could not be updated", feed)
			}
		})
	}
	r.Problems = append(r.Problems, p.index.checkServers(state)...)
	r.Problems = append(r.Problems, p.pod.redisProblems()...)
	r.Problems = slices.Concat(r.Problems, conf.signingProblems(), encryptionProblems(conf.Ciphers, now))
	r.Problems = append(r.Problems, p.guardProblems()...)
	r.Problems = append(r.Problems, p.directoryProblems()...)
	r.Problems = append(r.Problems, conf.pluginProblems(now)...)
	p.reportStores(conf, &r)
	r.Problems = append(r.Problems, p.shelving.problems(now)...)
	r.Problems = append(r.Problems, p.issuerProblems()...)
	return r
}

const (
	// certificateWarning is when an expiring certificate is reported: 14 days before its end.
	// Automatic renewal happens earlier.
	certificateWarning = 14 * 24 * time.Hour
	// staleFeed is the age at which a feed is reported: one hour.
	staleFeed = time.Hour
)

// answerStatus returns the report of this pod to another.
func (p *program) answerStatus(ctx context.Context, _ []byte) []byte {
	b, err := json.Marshal(p.report(ctx))
	if err != nil {
		return nil // the other pod reports that there is no answer
	}
	return b
}

// Status implements console.Site.
func (s site) Status(ctx context.Context) console.Status {
	members := s.pod.Members()
	all := console.Status{Problems: []console.Problem{}, Pods: []console.Pod{}, Servers: []console.Peer{}, Engines: []console.Peer{}, Stores: []console.Peer{}}
	all.Restart, all.Layers = s.conf().describeLoss(), s.conf().describeLayers()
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
			What: fmt.Sprintf("Only %d of %d pods are there", len(members), n), Remedy: missingPodsRemedy(s.conf()),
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
