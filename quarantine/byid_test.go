package quarantine

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/mail/sessionid"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/tracking"
)

// nextID returns the id of a transaction whose session begins now.
func (w *vaulted) nextID() string {
	w.attempt++
	session, id := uint64(w.attempt)<<18|uint64(w.clock.Unix()/60)%(1<<18), ".1"
	for range 13 {
		id, session = string(sessionid.Digits[session%32])+id, session/32
	}
	return id
}

// arrive adds a transaction to the history, a moment after the last.
func (w *vaulted) arrive(verdict, hold string, mailboxes ...string) string {
	w.clock = w.clock.Add(3 * time.Millisecond)
	o := tracking.Outcome{ID: w.nextID(), Time: w.clock, Tenant: "school", From: "info@partner.test", Verdict: verdict, Hold: hold}
	for _, mailbox := range mailboxes {
		o.To = append(o.To, tracking.Recipient{Address: mailbox, Code: 250})
	}
	w.ring.Add(&o)
	return o.ID
}

// keepFor holds a transaction's message in the vault, and returns the id of its first entry.
func (w *vaulted) keepFor(id string, mailboxes ...string) string {
	w.t.Helper()
	var cards []vault.Card
	for _, mailbox := range mailboxes {
		cards = append(cards, vault.Card{Tenant: "school", Mailbox: mailbox, Tracking: id})
	}
	entries, err := w.vault.Begin(vault.Held).Commit(context.Background(), cards...)
	if err != nil {
		w.t.Fatal(err)
	}
	return entries[0].ID
}

// wantRows checks for which mailboxes an operator finds an id.
func (w *vaulted) wantRows(d *Desk, id string, want ...string) {
	w.t.Helper()
	p, err := d.ListPage(w.t.Context(), Query{Owners: []string{policy.Everybody}, ID: id, Limit: 1})
	var got []string
	for _, h := range p.Held {
		got = append(got, h.Rcpt)
		if h.ID != id && h.Mail != strings.ToUpper(id) {
			w.t.Errorf("%s finds %s of %s", id, h.ID, h.Mail)
		}
	}
	slices.Sort(got)
	if err != nil || !slices.Equal(got, want) || p.Next != "" || p.Incomplete {
		w.t.Errorf("%s finds %v, want %v: next %q, incomplete %t, %v", id, got, want, p.Next, p.Incomplete, err)
	}
}

func TestIDReadsOnlyItsMessage(t *testing.T) {
	for _, others := range []int{10, 100} {
		w := newVaulted(t)
		fill := func() {
			for range others {
				w.keepFor(w.arrive("quarantined", "", ann), ann)
			}
		}
		fill()
		short := w.arrive("quarantined", "", ann, tom)
		long := w.keepFor(short, ann, tom)
		delivered := w.arrive("delivered", "", ann)
		fill()
		d := w.start()
		for _, c := range []struct {
			id    string
			reads int
			want  []string
		}{
			{long, 1, []string{ann}}, {short, 2, []string{ann, tom}}, {strings.ToLower(short), 2, []string{ann, tom}},
			{long + "0", 0, nil}, {long[1:], 0, nil}, {short + "0", 0, nil}, {short[:13], 0, nil}, {".", 0, nil}, {delivered, 0, nil},
		} {
			before := w.store.Requests("get")
			w.wantRows(d, c.id, c.want...)
			if reads := w.store.Requests("get") - before; reads != c.reads {
				t.Errorf("%s among %d: %d reads, want %d", c.id, 2*others, reads, c.reads)
			}
		}
	}
}

func TestIDAfterAnAliasHasMoved(t *testing.T) {
	w := newVaulted(t)
	id := w.arrive("quarantined", "", "office@school.test") // which is Ann's by now
	w.keepFor(id, tom)
	w.wantRows(w.start(), id, tom)
}

