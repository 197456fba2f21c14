package tracking

import (
	"context"
	"encoding/json"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/internal/pace"
)

// Pods are the other pods. A *cluster.Peer implements it.
type Pods interface {
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	Handle(kind byte, f func(ctx context.Context, body []byte) []byte)
}

// Kinds of calls between pods.
const (
	searchCall = numbering.SearchCall
	roomCall   = numbering.RoomCall
	takeCall   = numbering.TakeCall
	eraseCall  = numbering.EraseCall
)

// A Log searches the memory of all pods, and the stores.
type Log struct {
	ring    *Ring
	pods    Pods
	archive *Archive
	leaving atomic.Bool // HandOver was called: this pod takes no segments any more
}

// A Result is one page of search results.
type Result struct {
	Mail []Outcome // the newest first
	// Counts is the number of outcomes by Ending, regardless of Query.Verdict, Shadow, Would and Shown. Without
	// Query.Attempts, each pod counts the attempts of a held message once, and so do the stores. Our own mail
	// is not counted. Nil unless Query.Count was set.
	Counts map[Ending]int
	// Shadowed is how many of those Query.Shadow finds.
	Shadowed int
	// Forecasts is how many of them Query.Would finds, for each Ending.
	Forecasts map[Ending]int
	// Shown is how many of them Query.Shown finds, for each Ending, but without forwarded mail that is shown as
	// Delivered: that was counted when it came in.
	Shown map[Ending]int
	// CountedSince is set, with Uncounted, if Query.Depth has ended the counts. They have the mail from then on, and
	// may have some that is older.
	CountedSince time.Time
	// Uncounted means that the counts may be too low: the stores have more than can be read for one page, or a pod
	// or a store has not counted.
	Uncounted bool
	Pods      []Pod // this one first
	// Next is for Query.Next, or "" on the last page. Even a page without outcomes can have a
	// next one: reading older days from the stores can take too long for one page.
	Next string
	// Since is how far back the search got: this page and those before it have all matching outcomes
	// from then on, unless one of Pods did not answer. With Query.Attempts, which is for lists that people read, it is not
	// before the history begins.
	Since time.Time
	// Unfinished means that the page ends at Since for lack of time or by Query.Depth, not because it is full.
	Unfinished bool
}

// A Pod is a pod that was asked, or a store that did not answer.
type Pod struct {
	Name  string    `json:"name"`
	OK    bool      `json:"ok"`    // it answered in time
	Since time.Time `json:"since"` // when its memory begins; zero if it did not answer
}

// NewLog returns a Log that searches ring and all other pods, and answers their searches. pods is
// nil if there are no others, archive if there are no stores.
func NewLog(ring *Ring, pods Pods, archive *Archive) *Log {
	l := &Log{ring: ring, pods: pods, archive: archive}
	if pods != nil {
		pods.Handle(searchCall, l.answerSearch)
		pods.Handle(roomCall, l.answerRoom)
		pods.Handle(takeCall, l.answerTake)
		pods.Handle(eraseCall, l.answerErase)
	}
	return l
}

