package tracking

import "slices"

// A resultList has outcomes without duplicates, the newest first.
type resultList struct {
	mail      []Outcome
	positions []position // of mail
}

// index returns the index of the outcome at p and true, or where to insert it and false.
func (l *resultList) index(p position) (i int, found bool) {
	return slices.BinarySearchFunc(l.positions, p, func(a, b position) int { return b.compare(a) })
}

// insert adds the outcome at p unless the list has it: two pods may have the same segment.
func (l *resultList) insert(p position, d *decoder) {
	if i, known := l.index(p); !known {
		l.positions, l.mail = slices.Insert(l.positions, i, p), slices.Insert(l.mail, i, d.outcome())
	}
}

// has reports whether the list has an outcome with this id, or of this session, from a time on.
func (l *resultList) has(i id, since int64) bool {
	return slices.ContainsFunc(l.positions, func(p position) bool { return p.at >= since && i.has(p.id) })
}

// truncate keeps the n newest outcomes.
func (l *resultList) truncate(n int) {
	n = min(n, len(l.mail))
	l.positions, l.mail = l.positions[:n], l.mail[:n]
}

// An answer has the results of a search by one pod, or in the stores. Pods send it as JSON.
type answer struct {
	Since     int64 // when the pod's memory begins
	More      bool  // there are older outcomes
	Counts    [len(Endings)]int
	Shadowed  int `json:",omitempty"`
	Forecasts [len(Endings)]int
	Serials   []int64 // of the segments that were searched
	Found     []byte  // a sealed segment, the newest outcome first
	// Repeated has Outcome.Repeated in milliseconds, by Outcome.ID.
	Repeated map[string]int64 `json:",omitempty"`
	// Forwarded is how many of the delivered ones Result.Shown leaves out.
	Forwarded int `json:",omitempty"`
	// CountedSince and SearchedSince are the times at which Query.Depth has ended the counts and Found, or 0.
	CountedSince, SearchedSince int64 `json:",omitempty"`
	// Steps has the retries.Step of what was counted, in the form of encoding/binary. Another form needs another name.
	Steps []byte `json:",omitempty"`
}

// A page combines what all pods and stores have found.
type page struct {
	resultList
	limit    int
	floor    *position // older outcomes may be missing; nil: none are
	depthEnd int64     // the latest answer.SearchedSince
}

// add adds an answer to the page. It returns an error if the answer is damaged.
func (p *page) add(a *answer) error {
	s, err := openSegment(a.Found)
	if err != nil {
		return err
	}
	d := newDecoder(&s)
	p.mail = slices.Grow(p.mail, s.count)
	var last *position
	for e := range s.entries() {
		d.read(e) // openSegment has checked it
		at := position{d.at, d.id}
		last = &at
		p.insert(at, d)
	}
	if a.More && last != nil {
		p.raise(*last)
	}
	if a.SearchedSince > p.depthEnd {
		p.depthEnd = a.SearchedSince
		p.raise(position{at: p.depthEnd})
	}
	if len(p.positions) > p.limit {
		p.raise(p.positions[p.limit-1])
	}
	p.cut()
	return nil
}

// cut removes outcomes below the floor. The next page has them.
func (p *page) cut() {
	if p.floor != nil {
		n, found := p.index(*p.floor)
		if found {
			n++
		}
		p.truncate(n)
	}
}

// raise notes that outcomes older than the one at a position may be missing.
func (p *page) raise(to position) {
	if p.floor == nil || to.compare(*p.floor) > 0 {
		p.floor = &to
	}
}

// next returns Result.Next.
func (p *page) next() string {
	if p.floor == nil {
		return ""
	}
	return p.floor.String()
}