func TestIDOfASlowTransaction(t *testing.T) {
	w := newVaulted(t)
	id := w.nextID()
	w.keepFor(id, ann, tom)
	for range 100 {
		w.clock = w.clock.Add(time.Second)
		w.keepFor(w.arrive("quarantined", "", ann), ann)
	}
	w.clock = w.clock.Add(time.Second)
	w.ring.Add(&tracking.Outcome{ID: id, Time: w.clock, Tenant: "school", Verdict: "quarantined", To: []tracking.Recipient{{Address: ann}, {Address: tom}}})
	w.wantRows(w.start(), id, ann, tom)
}

func TestIDsOfOneSession(t *testing.T) {
	w := newVaulted(t)
	session := strings.TrimSuffix(w.nextID(), "1")
	for serial := 1; serial <= 5; serial++ {
		id := fmt.Sprint(session, serial)
		w.clock = w.clock.Add(300 * time.Millisecond)
		w.keepFor(id, ann)
		w.ring.Add(&tracking.Outcome{ID: id, Time: w.clock, Tenant: "school", Verdict: "quarantined", To: []tracking.Recipient{{Address: ann}}})
		w.wantRows(w.start(), id, ann)
	}
}

func TestIDOfADeletedMessage(t *testing.T) {
	w := newVaulted(t)
	fill := func(n int) {
		for range n {
			w.keepFor(w.arrive("quarantined", "", ann), ann)
		}
		w.clock = w.clock.Add(time.Second)
	}
	fill(100)
	w.clock = w.clock.Add(time.Minute)
	fill(70)
	w.clock = w.clock.Add(time.Second)
	deleted := w.arrive("quarantined", "", ann)
	w.clock = w.clock.Add(time.Second)
	fill(100)
	before := w.store.Requests("get")
	w.wantRows(w.start(), deleted)
	if reads := w.store.Requests("get") - before; reads != 70 {
		t.Errorf("%d reads, want the 70 of its session's time", reads)
	}
	second := strings.TrimSuffix(deleted, "1") + "2"
	w.ring.Add(&tracking.Outcome{ID: second, Time: w.clock, Tenant: "school", Verdict: "quarantined", To: []tracking.Recipient{{Address: ann}}})
	before = w.store.Requests("get")
	w.wantRows(w.start(), second)
	if reads := w.store.Requests("get") - before; reads != 100 {
		t.Errorf("%d reads, want the 100 since the transaction before it", reads)
	}
}

func TestIDOfMailElsewhere(t *testing.T) {
	w := newVaulted(t)
	key := policy.HoldKey("info@partner.test", "offer")
	first, toms := w.arrive("held", key, "office@school.test"), w.arrive("held", key, tom)
	inMailbox, spooled := w.arrive("quarantined", key, ann), w.arrive("spooled", "", tom)
	w.clock = w.clock.Add(48 * time.Hour)
	second := w.arrive("held", key, ann)
	w.keepFor(spooled, tom)
	w.keepFor(w.arrive("quarantined", "", tom), tom)
	with, without := w.start(), w.desk("pod-1")
	w.wantRows(with, spooled, tom)
	for _, d := range []*Desk{with, without} {
		w.wantRows(d, key, ann, tom)
		w.wantRows(d, toms, tom)
		for _, id := range []string{first, second, inMailbox} {
			w.wantRows(d, id, ann)
		}
	}
}

// searches notes what the history is asked.
type searches struct {
	Mail
	asked []tracking.Query
}

func (s *searches) Search(ctx context.Context, q tracking.Query) (tracking.Result, error) {
	s.asked = append(s.asked, q)
	return s.Mail.Search(ctx, q)
}

func TestUnknownAttempt(t *testing.T) {
	w := newVaulted(t)
	d, history := w.start(), &searches{Mail: w.world}
	d.Mail = history
	w.silent.Store(true)
	p, err := d.ListPage(t.Context(), Query{Owners: []string{ann}, ID: w.nextID()})
	if err != nil || !p.Incomplete || fmt.Sprint(p.Silent) != "[other]" {
		t.Errorf("%+v, %v", p, err)
	}
	if q := history.asked[0]; len(history.asked) != 1 || q.Until.Sub(q.Since) != longestSession {
		t.Errorf("the history was asked %+v", history.asked)
	}
}
