package learning

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/learning/everyday"
	"sluice/filter/sender"
	"sluice/policy"
	"sluice/test/smtptest"
)

func TestPoints(t *testing.T) {
	for name, c := range map[string]struct {
		young             bool
		sum, second, want float64
	}{
		"above the start":            {sum: 6.54, want: 2.5},
		"the second opinion agrees":  {sum: 6, second: 2, want: 4},
		"it contradicts":             {sum: 6, second: -3, want: 0},
		"it alone gives nothing":     {sum: 4, second: 5, want: 0},
		"nor does it make it sure":   {sum: 9, second: 5, want: strangerPoints},
		"reported spam":              {sum: spamSum, want: surePoints},
		"the same, with padding":     {sum: spamSum, second: -20, want: surePoints},
		"the same, at a young site":  {sum: spamSum, young: true, want: strangerPoints},
		"a stranger gains no points": {sum: -9, want: 0},
	} {
		m := &model{weights: new(weights), start: 4, sure: 10, spam: 1, spamAbove: 1, spamSure: btoi(!c.young)}
		if got := m.countPoints(c.sum, Second{Sum: c.second}); got != c.want {
			t.Errorf("%s: %v points, want %v", name, got, c.want)
		}
	}
}

// Only the site's spam has the header and the markup that programs write.
func TestBackgroundSparesUnfamiliarMail(t *testing.T) {
	p := newNetwork().add(t)
	var good, spam []*example
	all := everyday.List(time.Now())
	for i := range uint64(60) {
		letter := fmt.Appendf(nil, "From: a@firm%d.test\r\n\r\n%s", i, writeText(int(i), "agenda minutes budget review meeting room", "%s"))
		page := fmt.Appendf(nil, "From: a@shop%d.test\r\nTo: ann@example.org\r\nSubject: Your order\r\nDate: today\r\nMessage-ID: <%[1]d@shop.test>\r\nMIME-Version: 1.0\r\n"+
			"Content-Type: text/html; charset=UTF-8\r\n\r\n<html><body><p>%s<a href=\"https://shop.test/\">Go</a>", i, writeText(int(i), "bargain miracle jackpot voucher", "%s"))
		good = append(good, &example{head{ID: i, Sender: i}, p.sample(letter).features})
		spam = append(spam, &example{head{ID: 100 + i, Sender: i, label: reported}, p.sample(page).features})
	}
	with, without, delayed := fit(t.Context(), p.background, good, spam), fit(t.Context(), noBackground, good, spam), map[*model]int{}
	for _, one := range all {
		f := p.sample([]byte(one.Content)).features
		for _, m := range []*model{with, without} {
			delayed[m] += btoi(m.countPoints(m.weights.sum(&f), Second{}) >= 4)
		}
	}
	if delayed[with] > len(all)/100 || delayed[without] < len(all)/10 || with.spamAbove != len(spam) {
		t.Errorf("%d messages get 4 points, and %d without the background; %d of spam are found", delayed[with], delayed[without], with.spamAbove)
	}
	if with.good != len(good) || len(with.tests) != len(good)+len(spam) {
		t.Errorf("the background counts as the site's: %d good examples, %d tests", with.good, len(with.tests))
	}
}

func TestBackgroundHasTheSitesIndexes(t *testing.T) {
	smtptest.Unraced(t, "one goroutine")
	b, octets := publicKey.hashBackground(), int64(0)
	for _, x := range slices.Concat(b.whole, b.others) {
		octets += x.countOctets()
	}
	if len(b.whole) < 100 || len(b.others) < 2000 || octets > 6<<20 { // docs/tenants.md states that size
		t.Errorf("%d and %d examples in %d octets", len(b.whole), len(b.others), octets)
	}
	if !reflect.DeepEqual(b, publicKey.hashBackground()) {
		t.Error("two pods have different backgrounds")
	}
	if reflect.DeepEqual(b.whole[0], newKey([32]byte{1}).hashBackground().whole[0]) {
		t.Error("the secret does not matter")
	}
}

func TestIdlePodFitsNothing(t *testing.T) {
	p, asked := newNetwork().add(t), 0
	p.background = func() backgroundMail { asked++; return backgroundMail{} }
	if p.Start(t.Context()); asked > 0 {
		t.Error("a site without examples has made the background")
	}
	teach(p)
	before := p.model.Load()
	if p.doRound(t.Context()); asked == 0 || p.model.Load() != before {
		t.Errorf("a round without news has fitted a model, or none of the others has: %d", asked)
	}
}

// reportingMemory has a report of spam about every sender.
type reportingMemory struct{ sender.Memory }

func (reportingMemory) LastReport(_, _ string) (bool, time.Duration, bool) { return false, 0, true }
func (reportingMemory) CountReports(_, _ string) float32                   { return 1 }

// Otherwise one user's report could be what gets a colleague's mail rejected.
func TestReportedSenderKeepsItsBonusAsLeeway(t *testing.T) {
	p, leeway := newNetwork().add(t), 0.0
	teach(p)
	for i := range 20 {
		m := mail{domain: fmt.Sprintf("firm%d.test", i), text: goodText(i)}
		pass(t, "", "ann@y.test", m.content(), func(_ *filter.Run, found []policy.Finding) {
			for _, f := range found {
				if f.Rule == ruleGood {
					t.Errorf("%s has the bonus", m.domain)
				} else if f.Rule == policy.RuleDemoted && f.Detail == ruleGood {
					leeway = f.Leeway
				}
			}
		}, sender.Module{Known: &sender.Known{Memory: reportingMemory{p.network.memory}}}.Entry(), Module{Learner: p.Learner}.Entry(), filter.Entry{Module: witness{mail: m}})
	}
	if leeway != -goodPoints {
		t.Errorf("a leeway of %v", leeway)
	}
}
