package llmtrial

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/filter/llm"
)

// A scripted is a Model without a server.
type scripted func(excerpt string) llm.Answer

func (s scripted) Try(_ context.Context, excerpt string, _ bool) llm.Answer { return s(excerpt) }
func (scripted) Quote(context.Context, llm.Cause) (string, int)             { return "", 0 }

func readExamples(t *testing.T) []Case {
	conf, found := assemble.Load(config.Source{File: "-", Stdin: strings.NewReader(`
hostname: mx.test
listeners: [{address: "127.0.0.1:2525"}]
routes: [{domains: [y.test], servers: [{address: "127.0.0.1:9"}]}]
llm: {url: "http://127.0.0.1/v1", model: m}`)})
	if errs, _ := found.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	r, err := NewReader(t.Context(), conf, conf.Policy)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	return r.ReadExamples()
}

// makeFolder returns 10 cases of spam, and good ones with so many different excerpts.
func makeFolder(good, different int) (cases []Case) {
	for i := range 10 {
		cases = append(cases, Case{Spam: true, Excerpt: fmt.Sprint("spam", i)})
	}
	for i := range good {
		cases = append(cases, Case{Excerpt: fmt.Sprint(i % different)})
	}
	return cases
}

// countPasses returns how many of 200 models pass that know all spam, and tag a share of the good mail.
func countPasses(t *testing.T, cases []Case, share float64) (passes int) {
	isSpam := map[string]bool{}
	for _, c := range cases {
		isSpam[c.Excerpt] = c.Spam
	}
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		r, _ := Run(t.Context(), scripted(func(excerpt string) llm.Answer {
			if isSpam[excerpt] || random.Float64() < share {
				return llm.Answer{Word: llm.Spam}
			}
			return llm.Answer{Word: llm.Good}
		}), cases, io.Discard)
		if r.IsUsable() {
			passes++
		}
	}
	return passes
}

func TestTheExamplesTellGoodModelsFromBadOnes(t *testing.T) {
	cases := readExamples(t)
	bad, good := countPasses(t, cases, 0.05), countPasses(t, cases, 0.001)
	if t.Logf("of 200 models, %d pass that tag 5 %%, and %d that tag 0.1 %%", bad, good); bad > 10 || good < 180 {
		t.Error("want at most 10, and at least 180")
	}
	advertising := 0
	for _, c := range cases {
		if !c.Spam && strings.Contains(c.Excerpt, `"list_unsubscribe":true`) {
			advertising++
		}
	}
	if n := len(findExcerpts(cases)); n != len(cases) || advertising < 12 {
		t.Errorf("%d examples have %d excerpts, and %d are advertising", len(cases), n, advertising)
	}
}

func TestLittleMailPassesNoModel(t *testing.T) {
	for different, want := range map[int]int{59: 0, 60: 200} {
		if got := countPasses(t, makeFolder(100, different), 0); got != want {
			t.Errorf("with %d different good messages, %d pass", different, got)
		}
	}
}

func TestAClearFailureEndsATrialOfFolders(t *testing.T) {
	for answer, want := range map[llm.Answer]int{{Word: llm.Spam}: 20, {Cause: "refused"}: 10, {Cause: "rate_limit", Busy: true}: 1} {
		r, _ := Run(t.Context(), scripted(func(string) llm.Answer { return answer }), makeFolder(100, 100), io.Discard)
		if r.Verdict != DoNotUse || r.Good.Asked+r.Spam.Asked != want {
			t.Errorf("%+v: %+v", answer, r)
		}
	}
}
