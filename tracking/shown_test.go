package tracking

import (
	"maps"
	"net/url"
	"slices"
	"testing"

	"sluice/policy"
)

func TestShown(t *testing.T) {
	logs, _ := pods(atNoon(), "asking", "answering")
	d, rows, counts := newDepot("eu"), map[Ending][]string{}, map[Ending]int{}
	for n, c := range []struct {
		verdict           string
		would             policy.Action
		tagged, forwarded bool
		want              Ending
	}{
		{"delivered", policy.Deliver, false, false, Delivered},
		{"diverted", policy.Divert, false, false, Delivered},
		{"delivered", policy.Tag, false, false, Marked},
		{"delivered", policy.Tag, true, false, Marked},
		{"delivered", policy.Quarantine, true, false, Held},
		{"quarantined", policy.Quarantine, false, false, Held},
		{"delivered", policy.Reject, false, false, Refused},
		{"greylisted", policy.Deliver, false, false, Waiting},
		{"delivered", policy.Deliver, false, true, Delivered},
		{"delivered", policy.Reject, false, true, Refused},
		{"refused_by_server", policy.Deliver, false, true, Refused},
	} {
		o := ordinary(n, minutesAgo(n))
		if o.Verdict, o.Tagged, o.To[0].Weight.Action = c.verdict, c.tagged, c.would; c.would != policy.Deliver {
			o.Rule = "a.x"
		}
		if c.forwarded {
			o.Route, o.Relay.Forwarded = policy.OutgoingRoute, true
		}
		if rows[c.want] = append(rows[c.want], o.ID); !c.forwarded || c.want != Delivered {
			counts[c.want]++
		}
		logs[1].ring.Add(o)
		d.putAs(classSmall, segmentOf(o))
	}
	for name, l := range map[string]*Log{"memory": logs[1], "another pod": logs[0], "store": podOn(atNoon(), d)} {
		for _, e := range Endings {
			if got := pages(t, l, Query{Owners: everybody, Shown: []Ending{e}, Limit: 2}); !slices.Equal(got, rows[e]) {
				t.Errorf("%s, %s: got %v, want %v", name, e, got, rows[e])
			}
		}
		for want, q := range map[int]Query{1: {Verdict: "waiting"}, 5: {Shown: []Ending{Held, Refused}}} {
			q.Owners, q.Count = everybody, true
			if r := Union(0, mustSearch(t, l, q)); !maps.Equal(r.Shown, counts) || len(r.Mail) != want {
				t.Errorf("%s: %d found and %v, want %d and %v", name, len(r.Mail), r.Shown, want, counts)
			}
		}
	}
}

func TestReadShown(t *testing.T) {
	if q, err := ReadQuery(url.Values{"shown": {"held, refused,", "held", "marked"}}, noon); err != nil || !slices.Equal(q.Shown, []Ending{Held, Refused, Marked}) {
		t.Errorf("%v, %v", q.Shown, err)
	}
	if _, err := ReadQuery(url.Values{"shown": {"held,lost"}}, noon); err == nil {
		t.Error("lost is taken for an ending")
	}
}

func TestOriginIsAnID(t *testing.T) {
	for origin, want := range map[string]string{number(7): number(7), "": "", "4F4HGT0NQ0Y68": "", "x own": "", number(7) + " own": "", "<b>.1": ""} {
		o := ordinary(1, noon)
		o.Route, o.Relay = policy.OutgoingRoute, Relay{Forwarded: true, Origin: origin}
		if got, _ := one(Config{}, o).Recent(t.Context(), o.ID); got.Relay != (Relay{Forwarded: true, Origin: want}) {
			t.Errorf("%q: %+v", origin, got)
		}
	}
}
