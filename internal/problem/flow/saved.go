package flow

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sluice/internal/cluster/numbering"
	"sluice/internal/cluster/persist"
	"sluice/internal/problem"
	"sluice/policy"
)

const (
	// purpose is that for which registers are sealed. It has the version of their format.
	purpose = "outage 1"
	// mostSaved is how many open streaks are in registers: 300, of at most 512 bytes each.
	mostSaved, maxRegister = 300, 512
)

// A savedStreak is a register. With it an outage outlasts the process that has found it.
type savedStreak struct {
	streakID
	Since, Last int64  // seconds since 1970
	Failed      int    `json:",omitempty"` // 0: it has ended, after Last
	Reply       string `json:",omitempty"`
	IsOutage    bool   `json:",omitempty"`
}

type streakID struct {
	place
	symptom
}

// load takes over the outages that other processes have found, and their ends.
func (w *Watch) load(ctx context.Context) {
	if w.changed != nil {
		select {
		case <-w.changed:
		default:
			return
		}
	}
	w.changed = w.Pods.Changed(numbering.OutageRegister)
	all := map[streakID]savedStreak{}
	if w.Pods.ReadAll(ctx, numbering.OutageRegister, func(_ [16]byte, value []byte, _ time.Duration) {
		var one savedStreak
		if text, _ := w.Keys.Open(purpose, value); json.Unmarshal(text, &one) == nil {
			all[one.streakID] = one
		}
	}) != nil {
		return // changed is closed when another attempt is worthwhile
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, one := range all {
		h, last := w.findHistory(id.place), time.Unix(one.Last, 0)
		switch s := h.findStreak(id.symptom); {
		case one == w.saved[id]:
		case one.Failed > 0 && s == nil:
			w.troubled[id.place], h.streaks = h, append(h.streaks, &streak{
				symptom: id.symptom, Since: time.Unix(one.Since, 0), Last: last, Failed: one.Failed, Excess: min(one.Failed, mostNeeded),
				Reply: one.Reply, IsOutage: one.IsOutage, repaired: h.delivered,
			})
		case one.Failed > 0:
			s.IsOutage = s.IsOutage || one.IsOutage
		case s != nil:
			s.repaired = later(s.repaired, last)
		}
	}
	w.saved = all
}

// save writes the registers that have changed.
func (w *Watch) save(ctx context.Context, now time.Time) {
	var writes []persist.Write
	for _, one := range w.listChanges(now) {
		text, _ := json.Marshal(one) // texts and numbers
		if len(w.Keys.Seal(purpose, text)) > maxRegister {
			one.Reply = cutText(one.Reply)
			text, _ = json.Marshal(one)
		}
		w.saved[one.streakID] = one
		if key, value := w.Keys.Hash(purpose, fmt.Sprint(one.streakID)), w.Keys.Seal(purpose, text); len(value) <= maxRegister {
			writes = append(writes, persist.Write{Key: [16]byte(key[:]), Value: value, Life: forgetAfter})
		}
	}
	if len(writes) > 0 {
		w.Keep(ctx, numbering.OutageRegister, writes...)
	}
	for _, one := range writes {
		w.Pods.Put(numbering.OutageRegister, one.Key, one.Value, one.Life)
	}
}

// listChanges leaves out parts that are down: each process tests these by itself.
func (w *Watch) listChanges(now time.Time) (changes []savedStreak) {
	w.mu.Lock()
	defer w.mu.Unlock()
	room := mostSaved
	for id, old := range w.saved {
		if old.Failed > 0 && w.places[id.place].findStreak(id.symptom) == nil {
			changes = append(changes, savedStreak{streakID: id, Last: now.Unix()})
		} else if old.Failed > 0 {
			room--
		}
	}
	for _, at := range slices.SortedFunc(maps.Keys(w.troubled), comparePlaces) {
		for _, s := range w.troubled[at].streaks {
			id := streakID{at, s.symptom}
			old := w.saved[id]
			if s.isExplained || s.repaired.After(s.Last) || !w.isInOutage(at, s) {
				continue
			}
			if old.Failed == 0 && room > 0 || old.Failed > 0 && (s.IsOutage && !old.IsOutage || s.Last.Sub(time.Unix(old.Last, 0)) > time.Hour) {
				changes, room = append(changes, savedStreak{id, s.Since.Unix(), s.Last.Unix() + 1, s.Failed, s.Reply, s.IsOutage}), room-1
			}
		}
	}
	return changes
}

// Resume is called at the start, with the open problems that operators were told of. Release 0.6.0 has saved nothing else,
// so such a problem lasts until its server takes any mail.
func (w *Watch) Resume(ctx context.Context, told []problem.Problem) {
	w.load(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range told {
		if server, isOutgoing := strings.CutPrefix(p.Subject, policy.OutgoingRoute+" "); p.Code == problem.MailDeferred || p.Code == problem.MailRefused {
			p.Remedy = "This began before the last start. It ends when mail is delivered."
			w.inherited[place{Outgoing: isOutgoing, Server: server}] = p
		}
	}
	for id := range w.saved {
		delete(w.inherited, id.server())
		delete(w.inherited, id.site())
	}
}
