package quarantine

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/shard"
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
	// Request asks a scout for the caller's Share. A pod that cannot be one answers without.
	Request *shareRequest `json:"request,omitempty"`
	Share   *podShare     `json:"share,omitempty"`
}

// contacts is what a pod knows of the other pods, and what it tells them.
type contacts struct {
	mu     sync.Mutex     // guards the rest
	misses map[string]int // unanswered calls in a row, by pod
	crew   shard.Pods     // of this pod's round; nil: it is in none
}

func (c *contacts) setCrew(all shard.Pods) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.crew = all
}

func (c *contacts) heard(pod string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.misses, pod)
}

func (c *contacts) missed(pod string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.misses[pod]++
}

// answering returns those of the other pods that answer calls about the logbook, and forgets pods that have gone.
func (c *contacts) answering(others []cluster.Member) (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	present := map[string]int{}
	for _, m := range others {
		present[m.Name] = c.misses[m.Name]
		if present[m.Name] < maxMisses {
			names = append(names, m.Name)
		}
	}
	c.misses = present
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
	answer := exchange{Crew: d.contacts.crew}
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
}

// fetchFromPods gets the pages that other pods have. It asks one after the other, so that each page
// travels once.
func (d *Desk) fetchFromPods(ctx context.Context, own shard.Pods) (s survey) {
	for _, m := range d.Pods.Members()[1:] {
		answer, ok := d.fetchFromPod(ctx, m.Name)
		if !ok {
			answer, ok = d.fetchFromPod(ctx, m.Name) // a busy pod drops calls
		}
		if !ok {
			d.contacts.missed(m.Name)
			s.silent = true
		} else if len(answer.Crew) > 0 && !slices.Equal(answer.Crew, own) {
			s.rival = true
		}
	}
	return s
}

// fetchFromPod gets the pages that a pod has, and returns its last answer.
func (d *Desk) fetchFromPod(ctx context.Context, pod string) (answer exchange, ok bool) {
	for {
		ok = false
		for _, body := range d.Pods.Call(ctx, logbookCall, d.encodeExchange(exchange{Fetch: true, Have: d.logbook.lengths()}, nil), pod) {
			answer, ok = d.mergeExchange(body)
		}
		if !ok || len(answer.Pages) < pagesAtOnce {
			return answer, ok
		}
	}
}

// sendToPods passes pages to the other pods, and reports whether one of them has confirmed all.
func (d *Desk) sendToPods(ctx context.Context, pages []page) (confirmed bool) {
	to := d.contacts.answering(d.Pods.Members()[1:])
	for some := range slices.Chunk(pages, pagesAtOnce) {
		if len(to) == 0 {
			return false
		}
		var answered []string
		for m, body := range d.Pods.Call(ctx, logbookCall, d.encodeExchange(exchange{}, some), to...) {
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
