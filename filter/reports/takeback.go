package reports

import (
	"maps"

	"sluice/fingerprint"
)

// A taking says what good mail loses by the votes on a campaign. Only an operator's report takes a text from its owner;
// any vote against him takes his links.
type taking struct {
	text    bool                       // people have reported it
	accused map[fingerprint.Owner]bool // true: by an operator; zero: the sender is not known
}

func takingOf(votes []vote) (t taking) {
	for _, v := range votes {
		if !v.accuses() {
			continue
		}
		t.text = t.text || !v.Source.isEvidence()
		if t.accused == nil {
			t.accused = map[fingerprint.Owner]bool{}
		}
		t.accused[v.Owner] = t.accused[v.Owner] || v.Source == byOperator
	}
	return t
}

func (t taking) equal(other taking) bool {
	return t.text == other.text && maps.Equal(t.accused, other.accused)
}

// retake gives back what this pod's good mail had lost by a campaign, and takes what it loses now. Call it before the
// catalogue changes.
func (b *book) retake(id fingerprint.ID, before, now *standing) {
	if before.sketch != nil {
		alike := b.catalogue.Lookup(before.sketch, nil)
		b.catalogue.Good.GiveBack(before.sketch)
		for _, m := range alike {
			if other, is := b.standings[m.ID]; is && m.ID != id {
				b.takeBack(&other)
			}
		}
	}
	b.takeBack(now)
}

// takeBack makes this pod set aside what it has learned from a campaign.
func (b *book) takeBack(s *standing) {
	good, accused := b.catalogue.Good, s.taken.accused
	if accused == nil {
		return
	}
	if s.taken.text {
		good.TakeBack(s.sketch.WithoutLinks(), func(o fingerprint.Owner) bool { return accused[o] || accused[0] })
	}
	good.TakeBack(&fingerprint.Sketch{Marks: fingerprint.Marks{Links: s.sketch.Links}}, func(o fingerprint.Owner) bool {
		_, is := accused[o]
		return is || accused[0]
	})
}
