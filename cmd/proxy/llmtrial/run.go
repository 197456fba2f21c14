package llmtrial

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"sluice/daemon/scan"
	"sluice/filter/llm"
)

// failuresInRow is the number of failures of the server that end a trial: 3.
const failuresInRow = 3

// bytesPerToken is a rough mean for a request: 4.
const bytesPerToken = 4

// A Model is what a trial needs of an llm.Model.
type Model interface {
	Try(ctx context.Context, excerpt string, mayLoad bool) llm.Answer
	Quote(ctx context.Context, c llm.Cause) (sentence string, requests int)
}

// findExcerpts returns the different excerpts that are asked about.
func findExcerpts(cases []Case) map[string]bool {
	excerpts := map[string]bool{}
	for _, c := range cases {
		if c.isAsked() {
			excerpts[c.Excerpt] = true
		}
	}
	return excerpts
}

// Announce says what Run will send, where to, and what that costs.
func Announce(out io.Writer, s *llm.Settings, cases []Case) {
	what := "excerpts of your mail"
	if len(cases) > 0 && cases[0].isExample {
		what = "built-in examples"
	}
	excerpts, tokens := findExcerpts(cases), 0
	for excerpt := range excerpts {
		tokens += len(s.Request(excerpt)) / bytesPerToken
	}
	fmt.Fprintf(out, "This makes %d requests with %s to the model %q at %s: about %d thousand tokens of input.\n"+
		"It ends early if the model clearly fails. It asks again if the server refuses a field, and for a minute if it is busy.\n",
		len(excerpts), what, s.Model, s.Where(), (tokens+999)/1000)
}

// Run asks about the cases, one at a time. A terminal as progress gets a bar. The only error is that of ctx.
func Run(ctx context.Context, model Model, cases []Case, progress io.Writer) (*Result, error) {
	r, answers := newResult(cases), map[string]llm.Answer{}
	b := bar{out: progress, total: len(findExcerpts(cases)), began: time.Now()}
	defer b.erase()
	failures := 0
	for _, c := range cases {
		if !c.isAsked() {
			continue
		}
		a, known := answers[c.Excerpt]
		if !known {
			b.draw(len(answers))
			a = model.Try(ctx, c.Excerpt, len(answers) == 0)
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			answers[c.Excerpt] = a
			r.addCost(a)
			if !c.Spam && a.Word != "" {
				r.goodAnswers++
			}
		}
		r.add(c, a)
		failures++
		if !a.Cause.IsOfServer() {
			failures = 0
		}
		if failures == failuresInRow || a.Busy {
			r.Cause = a.Cause
			break
		}
		if r.hasClearlyFailed() {
			break
		}
	}
	if cause := r.findSilence(); cause != "" {
		sentence, requests := model.Quote(ctx, cause)
		r.Quote, r.Requests = sentence, r.Requests+requests
	}
	r.conclude()
	return r, nil
}

// A bar shows on a terminal how many requests have been made.
type bar struct {
	out   io.Writer
	total int
	began time.Time
}

const barWidth = 30

func (b *bar) draw(done int) {
	if !scan.IsTerminal(b.out) {
		return
	}
	left, full := "", barWidth*done/b.total
	if done > 0 {
		left = fmt.Sprintf(", %s left", (time.Since(b.began) / time.Duration(done) * time.Duration(b.total-done)).Round(time.Second))
	}
	fmt.Fprintf(b.out, "\r\x1b[K[%s%s] %d of %d%s", strings.Repeat("#", full), strings.Repeat("-", barWidth-full), done, b.total, left)
}

func (b *bar) erase() {
	if scan.IsTerminal(b.out) {
		fmt.Fprint(b.out, "\r\x1b[K")
	}
}
