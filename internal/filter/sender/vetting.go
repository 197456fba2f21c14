package sender

import "sluice/filter"

// A Vet asks whether a message looks like spam, before it gets a known sender's advantages.
type Vet struct {
	Sender
	Doubted bool // set by who thinks so
}

// Vetting has an event before that of Placed, if only time has made the sender known. A doubted message is a stranger's,
// whatever came before it: anybody can send harmless letters and wait.
var Vetting = filter.NewTopic[*Vet]()

// vet returns a placing after Vetting has had its say.
func vet(p Placing, ch *filter.Channel) Placing {
	if p.Standing != Familiar && p.Unreported != Familiar || p.Introduced || !Vetting.Wanted(ch) {
		return p
	}
	v := &Vet{Sender: p.Sender}
	if Vetting.Publish(ch, v); v.Doubted {
		if p.Unreported = Stranger; p.Standing == Familiar {
			p.Standing, p.Doubted = Stranger, true
		}
	}
	return p
}
