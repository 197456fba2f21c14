package upstream

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"sluice/mail/wire"
)

// An MX host that greets but takes no mail would get every attempt. So if it defers all recipients or the message,
// the branch turns to one more server. That one can take the mail, but not refuse it: a neglected backup must not
// bounce what the first would take later.

// twinShare divides the patience with another address of the only host: 2 seconds by default. That is enough for a
// server that works, and every greylisted message pays it if the address is dead.
const twinShare = 5

// turnToSecond makes the branch's next session one with another MX host, or else with another address of the only
// one. It reports false if there is none, or if the branch has turned before.
func (b *branch) turnToSecond() bool {
	far := b.remote.far
	hasOther := far.used != "" && (far.hosts > 1 || far.hasTwin)
	if !b.route.MX || !hasOther || b.isAtSecond() {
		return false
	}
	far.avoided, far.avoidedIP = far.used, far.usedIP
	return true
}

func (b *branch) isAtSecond() bool { return b.remote != nil && b.remote.far.avoided != "" }

// relayReply is relayed, and makes a deferral of a second server's refusal.
func (b *branch) relayReply(r wire.Reply) wire.Reply {
	if b.isAtSecond() && r.Class() == 5 {
		return wire.Reply{Code: 451, Enhanced: r.Enhanced, Text: r.Text}.Sanitised()
	}
	return relayed(r)
}

// askTwoHosts is askPatiently, and asks a second server if the first defers everybody. The first one's replies
// stand for those whom the second does not accept.
func (f *Fanout) askTwoHosts(ctx context.Context, b *branch, to []wire.Rcpt) (_ []wire.Reply, server string) {
	first, server := f.askPatiently(ctx, b, to)
	isOther := func(r wire.Reply) bool { return r.Class() != 4 || r == replyLate }
	if len(b.places) > 0 || slices.ContainsFunc(first, isOther) {
		return first, server
	}
	if turned := b.turnToSecond(); !turned {
		return first, server
	}
	second, _ := f.askPatiently(ctx, b, to)
	for i, r := range second {
		if isAccepted(r) {
			first[i] = r
		}
	}
	return first, server
}

// isDeferred reports whether a remote server has itself deferred the message for everybody, after send has returned
// got. Only then is it certain that nobody has the message.
func (b *branch) isDeferred(got []wire.Reply) bool {
	if e, is := errors.AsType[*wire.ReplyError](b.err); is && e.Spoken && !e.Uncertain {
		got = []wire.Reply{e.Reply}
	} else if b.err != nil {
		return false
	}
	return b.remote != nil && !slices.ContainsFunc(got, func(r wire.Reply) bool { return r.Class() != 4 })
}

// sendToSecond offers a deferred message to a second server, if at least half of the time for a commit is left.
// The first one's results stand unless the second has the message, or may have it.
func (f *Fanout) sendToSecond(ctx context.Context, b *branch, octets net.Buffers, deadline time.Time, replies []wire.Reply) {
	if time.Until(deadline) < f.settings.Timeouts.Commit/2 {
		return
	}
	if opened := f.openAtSecond(ctx, b, deadline); !opened {
		return
	}
	got := f.send(ctx, b, octets, deadline)
	if len(b.missing) > 0 || slices.ContainsFunc(got, isAccepted) {
		f.noteResults(b, got, replies)
	}
}

// openAtSecond opens the branch's transaction anew, and reports whether a second server has accepted all recipients.
func (f *Fanout) openAtSecond(ctx context.Context, b *branch, deadline time.Time) bool {
	if turned := b.turnToSecond(); !turned {
		return false
	}
	d, to, first := b.remote, b.remote.to, b.remote.address
	d.Close()
	d.to, d.yielded, b.begun, b.err = nil, false, false, nil
	ctx, cancel := context.WithDeadline(ctx, deadline)
	b.cancels = append(b.cancels, cancel)
	f.askPatiently(ctx, b, to)
	return len(d.to) == len(to) && d.address != first
}
