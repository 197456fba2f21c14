package vault

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sluice/internal/pace"
)

const (
	// claimTime is how long a claim holds: 15 minutes. deliveryTime is how long its owner may work: 12 minutes.
	// The difference is for the mark "sent", and for clocks that differ.
	claimTime, deliveryTime = 15 * time.Minute, 12 * time.Minute
	// firstPause and lastPause bound the pauses after a collision, which double: 20 ms and 1.3 s.
	firstPause, lastPause = 20 * time.Millisecond, 1300 * time.Millisecond
	// settledClaim is the age at which another's claim is no collision, and not worth waiting for: 10 s.
	settledClaim = 10 * time.Second
	// longestLag is how long a claim may be missing from the lists: 2 minutes. lagPause bounds the pauses
	// between those lists: 2 s.
	longestLag, lagPause = 2 * time.Minute, 2 * time.Second
	// retrySent is the pause between attempts to write the mark "sent": 5 s, and as much again for each 100
	// deliveries that are unrecorded.
	retrySent = 5 * time.Second
	// maxUnrecorded is the number of unrecorded deliveries at which no more waiting mail is delivered: 1,000.
	maxUnrecorded = 1000
)

var (
	errListsLag   = fmt.Errorf("%w: their lists do not show what was written 2 minutes ago", ErrTooFew)
	errUnrecorded = fmt.Errorf("%w: they have recorded too few of the last deliveries", ErrTooFew)
)

// claims knows which claims this process has made, so that it is not kept waiting by one that it has withdrawn
// and a store still shows.
type claims struct {
	mu   sync.Mutex // guards the next three
	tag  string     // random; in the names of all its claims
	made int
	open map[string]bool

	lagged atomic.Bool // lists took more than a second to show the last one; needs no lock

	// unrecorded has the paths of the waiting entries that this process has delivered, while the stores do not show that.
	unrecorded      sync.Map
	unrecordedCount atomic.Int64
}

func (c *claims) add(n name, now time.Time) (path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.tag, c.open = cryptorand.Text()[:16], map[string]bool{}
	}
	c.made++
	path = n.nameMark(markClaim, now) + "-" + c.tag + strconv.Itoa(c.made)
	c.open[path] = true
	return path
}

func (c *claims) remove(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, path)
}

// findEnded returns a function that reports whether a claim is of this process, and had ended at this call. Call it
// before writing a claim: a list that shows the new one may lack the mark "sent" or "gone" of one that ends later.
func (c *claims) findEnded() func(path string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	tag, made, open := c.tag, c.made, maps.Clone(c.open)
	return func(path string) bool {
		_, number, ours := strings.Cut(path, "-"+tag)
		n, err := strconv.Atoi(number)
		return made > 0 && ours && err == nil && n <= made && !open[path]
	}
}

// A claim is the right to deliver or move an entry.
type claim struct {
	vault *Vault
	path  string // of its mark
	put   *change
	made  time.Time // by the machine's clock, for deadlines
	group group     // as it was listed when the claim was won
	// isRefused is true if full stores have refused its mark, so that other pods may not see it.
	isRefused bool

	hasEnded func(path string) bool // the result of findEnded before its mark was written
}

// claimKey is the key of the claim in the context of a delivery.
type claimKey struct{}

// acquire claims an entry. It writes a mark and then lists the entry. Both involve most stores, so of two who do
// that, at least one sees the other. The one whose mark sorts first leaves it there and looks again.
//
// If mayLackMark is true, the claim can be won although full stores have refused its mark.
func (v *Vault) acquire(ctx context.Context, e Entry, mayLackMark bool) (won *claim, err error) {
	n, err := v.ring.Load().parseOpenable(e.ID)
	if err != nil {
		return nil, err
	}
	if _, isDelivered := v.claims.unrecorded.Load(n.path); isDelivered || !e.Sent.IsZero() {
		return nil, ErrSent
	}
	if n.shelf == Waiting && v.claims.unrecordedCount.Load() >= maxUnrecorded {
		return nil, errUnrecorded
	}
	var mine *claim
	defer func() {
		if won == nil && mine != nil {
			mine.withdraw(ctx)
		}
	}()
	for pause, isFree := firstPause, true; ; {
		if mine == nil && isFree {
			mine = &claim{vault: v, path: v.claims.add(n, v.now()), made: time.Now(), hasEnded: v.claims.findEnded()}
			mine.put = v.startPut(mine.path, nil)
			err := mine.put.wait(ctx)
			mine.isRefused = mayLackMark && errors.Is(err, ErrFull)
			if err != nil && !mine.isRefused {
				return nil, err
			}
		}
		g, rival, err := v.findRival(ctx, n, mine)
		if err != nil {
			return nil, err
		}
		isFree = rival == nil
		if isFree {
			if mine == nil {
				continue
			}
			mine.group = g
			return mine, nil
		}
		if pause > lastPause || v.now().Sub(rival.time) > settledClaim {
			return nil, ErrClaimed
		}
		// If the rival is of this process and has ended since, only a new claim shows whether it has left a mark.
		if mine != nil && (rival.path < mine.path || v.claims.findEnded()(rival.path)) {
			mine.withdraw(ctx)
			mine = nil
		}
		if !pace.Sleep(ctx, pause/2+rand.N(pause)) {
			return nil, ctx.Err()
		}
		pause *= 2
	}
}

