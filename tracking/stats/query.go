package stats

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"sluice/cluster/numbering"
	"sluice/cluster/store"
	"sluice/cluster/store/sealed"
	"sluice/internal/pace"
)

const (
	// listTime is how long Read waits for the stores' lists: 3 s. A store that hangs takes all of it.
	listTime = 3 * time.Second
	// readTime is how long Read may take in all: 15 s.
	readTime = 15 * time.Second
)

// A Result has the counts of all pods and stores.
type Result struct {
	Tables map[string]Table // by period; each that was asked for is there
	// Since is when counting began. Without stores it is the latest start of a pod.
	Since time.Time
	// Silent has the pods and stores that did not answer, sorted. Lost means that stored counts are
	// missing or do not open. Either way the numbers may be too low.
	Silent []string
	Lost   bool
}

// Sum returns one row of the tables, added up.
func Sum(row string, tables ...Table) *Row {
	sum := new(Row)
	for _, t := range tables {
		if r := t[row]; r != nil {
			sum.Add(r)
		}
	}
	return sum
}

// A question asks a pod for its own counts, without those that the asker has.
type question struct {
	Version int
	Periods []string
	Rows    Selection
	Covers  map[string]int
}

type answer struct {
	Rows map[string]packed // by period
	// After has for each series the number after which Rows have all its batches.
	After map[string]int
	Began int64
	Since int64
}

// Read returns the selected rows of some days, or of some months. Its work grows with the number of
// periods, pods and rows, but not with the amount of mail.
func (c *Counter) Read(ctx context.Context, periods []string, rows Selection) Result {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	r := reading{Counter: c, question: question{version, periods, rows, map[string]int{}}, after: map[string]int{}}
	r.result.Tables, r.first = map[string]Table{}, c.began.Unix()
	for _, p := range periods {
		r.result.Tables[p] = Table{}
	}
	// In this order: a pod then knows which of its batches are in the sums, and has all that are newer than the list.
	stored := r.list(ctx)
	r.addSums(ctx, stored)
	r.addPods(ctx)
	r.result.Since = time.Unix(r.lastPod, 0)
	if c.Durable() {
		r.addBatches(ctx, stored)
		r.result.Since = time.Unix(r.first, 0)
	}
	for period, t := range r.result.Tables {
		r.result.Tables[period] = t.choose(rows)
	}
	slices.Sort(r.result.Silent)
	r.result.Silent = slices.Compact(r.result.Silent)
	return r.result
}

// A reading is one call of Read.
type reading struct {
	*Counter
	question
	result         Result
	after          map[string]int // answer.After of all pods
	first, lastPod int64          // the earliest Began, and the latest Since of a pod
}

// periodOf returns the period of the question that a day belongs to, if any.
func (q *question) periodOf(day string) (period string, ok bool) {
	if slices.Contains(q.Periods, day) {
		return day, true
	}
	return monthOf(day), slices.Contains(q.Periods, monthOf(day))
}

// noteError adds an error of the stores to the result.
func (r *reading) noteError(err error) {
	r.result.Lost = r.result.Lost || errors.Is(err, store.ErrNone) || errors.Is(err, errFormat)
	for _, f := range store.Failed(err) {
		if !errors.Is(f.Err, sealed.ErrUnopened) {
			r.result.Silent = append(r.result.Silent, f.Store)
		}
	}
}

func (r *reading) list(ctx context.Context) listing {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(listTime))
	defer cancel()
	names, err := r.objects.List(ctx, folder, "")
	r.noteError(err)
	return parseListing(names)
}

func (r *reading) addObject(period string, o *object, rows Selection) {
	r.noteError(r.result.Tables[period].addPacked(o.rows, rows))
	r.first, r.result.Lost = min(r.first, o.Began), r.result.Lost || o.Lost
}

