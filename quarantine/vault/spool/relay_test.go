package spool

import (
	"testing"
	"time"

	"sluice/policy"
	"sluice/quarantine/vault"
)

func TestWithoutBounceNoticesTakeTheRelay(t *testing.T) {
	for domain, told := range map[string]bool{"*": true, "other.test": false} {
		t.Run(domain, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.configure(func(s *policy.Settings) {
					s.Routes[0].Spool.Bounce, s.Relay.Routes = "", []policy.Route{{Domains: []string{domain}, MX: true}}
				})
				w.put("bad", nil, "ann")
				w.refuse(hasLeft)
				w.start().alone.Store(true)
				w.wait(time.Minute)
				if e := w.list(vault.Held)["bad"]; e.Card.Rule != RuleRefused || e.Expires.IsZero() == told || (len(w.notices) == 1) != told {
					w.Errorf("a relay route for %s: %d notices; %+v", domain, len(w.notices), e)
				}
			})
		})
	}
}
