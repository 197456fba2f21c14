package vault

import (
	"context"
	"math/rand/v2"
	"strings"
	"time"

	"sluice/internal/pace"
)

const (
	carePrefix                    = root + "care/"
	careBegun, careBusy, careDone = "begun", "busy", "done"
	// careBrief stands for careDone if days were left out. Older versions take it for a care that was not complete.
	careBrief = "brief"

	// careAgain is how soon care follows a failed write, damage, or a care that was not complete: 1 hour.
	careAgain = time.Hour
	// careForAll is how often care tends all days without a known reason: weekly. A store may have lost an object, or
	// have missed a write of a pod that was then killed.
	careForAll = 7 * oneDay
	// careSpread is the most by which a pod begins late: 10 minutes. The first one's mark keeps the others away.
	careSpread = 10 * time.Minute
	// tick is how often Run looks at the clock: 1 minute. A survey is also followed by that long a pause for each
	// of its requests, so that it costs about the same in a vault of any size.
	tick = time.Minute
)

// Run begins care daily and an hour after a failed write, unless another pod does, and at once for a new store. It also
// keeps the counts of Status. It returns when ctx ends.
func (v *Vault) Run(ctx context.Context) {
	started, delay := v.now(), tick+rand.N(careSpread-tick)
	var surveyDue, fillingDue time.Time
	select {
	case <-v.wake: // from New
	default:
	}
	for {
		if now := v.now(); now.Before(started) || surveyDue.Sub(now) > oneDay { // the clock was set back
			started, surveyDue, fillingDue = now, now, now
		}
		if !v.now().Before(surveyDue) {
			surveyDue = v.now().Add(v.survey(ctx))
		}
		isDue := func() bool { return !v.now().Before(v.findCareDue(started).Add(delay)) }
		if len(v.findNew()) > 0 && !v.now().Before(fillingDue) {
			pause := careAgain
			if r, err := v.Care(ctx); err != nil || len(r.Failed) > 0 && r.Copied == 0 {
				pause = careSpread // a store is down, and trying costs little
			}
			fillingDue = v.now().Add(pause)
		} else if isDue() && v.readCareMarks(ctx, v.newLister()) == nil && isDue() {
			_, _ = v.careSince(ctx, v.findInOrder(started)) // it logs its failure, and Status has it
		}
		if v.takeTidying() {
			v.tidy(ctx)
		}
		wait := tick
		if left := v.findCareDue(started).Add(delay).Sub(v.now()); left > 0 {
			wait = min(wait, left) // pods that started together tick together, and two would often begin at one tick
		}
		select {
		case <-ctx.Done():
			return
		case <-v.wake:
			surveyDue = time.Time{}
		case <-time.After(wait):
		}
	}
}

func (v *Vault) askForSurvey() {
	select {
	case v.wake <- struct{}{}:
	default:
	}
}

// findCareDue returns when this pod should begin care, as far as it knows.
func (v *Vault) findCareDue(started time.Time) time.Time {
	h := &v.health
	h.mu.Lock()
	defer h.mu.Unlock()
	due := h.lastCare.Add(oneDay)
	for _, trouble := range []time.Time{h.firstMiss, h.firstDamage} {
		if !trouble.IsZero() && trouble.Add(careAgain).Before(due) {
			due = trouble.Add(careAgain)
		}
	}
	if h.lastBegun.After(h.lastCare) { // it is still running, or was not complete
		due = h.lastBegun.Add(careAgain)
		if h.lastBusy.After(h.lastBegun) {
			due = h.lastBusy.Add(careAgain)
		}
	}
	if due.Before(started) {
		return started
	}
	return due
}

// findInOrder returns when the last care began, or zero if the next one has to tend all days.
func (v *Vault) findInOrder(started time.Time) time.Time {
	h, now := &v.health, v.now()
	h.mu.Lock()
	defer h.mu.Unlock()
	hasTrouble := !h.firstMiss.IsZero() || !h.firstDamage.IsZero() || h.lastBegun.After(h.lastCare)
	if hasTrouble || h.lastCare.Before(started) || !h.lastCare.Truncate(careForAll).Equal(now.Truncate(careForAll)) {
		return time.Time{}
	}
	return h.lastCare
}