// Run stores new outcomes, tidies the stores and drops old segments, until ctx ends.
func (l *Log) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	if l.archive != nil {
		l.startArchive(ctx, &running)
	}
	tick := time.NewTicker(careEvery)
	defer tick.Stop()
	for {
		for _, in := range allSeries {
			r := l.ring.of(in)
			r.mu.Lock()
			r.forget()
			r.mu.Unlock()
		}
		if l.archive != nil {
			l.archive.held.dropUnused()
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// startArchive starts a tidier for each store and a flusher for each series, so that none waits for another.
func (l *Log) startArchive(ctx context.Context, running *sync.WaitGroup) {
	var tidiers []*tidier
	for i := range l.archive.Stores {
		t := newTidier(l, i)
		tidiers = append(tidiers, t)
		running.Go(func() { t.run(ctx) })
	}
	touch := func(f folder) {
		for _, t := range tidiers {
			t.touch(f)
		}
	}
	for _, in := range allSeries {
		f := &flusher{archive: l.archive, ring: l.ring.of(in), wrote: touch}
		running.Go(func() { f.run(ctx) })
	}
}

// careEvery is how often Run drops old segments: 1 minute.
const careEvery = time.Minute

// podTime is how long a search of this pod's own memory may take: 2 s, the time that the other pods
// have to answer.
const podTime = 2 * time.Second

// ask sends a question to all pods, this one included, and yields their answers as they arrive,
// this pod's last. An answer is nil if there is none.
func (l *Log) ask(ctx context.Context, kind byte, question any, own func(context.Context, []byte) []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		body, err := json.Marshal(question)
		if err != nil {
			body = nil // a number or time that JSON does not have: no pod can answer
		}
		ctx, cancel := context.WithTimeout(ctx, pace.Limit(podTime))
		defer cancel()
		mine := make(chan []byte, 1) // room for it if the caller stops reading
		go func() {
			var answer []byte
			defer func() {
				if recover() != nil { // a search must not end the program
					slog.Error("the history of messages could not be read", "reason", "panic")
				}
				mine <- answer
			}()
			answer = own(ctx, body)
		}()
		if l.pods != nil {
			for from, answer := range l.pods.Call(ctx, kind, body) {
				if !yield(from.Name, answer) {
					return
				}
			}
		}
		yield(l.ring.config.Pod, <-mine)
	}
}

// Search asks all pods at once, waits up to 2 s for them, and then searches older days in the
// stores for up to 4 s. Pages that follow each other by Result.Next neither skip nor repeat
// outcomes while new mail arrives. The error is ErrNext or that of ctx.
func (l *Log) Search(ctx context.Context, q Query) (Result, error) {
	l.resolve(&q)
	if q.Subject+q.MessageID != "" && len(q.Words)+len(q.Addresses) == 0 {
		q.Words = []string{noWord}
	}
	m, err := newSearch(&q, &l.ring.config)
	if err != nil {
		return Result{}, err
	}
	var result Result
	if q.Count {
		result.beginCounts()
	}
	found := page{limit: m.limit}
	var searched []int64
	var steps [][]byte
	repeated := map[string]int64{}
	remembered := int64(0) // since when all pods remember
	for name, body := range l.ask(ctx, searchCall, q, l.answerSearch) {
		var a answer
		if json.Unmarshal(body, &a) != nil || found.add(&a) != nil {
			result.Pods, result.Uncounted = append(result.Pods, Pod{Name: name}), q.Count
			continue
		}
		result.Pods = append(result.Pods, Pod{Name: name, OK: true, Since: time.UnixMilli(a.Since)})
		searched, remembered = append(searched, a.Serials...), max(remembered, a.Since)
		maps.Copy(repeated, a.Repeated)
		if q.Count {
			result.addCounts(&a)
			steps = append(steps, a.Steps)
		}
	}
	sortPods(result.Pods)
	if l.archive != nil {
		m.keys = l.ring.config.findKeys(m)
		if q.Count {
			stored, whole := l.archive.count(ctx, m, result.CountedSince, searched, &l.ring.config)
			result.addCounts(stored)
			steps = append(steps, stored.Steps)
			result.Uncounted, m.count = result.Uncounted || !whole, false
		}
		silent, unfinished := l.archive.search(ctx, m, &found, searched, &l.ring.config)
		result.Pods, result.Unfinished, remembered = append(result.Pods, silent...), unfinished, l.ring.config.oldest()
		if q.Attempts && len(q.IDs) == 0 && found.floor == nil && len(silent) == 0 {
			remembered = l.archive.findBeginning(ctx, m, result.Pods, l.ring.config.Now())
		}
	}
	result.Since = time.UnixMilli(max(m.since, remembered))
	if found.floor != nil {
		result.Since = time.UnixMilli(max(found.floor.at, remembered))
		result.Unfinished = result.Unfinished || *found.floor == position{at: found.depthEnd}
	}
	result.Mail, result.Next = found.mail, found.next()
	result.countOnce(steps)
	if q.Attempts {
		for i := range result.Mail {
			result.Mail[i].Steps = m.stepper.listSteps(&result.Mail[i], found.positions[i].id)
		}
	}
	for i := range result.Mail {
		if slices.Contains(m.idHashes, result.Mail[i].idHash) {
			result.Mail[i].MessageID = q.MessageID
		}
		if at, ok := repeated[result.Mail[i].ID]; ok {
			result.Mail[i].Repeated = time.UnixMilli(at)
		}
	}
	return result, ctx.Err()
}

// sortPods moves this pod, which answers last, to the front, and sorts the others by name.
func sortPods(pods []Pod) {
	last := len(pods) - 1
	own := pods[last]
	copy(pods[1:], pods[:last])
	pods[0] = own
	slices.SortFunc(pods[1:], func(a, b Pod) int { return strings.Compare(a.Name, b.Name) })
}

func (l *Log) answerSearch(ctx context.Context, body []byte) []byte {
	var q Query
	if json.Unmarshal(body, &q) != nil {
		return nil
	}
	a, err := l.ring.search(ctx, &q)
	if err != nil {
		return nil
	}
	text, err := json.Marshal(a)
	if err != nil {
		panic(err) // an answer has only numbers and bytes
	}
	return text
}

// Get returns the outcome with an id, or nil if there is none that one of owners may see
// (Query.Owners). It also returns Result.Pods: if one of them did not answer, the outcome may still
// exist. Get searches all days in the stores, but for 15 s at most.
func (l *Log) Get(ctx context.Context, id string, owners ...string) (*Outcome, []Pod) {
	ctx, cancel := context.WithTimeout(ctx, getTimeout)
	defer cancel()
	q := Query{Owners: owners, IDs: []string{id}, Limit: 1}
	var pods []Pod // of all pages
	for {
		found, err := l.Search(ctx, q)
		if len(found.Mail) > 0 && found.Mail[0].ID == id {
			return &found.Mail[0], found.Pods
		}
		if err != nil && l.archive != nil { // time is up before the last day
			found.Pods = append(found.Pods, podsOf(namesOf(l.archive.Stores))...)
		}
		pods = joinPods(pods, found.Pods)
		q.Next = found.Next
		if err != nil || q.Next == "" {
			return nil, pods
		}
	}
}

// getTimeout bounds Get: 15 s, in which it reads some hundred segments more than Search.
const getTimeout = 15 * time.Second

// Recent is Get for anonymous visitors: it sees all owners' mail, but searches only the pods'
// memory, as stores are slow and may cost money.
func (l *Log) Recent(ctx context.Context, id string) (*Outcome, []Pod) {
	return (&Log{ring: l.ring, pods: l.pods}).Get(ctx, id, tenantOwner)
}
