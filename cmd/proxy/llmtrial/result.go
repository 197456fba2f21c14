package llmtrial

import (
	"cmp"
	"fmt"
	"io"
	"text/tabwriter"

	"sluice/daemon/scan"
	"sluice/filter/llm"
)

// A Verdict says whether a model should read mail.
type Verdict string

// The verdicts.
const (
	Use       Verdict = "use"
	DoNotUse  Verdict = "do not use"
	TooLittle Verdict = "too little mail"
)

// A model is of use if it tags at most one good message in 100, names half of the spam, and answers four times in five.
// A verdict in its favour needs 5 messages of spam, and answers about 60 different good ones: with fewer, a model that
// tags 5 % of good mail would pass more than one time in 20.
const (
	goodPerMistake  = 100
	spamPerMiss     = 2
	askedPerSilence = 5
	leastGood       = 60
	leastSpam       = 5
)

// isMost reports whether n failures are most of those asked, and too many for bad luck: at least 10.
func isMost(n, asked int) bool { return n >= 10 && 2*n > asked }

// A Result is what a trial has shown. Scripts rely on its JSON.
type Result struct {
	Verdict Verdict `json:"verdict"`
	Reason  string  `json:"reason"`
	// Cause is set if failures of the server have ended the trial. Then it says nothing about the model.
	Cause    llm.Cause `json:"cause,omitempty"`
	Examples bool      `json:"examples"` // the built-in ones were used

	Spam     Counts    `json:"spam"`
	Good     Counts    `json:"good"`
	Mistakes []Mistake `json:"good_tagged"`

	Unanswered map[llm.Cause]int `json:"unanswered"`
	Requests   int               `json:"requests"`
	// Means of the requests that the server took.
	Seconds      float64 `json:"seconds"`
	PromptTokens float64 `json:"prompt_tokens"`
	AnswerTokens float64 `json:"answer_tokens"`

	Quote string `json:"-"` // the end of Reason, with the server's own error

	taken          int
	goodAnswers    int // about different excerpts
	goodUnanswered int
}

// Counts are about the messages with one label.
type Counts struct {
	Messages int `json:"messages"`
	Without  int `json:"stopped_without"`
	With     int `json:"stopped_with"`
	Asked    int `json:"asked"`
	Named    int `json:"named"` // of those, as spam or fraud

	planned int // to be asked about
}

// A Mistake is a good message that the model would tag.
type Mistake struct {
	Name string   `json:"name"`
	Word llm.Word `json:"word"`
}

func newResult(cases []Case) *Result {
	r := &Result{Mistakes: []Mistake{}, Unanswered: map[llm.Cause]int{}}
	for _, c := range cases {
		n := r.countsOf(c)
		n.Messages++
		if c.Stopped {
			n.Without++
			n.With++
		}
		r.Examples = c.isExample
		if c.isAsked() {
			n.planned++
		}
	}
	return r
}

func (r *Result) countsOf(c Case) *Counts {
	if c.Spam {
		return &r.Spam
	}
	return &r.Good
}

func (r *Result) add(c Case, a llm.Answer) {
	n := r.countsOf(c)
	n.Asked++
	if a.Word == "" {
		r.Unanswered[a.Cause]++
		if !c.Spam {
			r.goodUnanswered++
		}
	}
	if !a.Word.IsAdverse() {
		return
	}
	n.Named++
	if !c.Stopped {
		n.With++
	}
	if !c.Spam {
		r.Mistakes = append(r.Mistakes, Mistake{c.Name, a.Word})
	}
}

func (r *Result) addCost(a llm.Answer) {
	r.Requests += a.Requests
	if a.Cause.IsOfServer() {
		return
	}
	r.taken++
	addToMean := func(mean *float64, x float64) { *mean += (x - *mean) / float64(r.taken) }
	addToMean(&r.Seconds, a.Took.Seconds())
	addToMean(&r.PromptTokens, float64(a.PromptTokens))
	addToMean(&r.AnswerTokens, float64(a.AnswerTokens))
}

// countUnanswered returns the number of messages without an answer, and the usual cause.
func (r *Result) countUnanswered() (all int, usual llm.Cause) {
	for cause, n := range r.Unanswered {
		all += n
		if cmp.Or(n-r.Unanswered[usual], cmp.Compare(cause, usual)) > 0 {
			usual = cause
		}
	}
	return all, usual
}

