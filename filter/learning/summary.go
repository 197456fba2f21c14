package learning

import (
	"context"
	"slices"
	"time"

	"sluice/filter"
	"sluice/filter/learning/everyday"
	"sluice/filter/sender"
	"sluice/mail/wire"
)

// A Summary is the result of a Lesson. Its numbers are messages, but for Senders.
type Summary struct {
	// Read counts all that were added. Each is in Taken or in LeftOut.
	Read Counts `json:"read"`
	// Taken counts those that are examples now, and the sent ones whose recipients were taken. After an undo it
	// counts those that were taken back.
	Taken Counts `json:"taken"`
	// Changed is the number of examples that came or went. It is 0 if the same mail is learned again.
	Changed int     `json:"changed"`
	LeftOut LeftOut `json:"left_out"`
	// Senders is the number of senders who were made known, or whose being known was taken back.
	Senders int `json:"senders"`
	// Unproven counts the good messages for which no server of the site has noted that From is authenticated. They can
	// be examples, but make nobody known.
	Unproven int `json:"unproven"`
	// Misfiled has the names of up to 100 messages that were left out as misfiled, those in good folders first.
	Misfiled []string `json:"misfiled,omitempty"`

	// Counts reports whether the learned score counts now for this mail's tenant. If not, Lack says why, in a sentence.
	Counts bool   `json:"counts"`
	Lack   string `json:"lack,omitempty"`
	// TagsAlone reports whether the model has proven enough to tag a stranger's mail without another rule.
	TagsAlone bool `json:"tags_alone"`
	// Trial is nil if the score does not count, and after an undo.
	Trial *Trial `json:"trial,omitempty"`

	// Kept reports that a store has the examples, so that they outlive a restart of all pods. If not, Unkept says why,
	// in a sentence.
	Kept   bool   `json:"kept"`
	Unkept string `json:"unkept,omitempty"`
	// Limits are sentences about limits of the tenant that were reached. Show them all.
	Limits []string `json:"limits,omitempty"`
	// Warnings are sentences about what else did not work. Show them all.
	Warnings []string `json:"warnings,omitempty"`
}

// Counts has a number of messages for each Kind.
type Counts struct {
	Good int `json:"good"`
	Spam int `json:"spam"`
	Sent int `json:"sent"`
}

func (c *Counts) add(kind Kind) {
	switch kind {
	case Good:
		c.Good++
	case Spam:
		c.Spam++
	case Sent:
		c.Sent++
	}
}

func (c Counts) sum() int { return c.Good + c.Spam + c.Sent }

// LeftOut counts the messages that were not taken, by the reason.
type LeftOut struct {
	Old        int `json:"old"`        // arrived before Since
	TooLarge   int `json:"too_large"`  // above limits.max_message
	Unreadable int `json:"unreadable"` // has no header, or no author
	Impersonal int `json:"impersonal"` // sent by a program, to nobody or to more than 20
	Misfiled   int `json:"misfiled"`   // a model that has not seen its sender is sure that it is in the wrong folder
	Reported   int `json:"reported"`   // somebody has reported it, and that stands
	// Surplus are copies, and what is beyond the limits: the newest 8 of a sender, the newest 4,096 of a kind, a
	// tenant's share, learned.memory. After an undo: those that were no examples.
	Surplus int `json:"surplus"`
}

// A Trial says what the examples of a Lesson would have met, each as a stranger's mail and with a model that has not
// seen its sender: "would have stopped SpamStopped of Spam junk messages, and GoodStopped of Good good ones". It counts
// the learned scores, the rules for content and a proven author, with their default scores and thresholds.
type Trial struct {
	Spam        int `json:"spam"`
	SpamStopped int `json:"spam_stopped"`
	Good        int `json:"good"`
	GoodStopped int `json:"good_stopped"`
	// Stopped has the names of up to 100 of the good ones that would have been stopped, sorted.
	Stopped []string `json:"stopped,omitempty"`

	// Everyday counts the messages of package everyday, which stand for kinds of good mail that the folders may lack.
	// EverydayKinds has the kinds of those that would have been stopped, in words.
	Everyday        int      `json:"everyday"`
	EverydayStopped int      `json:"everyday_stopped"`
	EverydayKinds   []string `json:"everyday_kinds,omitempty"`
}

// mostNames is the number of names in each list of a Summary: 100.
const mostNames = 100

// try returns the trial of the Lesson's examples among the tests of a model.
func (n *Lesson) try(m *model, tests []test) *Trial {
	t := new(Trial)
	for _, one := range tests {
		note, is := n.notes[one.ID]
		if !is {
			continue
		}
		stopped := m.wouldStop(one.sum, note.circumstances)
		if one.Spam {
			t.Spam, t.SpamStopped = t.Spam+1, t.SpamStopped+btoi(stopped)
		} else if t.Good++; stopped {
			t.Stopped = append(t.Stopped, note.name)
		}
	}
	slices.Sort(t.Stopped)
	t.GoodStopped, t.Stopped = len(t.Stopped), t.Stopped[:min(len(t.Stopped), mostNames)]
	return t
}

// tryEveryday adds to a trial how everyday mail would fare.
func (n *Lesson) tryEveryday(ctx context.Context, m *model, t *Trial) {
	now := time.Now()
	for _, one := range everyday.List(now) {
		s := &Sampler{Learner: n.learner, Sites: n.Sites, Traced: true}
		s.Envelope.From, _ = wire.ParsePath(one.Sender) // an error leaves the null path
		s.Envelope.Recipients = []filter.Recipient{{To: wire.PathOf("ann", everyday.Domain)}}
		if one.Proof == everyday.Signed || one.Proof == everyday.BySPF {
			s.Proven = sender.NameOf(one.Sender, n.Sites)
		}
		n.Pass(ctx, s, []byte(one.Content), now)
		if s.Sample == nil {
			continue
		}
		t.Everyday++
		if m.wouldStop(m.weights.sum(&s.Sample.features), s.Sample.circumstances) {
			t.EverydayStopped++
			t.EverydayKinds = slices.Compact(append(t.EverydayKinds, one.Kind))
		}
	}
}
