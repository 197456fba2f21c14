package quarantine

import (
	"context"
	"iter"
	"time"

	"sluice/cluster/shard"
	"sluice/internal/pace"
	"sluice/quarantine/vault"
)

// The name of an entry does not show which pod has its mailbox. So one pod, the scout, searches its backlog for all, and
// the others read only the cards of their shares. The scout is the first of the crew that answers and reaches the
// stores. Pods need not agree on it: the logbook alone decides what is sent.
//
// Without a scout, requests grow with pods times mail: for 300 new entries, 10 pods make 8,748 in place of 1,349.

const (
	// freshFor is how old findings may be for a round, and how far the scout's clock may be off: 1 minute.
	freshFor = time.Minute
	// scoutPause is the pause before a scout that is still looking is asked again: 1 s.
	scoutPause = time.Second
	// shareSize is how many entries the scout goes through for one answer: 10,000, at most 2 MB.
	shareSize = 10_000
)

// A shareRequest asks for the entries of the caller's mailboxes.
type shareRequest struct {
	Crew  shard.Pods `json:"crew"`
	Now   time.Time  `json:"now"`
	Since time.Time  `json:"since"`          // the findings must not be older
	Next  int        `json:"next,omitempty"` // of the last answer
}

// A podShare is one pod's part of some findings.
type podShare struct {
	Time      time.Time  `json:"time,omitzero"` // of the findings; zero: ask again
	HasFailed bool       `json:"failed,omitempty"`
	Boxes     int        `json:"boxes,omitempty"`
	Entries   []unlisted `json:"entries,omitempty"`
	Next      int        `json:"next,omitempty"` // zero: this is the last answer
}

// shareOut returns a pod's part of n entries, which begin at an index.
func (f *findings) shareOut(crew shard.Pods, pod string, from, n int) *podShare {
	s, rest := &podShare{Time: f.time, HasFailed: f.hasFailed, Boxes: f.boxes}, f.entries[min(max(from, 0), len(f.entries)):]
	if len(rest) > n {
		s.Next, rest = len(f.entries)-len(rest)+n, rest[:n]
	}
	isOwn := false
	for i, u := range rest {
		if i == 0 || u.mailbox != rest[i-1].mailbox {
			isOwn = assigns(crew, u.mailbox, pod)
		}
		if isOwn {
			s.Entries = append(s.Entries, u)
		}
	}
	return s
}

// findShare returns the unlisted entries of this pod's mailboxes whose digests are due.
func (r *round) findShare(ctx context.Context) *podShare {
	since := r.now.Add(-freshFor)
	for _, p := range r.Site.Plans() {
		since = later(since, p.last(r.now))
	}
	for _, pod := range r.crew {
		if pod == r.pod {
			break
		}
		if s := r.fetchShare(ctx, pod, since); s != nil {
			r.backlog.found.Store(nil)         // this pod may have been the scout
			s.Entries = r.dropKnown(s.Entries) // the scout's logbook may lack pages
			return s
		}
	}
	f, isNew := r.searchBacklog(ctx, since)
	s := f.shareOut(r.crew, r.pod, 0, len(f.entries))
	if !isNew {
		s.Entries = r.dropKnown(s.Entries) // digests may have been sent since
	}
	return s
}

// fetchShare returns this pod's whole share, or nil if that pod has none for it.
func (r *round) fetchShare(ctx context.Context, pod string, since time.Time) *podShare {
	all := new(podShare)
	for waited, misses := time.Duration(0), 0; waited < wholeWait && misses < maxMisses; {
		var s *podShare
		call := exchange{Request: &shareRequest{Crew: r.crew, Now: r.Now().UTC(), Since: since.UTC(), Next: all.Next}} // JSON drops the seconds of a zone
		for _, body := range r.Pods.Call(ctx, logbookCall, r.encodeExchange(call, nil), pod) {
			answer, _ := r.mergeExchange(body)
			s = answer.Share
		}
		switch {
		case s == nil:
			misses++ // a busy pod drops calls
			continue
		case s.HasFailed:
			return nil
		case s.Time.IsZero(), all.Next > 0 && !s.Time.Equal(all.Time):
			all, waited = new(podShare), waited+scoutPause
			if !pace.Sleep(ctx, scoutPause) {
				return nil
			}
		default:
			s.Entries, all = append(all.Entries, s.Entries...), s
			if all.Next == 0 {
				return all
			}
		}
		misses = 0
	}
	return nil
}

// all yields the entries of a share.
func (s *podShare) all() iter.Seq2[vault.Entry, error] {
	return func(yield func(vault.Entry, error) bool) {
		for _, u := range s.Entries {
			if !yield(vault.Entry{ID: u.ID, Shelf: vault.Held, Box: u.Box, Time: u.Time, Expires: u.Expires}, nil) {
				return
			}
		}
	}
}

// answerRequest returns a part of a pod's share, or nil if this pod cannot be its scout. A look takes longer than a call may.
func (d *Desk) answerRequest(pod string, q *shareRequest) *podShare {
	b, f, now := &d.backlog, d.backlog.found.Load(), d.Now()
	switch {
	case !b.isReady.Load() || now.Sub(q.Now).Abs() > freshFor:
		return nil
	case f.areFresh(q.Since, now):
		return f.shareOut(q.Crew, pod, q.Next, shareSize)
	case !now.Before(q.Since):
		select {
		case b.asked <- q.Since:
		default:
		}
	}
	return new(podShare)
}

// scout makes the looks that other pods ask for, until ctx ends.
func (d *Desk) scout(ctx context.Context) {
	if d.Vault != nil {
		d.Vault.Shelves.WatchHeld(d.addSurveyed)
	}
	defer d.backlog.isReady.Store(false)
	for {
		select {
		case <-ctx.Done():
			return
		case since := <-d.backlog.asked:
			d.searchBacklog(ctx, since)
		}
	}
}