// readCareMarks learns when any pod has begun and completed care.
func (v *Vault) readCareMarks(ctx context.Context, l *lister) error {
	for o, err := range l.scanObjects(ctx, carePrefix, "") {
		if err != nil {
			return err
		}
		// The mark of a pod whose clock was far ahead must not put care off.
		switch at, kind, ok := parseCareMark(o.path); {
		case !ok || !at.Before(v.now().Add(clockAhead)):
		case kind == careBusy:
			v.health.mu.Lock()
			v.health.lastBusy = at // the marks are in order
			v.health.mu.Unlock()
		default:
			v.learnCare(at, kind)
		}
	}
	return nil
}

func nameCareMark(began time.Time, kind string) string {
	return carePrefix + began.UTC().Format(timeLayout) + "." + kind
}

func parseCareMark(path string) (began time.Time, kind string, ok bool) {
	stamp, kind, _ := strings.Cut(path[len(carePrefix):], ".")
	began, err := time.Parse(timeLayout, stamp)
	return began, kind, err == nil
}

func isCareComplete(kind string) bool { return kind == careDone || kind == careBrief }

// learnCare takes note of a care of any pod. A complete one of all days has repaired the writes that had failed before it.
func (v *Vault) learnCare(began time.Time, kind string) {
	h := &v.health
	h.mu.Lock()
	defer h.mu.Unlock()
	if began.After(h.lastBegun) {
		h.lastBegun = began
	}
	if !isCareComplete(kind) || began.Before(h.lastCare) {
		return
	}
	h.lastCare = began
	if !began.Before(h.careFailed) {
		h.careError = nil
	}
	if kind == careBrief {
		return
	}
	if !began.Before(h.lastMiss) {
		h.misses, h.firstMiss = 0, time.Time{}
	} else if h.firstMiss.Before(began) {
		h.firstMiss = h.lastMiss
	}
}

func (v *Vault) noteCareBegun(ctx context.Context, began time.Time) {
	v.learnCare(began, careBegun)
	v.health.mu.Lock()
	v.health.firstDamage = time.Time{}
	v.health.mu.Unlock()
	_ = v.startPut(nameCareMark(began, careBegun), nil).wait(ctx) // full stores need care most
}

// showBusy writes a mark each half hour until stop is called. Otherwise all pods would take a long care for one
// that has failed, and each would begin its own.
func (v *Vault) showBusy(ctx context.Context) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	v.spawn(func() {
		for pace.Sleep(ctx, careAgain/2) {
			_ = v.startPut(nameCareMark(v.now(), careBusy), nil).wait(ctx) // without it, another pod joins in
		}
	})
	return stop
}

// noteCareEnded records the result. problem is nil if all stores are up to date.
func (v *Vault) noteCareEnded(ctx context.Context, c *care, problem error) {
	if ctx.Err() != nil {
		return
	}
	began, r, end := c.now, c.report, careDone
	if !c.since.IsZero() {
		end = careBrief
	}
	defer v.askForSurvey()
	v.count.copied.Add(r.Copied)
	v.count.removed.Add(r.Removed)
	if problem == nil {
		v.count.cared.Inc()
		v.learnCare(began, end)
		_ = v.startPut(nameCareMark(began, end), nil).wait(ctx) // without it, another pod does the same again
		v.log.Info("care of the vault is done", "entries", r.Entries, "copied", r.Copied, "removed", r.Removed, "damaged", r.Damaged,
			"all_days", end == careDone)
	} else {
		v.count.careFailed.Inc()
		v.health.mu.Lock()
		v.health.careError, v.health.careFailed = problem, began
		v.health.mu.Unlock()
		v.log.Warn("care of the vault is not complete", "reason", problem.Error(), "copied", r.Copied, "removed", r.Removed)
	}
	for o, err := range v.newLister().scanObjects(ctx, carePrefix, "") {
		if err != nil {
			return
		}
		if at, kind, ok := parseCareMark(o.path); ok && began.Sub(at) > settled && (problem == nil || !isCareComplete(kind)) {
			_ = v.startDelete(o.path, nil).wait(ctx) // else the next care does
		}
	}
}

