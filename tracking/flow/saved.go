package flow

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"sluice/cluster/numbering"
	"sluice/cluster/persist"
)

const (
	// purpose is that for which registers are sealed. It has the version of their format.
	purpose = "outage 1"
	// mostSaved is how many open streaks are in registers: 300, of at most 512 bytes each.
	mostSaved, maxRegister = 300, 512
	// keysPurpose is that of a second register for each, with the keys of its failed mailboxes: 4 bytes each, big-endian.
	keysPurpose = "failed mailboxes 1"
)

// A savedStreak is a register. With it an outage outlasts the process that has found it.
type savedStreak struct {
	streakID
	Since, Last int64  // seconds since 1970
	Failed      int    `json:",omitempty"` // 0: it has ended, after Last
	Reply       string `json:",omitempty"`
	IsOutage    bool   `json:",omitempty"`
	IsPartial   bool   `json:",omitempty"`
}

type streakID struct {
	place
	symptom
}

// Load takes over the outages that other processes have found, and their ends.
func (w *Watch) Load(ctx context.Context) {
	if w.changed != nil {
		select {
		case <-w.changed:
		default:
			return
		}
	}
	w.changed = w.Pods.Changed(numbering.OutageRegister)
	all, others := map[streakID]savedStreak{}, map[[16]byte][]byte{}
	if w.Pods.ReadAll(ctx, numbering.OutageRegister, func(key [16]byte, value []byte, _ time.Duration) {
		var one savedStreak
		if text, _ := w.Keys.Open(purpose, value); json.Unmarshal(text, &one) == nil {
			all[one.streakID] = one
		} else {
			others[key] = slices.Clone(value)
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
			keys, _ := w.Keys.Open(keysPurpose, others[w.nameRegister(keysPurpose, id)])
			w.troubled[id.place], h.streaks = h, append(h.streaks, &streak{
				symptom: id.symptom, Since: time.Unix(one.Since, 0), Last: last, Failed: one.Failed, Excess: min(one.Failed, mostNeeded),
				Reply: one.Reply, IsOutage: one.IsOutage, IsPartial: one.IsPartial, isHeld: len(keys) > 0, confirmed: last,
			})
			for ; len(keys) >= 4; keys = keys[4:] {
				h.setMark(binary.BigEndian.Uint32(keys), mark{id.symptom, last, one.IsOutage && !one.IsPartial})
			}
			h.noteDelivered(h.delivered)
		case one.Failed > 0:
			if one.IsOutage {
				s.open(one.IsPartial)
			}
		case s != nil && last.After(s.Last):
			h.noteRecovery(id.symptom)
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
			one.Reply = CutText(one.Reply)
			text, _ = json.Marshal(one)
		}
		w.saved[one.streakID] = one
		if value := w.Keys.Seal(purpose, text); len(value) <= maxRegister {
			writes = append(writes, persist.Write{Key: w.nameRegister(purpose, one.streakID), Value: value, Life: forgetAfter})
		}
	}
	writes = append(w.listNewKeys(), writes...)
	if len(writes) > 0 {
		w.Keep(ctx, numbering.OutageRegister, writes...)
	}
	for _, one := range writes {
		w.Pods.Put(numbering.OutageRegister, one.Key, one.Value, one.Life)
	}
}

func (w *Watch) nameRegister(purpose string, id streakID) [16]byte {
	hash := w.Keys.Hash(purpose, fmt.Sprint(id))
	return [16]byte(hash[:])
}

// listNewKeys returns the failed mailboxes of the saved streaks in which further ones have failed.
func (w *Watch) listNewKeys() (writes []persist.Write) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, one := range w.saved {
		h := w.places[id.place]
		if s := h.findStreak(id.symptom); one.Failed > 0 && s != nil && s.hasNewKeys {
			var keys []byte
			for _, key := range h.listFailed(id.symptom) {
				keys = binary.BigEndian.AppendUint32(keys, key)
			}
			writes = append(writes, persist.Write{Key: w.nameRegister(keysPurpose, id), Value: w.Keys.Seal(keysPurpose, keys), Life: forgetAfter})
			s.hasNewKeys = false
		}
	}
	return writes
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
			if old.Failed == 0 && room > 0 || old.Failed > 0 && (s.IsOutage && (!old.IsOutage || old.IsPartial && !s.IsPartial) || s.Last.Sub(time.Unix(old.Last, 0)) > time.Hour) {
				changes, room = append(changes, savedStreak{id, s.Since.Unix(), s.Last.Unix() + 1, s.Failed, s.Reply, s.IsOutage, s.IsPartial}), room-1
				s.hasNewKeys = true // both registers last equally long
			}
		}
	}
	return changes
}
