package smtptest

import "testing"

func TestChanceFollowsItsSeed(t *testing.T) {
	draw := func(seed string) uint64 {
		t.Setenv("RAPID_SEED", seed)
		return Chance(t).Uint64()
	}
	if first := draw("7"); first != draw("7") || first == draw("8") || first == draw("") {
		t.Error("RAPID_SEED does not decide the numbers")
	}
}