// askForTidying has Run tend Waiting alone in an hour. Every pod lists that shelf each minute, so what is left of
// an outage should not stay there for a day.
func (v *Vault) askForTidying() {
	v.health.mu.Lock()
	defer v.health.mu.Unlock()
	if v.health.tidyDue.IsZero() {
		v.health.tidyDue = v.now().Add(settled + tick)
	}
}

func (v *Vault) takeTidying() bool {
	v.health.mu.Lock()
	defer v.health.mu.Unlock()
	if v.health.tidyDue.IsZero() || v.now().Before(v.health.tidyDue) {
		return false
	}
	v.health.tidyDue = time.Time{}
	return true
}

func (v *Vault) tidy(ctx context.Context) {
	c, err := v.beginCare(ctx)
	if err != nil {
		return
	}
	defer c.end()
	if c.tendShelf(ctx, Waiting) != nil {
		v.askForTidying()
	}
	v.count.copied.Add(c.report.Copied)
	v.count.removed.Add(c.report.Removed)
}

// survey counts the entries that Status reports, checks the timeline, and returns the pause until the next time.
// After a failure the old counts stay: the store has a status line of its own.
func (v *Vault) survey(ctx context.Context) time.Duration {
	s := surveyor{lister: v.newLister(), ring: v.ring.Load(), now: v.now()}
	if f := v.watcher.Load(); f != nil {
		s.watcher = &batcher{take: *f}
		defer s.watcher.flush()
	}
	if v.readCareMarks(ctx, s.lister) != nil || s.countAll(ctx, Held.prefix()) != nil || s.checkTimeline(ctx) != nil ||
		s.countWithoutKey(ctx, Waiting) != nil || s.countWithoutKey(ctx, Copy) != nil {
		return tick
	}
	v.timeline.noteSurvey(s.now, s.timeline.missing)
	v.health.mu.Lock()
	defer v.health.mu.Unlock()
	v.health.keyMissing, v.health.kept = s.keyMissing, s.kept
	return min(time.Duration(s.requests+s.names/pageSize)*tick, oneDay)
}

type surveyor struct {
	lister *lister
	ring   *keyring
	now    time.Time

	keyMissing, kept int
	requests, names  int
	timeline         timelineCheck
	watcher          *batcher // nil: none
}

func (s *surveyor) countAll(ctx context.Context, prefix string) error {
	s.requests++
	for g, err := range s.lister.scanGroups(ctx, prefix, "", func(listed) { s.names++ }) {
		if err != nil {
			return err
		}
		s.names += 1 + len(g.marks)
		if !g.isLive(s.ring, s.now) {
			continue
		}
		if s.ring.find(g.keyID()) == nil {
			s.keyMissing++
		}
		if g.shelf != Held {
			continue
		}
		if g.findExpiry(s.ring).IsZero() {
			s.kept++
		}
		if s.watcher != nil {
			s.watcher.add(g.describe(s.ring, s.now))
		}
		if err := s.expectInTimeline(ctx, g.name); err != nil {
			return err
		}
	}
	return nil
}

// countWithoutKey jumps over all of a day that has a known key.
func (s *surveyor) countWithoutKey(ctx context.Context, shelf Shelf) error {
	for after := ""; ; {
		s.requests++
		path, err := s.lister.findNext(ctx, shelf.prefix(), after)
		if path == "" {
			return err
		}
		day, rest, _ := strings.Cut(path[len(shelf.prefix()):], "/")
		after = path
		if len(rest) < keyIDSize {
			continue
		}
		id := rest[:keyIDSize]
		if isHex(id, keyIDSize) && s.ring.find(id) == nil {
			if err := s.countAll(ctx, shelf.dayPrefix(day)+id); err != nil {
				return err
			}
		}
		after = max(path, shelf.dayPrefix(day)+id+beyond)
	}
}
