package learning

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// makeFiled returns n examples of each label from a tenant's folders.
func makeFiled(tenant, n int, wrong bool) []*example {
	all := makeReports(tenant, n, wrong)
	for _, x := range all {
		x.Reporter = x.Sender
	}
	return all
}

func TestAllThatATenantHasTaughtCountsForIt(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	const school = 2
	taught := makeFiled(school, 600, false)
	alone := fitAll(t.Context(), noBackground, slices.Clone(taught), 8)
	for name, neighbours := range map[string][]*example{
		"one message":       makeExamples(0, 1, knownMail, nil),
		"much newer mail":   slices.Concat(makeExamples(100_000, 5000, knownMail, nil), makeExamples(200_000, 5000, tagged, nil)),
		"contrary teaching": makeFiled(3, 4000, true),
	} {
		s := set{entries: map[uint64]entry{}, room: 3000 * taught[0].countOctets()}
		s.merge(taught)
		s.merge(neighbours)
		m := fitAll(t.Context(), noBackground, s.list(), 8)
		if own := m.choose(school); !own.tagsAlone() || own.good != 600 || own.spam != 600 || !reflect.DeepEqual(own.weights, alone.weights) {
			t.Errorf("%s: its model has %d and %d examples, or other weights", name, own.good, own.spam)
		}
		shared := slices.DeleteFunc(m.tests, func(x test) bool { return x.Tenant != school })
		if len(shared) > 2*mostOfLabel/oneShare || s.octets > 2*s.room {
			t.Errorf("%s: %d count for others; the set has %d octets", name, len(shared), s.octets)
		}
	}
}

func TestSharedModelServesBeyondTheBudget(t *testing.T) {
	smtptest.Unraced(t, "one goroutine teaches and fits")
	p := newNetwork().add(t)
	p.Set(Settings{On: true, Every: usual.Every, Memory: memoryOfOwnModel})
	p.learn(LessonConfig{Tenant: "w.test"}, folders(1))
	if s := p.learn(LessonConfig{Tenant: "y.test"}, folders(250)); len(s.Limits) > 0 || s.Trial.Spam != 250 {
		t.Errorf("within it: %+v", s)
	}
	if got := p.send(mail{domain: "new.test", text: spamText(900), to: "ann@y.test", points: 1}); got != surePoints {
		t.Errorf("%v points", got)
	}
	p.Set(Settings{On: true, Every: usual.Every, Memory: memoryOfOwnModel - 1})
	s := p.learn(LessonConfig{Tenant: "y.test"}, folders(250))
	if want := fmt.Sprintf("Only %d junk messages and %[1]d good ones", leastShare); !strings.Contains(fmt.Sprint(s.Limits), want) || s.TagsAlone {
		t.Errorf("beyond it: %+v", s)
	}
}
