package daemon

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"sluice/cluster"
	"sluice/internal/cluster/numbering"
	"sluice/internal/cluster/pace"
)

// traffic counts the messages of the last hour. The zero value is ready for use.
type traffic struct {
	mu      sync.Mutex
	minutes [60]minuteCount
}

type minuteCount struct {
	At       int64 // minutes since 1970
	Messages int
}

func (t *traffic) add(now time.Time, messages int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := now.Unix() / 60
	m := &t.minutes[at%int64(len(t.minutes))]
	if m.At != at {
		*m = minuteCount{At: at}
	}
	m.Messages += messages
}

// last returns the numbers of messages in the last hour and in the last whole minute.
func (t *traffic) last(now time.Time) (hour, minute int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range t.minutes {
		switch age := now.Unix()/60 - m.At; {
		case age == 1:
			minute = m.Messages
			fallthrough
		case age < int64(len(t.minutes)):
			hour += m.Messages
		}
	}
	return hour, minute
}

// follow returns a service that has the counts outlast a live upgrade: the older process passes them on at its end.
func (t *traffic) follow(pod *pod) service {
	pod.Handle(numbering.TrafficCall, func(_ context.Context, body []byte) []byte {
		t.take(body, time.Now())
		return []byte("{}")
	})
	older := make(chan report, 1)
	return service{
		start: func(ctx context.Context) { // 0.5.0 passes nothing on, but tells its sum
			if pod.callTwin(ctx, numbering.TrafficCall, nil) != nil {
				return
			}
			if r := (report{}); json.Unmarshal(pod.callTwin(ctx, statusCall, nil), &r) == nil {
				older <- r
			}
		},
		run: func(ctx context.Context) {
			select {
			case r := <-older:
				for pod.findTwin() != "" && pace.Sleep(ctx, 10*readyEvery) { // until then Status has its counts too
				}
				t.spread(r.LastHour, r.Began, time.Now())
			case <-ctx.Done():
			}
		},
		stop: func() { pod.callTwin(context.Background(), numbering.TrafficCall, t.give()) },
	}
}

// give returns the counts for take, and forgets them.
func (t *traffic) give() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	body, _ := json.Marshal(t.minutes) // numbers
	clear(t.minutes[:])
	return body
}

func (t *traffic) take(body []byte, now time.Time) {
	var minutes []minuteCount
	_ = json.Unmarshal(body, &minutes) // a call without counts only asks whether they will come
	for _, m := range minutes {
		if at := time.Unix(m.At*60, 0); now.Sub(at) < time.Hour { // an older one would take the place of a present one
			t.add(at, m.Messages)
		}
	}
}

// spread shares out messages evenly among the minutes between two times, as far as they are in the last hour.
func (t *traffic) spread(messages int, from, to time.Time) {
	for left := min(max(int(to.Sub(from)/time.Minute), 0)+1, len(t.minutes)); left > 0; left-- {
		share := messages / left
		t.add(to.Add(time.Duration(1-left)*time.Minute), share)
		messages -= share
	}
}

// findTwin returns the name of this pod's other process during a live upgrade, or "". It is the member without an address.
func (d *pod) findTwin() string {
	others := d.Members()[1:]
	if at := slices.IndexFunc(others, func(m cluster.Member) bool { return m.Address == "" && m.State != cluster.Unreachable }); at >= 0 {
		return others[at].Name
	}
	return ""
}

// callTwin returns the answer of that process, or nil.
func (d *pod) callTwin(ctx context.Context, kind byte, body []byte) []byte {
	if name := d.findTwin(); name != "" {
		for _, answer := range d.Call(ctx, kind, body, name) {
			return answer
		}
	}
	return nil
}
