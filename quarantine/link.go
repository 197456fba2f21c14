package quarantine

import (
	"context"
	"encoding/binary"
	"math"
	"slices"
	"time"
)

// linkPurpose is the purpose for sealing links (package seal).
const linkPurpose = "held mail"

// anyReach is the reach of a token whose field is full: 100 years.
const anyReach = 100 * 365 * 24 * time.Hour

// maxOthers bounds Link.Others, and so the page of a link: 200. As people decide about them, the next ones move up.
const maxOthers = 200

// A token is the sealed content of a link /q/TOKEN:
//
//	4 bytes    when the digest was due, in minutes since 1970
//	2 bytes    how many minutes earlier its oldest message arrived; 65,535 (45 days): that or more
//	8 bytes    Held.key of the message
//	           the mailbox
//
// With a mailbox of 25 characters, the token has 90. Some mail programs break longer lines.
type token struct {
	due     time.Time
	reach   time.Duration
	key     uint64
	mailbox string
}

const tokenHead = 4 + 2 + 8

func (t *token) append(b []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(t.due.Unix()/60))
	b = binary.BigEndian.AppendUint16(b, uint16(min((t.reach+time.Minute-1)/time.Minute, math.MaxUint16)))
	b = binary.BigEndian.AppendUint64(b, t.key)
	return append(b, t.mailbox...)
}

func readToken(b []byte) (t token, ok bool) {
	if len(b) < tokenHead {
		return t, false
	}
	t = token{
		due:     time.Unix(int64(binary.BigEndian.Uint32(b))*60, 0),
		reach:   time.Duration(binary.BigEndian.Uint16(b[4:])) * time.Minute,
		key:     binary.BigEndian.Uint64(b[6:]),
		mailbox: string(b[tokenHead:]),
	}
	if t.reach == math.MaxUint16*time.Minute {
		t.reach = anyReach
	}
	return t, true
}

// A Link has the messages that a link in a digest shows. Whoever has the link may release these
// messages, but no others.
type Link struct {
	Mailbox string
	// Held is the message next to the link, or the zero Held if that is no longer held.
	Held Held
	// Unknown means that Held is zero although the message may still be held: a pod or a store did not
	// answer, or it was forgotten in a restart without stores, until its sender tries again.
	Unknown bool
	// Others are messages of the same digest that are still held and not released: the likeliest good
	// ones, 200 at most.
	Others []Held

	decided []Held // messages of the same digest that are released, no longer listed, or beyond maxOthers
}

// Find returns the message with an id, if the link shows it.
func (l *Link) Find(id string) (h Held, ok bool) {
	for _, h := range append([]Held{l.Held}, l.Others...) {
		if h.ID == id && id != "" {
			return h, true
		}
	}
	return Held{}, false
}

// FindDecided is Find, but also returns a message that is released or deleted, or whose sender is blocked.
func (l *Link) FindDecided(id string) (h Held, ok bool) {
	if i := slices.IndexFunc(l.decided, func(h Held) bool { return h.ID == id }); i >= 0 {
		return l.decided[i], true
	}
	return l.Find(id)
}

// lists reports whether the token's digest may have listed a message.
func (t *token) lists(h *Held) bool {
	return h.key() == t.key || !h.Time.After(t.due) && !h.Time.Before(t.due.Add(-t.reach))
}

// Open returns the messages for the link /q/TOKEN. ok is false if TOKEN is invalid or too old.
func (d *Desk) Open(ctx context.Context, text string) (l Link, ok bool, err error) {
	plain, ok := d.Keys.OpenText(linkPurpose, text)
	if !ok {
		return l, false, nil
	}
	t, ok := readToken(plain)
	if !ok || d.Now().After(t.due.Add(d.longestHold())) {
		return l, false, nil
	}
	l.Mailbox = t.mailbox
	since := t.due.Add(-t.reach - 2*time.Minute) // the token has whole minutes
	found, err := d.look(ctx, d.withVault(ctx, t.mailbox, since, t.due.Add(2*time.Minute)))
	isLinked := func(h Held) bool { return h.key() == t.key }
	if err == nil && d.Vault != nil && found.whole() && !slices.ContainsFunc(found.held, isLinked) && !slices.ContainsFunc(found.hidden, isLinked) {
		found, err = d.look(ctx, d.withVault(ctx, t.mailbox, since, time.Time{})) // it may be dated later: see correctDate
	}
	for _, h := range found.held {
		switch {
		case h.key() == t.key:
			l.Held = h
		case !t.lists(&h):
		case h.State == Released:
			l.decided = append(l.decided, h)
		default:
			l.Others = append(l.Others, h)
		}
	}
	var rest []Held
	l.Others, rest = splitLikeliest(l.Others, maxOthers)
	l.decided = slices.Concat(l.decided, rest, slices.DeleteFunc(found.hidden, func(h Held) bool { return !t.lists(&h) }))
	forgotten := found.since.After(t.due.Add(-t.reach)) && d.Now().Before(t.due.Add(senderKeeps))
	l.Unknown = l.Held.ID == "" && (!found.whole() || forgotten)
	return l, true, err
}
