package tracking

import (
	"slices"
	"testing"
	"time"

	"sluice/policy/tally"
)

func TestNotesAreStored(t *testing.T) {
	o := Outcome{
		ID: "T.1", Time: time.Unix(1, 0), Author: "a@b.test", List: "l@b.test", To: make([]Recipient, 2), About: map[int][]int{0: {0}},
		Findings: []Finding{{Rule: "headers.html_only", Score: 1.2}, {Rule: "links.elsewhere", Score: 0.4, Note: tally.Note{Given: 1.6, Why: tally.LayoutCap}}},
		Excused:  []Finding{{Rule: "text.stock", Note: tally.Note{Given: 3.5, Why: "known"}}},
	}
	var p encoder
	p.begin(segmentSize, 1)
	p.add(&o)
	p.add(&Outcome{ID: "T.2", Time: o.Time})
	var got []Outcome
	d := newDecoder(&p.segment)
	for entry := range p.entries() {
		d.read(entry)
		got = append(got, d.outcome())
	}
	slices.SortFunc(got, func(a, b Outcome) int { return len(b.To) - len(a.To) })
	if !slices.Equal(got[0].Findings, o.Findings) || !slices.Equal(got[0].Excused, o.Excused) || got[0].List != o.List || got[1].Excused != nil {
		t.Errorf("%+v", got)
	}
}

func TestNoteOfARemovedFindingIsDropped(t *testing.T) {
	for place, want := range map[string]tally.Why{"0/1": tally.Set, "0/2": "", "1/1": "", "-1/1": "", "": ""} {
		o := Outcome{Findings: []Finding{{Rule: "a.b"}, {Module: noteModule, Rule: "set", Detail: "NaN", File: place}}}
		if o.takeNotes(); len(o.Findings) != 1 || o.Findings[0].Note != (tally.Note{Why: want}) {
			t.Errorf("%q: %+v", place, o.Findings)
		}
	}
}
