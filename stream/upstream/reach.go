package upstream

import (
	"context"
	"slices"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
)

// Reach opens a session to every server of a route, whatever their breakers say, and closes it again. It returns
// nil as soon as one works, and mail goes there at once from then on. Otherwise the error is what Open would
// return. domain is a recipient's, for routes by MX.
func (p *Servers) Reach(ctx context.Context, settings *Settings, rt *policy.Route, domain string) error {
	set, err := p.targets(ctx, settings, rt, domain)
	if err != nil {
		return err
	}
	until := time.Now().Add(settings.Timeouts.ConnectAll)
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	pools := slices.Collect(set.pools())
	faults, works := make([]*dialError, len(pools)), make([]bool, len(pools))
	several(len(pools), func(i int) {
		var u *session
		u, faults[i] = p.dial(ctx, ctx, pools[i], &request{settings: settings, deadline: until, dialling: until})
		if faults[i] != nil {
			return
		}
		u.unbind()
		cancel() // nobody waits for a server that is silent
		u.close()
		works[i] = true
		if !pools[i].isDistrusted() {
			p.opened(pools[i], &request{probe: true}, nil)
		}
	})
	if slices.Contains(works, true) {
		return nil
	}
	why := &wire.ReplyError{Reply: wire.ReplyUnreachable, Err: errDown}
	for _, fault := range faults {
		if fault != nil {
			why = worse(why, &fault.ReplyError)
		}
	}
	return why
}

// isDistrusted reports whether the host is avoided for its TLS. One good session does not end that (distrustSpan).
func (pl *pool) isDistrusted() bool {
	pl.host.mu.Lock()
	defer pl.host.mu.Unlock()
	return pl.health.breaker.IsOpen() && pl.health.reply == wire.ReplyInsecure
}
