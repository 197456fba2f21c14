package learning

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
)

const (
	// folds is the number of parts into which the senders are divided: 4. Each is judged by a model
	// of the other three.
	folds = 4
	// leastForModel is the number of examples of each label that a model needs: 15. Its own test decides the rest.
	leastForModel = 15
	// leastExamples is the number of examples that show what is usual in a folder or a tenant: 30.
	leastExamples = 30
	// leastForSure is the number of the site's good examples with which a model may tag alone: 100.
	leastForSure = 100
	// mostSlips is the number of senders whose "not spam" a model may contradict without failing its test: 5.
	mostSlips = 5
	// Points start at startMargin above the sums of unfamiliar good mail, and never below leastStart.
	startMargin, leastStart = 0.4, 2
)

// A model is the result of a fit. It never changes.
type model struct {
	weights *weights // may be nil if the model does not count
	// Sums: the median of good mail, where points start, and from where they may be enough for a tag. See calibrate.
	median, start, sure float64

	good, spam           int // examples
	goodAbove, spamAbove int // those of them that get strangerPoints, when their sender is left out
	spamSure             int // those that reach sure
	slips                int // those of goodAbove that may be wrong clicks

	dissenters []uint64 // tenants whose reports it contradicts far more than other examples
	leftOut    []uint64 // tenants who have not taught it, and whose mail it must not score

	tests []test // of all examples; the model in force has none

	// Only the shared model has these: see fitAll.
	partial panel            // for the tenants that have none in panels
	panels  map[uint64]panel // by tenant
	own     []*model         // of single tenants; all count
	onlyOwn Counts           // examples that only they have
	limited map[uint64]bool  // the other tenants whose panels lack some of their examples
}

// counts reports whether the model has shown that it tells spam from good mail.
func (m *model) counts() bool { return m.weights != nil && m.findsSpam() && m.sparesGood() }

func (m *model) lacksExamples() bool { return m.good < leastForModel || m.spam < leastForModel }

func (m *model) findsSpam() bool { return 4*m.spamAbove >= m.spam }

func (m *model) sparesGood() bool { return m.goodAbove <= m.countAllowed() }

// countAllowed returns the most for goodAbove: 5 % and one, as some good examples are spam that nobody has reported, and the slips.
func (m *model) countAllowed() int { return m.good/20 + 1 + m.slips }

// tagsAlone reports whether the model may tag a stranger's mail against which no other rule has points. It must be sure
// of a tenth of its spam, or that sum is too far out to be of use.
func (m *model) tagsAlone() bool { return m.counts() && 10*m.spamSure >= m.spam }

// describeLack returns why the model does not count, for people, or "".
func (m *model) describeLack() string {
	switch {
	case m.lacksExamples():
		return fmt.Sprintf("It needs %d examples each of good mail and of spam, and has %d and %d.", leastForModel, m.good, m.spam)
	case !m.findsSpam():
		return fmt.Sprintf("It recognises %d of its %d examples of spam, and needs a quarter.", m.spamAbove, m.spam)
	case !m.sparesGood():
		return fmt.Sprintf("It takes %d of its %d good examples for spam, and may take %d.", m.goodAbove, m.good, m.countAllowed())
	}
	return ""
}

// fit returns the model of some examples, whatever their order, or nil if ctx ends first.
func fit(ctx context.Context, bg backgroundFunc, good, spam []*example) *model {
	m := &model{good: len(good), spam: len(spam)}
	if m.lacksExamples() {
		return m
	}
	all := slices.Concat(good, spam)
	sortByID(all)
	m.weights = new(weights)
	var unfamiliar []float64
	own := removeRetired(all, bg().retired)
	taught := slices.Concat(own, listGoodForms(own), bg().whole, listGoodForms(bg().whole), bg().others)
	w, heard := new(weights), hearing{reports: map[uint64]dispute{}}
	for fold := range uint64(folds) {
		clear(w[:])
		w.train(ctx, leaveOutFold(taught, fold))
		if ctx.Err() != nil {
			return nil
		}
		for i, x := range all {
			yieldNowAndThen(i)
			if x.Sender%folds == fold {
				sum := w.sum(&x.features)
				heard.add(x, sum)
				m.tests = append(m.tests, test{x, sum})
			}
		}
		for _, x := range bg().whole {
			if x.Sender%folds == fold {
				unfamiliar = append(unfamiliar, w.sum(&x.features))
			}
		}
		for h := range w {
			for i, one := range &w[h] {
				m.weights[h][i] += one / folds
			}
		}
	}
	m.calibrate(unfamiliar)
	m.dissenters = heard.listDissenters()
	return m
}

// sortByID puts examples in the same order on all pods.
func sortByID(all []*example) {
	slices.SortFunc(all, func(a, b *example) int { return cmp.Compare(a.ID, b.ID) })
}

func leaveOutFold(all []*example, fold uint64) []*example {
	return slices.DeleteFunc(slices.Clone(all), func(x *example) bool { return x.Sender%folds == fold })
}

// calibrate finds where points start, from sums by models that have not seen the example's sender. The site's good mail
// cannot show how kinds fare that it lacks, so the worst tenth of the background's whole messages stands for those.
func (m *model) calibrate(unfamiliar []float64) {
	slices.Sort(unfamiliar)
	worst, mean := unfamiliar[len(unfamiliar)*9/10:], 0.0
	for _, sum := range worst {
		mean += sum / float64(len(worst))
	}
	vouched := findVouched(m.tests)
	good := sampleGood(m.tests, vouched, leastForModel)
	m.median, m.start, m.sure = good.exceededBy(500), max(leastStart, mean+startMargin, good.exceededBy(250)), math.Inf(1)
	edge := m.start + strangerPoints
	if m.good >= leastForSure {
		m.sure = max(edge, math.Nextafter(sampleGood(m.tests, vouched, leastForSure).exceededBy(5), math.Inf(1)))
	}
	slipped := map[uint64]bool{}
	for _, t := range m.tests {
		switch {
		case t.sum < edge:
		case t.Spam:
			m.spamAbove++
			m.spamSure += btoi(t.sum >= m.sure)
		default:
			m.goodAbove++
			if vouched[t.Sender] && (slipped[t.Sender] || len(slipped) < mostSlips) {
				slipped[t.Sender] = true
				m.slips++
			}
		}
	}
}

// findVouched returns the senders of whom somebody has reported a message as "not spam". That also makes good examples of
// their other mail.
func findVouched(tests []test) map[uint64]bool {
	vouched := map[uint64]bool{}
	for _, t := range tests {
		if !t.Spam && t.isReported() {
			vouched[t.Sender] = true
		}
	}
	return vouched
}

// sampleGood returns the sums that set a model's scale. People report only what was stopped, so vouched senders are no fair
// sample of good mail. They count only if the others have fewer than least examples.
func sampleGood(tests []test, vouched map[uint64]bool, least int) sortedSums {
	var fair, others sortedSums
	for _, t := range tests {
		switch {
		case t.Spam:
		case vouched[t.Sender]:
			others = append(others, t.sum)
		default:
			fair = append(fair, t.sum)
		}
	}
	if len(fair) < least {
		fair = append(fair, others...)
	}
	slices.Sort(fair)
	return fair
}

type sortedSums []float64

// exceededBy returns the sum that so many thousandths of s exceed.
func (s sortedSums) exceededBy(thousandths int) float64 { return s[len(s)-1-len(s)*thousandths/1000] }