// findRival lists an entry, and returns the first claim that holds besides mine. Both may be nil.
func (v *Vault) findRival(ctx context.Context, n name, mine *claim) (group, *mark, error) {
	hasEnded := v.claims.findEnded()
	if mine != nil {
		hasEnded = mine.hasEnded
	}
	g, err := v.awaitClaim(ctx, n, mine)
	now := v.now()
	switch {
	case err != nil:
		return g, nil, err
	case g.hasMark(markSent) && (g.shelf == Waiting || !g.hasMark(markGone)):
		return g, nil, ErrSent
	case !g.isLive(v.ring.Load(), now):
		return g, nil, ErrNone
	}
	for _, m := range g.marks {
		if m.isLiveClaim(now) && (mine == nil || m.path != mine.path) && !hasEnded(m.path) {
			return g, &m, nil
		}
	}
	return g, nil, nil
}

// awaitClaim lists an entry until the list shows mine, which may be nil, or shows that the entry is over. The lists
// of some stores lag, and one that lacks this claim may also lack another's, or the mark "sent".
func (v *Vault) awaitClaim(ctx context.Context, n name, mine *claim) (group, error) {
	for pause := firstPause; ; pause = min(2*pause, lagPause) {
		switch g, err := v.lookUp(ctx, n); {
		case err != nil, mine == nil, mine.isRefused, g.hasMark(markSent, markGone):
			return g, err
		case slices.ContainsFunc(g.marks, func(m mark) bool { return m.path == mine.path }):
			v.claims.lagged.Store(pause > time.Second) // the pauses so far add up to about as much
			return g, nil
		case time.Since(mine.made) > longestLag:
			v.log.Warn("the lists of the stores lag by more than 2 minutes, so no mail leaves the vault", "entry", g.id())
			return g, errListsLag
		case !pace.Sleep(ctx, pause):
			return g, ctx.Err()
		}
	}
}

// ListsLag reports whether the last claim had to wait for the lists of the stores, so that the next may too.
func (v *Vault) ListsLag() bool { return v.claims.lagged.Load() }

// withdraw deletes the claim. In a store that misses that, it ends by itself.
func (c *claim) withdraw(ctx context.Context) {
	c.vault.claims.remove(c.path)
	_ = c.vault.startDelete(c.path, c.put).wait(ctx)
}

// bound returns the context for work under the claim.
func (c *claim) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithDeadline(context.WithValue(ctx, claimKey{}, c), c.made.Add(deliveryTime))
}

// DeliverOnce claims an entry, which needs no card, and calls deliver for 12 minutes at most. If that returns nil,
// the entry is marked as sent. It can still be opened, until care removes it from Waiting or it expires. Otherwise
// the claim is withdrawn, and deliver's error is returned.
//
// Only delivery makes room in stores that waiting mail has filled. So an entry with IsAssigned is delivered even if they
// refuse the claim, and is deleted if they refuse the mark "sent".
//
// Without a call of deliver, the error is ErrSent, ErrClaimed, or one of Get and Open.
func (v *Vault) DeliverOnce(ctx context.Context, e Entry, deliver func(ctx context.Context, message io.Reader) error) error {
	c, err := v.acquire(ctx, e, e.IsAssigned)
	if err != nil {
		return err
	}
	e.has = c.group.has
	if err := c.deliver(ctx, e, deliver); err != nil {
		c.withdraw(ctx)
		return err
	}
	c.recordSent()
	return nil
}

func (c *claim) deliver(ctx context.Context, e Entry, deliver func(context.Context, io.Reader) error) error {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	m, err := c.vault.openMessage(ctx, e, c.vault.fetch)
	if err != nil {
		return err
	}
	if err := deliver(ctx, m); err != nil {
		return err
	}
	return m.err // an entry that was not read whole is never sent
}

