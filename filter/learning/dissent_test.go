package learning

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"sluice/filter/sender"
	"sluice/test/smtptest"
)

// makeReports returns a tenant's reports about n messages each of good mail and of spam.
func makeReports(tenant, n int, wrong bool) []*example {
	change := func(i int, x *example) { x.Tenant, x.Reporter, x.Spam = uint64(tenant), uint64(i+1), x.Spam != wrong }
	return slices.Concat(makeExamples(10_000*tenant, n, label{Source: byUser}, change), makeExamples(10_000*tenant+n, n, reported, change))
}

func TestDissenters(t *testing.T) {
	honest := slices.Concat(makeExamples(0, 300, knownMail, nil), makeExamples(1000, 300, tagged, nil))
	befriended := makeExamples(2000, 40, tagged, func(_ int, x *example) { x.Tenant, x.Known, x.label = 2, true, knownMail })
	unreported := makeExamples(3000, 40, tagged, func(_ int, x *example) { x.Known, x.label = true, knownMail })
	for name, c := range map[string]struct {
		more    []*example
		counts  bool
		leftOut []uint64
	}{
		"right reports":            {makeReports(2, 100, false), true, nil},
		"a few mistakes":           {makeReports(2, 5, true), true, nil},
		"all wrong":                {slices.Concat(makeReports(2, 100, true), makeReports(3, 30, false)), true, []uint64{2}},
		"two such tenants":         {slices.Concat(makeReports(2, 100, true), makeReports(3, 100, true)), true, []uint64{2, 3}},
		"spammers whom he knows":   {slices.Concat(makeReports(2, 100, true), befriended), true, []uint64{2}},
		"the only tenant":          {makeReports(1, 40, true), false, nil},
		"the rest fails by itself": {slices.Concat(makeReports(2, 100, true), unreported), false, nil},
	} {
		all := slices.Concat(honest, c.more)
		m := fitSet(t.Context(), noBackground, all)
		if m.counts() != c.counts || !slices.Equal(m.leftOut, c.leftOut) || (m.describeLack() == "") != c.counts {
			t.Errorf("%s: counts: %t, without %v; %s", name, m.counts(), m.leftOut, m.describeLack())
		}
		slices.Reverse(all)
		if !reflect.DeepEqual(m, fitSet(t.Context(), noBackground, all)) {
			t.Errorf("%s: the order of examples matters", name)
		}
	}
}

func TestDissenterAloneHasNoScore(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	p := newNetwork().add(t)
	teach(p)
	for i := range 7 {
		id := fmt.Sprint("wanted", i)
		p.send(mail{id: id, domain: fmt.Sprintf("shop%d.test", 40+i), text: spamText(100 + i), to: "eve@z.test"})
		p.enterOpinion(t.Context(), Opinion{ID: id, Ham: true, User: "eve@z.test", Tenant: "z.test"})
	}
	p.doRound(t.Context())
	for to, want := range map[string]float64{"ann@y.test": strangerPoints, "eve@z.test": 0} {
		if got := p.send(mail{id: to, domain: to[:3] + "-shop.test", text: spamText(200), to: to}); got != want {
			t.Errorf("%s: %v points, want %v; %+v", to, got, want, p.Status())
		}
	}
}

// Too few wrong reports to fail the model still teach it their sender by heart.
func TestOneTenantsReportsSpareSenderElsewhere(t *testing.T) {
	smtptest.Slow(t)
	p := newNetwork().add(t)
	teach(p)
	for i := range 40 {
		p.enterOpinion(t.Context(), Opinion{ID: fmt.Sprint("spam", i)}) // an operator agrees
	}
	notice := func(i int) string {
		return writeText(i, "outage circuit maintenance window fibre ticket restored carrier", "<pre>%s</pre>")
	}
	report := func(id, user, tenant string, i int) {
		p.send(mail{id: id, domain: "carrier.test", text: notice(i), to: user, forged: true})
		p.enterOpinion(t.Context(), Opinion{ID: id, User: user, Tenant: tenant})
		p.doRound(t.Context())
	}
	check := func(to string, want float64) {
		t.Helper()
		if got := p.send(mail{id: to, domain: "carrier.test", text: notice(99), to: to, forged: true}); got != want {
			t.Errorf("%s: %v points, want %v", to, got, want)
		}
	}
	p.doRound(t.Context())
	before := p.send(mail{domain: "carrier.test", text: notice(99), forged: true})
	for i := range 6 {
		report(fmt.Sprint("notice", i), "eve@z.test", "z.test", i)
	}
	check("eve@z.test", strangerPoints)
	if check("ann@y.test", before); before >= sender.DoubtfulScore {
		t.Errorf("%v points before any report", before)
	}
	report("second", "joe@w.test", "w.test", 7)
	check("ann@y.test", strangerPoints)
}

func TestSoleTeacherTeachesOnlyHimself(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	p := newNetwork().add(t)
	teach(p)
	send := func(to string) float64 {
		return p.send(mail{domain: "shop99.test", text: spamText(200), to: to, forged: true})
	}
	if own, other := send("ann@y.test"), send("eve@z.test"); own != strangerPoints || other != 0 {
		t.Errorf("%v points for the tenant who reports, %v for another", own, other)
	}
	for i := range leastExamples {
		p.send(mail{domain: fmt.Sprintf("junk%d.test", i), text: spamText(300 + i), points: 7})
	}
	if p.doRound(t.Context()); send("eve@z.test") != strangerPoints {
		t.Errorf("no score, though other modules have stopped such mail too: %+v", p.Status())
	}
}

func TestComparisonOfModels(t *testing.T) {
	pair := func(good, spam float64) []test {
		return []test{{&example{head: head{ID: 1}}, good}, {&example{head: head{ID: 2, label: reported}}, spam}}
	}
	right := pair(-1, 1)
	wrong := []test{{right[0].example, 1}, {right[1].example, -1}}
	if !isMuchBetter(right, wrong) || isMuchBetter(wrong, right) || isMuchBetter(right, right) {
		t.Error("the order of the common examples does not decide")
	}
	if isMuchBetter(right, slices.Concat(right, pair(5, 4))) {
		t.Error("examples that only one model has count against it")
	}
}