// findSilence returns the cause for which too many answers are missing, or "".
func (r *Result) findSilence() llm.Cause {
	if n, usual := r.countUnanswered(); n*askedPerSilence > r.Good.planned+r.Spam.planned || isMost(n, r.Good.Asked+r.Spam.Asked) {
		return cmp.Or(r.Cause, usual)
	}
	return r.Cause
}

// hasClearlyFailed reports whether further requests are wasted. A few mistakes about people's own mail may be spam in the
// wrong folder, and they need the whole list of these.
func (r *Result) hasClearlyFailed() bool {
	return r.findFault() != "" && (r.Examples || r.findSilence() != "" || isMost(r.Good.Named, r.Good.Asked))
}

// findFault returns why the model has failed without the remaining cases, or "".
func (r *Result) findFault() string {
	unanswered, usual := r.countUnanswered()
	switch {
	case r.Cause != "":
		return "The model could not be asked: " + r.Cause.Explain()
	case r.findSilence() != "":
		return fmt.Sprintf("%d of %d messages got no answer: %s", unanswered, r.Good.Asked+r.Spam.Asked, usual.Explain())
	case r.Good.Named*goodPerMistake > r.Good.planned-r.goodUnanswered:
		return fmt.Sprintf("It would tag %d of %d good messages. Try a larger model.", r.Good.Named, r.Good.Asked)
	case r.Spam.planned >= leastSpam && (r.Spam.Asked-r.Spam.Named)*spamPerMiss > r.Spam.planned:
		return fmt.Sprintf("It recognised only %d of %d spam messages. Try a larger model.", r.Spam.Named, r.Spam.Asked)
	}
	return ""
}

func (r *Result) conclude() {
	r.Verdict, r.Reason = DoNotUse, r.findFault()+r.Quote
	if r.Reason != "" {
		return
	}
	if r.goodAnswers < leastGood || r.Spam.Asked < leastSpam {
		r.Verdict = TooLittle
		r.Reason = fmt.Sprintf("It takes answers about %d different good messages and %d of spam that Sluice would deliver, and there were %d and %d. Name more mail, or raise --sample.",
			leastGood, leastSpam, r.goodAnswers, r.Spam.Asked)
		return
	}
	r.Verdict = Use
	r.Reason = fmt.Sprintf("It recognised %d of %d spam messages, and would tag %d of %d good ones.", r.Spam.Named, r.Spam.Asked, r.Good.Named, r.Good.Asked)
	if r.Examples {
		r.Reason += ` These examples are made up: "sluice llm test FOLDER" tries your own mail.`
	}
}

// IsUsable reports whether the verdict is Use.
func (r *Result) IsUsable() bool { return r.Verdict == Use }

// Print prints the result for people.
func (r *Result) Print(out io.Writer) {
	if r.taken > 0 {
		r.printFigures(out)
	}
	fmt.Fprintf(out, "Verdict: %s. %s\n", r.Verdict, r.Reason)
}

func (r *Result) printFigures(out io.Writer) {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "\n\tmessages\tasked\tstopped without the model\twith it\t")
	r.Spam.print(w, "spam")
	r.Good.print(w, "good")
	w.Flush()
	if len(r.Mistakes) > 0 {
		fmt.Fprintln(out, "\nGood mail that the model would tag:")
	}
	for _, m := range r.Mistakes {
		fmt.Fprintf(out, "  %-5s  %s\n", m.Word, scan.OnScreen(m.Name))
	}
	if len(r.Mistakes) > 0 && !r.Examples {
		fmt.Fprintln(out, "If any of this is spam, move it to Junk and test again.")
	}
	fmt.Fprintf(out, "\nA message took %.1f s, %.0f tokens of input and %.0f of output.\n", r.Seconds, r.PromptTokens, r.AnswerTokens)
	if unanswered, usual := r.countUnanswered(); unanswered > 0 && r.IsUsable() {
		fmt.Fprintf(out, "%d got no answer: %s\n", unanswered, usual.Explain())
	}
	if left := r.Good.planned + r.Spam.planned - r.Good.Asked - r.Spam.Asked; left > 0 {
		fmt.Fprintf(out, "The test ended %d messages early, as the verdict was clear.\n", left)
	}
	fmt.Fprintln(out)
}

func (n *Counts) print(w io.Writer, label string) {
	share := func(stopped int) string {
		return fmt.Sprintf("%d (%.0f %%)", stopped, 100*float64(stopped)/float64(max(1, n.Messages)))
	}
	fmt.Fprintf(w, "%s\t%d\t%d\t%s\t%s\t\n", label, n.Messages, n.Asked, share(n.Without), share(n.With))
}
