package vault

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"filippo.io/age"

	"sluice/internal/pace"
)

const (
	// pieceSize is how much of a sealed message is one object: 1 MiB. A writer holds the piece that it fills and
	// the one that is on its way.
	pieceSize = 1 << 20
	// copyWait is how long delivery waits for a piece or the entries of a copy: 1 s.
	copyWait = time.Second
	// undoWait is how long a failed Commit waits for the stores to take its entries back: 2 s.
	undoWait = 2 * time.Second
	// entriesAtOnce is how many entries of one message are on their way at a time: 32.
	entriesAtOnce = 32
	// maxWriting is how long a message may take from its first piece to Commit: 12 hours. Care removes pieces
	// without an entry only after twice that.
	maxWriting = 12 * time.Hour
)

var (
	errEnded   = errors.New("the message was already committed or aborted")
	errBacklog = fmt.Errorf("%w: 64 MiB of writes are waiting for them", ErrTooFew)
)

// A Writer seals one message while it arrives. It is used by one goroutine, which must call Commit or Abort.
type Writer struct {
	vault *Vault
	shelf Shelf
	// keepsStamp is set for a message that only changes its shelf.
	keepsStamp bool

	key    *age.X25519Identity // of this message alone
	sealer io.WriteCloser      // nil before the first octet
	size   int64
	rest   []byte // sealed, and not yet in a piece

	message string    // its ID; empty before the first piece
	began   time.Time // of the first piece
	pieces  []*change
	sums    []string // of the pieces
	// hurried is set once a copy has waited in vain. It does not wait again.
	hurried bool
	err     error
	ended   bool
}

// Begin starts a message.
//
// On Copy, failing stores never stop the caller. Write does not fail, and Write and Commit wait 1 s at most. After
// that the copy goes on in the background. The vault counts a failure in Status.Uncopied.
func (v *Vault) Begin(shelf Shelf) *Writer {
	w := &Writer{vault: v, shelf: shelf}
	if !slices.Contains(shelves, shelf) {
		panic("vault: no such shelf")
	}
	return w
}

// Write takes octets of the message, without stuffed dots. It waits 30 s at most for each MiB.
func (w *Writer) Write(p []byte) (int, error) {
	if w.ended {
		return 0, errEnded
	}
	w.startSealing()
	if w.err == nil {
		w.size += int64(len(p))
		_, w.err = w.sealer.Write(p)
	}
	if w.err != nil && w.shelf != Copy {
		return 0, w.err
	}
	return len(p), nil
}

func (w *Writer) startSealing() {
	if w.sealer != nil || w.err != nil {
		return
	}
	if w.key, w.err = age.GenerateX25519Identity(); w.err == nil {
		w.sealer, w.err = age.Encrypt((*cutter)(w), w.key.Recipient())
	}
}

// A cutter takes the sealed message and cuts it into pieces.
type cutter Writer

func (c *cutter) Write(p []byte) (int, error) {
	w, n := (*Writer)(c), len(p)
	for len(p) > 0 {
		take := min(len(p), pieceSize-len(w.rest))
		if need := len(w.rest) + take; need > cap(w.rest) {
			if need > pieceSize/4 || len(w.pieces) > 0 {
				need = pieceSize
			}
			w.rest = append(make([]byte, 0, min(max(need, 2*cap(w.rest)), pieceSize)), w.rest...)
		}
		w.rest, p = append(w.rest, p[:take]...), p[take:]
		if len(w.rest) == pieceSize {
			if err := w.sendPiece(); err != nil {
				return 0, err
			}
		}
	}
	return n, nil
}

// sendPiece makes a piece of the rest, once the piece before it counts.
func (w *Writer) sendPiece() error {
	if len(w.pieces) == 0 {
		w.began = w.vault.latest()
		w.message = w.vault.newMessageID(w.began)
	} else if err := w.awaitPiece(w.pieces[len(w.pieces)-1]); err != nil {
		return err
	}
	w.sums = append(w.sums, digest(w.rest))
	w.pieces = append(w.pieces, w.vault.startPut(w.namePiece(len(w.pieces)), w.rest))
	w.rest = nil // slow stores still read it
	return nil
}

func (w *Writer) namePiece(i int) string { return namePiece(w.shelf, formatDay(w.began), w.message, i) }

