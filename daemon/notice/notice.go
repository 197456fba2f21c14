// Package notice tells operators by mail and by webhook when a problem begins, lasts and ends.
//
// The pods are ranked. One that has problems passes them to the first that answers, and that one writes the mail. Healthy
// pods exchange nothing. No mail depends on Redis or a store; registers only save a restart from telling the same again.
package notice

import (
	"context"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"sluice/cluster"
	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/cluster/seal"
	"sluice/cluster/shard"
	"sluice/policy/problem"
)

const (
	// leadWait is how long a pod must be the first before it writes: two rounds, in which the others tell it what they know.
	leadWait = 3 * Interval / 2
	// cutOffWait is that wait while Redis fails, for each silent pod before it: an hour. They are probably alive, and write.
	cutOffWait = time.Hour
	// The pause after a mail that nobody got doubles up to 5 minutes.
	longestPause = 5 * time.Minute
	// settleWait is how long a mail waits when its server works again: a minute, in which that server's problems end.
	settleWait = time.Minute
)

// Pods is what a Notifier needs of a *cluster.Peer.
type Pods interface {
	Members() []cluster.Member
	RedisFaults() []cluster.Fault
	Call(ctx context.Context, kind byte, body []byte, to ...string) iter.Seq2[cluster.Member, []byte]
	Get(kind byte, key [16]byte) ([]byte, bool)
	Put(kind byte, key [16]byte, value []byte, life time.Duration)
}

// A Way is how notices reach operators. Each has its own Notifier, so that none waits for another or repeats it.
type Way struct {
	Call, Register byte
	patience       time.Duration // for how long one notice is tried; 0: while its problems are remembered
}

var (
	ByMail    = Way{numbering.ProblemsCall, numbering.ProblemRegister, 0}
	ByWebhook = Way{numbering.WebhookCall, numbering.WebhookRegister, time.Hour}
)

// A Notifier is one pod's part of a Way. Its owner calls Round every Interval, and Answer for the Way's call.
type Notifier struct {
	Way
	Pods Pods
	Keys seal.Keys // for registers, as a problem may name a mailbox
	// Look returns this pod's problems of this moment.
	Look func(context.Context) []problem.Problem
	// Send delivers a notice, and reports whether it need not be sent again.
	Send func(context.Context, Notice) bool
	// Knock reports whether Send would work again after a failure. It is nil if that way has no problems of its own.
	Knock func(context.Context) bool
	// Keep has the stores keep changes of registers, as tables lose their last minutes at a kill. It may be nil.
	Keep func(ctx context.Context, kind byte, writes ...persist.Write)

	// These belong to Round.
	isLoaded  bool
	before    []string      // the pods that rank before this one, in order
	leads     time.Time     // since when none of them answers; zero: one does
	wait      time.Duration // from then until it may write
	tried     string        // the id of the message that was due last
	due       time.Time     // since when
	retry     time.Time
	pause     time.Duration
	isBlocked bool      // Send has failed, and Knock has not succeeded since
	settled   time.Time // settleWait after it has

	mu    sync.Mutex // guards state
	state state
}

// Round takes this pod's problems, and sends a notice if one is due. Its times are in the zone of now.
func (n *Notifier) Round(ctx context.Context, found []problem.Problem, now time.Time) {
	isCutOff := len(n.Pods.RedisFaults()) > 0
	if before := listBefore(n.Pods.Members()); !isCutOff || len(before) > len(n.before) {
		n.before = before
	}
	if !n.isLoaded {
		n.load(now)
		n.isLoaded = !isCutOff
	}
	n.mu.Lock()
	n.state.observe(found, now)
	isIdle := n.state.isIdle(now)
	n.mu.Unlock()
	// The first pod stays the first while all is well, so that a new problem need not wait for that.
	if len(n.before) > 0 && (isIdle || n.exchange(ctx, n.before[0]) || len(n.before) > 1 && n.exchange(ctx, n.before[1:]...)) {
		n.leads = time.Time{}
		return
	}
	wait := leadWait
	if isCutOff {
		wait += time.Duration(len(n.before)) * cutOffWait
	}
	if n.leads.IsZero() || wait != n.wait {
		n.leads, n.wait = now, wait
	}
	if now.Sub(n.leads) >= wait {
		n.write(ctx, now)
	}
}

func (n *Notifier) write(ctx context.Context, now time.Time) {
	m, isDue := n.decide(now, nil)
	if !isDue {
		n.tried = ""
		return
	}
	if id := m.id(); id != n.tried {
		n.tried, n.due, n.retry, n.pause = id, now, now, 0
	}
	if now.Before(n.retry) || now.Before(n.settled) {
		return
	}
	if n.isBlocked {
		n.isBlocked = !n.Knock(ctx)
		if n.isBlocked {
			n.postpone(now)
		} else {
			n.settled = now.Add(settleWait)
		}
		return
	}
	m, isDue = n.decide(now, n.listPresent(ctx))
	if !isDue {
		return
	}
	if !n.Send(ctx, Notice{m, now}) && (n.patience == 0 || now.Sub(n.due) < n.patience) {
		n.isBlocked = n.Knock != nil
		n.postpone(now)
		return
	}
	n.mu.Lock()
	n.state.noteSent(m, now)
	all := n.state.sorted()
	n.mu.Unlock()
	n.exchange(ctx)
	n.save(ctx, all)
}

