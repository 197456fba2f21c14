package quarantine

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"sluice/cluster"
	"sluice/internal/cluster/numbering"
	"sluice/internal/cluster/shard"
)

const (
	// logbookCall is the kind of the calls by which pods exchange pages. Call and answer are an
	// exchange, in JSON.
	logbookCall    = numbering.LogbookCall
	exchangeFormat = 1
	// pagesAtOnce is the largest number of pages in one call or answer: 128, about 1.4 MB.
	pagesAtOnce = 128
	// maxMisses is the number of calls in a row that a pod may leave unanswered: 2. Then it is sent no
	// more pages until it calls or answers again, or each digest would wait for it.
	maxMisses = 2
)

// An exchange is a call about the logbook, or its answer.
type exchange struct {
	Format int       `json:"format"`
	Pod    string    `json:"pod"`
	Since  time.Time `json:"since"`
	Pages  [][]byte  `json:"pages,omitempty"`
	// Fetch asks for the pages that are not in Have, or are longer than it says.
	Fetch bool           `json:"fetch,omitempty"`
	Have  map[uint64]int `json:"have,omitempty"`
	// Crew is, in an answer, the crew of the round that the pod is in. Empty: it is in none.
	Crew shard.Pods `json:"crew,omitempty"`
	// Started is, in an answer, when the pod began its rounds. Zero: not yet.
	Started time.Time `json:"started,omitzero"`
	// Request asks a scout for the caller's Share. A pod that cannot be one answers without.
	Request *shareRequest `json:"request,omitempty"`
	Share   *podShare     `json:"share,omitempty"`
}

// contacts is what a pod knows of the other pods that keep a logbook, and what it tells them.
type contacts struct {
	mu      sync.Mutex     // guards the rest
	misses  map[string]int // unanswered calls in a row, for each pod that has ever called or answered
	crew    shard.Pods     // of this pod's round; nil: it is in none
	started time.Time      // rounds.started
}

func (c *contacts) setStarted(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.started = t
}

func (c *contacts) setCrew(all shard.Pods) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.crew = all
}

func (c *contacts) heard(pod string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.misses == nil {
		c.misses = map[string]int{}
	}
	c.misses[pod] = 0
}

// missed counts an unanswered call, and reports whether the pod is known to keep a logbook.
func (c *contacts) missed(pod string) (known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, known = c.misses[pod]
	if known {
		c.misses[pod]++
	}
	return known
}

// answering returns the members that answer calls about the logbook, and forgets pods that have gone.
func (c *contacts) answering(members []cluster.Member) (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for pod, n := range c.misses {
		if !slices.ContainsFunc(members, func(m cluster.Member) bool { return m.Name == pod }) {
			delete(c.misses, pod)
		} else if n < maxMisses {
			names = append(names, pod)
		}
	}
	return names
}

// encodeExchange completes an exchange with what each one has, and returns its JSON.
func (d *Desk) encodeExchange(e exchange, pages []page) []byte {
	e.Format, e.Pod, e.Since = exchangeFormat, d.Pods.Members()[0].Name, d.logbook.extend(d.Now())
	for i := range pages {
		e.Pages = append(e.Pages, pages[i].append(nil))
	}
	body, _ := json.Marshal(e) // fails only after the year 9999, and nil is no answer
	return body
}

// mergeExchange adds what another pod has sent to the logbook. ok is false if it is not understood.
func (d *Desk) mergeExchange(body []byte) (e exchange, ok bool) {
	if json.Unmarshal(body, &e) != nil || e.Format != exchangeFormat {
		return exchange{}, false
	}
	for _, b := range e.Pages {
		p, err := readPage(b)
		if err != nil {
			return exchange{}, false
		}
		d.logbook.merge(p)
	}
	d.logbook.extend(e.Since)
	d.contacts.heard(e.Pod)
	return e, true
}

// answerLogbook handles a logbookCall.
func (d *Desk) answerLogbook(_ context.Context, body []byte) []byte {
	call, ok := d.mergeExchange(body)
	if !ok {
		return nil
	}
	// First the crew, then the pages: if the round ends in between, the caller must not miss both.
	d.contacts.mu.Lock()
	answer := exchange{Crew: d.contacts.crew, Started: d.contacts.started}
	d.contacts.mu.Unlock()
	if call.Request != nil {
		answer.Share = d.answerRequest(call.Pod, call.Request)
	}
	var lacking []page
	if call.Fetch {
		lacking = slices.DeleteFunc(d.logbook.all(), func(p page) bool {
			n, has := call.Have[p.id]
			return has && n >= len(p.keys)
		})
	}
	return d.encodeExchange(answer, lacking[:min(len(lacking), pagesAtOnce)])
}

// A survey is what a pod finds out about the others before a round.
type survey struct {
	silent bool // one did not answer: pages may be missing
	rival  bool // one is in a round with another crew, so its mailboxes may be among ours

	older   shard.Pods           // those of a version without a logbook
	started map[string]time.Time // of the others that have begun their rounds
}

// olderHad reports whether a mailbox was assigned to a pod without a logbook at a time.
func (s *survey) olderHad(mailbox string, at time.Time) bool {
	then := slices.Clone(s.older)
	for pod, started := range s.started {
		if started.Add(joinTime).Before(at) {
			then = append(then, pod)
		}
	}
	return slices.ContainsFunc(s.older, func(pod string) bool { return assigns(then, mailbox, pod) })
}

// fetchFromPods gets the pages that other pods have. It asks one after the other, so that each page
// travels once.
func (d *Desk) fetchFromPods(ctx context.Context, own shard.Pods) (s survey) {
	s.started = map[string]time.Time{}
	for _, m := range d.Pods.Members()[1:] {
		answer, ok := d.fetchFromPod(ctx, m.Name)
		if !ok {
			answer, ok = d.fetchFromPod(ctx, m.Name) // a busy pod drops calls
		}
		switch {
		case ok:
			s.rival = s.rival || len(answer.Crew) > 0 && !slices.Equal(answer.Crew, own)
			if !answer.Started.IsZero() {
				s.started[m.Name] = answer.Started
			}
		case d.contacts.missed(m.Name) || m.State == cluster.Unreachable:
			s.silent = true
		default:
			s.older = append(s.older, m.Name)
		}
	}
	return s
}

// fetchFromPod gets the pages that a pod has, and returns its last answer.
func (d *Desk) fetchFromPod(ctx context.Context, pod string) (answer exchange, ok bool) {
	for {
		ok = false
		for _, body := range d.pods.Call(ctx, logbookCall, d.encodeExchange(exchange{Fetch: true, Have: d.logbook.lengths()}, nil), pod) {
			answer, ok = d.mergeExchange(body)
		}
		if !ok || len(answer.Pages) < pagesAtOnce {
			return answer, ok
		}
	}
}

// sendToPods passes pages to the other pods, and reports whether one of them has confirmed all.
func (d *Desk) sendToPods(ctx context.Context, pages []page) (confirmed bool) {
	to := d.contacts.answering(d.Pods.Members())
	for some := range slices.Chunk(pages, pagesAtOnce) {
		if len(to) == 0 {
			return false
		}
		var answered []string
		for m, body := range d.pods.Call(ctx, logbookCall, d.encodeExchange(exchange{}, some), to...) {
			if _, ok := d.mergeExchange(body); ok {
				answered = append(answered, m.Name)
			} else {
				d.contacts.missed(m.Name)
			}
		}
		to = answered
	}
	return len(to) > 0
}
