package stats

import (
	"maps"
	"testing"
)

func TestEffect(t *testing.T) {
	refusals := map[string]Stops{"refused_by_server": {Refused: 4}, "smtp.unlisted": {Refused: 2}, "rejected": {Refused: 1}, "list.block": {Refused: 1}}
	for _, c := range []struct {
		row      Row
		headline string
		noKind   int64
	}{
		{Row{}, "has counted no incoming messages", 0},
		{Row{Counts{Delivered: 5, Marked: 1, Held: 1, Refused: 8, Spam: 2, OwnRules: 1}, refusals}, "stopped 3 of 8 messages (38%)", 0},
		{Row{Counts: Counts{Held: 1, Malware: 1}}, "stopped 1 of 1 message", 0},
		{Row{Counts: Counts{Delivered: 999, Held: 1, Spam: 1}}, "stopped 1 of 1,000 messages (under 1%)", 0},
		{Row{Counts: Counts{Delivered: 1, Held: 999, Spam: 999}}, "stopped 999 of 1,000 messages (over 99%)", 0},
		{Row{Counts: Counts{Delivered: 4, WouldMark: 1, WouldHold: 1, Phishing: 2}}, "would have stopped 2 of 4 messages (50%) without shadow mode", 0},
		// A rule in shadow mode would have rejected the tagged message, and one more.
		{Row{Counts: Counts{Delivered: 3, Marked: 1, WouldRefuse: 2, StoppedWouldRefuse: 1, Spam: 2}},
			"stopped 1 of 4 messages (25%), and would have stopped 1 more without shadow mode", 0},
		// These are rows of earlier releases.
		{Row{Counts{Delivered: 5, Marked: 1, Held: 1, Refused: 8}, refusals}, "stopped 3 of 8 messages (38%)", 3},
		{Row{Counts: Counts{Marked: 2, WouldRefuse: 2}}, "stopped 2 of 2 messages (100%)", 2},
	} {
		stored := Table{}
		if err := stored.addPacked(Table{"a": &c.row}.pack(), everyRow); err != nil {
			t.Fatal(err)
		}
		e := stored["a"].Effect()
		if e.Headline() != c.headline || e.NoKind != c.noKind {
			t.Errorf("%q with %d of no kind, want %q with %d", e.Headline(), e.NoKind, c.headline, c.noKind)
		}
		for _, lines := range [][]Line{e.Kinds(), e.Outcomes()} {
			left := e.Stopped + e.WouldStop
			for _, l := range lines {
				left -= l.N
			}
			if left != 0 {
				t.Errorf("%s: %v do not add up", c.headline, lines)
			}
		}
	}
}

func TestMonthKeepsItsEffect(t *testing.T) {
	w := newWorld(t, 1)
	p := w.start()
	p.Add(&Event{Time: w.now, Tenant: "a", Counts: Counts{Refused: 1, Phishing: 1}, Rule: "auth.forged", Stops: Stops{Refused: 1}})
	p.Add(&Event{Time: w.now, Tenant: "a", Counts: Counts{Refused: 2}, Rule: byServer, Stops: Stops{Refused: 2}})
	p.save("a")
	p.kill()
	w.now = w.now.AddDate(1, 0, 0)
	p = w.start()
	p.rounds(3)
	row := Sum("a", p.Read(t.Context(), []string{thisMonth}, Selection{Tenant: "a"}).Tables[thisMonth])
	if e := row.Effect(); e.Stopped != 1 || e.Phishing != 1 || !maps.Equal(row.Rules, map[string]Stops{byServer: {Refused: 2}}) {
		t.Errorf("%+v, %v", e, row.Rules)
	}
}