// recordSent writes the mark "sent", whether the caller still waits or not. If the stores fail, it goes on trying
// in the background. The claim stays, as a list that has just passed the place of the new mark would show neither.
func (c *claim) recordSent() {
	v, g := c.vault, &c.group
	v.count.delivered[g.shelf].Inc()
	v.noteEnd(g)
	path := g.nameMark(markSent, v.now())
	err := v.startPut(path, nil).wait(v.life)
	if err == nil {
		v.claims.remove(c.path)
		return
	}
	if g.shelf == Waiting {
		v.claims.unrecorded.Store(g.path, nil)
		v.claims.unrecordedCount.Add(1)
	}
	v.spawn(func() {
		defer v.claims.remove(c.path)
		if !c.recordLater(path, err) {
			v.log.Warn("a delivery could not be recorded in the vault, and may be repeated", "entry", g.id())
		} else if _, was := v.claims.unrecorded.LoadAndDelete(g.path); was {
			v.claims.unrecordedCount.Add(-1)
		}
	})
}

// recordLater tries again to write the mark "sent", which has failed with err, and reports whether the delivery is
// recorded in the end. For a release it tries while the claim keeps others away, and for waiting mail until the vault ends.
func (c *claim) recordLater(mark string, err error) bool {
	v, isWaiting := c.vault, c.group.shelf == Waiting
	for err != nil {
		if isWaiting && errors.Is(err, ErrFull) {
			deletion := v.startDelete(c.group.path, nil)
			deletion.waitForAll(v.life)
			if deletion.isEverywhere() { // without a mark, a single store would bring the entry back
				return true
			}
		}
		pause := retrySent * time.Duration(1+v.claims.unrecordedCount.Load()/100)
		if !isWaiting && time.Since(c.made) >= claimTime || !pace.Sleep(v.life, pause) {
			return false
		}
		err = v.startPut(mark, nil).wait(v.life)
	}
	return true
}

// Move moves an entry from Waiting to Held, and returns the new one. change edits its card. The new entry counts
// before the old one is removed.
//
// It claims the entry, so only one caller succeeds: the others get ErrNone, ErrClaimed or ErrSent. It may also be
// called within DeliverOnce, with deliver's context. deliver must then return an error.
func (v *Vault) Move(ctx context.Context, e Entry, change func(*Card)) (Entry, error) {
	if n, err := parseID(e.ID); err == nil && n.shelf != Waiting {
		return Entry{}, errors.New("only waiting mail can be moved")
	}
	w := v.Begin(Held)
	w.keepsStamp = true
	return v.move(ctx, e, w, change)
}

// Refile gives an entry to a tenant's mailbox, on the same shelf and as if it had just come. Otherwise it is like Move.
func (v *Vault) Refile(ctx context.Context, e Entry, tenant, mailbox string) error {
	_, err := v.move(ctx, e, v.Begin(e.Shelf), func(c *Card) {
		c.Tenant, c.Mailbox, c.NeverExpires = tenant, mailbox, e.Expires.IsZero()
		if !c.Outgoing {
			c.Envelope.To, c.Envelope.Given = mailbox, ""
		}
	})
	return err
}

// move gives the message of an entry to a Writer, and then removes the entry.
func (v *Vault) move(ctx context.Context, e Entry, w *Writer, change func(*Card)) (Entry, error) {
	defer w.Abort()
	c, _ := ctx.Value(claimKey{}).(*claim)
	if c == nil || c.group.id() != e.ID {
		var err error
		if c, err = v.acquire(ctx, e, false); err != nil {
			return Entry{}, err
		}
		defer c.withdraw(ctx)
	}
	ctx, cancel := c.bound(ctx)
	defer cancel()
	e.has = c.group.has
	held, err := v.writeAgain(ctx, e, w, change)
	if err != nil {
		return Entry{}, err
	}
	// From here the caller's leaving would only cause a duplicate. If the mark fails, the held entry stays all
	// the same: a store may have the mark, and then that is the only one left.
	if err := v.removeGroup(v.life, &c.group); err != nil {
		return Entry{}, err
	}
	return held, nil
}

// writeAgain writes the message of an entry under a new key.
func (v *Vault) writeAgain(ctx context.Context, e Entry, w *Writer, change func(*Card)) (Entry, error) {
	m, err := v.openMessage(ctx, e, v.fetch)
	if err != nil {
		return Entry{}, err
	}
	card := m.sealed.record.Card
	if change != nil {
		change(&card)
	}
	if _, err := io.Copy(w, m); err != nil {
		return Entry{}, err
	}
	entries, err := w.Commit(ctx, card)
	if err != nil {
		return Entry{}, err
	}
	return entries[0], nil
}