func (w *Writer) awaitPiece(piece *change) error {
	if w.shelf != Copy {
		return piece.wait(context.Background()) // its requests are bounded
	}
	if !w.hurried {
		select {
		case <-piece.decided:
			return piece.err
		case <-time.After(pace.Limit(copyWait)):
			w.hurried = true
		}
	}
	if i := slices.IndexFunc(w.pieces, (*change).hasFailed); i >= 0 {
		return w.pieces[i].err
	}
	if !piece.leave() {
		return errBacklog
	}
	return nil
}

// Abort gives the message up. It never waits, and does nothing after Commit.
func (w *Writer) Abort() {
	if w.ended {
		return
	}
	w.ended = true
	if w.err != nil && w.shelf != Copy { // the caller has had no reason to call Commit
		w.vault.noteFailure(w.shelf, w.err)
	}
	w.dropPieces()
}

// dropPieces deletes the pieces in the background, one after the other. What remains is removed by care.
func (w *Writer) dropPieces() {
	w.rest = nil
	if len(w.pieces) == 0 {
		return
	}
	w.pieces[len(w.pieces)-1].leave()
	w.vault.spawn(func() {
		for i, put := range w.pieces {
			if w.vault.startDelete(w.namePiece(i), put).wait(w.vault.life) != nil {
				return
			}
		}
	})
}

// Commit ends the message, and writes an entry for each card. Without an error, most stores have all of it.
// After an error, the entries have been taken back from all stores that answer. Without cards it is Abort.
func (w *Writer) Commit(ctx context.Context, cards ...Card) ([]Entry, error) {
	if w.ended {
		return nil, errEnded
	}
	if len(cards) == 0 {
		w.Abort()
		return nil, nil
	}
	w.ended = true
	drafts, err := w.sealEntries(cards)
	switch {
	case err != nil:
		w.dropPieces()
		w.vault.noteFailure(w.shelf, err)
	case w.shelf == Copy:
		err = w.storeCopy(ctx, drafts)
	default:
		err = w.store(ctx, drafts)
	}
	if err != nil {
		return nil, err
	}
	entries := make([]Entry, len(drafts))
	for i, d := range drafts {
		entries[i] = d.entry
	}
	return entries, nil
}

// A draft is an entry before it is written.
type draft struct {
	name  name
	entry Entry
	data  []byte
}

func (w *Writer) sealEntries(cards []Card) ([]draft, error) {
	w.startSealing()
	if w.err == nil {
		w.err = w.sealer.Close()
	}
	if w.err == nil && len(w.rest)*len(cards) > pieceSize {
		w.err = w.sendPiece()
	}
	if w.err != nil {
		return nil, w.err
	}
	now := w.vault.latest()
	at := now.UTC()
	switch {
	case len(w.pieces) == 0:
		w.message = w.vault.newMessageID(now)
	case now.Sub(w.began) > maxWriting:
		return nil, errors.New("the message has taken more than 12 hours")
	case formatDay(now) != formatDay(w.began): // entries are in the day of their pieces
		at = w.began.UTC().Truncate(oneDay).Add(oneDay - time.Second)
	}
	ring, drafts := w.vault.ring.Load(), make([]draft, 0, len(cards))
	rec := record{Format: 1, Key: w.key.String(), Pieces: w.sums, Rest: digest(w.rest)}
	taken := map[string]bool{}
	for _, card := range cards {
		if card.Mailbox == "" {
			return nil, errors.New("a card names no mailbox")
		}
		if w.vault.stamp != nil && !w.keepsStamp {
			card.Stamp = w.vault.stamp(card.Tenant, card.Mailbox)
		}
		rec.Card = card.clip()
		rec.Size, rec.NeverExpires = w.size, card.NeverExpires && w.shelf == Held
		if rec.Received.IsZero() {
			rec.Received = now
		}
		rec.Received = rec.Received.UTC()
		k := ring.keys[0]
		rec.Entry = w.shelf.dayPrefix(formatDay(at)) + k.hashTenant(card.Tenant) + "/" + k.hashAddress(card.Mailbox) + "/" +
			at.Format("150405") + "-" + w.message
		d, err := w.sealEntry(ring, &rec, taken)
		if err != nil {
			return nil, err
		}
		drafts = append(drafts, d)
	}
	w.rest = nil
	return drafts, nil
}

