package reports

import (
	"slices"
	"testing"

	"sluice/policy"
)

// A stranger's copies of what he has sent to a trap get points, which never reject. A known sender's get none.
func TestOwnCopiesOfTrappedMail(t *testing.T) {
	o := newOffice(t)
	trap := func(m mailing) mailing {
		m.body = o.newText()
		sketch := o.send(m).sketch
		for _, network := range []string{"n1", "n2"} {
			o.learn(&evidence{source: byTrap, network: network, domain: policy.DomainOf(m.from), sketch: sketch})
		}
		o.Renew()
		return m
	}
	countPoints := func(m mailing) int {
		return len(slices.DeleteFunc(o.send(m).rules, func(rule string) bool { return rule != "fuzzy.similar" }))
	}

	spam := trap(mailing{from: "tips@spammer.test", points: 7}) // tagged mail makes nobody known
	spam.points = 3
	o.want("a stranger's copy", spam, policy.Tag)
	if n := countPoints(spam); n != 1 {
		t.Errorf("it has fuzzy.similar %d times", n)
	}
	spam.points = 13
	o.want("one that they lift beyond the threshold for rejection", spam, policy.Tag)
	if countPoints(mailing{from: spam.from, points: 7}) != 0 {
		t.Error("his other mail has points")
	}

	o.send(mailing{from: "news@shop.test"})
	if countPoints(trap(mailing{from: "news@shop.test"})) != 0 {
		t.Error("a known sender's newsletter has points")
	}
}
