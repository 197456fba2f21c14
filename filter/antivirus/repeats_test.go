package antivirus

import (
	"strings"
	"testing"

	"sluice/policy"
)

// A message that is too large for an engine is so at each retry. Sites that let unscanned mail pass still do.
func TestLastingObstacleIsAnswered(t *testing.T) {
	for setting, want := range map[policy.FailurePolicy]policy.Action{"": policy.Reject, policy.Closed: policy.Reject, policy.TagIt: policy.Tag, policy.Open: policy.Deliver} {
		for _, where := range [][2]policy.FailurePolicy{{setting, ""}, {"", setting}} {
			s := engines(Settings{}, saysUnscannable)
			s.Engines[0].OnFailure = where[0]
			p, err := policy.New(policy.Settings{Level: policy.Level{Unscannable: where[1]}})
			if err != nil {
				t.Fatal(err)
			}
			if got := p.Decide(&policy.Case{Findings: send(t, newModule(t, s), testMail{raw: small})}); got.Action != want {
				t.Errorf("on_failure and unscannable are %q: %v, want %v", where, got.Action, want)
			}
		}
	}
}

func TestRepeats(t *testing.T) {
	// The letters are attempts of one message: d misses the deadline, c finds no engine, and s is scanned. Another
	// message is scanned at a dot, and misses the deadline at x. A capital is rejected.
	for name, history := range map[string]string{
		"too slow for this message": ".....d.....d.....D",
		"the engine hangs":          ".....dddddd",
		"the engine is overloaded":  "...x..d....x.d..x...d..x.d",
		"the engine restarts":       ".....c.....c.....c",
		"rare stalls":               ".....ds.....ds.....ds",
		"other messages stall":      ".....x.....x.....d",
	} {
		f := &fake{}
		m := newModule(t, engines(Settings{}, f))
		for i, step := range history {
			f.voting = map[rune]Vote{'d': fail(Deadline), 'D': fail(Deadline), 'x': fail(Deadline), 'c': fail(Connect)}[step]
			raw := small + strings.Repeat("a", i)
			if step != '.' && step != 'x' {
				raw += strings.Repeat("a", 10_000)
			}
			got := send(t, m, testMail{raw: raw})
			if rejected := len(got) > 0 && got[0].Force == policy.Reject; rejected != (step == 'D') {
				t.Errorf("%s, after %s: %+v", name, history[:i+1], got)
			}
		}
	}
}

func TestICAPObstacleLastsOnlyIfOtherMailIsScanned(t *testing.T) {
	// The letters are attempts of one message, and a capital is rejected. Another message is scanned at a dot.
	for _, history := range []string{".....oooooooooo", "..o..o..o..o", ".....o.....o.....O"} {
		var r repeats
		for i, step := range history {
			if step == '.' {
				r.add(2, clean(), TypeICAP)
			} else if got := r.add(1, unscannable(Limit), TypeICAP); got != (step == 'O') {
				t.Errorf("after %s: lasting is %v", history[:i+1], got)
			}
		}
	}
}
