package tracking

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"sluice/policy"
)

func TestColleaguesSeeOnlyTheirOwn(t *testing.T) {
	const ann, bea = "ann@school.test", "bea@school.test"
	tagged, plain := Recipient{Address: ann, Code: 250, Score: 3, Weight: policy.Weight{Action: policy.Tag}}, Recipient{Address: bea, Code: 250, Score: 1}
	for _, isEarlier := range []bool{false, true} {
		for _, annsPlace := range []int{0, 1} {
			o := &Outcome{
				ID: "T1.1", Time: noon, Tenant: "school", Verdict: "delivered", Tagged: true, Size: 9, Subject: "Offer", Author: "news@shop.test",
				Findings: []Finding{{Rule: "reports.sender"}, {Rule: "a.all", Score: 1}}, About: map[int][]int{0: {annsPlace}},
			}
			if annsPlace == 0 {
				o.Rule, o.Score, o.To = "reports.sender", 3, []Recipient{tagged, plain}
				o.To[1].Verdict = o.Verdict
			} else {
				o.Score, o.To = 1, []Recipient{plain, tagged}
				o.To[1].Verdict, o.To[1].Rule = o.Verdict, "reports.sender"
			}
			if isEarlier {
				o.About = nil
			}
			l := one(Config{}, o)
			for owner, want := range map[string]string{ann: `marked "reports.sender" 3 2`, bea: `delivered "" 1 1`} {
				got, _ := l.Get(t.Context(), o.ID, owner)
				if text := fmt.Sprintf("%s %q %g %d", got.Ending(), got.Rule, got.Score, len(got.Findings)); text != want {
					t.Errorf("Ann at %d, %s sees %s, want %s", annsPlace, owner, text, want)
				}
			}
			if found, _ := l.Search(t.Context(), Query{Owners: []string{bea}, Words: []string{"reports.sender"}}); len(found.Mail) > 0 {
				t.Error("Bea finds the message by Ann's report")
			}
			if got, _ := l.Get(t.Context(), o.ID, "tenant:school"); len(got.Findings) != 2 {
				t.Errorf("staff see %v", got.Findings)
			}
		}
	}
}

func TestEachSeesTheFindingsAboutThem(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		o := &Outcome{ID: "T1.1", Time: noon, Verdict: "delivered", About: map[int][]int{}}
		for i := range 2 + random.IntN(maxRecipients-1) {
			o.To = append(o.To, Recipient{Address: fmt.Sprintf("u%d@school.test", i), Code: 250})
		}
		me := random.IntN(len(o.To))
		var want []Finding
		for i := range random.IntN(maxFindings + 1) {
			o.Findings = append(o.Findings, Finding{Rule: "a.b", Detail: fmt.Sprint(i)})
			if random.IntN(3) > 0 {
				o.About[i] = random.Perm(len(o.To))[:len(o.To)/2]
			}
			if o.About[i] == nil || slices.Contains(o.About[i], me) {
				want = append(want, o.Findings[i])
			}
		}
		if got, _ := one(Config{}, o).Get(t.Context(), o.ID, o.To[me].Address); !slices.Equal(got.Findings, want) {
			t.Fatalf("%v, want %v", got.Findings, want)
		}
	}
}
