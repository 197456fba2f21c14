package tracking

// A depth applies Query.Depth to outcomes that come in about the order of time, the newest first. It ends at a time,
// not at a number: segments overlap, and a result has to be whole from some time on. The zero value has no bound.
type depth struct {
	left    int
	since   int64 // the time of the outcome that was last taken from left
	reached bool  // an older one was left out
}

// note takes an outcome of the owners.
func (d *depth) note(at int64) {
	if d.left > 0 {
		d.left, d.since = d.left-1, at
	} else if at < d.since {
		d.reached = true
	}
}

// end returns the time before which outcomes are left out, or 0.
func (d *depth) end() int64 {
	if !d.reached {
		return 0
	}
	return d.since
}

// newFinder returns a finder with the depths that m asks for.
func newFinder(m *matcher) finder {
	f := finder{matcher: m}
	if m.count {
		f.countDepth.left = m.depth
	}
	if m.least != nil || m.most != nil {
		f.pageDepth.left = m.depth
	}
	return f
}

// isBounded reports whether Query.Depth applies.
func (f *finder) isBounded() bool { return f.countDepth != depth{} || f.pageDepth != depth{} }

// needs reports whether an outcome between two times could be counted, or be on the page.
func (f *finder) needs(first, last int64) bool {
	return f.count && last >= f.countDepth.end() || f.onPage(first, last)
}

// noteDepth takes an entry whose time r has read, and leaves r there. It reports false if the entry can be skipped.
func (f *finder) noteDepth(r *decoder, entry []byte) bool {
	if !f.isBounded() {
		return true
	}
	if !f.all && !(f.owns(r, entry) && r.time(entry)) {
		return false
	}
	f.countDepth.note(r.at)
	if f.before == nil || r.at < f.before.at { // so each page ends before the last one
		f.pageDepth.note(r.at)
	}
	return true
}

// owns reports whether the owners may see an entry. It decodes no more than it must.
func (f *finder) owns(r *decoder, entry []byte) bool {
	if !hasNeedles(entry, f.ownerNeedles) || !r.head() {
		return false
	}
	return f.hasTenant(r.Tenant, r.at) || (len(f.owners) > 0 || r.flags&entryShared != 0) && r.body() && f.admit(&r.Outcome)
}

// countLoads returns how many of some objects to read in parallel at first. A few large ones may reach a depth.
func (s *storeSearch) countLoads(objects []object) int {
	large := 0
	for _, o := range objects[:min(len(objects), s.loads)] {
		if o.class > classSmall && o.weight() > 0.5 {
			large++
		}
	}
	if s.isBounded() && large > fewLoads {
		return fewLoads
	}
	return s.loads
}
