package assemble

import (
	"context"

	"sluice/filter"
	"sluice/filter/fuzzy"
	"sluice/filter/links"
	"sluice/fingerprint"
)

// A Sketcher makes the same sketches of messages as the running proxy.
type Sketcher struct {
	chain *filter.Chain
	last  *fingerprint.Sketch
}

// NewSketcher returns a Sketcher for the seed of c.
func NewSketcher(content filter.Content, c *fingerprint.Catalogue) (s *Sketcher, err error) {
	s = new(Sketcher)
	module := &fuzzy.Module{Catalogue: c, Sketched: func(_ *filter.Session, _ *filter.Envelope, found *fingerprint.Sketch) { s.last = found }}
	s.chain, err = filter.New(filter.Entry{Module: content}, filter.Entry{Module: links.Module{}}, module.Entry())
	return s, err
}

// Sketch returns the sketch of a message, or nil if it cannot be read.
func (s *Sketcher) Sketch(ctx context.Context, message []byte) *fingerprint.Sketch {
	s.last = nil
	if Send(ctx, s.chain, filter.Envelope{}, message) != nil {
		return nil
	}
	return s.last
}

// Send passes a message without a client to the modules of a chain. Its only error is filter.ErrStuck.
func Send(ctx context.Context, chain *filter.Chain, e filter.Envelope, message []byte) error {
	visit := chain.Visit()
	defer visit.Close()
	run := visit.Begin(ctx, filter.Envelope{From: e.From, Size: -1})
	defer run.Close()
	return run.Supervise(func() {
		run.Open(e.Recipients)
		run.Write(message)
		run.Finish(ctx)
	})
}

// Wait returns when the modules have finished.
func (s *Sketcher) Wait(ctx context.Context) error { return s.chain.Wait(ctx) }
