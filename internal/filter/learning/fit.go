package learning

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
)

const (
	// folds is the number of parts into which the senders are divided: 4. Each is judged by a model
	// of the other three.
	folds = 4
	// leastExamples is the number of examples of each label that a model needs: 30.
	leastExamples = 30
	// leastEdge is the least sum from which a message looks like spam: 2, odds of 7 to 1.
	leastEdge = 2
	// edgeSpreads is the distance of the edge from the median of good mail: 2.5 times its spread.
	edgeSpreads = 2.5
	// mostEmphasis limits how much more an example of the rarer label moves the weights: 4 times.
	// Beyond it the other label's examples move them less, as larger steps overshoot.
	mostEmphasis = 4
	// leastSteps is about the least number of steps at each rate: 300. Few examples are repeated, or no
	// sum would get as far as leastEdge.
	leastSteps = 300
)

// rates has the learning rate of each pass over the examples.
var rates = [...]float64{2, 1, 0.5}

// A model is the result of a fit. It never changes.
type model struct {
	weights      *weights     // may be nil if the model does not count
	words        *wordWeights // nil unless it counts
	median, edge float64      // of good mail's sums; the least sum of spam
	// A stranger's mail gets some points from leaning on, and enough for a tag from sure. See setProvenEdges.
	leaning, sure float64

	good, spam           int // examples
	goodAbove, spamAbove int // those of them that reach the edge, when their sender is left out
	spamSure             int // those that reach sure
	designed             int // good examples that are designed pages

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

func (m *model) findsSpam() bool { return 4*m.spamAbove >= m.spam }

// sparesGood allows 5 % and one, as some good examples are spam that nobody has reported.
func (m *model) sparesGood() bool { return 20*(m.goodAbove-1) <= m.good }

// describeLack returns why the model does not count, for people, or "".
func (m *model) describeLack() string {
	switch {
	case m.good < leastExamples || m.spam < leastExamples:
		return fmt.Sprintf("It needs %d examples each of good mail and of spam, and has %d and %d.", leastExamples, m.good, m.spam)
	case !m.findsSpam():
		return fmt.Sprintf("It recognises %d of its %d examples of spam, and needs a quarter.", m.spamAbove, m.spam)
	case !m.sparesGood():
		return fmt.Sprintf("It takes %d of its %d good examples for spam, and may take %d.", m.goodAbove, m.good, m.good/20+1)
	}
	return ""
}

// fit returns the model of some examples, whatever their order, or nil if ctx ends first.
func fit(ctx context.Context, good, spam []*example) *model {
	m := &model{good: len(good), spam: len(spam)}
	if m.good < leastExamples || m.spam < leastExamples {
		return m
	}
	all := slices.Concat(good, spam)
	sortByID(all)
	m.weights = new(weights)
	var sums [2][]float64 // of good mail and of spam
	w, heard := new(weights), hearing{reports: map[uint64]tally{}}
	for fold := range uint64(folds) {
		clear(w[:])
		w.train(ctx, leaveOutFold(all, fold), allFeatures)
		if ctx.Err() != nil {
			return nil
		}
		for i, x := range all {
			if yieldNowAndThen(i); x.Sender%folds == fold {
				sum := w.sum(&x.features)
				sums[btoi(x.Spam)] = append(sums[btoi(x.Spam)], sum)
				m.designed += btoi(!x.Spam && x.isDesigned())
				heard.add(x, sum)
				m.tests = append(m.tests, test{x, sum})
			}
		}
		for h := range w {
			for i, one := range &w[h] {
				m.weights[h][i] += one / folds
			}
		}
	}
	m.setEdge(sums[0], sums[1])
	m.dissenters = heard.listDissenters()
	if m.counts() {
		m.words = fitWords(ctx, all, w)
	}
	if ctx.Err() != nil {
		return nil
	}
	return m
}

// sortByID mixes the labels, in the same order on all pods.
func sortByID(all []*example) {
	slices.SortFunc(all, func(a, b *example) int { return cmp.Compare(a.ID, b.ID) })
}

func leaveOutFold(all []*example, fold uint64) []*example {
	return slices.DeleteFunc(slices.Clone(all), func(x *example) bool { return x.Sender%folds == fold })
}

func allFeatures(x *example) features { return x.features }

// yieldNowAndThen lets sessions run after every 16 examples, some 100 µs. Go would interrupt a fit
// only after 10 ms, which a reply would have to wait on a single processor.
func yieldNowAndThen(i int) {
	if i%16 == 0 {
		runtime.Gosched()
	}
}

// train does logistic regression on the chosen features, in which both labels weigh the same.
func (w *weights) train(ctx context.Context, all []*example, choose func(*example) features) {
	var count [2]float64
	for _, x := range all {
		count[btoi(x.Spam)]++
	}
	each := min(float64(len(all))/2, mostEmphasis*min(count[0], count[1])) // weight of each label
	steps := len(all) * max(1, leastSteps/max(len(all), leastExamples))
	for _, rate := range rates {
		for i := range steps {
			x := all[i%len(all)]
			if yieldNowAndThen(i); ctx.Err() != nil {
				return
			}
			f, y := choose(x), btoi(x.Spam)
			wrong := float64(y) - 1/(1+math.Exp(-w.sum(&f)))
			w.move(&f, rate*wrong*each/count[y])
		}
	}
}

// setEdge finds where spam begins, from sums by models that have not seen the example's sender.
func (m *model) setEdge(good, spam []float64) {
	slices.Sort(good)
	percentile := func(p int) float64 { return good[(len(good)-1)*p/100] }
	m.median = percentile(50)
	spread := (percentile(84) - percentile(16)) / 2
	m.edge = max(leastEdge, m.median+edgeSpreads*spread)
	m.setProvenEdges(good, spread)
	for _, sum := range good {
		m.goodAbove += btoi(sum >= m.edge)
	}
	for _, sum := range spam {
		m.spamAbove += btoi(sum >= m.edge)
		m.spamSure += btoi(sum >= m.sure)
	}
}
