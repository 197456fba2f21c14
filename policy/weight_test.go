package policy

import (
	"math/rand/v2"
	"testing"
)

// Decide, and its Weight with the same thresholds, lead to the same action. So a comparison of
// thresholds only shows real differences.
func TestWeightAgreesWithDecide(t *testing.T) {
	points := func(n float64) *float64 { return &n }
	in := Thresholds{Tag: points(3), Quarantine: points(6), Reject: points(9)}
	s := mustNew(t, Settings{
		Routes: []Route{relay("y", "y.test"), relay("q")},
		Level:  Level{Thresholds: in, Quarantine: "q"},
	})
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		c := Case{Sender: Mailbox{"a", "x.test"}}
		for range random.IntN(4) {
			force := Action(random.IntN(int(Reject) + 1))
			if force == Divert { // would need a route
				force = Tag
			}
			if random.IntN(3) > 0 {
				force = Deliver
			}
			c.Findings = append(c.Findings, Finding{Module: "m", Rule: "m.r", Score: float64(random.IntN(60)) / 10, Force: force})
		}
		c.Personal.Sensitivity = []float64{0, 0.7, 1.5}[random.IntN(3)]
		d := s.Decide(&c)
		if c.Weight.Action != d.Action || c.Weight.Under(in, d.Score) != d.Action {
			t.Fatalf("%+v: %s, by its weight %s, asked again %s", c.Findings, d.Action, c.Weight.Action, c.Weight.Under(in, d.Score))
		}
		if got := c.Weight.Under(Thresholds{}, d.Score); got != c.Weight.Least {
			t.Fatalf("without thresholds %s, findings ask for %s", got, c.Weight.Least)
		}
	}
}

func TestWeightOfExemptSender(t *testing.T) {
	w := Weight{Least: Tag, Exempt: true}
	one := 1.0
	if got := w.Under(Thresholds{Reject: &one}, 50); got != Tag {
		t.Errorf("an allowed sender's mail: %s", got)
	}
}

func TestWhatCapsWithhold(t *testing.T) {
	usual := Level{Thresholds: Thresholds{Tag: new(6.0), Reject: new(15.0)}}
	with := func(change func(*Level)) Level { l := usual; change(&l); return l }
	for name, c := range map[string]struct {
		level                Level
		others, leeway, mild float64
		cut                  float64
		personal             Personal
		withheld             float64
		sure                 bool
	}{
		"below the cap":      {level: usual, others: 9, mild: 7},
		"just below":         {level: usual, others: 9.95, mild: 7, withheld: 0.05},
		"at the threshold":   {level: usual, others: 10, mild: 7, withheld: 0.1, sure: true},
		"leeway":             {level: usual, others: 17, leeway: 5, withheld: 2.1, sure: true},
		"both caps":          {level: usual, others: 17, leeway: 5, mild: 7, withheld: 7.1, sure: true},
		"a module's cap":     {level: usual, others: 9, cut: 2, mild: 7, withheld: 2, sure: true},
		"rejected":           {level: usual, others: 15, mild: 7, withheld: 5},
		"a relaxed mailbox":  {level: usual, others: 11, mild: 7, personal: Personal{Sensitivity: 1.5}},
		"an allowed sender":  {level: usual, others: 11, mild: 7, personal: Personal{Listing: Allowed}, withheld: 1.1},
		"nothing is refused": {level: with(func(l *Level) { l.Thresholds.Reject = nil }), others: 12, mild: 7},
		"a rule in shadow":   {level: with(func(l *Level) { l.Rules = map[string]RuleSetting{"learned.score": {Shadow: true}} }), others: 12, mild: 7},
	} {
		one := Case{Personal: c.personal, Findings: []Finding{
			{Module: "learned", Rule: "learned.score", Score: c.mild, Mild: true}, {Module: "links", Rule: "links.a", Score: c.others, Leeway: c.leeway, Withheld: c.cut},
		}}
		if mustNew(t, Settings{Level: c.level}).Decide(&one); one.Weight.Withheld != c.withheld || one.Weight.Sure != c.sure {
			t.Errorf("%s: %+v", name, one.Weight)
		}
	}
}

func TestFullDigestIsInherited(t *testing.T) {
	s := mustNew(t, Settings{Level: Level{Digest: &Digest{Full: new(true)}}, Mailboxes: map[string]Level{
		"ann@y.test": {Digest: &Digest{Zone: "Asia/Tokyo"}}, "bob@y.test": {Digest: &Digest{Full: new(false)}},
	}})
	if ann, bob := s.InForce("ann@y.test").Digest, s.InForce("bob@y.test").Digest; !*ann.Full || *bob.Full {
		t.Errorf("Ann has %t, Bob %t", *ann.Full, *bob.Full)
	}
}
