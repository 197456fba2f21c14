package abuse

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/policy"
)

// Several pods may have the same news. Each notice has a register, and the pod whose claim is still
// there after claimWait sends the mail. If the registers fail it sends anyway: two mails are better
// than none.
//
//	claim: version u8, origin u64
//	told:  version u8

var told = []byte{noticeVersion}

const (
	noticeVersion = 1
	// claimWait is how long a claim takes to reach all pods: 1 s.
	claimWait = time.Second
	// claimLife is how long other pods wait for one that does not renew its claim: 2 minutes.
	claimLife = 2 * time.Minute
	// sendTime bounds one attempt to tell all admins: 50 s. After a failure the next begins resendWait
	// later, before the claim has expired.
	sendTime   = 50 * time.Second
	resendWait = time.Minute
	// noticeLife is how long a notice is tried, and not repeated: one day.
	noticeLife = 24 * time.Hour
	// maxNotices is the largest number of notices of one kind that a pod has for a tenant in that
	// time: 50. Invented senders must not flood the admins.
	maxNotices = 50
	// noticesAtOnce is how many are sent side by side: 16.
	noticesAtOnce = 16
)

// The kinds of notices.
const (
	ofSuspension = "suspension"
	ofRate       = "rate"
)

var (
	noticesSent   = metrics.NewCounter(`sluice_outgoing_notices_total{result="sent"}`)
	noticesFailed = metrics.NewCounter(`sluice_outgoing_notices_total{result="failed"}`)
)

// A notice is news for a tenant's admins.
type notice struct {
	letter
	key     [16]byte
	kind    string
	reached []string // admins who need no further attempt; belongs to the goroutine that sends

	// Guarded by Guard.mu.
	due, until time.Time
	busy, done bool
}

func (g *Guard) noticeKey(w who, kind string) [16]byte {
	sum := g.Keys.Hash("outgoing notice", kind, w.tenant, w.sender)
	return [16]byte(sum[:])
}

// reportSuspension has the admins told after some time, unless a pod has done it. The caller holds mu.
func (g *Guard) reportSuspension(s *Suspension, after time.Duration) {
	g.addNotice(ofSuspension, letter{Suspension: *s}, after)
}

// reportRate has the admins told if w has reached a rate. The caller holds mu.
func (g *Guard) reportRate(w who, k key, r policy.Rate, scope *policy.Scope) {
	if !isOn(r) || g.counts.sum(k, sent, r.Per) < r.Most {
		return
	}
	if effect := g.Site.Effect(scope, new(Rules.Finding(RuleRate, ""))); effect != Off {
		g.addNotice(ofRate, letter{Suspension{Tenant: w.tenant, Address: w.sender, Since: time.Now(), Watched: effect == Watched}, r}, 0)
	}
}

func (g *Guard) addNotice(kind string, l letter, after time.Duration) {
	key, part, until := g.noticeKey(l.who(), kind), share{l.Tenant, kind}, l.Since.Add(noticeLife)
	if g.notices[key] != nil || g.ofTenant[part] >= maxNotices && l.Address != "" || !time.Now().Before(until) {
		return
	}
	g.notices[key] = &notice{letter: l, key: key, kind: kind, due: time.Now().Add(after), until: until}
	g.ofTenant[part]++
	wake(g.untold)
}

func (g *Guard) dropNotice(key [16]byte) {
	if n := g.notices[key]; n != nil {
		delete(g.notices, key)
		g.ofTenant[share{n.Tenant, n.kind}]--
	}
}

// sendNotices sends each notice when it is due, until ctx ends.
func (g *Guard) sendNotices(ctx context.Context) {
	var sending sync.WaitGroup
	defer sending.Wait()
	places := make(chan struct{}, noticesAtOnce)
	for await(ctx, g.untold, resendWait/4) {
		for _, n := range g.takeDue() {
			places <- struct{}{}
			sending.Go(func() {
				g.tryNotice(ctx, n)
				<-places
			})
		}
	}
}

// takeDue returns the notices that are due, and forgets the old ones.
func (g *Guard) takeDue() (due []*notice) {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	for key, n := range g.notices {
		switch {
		case n.busy:
		case !now.Before(n.until):
			g.dropNotice(key)
		case !n.done && !now.Before(n.due):
			n.busy, due = true, append(due, n)
		}
	}
	return due
}

// tryNotice sends a notice if that is up to this pod.
func (g *Guard) tryNotice(ctx context.Context, n *notice) {
	ours, already := g.claimNotice(ctx, n)
	sent := ours && g.isCurrent(n) && g.mailAdmins(ctx, n)
	g.mu.Lock()
	defer g.mu.Unlock()
	n.busy, n.done, n.due = false, sent || already, time.Now().Add(resendWait)
	if already && n.kind == ofRate { // the other pod's day may end sooner than ours
		n.until = time.Now().Add(time.Hour)
	}
	if sent && g.notices[n.key] == n {
		g.writeLater(numbering.NoticeRegister, persist.Write{Key: n.key, Value: told, Life: noticeLife})
	}
}

// isCurrent reports whether a notice is still true: its suspension may have been ended.
func (g *Guard) isCurrent(n *notice) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.notices[n.key] == n
}

// claimNotice reports whether this pod is to send a notice, or whether one has done it already.
func (g *Guard) claimNotice(ctx context.Context, n *notice) (ours, already bool) {
	claim := binary.BigEndian.AppendUint64([]byte{noticeVersion}, g.origin)
	value, taken, err := g.Pods.Lookup(ctx, numbering.NoticeRegister, n.key)
	if err == nil && (!taken || bytes.Equal(value, claim)) {
		if err = g.Pods.Save(ctx, numbering.NoticeRegister, n.key, claim, claimLife); err == nil && await(ctx, nil, claimWait) {
			value, taken, err = g.Pods.Lookup(ctx, numbering.NoticeRegister, n.key)
		}
	}
	return ctx.Err() == nil && (err != nil || !taken || bytes.Equal(value, claim)), bytes.Equal(value, told)
}

// mailAdmins sends a notice to the admins who lack it, and reports whether none is left.
func (g *Guard) mailAdmins(ctx context.Context, n *notice) bool {
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	admins := g.Site.Admins(n.Tenant)
	if len(admins) == 0 {
		g.Log.Warn("nobody is told about a sender, as there are no admins and no operators", "tenant", n.Tenant, "about", n.kind)
	}
	classes := make([]int, len(admins))
	var sending sync.WaitGroup // side by side, as one admin's server may not answer
	for i, admin := range admins {
		if !slices.Contains(n.reached, admin) {
			sending.Go(func() { classes[i] = g.mailAdmin(ctx, n, admin) })
		}
	}
	sending.Wait()
	for i, class := range classes {
		if class == 2 || class == 5 {
			n.reached = append(n.reached, admins[i])
		}
	}
	return !slices.Contains(classes, 4)
}

// mailAdmin sends one mail, and returns the class of the reply.
func (g *Guard) mailAdmin(ctx context.Context, n *notice, admin string) (class int) {
	class = 5
	if to, err := policy.ParseMailbox(admin); err == nil {
		if message, err := g.writeLetter(n, to); err == nil {
			class = g.Deliver(ctx, to, message).Class()
		}
	}
	if class == 2 {
		noticesSent.Inc()
		return class
	}
	noticesFailed.Inc()
	g.Log.Warn("an admin was not told about a sender", "tenant", n.Tenant, "about", n.kind, "again", class != 5)
	return max(class, 4)
}
