package acme

import (
	"context"
	"fmt"
	"strings"
	"time"
)

const (
	// Operators are told when orders have failed for a day, as shorter outages of a CA are common; then daily.
	notifyAfter, notifyEvery = 24 * time.Hour, 24 * time.Hour
	// In a certificate's last 10 days an hour is enough. So a host that restarts daily tells them too.
	lastDays, notifyUrgently = 10 * 24 * time.Hour, time.Hour
	// notifyAgain is the pause after a mail that nobody got: 15 minutes.
	notifyAgain = 15 * time.Minute
)

// notifyOperators tells them of orders that keep failing. Let's Encrypt sends no mail about expiry.
func (m *Manager) notifyOperators(ctx context.Context, s *Settings) {
	state, now := m.State(), m.Now()
	if !state.Due || state.Failure == nil && state.Unread == nil {
		m.failingSince = time.Time{}
		return
	}
	if m.failingSince.IsZero() {
		m.failingSince = now
	}
	wait := notifyAfter
	if state.Issued && state.Certificate.Leaf.NotAfter.Sub(now) < lastDays {
		wait = notifyUrgently
	}
	if m.Notify == nil || now.Sub(m.failingSince) < wait || now.Before(m.notifyAt) || !m.claimOrder(ctx, s.id()) {
		return
	}
	m.notifyAt = now.Add(notifyAgain)
	if subject, text := describeFailure(s, state, now); m.Notify(ctx, subject, text) {
		m.notifyAt = now.Add(notifyEvery)
	} else {
		m.Log.Warn("no operator was told that there is no new certificate; see console.operators")
	}
}

func describeFailure(s *Settings, state State, now time.Time) (subject, text string) {
	subject, effect := "Sluice gets no certificate for "+s.Names[0], "A self-signed one is used. Browsers warn, and senders that follow MTA-STS deliver no mail."
	if end := state.Certificate.Leaf.NotAfter.UTC(); state.Issued && now.Before(end) {
		subject = fmt.Sprintf("The certificate for %s expires on %s, and its renewal fails", s.Names[0], end.Format(time.DateOnly))
		effect = "When the present one expires, browsers will warn, and senders that follow MTA-STS will deliver no mail."
	} else if state.Issued {
		subject = fmt.Sprintf("The certificate for %s has expired, and its renewal fails", s.Names[0])
		effect = "The present one has expired. Browsers warn, and senders that follow MTA-STS deliver no mail."
	}
	cause := "No store answers, so nothing is ordered. Fix the stores; \"sluice check-config --connect\" tests them."
	if state.Unread == nil {
		cause = fmt.Sprintf("The last order failed with:\n\n    %v\n\nThis host must reach the CA, and port 80 of each name must lead to Sluice. "+
			"When you have fixed that, \"sluice reload\" brings the next attempt forward.", state.Failure)
	}
	return subject, fmt.Sprintf("Sluice cannot get a new certificate for %s.\n%s\n\n%s\n\nSluice keeps trying, and writes to its operators daily until it succeeds. See docs/certificates.md.\n",
		strings.Join(s.Names, ", "), effect, cause)
}
