package reports

import (
	"slices"

	"sluice/filter"
	"sluice/filter/reports/reported"
	"sluice/filter/sender"
	"sluice/fingerprint"
)

// mostSharers is the largest number of people whom reported.JunkForField names: 20, which leaves room for the fields of
// other modules.
const mostSharers = 20

// applyReports tags the message for each recipient for whom a report says so.
func (s *scanner) applyReports(from sender.Sender) {
	d, m := s.module.Desk, s.describe(from)
	if !d.records.MayTag(m) {
		return
	}
	var sharers []string
	for i, to := range s.envelope.Recipients {
		if r, rule := d.records.FindTag(m, addressOf(to.To)); r != nil {
			s.channel.PublishAbout(i, Rules.Finding(rule, r.ID))
		} else {
			sharers = append(sharers, d.records.FindSharers(m, addressOf(to.To))...)
		}
	}
	sharers = slices.Compact(slices.Sorted(slices.Values(sharers)))
	for _, mailbox := range sharers[:min(len(sharers), mostSharers)] {
		s.channel.AddField(reported.JunkForField, mailbox) // it is no hit: she may no longer get that address's mail
	}
	// Mail that a report stops must not count against its sender, as no undo could take that back.
	if slices.ContainsFunc(s.matches, func(m fingerprint.Match) bool {
		return m.State != fingerprint.None && !d.IsLocal(m.ID) && d.records.IsReported(m.ID)
	}) {
		sender.Disliked.Publish(s.channel, struct{}{})
	}
}

func (s *scanner) isWelcome(from sender.Sender, recipient int) bool {
	d, text := s.module.Desk, fingerprint.ID(0)
	if s.sketch != nil { // a large message is asked about before its end
		text = d.catalogue.ReportedFrom(s.sketch, from.Proven()).ID()
	}
	return d.records.IsWelcome(text, from, addressOf(s.envelope.Recipients[recipient].To))
}

// countHits counts a message for the reports on which its findings rest.
func (s *scanner) countHits(o *filter.Outcome) {
	x, to := s.module.Desk.records, s.envelope.Recipients
	if o.Verdict == "held" { // it comes again and again
		return
	}
	tenant := ""
	if len(to) > 0 && to[0].Scope != nil {
		tenant = to[0].Scope.Tenant
	}
	var counted []*reported.Record
	for i := range o.Findings {
		for _, r := range x.ListCauses(o.Findings[i].Rule, o.Findings[i].Detail, tenant) {
			if !slices.Contains(counted, r) {
				counted = append(counted, r)
				x.AddHit(r)
			}
		}
	}
}
