package antivirus

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func judgeICAP(t *testing.T, status, fields string) string {
	t.Helper()
	text := "ICAP/1.0 " + status + " x\r\n" + strings.ReplaceAll(fields, "\n", "\r\n") + "Encapsulated: null-body=0\r\n\r\n"
	a, err := newConnection(&pieces{rest: []byte(text), size: len(text)}, "").readAnswer()
	if err != nil {
		t.Fatal(err)
	}
	v, _ := (&icap{profile: Profiles["generic"]}).judge(a)
	return strings.TrimSpace(v.Result.String() + " " + v.Name + string(v.Reason))
}

func TestICAPThreats(t *testing.T) {
	const (
		virus     = "X-Infection-Found: Type=0; Resolution=2; Threat=X.Test;\n"
		container = "X-Infection-Found: Type=2; Resolution=2; Threat=Container size violation\n"
		tooLarge  = "\tno.file\n\tContainer size violation - scan incomplete.\n\t-9\n\t0\n"
	)
	for _, c := range []struct{ status, fields, want string }{
		{"201", virus, "infected X.Test"},
		{"204", virus, "infected X.Test"},
		{"403", virus, "infected X.Test"},
		{"500", virus, "infected X.Test"},
		{"200", "X-Infection-Found: threat = X.Test\n", "infected X.Test"},
		{"200", "X-Infection-Found: Type=0; Threat=X.Test; Type=2\n", "infected X.Test"},
		{"200", "X-FSecure-Infection-Name: \"X.Test\"\n", "infected X.Test"},
		{"200", "X-Virus-Name: X.Test\n", "infected X.Test"},
		{"201", "", "unscannable modified"},

		{"200", container, "unscannable limit"},
		{"204", container, "unscannable limit"},
		{"200", "X-Infection-Found: Type=1; Resolution=2; Threat=File policy violation;\n", "unscannable limit"},
		{"200", container + "X-Virus-ID: Container size violation\n", "unscannable limit"},
		{"200", container + "X-Violations-Found: 1\n\tfile\n\tToo deep\n\t7\n\t0\n", "unscannable limit"},
		{"200", "X-Violations-Found: 1\n" + tooLarge, "unscannable limit"},

		// An obstacle hides no malware.
		{"200", container + virus, "infected X.Test"},
		{"200", container + "X-Violations-Found: 2\n" + tooLarge + "\ta.exe\n\tX.Test 7\n\t11101\n\t2\n", "infected X.Test_7"},
		{"200", "X-Virus-ID: Heuristics.Limits.Exceeded.MaxFiles\nX-Virus-ID: X.Test\n", "infected X.Test"},
		// Nor does a guess.
		{"200", "X-Infection-Found: Type=0; Threat=PUA.X;\nX-Violations-Found: 2\n\ta\n\tPUA.X\n\t0\n\t0\n\tb\n\tX.Test\n\t0\n\t0\n", "infected X.Test"},

		// These fields name no threat.
		{"204", "X-Virus-ID: no threats\n", "clean"},
		{"204", "X-Violations-Found: 0\n", "clean"},
		{"200", "X-Virus-ID: no threats\n", "unscannable modified"},
		{"500", "X-Blocked-Reason: licence expired\n", "failed refused"},
	} {
		if got := judgeICAP(t, c.status, c.fields); got != c.want {
			t.Errorf("%s %q: %s, want %s", c.status, c.fields, got, c.want)
		}
	}
}

// Malware is found at any place in a list of obstacles.
func TestICAPViolationsInAnyOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 300 {
		n := 1 + random.IntN(5)
		at, want := random.IntN(n+1), "unscannable limit"
		field := fmt.Sprintf("X-Violations-Found: %d\n", n)
		for i := range n {
			name, id := strings.Repeat("word ", 1+random.IntN(4)), -1-random.IntN(20)
			if i == at {
				name, id, want = "X.Test", -id, "infected X.Test"
			}
			field += fmt.Sprintf("\t%d\n\t%s\n\t%d\n\t%d\n", random.IntN(3), name, id, random.IntN(3))
		}
		if got := judgeICAP(t, "200", field); got != want {
			t.Fatalf("%q: %s, want %s", field, got, want)
		}
	}
}
