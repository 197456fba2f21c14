package learning

import "math"

// TextWeights is the number of weights for text.
const TextWeights = half

// publicKey hashes the pieces of a model that ships, which are the same at all sites.
var publicKey = newKey([32]byte{})

// A PieceHasher finds the features of a text as the Learner does, but without a secret. The zero value is ready for use.
type PieceHasher struct{ c collector }

// Hash returns the index of a weight for each different piece of four octets. The result is valid until the next call.
func (h *PieceHasher) Hash(text []byte) []uint16 {
	h.c.key = publicKey
	h.c.addText(text)
	return h.c.groups[textGroup]
}

// A Text is an example that has only the features of a PieceHasher.
type Text struct {
	Pieces []uint16
	Spam   bool
}

const (
	// mostEmphasis limits how much more a text of the rarer label moves the weights: 4 times.
	// Beyond it the other label's texts move them less, as larger steps overshoot.
	mostEmphasis = 4
	// leastSteps is about the least number of steps at each rate: 300. Few texts are repeated.
	leastSteps = 300
)

// FitText does logistic regression on texts in this order, in which both labels weigh the same. So a text's sum is the
// logarithm of the odds that it is spam.
func FitText(texts []Text) *[TextWeights]float32 {
	var count [2]float64
	for _, t := range texts {
		count[btoi(t.Spam)]++
	}
	w, each := new(weights), min(float64(len(texts))/2, mostEmphasis*min(count[0], count[1])) // weight of each label
	for _, rate := range [...]float64{2, 1, 0.5} {
		for i := range len(texts) * max(1, leastSteps/max(len(texts), leastExamples)) {
			t := texts[i%len(texts)]
			f, y := features{list: t.Pieces, sizes: [groups]uint16{textGroup: uint16(len(t.Pieces))}}, btoi(t.Spam)
			wrong := float64(y) - 1/(1+math.Exp(-w.sum(&f)))
			w.move(&f, rate*wrong*each/count[y])
		}
	}
	return &w[0]
}