func (n *Notifier) decide(now time.Time, present map[string]bool) (message, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state.decide(now, present)
}

func (n *Notifier) postpone(now time.Time) {
	n.pause = min(max(2*n.pause, Interval), longestPause)
	n.retry = now.Add(n.pause)
}

// listBefore returns the pods that rank before the first of members, in their order.
func listBefore(members []cluster.Member) []string {
	pods := shard.Alive(members)
	before := make([]string, pods.Rank(members[0].Name, "problems", shard.XXH3))
	for _, name := range pods {
		if rank := pods.Rank(name, "problems", shard.XXH3); rank < len(before) {
			before[rank] = name
		}
	}
	return before
}

// A packet is a call between pods, or its answer.
type packet struct {
	state
	Look    bool            `json:",omitempty"` // the answer is to have Present
	Present map[string]bool `json:",omitzero"`  // the keys of the pod's problems of this moment
}

// exchange merges the state with those of the named pods, or of all. It reports whether one has answered.
func (n *Notifier) exchange(ctx context.Context, with ...string) (answered bool) {
	for _, answer := range n.Pods.Call(ctx, n.Call, n.encode(packet{}), with...) {
		_, ok := n.merge(answer)
		answered = answered || ok
	}
	return answered
}

// listPresent has all pods look again, and returns the keys of their problems. It returns nil if one does not tell.
func (n *Notifier) listPresent(ctx context.Context) map[string]bool {
	all, isWhole := n.look(ctx), true
	for _, answer := range n.Pods.Call(ctx, n.Call, n.encode(packet{Look: true})) {
		other, _ := n.merge(answer)
		isWhole = isWhole && other.Present != nil
		maps.Copy(all, other.Present)
	}
	if !isWhole {
		return nil
	}
	return all
}

func (n *Notifier) look(ctx context.Context) map[string]bool {
	keys := map[string]bool{}
	for _, p := range n.Look(ctx) {
		keys[p.Key()] = true
	}
	return keys
}

// Answer takes another pod's state, and returns this one's.
func (n *Notifier) Answer(ctx context.Context, body []byte) []byte {
	var answer packet
	if call, _ := n.merge(body); call.Look {
		answer.Present = n.look(ctx)
	}
	return n.encode(answer)
}

func (n *Notifier) merge(body []byte) (other packet, ok bool) {
	if json.Unmarshal(body, &other) != nil {
		return packet{}, false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state.merge(other.state)
	return other, true
}

func (n *Notifier) encode(p packet) []byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	p.state = n.state
	body, _ := json.Marshal(p) // texts and times
	return body
}

// purpose is that for which registers are sealed. It has the version of their format.
const purpose = "problem 1"

// maxRegister is the size of a register: 512 bytes.
const maxRegister = 512

// save puts the problems that operators know of into the registers 0, 1 and so on. An empty one ends them.
func (n *Notifier) save(ctx context.Context, all []entry) {
	all = slices.DeleteFunc(all, func(e entry) bool { return e.Told.IsZero() })
	var key [16]byte
	var writes []persist.Write
	for _, e := range all[:min(len(all), maxListed)] {
		e.Problem = problem.Problem{Code: e.Problem.Code, Subject: e.Problem.Subject, What: shorten(e.Problem.What)}
		e.First, e.Seen = e.First.Truncate(time.Second), time.Time{}
		text, _ := json.Marshal(e)
		if value := n.Keys.Seal(purpose, text); len(value) <= maxRegister {
			writes = append(writes, persist.Write{Key: key, Value: value, Life: 2 * day})
			key[0]++
		}
	}
	writes = append(writes, persist.Write{Key: key, Life: 2 * day})
	if n.Keep != nil {
		n.Keep(ctx, n.Register, writes...)
	}
	for _, w := range writes {
		n.Pods.Put(n.Register, w.Key, w.Value, w.Life)
	}
}

// load reads what save has written. An open problem gets the time to be found again before it counts as ended.
func (n *Notifier) load(now time.Time) {
	var saved state
	for _, e := range n.readSaved(n.Pods, n.Keys) {
		e.Seen = e.Told.Add(-quiet[0])
		if e.ToldAs != "" {
			e.Seen = now.Add(-Interval)
		}
		saved.set(e)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state.merge(saved)
}

func (w Way) readSaved(pods Pods, keys seal.Keys) (all []entry) {
	for i := range byte(maxListed) {
		var e entry
		value, _ := pods.Get(w.Register, [16]byte{i})
		if text, _ := keys.Open(purpose, value); json.Unmarshal(text, &e) != nil {
			break
		}
		all = append(all, e)
	}
	return all
}
