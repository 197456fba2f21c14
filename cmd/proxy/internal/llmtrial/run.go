package llmtrial

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"sluice/cmd/proxy/internal/scan"
	"sluice/internal/filter/llm"
)

const (
	// failuresInRow is the number of failures of the server that end a trial: 3.
	failuresInRow = 3
	// patience is the time after which the built-in examples end as soon as a model has failed: 10 s.
	patience = 10 * time.Second
)

// CountRequests returns the number of different excerpts that are asked about.
func CountRequests(cases []Case) int {
	excerpts := map[string]bool{}
	for _, c := range cases {
		if c.isAsked() {
			excerpts[c.Excerpt] = true
		}
	}
	return len(excerpts)
}

// Announce says what Run will send, and where to.
func Announce(out io.Writer, s *llm.Settings, cases []Case) {
	what := "excerpts of your mail"
	if len(cases) > 0 && cases[0].isExample {
		what = "built-in examples"
	}
	fmt.Fprintf(out, "This makes %d requests with %s to the model %q at %s, and up to 4 more if it refuses a field.\n",
		CountRequests(cases), what, s.Model, s.Where())
}

// Run asks about the cases, one at a time. A terminal as progress gets a bar. The only error is that of ctx.
func Run(ctx context.Context, model *llm.Model, cases []Case, progress io.Writer) (*Result, error) {
	r, answers := newResult(cases), map[string]llm.Answer{}
	b := bar{out: progress, total: CountRequests(cases), began: time.Now()}
	defer b.erase()
	failures := 0
	for _, c := range cases {
		if !c.isAsked() {
			continue
		}
		a, known := answers[c.Excerpt]
		if !known {
			b.draw(len(answers))
			if a = model.Try(ctx, c.Excerpt, len(answers) == 0); ctx.Err() != nil {
				return nil, ctx.Err()
			}
			answers[c.Excerpt] = a
			r.addCost(a)
		}
		r.add(c, a)
		if failures++; !a.Cause.IsOfServer() {
			failures = 0
		}
		if failures == failuresInRow {
			r.Cause = a.Cause
			break
		}
		if r.Examples && time.Since(b.began) > patience && r.findFault() != "" {
			break
		}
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