func (r *reading) addSums(ctx context.Context, stored listing) {
	var names []string
	for _, p := range r.Periods {
		if sum, ok := stored.latest[p]; ok {
			names = append(names, sum.shardsFor(r.Rows)...)
		}
	}
	objects, err := r.fetch(ctx, names...)
	r.noteError(err)
	for _, p := range r.Periods {
		if sum, ok := stored.latest[p]; ok {
			rows := r.Rows
			for _, name := range sum.shardsFor(r.Rows) {
				if o := objects[name]; o != nil {
					r.addObject(p, o, rows)
					r.result.Tables[p].trim(&rows)
					maps.Copy(r.Covers, o.Covers)
				}
			}
		}
	}
	if len(stored.latest) > 0 { // a month sorts before its days
		oldest := stored.latest[slices.Min(slices.Collect(maps.Keys(stored.latest)))]
		if shards, err := r.fetch(ctx, oldest.shard(0)); err == nil {
			r.first = min(r.first, shards[oldest.shard(0)].Began)
		} else if month, err := time.Parse(MonthLayout, monthOf(oldest.period)); err == nil {
			r.first = min(r.first, month.Unix()) // what an old secret has sealed is no loss for other months
		}
	}
}

func (r *reading) addPods(ctx context.Context) {
	r.addAnswer(r.answer(&r.question))
	if r.config.Pods == nil {
		return
	}
	body, err := json.Marshal(r.question)
	if err != nil {
		panic(err) // it has only numbers and strings
	}
	for pod, text := range r.config.Pods.Call(ctx, numbering.TallyCall, body) {
		var a answer
		if json.Unmarshal(text, &a) != nil {
			r.result.Silent = append(r.result.Silent, pod.Name)
			continue
		}
		r.addAnswer(a)
	}
}

func (r *reading) addAnswer(a answer) {
	for id := range a.After {
		if _, again := r.after[id]; again { // one process, reached by two ways
			return
		}
	}
	for period, t := range r.result.Tables {
		r.noteError(t.addPacked(a.Rows[period], r.Rows))
	}
	maps.Copy(r.after, a.After)
	r.first, r.lastPod = min(r.first, a.Began), max(r.lastPod, a.Since)
}

// addBatches adds the stored batches that are neither in a sum nor in a pod's answer.
func (r *reading) addBatches(ctx context.Context, stored listing) {
	var names, periods []string
	reached, gap := maps.Clone(r.Covers), false
	for _, b := range stored.batches {
		period, wanted := r.periodOf(b.day)
		if after, answered := r.after[b.series]; !wanted || b.number <= reached[b.series] || answered && b.number > after {
			continue
		}
		gap = gap || b.number != reached[b.series]+1
		names, periods, reached[b.series] = append(names, b.String()), append(periods, period), b.number
	}
	for id, after := range r.after {
		gap = gap || reached[id] < after
	}
	objects, err := r.fetch(ctx, names...)
	r.noteError(err)
	for i, name := range names {
		if o := objects[name]; o != nil {
			r.addObject(periods[i], o, r.Rows)
		}
	}
	r.result.Lost = r.result.Lost || gap && len(r.result.Silent) == 0 // or else a silent store may have them
}

func (c *Counter) answerCall(_ context.Context, body []byte) []byte {
	var q question
	if json.Unmarshal(body, &q) != nil || q.Version != version {
		return nil
	}
	text, err := json.Marshal(c.answer(&q))
	if err != nil {
		panic(err) // it has only numbers and bytes
	}
	return text
}

// answer returns this pod's own counts.
func (c *Counter) answer(q *question) answer {
	c.callSettler()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.collect()
	a := answer{Rows: map[string]packed{}, After: map[string]int{}, Began: c.began.Unix(), Since: c.since.Unix()}
	tables := map[string]Table{}
	for day, s := range c.series {
		period, wanted := q.periodOf(day)
		if !wanted {
			continue
		}
		if tables[period] == nil {
			tables[period] = Table{}
		}
		a.After[s.id] = min(max(s.dropped, q.Covers[s.id]), s.last())
		for _, batch := range s.batches[a.After[s.id]-s.dropped:] {
			_ = tables[period].addPacked(batch, q.Rows) // this process has packed it
		}
		for name, row := range s.open.choose(q.Rows) {
			tables[period].rowOf(name).Add(row)
		}
	}
	for period, t := range tables {
		a.Rows[period] = t.choose(q.Rows).pack()
	}
	return a
}
