package learning

import (
	"context"
	"math"
)

// Where the form of a site's spam tells it from its good mail, a fit to all features has no need to learn the words. So
// these get a fit of their own.

const (
	// headerPieces is about the most pieces of the header fields with which an excerpt begins: 400. Examples have their
	// pieces in the order of the text, but do not say where the body begins. The exact place gave no better results.
	headerPieces = 400
	// wordScale is the number of steps from one whole weight to the next: 1,024.
	wordScale = 1 << 10
)

// wordWeights has a weight for each piece of a body, in steps of 1/wordScale.
type wordWeights [half]int16

// listWords returns the pieces of the body: at least the last third of the text.
func (f *features) listWords() []uint16 {
	n := int(f.sizes[textGroup])
	return f.list[min(headerPieces, 2*n/3):n]
}

// fitWords returns the weights for the bodies of some examples. It overwrites scratch.
func fitWords(ctx context.Context, all []*example, scratch *weights) *wordWeights {
	clear(scratch[:])
	scratch.train(ctx, all, func(x *example) features {
		words := x.listWords()
		return features{list: words, sizes: [groups]uint16{textGroup: uint16(len(words))}}
	})
	w := new(wordWeights)
	for i, one := range &scratch[0] {
		w[i] = int16(max(math.MinInt16, min(math.Round(float64(one)*wordScale), math.MaxInt16)))
	}
	return w
}

// sum returns how much a body reads like the site's spam, as the logarithm of the odds.
func (w *wordWeights) sum(f *features) float64 {
	words, sum := f.listWords(), 0
	for _, i := range words {
		sum += int(w[i])
	}
	return float64(sum) / wordScale / math.Sqrt(float64(max(len(words), 1)))
}
