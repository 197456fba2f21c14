package policy

import "testing"

func TestDeliverLiftsTheTagOfEncryptedFiles(t *testing.T) {
	deliver := RuleSetting{Action: new(Deliver)}
	for name, c := range map[string]struct {
		site, tenant    RuleSetting
		want, otherRule float64
	}{
		"nothing is set":         {want: 6.5, otherRule: 6.5},
		"the site delivers":      {site: deliver, otherRule: 6.5},
		"the tenant delivers":    {RuleSetting{Action: new(Reject)}, deliver, 0, 6.5},
		"the tenant tags":        {deliver, RuleSetting{Action: new(Tag)}, 6.5, 6.5},
		"the site has a score":   {RuleSetting{Score: new(3.0)}, deliver, 3, 3},
		"the tenant has a score": {deliver, RuleSetting{Score: new(7.0)}, 7, 7},
	} {
		for rule, want := range map[string]float64{"encrypted.archive": c.want, "encrypted.document": c.want, "a.x": c.otherRule} {
			s := mustNew(t, Settings{
				Level:   Level{Rules: map[string]RuleSetting{rule: c.site}},
				Tenants: []Tenant{{Name: "t", Domains: []string{"y.test"}, Level: Level{Rules: map[string]RuleSetting{rule: c.tenant}}}},
			})
			d := s.Decide(&Case{Stage: AtEnd, Scope: s.Scope(Mailbox{"m", "y.test"}), Findings: []Finding{score(rule, 6.5)}})
			if d.Score != want {
				t.Errorf("%s: %s counts %v, want %v", name, rule, d.Score, want)
			}
		}
	}
}
