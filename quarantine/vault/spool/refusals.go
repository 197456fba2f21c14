package spool

import (
	"slices"
	"sync"

	"sluice/mail/bounce"
	"sluice/mail/wire"
	"sluice/quarantine/vault"
)

// maxRefusals is how many refusals in a row are believed: 10. A server that comes back half set up refuses everybody,
// and all waiting mail would bounce within seconds.
const maxRefusals = 10

// refusals has what each target has refused since it last accepted a message.
type refusals struct {
	mu      sync.Mutex // guards targets
	targets map[target][]string
}

// add records a refusal of an entry or a mailbox. It reports whether that is to be believed, and whether it is the last that is.
func (r *refusals) add(t target, what string) (believed, last bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.targets[t]
	if len(all) >= maxRefusals || slices.Contains(all, what) {
		return len(all) < maxRefusals, false
	}
	if r.targets == nil {
		r.targets = map[target][]string{}
	}
	r.targets[t] = append(all, what)
	return true, len(all)+1 == maxRefusals
}

// end records that a target has accepted a message.
func (r *refusals) end(t target) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.targets, t)
}

// believes reports whether a 5xx for an entry is final. Otherwise the entry pauses, as after a 4xx.
func (s *Spool) believes(t target, e *vault.Entry, reply wire.Reply) bool {
	what := e.ID
	if bounce.IsNoMailbox(reply, bounce.AtRCPT) {
		what = e.Box // much may wait for somebody who has left
	}
	believed, last := s.refusals.add(t, what)
	if last {
		s.Log.Warn("server refuses all waiting mail; the rest waits until it accepts a message", "route", t.route, "code", reply.Code, "enhanced", reply.Enhanced)
	}
	return believed
}