// sealEntry gives the entry a name that is not yet taken. Two recipients can be one mailbox, and then only the
// size of the card tells their entries apart.
func (w *Writer) sealEntry(ring *keyring, rec *record, taken map[string]bool) (draft, error) {
	recipients, err := w.vault.chooseRecipients(ring, w.shelf, rec.Tenant)
	if err != nil {
		return draft{}, err
	}
	for padding := 0; ; {
		card, err := rec.seal(recipients, padding, len(w.rest))
		if err != nil {
			return draft{}, err
		}
		nameFor := func(size int) string { return rec.Entry + "-" + strconv.Itoa(size) }
		if size := len(card); taken[nameFor(size)] {
			for ; taken[nameFor(size)]; size++ {
				padding++
			}
			continue
		}
		n, ok := parseName(nameFor(len(card)))
		if !ok {
			return draft{}, errors.New("the clock gives no date of four digits")
		}
		taken[n.path] = true
		g := group{name: n}
		if rec.NeverExpires {
			g.marks = []mark{{kind: markKeep}}
		}
		entry := g.describe(ring, n.time)
		entry.Card = rec.Card
		return draft{n, entry, append(card, w.rest...)}, nil
	}
}

// store writes the entries once all pieces count.
func (w *Writer) store(ctx context.Context, drafts []draft) error {
	v := w.vault
	puts, err := w.putEntries(ctx, drafts)
	if err != nil {
		// A copy that has reached the stores is of use to its owner even if another has not.
		if w.shelf != Copy {
			v.takeBack(drafts, puts)
		}
		// An entry that could not be taken back needs its pieces. Care removes them when none does.
		if len(puts) == 0 {
			w.dropPieces()
		}
		v.noteFailure(w.shelf, err)
		return err
	}
	v.count.stored[w.shelf].Add(len(drafts))
	for _, d := range drafts {
		if d.entry.Card.NeverExpires {
			v.noteKept(+1)
		}
	}
	return nil
}

// putEntries returns the writes that it has begun, in the order of drafts.
func (w *Writer) putEntries(ctx context.Context, drafts []draft) (puts []*change, err error) {
	v := w.vault
	if err := waitForEach(ctx, w.pieces); err != nil {
		return nil, err
	}
	for _, d := range drafts {
		if d.entry.Card.NeverExpires {
			if err := v.putMark(ctx, d.name, markKeep); err != nil {
				return nil, err
			}
		}
	}
	for some := range slices.Chunk(drafts, entriesAtOnce) {
		if err := ctx.Err(); err != nil {
			return puts, err
		}
		var inTimeline []*change
		for _, d := range some {
			puts = append(puts, v.startPut(d.name.path, d.data))
			if w.shelf == Held {
				inTimeline = append(inTimeline, v.startPut(nameInTimeline(d.name.rank()), nil))
			}
		}
		if err := waitForEach(ctx, puts[len(puts)-len(some):]); err != nil {
			return puts, err
		}
		if err := waitForEach(ctx, inTimeline); err != nil {
			return puts, err
		}
	}
	return puts, nil
}

func waitForEach(ctx context.Context, changes []*change) error {
	for _, c := range changes {
		if err := c.wait(ctx); err != nil {
			return err
		}
	}
	return nil
}

// takeBack hides the entries of a message whose sender will be told to try again. It also deletes them, as a store
// that is full takes no mark.
func (v *Vault) takeBack(drafts []draft, puts []*change) {
	ctx, cancel := context.WithTimeout(v.life, undoWait)
	defer cancel()
	var undoing []*change
	for i, put := range puts {
		n := drafts[i].name
		put.leave()
		undoing = append(undoing, v.startPut(n.nameMark(markGone, v.now()), nil), v.startDelete(n.path, put))
	}
	for _, c := range undoing {
		c.waitForAll(ctx)
	}
}

// storeCopy is store with a bounded wait. It returns nil if the copy is still on its way.
func (w *Writer) storeCopy(ctx context.Context, drafts []draft) error {
	v := w.vault
	storing, cancel := context.WithCancel(v.life)
	done := make(chan error, 1) // so that a late one can still exit
	v.spawn(func() {
		defer cancel()
		done <- w.store(storing, drafts)
	})
	if !w.hurried {
		select {
		case err := <-done:
			return err
		case <-ctx.Done():
		case <-time.After(pace.Limit(copyWait)):
		}
	}
	cost := int64(0)
	for _, d := range drafts {
		cost += int64(cap(d.data)) + requestCost
	}
	if !v.reserveLate(cost) {
		cancel()
		if <-done != nil {
			return errBacklog
		}
		return nil
	}
	v.noteOverdue(+1)
	v.spawn(func() {
		<-done
		v.noteOverdue(-1)
		v.late.Add(-cost)
	})
	return nil
}
