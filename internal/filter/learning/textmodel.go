package learning

import "context"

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

// FitText returns the weights that the Learner's trainer finds for texts in this order.
func FitText(texts []Text) *[TextWeights]float32 {
	all := make([]*example, len(texts))
	for i, t := range texts {
		all[i] = &example{features: features{list: t.Pieces, sizes: [groups]uint16{textGroup: uint16(len(t.Pieces))}}}
		all[i].Spam = t.Spam
	}
	w := new(weights)
	w.train(context.Background(), all, allFeatures)
	return &w[0]
}
