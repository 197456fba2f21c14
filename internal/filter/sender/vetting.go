package sender

import (
	"slices"

	"sluice/filter"
)

// A Vet asks whether a message looks like spam, before it makes its sender known.
type Vet struct {
	Sender
	Doubted bool // set by who thinks so
}

// Vetting has an event before that of Placed, if the sender would be known. Time alone makes no sender
// known whose every message is doubted: spam is often sent again, and seldom reported.
var Vetting = filter.NewTopic[*Vet]()

// vet returns a placing after Vetting has had its say. One message that passes is enough for 36 days.
func (m Module) vet(p Placing, ch *filter.Channel) Placing {
	if p.Standing != Familiar && p.Unreported != Familiar || !Vetting.Wanted(ch) {
		return p
	}
	v := &Vet{Sender: p.Sender}
	if Vetting.Publish(ch, v); !v.Doubted {
		m.Known.Pass(p.Account())
		return p
	}
	if p.vouched {
		return p
	}
	subjects := [][]byte{subjectOf("passed", p.Account())}
	if p.Role == PassedOn {
		subjects = append(subjects, subjectOf("passed", p.Name))
	}
	if values, _ := m.Known.Memory.Labels(subjects...); !slices.Contains(values, seen) {
		if p.Unreported = Stranger; p.Standing == Familiar {
			p.Standing, p.Doubted = Stranger, true
		}
	}
	return p
}
