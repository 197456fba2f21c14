package traffic

import (
	"testing"
	"time"
)

func TestParsePlan(t *testing.T) {
	p, err := ParsePlan("end4:50,lostcut:25", 7, time.Second)
	if err != nil {
		t.Fatal(err)
	}
	count := map[Failure]int{}
	for n := range 4000 {
		f, _ := p.choose("1-1", n)
		again, _ := p.choose("1-1", n)
		if f != again {
			t.Fatalf("transaction %d fails as %q, then as %q", n, f, again)
		}
		count[f]++
	}
	for f, want := range map[Failure]int{failEnd4: 2000, failLostCut: 1000, failNothing: 1000} {
		if got := count[f]; got < want-200 || got > want+200 {
			t.Errorf("%q came %d times of 4000, want about %d", f, got, want)
		}
	}
	if all, err := ParsePlan("all:1", 1, 0); err != nil || len(all.Rates) != len(Failures()) {
		t.Errorf("all: %d failures, %v", len(all.Rates), err)
	}
	for _, bad := range []string{"end4", "end4:x", "end4:101", "unknown:1"} {
		if _, err := ParsePlan(bad, 1, 0); err == nil {
			t.Errorf("no error for plan %q", bad)
		}
	}
}
