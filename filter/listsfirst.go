package filter

import (
	"context"
	"time"
)

// Most connections come from clients that a DNS list rejects, whatever their host name, HELO name and
// SPF record are. So these look-ups are postponed until the lists have answered without points, or
// are slow, or the caller finds that the verdict may depend on them.

// A lister is the built-in module that asks DNS lists about a client's address at connect.
type lister interface {
	MayList(s *Session) bool
	// CheckClient is CheckSession at connect. It calls answered once the lists of addresses have
	// answered, with whether one that is no allow list has the client.
	CheckClient(ctx context.Context, s *Session, ch *Channel, answered func(listed bool))
}

// A postponer is a built-in module whose look-ups add no negative score. Postpone does that part of
// a check which cannot wait, and returns the rest. e is nil before MAIL. If it returns nil, it has done
// nothing, and the check runs as usual.
type postponer interface {
	Postpone(s *Session, e *Envelope, ch *Channel) func(context.Context)
}

// A postponement is the state of a Visit whose look-ups wait for the lists.
type postponement struct {
	patience time.Duration
	until    time.Time // the end of the patience with the lists that were asked at connect
	resumed  func()

	answered chan struct{} // closed when listed is set
	listed   bool
}

func (p *postponement) answer(listed bool) {
	p.listed = listed
	close(p.answered)
}

// findLister returns the chain's lister, or nil if look-ups must not be postponed: other people's
// RecipientCheckers may rely on all earlier checks.
func (c *Chain) findLister() *entry {
	listers := implementing[lister](c.sessionCheckers)
	if len(listers) != 1 || len(implementing[promptAt](c.recipientCheckers)) < len(c.recipientCheckers) {
		return nil
	}
	return listers[0]
}

// ConnectListsFirst is Connect, but may postpone look-ups that cannot save a listed client. A list
// that takes longer than patience is slow. resumed is called when the look-ups begin: at once, or during
// a later call of v or of one of its Runs, or never. If that has not happened when Run.Recipients
// returns, call Run.Resume, unless all recipients are rejected whatever the look-ups find.
func (v *Visit) ConnectListsFirst(ctx context.Context, s Session, patience time.Duration, resumed func()) {
	if v.chain != nil && v.chain.lister != nil && v.chain.lister.Module.(lister).MayList(&s) {
		v.postponed = &postponement{patience: patience, until: time.Now().Add(patience), resumed: resumed, answered: make(chan struct{})}
	} else {
		resumed()
	}
	v.Connect(ctx, s)
}

// Resume begins the look-ups that were postponed, and waits for them.
func (r *Run) Resume(ctx context.Context) {
	r.visit.resume(ctx, r.early[2])
	r.awaitEarly(ctx)
}

// postponing returns the function by which board.check leaves look-ups for later, or nil if they need not wait.
func (v *Visit) postponing(s *Session, e *Envelope) func(*Channel) bool {
	if v.postponed == nil {
		return nil
	}
	return func(ch *Channel) bool { return ch.postpone(s, e) }
}

// postpone reports whether ch's module has left its look-ups for later.
func (ch *Channel) postpone(s *Session, e *Envelope) bool {
	defer ch.recovered()
	p, is := ch.entry.Module.(postponer)
	if !is || ch.board.postponed != nil {
		return false
	}
	rest := p.Postpone(s, e, ch)
	if rest == nil {
		return false
	}
	ch.board.postponed = func(other *Channel) task {
		if other != ch {
			return nil
		}
		return ch.makeTask(func(ctx context.Context, _ *Channel) { rest(ctx) })
	}
	return true
}

// resumeIfDue resumes the look-ups if the lists have answered without points, or are slow.
func (v *Visit) resumeIfDue(ctx context.Context) {
	if p := v.postponed; p != nil {
		if answered := awaitClose(ctx, p.answered, time.Time{}); answered && !p.listed || !answered && time.Now().After(p.until) {
			v.resume(ctx, nil)
		}
	}
}

// awaitLists waits for the lists, and resumes the look-ups unless they list the client in good time.
func (r *Run) awaitLists(ctx context.Context) {
	if r.visit == nil || r.visit.postponed == nil {
		return
	}
	p := r.visit.postponed
	waits := awaitClose(ctx, p.answered, p.until) && p.listed
	until := time.Now().Add(p.patience) // for the lists of names
	for _, b := range r.early {
		waits = waits && (b == nil || b.cancel == nil || awaitClose(ctx, b.settled, until))
	}
	if !waits {
		r.visit.resume(ctx, r.early[2])
	}
}

// awaitClose reports whether c is closed by a time, or before ctx ends.
func awaitClose(ctx context.Context, c chan struct{}, until time.Time) bool {
	select {
	case <-c:
		return true
	default:
	}
	wait := time.Until(until)
	if wait <= 0 {
		return false
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-c:
		return true
	case <-timer.C:
	case <-ctx.Done():
	}
	return false
}

// resume begins the postponed look-ups of the session, and those on the board of a sender, which may be nil.
func (v *Visit) resume(ctx context.Context, sender *board) {
	if v == nil || v.postponed == nil {
		return
	}
	resumed := v.postponed.resumed
	v.postponed = nil
	resumed()
	for _, b := range [...]*board{v.connect, v.helo, sender} {
		if b != nil && b.postponed != nil {
			taskOf := b.postponed
			b.postponed = nil
			b.start(ctx, taskOf)
		}
	}
}
