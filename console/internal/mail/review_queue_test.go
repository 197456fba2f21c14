package mail

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"sluice/policy"
	"sluice/tracking"
)

var midday = time.Date(2026, 12, 17, 14, 6, 30, 0, time.UTC)

// arrived returns the outcome of a message that was delivered n minutes before midday.
func arrived(n int, score float64) *tracking.Outcome {
	return &tracking.Outcome{
		ID: fmt.Sprintf("4F4HGT0NQ%04d.1", n), Time: midday.Add(-time.Duration(n) * time.Minute), From: "bo@firm.test", Size: 48_000,
		Verdict: "delivered", Code: 250, Score: score, To: []tracking.Recipient{{Address: "tom@school.test", Code: 250, Score: score}},
	}
}

func TestEachDayHasItsClosestCalls(t *testing.T) {
	var mail []tracking.Outcome
	for n := range 100 {
		o := arrived(n, 6+[]float64{-1, 1}[n/2%2]*float64(n)/100)
		o.Time = o.Time.AddDate(0, 0, -n%2)
		mail = append(mail, *o)
	}
	chosen := chooseDailyCalls(append(mail, mail...), []float64{6, 10}, time.UTC)
	if len(chosen) != 2*CallsADay || slices.ContainsFunc(chosen, func(o *tracking.Outcome) bool { return o.ID >= mail[2*CallsADay].ID }) {
		t.Errorf("%d calls, or not the closest", len(chosen))
	}
}

func TestMailInTheWrongPlaceIsAskedAboutFirst(t *testing.T) {
	var mail []tracking.Outcome
	for n := range 100 {
		mail = append(mail, *arrived(n, 9.5+float64(n%10)/10))
	}
	passed, stopped, yesterday := arrived(100, 3), arrived(101, 8), arrived(24*60, 5)
	chosen := chooseDailyCalls(append(mail, *passed, *stopped, *yesterday), []float64{6, 10}, time.UTC)
	if len(chosen) != CallsADay+1 || chosen[0].ID != passed.ID || chosen[1].ID != stopped.ID || chosen[2].ID != yesterday.ID {
		t.Fatalf("%d calls, the first with %v points", len(chosen), chosen[0].Score)
	}
	if slices.ContainsFunc(chosen, func(o *tracking.Outcome) bool { return o.Score > 9.75 }) {
		t.Error("of the others, the likeliest good mail should come first")
	}
}

// A model's tags have no points. They neither get lost, nor push the closest calls out.
func TestModelsCallsHaveTheirOwnShare(t *testing.T) {
	var mail []tracking.Outcome
	for i := range 100 {
		o := arrived(i, 5)
		if i%2 == 0 {
			o.Rule, o.Tagged, o.Score, o.To[0].Weight = "llm.spam", true, float64(i)/20, policy.Weight{Action: policy.Tag, Least: policy.Tag}
		}
		mail = append(mail, *o)
	}
	chosen := chooseDailyCalls(mail, []float64{6}, time.UTC)
	byModel := slices.DeleteFunc(slices.Clone(chosen), func(o *tracking.Outcome) bool { return o.Rule == "" })
	if len(chosen) != CallsADay+modelCallsADay || len(byModel) != modelCallsADay || byModel[0].ID != mail[80].ID {
		t.Errorf("%d calls, %d of them the model's; want the day's first", len(chosen), len(byModel))
	}
}
