package learned

import (
	"context"
	"testing"

	"sluice/filter"
	"sluice/filter/links"
	"sluice/filter/sender"
)

// A placer is a module that gives the sender of each message a standing.
type placer struct {
	standing sender.Standing
	ch       *filter.Channel
}

func (placer) Name() string { return "placer" }
func (placer) Write([]byte) {}
func (placer) Close()       {}

func (p placer) Open(_ *filter.Session, _ *filter.Envelope, ch *filter.Channel) filter.Scanner {
	return placer{p.standing, ch}
}

func (p placer) Finish(context.Context) error {
	sender.Placed.Publish(p.ch, sender.Placing{Standing: p.standing})
	return nil
}

// Spam that is authenticated and delivered does not silence the model. The same mail of known
// senders does, as the model is then wrong.
func TestOnlyKnownSendersAreGood(t *testing.T) {
	model := aModel(t, 300)
	for standing, silenced := range map[sender.Standing]bool{sender.Stranger: false, sender.Reported: false, sender.Familiar: true} {
		m := New(model)
		m.OnlyKnown = true
		chain, err := filter.New(
			filter.Entry{Module: filter.Content{}}, filter.Entry{Module: links.Module{}}, m.Entry(),
			filter.Entry{Module: identified{}}, filter.Entry{Module: placer{standing: standing}},
		)
		if err != nil {
			t.Fatal(err)
		}
		for range 20 {
			visit := chain.Visit()
			run := visit.Begin(t.Context(), filter.Envelope{})
			run.Open(nil)
			run.Write([]byte(aMessage(1000, true)))
			run.Finish(t.Context())
			run.Ended(outcome(nil))
			run.Close()
			visit.Close()
		}
		if p := judge(t, m, aMessage(1000, true), outcome(nil)); (p == 0) != silenced {
			t.Errorf("standing %d: %v points", standing, p)
		}
	}
}
