package sender

import (
	"strings"
	"testing"
	"time"

	"sluice/cluster"
)

func TestKnown(t *testing.T) {
	for _, c := range []struct {
		steps      string // an hour apart
		forA, forB Standing
	}{
		{"", Stranger, Stranger},
		{"seen day day seen", Stranger, Stranger},
		{"seen day day day", Familiar, Familiar},
		{"seen month seen month", Familiar, Familiar},
		{"seen month month", Stranger, Stranger},
		{"seen month stopped seen", Stranger, Stranger},
		{"stopped month seen month", Familiar, Familiar},
		// People decide for their own tenant, and the last word counts.
		{"vouch:a", Familiar, Stranger},
		{"stopped vouch:A stopped", Familiar, Stranger},
		{"seen month doubt:a seen", Reported, Familiar},
		{"doubt:a vouch:a", Familiar, Stranger},
		{"vouch:a doubt:a", Reported, Stranger},
		{"seen month doubt:a withdraw:a", Familiar, Familiar},
		{"vouch:a doubt:", Reported, Reported},
		{"doubt: vouch:a", Familiar, Reported},
		{"vouch:a doubt: withdraw:", Familiar, Stranger},
		{"seen month doubt:a doubt: pardon doubt:b", Familiar, Reported},
	} {
		at := time.Now()
		k := &Known{Memory: cluster.New(cluster.Config{Now: func() time.Time { return at }}), After: 72 * time.Hour}
		for _, step := range strings.Fields(c.steps) {
			verb, tenant, _ := strings.Cut(step, ":")
			map[string]func(){
				"seen": func() { k.Seen("x.test") }, "stopped": func() { k.Stopped("x.test") },
				"vouch": func() { k.set(tenant, "x.test", vouched) }, "doubt": func() { k.set(tenant, "x.test", doubted) },
				"withdraw": func() { k.set(tenant, "x.test", withdrawn) }, "pardon": func() { k.Pardon("x.test") },
				"day": func() { at = at.Add(24 * time.Hour) }, "month": func() { at = at.Add(30 * 24 * time.Hour) },
			}[verb]()
			at = at.Add(time.Hour)
		}
		if a, b := k.Standing("a", "x.test"), k.Standing("b", "x.test"); a != c.forA || b != c.forB {
			t.Errorf("%q: %v and %v, want %v and %v", c.steps, a, b, c.forA, c.forB)
		}
		if k.Is("a", "other.test") || k.Is("a", "") {
			t.Errorf("%q: somebody else is known", c.steps)
		}
	}
}
