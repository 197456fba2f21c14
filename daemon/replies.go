package daemon

import (
	"context"

	"sluice/cluster"
	"sluice/daemon/site"
	"sluice/filter/correspondents"
	"sluice/stream"
)

// stampPurpose derives the keys of X-Sluice-Sent. Stamps last 30 days, so it must never change.
const stampPurpose = "sent stamps"

// newBook returns what knows whom mailboxes have written to, or nil if nothing is relayed.
func (m *modules) newBook(c site.Config, pod *pod) *correspondents.Book {
	if !c.SendsMail() {
		return nil
	}
	b := &correspondents.Book{
		Memory: pod, Known: c.NewKnownSenders(pod), Quota: &m.quota, Sites: c.KnownSites, Policy: m.site.Policy,
	}
	// Not an inherited secret, which ends with a restart. Stamps from before cluster.secret was set stay good.
	if secrets := append(c.ClusterSettings().Secrets, c.DerivedSecrets()...); len(secrets) > 0 {
		b.Keys = cluster.New(cluster.Config{Secrets: secrets}).Keys(stampPurpose)
	}
	return b
}

// stampSteps returns the step that adds X-Sluice-Sent, if there is a secret for it.
func stampSteps(b *correspondents.Book) []departureStep {
	if b == nil || len(b.Keys) == 0 {
		return nil
	}
	return []departureStep{func(_ context.Context, d *stream.Departure) error {
		stamp := b.Stamp(d.From)
		for _, c := range d.Copies {
			c.Fields = append(c.Fields, stamp...)
		}
		return nil
	}}
}
