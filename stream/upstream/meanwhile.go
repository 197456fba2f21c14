package upstream

import (
	"context"
	"time"

	"sluice/internal/conn"
)

// dialPatience is how long a client waits for a new connection before it also accepts a
// session that another client gives back: 250 ms, longer than most servers take to greet.
const dialPatience = 250 * time.Millisecond

// meanwhile waits for the end of an attempt to connect, and then returns nil. If another
// client gives back a session first, meanwhile returns that: Postfix and tcpserver do not
// greet new connections while all their processes are in use.
func (p *Servers) meanwhile(ctx context.Context, dial *conn.Errand, pl *pool, r *request) *session {
	if r.probe || r.renew || r.client.mustNotWait(1) {
		return nil
	}
	select {
	case <-dial.Done():
		return nil
	case <-time.After(dialPatience):
	}
	for {
		w := pl.host.waitKept(pl, r.client, p.now())
		var u *session
		select {
		case u = <-w.Ready:
		case <-dial.Done():
			if pl.host.cancelKept(w) {
				return nil
			}
			u = <-w.Ready
		}
		if p.revive(ctx, u, r) {
			return u
		}
		pl.host.releaseSlot(r.client)
	}
}
